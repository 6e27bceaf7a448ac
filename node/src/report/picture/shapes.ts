import { formatRate } from '../../lib/text/format-number.ts';
import type { Limit } from '../limits.ts';
import { dotPath, linePath, type Point, size, xOf, yOf } from '../paths.ts';
import { countLabel, highest, linearScale, logScale, type Scale } from '../scales.ts';
import { type Color, colors } from '../series-colors.ts';
import { shortMs } from '../series.ts';
import type { Band, Panel, Trace } from './picture.ts';

/** An element of HTML or SVG, which the report turns into markup and the live page into a component. Strings are text. */
export interface Shape {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string | number>>;
  readonly children: readonly (Shape | string)[];
}

export const shape = (tag: string, attributes: Shape['attributes'], ...children: Shape['children']): Shape => ({
  tag,
  attributes,
  children,
});

/** The attribute works if a CI system blocks style sheets, and the class follows the dark theme. */
export const paint = (color: Color): Shape['attributes'] => ({ class: color, color: colors[color][0] });

const looks = {
  area: { width: 1.5, fill: 0.2 },
  stacked: { width: 0, fill: 0.85 },
  bold: { width: 2.5 },
  thin: { width: 1.25 },
  dashed: { width: 1.5, dashes: '6 5' },
  dotted: { width: 1.5, dashes: '0.5 3.5' },
} as const;
type Pen = Readonly<{ width: number; dashes?: string; fill?: number }>;

const stroke = (d: string, { width, dashes }: Pen): Shape =>
  shape('path', {
    d,
    fill: 'none',
    stroke: 'currentColor',
    'stroke-width': width,
    'stroke-linejoin': 'round',
    'stroke-linecap': 'round',
    'vector-effect': 'non-scaling-stroke',
    ...(dashes && { 'stroke-dasharray': dashes }),
  });

const filled = (d: string, opacity: number): Shape => shape('path', { d, fill: 'currentColor', opacity });
const dotPen = ({ width, dashes }: Pen): Pen => ({ width: dashes ? 2.5 : width * 2 + 2 });

/** Draws a sample of a trace for the legend. */
export function sample({ color, look, isSparse }: Pick<Trace, 'color' | 'look' | 'isSparse'>): Shape {
  const pen: Pen = looks[look];
  const solid = pen.fill ? [filled('M0 0H18V10H0z', pen.fill), stroke('M0 0H18', pen)] : [stroke('M0 5H18', pen)];
  const frame = { ...paint(color), 'aria-hidden': 'true', width: 18, height: 10 };
  return shape('svg', frame, ...(isSparse ? [stroke('M9 5h.01', dotPen(pen))] : solid));
}

/** Returns the upper edge of each trace. */
const edgesOf = (traces: readonly Trace[]): readonly (readonly Point[])[] =>
  traces.map(({ look, points }, at) =>
    look === 'stacked'
      ? points.map((point, column) => ({ ...point, value: point.value! + traces[at - 1]!.points[column]!.value! }))
      : points,
  );

/** A linear axis shows best how times grow, unless its highest value is this many times a trace's median. */
const maxLinearRange = 25;
/** A limit far above the times would flatten them. The burst of responses after a stall would flatten the load. */
const maxHeadroom = 3;

export interface PanelScale extends Scale {
  /** Limits above this value are not drawn. */
  readonly maxLimit: number;
  readonly remark?: string;
}

/** Chooses the vertical axis of a panel. */
export function scaleOf({ unit, traces, limits = [] }: Panel): PanelScale {
  const ofTraces = edgesOf(traces).map((points) => points.flatMap(({ value }) => value ?? []).sort((a, b) => a - b));
  const peak = highest(ofTraces.flat());
  if (unit === 'gauge') return gaugeScale(ofTraces.flat(), limits);
  const maxLimit = peak * maxHeadroom;
  if (unit === 'level') {
    const top = Math.max(1, Math.ceil(peak));
    const ticks = [0, top].map((value) => ({ value, label: countLabel(value) }));
    return { at: (value) => value / (top * 1.1), ticks, maxLimit };
  }
  if (unit === 'count') {
    const load = highest(ofTraces.filter((_, at) => traces[at]!.look === 'dashed').flat());
    return load > 0 && peak > load * maxHeadroom
      ? {
          ...linearScale(load * 1.5, countLabel),
          maxLimit,
          remark: `the peak of ${formatRate(peak)} is above the chart`,
        }
      : { ...linearScale(peak, countLabel), maxLimit };
  }
  const values = [...ofTraces.flat(), ...limits.flatMap(({ value }) => value ?? []).filter((ms) => ms <= maxLimit)];
  const most = highest(values);
  return ofTraces.some((sorted) => most > maxLinearRange * sorted[sorted.length >> 1]!)
    ? { ...logScale(Math.max(0.01, Math.min(...values)), most), maxLimit, remark: 'logarithmic scale' }
    : { ...linearScale(most, shortMs), maxLimit };
}

