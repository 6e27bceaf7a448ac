import type { ErrorCategory } from '../../plan/statuses.ts';
import type { Features, Percentiles } from '../../result/schema/report.ts';

/** Reads the extra measurements of one step, or of all steps together. */
export interface ExtrasReader<Counter, Time = never> {
  readonly count: (name: Counter) => number;
  /** Returns the values of a counter that has keys, in the order of the keys. */
  readonly countsByKey: (name: Counter) => readonly (readonly [key: number, count: number])[];
  /** The caller computes them, because the live page loads the kinds and needs no histograms. */
  readonly percentiles: (answered: Time, unanswered?: Time) => Percentiles;
}

/** The measurements that a kind of step has in addition to its requests, and their part of the result. */
export interface MeasuredKind<Counter extends string, Time extends string = never> {
  readonly counters: readonly Counter[];
  readonly times?: readonly Time[];
  /** The counters that the timeline also shows, under the same names. */
  readonly inTimeline?: readonly Counter[];
  /** The counters that go up and down, and keep their value between intervals. The timeline shows their averages. */
  readonly gauges?: readonly Counter[];
  /** Returns this kind's part of the result, which is empty if nothing was measured. */
  features(read: ExtrasReader<Counter, Time>): Features;
}

/** The words in which reports describe the steps of one kind. */
export interface StepWords {
  /** Names one execution of the step, as in "3 streams". */
  readonly noun: string;
  /** The step waits for this, as in "no response in the last 5 s". */
  readonly awaited: 'response' | 'message' | 'progress';
  /** Names the time of the step. */
  readonly time: string;
  /** The result of an example that succeeded without a status. */
  readonly succeeded: string;
  /** The words after a count and the noun, such as "got no response" in "3 requests got no response". */
  readonly unanswered: string;
  /** Describes failures that have no time. The words follow a count, the noun and "that". */
  readonly untimed: string;
  /** The meaning of each cause of failure. */
  readonly errors: Readonly<Record<ErrorCategory, string>>;
}
