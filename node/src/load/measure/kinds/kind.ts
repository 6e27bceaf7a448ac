import type { Features } from '../../result/schema/report.ts';
import type { Histogram } from '../histogram/histogram.ts';

/** Reads the extra measurements of one step, or of all steps together. */
export interface ExtrasReader<Counter, Time = never> {
  readonly count: (name: Counter) => number;
  /** Returns the values of a counter that has keys, in the order of the keys. */
  readonly countsByKey: (name: Counter) => readonly (readonly [key: number, count: number])[];
  readonly timesUs: (name: Time) => Histogram;
}

/** What a kind of step measures in addition to its requests, and how that appears in the result. */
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
