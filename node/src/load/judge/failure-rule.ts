import type { Failures } from '../figures/undiluted.ts';
import { isUpperLimit, type Threshold } from '../plan/thresholds.ts';

// How many failures are too many. Every run, the capacity search and the sustained rate of a ramp share this rule.

/** Most targets lose a request now and then, at any load. */
export const defaultFailedShare = 0.01;
/** One step may have this many times the share of its class, because failures are seldom spread evenly. */
export const stepFactor = 5;
const minFailuresOfStep = 5;
/** A step that has failed this often without any success is broken, whatever share the plan allows in all. */
const minFailuresOfBrokenStep = 10;

/** Returns whether a threshold says how many failures the plan accepts. */
export const limitsFailures = (threshold: Threshold): boolean =>
  (threshold.metric === 'failedRequests' || threshold.metric === 'failedIterations') &&
  isUpperLimit(threshold) &&
  // A split leaves out the steps without any value, which may be those that only fail.
  threshold.split === undefined;

/** Judges one class of step. `isOnlyAttempt` says that nothing else of the failed step succeeded, so one failure decides. */
export const breaksClass = ({ failed, attempts }: Failures, allowedShare: number, isOnlyAttempt: boolean): boolean =>
  failed > attempts * allowedShare && (failed > 1 || isOnlyAttempt);

/** Judges one step, because a rare step could fail entirely within the limit of its class. */
export const breaksStep = ({ failed, attempts }: Failures, allowedShare: number): boolean =>
  failed >= minFailuresOfStep && failed > attempts * allowedShare * stepFactor;

export const neverSucceeds = ({ failed, attempts }: Failures): boolean =>
  failed >= minFailuresOfBrokenStep && failed >= attempts;
