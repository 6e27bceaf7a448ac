import { hashOfText } from '../../../lib/text/hash.ts';
import { sumBy } from '../../../lib/sum.ts';
import type { SharedValues } from '../../generator/run-context.ts';
import type { SampleBatch } from '../../generator/sample-recorder.ts';
import type { HookResult } from '../../generator/single-iteration.ts';
import type { EncodedInterval } from '../../measure/measurements.ts';
import type { Plan } from '../../plan/plan.ts';
import type { SecretValues } from '../../plan/secrets.ts';
import type { Hook } from '../../aggregate/setup-teardown.ts';
import type { StripeTable } from '../../schedule/types.ts';
import type { Relay } from './relay.ts';

/** The generators of a run on this node: child processes (generator-pool.ts), or fakes in tests. */
export interface Generators {
  /**
   * Resolves when all generators are ready to start, or with the step that failed. Problems of the plan or the machine
   * do not make it reject.
   */
  prepare(): Promise<PrepareOutcome>;
  readonly relay: Relay;
  /**
   * Runs the setup or the teardown on one prepared generator, or on a new one if all have died or are stuck. Resolves
   * with a failure if that generator dies or is closed. Never rejects.
   */
  runHook(hook: Hook): Promise<HookResult>;
  /** Gives the values of the setup to all iterations and to the teardown. Call it before `start`. */
  setValues(values: SharedValues): void;
  /** The number of generators that can still send load. */
  aliveCount(): number;
  /**
   * Starts the run at `startMs` of the machine's monotonic clock. If it is called again with another value, the
   * generators adjust gradually.
   */
  start(startMs: number): void;
  /** Replaces the list of tables. Call it before `setHorizon` moves beyond the start of the newest table. */
  setTables(tables: readonly StripeTable[]): void;
  setHorizon(horizonMs: number): void;
  /** Starts nothing from `atMs` on. It may be called again with an earlier time. A stop drops overdue arrivals. */
  drain(atMs: number, deadlineMs: number, isStop?: boolean): void;
  /** Calls back once every live generator has handled all messages so far. Call it at most once. */
  confirm(onConfirmed: () => void): void;
  /** Ends all generators and resolves once they have exited. May be called twice. */
  close(): Promise<void>;
}

export type PrepareOutcome =
  | { readonly ok: true; readonly generators: number }
  | { readonly ok: false; readonly step: string; readonly message: string };

export interface GeneratorsJob {
  readonly plan: Plan;
  /** The values that the client has passed for this run, if any. */
  readonly passed?: SecretValues | undefined;
  /** The same on all nodes of a run, because it determines the random rows. */
  readonly seed: number;
  /** The key for the digests of requests, which is the same on all nodes (ADR 137). Absent if it was lost. */
  readonly digestKey?: string | undefined;
  /** The slot of this node in the stripe tables. */
  readonly slot: string;
  readonly prepareTimeoutMs: number;
  /** The number of nodes that are expected to share the load. Absent if there is only this one. */
  readonly nodes?: number;
  /** How long generators may take to open connections before they are ready. */
  readonly openWithinMs?: number;
  /** Present if an output wants a row for each request. */
  readonly samples?: { readonly runId: string; readonly onSamples: (batch: SampleBatch) => void };
}

export interface GeneratorsListener {
  /** Reports how many connections are open so far, if opening them before the start takes a while. */
  onOpening?(connections: number): void;
  /** Reports that the preparation waits for something outside this machine, until `ended` resolves. */
  onDelay?(ended: Promise<unknown>): void;
  /** Reports how late a generator passed the start. Called once for each, before its first interval. */
  onStarted(lateMs: number): void;
  /** Receives one interval per second of the run, merged over the generators, in order and without gaps. */
  onInterval(interval: EncodedInterval): void;
  /** Reports that `Generators.relay` has a request. */
  onRequest?(): void;
  /** Reports that a generator died or had an internal error. The others continue. */
  onFault(message: string): void;
}

export type CreateGenerators = (job: GeneratorsJob, listener: GeneratorsListener) => Generators;

/** Computes the seed of a run from its id with FNV-1a, so that all nodes use the same seed. */
export function seedOf(runId: string): number {
  return hashOfText(runId);
}

/** Returns how much longer a plan may take to prepare because of its large files: the time to read them at 10 MB/s. */
export function readingTimeMs({ largeFiles = [] }: Plan): number {
  return Math.round(sumBy(largeFiles, ({ bytes }) => bytes) / 10_000);
}
