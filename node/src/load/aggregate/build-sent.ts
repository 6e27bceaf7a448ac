import { mapSteps, type ReportInput } from './report-input.ts';
import { extraCount } from '../measure/extras.ts';
import { countsOf, type Measurements, type StepMeasurements } from '../measure/measurements.ts';
import { distinctCount, maxDistinct, sentCount, sentValues } from '../measure/sent.ts';
import type { Plan } from '../plan/plan.ts';
import type { RunReport, StepReport } from '../result/schema/report.ts';
import type { DistinctCount } from '../result/schema/sent-shapes.ts';
import { type RowSource, rowSourcesOf } from '../schedule/row-sources.ts';

/** Adds the figures of what was really sent, if the run has recorded them. */
export function withSent(
  report: RunReport,
  whole: Measurements,
  { observedPlan: plan, settled }: ReportInput,
): RunReport {
  if (plan === undefined) return report;
  const measured = whole.scenarios.flatMap(({ steps }) => steps);
  const scenarios = mapSteps(report.scenarios, (step, position) => ({
    ...step,
    ...figuresOf(measured[position]!),
    ...(settled && !hasBegun(step, measured[position]!) && { neverRan: true }),
  }));
  const data = dataUsesOf(plan, whole).map(({ name, source, rows, iterations }) => ({
    name,
    scenarios: source.scenarios.map((at) => plan.scenarios[at]!.name),
    rows: source.rowCount,
    usedRows: shownCount(rows),
    iterations,
  }));
  return { ...report, scenarios, ...(data.length > 0 && { data }) };
}

const hasBegun = (
  { requests, failed, duringLoad, resources }: StepReport,
  { sent, waiting }: StepMeasurements,
): boolean =>
  resources !== undefined ||
  requests + failed + waiting + (duringLoad?.begun ?? 0) + distinctCount(sent, 'requests') > 0;

const shownCount = (count: number, isIncomplete = false): DistinctCount =>
  count > maxDistinct || isIncomplete
    ? { count: Math.min(Math.max(1, count), maxDistinct), isLowerBound: true }
    : { count };

function figuresOf(step: StepMeasurements): Partial<StepReport> {
  const { sent } = step;
  const distinctRequests = shownCount(distinctCount(sent, 'requests'), sentCount(sent, 'uncompared') > 0);
  const cuts = {
    lists: sentCount(sent, 'cutLists'),
    bodies: sentCount(sent, 'cutBodies'),
    pages: sentCount(sent, 'cutPages'),
    messages: extraCount(step, 'messagesDropped'),
    events: extraCount(step, 'eventsDropped'),
    serverTimings: extraCount(step, 'timingsLeftOut'),
  };
  const cutOff = countsOf(Object.keys(cuts) as (keyof typeof cuts)[], (name) => cuts[name]);
  return {
    ...(distinctRequests.count > 0 && { distinctRequests }),
    ...countsOf(['redirectedToGet'], (name) => sentCount(sent, name)),
    ...(Object.keys(cutOff).length > 0 && { cutOff }),
  };
}

/** How a data set or a `dataFile` was used. */
export interface DataUse {
  readonly name: string;
  readonly source: RowSource;
  readonly isSet: boolean;
  readonly variables: readonly string[];
  /** The iterations that read a row, and the `distinctCount` of their rows and their users. */
  readonly iterations: number;
  readonly rows: number;
  readonly users: number;
}

export function dataUsesOf(plan: Plan, whole: Measurements): readonly DataUse[] {
  const { files, sets } = rowSourcesOf(plan);
  // Scenarios that share the unique rows of a file have the id of the first of them.
  return [...files, ...sets].flatMap((source, id) => {
    if (source?.id !== id) return [];
    const set = plan.sets?.[id - files.length];
    const table = plan.tables![(set ?? plan.scenarios[id]!.data!).table]!;
    const sent = source.scenarios
      .flatMap((at) => whole.scenarios[at]!.steps[0]?.sent ?? [])
      .reduce((sum, each) => sentValues.add(sum, each), sentValues.create());
    return {
      name: (set ?? table).name,
      source,
      isSet: set !== undefined,
      variables: table.columns.map((column) => (set ? `${set.name}.${column}` : column)),
      iterations: sentCount(sent, `reads${id}`),
      rows: distinctCount(sent, `rows${id}`),
      users: distinctCount(sent, `users${id}`),
    };
  });
}
