import uPlot from 'uplot';
import { binStartMs, type RunEvent, type RunPeriod } from '../../load/results/report.ts';
import { binTicks, eventNames, eventTone, shortMs } from './series.ts';

/** What the charts draw on their canvas besides lines, and their colours and axes. */

/** Returns a colour of page.css, which depends on the theme. */
export const color = (name: string): string => getComputedStyle(document.body).getPropertyValue(`--${name}`);

const font = (scale: number): string => `${11 * scale}px ${getComputedStyle(document.body).fontFamily}`;

export function axis(own: uPlot.Axis): uPlot.Axis {
  return {
    font: font(1),
    stroke: () => color('muted'),
    grid: { stroke: () => color('grid'), width: 1 },
    ticks: { show: false },
    gap: 8,
    ...own,
  };
}

export const labelled =
  (format: (value: number) => string): uPlot.Axis.DynamicValues =>
  (_plot, values) =>
    values.map(format);

/** An axis of response times whose values are bins. */
export const binAxis: uPlot.Axis = {
  splits: (_plot, _axis, from, to) => binTicks(from, to, 6),
  values: labelled((bin) => shortMs(binStartMs(bin))),
};

/** Draws a dashed line for each event. Events that are close to each other share a label above the chart. */
export function drawEvents(plot: uPlot, events: readonly RunEvent[]): void {
  const { ctx, bbox } = plot;
  const scale = uPlot.pxRatio;
  const labels: { x: number; tone: string; names: Set<string> }[] = [];
  const shortText = ([name, ...others]: Set<string>): string => name! + (others.length > 0 ? ` +${others.length}` : '');
  // A label begins at its line, unless it would leave the canvas.
  const leftOf = (x: number, text: string): number =>
    Math.min(x - scale, ctx.canvas.width - ctx.measureText(text).width);
  const fitsBefore = (x: number, text: string, next: (typeof labels)[number] | undefined): boolean =>
    x + ctx.measureText(text).width + 8 * scale <= (next ? leftOf(next.x, shortText(next.names)) : ctx.canvas.width);
  ctx.save();
  Object.assign(ctx, { font: font(scale), textAlign: 'left', textBaseline: 'bottom', lineWidth: scale });
  ctx.setLineDash([3 * scale, 3 * scale]);
  for (const event of events) {
    const x = Math.round(plot.valToPos(event.atMs / 1_000, 'x', true));
    if (x < bbox.left || x > bbox.left + bbox.width + 1) continue;
    const label = { x, tone: eventTone(event), names: new Set<string>([eventNames[event.kind]]) };
    ctx.strokeStyle = color(label.tone);
    ctx.beginPath();
    ctx.moveTo(x + 0.5, bbox.top - 3 * scale);
    ctx.lineTo(x + 0.5, bbox.top + bbox.height);
    ctx.stroke();
    for (let last = labels.at(-1); last !== undefined; last = labels.at(-1)) {
      if (fitsBefore(last.x, shortText(last.names), label)) break;
      labels.pop();
      label.x = last.x;
      // Bad news comes first, since a short label names only its first event.
      const isWorse = label.tone === 'bad' && last.tone !== 'bad';
      label.names = new Set(isWorse ? [...label.names, ...last.names] : [...last.names, ...label.names]);
      if (last.tone === 'bad') label.tone = last.tone;
    }
    labels.push(label);
  }
  labels.forEach(({ x, tone, names }, index) => {
    const longText = [...names].map((name, at) => (at === 0 ? name : name.toLowerCase())).join(', ');
    const text = fitsBefore(x, longText, labels[index + 1]) ? longText : shortText(names);
    ctx.fillStyle = color(tone);
    ctx.fillText(text, leftOf(x, text), bbox.top - 5 * scale);
  });
  ctx.restore();
}

/**
 * Draws a cell for each bin of each period, the stronger the larger its share of the period. Shares keep long and short
 * periods comparable, and their square root keeps a small hump visible beside a large one.
 */
export function drawHeatMap(plot: uPlot, timeline: readonly RunPeriod[]): void {
  const { ctx, bbox } = plot;
  const at = (value: number, scale: string): number => Math.round(plot.valToPos(value, scale, true));
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.clip();
  ctx.fillStyle = color('blue');
  // Periods that begin in the same pixel are added up, because they would darken each other.
  for (const [left, periods] of Map.groupBy(timeline, ({ fromMs }) => at(fromMs / 1_000, 'x'))) {
    const width = Math.max(1, at(periods.at(-1)!.toMs / 1_000, 'x') - left);
    const cells = new Map<number, number>();
    for (const { first, counts } of periods.map(({ histogram }) => histogram))
      counts.forEach((count, index) => cells.set(first + index, count + (cells.get(first + index) ?? 0)));
    const most = Math.max(...cells.values());
    for (const [bin, count] of cells) {
      if (count === 0) continue;
      ctx.globalAlpha = 0.08 + 0.92 * Math.sqrt(count / most);
      ctx.fillRect(left, at(bin + 1, 'y'), width, at(bin, 'y') - at(bin + 1, 'y'));
    }
  }
  ctx.restore();
}
