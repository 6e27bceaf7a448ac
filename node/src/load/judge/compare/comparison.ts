import type { ComparisonBatch, MetricReport, RunReport } from '../../result/schema/report.ts';

/** The changes from one run to another, as `tutti compare --json` prints them. Times are in milliseconds. */
export interface Comparison {
  readonly schema: 'tutti.comparison/1';
  /**
   * `worse` if any figure got worse, else `better` if any got better. `unclear` means that no change stands out from
   * the noise, `notJudged` that the results have too little data, and `notComparable` that the runs are not the same
   * test.
   */
  readonly outcome: 'worse' | 'better' | 'unclear' | 'notJudged' | 'notComparable';
  /** The `load` of both runs also names its changes during the run. */
  readonly before: RunReport['run'];
  readonly after: RunReport['run'];
  /** Why the runs cannot be compared, as sentences without a full stop. */
  readonly obstacles: readonly string[];
  /**
   * How the responses of the second run became something else, in the same form. No figure is then `better`. Omitted if
   * there is no such doubt.
   */
  readonly doubts?: readonly string[];
  /** Further remarks, in the same form as `obstacles`. */
  readonly notes: readonly string[];
  /** The steps that both runs have, in the order of the later plan. If there are several, "All steps" comes last. */
  readonly steps: readonly ComparedStep[];
  /** The metrics that both runs have with the same type and query. Omitted if there are none. */
  readonly metrics?: readonly ComparedMetric[];
  /** The values of splits that got worse than the others. They do not count for `outcome`. Omitted if there are none. */
  readonly worseValues?: readonly WorseValue[];
}

/** If the first run did not have the value, `before` is the figure of all its requests in the same steps. */
export interface WorseValue extends Both<number> {
  readonly split: string;
  readonly value: string;
  readonly figure: 'p50' | 'failed';
  /** For `p50`: the step that the figures are of, which is the one that lost the most time. */
  readonly step?: string;
  /** The average of the values that did not get worse, in the same steps. */
  readonly others: Both<number>;
}

/**
 * One figure of a metric. `change` is the difference for a share, and otherwise relative to `before`. If it is not known
 * which direction is better, the figure may have an `interval`, but has no `judgement`.
 */
export interface ComparedMetric extends Change, Pick<MetricReport, 'name' | 'type'> {
  readonly statistic: 'p50' | 'p95' | 'mean' | 'share' | 'perSecond';
  /** Marks a metric with a query that has no threshold and no large change. Only `--verbose` and the JSON list it. */
  readonly isMinor?: true;
}

const comparedTimes = ['p50', 'p95', 'p99'] as const;
export const comparedFigures = [...comparedTimes, 'failed'] as const;
export type ComparedFigure = (typeof comparedFigures)[number];

export interface Both<Value> {
  readonly before: Value;
  readonly after: Value;
}

export const both = <Value>(of: (side: keyof Both<Value>) => Value): Both<Value> => ({
  before: of('before'),
  after: of('after'),
});

/** `failed` is the share of failed requests, as a fraction of 1. */
export interface ComparedStep extends Readonly<Record<ComparedFigure, Change>> {
  /** The name of the step, prefixed with the scenario's name if the plan has several scenarios. Or "All steps". */
  readonly title: string;
  /** Marks the row of all steps together, whose title a step may have as well. */
  readonly isTotal?: true;
  readonly requestsPerSecond: Both<number>;
  /** Present if the two rates were counted by different rules (`RunReport.run.rules`). */
  readonly ratesNotComparable?: true;
  /** The distributions of the response times. Omitted unless both results have them. */
  readonly times?: Both<Pick<ComparisonBatch, 'first' | 'counts'>>;
}

/** `before` and `after` are null if nothing was measured. */
export interface Change extends Both<number | null> {
  /** The values that are lower bounds, because requests got no response. Omitted if there are none. */
  readonly atLeast?: readonly (keyof Both<unknown>)[];
  /** For a time, relative to `before`: 0.2 is 20 % slower. For a share, the difference. Null if errors may explain it. */
  readonly change: number | null;
  /** The confidence interval of the change. Null if the figure is not judged. */
  readonly interval: readonly [low: number, high: number] | null;
  readonly judgement: 'worse' | 'better' | 'unclear' | null;
}

/** A rise by this ratio matters even if it could be noise. Failures must also rise by this share of all requests. */
export const largeRise = { ratio: 0.25, share: 0.01 };

export const isLargeRise = (figure: ComparedFigure, { change, before, after }: Change): boolean =>
  figure === 'failed'
    ? (change ?? 0) > Math.max(largeRise.share, (before ?? 0) * largeRise.ratio)
    : (change ?? 0) > largeRise.ratio && after! - before! >= 1;

/** A time that has grown by this factor is news even if only a few requests show it. */
export const plainFactor = 3;

export const isPlainRise = (figure: ComparedFigure, change: Change): boolean =>
  figure !== 'failed' && isLargeRise(figure, change) && 1 + change.change! >= plainFactor;
