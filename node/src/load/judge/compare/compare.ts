import { requestRateOf } from '../../result/rates.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { formatCount } from '../../../lib/text/format-number.ts';
import { longestOwnDelayMs } from '../blame.ts';
import { isKeyedByScenario, stepsByKey } from '../../figures/step-keys.ts';
import { type NamedStep, stepsOf } from '../../figures/steps.ts';
import { attemptsOf } from '../../figures/times.ts';
import {
  type Both,
  both,
  type Change,
  type ComparedFigure,
  comparedFigures,
  type ComparedStep,
  type Comparison,
  isLargeRise,
  isPlainRise,
} from './comparison.ts';
import { type Estimate, estimate, type Measured } from './judge-change.ts';
import { circumstancesOf, hadNoMoreLoad, obstaclesOf, runNames, sides } from './obstacles.ts';
import { mergeBuckets } from '../../measure/histogram/log-histogram.ts';
import { actualLoadText } from '../../figures/run.ts';
import { isMeasured } from '../../plan/metrics.ts';
import { doubtsSince } from '../responses/between-runs.ts';
import { doubtText } from '../responses/names.ts';
import { changedQueryNotes, estimateMetrics } from './compare-metrics.ts';
import { compareSplits } from './compare-splits.ts';
import { flatteredInMetric, flatteredInTime, type Side } from './quick-errors.ts';
import { areRatesComparable, missingBatchesNote } from '../../result/compat/notes.ts';

/** The accepted probability of a false positive anywhere in a comparison. It is split equally among all tests. */
const risk = 0.05;
const maxStepsNamed = 5;

type Row = Both<Measured> & Pick<ComparedStep, 'title' | 'isTotal'>;

function withActualLoad(report: RunReport): RunReport['run'] {
  const load = actualLoadText(report);
  return { ...report.run, ...(load !== undefined && { load }) };
}

/** Compares two runs, and says which changes stand out from the noise (docs/reference/compare.md). */
export function compareRuns(before: RunReport, after: RunReport): Comparison {
  const runs = { before, after };
  const differences = obstaclesOf(runs);
  const judged = comparisonOf(runs, []);
  if (differences.length === 0) return judged;
  // A metric such as a rate may follow the load, so only the steps can decide.
  const outcome = outcomeOf(judged.steps, []);
  const [slower, other] = outcome === 'worse' ? (['after', 'before'] as const) : sides;
  const isClear = outcome === 'worse' || outcome === 'better';
  if (!isClear || !hadNoMoreLoad(runs[slower], runs[other])) return comparisonOf(runs, differences);
  const bound = `${runNames[slower]} did worse without getting more load, so the real change may be larger`;
  const oneSided = comparisonOf(runs, [], outcome);
  if (oneSided.outcome !== outcome) return comparisonOf(runs, differences);
  return { ...oneSided, notes: [...differences, bound, ...oneSided.notes] };
}

/**
 * With `only`, a change in the other direction is not judged, because the difference in load may have caused it. If
 * generators fell behind, only the times that changed by more than twice their delay are judged.
 */
function comparisonOf(runs: Both<RunReport>, differences: readonly string[], only?: Comparison['outcome']): Comparison {
  const { before, after } = runs;
  const { rows, unmatched } = matchSteps(runs);
  const obstacles = [...differences, ...(rows.length === 0 ? ['the runs have no step in common'] : [])];
  const estimates = rows.map((row) => byFigure((figure): Estimate => estimate(row, figure)));
  const ofMetrics = estimateMetrics(runs);
  const deciding = [...estimates.flatMap((each) => Object.values(each)), ...ofMetrics.filter(({ decides }) => decides)];
  const tests = obstacles.length > 0 ? 0 : deciding.filter(({ judge }) => judge).length;
  const minChange = 2 * Math.max(longestOwnDelayMs(before), longestOwnDelayMs(after));
  const doubts = doubtsSince([before], after, runNames.before).map((text) => `in ${runNames.after}, ${text}`);
  const earlierDoubt = doubtText(before);
  const changeOf = ({ unjudged, judge }: Estimate): Change => {
    const change = judge === null || tests === 0 ? unjudged : judge(risk / tests);
    // A wrong page is quick, and it also spares the target work, which makes the other steps quicker.
    if (doubts.length > 0 && change.judgement === 'better') return unjudged;
    const isOfTarget = change.judgement === only && Math.abs(change.after! - change.before!) > minChange;
    return only === undefined || isOfTarget ? change : unjudged;
  };
  const flattered = new Set<Side>();
  const unlessFlattered = (found: Change, side: Side | null): Change => {
    if (side === null) return found;
    flattered.add(side);
    return { ...found, change: null, interval: null, judgement: null };
  };
  const metrics = ofMetrics.map((each) => {
    const found = only === undefined ? changeOf(each) : each.unjudged;
    return { ...each.figure, ...unlessFlattered(found, flatteredInMetric(runs, found)) };
  });
  const steps = rows.map((row, at): ComparedStep => ({
    title: row.title,
    ...(row.isTotal && { isTotal: true }),
    requestsPerSecond: both((side) => requestRateOf(row[side], row[side])),
    ...(!areRatesComparable(runs) && { ratesNotComparable: true }),
    ...byFigure((figure) => {
      const found = changeOf(estimates[at]![figure]);
      return figure === 'failed' ? found : unlessFlattered(found, flatteredInTime(runs, row, figure, found));
    }),
    ...(row.before.batches && row.after.batches && { times: both((side) => mergeBuckets(row[side].batches!)) }),
  }));
  const isInDoubt = (doubts.length > 0 || flattered.size > 0) && tests > 0;
  const splits = tests > 0 && only !== 'better' ? compareSplits(runs) : { values: [], notes: [] };
  return {
    schema: 'tutti.comparison/1',
    outcome: obstacles.length > 0 ? 'notComparable' : outcomeOf(steps, metrics, isInDoubt),
    before: withActualLoad(before),
    after: withActualLoad(after),
    obstacles,
    ...(doubts.length > 0 && { doubts }),
    notes: [
      ...(obstacles.length === 0 && tests === 0 ? [whyNotJudged(runs)] : []),
      ...splits.notes,
      ...(earlierDoubt === null ? [] : [`in ${runNames.before}, ${earlierDoubt}, so its times may be too good`]),
      ...[...flattered].map(flatteredNote),
      ...circumstancesOf(runs),
      ...unmatched,
      ...changedQueryNotes(runs),
    ],
    steps,
    ...(metrics.length > 0 && { metrics }),
    ...(splits.values.length > 0 && { worseValues: splits.values }),
  };
}

