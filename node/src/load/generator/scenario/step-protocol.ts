import type { NameValue, Step } from '../../plan/plan.ts';
import type { Segment } from '../../measure/during-load.ts';
import type { ErrorCategory, StepMeasurements } from '../../measure/measurements.ts';
import type { ExampleFindings, ExampleRows } from '../../measure/examples.ts';
import type { TrafficMask } from '../../secrets/traffic-mask.ts';
import type { Response } from '../response.ts';
import type { Extractor } from './response/extractor.ts';
import type { Random } from './values/random.ts';
import type { ResponseChecker } from './response/response-checker.ts';
import type { ArrivedResponse } from './reading/background-reader.ts';
import type { RequestChain } from './response/response-view.ts';
import type { UserState } from './users/user-state.ts';
import type { Variables } from './values/variables.ts';
import type { Subject } from '../../syntax/expression/subject.ts';
import type { MetricSink } from './metrics/metric-sink.ts';
import type { Splitter, SplitText } from './metrics/splitter.ts';
import type { HasExtras } from '../../measure/extras.ts';
import type { Call } from '../../plan/steps.ts';
import type { StepRecorder } from './sent/step-recorder.ts';
import type { FoundResources } from './response/html/find-resources.ts';

/** When a step was meant to begin, and when it did, on the monotonic clock. */
export interface StepStart {
  readonly plannedMs: number;
  readonly sentAtMs: number;
}

/**
 * What a step keeps open for its inner steps, such as a socket. A scope forwards the calls of its `note...` methods to
 * the scope around it.
 */
export interface Scope {
  /** The segment of the load in which it was opened. Only a step with `compileEnd` needs it. */
  readonly segment?: Segment;
  noteThinkTime(untilMs: number): void;
  noteRequest(start: StepStart): void;
  /** Returns true if `takeFailure` has to wait for the target. It then calls `resume` later, unless the run ends first. */
  settle?(nowMs: number, resume: (nowMs: number) => void): boolean;
  /** Returns a failure that no inner step has reported. The step that opened the scope reports it after its inner steps. */
  takeFailure(): { readonly category: ErrorCategory; readonly reason: string } | null;
  /** Called once, when the inner steps have ended or failed. At the end of a run, `Protocol.close` is called instead. */
  close(nowMs: number): void;
}

/** The parts of a request that may hold secrets. */
export interface Sent {
  readonly path: string;
  readonly headers: readonly NameValue[];
  readonly body: unknown;
}

/** What a protocol knows about an attempt, for its row of samples. Whatever it does not set stays empty in the row. */
export interface RequestSample {
  /** The request before any redirect. */
  request?: { readonly method: string; readonly origin: { readonly id: string }; readonly path: string };
  plannedMs?: number;
  status?: number | undefined;
  responseMs?: number;
  serviceMs?: number;
  bytesSent?: number;
  bytesReceived?: number;
  traceId?: string | undefined;
  splits?: readonly SplitText[] | undefined;
}

export type SampledAttempt = Pick<StepContext, 'measured' | 'plannedMs' | 'user' | 'sample' | 'mask'>;

export interface SampleWriter {
  /** Writes the row of an attempt that counts as a request, or whose wait the percentiles count. `reason` is not masked yet. */
  write(attempt: SampledAttempt, failure: ErrorCategory | 'unanswered' | null, reason: string): void;
}

/** An iteration as its current step sees it. Steps that run in parallel share its user, state and variables. */
export interface StepContext {
  readonly user: number;
  readonly state: UserState;
  readonly variables: Variables;
  readonly random: Random;
  /** The planned start of the step on the monotonic clock. Its response time counts from here. */
  readonly plannedMs: number;
  /** The planned start of the iteration. */
  readonly startedMs: number;
  readonly measured: StepMeasurements;
  /** Records what the step really sends. Null outside the load, and before version 5 of the rules. */
  readonly recorder: StepRecorder | null;
  /** Null outside the load. */
  readonly splitter: Splitter | null;
  /** What the splits by a value of the plan were when the attempt began. Null if there are none. */
  readonly splitValues: readonly (string | null)[] | null;
  /** How many failed attempts this one follows. */
  readonly retries: number;
  /** The segment of the load in which the attempt began. */
  readonly segment: Segment;
  /** The headers from `auth`, or null. They must go only to the origins of `baseUrl` and `credentialOrigins`. */
  readonly authHeaders: readonly NameValue[] | null;
  /** What the nearest enclosing step has opened. Null if there is none. */
  readonly scope: Scope | null;
  /** The latest request, whose credentials the target may repeat. The protocol sets it. */
  sent: Sent | null;
  /** What the first attempt has built, in a form that only its protocol knows. The retries send it again. */
  built: object | null;
  /** Null unless the run writes samples. */
  readonly sample: RequestSample | null;
  /** Returns the mask that every text must pass before it is recorded. It is slow to build, so call this only to record a text. */
  mask(): TrafficMask;
  /** Like `mask`, but only notes the secrets. The returned function builds the mask, also after the attempt. */
  deferMask(): () => TrafficMask;
  /** Returns the method and the path of the step as a shared plan spells them, or null if it has none. It is slow. */
  spelledRequest(): string | null;
  /** Returns the rows of test data that the iteration holds. */
  rows(): ExampleRows;
  /** After `judge`: the number of the first assertion that the response has failed, and what the assertions have found. */
  readonly firstFailedAssertion: number | undefined;
  findings(): ExampleFindings;
  /** Hears the reason with which `end` fails this attempt, if there is one. It is not masked yet. */
  onReason: ((reason: string) => void) | null;
  /** Returns a function that writes this attempt's sample. A protocol calls it when it counts the request, after the step. */
  deferSample(): (status: number | undefined) => void;
  /** Returns the latest start of a step that a `since` names, or undefined if it has not run in this iteration. */
  startOf(row: number): StepStart | undefined;
  /** Returns what records metrics for the current step, or for the scenario between steps. It stays valid afterwards. */
  metricSink(): MetricSink;
  /** Returns the step's `onMessage`, or null. That function returns a reason if a message fails the conversation. */
  messageWatcher(): ((message: Subject) => string | null) | null;
  /** Gives the inner steps their scope. Call it before `end`. */
  open(scope: Scope): void;
  /** Returns whether `judge` would block the generator, and `readInBackground` can prevent that. */
  prefersBackground(response: Response): boolean;
  /** Does the costly part of `judge`. Unless the run ends first, it later calls `onRead`, which must call `judge`. */
  readInBackground(arrived: ArrivedResponse, onRead: () => void): void;
  /**
   * Applies the assertions of the step, and its extractions if they hold. Returns why the step failed, or null. The status
   * and the Retry-After header also decide whether a failed step is tried again.
   */
  judge(response: Response, responseMs: number, chain: RequestChain | null, nowMs: number): ErrorCategory | null;
  /** Counts the step and continues the iteration. `reason` explains a failure, unless its category says it all. */
  end(failure: ErrorCategory | null, reason: string, nowMs: number): void;
  /** Reports that the run ended while the step waited for the target. `hasFailed` counts that as a timeout. */
  giveUp(waitedUs: number, hasFailed: boolean): void;
}

