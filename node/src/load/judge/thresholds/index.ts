/** Collects the samples of thresholds, and judges them. */

export { thresholdToStopAfter, thresholdToStopAt } from './abort.ts';
export { judgeDefaults } from './defaults.ts';
export { covers, splitByPlan, splitByRegion } from './each.ts';
export { thresholdId } from './id.ts';
export { type JudgedThreshold, judgeIncomplete, judgeThresholds } from './judge.ts';
export { readingOf } from './measure-reading.ts';
export { addSample, decodeSample, type EncodedSample, type JudgedPlan } from './sample.ts';
export { addToWindows, createWindows, isWindowCountOf, type MeasuredRegion, samplesOf } from './windows.ts';
