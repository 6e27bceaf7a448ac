import { type Markup, markup, type MarkupPart } from '../../lib/escape/markup.ts';
import type { Moment } from '../content/story.ts';
import { clockTime } from '../../lib/text/format-number.ts';
import type { Span } from '../series.ts';
import { dotPath, linePath, percent, type Point, size, xOf, yOf } from '../paths.ts';
import type { Scale } from '../scales.ts';
import { type Color, colors, seriesColors } from '../series-colors.ts';
import type { Lane } from '../activity.ts';
import type { Limit } from '../limits.ts';

/**
 * Sets a colour twice: the attribute works if a CI system blocks style sheets, and the class follows the dark theme.
 */
export const painted = (color: Color): Markup => markup`class="${color}" color="${colors[color][0]}"`;

/** An entry of a legend. */
export const key = (name: string, color: Color): Markup =>
  markup`<span><svg ${painted(color)} aria-hidden="true" width="9" height="9"><rect width="9" height="9" fill="currentColor"/></svg> ${name}</span> `;

/** A vertical line with a label above the chart. */
export interface Mark {
  readonly value: number;
  readonly label: string;
  readonly tip: string;
  /** The colour of the line. */
  readonly color?: Color;
}

/** A tooltip that appears between two values of the horizontal axis. */
export interface Tip {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

export interface Chart {
  readonly title: string;
  readonly note?: string;
  readonly x: Scale;
  readonly y: Scale;
  readonly shapes: MarkupPart;
  readonly legend?: readonly { readonly name: string; readonly color: Color }[];
  readonly marks: readonly Mark[];
  readonly tips?: readonly Tip[];
  readonly isSmall?: boolean;
  /** The chart shades the time after the load ended, because falling rates there are not the target's fault. */
  readonly loadEndMs?: number;
  readonly stalls?: readonly Span[];
  readonly limits?: readonly Limit[];
  /** Drawn below the chart, on the same horizontal axis. */
  readonly lanes?: readonly Lane[];
}

const maxLabelsOnPhone = 6;

export function chart(given: Chart): Markup {
  const { title, note, x, y, shapes, legend = [], marks, tips = [], isSmall, loadEndMs, stalls = [] } = given;
  const loadEnd = loadEndMs === undefined ? size : xOf(x, loadEndMs);
  const afterLoad =
    loadEnd === size ? null : markup`<rect x="${loadEnd}" width="${size - loadEnd}" height="${size}" opacity=".12"/>`;
  const stalled = boxes(
    stalls.map(({ fromMs, toMs }) => ({ left: xOf(x, fromMs), right: xOf(x, toMs), top: 0, bottom: size })),
    seriesColors.stall,
    0.12,
  );
  const { limits = [] } = given;
  const keys = [...legend, ...limits].map(({ name, color }) => key(name, color));
  const rows = y.ticks.map(({ value, label }) => {
    const at = percent(1 - y.at(value));
    return markup`<line x2="100%" y1="${at}" y2="${at}" stroke="currentColor" opacity=".18"/><text x="-6" y="${at}" dy="4" text-anchor="end">${label}</text>`;
  });
  const columns = x.ticks.map(
    ({ value, label }, index) =>
      markup`<text${x.ticks.length > maxLabelsOnPhone && index % 2 === 1 ? markup` class="minor"` : null} x="${percent(x.at(value))}" y="100%" dy="17" text-anchor="middle">${label}</text>`,
  );
  const areas = tips.map(
    ({ from, to, text }) =>
      markup`<rect x="${xOf(x, from)}" width="${xOf(x, to) - xOf(x, from)}" height="${size}"><title>${text}</title></rect>`,
  );
  // The line breaks make room for the labels if the style sheet is blocked, as it is in Jenkins.
  return markup`<figure><figcaption><strong>${title}</strong> <span>${keys}</span></figcaption>
<div class="plot"><br><svg role="img" aria-label="${title}" width="100%" height="${isSmall === true ? 110 : 170}" overflow="visible" font-size="11" fill="currentColor">${rows}${columns}
${stretched(markup`${afterLoad}${stalled}${limits.map((limit) => limitShapes(limit, x, y))}${shapes}<g class="tips" fill-opacity="0">${areas}</g>`)}${marksOf(marks, x)}</svg><br><br></div>${(given.lanes ?? []).map(lane)}
${note === undefined ? null : markup`<p class="note">${note}</p>`}</figure>\n`;
}

function limitShapes({ value, fromMs, toMs, color, hasWindow }: Limit, x: Scale, y: Scale): Markup {
  const [left, right] = [xOf(x, fromMs), xOf(x, toMs)];
  const window = hasWindow ? boxes([{ left, right, top: 0, bottom: size }], 'yellow', 0.1) : null;
  const dashes = value === null ? null : stroke(`M${left} ${yOf(y, value)}H${right}`, color);
  return markup`<g class="limit" stroke-dasharray="7 5">${window}${dashes}</g>`;
}

const lane = ({ name, peak, color, path }: Lane): Markup =>
  markup`<div class="lane"><b>${name}</b> ${peak}<svg ${painted(color)} aria-hidden="true" width="100%" height="18" viewBox="0 0 ${size} ${size}" preserveAspectRatio="none"><path d="${path}" fill="currentColor" opacity=".6" shape-rendering="crispEdges"/></svg></div>`;

/** Draws shapes without axes, small enough for a table cell. */
export function sparkline(shapes: MarkupPart): Markup {
  return markup`<svg aria-hidden="true" width="96" height="18" overflow="visible"><line x2="96" y1="18" y2="18" stroke="currentColor" opacity=".18"/>${stretched(shapes)}</svg>`;
}

const stretched = (shapes: MarkupPart): Markup =>
  markup`<svg viewBox="0 0 ${size} ${size}" preserveAspectRatio="none" overflow="visible">${shapes}</svg>`;

/** Labels that are closer than this share of the width would overlap on a phone. */
const minLabelDistance = 0.02;
const labelWidthPerCharacter = 0.022;
/** A run may have a thousand events, whose lines would cover the chart. */
const maxShownOfGroup = 4;

function marksOf(marks: readonly Mark[], x: Scale): readonly Markup[] {
  const groups: Mark[][] = [];
  for (const mark of marks) {
    const group = groups.at(-1) ?? [];
    const [first] = group;
    const room = minLabelDistance + labelWidthPerCharacter * mark.label.length * Math.min(2, group.length);
    if (first !== undefined && x.at(mark.value) - x.at(first.value) < room) group.push(mark);
    else groups.push([mark]);
  }
  return groups.map((group) => {
    const [first] = group as [Mark];
    const last = group.at(-1)!;
    const drawn = group.length > maxShownOfGroup ? [first, last] : group;
    const lines = [...new Map(drawn.map(({ value, color }) => [percent(x.at(value)), color]))].map(
      ([at, color]) =>
        markup`<line${color ? markup` ${painted(color)}` : null} x1="${at}" x2="${at}" y1="-3" y2="100%" stroke="currentColor" stroke-dasharray="3 3"/>`,
    );
    const label = first.label === last.label ? first.label : `${first.label}–${last.label}`;
    const tips = group.slice(0, maxShownOfGroup).map(({ tip }) => tip);
    return markup`<g class="mark"><title>${tips.join('; ')}</title>${lines}<text x="${percent(x.at(first.value))}" y="-7" text-anchor="middle">${label}</text></g>`;
  });
}

/** Marks the numbered moments of the story. */
export function storyMarks(story: readonly Moment[]): readonly Mark[] {
  return story.flatMap(({ atMs, mark, text }) =>
    mark === null ? [] : [{ value: atMs, label: String(mark), tip: `${clockTime(atMs)}: ${text}` }],
  );
}

export const line = (points: readonly Point[], x: Scale, y: Scale, color: Color): Markup =>
  stroke(linePath(points, x, y), color);

export const dots = (points: readonly Point[], x: Scale, y: Scale, color: Color, width = 5): Markup =>
  stroke(dotPath(points, x, y), color, width);

/** Draws an SVG path whose width in pixels stays the same when the chart is stretched. */
export const stroke = (path: string, color: Color, width = 1.6): Markup =>
  markup`<path ${painted(color)} d="${path}" fill="none" stroke="currentColor" stroke-width="${width}" stroke-linejoin="round" stroke-linecap="round" vector-effect="non-scaling-stroke"/>`;

/** Draws adjacent bins as one translucent shape with an outline, so that overlapping shapes stay visible. */
export function area(bins: readonly (Span & { readonly value: number })[], x: Scale, y: Scale, color: Color): Markup {
  const steps = bins.map(({ toMs, value }) => `V${yOf(y, value)}H${xOf(x, toMs)}`).join('');
  return markup`<path ${painted(color)} d="M${xOf(x, bins[0]?.fromMs ?? 0)} ${size}${steps}V${size}" fill="currentColor" fill-opacity=".28" stroke="currentColor" stroke-width="1.4" vector-effect="non-scaling-stroke"/>`;
}

export interface Box {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

/** Draws filled rectangles. Each gets a minimum size, so that it stays visible. */
export function boxes(all: readonly Box[], color: Color, opacity = 1): Markup | null {
  if (all.length === 0) return null;
  const path = all.map(
    ({ left, right, top, bottom }) =>
      `M${left} ${bottom}H${Math.max(right, left + 2)}V${Math.min(top, bottom - 6)}H${left}z`,
  );
  return markup`<path ${painted(color)} d="${path.join('')}" fill="currentColor" opacity="${opacity}" shape-rendering="crispEdges"/>`;
}
