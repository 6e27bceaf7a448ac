import type { FlowKey, Plan, Scenario } from '../../plan/plan.ts';
import type { Threshold } from '../../plan/thresholds.ts';
import { encodeHistogram } from '../../measure/encoding/encode-histogram.ts';
import { Histogram } from '../../measure/histogram/histogram.ts';
import { count, histogram, list, unreadable } from '../../measure/encoding/unchecked.ts';
import { MetricValues, type EncodedMetric } from '../../measure/metrics/metric-values.ts';
import { type ClassifiedStep, type Selection, selections } from '../../plan/step-classes.ts';

/**
 * The data by which a threshold is judged. Like measurements, samples can be added up, so the result of a cluster does
 * not depend on which node measured what.
 */
export interface Sample {
  /**
   * How many requests or iterations the threshold counts. For a threshold on times with a filter, this is the number of
   * responses before filtering.
   */
  matching: number;
  /** All requests or iterations of the same scenarios, steps, regions and time. */
  all: number;
  /** Empty for a threshold on counts. */
  readonly timesUs: Histogram;
  /** How many of the times belong to requests that got no response. */
  unanswered: number;
  /** The times of failed requests. Collected only if the threshold covers the times of all requests. */
  readonly failedUs: Histogram;
  /** Wait times of the requests whose connection broke. They count only where they make a value worse. */
  readonly brokenUs: Histogram;
  /** How many requests were seen waiting beyond the limit. Once such a request ends, it is also in `timesUs`. */
  overdue: number;
  /**
   * For a rate with a filter on outcomes, the requests or iterations that began minus those that ended. They may still
   * match the filter. In the sample of a single second, this can be negative.
   */
  pending: number;
  /** For a threshold on one of the plan's metrics or on a server timing. Absent until that has been recorded. */
  values?: MetricValues;
  /** The samples that the threshold would have with `only`. Absent if it judges a single class of steps anyway. */
  parts?: Partial<Record<Selection, Sample>> | undefined;
}

/**
 * The JSON form of a sample. Equal samples have equal text. The optional elements are omitted if they are all empty,
 * and `pending` is also omitted if it is 0. `parts` has the order of `selections`.
 */
export type EncodedSample = readonly [
  matching: number,
  all: number,
  timesUs: string,
  unanswered?: number,
  failedUs?: string,
  brokenUs?: string,
  overdue?: number,
  pending?: number,
  values?: EncodedMetric | null,
  parts?: readonly (EncodedSample | null)[],
];

/** The parts of a plan that thresholds refer to. A `Plan` has this shape. */
export interface JudgedPlan extends Pick<Plan, 'monitoring'> {
  readonly scenarios: readonly (Pick<Scenario, 'name' | 'measured' | FlowKey> & {
    readonly steps: readonly (ClassifiedStep & { readonly name: string })[];
    readonly groups?: readonly { readonly name: string }[];
  })[];
  readonly thresholds?: readonly Threshold[];
}

/** A threshold, or one part of a threshold with `each`, and the sample by which it is judged. */
export interface SampledThreshold {
  readonly threshold: Threshold;
  readonly sample: Sample;
  /** For the rate of one of the plan's metrics, the positions of the scenarios that have recorded it. */
  readonly recordedBy?: readonly number[];
  /** Why this part fails, whatever its sample says. */
  readonly missing?: string;
}

export const createSample = (): Sample => ({
  matching: 0,
  all: 0,
  timesUs: new Histogram(),
  unanswered: 0,
  failedUs: new Histogram(),
  brokenUs: new Histogram(),
  overdue: 0,
  pending: 0,
});

/** Returns a part of a sample, and creates it if there is none yet. */
export const partOf = (sample: Sample, only: Selection): Sample => ((sample.parts ??= {})[only] ??= createSample());

/** Adds `from` to `into`, and leaves `from` unchanged. */
export function addSample(into: Sample, from: Sample): void {
  into.matching += from.matching;
  into.all += from.all;
  into.timesUs.add(from.timesUs);
  into.unanswered += from.unanswered;
  into.failedUs.add(from.failedUs);
  into.brokenUs.add(from.brokenUs);
  into.overdue += from.overdue;
  into.pending += from.pending;
  if (from.values !== undefined) (into.values ??= new MetricValues()).add(from.values);
  for (const only of selections) if (from.parts?.[only]) addSample(partOf(into, only), from.parts[only]);
}

export function encodeSample(sample: Sample): EncodedSample {
  const { matching, all, timesUs, unanswered, failedUs, brokenUs, overdue, pending, values, parts } = sample;
  const common = [matching, all, encodeHistogram(timesUs)] as const;
  if (unanswered + failedUs.count + brokenUs.count + overdue === 0 && pending === 0 && !values && !parts) return common;
  const longer = [...common, unanswered, encodeHistogram(failedUs), encodeHistogram(brokenUs), overdue] as const;
  if (parts !== undefined)
    return [
      ...longer,
      pending,
      values?.encode() ?? null,
      selections.map((only) => (parts[only] ? encodeSample(parts[only]) : null)),
    ];
  if (values !== undefined) return [...longer, pending, values.encode()];
  return pending === 0 ? longer : [...longer, pending];
}

/** Decodes what `encodeSample` returned. Throws INTERNAL for invalid input, which may come from the network. */
export function decodeSample(encoded: unknown): Sample {
  const at = 'the sample of a threshold';
  const [
    matching,
    all,
    timesUs,
    unanswered = 0,
    failedUs = '',
    brokenUs = '',
    overdue = 0,
    pending = 0,
    values,
    parts,
  ] = list(encoded, at);
  if (!Number.isSafeInteger(pending)) throw unreadable(at, '`pending` is not an integer');
  const sample: Sample = {
    matching: count(matching, at),
    all: count(all, at),
    timesUs: histogram(timesUs, at),
    unanswered: count(unanswered, at),
    failedUs: histogram(failedUs, at),
    brokenUs: histogram(brokenUs, at),
    overdue: count(overdue, at),
    pending: Number(pending),
    ...(values != null && { values: MetricValues.decode(values, at) }),
  };
  selections.forEach((only, position) => {
    const part = list(parts ?? [], at)[position];
    if (part != null) (sample.parts ??= {})[only] = decodeSample(part);
  });
  return sample;
}