/** Starts one attempt at a step, which calls `context.end` exactly once, possibly before this returns. */
export type StartStep = (context: StepContext, nowMs: number) => void;

/**
 * Starts a call without a row, or returns false if its `with` cannot be built. `problem` is null if it succeeded, and
 * `waitedMs` is the part of its time in which no code ran. `onGivenUp` reports that it hung until the run ended.
 */
export type StartCall = (
  context: StepContext,
  onEnd: (problem: string | null, waitedMs: number, nowMs: number) => void,
  onGivenUp: (problem: string, nowMs: number) => void,
) => boolean;

/** The resources that one visit of a page has yet to fetch. */
export interface ResourceQueue {
  /** Takes the next resource that needs a request, or returns null. A redirect adds its target to the queue. */
  next(nowMs: number): { readonly start: StartStep; readonly isOfPageOrigin: boolean } | null;
  /** How many resources the user's cache has answered so far. */
  readonly cached: number;
  /** The host of each resource so far that the plan does not allow. */
  readonly skippedHosts: readonly string[];
  readonly isCut: boolean;
}

/** `context` and `chain` belong to the request of the page, and are valid only during the call. */
export type QueueResources = (found: FoundResources, context: StepContext, chain: RequestChain) => ResourceQueue;

/** What the flow around a step requires from its protocol. */
export interface StepNeeds {
  /** The timeout of one attempt. It comes from the step, or else from its scenario, or else from the plan. */
  readonly timeoutMs: number;
  /** Whether responses must keep their body, and which of their headers. */
  readonly body: boolean;
  readonly headers: readonly string[];
}

/** Runs the steps of one kind for all iterations of a generator. */
export interface Protocol {
  /** Throws PLAN_INVALID for a step that validation would refuse. */
  compile(step: Step, checker: ResponseChecker, extractor: Extractor, needs: StepNeeds): StartStep;
  /**
   * Returns the last part of a step whose response arrives only after its inner steps, or null for any other step. Such a
   * step is judged and counted when that part ends.
   */
  compileEnd?(step: Step, needs: StepNeeds): StartStep | null;
  /** Only the protocol of requests has this. `page` is a step with `resources`. */
  compileResources?(page: Step, timeoutMs: number): QueueResources;
  /** Only the protocol of calls has these two. `totals` receives the counters that belong to no step. */
  compileCall?(call: Call, timeoutMs: number): StartCall;
  countInto?(totals: HasExtras): void;
  /** Fails the steps that are past their deadline. Called every few milliseconds. */
  expire(nowMs: number): void;
  /** The earliest deadline. Infinity if there is none. */
  readonly nextDeadlineMs: number;
  /** When the oldest work that waits for the generator became due. Infinity if none waits. */
  readonly waitingSinceMs: number;
  /** The resource that keeps waiting steps from getting a connection. Null if no step waits. */
  readonly shortage: 'processor' | 'sockets' | null;
  /** Records the wait time, at `atMs`, of each step that has waited for the target for a second or more. */
  noteLongWaits(atMs: number): void;
  /** Cancels all steps without ending them, and records how long they have waited. The load ended at `loadEndMs`. */
  close(loadEndMs: number): void;
}

/** The protocol for each kind of step in a plan. Several kinds may share one. */
export type Protocols = Readonly<Partial<Record<string, Protocol>>>;

/** Returns the key of a step's protocol in `Protocols`. */
export function protocolKeyOf(step: Step): Exclude<Step['kind'], 'resources'> | 'openStream' {
  if (step.kind === 'resources') return 'request';
  return step.kind === 'request' && step.hasSteps ? 'openStream' : step.kind;
}
