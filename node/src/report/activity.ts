import { clip } from '../lib/text/clip.ts';
import { formatCounted } from '../lib/text/format-number.ts';
import { ratesText } from '../load/figures/run.ts';
import type { LoadPeriod, LoadReport, Period, RunReport, ScenarioReport } from '../load/result/schema/report.ts';
import { columnsOf, valueOver } from './columns.ts';
import type { Color } from './series-colors.ts';
import { counted, level, percentileSeries, type Series, type Span } from './series.ts';

/** Who was active when, and how each scenario fared meanwhile. The HTML report and the live page draw the same picture. */

/** More lines could not be told apart. Red is left to failures. */
export const palette: readonly Color[] = [
  'blue',
  'orange',
  'teal',
  'violet',
  'lime',
  'pink',
  'brown',
  'sky',
  'yellow',
  'olive',
];

/** A strip that shows the rate or the users of one load, from 0 to its own highest value. */
export interface Lane {
  readonly name: string;
  /** Such as "up to 3 users". */
  readonly peak: string;
  readonly color: Color;
  /** An SVG path in a square of 1,000 by 1,000. */
  readonly path: string;
}

export interface Activity {
  readonly title: string;
  /** The timelines of all scenarios have the same periods, so each line finds its own by the start of one of these. */
  readonly periods: readonly Period[];
  readonly lines: readonly Series<Period>[];
  readonly lanes: readonly Lane[];
}

/** Returns the picture for the run times of `axis`, or null unless the run has several loads. */
export function activityOf({ loads = [], scenarios }: RunReport, axis: Span): Activity | null {
  const periods = scenarios[0]?.timeline ?? [];
  if (periods.length === 0) return null;
  const measured = scenarios.filter((scenario) => scenario.measured !== false);
  const busiest = measured.toSorted((one, other) => other.duration.count - one.duration.count).slice(0, palette.length);
  const shown = scenarios.filter((scenario) => busiest.includes(scenario));
  const lines = p95Lines(shown);
  // A load that several scenarios share has the colour of none of them.
  const lanes = loads
    .filter((load) => measured.some(({ name }) => load.scenarios.includes(name)))
    .map((load) => laneOf(load, axis, palette[shown.findIndex(({ name }) => name === load.name)] ?? 'grey'));
  const which = shown.length < measured.length ? `the ${shown.length} busiest scenarios` : 'each scenario';
  return { title: `p95 of ${which}, and when each load ran`, periods, lines, lanes };
}

/** Returns a line for each of the first timelines, as far as the colours last. The timelines must have the same periods. */
export function p95Lines(all: readonly Pick<ScenarioReport, 'name' | 'timeline'>[]): readonly Series<Period>[] {
  const p95 = percentileSeries('p95');
  return all.slice(0, palette.length).map(({ name, timeline = [] }, at): Series<Period> => {
    const own = new Map(timeline.map((period) => [period.fromMs, period]));
    const ofOwn =
      <Value>(of: (period: Period) => Value, missing: Value) =>
      ({ fromMs }: Span): Value =>
        own.has(fromMs) ? of(own.get(fromMs)!) : missing;
    return {
      name: clip(name),
      shortName: clip(name),
      color: palette[at]!,
      unit: 'time',
      measure: ofOwn(p95.measure, null),
      isLowerBound: ofOwn(p95.isLowerBound!, false),
    };
  });
}

const rate = counted('iterations/s', 'started', 'teal', ({ started }: LoadPeriod) => started);
const users = level('users', 'users', 'teal', (period: LoadPeriod) => period.users);

/** Returns the rate or the users of a load in about `count` columns. */
export function intensityOf(
  load: LoadReport,
  { fromMs, toMs }: Span,
  count: number,
): readonly (Span & { readonly value: number })[] {
  const shown = load.timeline
    // Users are counted at the end of a second, which misses those who left within it.
    .map((period, at, all) =>
      period.toMs < load.toMs
        ? period
        : { ...period, users: Math.max(Math.sign(period.started), period.users, all[at - 1]?.users ?? 0) },
    )
    .filter((period) => period.toMs > Math.max(fromMs, load.fromMs) && period.fromMs < load.toMs);
  return columnsOf(shown, (toMs - fromMs) / count).map((column) => ({
    fromMs: Math.max(column.fromMs, load.fromMs),
    toMs: Math.min(column.toMs, load.toMs),
    value: valueOver(column, load.users === null ? rate : users) ?? 0,
  }));
}

/** Keeps a short load visible in a long run. */
const minWidth = 4;

function laneOf(load: LoadReport, axis: Span, color: Color): Lane {
  const columns = intensityOf(load, axis, 240).filter(({ value }) => value > 0);
  const most = Math.max(0, ...columns.map(({ value }) => value));
  const x = (ms: number): number => Math.round((1_000 * (ms - axis.fromMs)) / (axis.toMs - axis.fromMs));
  const boxes = columns.map(
    ({ fromMs, toMs, value }) =>
      `M${x(fromMs)} 1000V${Math.round(950 * (1 - value / most))}H${Math.max(x(toMs), x(fromMs) + minWidth)}V1000z`,
  );
  const amount = load.users === null ? ratesText(most) : formatCounted(Math.ceil(most), 'user');
  return { name: clip(load.name), peak: most === 0 ? 'not active' : `up to ${amount}`, color, path: boxes.join('') };
}
