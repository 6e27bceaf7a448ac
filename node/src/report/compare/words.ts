import {
  type Change,
  type ComparedFigure,
  comparedFigures,
  type ComparedMetric,
  type ComparedStep,
  type Comparison,
  isLargeRise,
  isPlainRise,
} from '../../load/comparisons.ts';
import { formatBound } from '../../load/figures/times.ts';
import type { Headline } from '../../load/judgement.ts';
import { metricWords } from '../../load/figures/thresholds.ts';
import { runTimeText } from '../../load/figures/run.ts';
import { formatCount, formatCounted, formatRate, formatShare } from '../../lib/text/format-number.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { labelledId, profileText, titleOf as titleOfRun } from '../title.ts';
import { type Column, figure as figureColumn, type Table, tableOf, titleColumn, type Tone } from '../tables/table.ts';
import { formatMetric } from '../tables/metrics.ts';
import { withoutRepeat } from '../../load/figures/names.ts';

/** The texts and tables of a comparison, which all report formats share. The caller must escape them. */

export const methodNote =
  'The range says how large a change may really be, given the noise within both runs. ' +
  'A value counts as worse or better only if its whole range is worse or better. Comparing p95 takes 200 requests, and p99 takes 1,000.';

export const titleOf = ({ after }: Comparison): string => titleOfRun({ run: after });

/** Identifies a run in one line. */
export function runText(run: RunReport['run']): string {
  const started = run.startedAt === null ? null : `${run.startedAt.slice(0, 16).replace('T', ' ')} UTC`;
  return [labelledId(run), started, runTimeText(run), profileText(run), run.load].filter(Boolean).join(' · ');
}

export interface Found extends Change {
  readonly step: ComparedStep;
  readonly figure: ComparedFigure;
}

/** Lists all changes. Changes in failures come first, and then the largest changes in response time. */
export function changesOf({ steps }: Pick<Comparison, 'steps'>): readonly Found[] {
  const all = steps.flatMap((step) => comparedFigures.map((figure) => ({ ...step[figure], step, figure })));
  return all.sort(byWeight);
}

const sizeOf = ({ figure, change }: Found): number =>
  Math.abs(figure === 'failed' ? (change ?? 0) : Math.log1p(change ?? 0));

/** The order of `changesOf`. */
export const byWeight = (a: Found, b: Found): number =>
  Number(b.figure === 'failed') - Number(a.figure === 'failed') || sizeOf(b) - sizeOf(a);

function sentenceOf(found: Found): string {
  const { step, figure, change } = found;
  const values = `from ${valueText(found, figure, 'before')} to ${valueText(found, figure, 'after')}`;
  const direction = change! > 0 ? 'rose' : 'fell';
  const where = step.isTotal ? 'all steps' : `step ${withoutRepeat(step.title)}`;
  if (figure === 'failed') return `the failures of ${where} ${direction} ${values}`;
  const size = isManifold(change!) ? `a factor of ${factor(change!)}` : percent(Math.abs(change!)).replace('+', '');
  return `the ${figure} of ${where} ${direction} by ${size}, ${values}`;
}

const statisticOf = ({ statistic }: ComparedMetric): string => (statistic === 'perSecond' ? 'rate' : statistic);

function metricText(metric: ComparedMetric, side: 'before' | 'after'): string {
  const value = metric[side];
  return value === null ? '-' : formatMetric(metric.type, value) + (metric.statistic === 'perSecond' ? '/s' : '');
}

const metricSentence = (metric: ComparedMetric): string =>
  `the ${statisticOf(metric)} of ${metricWords(metric.name)} ${metric.after! > metric.before! ? 'rose' : 'fell'} ` +
  `from ${metricText(metric, 'before')} to ${metricText(metric, 'after')}`;

function warning(outcome: string, reason: string, notes: readonly string[]): Headline {
  return { outcome, tone: 'warning', reason, notes };
}

export function headlineOfComparison(comparison: Comparison): Headline {
  const headline = outcomeOf(comparison);
  const { outcome, doubts } = comparison;
  if (doubts === undefined) return headline;
  const notes = [...doubts, ...headline.notes];
  return outcome === 'unclear'
    ? warning('In doubt', 'the second run may have got the wrong pages, so it cannot count as better', notes)
    : { ...headline, notes };
}

