import type { Markup } from '../../lib/escape/markup.ts';
import { type Bins, binStartMs, type Percentiles, type RunPeriod } from '../../load/result/schema/report.ts';
import { formatCounted, formatMs, formatShare } from '../../lib/text/format-number.ts';
import { type Box, boxes, chart } from './chart.ts';
import { xOf, yOf } from '../paths.ts';
import { columnsOf } from '../columns.ts';
import { countLabel, highest, linearScale, logScale, type Scale, timeScale } from '../scales.ts';
import type { TimeAxis } from './time-charts.ts';
import { addHistograms } from '../series.ts';
import { formatTime } from '../content/figures.ts';

const heatColumns = 150;
const shades = 8;

function scaleOver(counts: ReadonlyMap<number, number>): Scale {
  return logScale(binStartMs(Math.min(...counts.keys())), binStartMs(Math.max(...counts.keys()) + 1));
}

/** Draws the distribution of the response times in each period. Returns null if there are none. */
export function heatMap(axis: TimeAxis, periods: readonly RunPeriod[]): Markup | null {
  const all = addHistograms(periods.map(({ histogram }) => histogram));
  if (all.size === 0) return null;
  const x = timeScale(axis.endMs);
  const y = scaleOver(all);
  const cells = Array.from({ length: shades }, (): Box[] => []);
  for (const { fromMs, toMs, parts } of columnsOf(periods, axis.endMs / heatColumns)) {
    const counts = addHistograms(parts.map(({ histogram }) => histogram));
    // Each column has its own scale, so its shape shows at any load. The square root keeps a small peak visible.
    const most = highest([...counts.values()]);
    for (const [bin, count] of counts) {
      cells[Math.ceil(Math.sqrt(count / most) * shades) - 1]!.push({
        left: xOf(x, fromMs),
        right: xOf(x, toMs),
        bottom: yOf(y, binStartMs(bin)),
        top: yOf(y, binStartMs(bin + 1)),
      });
    }
  }
  return chart({
    title: 'Heat map of response times',
    note: 'The stronger the colour, the more responses took that long at that point in the run.',
    ...axis,
    x,
    y,
    shapes: cells.map((each, shade) => boxes(each, 'blue', (shade + 1) / shades)),
  });
}

/** Draws the distribution of the response times of the whole run. Returns null if there are none. */
export function histogramChart(histogram: Bins, response: Percentiles): Markup | null {
  const counts = addHistograms([histogram]);
  if (counts.size === 0) return null;
  const x = scaleOver(counts);
  const y = linearScale(highest([...counts.values()]), countLabel);
  const bars = [...counts].map(([bin, count]) => ({ from: binStartMs(bin), to: binStartMs(bin + 1), count }));
  const boxOf = ({ from, to, count }: (typeof bars)[number]): Box => ({
    left: xOf(x, from) + 1,
    right: xOf(x, to) - 1,
    bottom: yOf(y, 0),
    top: yOf(y, count),
  });
  return chart({
    title: 'Responses by response time',
    x,
    y,
    shapes: boxes(bars.map(boxOf), 'blue'),
    marks: (['p50', 'p95', 'p99'] as const).map((label) => ({
      label,
      value: response[label],
      tip: `${label} ${formatTime(response, label)}`,
    })),
    tips: bars.map(({ from, to, count }) => ({
      from,
      to,
      text: `${formatMs(from)} to ${formatMs(to)}: ${formatCounted(count, 'response')} (${formatShare(count, response.count)})`,
    })),
  });
}
