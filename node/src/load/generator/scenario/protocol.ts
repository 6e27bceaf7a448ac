import type { Step } from '../../plan/plan.ts';
import type { ErrorCategory, StepMeasurements } from '../../results/measurements.ts';
import type { Response } from '../response.ts';
import type { Extractor } from './extractor.ts';
import type { Random } from './random.ts';
import type { ResponseChecker } from './response-checker.ts';
import type { EarlierCookies } from './response-view.ts';
import type { UserState } from './user-state.ts';
import type { Variables } from './variables.ts';

/** An iteration as its current step sees it. */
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
  /** Applies the assertions of the step, and its extractions if they hold. Returns why the step failed, or null. */
  judge(response: Response, responseMs: number, cookies: EarlierCookies | null, nowMs: number): ErrorCategory | null;
  /** Counts the step and continues the iteration. `reason` explains a failure, unless its category says it all. */
  end(failure: ErrorCategory | null, reason: string, nowMs: number): void;
}

/** Starts a step, which calls `context.end` exactly once, possibly before this returns. */
export type StartStep = (context: StepContext, nowMs: number) => void;

/** Carries out the steps of one kind for all iterations of a generator. */
export interface Protocol {
  /** Throws PLAN_INVALID for a step that validation would refuse. `checker` and `extractor` say what responses must keep. */
  compile(step: Step, checker: ResponseChecker, extractor: Extractor): StartStep;
  /** Fails the steps that are past their deadline. Called every few milliseconds. */
  expire(nowMs: number): void;
  /** The earliest deadline. Infinity if there is none. */
  readonly nextDeadlineMs: number;
  /** Since when work has waited for the generator. Infinity if none does. */
  readonly waitingSinceMs: number;
  /** What is lacking to open connections for the steps that wait. Null if none waits. */
  readonly shortage: 'processor' | 'sockets' | null;
  /** Records how long the steps that have waited long for the target had done so at this instant. */
  noteLongWaits(atMs: number): void;
  /** Cancels all steps without ending them, and records how long they have waited. The load ended at `loadEndMs`. */
  close(loadEndMs: number): void;
}

/** The protocol for each kind of step. */
export type Protocols = Readonly<Record<NonNullable<Step['kind']>, Protocol>>;
