import { sumBy } from '../../lib/sum.ts';
import { formatCount, formatRate } from '../../lib/text/format-number.ts';
import { type NamedStep, stepsOf } from '../../load/figures/steps.ts';
import type { TimeName, Times } from '../../load/figures/times.ts';
import { errorsByCount } from '../../load/figures/errors.ts';
import type { ErrorCategory } from '../../load/measure/measurements.ts';
import type { LiveRun } from '../../load/result/progress.ts';
import type { Period } from '../../load/result/schema/report.ts';
import { perSecond } from '../series.ts';
import { type Counts, failedColumn, failedShareColumn, requestsColumn, roundTripColumns } from './requests.ts';
import {
  type Column,
  columnsOfPart,
  figure,
  inGroup,
  type Table,
  tableOf,
  text,
  timeValue,
  titleColumn,
} from './table.ts';
import { compactTime, formatTime } from '../content/figures.ts';

/** The tables that put the last seconds beside the whole run, for the live page and the terminal view. */

type Timed = Counts & { readonly response: Times | null };

/** The requests of a step or a region. */
export interface LiveRow extends Timed {
  readonly title: string;
  readonly roundTripMs?: number | undefined;
  /** Null if nothing was measured in the last seconds. */
  readonly recent: Period | null;
}

/**
 * Lists the steps of all scenarios. A title includes the name of the scenario if it differs and the plan has several.
 */
export function liveSteps({ report, recentSteps }: Pick<LiveRun, 'report' | 'recentSteps'>): readonly LiveStep[] {
  return report.scenarios.flatMap(({ name: scenario, steps }, at) =>
    steps.map((step, index) => ({
      ...step,
      scenario,
      title: report.scenarios.length > 1 && scenario !== step.name ? `${scenario}: ${step.name}` : step.name,
      recent: recentSteps[at]?.[index] ?? null,
    })),
  );
}

export type LiveStep = NamedStep & LiveRow;

const rateOf = (period: Period): string => formatRate(perSecond(period.requests, period));
const waitingColumn = figure<Period>('Waiting', ({ waiting }) => formatCount(waiting), {
  id: 'waiting',
  value: ({ waiting }) => waiting,
});

const times = (names: readonly TimeName[], format: typeof compactTime): readonly Column<Timed>[] =>
  names.map((name) =>
    figure(name, ({ response }) => format(response ?? undefined, name), {
      value: ({ response }) => timeValue(response, name),
    }),
  );

const recently = (columns: readonly Column<Period>[]): readonly Column<LiveRow>[] =>
  columnsOfPart(({ recent }: LiveRow) => recent, columns);

/** Returns the page's table of steps or regions. Without `isLive`, it shows only the whole run. */
export function liveRequestTable<Item extends LiveRow>(
  heading: string,
  rows: readonly Item[],
  isLive: boolean,
): Table<Item> {
  const rate = figure('Requests/s', rateOf, { value: (period) => perSecond(period.requests, period) });
  const recent = recently([rate, waitingColumn, failedColumn, ...times(['p99'], formatTime)]);
  const whole: readonly Column<LiveRow>[] = [
    requestsColumn,
    failedColumn,
    ...roundTripColumns(rows),
    ...times(['p50', 'p95', 'p99', 'max'], formatTime),
  ];
  const figures = isLive ? [...inGroup('Last seconds', recent), ...inGroup('Whole run', whole)] : whole;
  return tableOf<Item>(`${heading}s`, rows, [titleColumn(heading), ...figures]);
}

/** Returns the terminal view's table of steps. A narrow terminal shows only the last seconds. */
export function compactStepTable(steps: readonly LiveRow[]): Table<LiveRow> {
  const percentiles = times(['p50', 'p99'], compactTime);
  const whole = [{ ...requestsColumn, title: '   whole run' }, failedShareColumn, ...percentiles];
  return tableOf('Steps', steps, [
    titleColumn('Steps'),
    ...recently([figure('Now', (period) => `${rateOf(period)}/s`), waitingColumn, failedShareColumn, ...percentiles]),
    ...whole.map((column) => ({ ...column, tone: () => null, minWidth: 100 })),
  ]);
}

/** How many requests failed with one cause, in the last seconds (`now`) and in the whole run (`all`). */
export interface CauseCount {
  readonly cause: ErrorCategory;
  readonly now: number;
  readonly all: number;
  /** One example of what went wrong. */
  readonly reason: string | undefined;
}

/**
 * Counts the failures of all steps by cause, the most frequent first. This includes the steps that the totals leave
 * out, such as the resources of pages. `recent` has the totals of the last seconds.
 */
export function liveCauses(
  recent: Period | undefined,
  live: Pick<LiveRun, 'report' | 'recentSteps'> | null,
): readonly CauseCount[] {
  const steps = live === null ? [] : stepsOf(live.report);
  const outsideTotals = <Row>(rows: readonly Row[] = []): readonly Row[] =>
    rows.filter((_, at) => steps[at]?.measured === false);
  const ofRun = [live?.report.totals, ...outsideTotals(steps)];
  const ofLastSeconds = [recent, ...outsideTotals(live?.recentSteps.flat())];
  const causes = [...ofRun, ...ofLastSeconds].flatMap((part) =>
    errorsByCount(part?.errors ?? {}).map(([cause]) => cause),
  );
  const counts = [...new Set(causes)].map((cause) => {
    const now = sumBy(ofLastSeconds, (part) => part?.errors[cause] ?? 0);
    const reported = sumBy(ofRun, (part) => part?.errors[cause] ?? 0);
    const [reason] = ofRun.flatMap((part) => part?.errorReasons?.[cause] ?? []);
    // The report may be slightly older than the live figures, and so lack the newest errors.
    return { cause, now, all: Math.max(now, reported), reason };
  });
  return counts.sort((one, other) => other.all - one.all);
}

/** `nowTitle` heads the column of the last seconds. Null omits that column. */
export function causeTable(heading: string, causes: readonly CauseCount[], nowTitle: string | null): Table<CauseCount> {
  return tableOf('Errors by cause', causes, [
    text(heading, ({ cause }) => cause, { id: 'name' }),
    ...(nowTitle === null ? [] : [figure(nowTitle, ({ now }: CauseCount) => formatCount(now))]),
    figure('Whole run', ({ all }) => formatCount(all)),
  ]);
}
