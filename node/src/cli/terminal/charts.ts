import { sum } from '../../lib/sum.ts';
import { isLowerBound } from '../../load/figures/times.ts';
import { worstFailures } from '../../load/figures/undiluted.ts';
import { type Bins, binStartMs, type RunPeriod } from '../../load/result/schema/report.ts';
import { clockTime, formatCount, formatMs, formatRate, formatShare } from '../../lib/text/format-number.ts';
import { type Row, span, type Span, type Style } from './rows.ts';
import type { Size } from './screen.ts';
import { percentileSeries, series, type Series, valueIn } from '../../report/series.ts';

/** Formats a response time for a narrow column: 12.3ms. */
export const compactMs = (ms: number): string => formatMs(ms).replace(' ', '');

const risingBlocks = ' ▁▂▃▄▅▆▇█';
const growingBlocks = ' ▏▎▍▌▋▊▉█';
/** Wide enough for "99,999" and "99.9ms". */
const scaleWidth = 6;

interface BarChart {
  readonly title: string;
  readonly series: Series;
  readonly format: (value: number) => string;
  /** Returns the style of one cell of a bar. `share` is the cell's position in the bar, from 0 (bottom) to 1 (top). */
  readonly styleOf: (period: RunPeriod, share: number, isLowest: boolean) => Style;
}

const rate: BarChart = {
  title: 'requests completed per second',
  series: series.requests,
  format: (value) => (value < 99_999.5 ? formatRate(value) : `${formatCount(value / 1_000)}k`),
  styleOf: (period, share, isLowest) => {
    const { failed, attempts } = worstFailures(period);
    if (failed > 0 && failed / attempts >= share) return 'red';
    return failed > 0 && isLowest ? 'yellow' : 'green';
  },
};

const responseTime: BarChart = {
  title: 'response time, p99',
  series: percentileSeries('p99'),
  format: compactMs,
  styleOf: ({ response }) => (isLowerBound(response, 'p99') ? 'red' : 'cyan'),
};

/**
 * Draws the rate and the response time of the latest seconds, one above the other, with a time axis. Each chart has a
 * title and `height` rows. A short run is stretched to the width, and a long one scrolls.
 */
export function timeCharts(timeline: readonly RunPeriod[], durationMs: number, size: Size): readonly Row[] {
  const { width, height } = size;
  const columns = width - scaleWidth - 1;
  const measured = Math.ceil((timeline.at(-1)?.toMs ?? 0) / 1_000);
  const seconds = Math.min(columns, Math.max(1, measured, Math.ceil(durationMs / 1_000)));
  const first = Math.max(0, measured - seconds);
  const periods = Array.from({ length: columns }, (_, column) => {
    const atMs = (first + Math.floor((column * seconds) / columns)) * 1_000;
    return timeline.findLast(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs);
  });
  const [from, to] = [clockTime(first * 1_000), clockTime((first + seconds) * 1_000)];
  const axis = `${' '.repeat(scaleWidth + 1)}${from}${to.padStart(columns - from.length)}`;
  return [...barChart(rate, periods, height), ...barChart(responseTime, periods, height), [span(axis, 'dim')]];
}

function barChart(chart: BarChart, periods: readonly (RunPeriod | undefined)[], height: number): readonly Row[] {
  const valueOf = (period: RunPeriod | undefined): number => (period && valueIn(period, chart.series)) ?? 0;
  const top = Math.max(0, ...periods.map(valueOf));
  const isBound = periods.some((period) => period && valueOf(period) === top && chart.series.isLowerBound?.(period));
  const topLabel = `${isBound ? '≥' : ''}${chart.format(top)}`.slice(-scaleWidth);
  const cell = (period: RunPeriod | undefined, level: number): Span => {
    if (period === undefined) return span(' ');
    const value = valueOf(period);
    // Requests are waiting but none ended. An empty column would look like a fast or idle second.
    if (value === 0) return level === 0 && period.waiting > 0 ? span('×', 'red') : span(' ');
    const eighths = Math.max(1, Math.round((value / top) * height * 8));
    const filled = Math.min(8, eighths - level * 8);
    if (filled <= 0) return span(' ');
    return span(risingBlocks[filled]!, chart.styleOf(period, (level * 8 + filled / 2) / eighths, level === 0));
  };
  const rows = Array.from({ length: height }, (_, index) => {
    const level = height - 1 - index;
    const label = index === 0 && top > 0 ? topLabel : level === 0 ? '0' : '';
    const scale = span(`${label.padStart(scaleWidth)}${label === '' ? '│' : '┤'}`, 'dim');
    return [scale, ...periods.map((period) => cell(period, level))];
  });
  return [[span(chart.title, 'bold')], ...rows];
}

/** Wide enough for "< 99.9ms". */
const limitWidth = 8;
/** Wide enough for " >99.9 %". */
const shareWidth = 8;
/** Narrower columns have room for the bar only. */
const minWidthForShares = 16;

/** Draws histograms next to each other, with a row for each range of response times, and a row of titles. */
export function histograms(
  columns: readonly { readonly title: string; readonly bins: Bins | undefined }[],
  { width, height }: Size,
): readonly Row[] {
  const columnWidth = Math.floor((width - limitWidth) / columns.length) - 1;
  const titles = columns.map(({ title }) => ` ${title.padEnd(columnWidth)}`).join('');
  const head = [span(`${'time'.padEnd(limitWidth)}${titles}`, 'bold')];
  const used = columns.flatMap(
    ({ bins }) => bins?.counts.flatMap((count, at) => (count > 0 ? [bins.first + at] : [])) ?? [],
  );
  if (used.length === 0) return [head, [span('none yet', 'dim')]];
  const [lowest, highest] = [Math.min(...used), Math.max(...used)];
  const binsPerRow = Math.ceil((highest - lowest + 1) / (height - 1));
  const starts = Array.from(
    { length: Math.ceil((highest - lowest + 1) / binsPerRow) },
    (_, row) => lowest + row * binsPerRow,
  );
  const counts = columns.map(({ bins }) => starts.map((start) => countIn(bins, start, binsPerRow)));
  const bars = counts.map((each) => horizontalBars(each, columnWidth));
  const rows = starts.map((start, row) => [
    span(`< ${compactMs(binStartMs(start + binsPerRow)).padStart(limitWidth - 2)}`, 'dim'),
    ...bars.flatMap((column) => [span(' '), ...column[row]!]),
  ]);
  return [head, ...rows];
}

function countIn(bins: Bins | undefined, start: number, length: number): number {
  if (bins === undefined) return 0;
  return sum(bins.counts.slice(Math.max(0, start - bins.first), Math.max(0, start + length - bins.first)));
}

function horizontalBars(counts: readonly number[], width: number): readonly Row[] {
  const hasShares = width >= minWidthForShares;
  const longest = hasShares ? width - shareWidth : width;
  const [most, all] = [Math.max(...counts), sum(counts)];
  return counts.map((count) => {
    if (count === 0) return [span(' '.repeat(width))];
    // Even a single slow response stays visible.
    const eighths = Math.max(1, Math.round((count / most) * longest * 8));
    const bar = ('█'.repeat(Math.floor(eighths / 8)) + growingBlocks[eighths % 8]!).trimEnd();
    const share = hasShares ? ` ${formatShare(count, all)}` : '';
    return [span(bar, 'cyan'), span(share.padEnd(width - bar.length), 'dim')];
  });
}
