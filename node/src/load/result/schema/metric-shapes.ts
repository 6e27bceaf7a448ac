import * as z from 'zod';
import type { MetricType } from '../../plan/metrics.ts';
import { amount, each, list, object, openEnum, optional, text, type TypeOf } from './values.ts';

// The parts of a result that describe the plan's own metrics and the server's timings. Times are in milliseconds, and a
// share records true as 1 and false as 0, so its `mean` is the share.

/** `count` is the number of recorded values. If it is 0, all figures are 0. */
const figures = { count: amount, ...each(z.number(), 'sum', 'min', 'mean', 'max') };

export const metricPeriod = object({
  ...figures,
  /** Accurate to 2.5 %. Only for a time or a value, and only in the timeline of the run. */
  ...each(optional(z.number()), 'p50', 'p95'),
});
/** The values of a metric that were recorded in a period. */
export type MetricPeriod = TypeOf<typeof metricPeriod>;

export const gaugeValues = object({
  /** The name of a gauge, or of one of its series. */
  name: text,
  count: amount,
  /** Omitted if `count` is 0. */
  ...each(optional(z.number()), 'min', 'mean', 'max'),
  /** Why `count` is 0: no sample falls into that time, or the time is too short for the metric's resolution. */
  gap: optional(openEnum<'noSample' | 'tooCoarse'>()),
});
/** The values of a gauge in a part of a run. */
export type GaugeValues = TypeOf<typeof gaugeValues>;

const metricFigures = object({
  /** As thresholds name it. A timing from the Server-Timing header has a name such as `serverTiming.db`. */
  name: text,
  type: openEnum<MetricType>(),
  ...figures,
  /** Only for a time or a value that has been recorded. */
  ...each(optional(z.number()), 'p50', 'p90', 'p95', 'p99', 'p999'),
  /** Only for a count: the sum while the load was active, divided by that time. */
  perSecond: optional(z.number()),
  /** Only for a gauge that has been recorded: its latest value. */
  last: optional(z.number()),
  /** How often no value could be recorded, and the first reason. Omitted if that never happened. */
  notRecorded: optional(object({ count: amount, reason: text })),
  /** The direction that the plan's thresholds ask for. Only in the metrics of the run, as are the `batches`. */
  better: optional(z.enum(['lower', 'higher'])),
  /** The eight equal parts of a run that has ended, for comparisons. */
  batches: optional(list(metricPeriod.extend({ durationMs: amount })).max(100)),
});

export const metric = metricFigures.extend({
  /** Present if the values come from the plan's `monitoring`. Only the run has such a metric, and only after its end. */
  query: optional(text),
  /**
   * Present if this is one of several series of that query's metric, with a name such as `cpu{instance="a"}`. The metric
   * itself then has the samples of all its series, and only the series are in the timeline.
   */
  seriesOf: optional(text),
  /** The time between two samples of a query, or the window of the query if that is longer. */
  resolutionMs: optional(amount),
  /** The share of the load that the samples behind a query cover. Omitted if tutti could not check that. */
  coverage: optional(amount),
  /** Present if tutti could not look for gaps behind a query. The `notes` say why. */
  isUnchecked: optional(z.literal(true)),
  /** Why the values of a query do not cover the run, so that a threshold on all of it fails. */
  missing: optional(text),
  /** What else to know about the values of a query, such as a late first sample. */
  notes: optional(list(text)),
  /** The figures without the scenarios with `measured: false`. Present if both they and others recorded values. */
  onlyMeasured: optional(metricFigures.omit({ name: true, type: true, better: true })),
});
/** A metric of the run, or of one of its regions, scenarios or steps. */
export type MetricReport = TypeOf<typeof metric>;
