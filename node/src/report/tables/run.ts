import { clockTime, formatCount, formatMs, formatRunTime } from '../../lib/text/format-number.ts';
import { stepsOf } from '../../load/figures/steps.ts';
import { explainErrors } from '../../load/figures/errors.ts';
import { caveatOf, describeActual, isFlattered, listedThresholds, outcomeOf } from '../../load/figures/thresholds.ts';
import { lostTimeText } from '../../load/figures/run.ts';
import { lossCounters } from '../../load/measure/counters.ts';
import type { NodeReport, RunReport, ScenarioReport, StepReport } from '../../load/result/schema/report.ts';
import type { Moment } from '../content/story.ts';
import { badIfFailed, type Column, figure, type Table, tableOf, text, timeColumns, stepColumn } from './table.ts';
import { loadAccountingTable } from './loads.ts';

/** The tables about the run as a whole. */

export const scenarioTable = ({ scenarios }: RunReport): Table =>
  tableOf('Duration of iterations', scenarios, [
    text('Scenario', ({ name }) => name),
    figure('Succeeded', ({ succeeded }) => formatCount(succeeded)),
    figure('Failed', ({ failed }) => formatCount(failed), { tone: badIfFailed }),
    ...timeColumns(({ duration }: ScenarioReport) => duration),
  ]);

/** Lists the failed thresholds first. */
export function thresholdTable(report: RunReport): Table {
  const failedFirst = listedThresholds(report).toSorted(
    (a, b) => Number(b.passed === false) - Number(a.passed === false),
  );
  return tableOf('Thresholds', failedFirst, [
    text('Outcome', (each) => outcomeOf(each) + (each.stoppedRun === true ? ', stopped the run' : ''), {
      tone: (each) => (isFlattered(each) ? 'warning' : each.passed === false ? 'bad' : null),
    }),
    text('Threshold', (each) => [each.text, caveatOf(each)].filter((part) => part !== null).join(', ')),
    figure('Measured', describeActual),
  ]);
}

export const storyTable = (moments: readonly Moment[]): Table =>
  tableOf('Events', moments, [
    ...(moments.some(({ mark }) => mark !== null)
      ? [figure<Moment>('In charts', ({ mark }) => String(mark ?? ''))]
      : []),
    figure('Time', ({ atMs }) => clockTime(atMs)),
    text('What happened', (moment) => moment.text),
  ]);

/** Returns a row for each step and cause, the most frequent first. */
export function errorTable(report: RunReport): Table {
  const problems = stepsOf(report)
    .flatMap((step) => problemsOf(step).map((problem) => ({ title: step.title, ...problem })))
    .sort((a, b) => b.count - a.count);
  return tableOf('Errors', problems, [
    text('Cause', ({ cause }) => cause),
    stepColumn,
    figure('Count', ({ count }) => formatCount(count)),
    text('Meaning', ({ meaning }) => meaning),
  ]);
}

type Problem = Readonly<{ cause: string; count: number; meaning: string }>;

/** Lists the errors of a step, and its losses, such as a missing value, which often explain errors in later steps. */
export function problemsOf(step: StepReport): readonly Problem[] {
  const errors = explainErrors([step]).map((error) => ({ ...error, meaning: error.text }));
  const losses = lossCounters.map(({ name, what, meaning, brief = meaning }) => ({
    cause: what,
    count: step[name],
    meaning: brief,
  }));
  return [...errors, ...losses].filter(({ count }) => count > 0);
}

const countColumn = (title: string, name: 'fired' | 'failed' | 'dropped' | 'notFired'): Column<NodeReport> =>
  figure(title, ({ books }) => formatCount(books[name]));

const stateOf = ({ state, lost }: NodeReport): string => (lost === null ? state : `${state}: ${lostTimeText(lost)}`);

export const nodeColumns = {
  node: text('Node', ({ node }) => node),
  region: text('Region', ({ region }) => region),
  state: text('State', stateOf, { tone: ({ state }) => (state === 'lost' ? 'bad' : null) }),
  measured: figure('Measured', ({ countedMs }) => formatRunTime(countedMs)),
  late: figure('Start delay', ({ startedLateMs: ms }) => (ms === null ? '-' : formatMs(Math.max(0, ms)))),
  fired: countColumn('Started', 'fired'),
  failed: countColumn('Failed', 'failed'),
  dropped: countColumn('Dropped', 'dropped'),
  notFired: countColumn('Not started', 'notFired'),
} as const satisfies Record<string, Column<NodeReport>>;

/** Lists the lost nodes first. */
export function nodeTable({ nodes }: RunReport): Table {
  const lostFirst = nodes.toSorted((a, b) => Number(b.state === 'lost') - Number(a.state === 'lost'));
  return tableOf('Nodes', lostFirst, Object.values(nodeColumns));
}

/** Accounts for every iteration. A closed model plans no iterations, so its table starts with "Started". */
export function accountingTable({ books, loads = [] }: RunReport): Table {
  if (loads.length > 1) return loadAccountingTable(loads);
  type Count = readonly [name: string, count: number, meaning: string];
  const planned: readonly Count[] = [
    ['Planned', books.planned ?? 0, 'started + dropped + not started + lost'],
    ['Dropped', books.dropped, 'skipped, because too many were in flight or a generator could not keep up'],
    [
      'Not started',
      books.notFired,
      'could not start on time, for example because a machine was paused or the cluster had no majority',
    ],
    ['Lost', books.lost, 'lost with a node or a generator'],
  ];
  const counts: Count[] = [
    ...(books.planned === null ? [] : planned),
    ['Started', books.fired, 'succeeded + failed + unanswered'],
    ['Succeeded', books.answered, 'all steps succeeded'],
    ['Failed', books.failed, 'a step failed'],
    ['Unanswered', books.unanswered, 'still in flight at the last measurement'],
  ];
  if (books.cutShort)
    counts.push([
      'Cut short',
      books.cutShort,
      'part of unanswered: still making progress, but stopped, or longer than config.gracefulStop',
    ]);
  return tableOf('Accounting', counts, [
    text('Iterations', ([name]) => name),
    figure('Count', ([, count]) => formatCount(count)),
    text('Meaning', ([, , meaning]) => meaning),
  ]);
}
