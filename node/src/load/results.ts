/**
 * Reading a result: its types, its figures, and the findings in words. The live page loads this in the browser, so
 * it imports no package and no module of Node.js.
 */

// The form of a result
export { newestRules, rulesOf, type RulesVersion } from './result/compat/counting-rules.ts';
export { clusterRatesProblem, missingDetailsNote } from './result/compat/notes.ts';
export { isStoppable, type LiveRun, type LiveView, type RecentFigures, type RunProgress } from './result/progress.ts';
export { perSecondOf, requestRateOf, timeOfScenario } from './result/rates.ts';
export {
  type Bins,
  binStartMs,
  type Breakdown,
  type Connections,
  type Features,
  type GroupReport,
  type IterationReport,
  type LoadPeriod,
  type LoadReport,
  type MetricPeriod,
  type MetricReport,
  type NodeReport,
  type Overload,
  type Percentiles,
  type Period,
  type PhaseReport,
  type Rank,
  type RegionReport,
  type RequestExample,
  type RunEvent,
  type RunPeriod,
  type RunReport,
  type ScenarioReport,
  type Stall,
  type StepReport,
  type ThresholdCondition,
  type ThresholdReport,
  type UsageReport,
} from './result/schema/report.ts';

// Its figures
export {
  attemptNoun,
  groupsOf,
  measuredSteps,
  type NamedStep,
  notableSteps,
  statusesText,
  stepsOf,
} from './judge/figures/steps.ts';
export {
  attemptsOf,
  compactTime,
  differingOutcomes,
  failedShare,
  formatBound,
  formatTime,
  hasAnswers,
  isLowerBound,
  splitNotBuilt,
  type TimeName,
  timeNotes,
  type Times,
  timesText,
} from './judge/figures/times.ts';
export { middleOf } from './measure/histogram/histogram.ts';
export type { StepWords } from './measure/kinds/kind.ts';
export { reportedKind, wordsOf, wordsOfKind } from './measure/kinds/kinds.ts';
export { lossCounters } from './measure/step-counters.ts';

// What it means
export { exitCodeOf } from './judge/exit-code.ts';
export { type Cause, causesOf } from './judge/findings/causes.ts';
export {
  errorsByCount,
  errorText,
  explainErrors,
  meaningFor,
  meaningsIn,
  withStatuses,
} from './judge/findings/errors.ts';
export { totalFailure } from './judge/findings/failed-requests.ts';
export { type Headline, headlineOf, headlineText } from './judge/findings/headline.ts';
export { ratesText, shortRate } from './judge/findings/held-text.ts';
export { outageAdvice, outageMs, outageTitle, servedText } from './judge/findings/outages.ts';
export { hookFacts, iterationsText, stageText, teardownFailure } from './judge/findings/setup-teardown.ts';
export { eventsOf, stalledMs, type TimelineEvent } from './judge/findings/stalls.ts';
export {
  caveatOf,
  describeActual,
  exactValue,
  failedThresholdCount,
  metricWords,
  outcomeOf,
  thresholdSentence,
} from './judge/findings/thresholds.ts';
export { isDoubtful, isUnlimited, runTimeText, verdictText } from './judge/findings/verdict-text.ts';
export { isTotalFailure } from './judge/total-failure.ts';

// The units and limits that reports share with plans
export { errorCategories } from './plan/error-categories.ts';
export { defaultGracefulStopMs } from './plan/graceful-stop.ts';
export { planLimits } from './plan/limits.ts';
export { shortName } from './plan/limits.ts';
