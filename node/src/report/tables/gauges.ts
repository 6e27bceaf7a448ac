import { clockSpan, formatGauge } from '../../lib/text/format-number.ts';
import type { GaugeValues, RunReport } from '../../load/result/schema/report.ts';
import { troubleName } from './episodes.ts';
import { figure, type Table, tableOf, text } from './table.ts';

/** The values of the gauges in parts of a run. Their names come from the target, so they are cells and never headings. */

export const meanText = (values: GaugeValues | undefined): string =>
  values?.mean !== undefined ? formatGauge(values.mean) : values?.gap === 'tooCoarse' ? 'too coarse' : 'no sample';

const rangeText = ({ min, max }: GaugeValues): string =>
  min === undefined || max === undefined ? '' : [...new Set([min, max].map(formatGauge))].join(' to ');

const coarseNote = (all: readonly GaugeValues[]): string =>
  all.some(({ gap }) => gap === 'tooCoarse') ? " Too coarse: that time is too short for the metric's resolution." : '';

/** Sets each gauge before the gravest episode beside the same gauge during it. */
export function episodeGaugeTable({ gravestEpisode: episode }: RunReport): Table {
  const [title, first] = ['Gauges during the trouble', text<GaugeValues>('Gauge', ({ name }) => name)];
  if (episode === undefined) return tableOf(title, [], [first]);
  const { code, fromMs, toMs, gauges, before } = episode;
  const earlier = ({ name }: GaugeValues): string => meanText(before?.gauges.find((each) => each.name === name));
  const during = `during the trouble (${troubleName(code)}, ${clockSpan(fromMs, toMs)})`;
  const times = before
    ? `Means before (${clockSpan(before.fromMs, before.toMs)}) and ${during}.`
    : `Means ${during}; the run had no calm time before it.`;
  return tableOf(
    title,
    gauges,
    [
      first,
      ...(before ? [figure('Before', earlier)] : []),
      figure<GaugeValues>('During', meanText),
      ...(gauges.some(rangeText) ? [figure('Range during', rangeText, { id: 'range' })] : []),
    ],
    `${times} They coincided with it, which proves no cause.${coarseNote([...(before?.gauges ?? []), ...gauges])}`,
  );
}

/** Returns the same as lines, for a medium without tables. */
export function episodeGaugeLines(report: RunReport): readonly string[] {
  const { columns, rows, note } = episodeGaugeTable(report);
  const lines = rows.map(({ cells: [name, ...cells] }) => {
    const figures = cells.flatMap((cell, at) => (cell === '' ? [] : `${columns[at + 1]!.title.toLowerCase()} ${cell}`));
    return `${name!}: ${figures.join(', ')}`;
  });
  return note === null ? [] : [...lines, note];
}

/** Returns, for example, "cpu 0.8, pool 12", for a medium without tables. */
export const gaugesText = (gauges: readonly GaugeValues[] = []): string =>
  gauges.map((each) => `${each.name} ${meanText(each)}`).join(', ');

/** A stage, or a run of a capacity search. */
export interface GaugedPart {
  /** Must not contain what users wrote. */
  readonly heading: string;
  readonly gauges: readonly GaugeValues[];
}

/** More columns would not fit a page. */
export const partsOnPage = 8;

/** Returns tables with a row for each gauge, and a column for each of up to `perTable` parts. The last has the note. */
export function gaugeTables(title: string, parts: readonly GaugedPart[], perTable = partsOnPage): readonly Table[] {
  const all = parts.flatMap(({ gauges }) => gauges);
  const names = [...new Set(all.map(({ name }) => name))];
  const count = names.length === 0 ? 0 : Math.ceil(parts.length / perTable);
  const size = Math.ceil(parts.length / count);
  const note = `These are means; the JSON result also has the lowest and the highest values.${coarseNote(all)}`;
  return Array.from({ length: count }, (_, at) => {
    const columns = parts
      .slice(at * size, (at + 1) * size)
      .map(({ heading, gauges }) => figure(heading, (name: string) => meanText(gauges.find((it) => it.name === name))));
    const first = text('Gauge', (name: string) => name);
    return tableOf(at === 0 ? title : `${title}, continued`, names, [first, ...columns], at < count - 1 ? null : note);
  });
}
