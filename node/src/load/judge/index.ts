/** The verdict of a run, and what else the other folders of `load` ask of the judge as a whole. */

export { flawsBeyondLostNodes } from './blame.ts';
export type { Capacity, PlannedRun } from './capacity/capacity.ts';
export { type GrowingLoad, heldLoadOf, type Ramp } from './capacity/held-load.ts';
export type { Timelines } from './capacity/rule.ts';
export { codeUsageOf } from './code-limit.ts';
export { doubtAbout } from './compare/obstacles.ts';
export { headlineOf } from './findings/headline.ts';
export { iapQuotaText } from './iap-quota.ts';
export { measuredExcess } from './measured-excess.ts';
export { readerCostsOf } from './reading-limit.ts';
export { slowdownsOf } from './slowdowns.ts';
export { isOfCache, type JudgedSplit, splitFindings } from './split-findings.ts';
export { type SplitCell, standoutsOf } from './standouts.ts';
export type { JudgedLoad, RunState, VerdictInput } from './verdict-input.ts';
export { judgeMeasurement } from './verdict.ts';
