import { assignedNow, byAgent } from '../../state/by-agent.ts';
import type { Run } from '../../state/state.ts';
import { describeThreshold } from '../../../load/plan/thresholds.ts';
import { thresholdToStopAt } from '../../../load/judge/thresholds/judge.ts';
import type { Controller, LeaderContext } from '../context.ts';
import { stopRun } from './finish.ts';

/** Stops the run when it does not meet a threshold with `abortOnFail`. */
export class ThresholdController implements Controller {
  readonly #context: LeaderContext;
  #judgedMs = 0;
  #runId = '';

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  async reconcile(run: Run): Promise<void> {
    if (run.phase.name !== 'running' || run.plan.thresholds?.some(({ abortOnFail }) => abortOnFail) !== true) return;
    if (run.id !== this.#runId) [this.#runId, this.#judgedMs] = [run.id, 0];
    const measuredMs = reportedMs(run);
    // Judging takes a while with hundreds of steps, so it is done once for each second of the run.
    if (measuredMs <= this.#judgedMs) return;
    this.#judgedMs = measuredMs;
    const failed = thresholdToStopAt(run.plan, run.regions, measuredMs);
    if (failed === null) return;
    const threshold = describeThreshold(run.plan.thresholds[failed]!);
    this.#context.log.warn({ run: run.id, threshold }, 'stopping the run, because a threshold failed');
    await stopRun(this.#context, run.id, failed);
  }
}

/** Returns the run time up to which the measurements of all nodes with a share of the load have been counted. */
function reportedMs(run: Run): number {
  const progress = byAgent(run.agents);
  const seconds = [...assignedNow(run)].map((key) => (progress.get(key)?.lastInterval ?? -1) + 1);
  return seconds.length === 0 ? 0 : Math.min(...seconds) * 1_000;
}
