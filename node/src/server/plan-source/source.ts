import { randomUUID } from 'node:crypto';
import type { Reloaded, PlanSubmission } from '../../cluster/coordinator/run-service.ts';
import type { PlanFiles } from '../../load/plan/plan-files.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { SourceDecision } from '../../cluster/state/state.ts';
import type { WriteProgress } from '../status/progress.ts';
import type { WriteStatus } from '../status/writers.ts';
import type { StackTest } from './stack.ts';

/** The text of a plan with its files, and an id that identifies this content as one submission. */
export interface SourcedPlan {
  readonly text: string;
  /** Absent if the source has none of the files that the plan names. */
  readonly files?: PlanFiles;
  readonly submissionId: string;
  /** The files that were not found, if there are any, and a function that reads this version's files again. */
  readonly missing?: {
    readonly paths: readonly string[];
    readonly readAgain: (signal: AbortSignal) => Promise<SourcedPlan>;
  };
  /** The profile of the stack's own plan, if it does not apply to uploads. */
  readonly stackProfile?: string;
  /** The regions in which the stack has nodes. */
  readonly stackRegions?: readonly string[];
  /** When the stack's time limit stops this node. */
  readonly stopsAtUnixMs?: number;
  /** Present if the waker or the uploader starts stopped machines for this version. */
  readonly startsMachines?: true;
  /** Present if this version is the stack's own test. */
  readonly test?: StackTest;
  /** For such a test, resolves with whether the stack has given up its plan since. Rejects with GCS_FAILED. */
  readonly isWithdrawn?: (signal: AbortSignal) => Promise<boolean>;
}

/** A version of the plan was found, but it or its files could not be read. It has the code and message of its cause. */
export class VersionError extends TuttiError {
  readonly version: string;
  /** Whether only another version can help. */
  readonly isPermanent: boolean;

  constructor(version: string, cause: TuttiError, isPermanent: boolean) {
    super(cause.code, cause.message, { cause });
    this.version = version;
    this.isPermanent = isPermanent;
  }
}

/** One write of an object or a key. Later writes to the same source have a higher `order`. */
interface StoredVersion {
  readonly version: string;
  readonly order: number;
}

export interface StoredRequest extends StoredVersion {
  /** May be empty if it is too long for a request. */
  readonly content: Buffer;
}

/** The place beside a plan where users ask for a stop. Its functions reject with CONSUL_FAILED or GCS_FAILED. */
export interface StopRequests {
  readonly name: string;
  readonly pollMs: number;
  readonly read: (signal: AbortSignal) => Promise<StoredRequest | null>;
  /** Identifies the plan that the source holds. `since` is as in `PlanSource.fetch`. */
  readonly storedPlan: (signal: AbortSignal, since: string | null) => Promise<StoredVersion | null>;
  /** Deletes a request that has its answer, if the source would not notice the same request again. */
  readonly remove?: (request: StoredRequest) => Promise<void>;
  /** Resolves with whether the stack's marker exists. Absent if the nodes belong to no stack. */
  readonly isDeployed?: (signal: AbortSignal) => Promise<boolean>;
}

export interface SourceListener {
  /** Announces a version whose files are still being read. */
  readonly onVersion?: (version: string) => void;
  readonly onPlan: (plan: SourcedPlan) => void;
  /** The source holds no plan or could not be read. It is read again. */
  readonly onFailure: (error: TuttiError) => void;
}

