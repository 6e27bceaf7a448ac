/** What a run needs of the rule on baselines. Commands and stacks choose a baseline through load/baselines.ts. */

export { withComparison } from './comparison.ts';
export { partsWithoutLimit, skippedBaselines, unresolvedThresholds, withBaseline } from './limits.ts';
export { baselineBinsOf } from './responses.ts';
export { fingerprintOf } from './same-load.ts';
