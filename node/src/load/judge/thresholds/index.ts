/** Collects the samples of thresholds, judges them, and sets their limits from a baseline. */

export { thresholdToStopAfter, thresholdToStopAt } from './abort.ts';
export { baselineTag, originTagOf, partsWithoutLimit, unresolvedThresholds, valueOfTag } from './applied-baseline.ts';
export { limitFrom, skippedBaselines } from './baseline.ts';
export { judgeDefaults } from './defaults.ts';
export { covers, splitByPlan, splitByRegion } from './each.ts';
export { type JudgedThreshold, judgeIncomplete, judgeThresholds } from './judge.ts';
export { shortTestWarning, typicalValue } from './margin.ts';
export { readingOf } from './measure-reading.ts';
export { addSample, decodeSample, type EncodedSample, type JudgedPlan } from './sample.ts';
export { addToWindows, createWindows, isWindowCountOf, type MeasuredRegion, samplesOf } from './windows.ts';
