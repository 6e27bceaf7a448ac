import type { ErrorCategory } from '../../../measure/measurements.ts';
import type { compileList, Condition as CompiledCondition } from '../values/expressions.ts';
import type { Effect } from './effects.ts';
import type { Extractor } from '../response/extractor.ts';
import type { QueueResources, StartCall, StartStep } from '../step-protocol.ts';
import type { ResponseChecker } from '../response/response-checker.ts';
import type { StepCache } from '../users/session.ts';
import type { Pause } from '../values/pause.ts';
import type { Variables } from '../values/variables.ts';
import type { NameValue } from '../../../plan/plan.ts';
import type { Response } from '../../response.ts';
import type { StatusCodes } from '../../../plan/statuses.ts';
import type { OnMessage, Records } from '../metrics/records.ts';
import type { ServerTimings } from '../metrics/server-timings.ts';
import type { Call } from '../../../plan/steps.ts';
import type { ReaderSource } from '../reading/read-response.ts';
import type { ReadingCost } from '../reading/reading-cost.ts';

export interface MissingCredentials {
  readonly category: ErrorCategory;
  readonly reason: string;
}

/** The headers of `auth`, or why one of them has no value. */
export type Credentials = readonly NameValue[] | MissingCredentials;

/** Provides the headers that `auth` gives a step. */
export interface Authorizer {
  /** Returns a promise only if a token has to be fetched first. It never rejects. */
  credentials(variables: Variables, nowMs: number): Credentials | Promise<Credentials>;
  /** Notes that the target has rejected these headers, so that a fetched token is replaced. */
  refused(variables: Variables, headers: readonly NameValue[], response: Response): void;
}

export interface Condition extends CompiledCondition {
  /** The text of the condition, without credentials. */
  readonly source: string;
}

export interface Repeat {
  /** Null if there are always `max` rounds. */
  readonly until: Condition | null;
  readonly everyMs: number;
  readonly max: number;
  /** The position in the scenario's `groups`. Null if the total time is not recorded. */
  readonly group: number | null;
}

export interface CompiledStep {
  readonly type: 'step';
  /** Its position in the steps of its scenario. */
  readonly row: number;
  readonly start: StartStep;
  readonly checker: ResponseChecker;
  readonly extractor: Extractor;
  readonly records: Records | null;
  /** Null if the step reads no body. */
  readonly reading: { readonly source: ReaderSource; readonly cost: ReadingCost } | null;
  /** Null unless the step loads the resources of its page. `step` is what their requests have in common. */
  readonly resources: { readonly queue: QueueResources; readonly step: Omit<CompiledStep, 'start'> } | null;
  readonly onMessage: OnMessage | null;
  /** Null if the responses have no headers, or a member of the cluster would refuse their timings. */
  readonly timings: ServerTimings | null;
  readonly statuses: StatusCodes | null;
  readonly thinkTime: Pause | null;
  /** Null if the step is always sent. */
  readonly cache: StepCache | null;
  readonly authorizer: Authorizer | null;
  readonly retry: { readonly count: number; readonly delayMs: number; readonly maxWaitMs: number } | null;
  readonly repeat: Repeat | null;
  readonly continuesOnFailure: boolean;
  /** Whether the `since` of a later step names this step. */
  readonly isNamedBySince: boolean;
  /** A step whose response arrives after its inner steps runs in two parts: the `end` is the last of `inner`. */
  readonly part: 'whole' | 'opening' | 'end' | 'resource';
  /** What runs in the scope that the step opens. Null if it opens none. */
  readonly inner: readonly Action[] | null;
}

/**
 * A part of a flow, with its templates and expressions compiled. Only steps have a row in the report, so any other
 * action counts its failure for `row`, the next step in the plan.
 */
export type Action =
  | CompiledStep
  | { readonly type: 'effect'; readonly run: Effect }
  | { readonly type: 'call'; readonly row: number; readonly call: Call; readonly start: StartCall }
  | { readonly type: 'pause'; readonly row: number; readonly thinkTime: Pause }
  | {
      readonly type: 'if';
      readonly row: number;
      readonly condition: Condition;
      readonly inner: readonly Action[];
      readonly otherwise: readonly Action[];
    }
  | {
      readonly type: 'forEach';
      readonly row: number;
      readonly source: string;
      readonly list: ReturnType<typeof compileList>;
      readonly as: string;
      readonly parallel: number;
      readonly max: number;
      readonly inner: readonly Action[];
    }
  | (Repeat & { readonly type: 'repeat'; readonly row: number; readonly inner: readonly Action[] })
  | { readonly type: 'group'; readonly group: number; readonly inner: readonly Action[] }
  | { readonly type: 'parallel'; readonly group: number; readonly inner: readonly Action[] };

export type ActionOf<Type> = Extract<Action, { type: Type }>;
