import type { Close } from '../close-all.ts';
import { type Leadership, whileLeading } from '../member/while-leading.ts';
import { LeaderJournal } from './leader-journal.ts';
import { ResultSaver } from './result-saver.ts';
import { type ShutdownOptions, ShutdownSaver } from './shutdown-saver.ts';

/** A node's part in getting results and status records out of the cluster. */
export interface Saving {
  /** Returns null while this node does not lead. */
  readonly journal: () => LeaderJournal | null;
  /** Returns the saving of a result, if this leader is busy with one. */
  readonly pendingResult: () => Promise<void> | null;
  /** Says why this leader cannot save a result, if it cannot. */
  readonly problem: () => { readonly address: string; readonly reason: string } | null;
  /** Call this before the node hands over its leadership. */
  readonly beginShutdown: Close;
  readonly unlessLast: ShutdownSaver['unlessLast'];
  /** Call this before the runtime closes. It hands over the node's load. */
  readonly close: Close;
}

/** Saves results and writes status records while this node leads, and when it is among the last to shut down. */
export function startSaving(options: Omit<ShutdownOptions, 'isSaving' | 'endSaving'> & Leadership): Saving {
  const journals = whileLeading(options, (context) => new LeaderJournal(context, options));
  const results = whileLeading(options, () => new ResultSaver(journals.current()!, options));
  const pendingResult = (): Promise<void> | null => results.current()?.saving ?? null;
  const shutdown = new ShutdownSaver({
    ...options,
    isSaving: () => pendingResult() !== null,
    endSaving: results.close,
  });
  return {
    journal: journals.current,
    pendingResult,
    problem() {
      const failure = results.current()?.failure ?? null;
      return failure === null
        ? null
        : { address: 'GCS_RESULTS_BUCKET', reason: `cannot save a result yet: ${failure}` };
    },
    beginShutdown: () => shutdown.begin(),
    unlessLast: (handOver) => shutdown.unlessLast(handOver),
    close: () =>
      shutdown.finish().finally(() => {
        results.close();
        journals.close();
      }),
  };
}
