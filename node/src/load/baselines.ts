/** The rule on baselines, which is the same on a laptop, in a pipeline and in a stack (docs/guides/gate.md). */

// Which earlier runs count.
export {
  absenceIn,
  baselineAmong,
  isInSeries,
  isBroken,
  isKept,
  type Kept,
  type Pass,
  recentCount,
  recentPasses,
  whyUnfit,
} from './judge/baseline/passes.ts';
export { fingerprintOf, obstacleTo } from './judge/baseline/same-load.ts';

// What a new run takes from them, and what its comparison means.
export { prepareBaseline, runNameOf } from './judge/baseline/prepare.ts';
export { comparisonNotes, whyUnacceptable, withComparison } from './judge/baseline/comparison.ts';
