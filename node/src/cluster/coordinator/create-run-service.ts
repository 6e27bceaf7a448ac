import { TuttiError } from '../../lib/errors.ts';
import { isStoppable } from '../../load/result/progress.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { CheckSubmission } from '../../load/running.ts';
import { asVersionMismatch } from '../state/format-readers.ts';
import { mayResume } from '../state/reducer/horizon.ts';
import type { LeaderContext } from './context.ts';
import type { LeaderCall, LeaderCalls } from './leader-calls.ts';
import {
  adjustLoadAsLeader,
  progressOf,
  reportOf,
  stopAsLeader,
  submitAsLeader,
  UnfitPlanError,
} from './leader-runs.ts';
import type { PlanSubmission, RunProgress, RunService, StopRequest, Submitted } from './run-service.ts';

/** The leader returns a refusal, because the caller takes PLAN_INVALID for a leader that is too old. */
interface Refusal {
  readonly unfit: string;
}

export interface RunServiceOptions {
  readonly calls: LeaderCalls;
  readonly runMs: (runId: string) => number | null;
  readonly checkPlan: CheckSubmission;
  /** Returns a new run id that is never used again. */
  readonly newRunId: () => string;
  readonly deliveryOf?: (runId: string) => RunProgress['outputs'];
  readonly live: RunService['live'];
}

/** Creates the run service of a node. Requests are idempotent: a submission has an id, and a stop names its run. */
export function createRunService(options: RunServiceOptions): RunService {
  const { calls, runMs, checkPlan, newRunId, live } = options;
  // The node that receives the plan chooses the run id, not the leader. After a retry, a new leader then recognizes the
  // run of this request.
  const submit: LeaderCall<PlanSubmission & { readonly runId: string }, Submitted | Refusal> = {
    method: 'run.submit',
    local: (leader, { runId, ...submission }) =>
      submitAsLeader(leader, submission, runId).catch((thrown: unknown) => {
        if (thrown instanceof UnfitPlanError) return { unfit: thrown.message };
        throw thrown;
      }),
    mapError: asVersionMismatch,
  };
  const stop: LeaderCall<{ readonly tenant: string | null; readonly runId: string }, { readonly runId: string }> = {
    method: 'run.stop',
    local: stopAsLeader,
  };
  const progress: LeaderCall<object, RunProgress> = {
    method: 'run.progress',
    local: (leader) => {
      const current = { ...progressOf(leader, runMs), ...resumptionOf(leader) };
      const outputs = options.deliveryOf?.(current.runId);
      return outputs === undefined ? current : { ...current, outputs };
    },
  };
  const report: LeaderCall<object, RunReport> = { method: 'run.report', local: reportOf };
  const adjust = { method: 'run.changeLoad', local: adjustLoadAsLeader };
  calls.register(adjust);
  calls.register(submit);
  calls.register(stop);
  calls.register(progress);
  calls.register(report);

  /**
   * Returns the id of the current run. A stop must name its run, so that repeating the request cannot stop a later one.
   */
  const currentRunId = async (signal: AbortSignal | undefined): Promise<string> => {
    const current = await calls.call(progress, {}, signal);
    if (!isStoppable(current)) throw new TuttiError('RUN_NOT_FOUND', 'no run is in progress');
    return current.runId;
  };

  return {
    async submit(submission, signal) {
      await checkPlan(submission.planText, submission.fileName, submission.files, submission.passed);
      const answer = await calls.call(submit, { ...submission, runId: newRunId() }, signal);
      if ('unfit' in answer) throw new TuttiError('PLAN_INVALID', answer.unfit);
      return answer;
    },
    async validate({ planText, fileName, files, passed }) {
      return (await checkPlan(planText, fileName, files, passed)).warnings?.map(({ text }) => text) ?? [];
    },
    async changeLoad(request, signal) {
      await calls.call(adjust, { ...request, submissionId: `load:${newRunId()}` }, signal);
    },
    live,
    stop: async ({ tenant, runId }: StopRequest, signal) =>
      calls.call(stop, { tenant, runId: runId ?? (await currentRunId(signal)) }, signal),
    progress: () => calls.call(progress, {}),
    report: () => calls.call(report, {}),
  };
}

/** Tells a waiting client for how long an outage need not be the end of the run. */
function resumptionOf({ state, resumeWithinMs = 0 }: LeaderContext): Pick<RunProgress, 'resumesWithinMs'> {
  const { run } = state();
  if (run === null || resumeWithinMs === 0) return {};
  const isBeforeStart = run.phase.name === 'preparing' || run.phase.name === 'ready';
  return isBeforeStart || mayResume(run, run.horizonMovedAtMs, resumeWithinMs)
    ? { resumesWithinMs: resumeWithinMs }
    : {};
}
