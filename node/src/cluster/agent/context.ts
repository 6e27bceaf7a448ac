import type { AgentRef, ClusterState } from '../state/state.ts';
import type { Consensus } from '../../consensus/index.ts';
import type { Clock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import type { LargeFile, Plan } from '../../load/plan/plan.ts';
import type { SecretValues } from '../../load/plan/secrets.ts';
import type { CreateGenerators, RunOutput } from '../../load/running.ts';

/** The part of the consensus that an agent needs. It talks to members and knows the leader, but never proposes. */
export type AgentConsensus = Pick<
  Consensus<unknown>,
  'status' | 'request' | 'handle' | 'clockOffset' | 'peers' | 'subscribe'
>;

/** The large files of a plan, each with its location on this machine. */
export interface ProvidedFiles {
  readonly largeFiles: readonly LargeFile[];
  /** Deletes the files that are temporary copies. */
  release(): Promise<void>;
}

/** Rejects with a message that names the file and the remedy, at the latest when the signal aborts. */
export type ProvideFiles = (
  files: readonly LargeFile[],
  signal: AbortSignal,
  onProgress?: () => void,
) => Promise<ProvidedFiles>;

/** Values of runs that stay out of the log, such as those that clients have passed. */
export interface PassedValues {
  /** Returns the values of the run, if this node has them. */
  of(runId: string): SecretValues | undefined;
  /** Tries to get the values from another node. Never rejects. */
  fetch(runId: string): Promise<void>;
}

/** Everything that an agent depends on. */
export interface AgentContext {
  readonly consensus: AgentConsensus;
  readonly self: AgentRef;
  /** The replicated state as applied on this node. */
  readonly state: () => ClusterState;
  readonly createGenerators: CreateGenerators;
  /** Returns the function that takes the samples of the current run, if an output wants them. */
  readonly onSamples?: () => RunOutput['onSamples'];
  readonly provideFiles: ProvideFiles;
  readonly passedValues: PassedValues;
  /** Has one value for each run, named `key`. */
  readonly digestKeys: PassedValues;
  /** Returns whether this node has heard that the run is stopped, even if the log does not show it yet. */
  readonly isBraked: (runId: string) => boolean;
  /** Rehearses what this process does in each second of a run, so that V8 has compiled it (../warm-up.ts). */
  readonly warmUp: (plan: Plan) => Promise<unknown>;
  /** How long generators may take to prepare before they are stopped. */
  readonly prepareTimeoutMs: number;
  /** How long the leader waits for an acknowledgement before it starts another attempt. */
  readonly prepareAttemptMs: number;
  /** How long all nodes may be away from a run that then goes on. Default: 0. */
  readonly resumeWithinMs?: number;
  readonly clock: Clock;
  readonly unixMs: () => number;
  readonly log: Log;
  /** Saves the intervals that the cluster never counted, and resolves with the path of the file. */
  readonly writeUnsent: (runId: string, text: string) => Promise<string>;
  /** Returns whether this process led in that term. If so, a start time from that term is on its own clock. */
  readonly hasLed: (term: number) => boolean;
  /** Makes the agent compare its work with the state soon. */
  readonly scheduleReconcile: () => void;
}

/** Lists the ids of the other nodes that this node is connected to. */
export const connectedNodes = (consensus: Pick<AgentConsensus, 'peers'>): string[] =>
  consensus
    .peers()
    .flatMap(({ identity, state }) => (state === 'connected' && identity !== null ? [identity.nodeId] : []));
