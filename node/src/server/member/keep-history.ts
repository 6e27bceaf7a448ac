import type { ReplicatedState } from '../../cluster/replicated-state.ts';
import { isOver } from '../../cluster/state/reducer/transitions.ts';
import { reportInput } from '../../cluster/state/views.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import { buildReport } from '../../load/result/build/build-report.ts';
import type { History } from '../../load/result/saved/history.ts';

/**
 * Returns a replica that also puts each run that ends into the node's history. It looks after every command, because a
 * node that catches up applies several runs in one go. A failure is logged, and costs only that entry of the history.
 */
export function keepingHistory(replicated: ReplicatedState, history: History, log: Log): ReplicatedState {
  const { stateMachine } = replicated;
  let keptId: string | null = null;
  const look = (): void => {
    const { run } = replicated.state();
    if (run === null || run.id === keptId || !isOver(run.phase)) return;
    keptId = run.id;
    history
      .keep(run.id, run.submittedAtUnixMs, () => buildReport(reportInput(run)))
      .catch((error: unknown) => log.warn({ run: run.id }, TuttiError.from(error).message));
  };
  return {
    ...replicated,
    stateMachine: {
      ...stateMachine,
      apply(...given) {
        const result = stateMachine.apply(...given);
        look();
        return result;
      },
      async restore(...given) {
        await stateMachine.restore?.(...given);
        look();
      },
    },
  };
}
