import { highest, linearScale, logScale, countLabel, type Scale } from '../scales.ts';
import type { Colors, TextLines } from '../text/layout.ts';
import { type Capacity, decisiveRuns, isConclusive, type SearchRun } from '../../load/comparisons.ts';

export interface Plot {
  /** Each of these gets a point, and the line joins the last of them at each rate. */
  readonly runs: readonly SearchRun[];
  readonly line: readonly SearchRun[];
  readonly x: Scale;
  readonly y: Scale;
}

/** Returns the runs and axes for a chart of response time over rate, or null if there is too little to draw. */
export function plotOf(capacity: Capacity, lowest: 'p50' | 'p95'): Plot | null {
  // The run that aborted a search proves nothing about its rate, but its times may show that the target slowed down.
  const isDrawn = (run: SearchRun): boolean =>
    isConclusive(run) || (run.result === 'aborted' && run.purpose !== 'probe');
  const runs = capacity.runs.filter((run) => isDrawn(run) && run.response.count > 0);
  const line = decisiveRuns(runs);
  const rates = runs.map(({ ratePerSecond }) => ratePerSecond);
  if (line.length === 0 || new Set(rates).size < 2) return null;
  const y = logScale(
    Math.min(...runs.map(({ response }) => response[lowest])),
    highest(runs.map(({ response }) => response.p95)),
  );
  return { runs, line, x: linearScale(highest(rates), countLabel), y };
}

const height = 11;
const maxWidth = 72;
const labelWidth = 7;

/** Draws the chart with characters. The points differ in shape too, because a terminal may have no colours. */
export function chartLines({ runs, line, x, y }: Plot, colors: Colors, width: number): TextLines {
  const columns = Math.max(20, Math.min(maxWidth, width - labelWidth - 6));
  const columnOf = (rate: number): number => Math.round(x.at(rate) * (columns - 1));
  const rowOf = (ms: number): number => Math.round((1 - y.at(ms)) * (height - 1));
  const placeOf = ({ ratePerSecond, response }: SearchRun): Record<'column' | 'row', number> => ({
    column: columnOf(ratePerSecond),
    row: rowOf(response.p95),
  });
  const points = line.map(placeOf);
  const grid = Array.from({ length: height }, () => new Array<string>(columns).fill(' '));
  points.slice(1).forEach((to, at) => {
    const from = points[at]!;
    const length = Math.max(to.column - from.column, Math.abs(to.row - from.row));
    const between = (axis: 'row' | 'column', step: number): number =>
      Math.round(from[axis] + ((to[axis] - from[axis]) * step) / length);
    for (let step = 1; step < length; step++) grid[between('row', step)]![between('column', step)] = colors.dim('·');
  });
  const [held, failed, notSent] = [colors.green('●'), colors.red('×'), colors.yellow('○')];
  // Where two runs share a cell, the one that did not hold is drawn last.
  for (const run of runs.toSorted((one, other) => Number(other.result === 'held') - Number(one.result === 'held'))) {
    const { row, column } = placeOf(run);
    grid[row]![column] = run.result === 'held' ? held : run.result === 'failed' ? failed : notSent;
  }
  const others = runs.flatMap(({ result }) =>
    result === 'held' || result === 'failed' ? [] : result === 'aborted' ? result : 'not sent in full',
  );
  const labels = new Map(y.ticks.map(({ value, label }) => [rowOf(value), label]));
  const ticks = new Set(x.ticks.map(({ value }) => columnOf(value)));
  const rates = x.ticks.reduce(
    (text, { value, label }) => `${text.padEnd(labelWidth + columnOf(value) - Math.floor(label.length / 2))} ${label}`,
    '',
  );
  return [
    `${colors.bold('p95 over iterations/s')}   ${held} passed  ${failed} failed${others.length > 0 ? `  ${notSent} ${[...new Set(others)].join(' or ')}` : ''}`,
    ...grid.map((cells, row) =>
      (
        colors.dim(`${(labels.get(row) ?? '').padStart(labelWidth)}${labels.has(row) ? '┤' : '│'}`) + cells.join('')
      ).trimEnd(),
    ),
    colors.dim(`${' '.repeat(labelWidth)}└${grid[0]!.map((_, column) => (ticks.has(column) ? '┬' : '─')).join('')}`),
    colors.dim(rates),
  ];
}
