import { sum } from '../../lib/sum.ts';
import { capitalized, formatCounted } from '../../lib/text/format-number.ts';
import { percent, size, xOf } from '../paths.ts';
import { type Scale, timeScale } from '../scales.ts';
import type { Span } from '../series.ts';
import { type Label, type Panel, periodsOf, type Picture, spanText, valueText } from './picture.ts';
import { bandShape, paint, panelShapes, sample, scaleOf, type Shape, shape } from './shapes.ts';

/** A report has no script, so it shows values as tooltips. The live page shows those of one period in the legends. */
export type Reading = 'tooltips' | Span | null;

/** The panels share a fixed height by these weights, so that the picture stays on the first screen. */
const weights = { level: 4, count: 11, time: 9 } as const;
const totalHeightPx = 295;
const legendHeightPx = 36;
/** Gauges share a height of their own below that, and those beyond `maxOpen` are folded. */
const gaugeRoom = { totalPx: 170, minPx: 30, maxPx: 56, maxOpen: 8 };
const minTickDistancePx = 16;
const maxTimeSteps = 12.5;

/** Draws the content of a picture. It needs `pictureStyle`, and a parent of the class `picture`. */
export function drawPicture(picture: Picture, reading: Reading): readonly Shape[] {
  const { fromMs, toMs, panels, note } = picture;
  const x = timeScale(toMs, fromMs, maxTimeSteps);
  const onPhone = Math.ceil(x.ticks.length / 5);
  const times = x.ticks.map(({ value, label }, at) =>
    shape('text', { x: percent(x.at(value)), y: 18, ...(at % onPhone > 0 && { class: 'minor' }) }, label),
  );
  const withAxis = (some: readonly Panel[]): readonly Shape[] =>
    some.length === 0
      ? []
      : [
          ...some.flatMap((panel) => drawPanel(panel, picture, x, reading)),
          shape('svg', { ...frame(22), 'aria-hidden': 'true', 'text-anchor': 'middle' }, ...times),
        ];
  const gauges = panels.filter(isGauge);
  const folded = gauges.slice(gaugeRoom.maxOpen);
  const more = shape('summary', {}, formatCounted(folded.length, 'more gauge'));
  return [
    ...withAxis(panels.filter((panel) => !isGauge(panel))),
    ...withAxis(gauges.slice(0, gaugeRoom.maxOpen)),
    ...(folded.length === 0 ? [] : [shape('details', {}, more, ...withAxis(folded))]),
    ...(note === undefined ? [] : [shape('p', {}, note)]),
  ];
}

const isGauge = ({ unit }: Panel): boolean => unit === 'gauge';

function heightOf({ unit, traces }: Panel, panels: readonly Panel[]): number {
  const { totalPx, minPx, maxPx } = gaugeRoom;
  const shared = panels.flatMap((each) => (each.unit === 'gauge' ? [] : weights[each.unit]));
  if (unit !== 'gauge') return (weights[unit] / sum(shared)) * (totalHeightPx - shared.length * legendHeightPx);
  // Many lines need the room to be told apart.
  return traces.length > 3 ? maxPx : Math.min(maxPx, Math.max(minPx, totalPx / (panels.length - shared.length)));
}

const frame = (height: number): Shape['attributes'] => ({
  width: '100%',
  height,
  overflow: 'visible',
  'font-size': 11,
  fill: 'currentColor',
});

/** The share of the width, in percent, that a character takes on a wide screen and on a narrow one. */
const characterWidths = { wide: 0.8, narrow: 2.6 };

/**
 * Labels lie in a grid of 100 columns, so the browser wraps their texts and moves overlapping labels to another row.
 * A text begins where its time begins, or ends where its time ends if it has no room there.
 */
function drawLabel({ fromMs, toMs, text, tip, color }: Label, x: Scale): Shape {
  const [from, to] = [x.at(fromMs), x.at(toMs)];
  const [first, last] = [Math.round(from * 100), Math.round(to * 100)];
  const places = Object.entries(characterWidths).map(([screen, characterWidth]) => {
    const width = Math.min(100, Math.max(last - first, Math.ceil((text.length + 1) * characterWidth)));
    const fits = first + width <= 100;
    const start = fits ? first : Math.max(0, last - width);
    return `--${screen}:${start + 1}/span ${width};--${screen}-align:${fits ? 'left' : 'right'}`;
  });
  const bracket = shape('i', { class: color, style: `left:${percent(from)};width:${percent(to - from)}` });
  const words = shape(color === 'grey' ? 'span' : 'b', {}, capitalized(text));
  return shape('div', { title: tip, style: places.join(';') }, words, bracket);
}