function outcomeOf(comparison: Comparison): Headline {
  const { outcome, obstacles, metrics = [], worseValues } = comparison;
  const changes = changesOf(comparison);
  const large = changes.find((each) => each.judgement !== 'worse' && isLargeRise(each.figure, each));
  const doubts =
    large === undefined || outcome === 'worse' ? [] : [`not certain, but worth a longer run: ${sentenceOf(large)}`];
  const notes = [...doubts, ...comparison.notes];
  const calm = large || worseValues ? 'warning' : 'good';
  switch (outcome) {
    case 'notComparable':
      return warning('Not comparable', obstacles[0]!, [...obstacles.slice(1), ...comparison.notes]);
    case 'notJudged':
      return warning('Not judged', comparison.notes[0]!, [...doubts, ...comparison.notes.slice(1)]);
    case 'unclear': {
      const plain = changes.find((each) => each.figure !== 'p99' && isPlainRise(each.figure, each));
      if (plain !== undefined) {
        const others = plain === large ? comparison.notes : notes;
        return warning('No clear change', `${sentenceOf(plain)}, but only a longer run can confirm that`, others);
      }
      const reason = [...changes, ...metrics].some(({ judgement }) => judgement === 'better')
        ? 'some figures are better, but more requests failed'
        : `no difference ${worseValues ? 'in a whole step ' : ''}stands out from the noise`;
      return { outcome: 'No clear change', tone: calm, reason, notes };
    }
    case 'worse':
    case 'better': {
      const isSo = ({ judgement }: Change): boolean => judgement === outcome;
      const [first, ...others] = [...changes.filter(isSo).map(sentenceOf), ...metrics.filter(isSo).map(metricSentence)];
      const more = `${formatCounted(others.length, 'more figure')} ${others.length === 1 ? 'is' : 'are'} ${outcome}`;
      const [word, tone] = outcome === 'worse' ? (['Worse', 'bad'] as const) : (['Better', calm] as const);
      return { outcome: word, tone, reason: first!, notes: others.length === 0 ? notes : [more, ...notes] };
    }
  }
}

export function valueText(change: Change, figure: ComparedFigure, side: 'before' | 'after'): string {
  const value = change[side];
  if (value === null) return '-';
  return figure === 'failed' ? formatShare(value, 1) : formatBound(value, change.atLeast?.includes(side));
}

/** Formats a fraction in percent, with its sign. */
function percent(fraction: number, unit = ' %'): string {
  const size = Math.abs(fraction) * 100;
  if (size < 0.05) return `0${unit}`;
  return `${fraction < 0 ? '-' : '+'}${size.toFixed(size < 9.95 ? 1 : 0)}${unit}`;
}

/** From ten times on, a factor is easier to read than a percentage. */
const isManifold = (change: number): boolean => change >= 9;
const factor = (change: number): string => (isManifold(change) ? formatCount(1 + change) : (1 + change).toFixed(1));
const changeText = (change: number, unit?: string): string =>
  isManifold(change) ? `×${factor(change)}` : percent(change, unit);

const judgementWords = { worse: 'worse', better: 'better', unclear: 'no clear change' } as const;

/**
 * A percentile that falls between a group of fast and a group of slow requests has a huge confidence interval. Above
 * this ratio between its ends, the table just says "too uncertain".
 */
const widestRangeFactor = 10;

const unitOf = (figure: ComparedFigure): string => (figure === 'failed' ? ' points' : ' %');

function rangeText({ interval, judgement }: Change, figure: ComparedFigure): string {
  if (interval === null) return '';
  const [low, high] = interval;
  if (figure !== 'failed' && judgement === 'unclear' && 1 + high > widestRangeFactor * (1 + low))
    return 'too uncertain';
  if (isManifold(high)) return `×${factor(low)} to ×${factor(high)}`;
  return `${percent(low, '')} to ${percent(high, unitOf(figure))}`;
}

/** A figure of a step, formatted for its row. */
export type FigureRow = Readonly<
  Record<'title' | 'before' | 'after' | 'change' | 'range' | 'judgement', string> & { tone: Tone }
>;

