import { isOutdated } from '../../state/reducer/transitions.ts';
import type { Run } from '../../state/state.ts';
import type { Controller, LeaderContext } from '../context.ts';

const reason =
  'an earlier release of tutti began the run, and it cannot go on after the upgrade; submit the plan again';

/** Aborts an outdated run, in which no agent takes part. One whose load has ended finishes as after any restart. */
export class OutdatedRunController implements Controller {
  readonly #context: LeaderContext;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  async reconcile(run: Run): Promise<void> {
    if (!isOutdated(run) || run.phase.name === 'draining' || run.abortReason !== undefined) return;
    this.#context.log.error({ run: run.id, reason }, 'aborting the run');
    await this.#context.propose({ kind: 'abortRun', runId: run.id, reason });
  }
}
