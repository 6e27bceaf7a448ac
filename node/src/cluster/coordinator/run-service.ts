import type { PlanFiles } from '../../load/plan/plan-files.ts';
import type { SecretValues } from '../../load/plan/secrets.ts';
import type { LiveRun, RunProgress } from '../../load/result/progress.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { LoadChange } from '../../load/schedule/requested-change.ts';

export type { RunProgress } from '../../load/result/progress.ts';

export interface PlanSubmission {
  readonly planText: string;
  /** The files that came with the plan. Absent if there are none. */
  readonly files?: PlanFiles;
  /** Values for this run only, by names such as `env.TOKEN`. They never enter the log. Absent if there are none. */
  readonly passed?: SecretValues;
  readonly submissionId: string;
  /**
   * Where the plan came from, if no client submitted it. The cluster's first decision on such a plan is final, and is
   * stored under this name (ADR 83).
   */
  readonly source?: string;
  /** The name of the file in error messages. It is not replicated. */
  readonly fileName?: string;
  /** Names the run beside its id. */
  readonly label?: string;
  /** The regions that should take part in the run. Default: the regions of the members. */
  readonly expectedRegions?: readonly string[];
}

export interface Submitted {
  readonly runId: string;
  /** Whether this submission created the run. If not, an earlier submission with the same id did. */
  readonly created: boolean;
  /** Members that were not connected when the run was created. The run starts without them; they may join later. */
  readonly missing: readonly string[];
  /** A warning with its remedy, present if the cluster's timings are too short for its round trips. */
  readonly warning?: string;
}

/** The result of a reload. */
export interface Reloaded extends Submitted {
  /** The run that must end before the new plan runs (CLUSTER_ON_RELOAD=next), or null. */
  readonly waitsFor: string | null;
  /** The version that waits, as status records name it. */
  readonly version?: string;
  /** Whether the current run continues with this plan's load, because nothing else differs. */
  readonly changed: boolean;
}

/** Limits a stop to one tenant and one run. A null `tenant` means any tenant; a null `runId` means the current run. */
export interface StopRequest {
  readonly tenant: string | null;
  readonly runId: string | null;
}

export interface Stopped {
  readonly runId: string;
  /** The nodes that have not confirmed the stop, and may send up to the horizon. Absent if there are none. */
  readonly unconfirmed?: readonly string[];
}

/**
 * The run service, which every node offers to the API. A follower forwards each call to the leader over the cluster's
 * streams. Calls reject with a TuttiError, such as NO_LEADER or TIMEOUT. A change is cancelled if `signal` is aborted
 * before a leader has been found, because the client is no longer waiting for it.
 */
export interface RunService {
  /**
   * Validates the plan and commits a run. The same submission id never creates a second run. Rejects with PLAN_INVALID,
   * which lists every problem, or with RUN_IN_PROGRESS.
   */
  submit(submission: PlanSubmission, signal?: AbortSignal): Promise<Submitted>;
  /** Checks a plan as `submit` does, without running it, and resolves with its warnings. Rejects with PLAN_INVALID. */
  validate(plan: Pick<PlanSubmission, 'planText' | 'files' | 'fileName' | 'passed'>): Promise<readonly string[]>;
  /**
   * Changes the load of the run from its horizon on. The request may be repeated. Rejects with RUN_NOT_FOUND if this
   * run is not in progress or is about to end, and with PLAN_INVALID if it cannot have this load.
   */
  changeLoad(request: { readonly runId: string; readonly change: LoadChange }, signal?: AbortSignal): Promise<void>;
  /**
   * Stops a run at once, whatever happens to `signal`. Resolves once the stop is committed, or a majority of the voters
   * knows of it. A request that names a run may be repeated, even after the run has ended. Rejects with RUN_NOT_FOUND
   * if the named run is neither the current nor the last one, or if no run is named and none is in progress.
   */
  stop(request: StopRequest, signal?: AbortSignal): Promise<Stopped>;
  /**
   * Returns the progress of the current run, or of the last one. Rejects with RUN_NOT_FOUND if there has been no run.
   */
  progress(): Promise<RunProgress>;
  /**
   * Returns the merged result of the current run so far, or of the last one. Rejects with RUN_NOT_FOUND if there has
   * been no run.
   */
  report(): Promise<RunReport>;
  /** Returns the current run or the last one as this node has it, without asking the leader. Null if there is none. */
  live(): Promise<LiveRun | null> | LiveRun | null;
}