const byFigure = <Value>(of: (figure: ComparedFigure) => Value): Record<ComparedFigure, Value> =>
  Object.fromEntries(comparedFigures.map((figure) => [figure, of(figure)])) as Record<ComparedFigure, Value>;

function outcomeOf(
  steps: readonly ComparedStep[],
  metrics: readonly Change[],
  isInDoubt = false,
): Comparison['outcome'] {
  const changes = [...steps.flatMap((step) => comparedFigures.map((figure) => step[figure])), ...metrics];
  const judgements = new Set(changes.map(({ judgement }) => judgement));
  if (isInDoubt) judgements.add('unclear');
  // A burst of failures or a few far slower responses may be no clear change, but a run that has them is not better.
  const hasSetback = ({ failed, p50, p95 }: ComparedStep): boolean =>
    isLargeRise('failed', failed) || isPlainRise('p50', p50) || isPlainRise('p95', p95);
  if (steps.some(hasSetback) && judgements.delete('better')) judgements.add('unclear');
  return (['worse', 'better', 'unclear'] as const).find((each) => judgements.has(each)) ?? 'notJudged';
}

const flatteredNote = (side: Side): string =>
  `requests of ${runNames[side]} failed, so the figures that its errors may have improved are not compared`;

function whyNotJudged(runs: Both<RunReport>): string {
  return (
    missingBatchesNote(runs, runNames) ??
    'a judgement needs runs of at least 3 seconds, with at least 20 requests of a step'
  );
}

/** Pairs the steps of both runs by name. `unmatched` has notes about the steps that only one run has. */
function matchSteps(runs: Both<RunReport>): { readonly rows: readonly Row[]; readonly unmatched: readonly string[] } {
  const isByScenario = isKeyedByScenario(runs.before, runs.after);
  const steps = both((side) => byName(runs[side], isByScenario));
  const measured = (side: keyof Both<unknown>, step: NamedStep): Measured => ({
    ...step,
    durationMs: step.duringLoad?.durationMs ?? runs[side].run.durationMs,
    attempts: attemptsOf(step),
    // If the plan has only one step, that step uses the comparison batches of the run.
    batches: steps[side].size === 1 ? runs[side].totals.batches : step.batches,
  });
  // Programs find a row by its title, so the title keeps a scenario that is named like its step.
  const titleOf = ({ scenario, name }: NamedStep): string =>
    runs.after.scenarios.length > 1 ? `${scenario} / ${name}` : name;
  const rows = [...steps.after]
    .filter(([name]) => steps.before.has(name))
    .map(([name, step]): Row => ({ title: titleOf(step), ...both((side) => measured(side, steps[side].get(name)!)) }));
  const unmatched = sides.flatMap((side) => {
    const own = [...steps[side]].filter(([name]) => !sides.every((each) => steps[each].has(name)));
    const named = own.slice(0, maxStepsNamed).map(([, { title }]) => title);
    const more = own.length > named.length ? `, and ${formatCount(own.length - named.length)} more` : '';
    return own.length === 0 ? [] : [`steps that only ${runNames[side]} has: ${named.join(', ')}${more}`];
  });
  // The row "All steps" is meaningful only if both runs have the same steps.
  if (rows.length < 2 || unmatched.length > 0) return { rows, unmatched };
  const all = both((side) => {
    const { totals, run } = runs[side];
    return { ...totals, durationMs: run.durationMs, attempts: attemptsOf(totals), failed: totals.failedRequests };
  });
  return { rows: [...rows, { title: 'All steps', isTotal: true, ...all }], unmatched };
}

function byName(report: RunReport, isByScenario: boolean): ReadonlyMap<string, NamedStep> {
  const scenarios = report.scenarios.filter(isMeasured);
  const named = stepsOf({ scenarios });
  return new Map([...stepsByKey(scenarios, isByScenario).keys()].map((key, at) => [key, named[at]!]));
}
