/**
 * Judging several results together: comparisons, trends and the search for a capacity. This also runs in the
 * browser.
 */

// `compareRuns` says which figures changed by more than noise.
export { compareRuns } from './judge/compare/compare.ts';
export {
  type Both,
  type Change,
  type ComparedFigure,
  comparedFigures,
  isLargeRise,
  isPlainRise,
  type ComparedMetric,
  type ComparedStep,
  type Comparison,
} from './judge/compare/comparison.ts';
export { distributionsOf, type SharedBin } from './judge/compare/distributions.ts';
export { sides } from './judge/compare/obstacles.ts';

// The history lists runs by their summaries. Runs of the same test form a trend.
export {
  findRun,
  isSamePlan,
  type KeptRun,
  nameOf,
  newestFirst,
  type RunList,
  summarize,
  type Trend,
  trendsOf,
} from './history/kept-run.ts';

// A search for the capacity asks `nextOf` for a rate, runs it and calls `judgeRun`, until `nextOf` has a conclusion.
export { allowedRates } from './judge/capacity/allowed-rates.ts';
export type { Capacity, Conclusion, PlannedRun, SearchLimits, SearchRun } from './judge/capacity/capacity.ts';
export { evidentOverload, judgeRun } from './judge/capacity/judge-run.ts';
export {
  concluded,
  decisiveRuns,
  type Disagreement,
  disagreementsIn,
  isConclusive,
  longestMsOf,
  nextOf,
} from './judge/capacity/search.ts';
