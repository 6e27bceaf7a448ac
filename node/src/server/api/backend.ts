import type { AdminBackend } from '../../consensus/hosting.ts';
import type { Consensus, ConsensusStatus } from '../../consensus/index.ts';
import type { Reloaded, RunService } from '../../cluster/coordinator/run-service.ts';
import type { RunReport } from '../../load/result/schema/report.ts';

/** What the HTTP API needs from a node. */
export interface ApiBackend {
  readonly runs: RunService;
  readonly region: string;
  /**
   * Reads the plan source now and submits its plan. Rejects with NO_SOURCE, SOURCE_FAILED, PLAN_INVALID, or like a
   * submission.
   */
  reload(signal?: AbortSignal): Promise<Reloaded>;
  status(): ConsensusStatus;
  peers(): ReturnType<Consensus<unknown>['peers']>;
  /** Says which timings would fit the measured round trips, or returns null if the current ones do. */
  timingsAdvice?(): string | null;
  /**
   * Returns the current or last run as this node's replica has it. `acknowledged` means that the run is in progress and
   * every expected agent has acknowledged it.
   */
  localRun(): { readonly runId: string; readonly state: string; readonly acknowledged: boolean } | null;
  /**
   * Like `localRun`, but includes the log that a restarted node has not applied yet, because clients stop this run.
   * Resolves with null while that log is being read. Never rejects.
   */
  latestRun(): Promise<ReturnType<ApiBackend['localRun']>>;
  /** Returns the plan of the current or last run as it was submitted, with its secrets, from this node's replica. */
  localPlan(): { readonly runId: string; readonly text: string } | null;
  /** Returns the result as far as this node's replica has it. Rejects with RUN_NOT_FOUND. */
  localResult(): Promise<RunReport>;
  /** Returns what the admin API acts on. Throws NO_LEADER while this node belongs to no cluster. */
  admin(): AdminBackend;
  /** Returns the metrics in the Prometheus text format. */
  metrics(): Promise<{ readonly contentType: string; readonly text: string }>;
}
