import uPlot from 'uplot';
import type { TimelineEvent } from '../../load/judgement.ts';
import { binStartMs, type Stall } from '../../load/result/schema/report.ts';
import { seriesColors } from '../../report/series-colors.ts';
import { binTicks, type ChartedPeriod, placeLabels } from './plot-data.ts';
import { eventName, eventTone } from '../../report/event-names.ts';
import { shortMs, addHistograms } from '../../report/series.ts';
import type { Limit } from '../../report/limits.ts';

/** The colours and axes of the charts, and what they draw on the canvas besides lines. */

/** Returns a colour of page.css, which depends on the theme. */
export const color = (name: string): string => getComputedStyle(document.body).getPropertyValue(`--${name}`);

const font = (scale: number): string => `${11 * scale}px ${getComputedStyle(document.body).fontFamily}`;

/** Returns the horizontal and the vertical axis of a chart, in the style that all charts share. */
export function axes(x: uPlot.Axis, y: uPlot.Axis): uPlot.Axis[] {
  const style = { font: font(1), stroke: () => color('muted'), ticks: { show: false }, gap: 8 };
  return [
    { ...style, size: 26, grid: { show: false }, ...x },
    { ...style, size: 56, space: 28, grid: { stroke: () => color('grid'), width: 1 }, ...y },
  ];
}

export const labelled =
  (format: (value: number) => string): uPlot.Axis.DynamicValues =>
  (_plot, values) =>
    values.map(format);

/** A logarithmic axis of response times. Its values are positions on the scale of histogram bins. */
export const binAxis: uPlot.Axis = {
  splits: (_plot, _axis, from, to) => binTicks(from, to, 6),
  values: labelled((bin) => shortMs(binStartMs(bin))),
};

export const percentAxis: uPlot.Axis = { values: labelled((percent) => `${percent} %`) };

const xOf = (plot: uPlot, ms: number): number =>
  Math.min(
    plot.bbox.left + plot.bbox.width,
    Math.max(plot.bbox.left, Math.round(plot.valToPos(ms / 1_000, 'x', true))),
  );

/** Draws a dashed line for each limit, and shades its window. The values must be positions on the vertical scale. */
export function drawLimits(plot: uPlot, limits: readonly Limit[]): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.setLineDash([7 * uPlot.pxRatio, 5 * uPlot.pxRatio]);
  Object.assign(ctx, { lineWidth: 1.5 * uPlot.pxRatio, fillStyle: `${color('yellow')}1a` });
  for (const limit of limits) {
    const [left, right] = [xOf(plot, limit.fromMs), xOf(plot, limit.toMs)];
    if (limit.hasWindow) ctx.fillRect(left, bbox.top, right - left, bbox.height);
    ctx.strokeStyle = color(limit.color);
    if (limit.value !== null) ctx.stroke(new Path2D(`M${left} ${plot.valToPos(limit.value, 'y', true)}H${right}`));
  }
  ctx.restore();
}

/** Shades the times in which the target stalled. */
export function drawStalls(plot: uPlot, stalls: readonly Stall[]): void {
  const { ctx, bbox } = plot;
  const at = (ms: number): number => xOf(plot, ms);
  ctx.save();
  ctx.fillStyle = `${color(seriesColors.stall)}1f`;
  for (const { fromMs, toMs } of stalls) ctx.fillRect(at(fromMs), bbox.top, at(toMs) - at(fromMs), bbox.height);
  ctx.restore();
}

/** Draws a dashed line for each event, with the event's name at the top if there is room. */
export function drawEvents(plot: uPlot, events: readonly TimelineEvent[]): void {
  const { ctx, bbox } = plot;
  const scale = uPlot.pxRatio;
  const line = (x: number, top: number, bottom: number, tone: string): void => {
    ctx.strokeStyle = color(tone);
    ctx.beginPath();
    ctx.moveTo(x + 0.5, top);
    ctx.lineTo(x + 0.5, bottom);
    ctx.stroke();
  };
  ctx.save();
  Object.assign(ctx, { font: font(scale), textAlign: 'center', textBaseline: 'bottom', lineWidth: scale });
  const marks = events
    .map((event) => {
      const text = eventName(event);
      const x = Math.round(plot.valToPos(event.atMs / 1_000, 'x', true));
      return { x, text, tone: eventTone(event), width: ctx.measureText(text).width + 8 * scale };
    })
    .filter(({ x }) => x >= bbox.left && x <= bbox.left + bbox.width + 1);
  ctx.setLineDash([3 * scale, 3 * scale]);
  for (const { x, tone } of marks) line(x, bbox.top, bbox.top + bbox.height, tone);
  ctx.setLineDash([]);
  for (const { x, left, width, text, tone } of placeLabels(marks, ctx.canvas.width)) {
    line(x, bbox.top - 17 * scale, bbox.top, tone);
    ctx.fillStyle = color(tone);
    ctx.fillText(text, left + width / 2, bbox.top - 5 * scale);
  }
  ctx.restore();
}

/**
 * Draws a cell for each bin of each period. The fuller a bin is compared with the period's fullest bin, the stronger
 * its colour. That keeps long and short periods comparable. The square root keeps a small peak visible.
 */
export function drawHeatMap(plot: uPlot, timeline: readonly ChartedPeriod[]): void {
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
    const cells = addHistograms(periods.flatMap(({ histogram }) => histogram ?? []));
    const most = Math.max(...cells.values());
    for (const [bin, count] of cells) {
      ctx.globalAlpha = 0.08 + 0.92 * Math.sqrt(count / most);
      ctx.fillRect(left, at(bin + 1, 'y'), width, at(bin, 'y') - at(bin + 1, 'y'));
    }
  }
  ctx.restore();
}
