/** Thresholds during a run in a cluster: their baselines, their samples in the log, and when they stop the run. */

export { thresholdToStopAfter, thresholdToStopAt } from './judge/thresholds/abort.ts';
export { unresolvedThresholds, withBaselineOf } from './judge/thresholds/applied-baseline.ts';
export { encodeSample } from './judge/thresholds/sample.ts';
export type { MeasuredRegion } from './judge/thresholds/windows.ts';
