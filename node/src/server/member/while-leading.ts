import type { LeaderContext } from '../../cluster/coordinator/context.ts';
import type { NodeRuntime } from '../../cluster/node-runtime.ts';
import type { Consensus } from '../../consensus/index.ts';

/** Work that belongs to one term of a leader. */
export interface LeaderTask {
  /** Called when the replicated state may have changed. */
  poke?(): void;
  close(): void;
}

export interface Leadership {
  readonly consensus: Pick<Consensus<unknown>, 'subscribe'>;
  readonly runtime: Pick<NodeRuntime, 'leading'>;
}

export interface WhileLeading<Task> {
  /** Returns null while this node does not lead, and after `close`. */
  readonly current: () => Task | null;
  readonly close: () => void;
}

/** Keeps a task exactly while this node leads, and creates a new one for each term. */
export function whileLeading<Task extends LeaderTask>(
  { consensus, runtime }: Leadership,
  create: (context: LeaderContext) => Task,
): WhileLeading<Task> {
  let term: LeaderContext | null = null;
  let task: Task | null = null;
  let isClosed = false;
  const current = (): Task | null => {
    const context = isClosed ? null : runtime.leading();
    if (context === term) return task;
    task?.close();
    [term, task] = [context, null];
    if (context !== null) task = create(context);
    return task;
  };
  const unsubscribe = consensus.subscribe(() => current()?.poke?.());
  current()?.poke?.();
  return {
    current,
    close: () => {
      isClosed = true;
      unsubscribe();
      current();
    },
  };
}