function changeCells(found: Change, figure: ComparedFigure): Omit<FigureRow, 'title' | 'before' | 'after'> {
  const { change, judgement } = found;
  return {
    change: change === null ? '-' : changeText(change, unitOf(figure)),
    range: rangeText(found, figure),
    judgement: judgement === null ? 'not judged' : judgementWords[judgement],
    tone: judgement === 'worse' ? 'bad' : judgement === 'better' ? 'good' : null,
  };
}

export const figureRow = (step: ComparedStep, figure: ComparedFigure): FigureRow => ({
  title: figure,
  before: valueText(step[figure], figure, 'before'),
  after: valueText(step[figure], figure, 'after'),
  ...changeCells(step[figure], figure),
});

/** Returns a row for each figure of a step. The failures are omitted if neither run had any. */
export function figureRows(step: ComparedStep): readonly FigureRow[] {
  const shown = comparedFigures.filter((figure) => figure !== 'failed' || step.failed.before || step.failed.after);
  const rows = shown.map((figure) => figureRow(step, figure));
  const { before, after } = step.requestsPerSecond;
  const rates = { title: 'per s', before: formatRate(before), after: formatRate(after), range: '', tone: null };
  const change = before > 0 && !step.ratesNotComparable ? changeText(after / before - 1) : '-';
  return [...rows, { ...rates, change, judgement: step.ratesNotComparable ? 'not compared' : '' }];
}

const figureColumns: readonly Column<FigureRow>[] = [
  titleColumn('Figure'),
  figureColumn('Before', (row) => row.before),
  figureColumn('After', (row) => row.after),
  figureColumn('Change', (row) => row.change),
  figureColumn('Range', (row) => row.range, { id: 'range' }),
  figureColumn('Judgement', (row) => row.judgement, { tone: (row) => row.tone }),
];

/** A narrow terminal omits the range, which leaves the room to the names. */
export const narrowFigureColumns: readonly Column<FigureRow>[] = figureColumns.map((column) =>
  column.id === 'range' ? { ...column, minWidth: 100 } : column,
);

export const stepTable = (step: ComparedStep): Table =>
  tableOf(withoutRepeat(step.title), figureRows(step), figureColumns);

/** Lists the figures of the plan's own metrics and of the server's timings. Those that changed clearly come first. */
export function comparedMetricTable({ metrics = [] }: Comparison, hasMinor = false): Table {
  const rows = metrics
    .filter(({ isMinor }) => hasMinor || !isMinor)
    .map((metric): FigureRow => ({
      title: `${metric.name} ${statisticOf(metric)}`,
      before: metricText(metric, 'before'),
      after: metricText(metric, 'after'),
      // A share changes by points, as failures do, and all other figures by a ratio, as times do.
      ...changeCells(metric, metric.statistic === 'share' ? 'failed' : 'p50'),
    }));
  const rank = ({ tone }: FigureRow): number => ['bad', 'good', null].indexOf(tone);
  return tableOf<FigureRow>(
    'Metrics',
    rows.sort((a, b) => rank(a) - rank(b)),
    [titleColumn('Metric'), ...narrowFigureColumns.slice(1)],
  );
}

interface NotableChanges {
  readonly steps: readonly ComparedStep[];
  /** A sentence that says how many steps are not shown, or nothing. */
  readonly leftOut: readonly string[];
}

/**
 * Chooses `count` steps: first the steps that got worse, then the steps that got better, then the largest rises.
 * They stay in the order of the plan. `lister` is the option or command that lists all steps.
 */
export function notableChanges({ steps }: Comparison, count: number, lister = '--json'): NotableChanges {
  const has = (step: ComparedStep, wanted: string): number =>
    Number(comparedFigures.some((figure) => step[figure].judgement === wanted));
  const riseOf = ({ p50, p95 }: ComparedStep): number => Math.max(p50.change ?? 0, p95.change ?? 0);
  const ranked = steps.toSorted(
    (a, b) => has(b, 'worse') - has(a, 'worse') || has(b, 'better') - has(a, 'better') || riseOf(b) - riseOf(a),
  );
  const chosen = new Set(ranked.slice(0, count));
  const more = steps.length - chosen.size;
  return {
    steps: steps.filter((step) => chosen.has(step)),
    leftOut: more > 0 ? [`${formatCounted(more, 'more step')} changed less; ${lister} lists all.`] : [],
  };
}
