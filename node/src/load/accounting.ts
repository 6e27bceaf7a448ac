/**
 * What a run plans and what it has measured, for code that divides a load among machines and merges their
 * measurements. All of it is pure, so a replicated state may use it.
 */

// Dividing the load
export { arrivalsBefore, arrivalTimeMs } from './schedule/arrivals.ts';
export { type Block, type BlockRequest, countOf, joinBlocks, takeBlocks } from './schedule/blocks.ts';
export { isOpenEnded } from './schedule/choose-scenario.ts';
export { sharesOutRows } from './schedule/compat/earlier-rows.ts';
export { totalAt } from './schedule/curve.ts';
export { termsOf } from './schedule/load-changes.ts';
export { endOfLoad, iterationsPerUser, mayEndEarly, plannedIterations, poolsOf } from './schedule/pools.ts';
export { changedLoads, describeChange, type LoadChange, maxLoadChanges } from './schedule/requested-change.ts';
export { latestTerms, planWithChanges, tablesOf, termFields, totalConcurrency } from './schedule/schedule-tables.ts';
export { nodeSlew, SlewingClock, type StartMeasurement } from './schedule/slewing-clock.ts';
export { partsOf, rankIn, tableAt } from './schedule/stripes.ts';
export type { LoadPart, LoadTerms, StripeTable } from './schedule/types.ts';
export { awaitsVisits, noVisits, type Visits, withVisits } from './schedule/visits.ts';

// Merging and encoding measurements
export { kindOf } from './measure/answer-times.ts';
export {
  decodeMeasurements,
  encodeMeasurements,
  encodeScenario,
  encodeStep,
  intervalToJson,
} from './measure/encoding/encoding.ts';
export {
  countedUnder,
  formatOfMeasurements,
  sendableUnder,
  withoutNewerFields,
} from './measure/encoding/newer-fields.ts';
export { metricsOf } from './measure/extras.ts';
export { Histogram, together } from './measure/histogram/histogram.ts';
export { SparseHistogram } from './measure/histogram/sparse-histogram.ts';
export {
  type EncodedInterval,
  type EncodedMeasurements,
  errorCategories,
  type ErrorCategory,
  type Interval,
  type IterationCounts,
  type LoadCounts,
  type Measurements,
  type StepMeasurements,
  zeroCounts,
} from './measure/measurements.ts';
export {
  accountedIn,
  addCounts,
  addMeasurements,
  countNames,
  createMeasurements,
  loadsAfter,
  loadsOf,
  sameShape,
  sumOfKnown,
  sumOfLoads,
} from './measure/merge.ts';
export { type MetricValues, totalOf } from './measure/metrics/metric-values.ts';
export {
  byUsageField,
  type NodeUsage,
  optionalFields,
  optionalUsage,
  usageFields,
  type UsageSoFar,
  withUsage,
} from './measure/node-usage.ts';
export { emptyTimeline, type MeasuredSecond, type Timeline, withSecond } from './measure/timeline/timeline.ts';
export { noUsage } from './measure/usage.ts';

// Judging thresholds during a run
export { thresholdToStopAt } from './judge/thresholds/judge.ts';
export { addSample, decodeSample, type EncodedSample, encodeSample, type Sample } from './judge/thresholds/sample.ts';
export { addToWindows, createWindows, type MeasuredRegion } from './judge/thresholds/windows.ts';

// Building the result
export { prepareReport } from './aggregate/report-summary.ts';
export { buildReport, buildReportInSlices, type ReportInput, type ReportNode } from './aggregate/build-report.ts';
export { buildLiveRun, stopEvent } from './aggregate/live-run.ts';
export { type Hook, hooks, setupFailure } from './aggregate/setup-teardown.ts';
export { baselineTag, progressOf, reportInputOf, type RunTally } from './aggregate/tally.ts';
export { shownTargetOf } from './aggregate/tally.ts';
