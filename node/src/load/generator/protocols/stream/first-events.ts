import type { StepMeasurements } from '../../../measure/measurements.ts';
import type { HttpRequest } from '../../http/request.ts';
import { longWaitMs } from '../request/timed-step.ts';

// A POST or a gRPC call may ask a question, as of a language model, or subscribe to a feed that has no news. Both look
// alike on the wire, so the earlier streams of the step decide.

interface History {
  /** The streams whose first event came promptly, minus the others. */
  balance: number;
  /** When the first and the latest of the prompt events arrived. */
  firstMs: number;
  latestMs: number;
}

/** One broadcast may reach all users just after they have subscribed, so prompt events must recur for this long. */
const minSpanMs = 1_000;

/** A generator keeps the measurements of a step for the whole run, so they identify the step. */
const histories = new WeakMap<StepMeasurements, History>();

export function noteFirstEvent(step: StepMeasurements, plannedMs: number, nowMs: number): void {
  let history = histories.get(step);
  if (history === undefined) histories.set(step, (history = { balance: 0, firstMs: Infinity, latestMs: -Infinity }));
  const isPrompt = nowMs - plannedMs < longWaitMs;
  history.balance += isPrompt ? 1 : -1;
  if (!isPrompt) return;
  history.firstMs = Math.min(history.firstMs, nowMs);
  history.latestMs = nowMs;
}

/** Returns whether the target owes a first event to this request of a step, because it usually sends one promptly. */
export function owesFirstEvent(step: StepMeasurements, { method }: HttpRequest): boolean {
  const history = method === 'GET' ? undefined : histories.get(step);
  return history !== undefined && history.balance > 0 && history.latestMs - history.firstMs >= minSpanMs;
}