/** A gauge far below its limit should look low, so its axis makes more room for the limit than others do. */
const gaugeHeadroom = 20;

/** The panel of a gauge has room only for the labels at both ends. */
function gaugeScale(values: readonly number[], limits: readonly Limit[]): PanelScale {
  const maxLimit = gaugeHeadroom * highest(values.map(Math.abs)) || Infinity;
  const all = [...values, ...limits.flatMap(({ value }) => value ?? []).filter((value) => value <= maxLimit)];
  const { at, ticks } = linearScale(highest(all), countLabel, -highest(all.map((value) => -value)));
  return { at, ticks: [ticks[0]!, ticks.at(-1)!], maxLimit };
}

/** More dots would merge into a thick line. */
const maxDots = 40;

/** Marks each of a few samples, and of many only those that no line joins. */
function sampleDots(points: readonly Point[], x: Scale, y: Scale): Shape {
  const isAlone = ({ fromMs, toMs }: Point, at: number): boolean =>
    points[at - 1]?.toMs !== fromMs && points[at + 1]?.fromMs !== toMs;
  return stroke(dotPath(points.length > maxDots ? points.filter(isAlone) : points, x, y), { width: 4 });
}

/** Draws the limits and the traces of a panel, with the lines on top of the areas. */
export function panelShapes({ unit, traces, limits = [] }: Panel, x: Scale, y: PanelScale): readonly Shape[] {
  const edges = edgesOf(traces);
  const drawn = traces.map(({ look, color, isSparse, points }, at) => {
    const pen: Pen = looks[look];
    if (isSparse) return shape('g', paint(color), stroke(dotPath(points, x, y), dotPen(pen)));
    const area = areaPath(edges[at]!, x, y);
    if (look !== 'stacked')
      return shape(
        'g',
        paint(color),
        ...(pen.fill ? [filled(area, pen.fill)] : []),
        stroke(linePath(points, x, y), pen),
        ...(unit === 'gauge' ? [sampleDots(points, x, y)] : []),
      );
    // One failure among a thousand requests has no visible height, so a strip under the axis marks such thin layers.
    const strip = points.flatMap(({ fromMs, toMs, value }) =>
      value && y.at(value) < 0.05 ? `M${xOf(x, fromMs)} ${size + 12}H${xOf(x, toMs)}v24H${xOf(x, fromMs)}z` : [],
    );
    const layer = area + areaPath(edges[at - 1]!, x, y) + strip.join('');
    return shape('g', { ...paint(color), 'fill-rule': 'evenodd' }, filled(layer, looks.stacked.fill));
  });
  const isArea = (at: number): boolean => 'fill' in looks[traces[at]!.look];
  const limitLines = limits.flatMap(({ fromMs, toMs, value, color }) =>
    value === null || value > y.maxLimit
      ? []
      : shape('g', paint(color), stroke(`M${xOf(x, fromMs)} ${yOf(y, value)}H${xOf(x, toMs)}`, looks.dashed)),
  );
  return [...limitLines, ...drawn.filter((_, at) => isArea(at)), ...drawn.filter((_, at) => !isArea(at))];
}

/** Closes each stretch of a line along the horizontal axis. */
const areaPath = (points: readonly Point[], x: Scale, y: Scale): string =>
  linePath(points, x, y).replace(/M(\d+)[^M]*/g, `$&V${size}H$1z`);

export function bandShape({ fromMs, toMs, color }: Band, x: Scale): Shape {
  const left = xOf(x, fromMs);
  const drawn =
    fromMs === toMs
      ? stroke(`M${left} 0V${size}`, { width: 1, dashes: '3 3' })
      : filled(`M${left} 0H${Math.max(left + 2, xOf(x, toMs))}V${size}H${left}z`, color === 'grey' ? 0.14 : 0.08);
  return shape('g', paint(color), drawn);
}
