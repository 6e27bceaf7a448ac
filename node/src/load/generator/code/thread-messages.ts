import type { Value } from '../../syntax/expression/values.ts';
import type { Plan } from '../../plan/plan.ts';

// What a generator and the thread of its plan's code exchange. Instants are on the monotonic clock.

export type PlanCode = NonNullable<Plan['code']>;

export interface ThreadData {
  readonly code: PlanCode;
  readonly metrics: readonly string[];
  /** Shared memory with the `slots`, which the generator can read even while code blocks the thread. */
  readonly status: Float64Array;
}

export const slots = {
  /** Grows as long as the thread's event loop turns. */
  heartbeat: 0,
  /** The function that ran last, and the timeout of its call. */
  function: 1,
  timeoutMs: 2,
  /** When that function began to run without a break, or 0 if no function is running. */
  runningSinceMs: 3,
  /** The id of the latest call that has left the queue. */
  startedId: 4,
  /** From here on, how long each function has run so far. */
  busyMs: 5,
} as const;

export const heartbeatMs = 250;
export const loadTimeoutMs = 20_000;

export interface CallRequest {
  /** A position in `functions` of the code. The position after the last stands for the top level of the modules. */
  readonly function: number;
  /** The JSON of `with`. */
  readonly input: Value;
  readonly user: number;
  readonly iteration: number;
  /** Identifies the object that stays with the user. */
  readonly stateId: number;
  readonly timeoutMs: number;
  readonly wantsResult: boolean;
}

/** A message costs more than a short function, so it carries all calls that the generator has made in a row. */
export interface ToThread {
  readonly calls: readonly (readonly [id: number, CallRequest])[];
  /** The states of the users that have ended since the previous message. */
  readonly endedStateIds: readonly number[];
}

/** `waitedMs` is the part of the call in which it certainly waited for something other than code. */
export type CallOutcome = { readonly waitedMs: number } & (
  | { readonly value: Value }
  /** `reason` names the function, and is not masked yet. */
  | { readonly reason: string; readonly isTimeout?: true }
);

export type FromThread =
  | { readonly kind: 'loaded' }
  | { readonly kind: 'loadFailed'; readonly reason: string }
  | { readonly kind: 'ended'; readonly calls: readonly (readonly [id: number, CallOutcome])[]; readonly atMs: number }
  | { readonly kind: 'record'; readonly id: number; readonly metric: string; readonly value: unknown }
  /** The call may have ended, so its `input` comes along for the mask. */
  | { readonly kind: 'print'; readonly id: number; readonly input: Value; readonly text: string }
  /** An error that could not fail a step, because its call had ended. */
  | { readonly kind: 'uncaught'; readonly function: number };

export const functionName = ({ functions, modules }: PlanCode, position: number): string =>
  functions[position] ?? modules[0]!.path;