const key = (name: string, look: Parameters<typeof sample>[0], ...value: readonly Shape[]): Shape =>
  shape('span', {}, sample(look), ` ${name} `, ...value);

function drawPanel(panel: Panel, picture: Picture, x: Scale, reading: Reading): readonly Shape[] {
  const { title, traces, limits = [], remark } = panel;
  const y = scaleOf(panel);
  const { panels, labels, bands } = picture;
  const isFirst = panel === panels[0];
  const height = Math.round(heightOf(panel, panels));
  const period = reading === 'tooltips' ? null : reading;
  const keys = [
    ...traces.map((trace) => {
      const value = period ? [shape('b', {}, valueText(panel, trace, period) ?? '-')] : [];
      return key(trace.name, trace, ...value);
    }),
    ...limits.map(({ name, value, color }) =>
      (value ?? 0) > y.maxLimit
        ? shape('span', {}, `${name} (above the chart) `)
        : key(name, { color, look: 'dashed' }),
    ),
    ...bands.flatMap(({ name, color }) => (isFirst && name ? key(name, { color, look: 'area' }) : [])),
    shape('small', {}, [remark, y.remark, isFirst && period && spanText(period)].filter(Boolean).join(' · ')),
  ];
  const every = Math.ceil(((y.ticks.length - 1) * minTickDistancePx) / height);
  const rows = y.ticks.flatMap(({ value, label }, index) => {
    if (index % every > 0) return [];
    const at = percent(1 - y.at(value));
    return [
      shape('line', { x2: '100%', y1: at, y2: at, stroke: 'currentColor', opacity: 0.16 }),
      shape('text', { x: -7, y: at, dy: 4, 'text-anchor': 'end' }, label),
    ];
  });
  const plot = shape(
    'svg',
    { viewBox: `0 0 ${size} ${size}`, preserveAspectRatio: 'none', overflow: 'visible' },
    ...bands.map((band) => bandShape(band, x)),
    ...panelShapes(panel, x, y),
    ...(period ? [shape('rect', { ...columnOf(period, x), ...paint('ink'), opacity: 0.14 })] : []),
    ...(reading === 'tooltips' ? [tooltips(panel, picture, x)] : []),
  );
  return [
    shape('div', { class: isGauge(panel) ? 'keys gauge' : 'keys' }, shape('strong', {}, `${title} `), ...keys),
    ...(isFirst ? [shape('div', { class: 'labels' }, ...labels.map((label) => drawLabel(label, x)))] : []),
    shape('svg', { ...frame(height), role: 'img', 'aria-label': title }, ...rows, plot),
  ];
}

const columnOf = ({ fromMs, toMs }: Span, x: Scale): Shape['attributes'] => ({
  x: xOf(x, fromMs),
  width: xOf(x, toMs) - xOf(x, fromMs),
  height: size,
});

function tooltips(panel: Panel, picture: Picture, x: Scale): Shape {
  const areas = periodsOf({ ...picture, panels: [panel] }).map((period) => {
    const values = panel.traces.map((trace) => `${trace.name} ${valueText(panel, trace, period) ?? '-'}`);
    return shape('rect', columnOf(period, x), shape('title', {}, `${spanText(period)}: ${values.join(', ')}`));
  });
  return shape('g', { class: 'tips', 'fill-opacity': 0 }, ...areas);
}

/** Each medium adds the card around the picture, and a class for each colour. */
export const pictureStyle = `
.picture { padding: 8px 26px 6px 60px; color: var(--muted); font-size: 12px; line-height: 18px; print-color-adjust: exact }
.picture :is(b, strong) { color: var(--text); font-weight: 600 }
.picture > svg, .picture details > svg { display: block; overflow: visible }
.labels { position: relative; display: grid; grid-template-columns: repeat(100, 1%); grid-auto-flow: dense; align-items: end }
.labels div { grid-column: var(--wide); padding-bottom: 7px; font-size: 13px; text-align: var(--wide-align) }
.labels i { position: absolute; display: block; height: 7px; border: solid; border-width: 3px 1px 0 }
.keys { display: flex; flex-wrap: wrap; gap: 0 16px; margin: 4px 0 6px; font-variant-numeric: tabular-nums }
svg + .keys { margin-top: 12px }
.keys.gauge { margin-top: 6px; margin-bottom: 3px; overflow-wrap: anywhere }
.keys svg { display: inline; overflow: visible }
.keys small { margin-left: auto; font-size: inherit }
@media screen and (max-width: 640px) {
  .picture { padding-inline: 52px 20px }
  .picture .minor { display: none }
  .keys { margin-left: -40px; padding-bottom: 4px }
  .keys.gauge { margin-top: 10px }
  .labels div { grid-column: var(--narrow); text-align: var(--narrow-align) }
}
`;
