/** Limits during a run in a cluster: the samples of thresholds in the log, and when the run must stop. */

export { measuredExcess } from './judge/measured-excess.ts';
export { thresholdToStopAfter, thresholdToStopAt } from './judge/thresholds/abort.ts';
export { encodeSample } from './judge/thresholds/sample.ts';
export type { MeasuredRegion } from './judge/thresholds/windows.ts';
