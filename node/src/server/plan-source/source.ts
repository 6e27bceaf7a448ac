import { randomUUID } from 'node:crypto';
import type { Reloaded, PlanSubmission } from '../../cluster/coordinator/run-service.ts';
import type { PlanFiles } from '../../load/plans.ts';
import type { TuttiError } from '../../lib/errors.ts';
import type { SourceDecision } from '../../cluster/state/state.ts';

/** The text of a plan with its files, and an id that identifies this content as one submission. */
export interface SourcedPlan {
  readonly text: string;
  /** Absent if the source has none of the files that the plan names. */
  readonly files?: PlanFiles;
  readonly submissionId: string;
}

export interface SourceListener {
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
   * Reads the current plan. `since` is the last submission from this source that the cluster has decided on. Rejects
   * with SETTINGS_INVALID (a file that cannot be read), SOURCE_FAILED (there is no plan; the message says how to put
   * one there), CONSUL_FAILED or GCS_FAILED.
   */
  fetch(signal: AbortSignal, since: string | null): Promise<SourcedPlan>;
  /**
   * Calls `listener` for each plan other than the submission `since`, possibly twice for the same plan. Returns a
   * function that stops watching. `watch` is null if the source cannot be watched, or the settings turn it off.
   */
  readonly watch: ((since: string | null, listener: SourceListener) => () => void) | null;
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
  const { submissionId, text: planText, files } = plan;
  const content = { planText, ...(files !== undefined && { files }), fileName };
  const wasRefused = decision?.runId === null;
  return wasRefused
    ? { ...content, submissionId: `${submissionId}+${randomUUID()}` }
    : { ...content, submissionId, source };
}