/** A source of plans other than the API. */
export interface PlanSource {
  /** The value of CLUSTER_CONFIG_SOURCE. */
  readonly kind: 'file' | 'consul-kv' | 'gcs';
  /**
   * With `node`, each node has a source of its own and submits its plan when it starts (ADR 83). With `cluster`, all
   * nodes share the source, and the leader reads it (ADR 90).
   */
  readonly sharedBy: 'node' | 'cluster';
  /** The name in messages; problems of the plan begin with it. */
  readonly name: string;
  /**
   * Reads the current plan. `since` is the last submission from this source that has had its answer. Rejects
   * with SETTINGS_INVALID (a file that cannot be read), SOURCE_FAILED (there is no plan; the message says how to put
   * one there), CONSUL_FAILED or GCS_FAILED.
   */
  fetch(signal: AbortSignal, since: string | null): Promise<SourcedPlan>;
  /**
   * Calls `listener` for each plan other than the submission `since`, possibly twice for the same plan. Returns a
   * function that stops watching. `watch` is null if the source cannot be watched, or the settings turn it off.
   */
  readonly watch: ((since: string | null, listener: SourceListener) => () => void) | null;
  /** Present if the source is watched. */
  readonly stopRequests?: StopRequests;
  /** Present if the source itself shows which versions earlier clusters have answered. */
  readonly startedPlans?: StartedPlans;
  /** Present if the status records have a place beside the plan. */
  readonly writeStatus?: WriteStatus;
  /** Present if the nodes belong to a stack. */
  readonly writeProgress?: WriteProgress;
  /** Likewise. Reads how long the nodes may be idle, if the stack limits that. Rejects with GCS_FAILED. */
  readonly idleMinutes?: (signal: AbortSignal) => Promise<number | undefined>;
}

/**
 * Remembers outside the log which cluster has started each version of a plan, so that a cluster that replaces another
 * does not run its plan again. Both methods reject if the record cannot be reached.
 */
export interface StartedPlans {
  /** Resolves with true if another cluster has started the plan. */
  readonly isTaken: (plan: string, clusterId: string) => Promise<boolean>;
  /** Records that this cluster starts the plan. Resolves with false if another cluster was first. */
  readonly take: (plan: string, clusterId: string) => Promise<boolean>;
}

/** Why a plan did not become a run, as `/health/cluster` shows it. */
export interface DeliveryProblem {
  readonly address: string;
  readonly reason: string;
}

/** Submits the plans of a source to the cluster. */
export interface PlanDelivery {
  /** Returns null while nothing is wrong. */
  problem(): DeliveryProblem | null;
  /**
   * Reads the source now and submits its plan. A plan that has already become a run does not start another; one that
   * was refused because another run was in progress is submitted again. Rejects with the problem of the source or the
   * plan, with RUN_IN_PROGRESS, or like any submission.
   */
  reload(signal?: AbortSignal): Promise<Reloaded>;
  close(): void;
}

/** Delays the source until `announced` resolves, so that clients can find the leader before its plan starts. */
export function onceAnnounced(source: PlanSource, announced: () => Promise<void>): PlanSource {
  const { watch } = source;
  return {
    ...source,
    fetch: async (signal, since) => {
      await announced();
      return source.fetch(signal, since);
    },
    watch:
      watch === null
        ? null
        : (known, handlers) => {
            let isEnded = false;
            let end = (): void => undefined;
            void announced().then(() => {
              if (!isEnded) end = watch(known, handlers);
            });
            return () => {
              isEnded = true;
              end();
            };
          },
  };
}

interface SubmittedPlan {
  readonly plan: SourcedPlan;
  /** The source, as the replicated decisions name it. */
  readonly source: string;
  readonly fileName: string;
  /** The cluster's decision on this plan, if there is one. */
  readonly decision: SourceDecision | undefined;
}

/**
 * Returns the submission for a source's plan, whether it is the first or a repeated one. The cluster's first decision
 * on a submission id is final (ADR 83), so neither a restart nor an election repeats a run. A refused plan that a
 * person submits again therefore needs a new id.
 */
export function submissionOf({ plan, source, fileName, decision }: SubmittedPlan): PlanSubmission {
  const { submissionId, text: planText, files, stackRegions, test } = plan;
  const content = {
    planText,
    ...(files !== undefined && { files }),
    fileName,
    ...(test?.label !== undefined && { label: test.label }),
    ...(stackRegions !== undefined && { expectedRegions: stackRegions }),
  };
  const wasRefused = decision?.runId === null;
  return wasRefused
    ? { ...content, submissionId: `${submissionId}+${randomUUID()}` }
    : { ...content, submissionId, source };
}
