/** Thresholds during a run in a cluster: their samples in the log, and when they stop the run. */

export { thresholdToStopAfter, thresholdToStopAt } from './judge/thresholds/abort.ts';
export { encodeSample } from './judge/thresholds/sample.ts';
export type { MeasuredRegion } from './judge/thresholds/windows.ts';
