import { capitalized, formatCount } from '../../lib/text/format-number.ts';
import type { NamedStep } from '../../load/figures/steps.ts';
import type { Times } from '../../load/figures/times.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { type PhaseRow, phaseRows } from '../content/phases.ts';
import { kindsIn } from '../kinds/kinds.ts';
import { assertionTable } from './requests.ts';
import { exampleTable, slowestTable } from './details.ts';
import { errorTable, scenarioTable } from './run.ts';
import type { StepRow } from './steps.ts';
import { figure, type Table, tableOf, text, timeColumns, withoutColumn } from './table.ts';
import { metricTable } from './metrics.ts';
import { differingOutcomes, statusesText } from '../content/figures.ts';

/** What a row of the table of steps shows when it is opened, apart from its charts. */
export interface RowDetails {
  /** Such as "Status codes: 200 × 1,204". */
  readonly lines: readonly string[];
  readonly phases: PhaseRow | undefined;
  /** Each has at least one row. */
  readonly tables: readonly Table[];
}

export function detailsOf(row: StepRow, report: RunReport): RowDetails {
  const { step, kind } = row;
  const [first, ...otherScenarios] = report.scenarios;
  // A single scenario has no row of its own, so the last row shows its iterations.
  const showsIterations = otherScenarios.length === 0 && (kind === 'total' || (step && first!.steps.length === 1));
  const tables = [
    metricTable(step ?? (kind === 'region' ? report.regions[row.position!]! : {})),
    ...(step ? tablesOfStep(step, report) : []),
    ...(kind === 'total' ? [slowestTable(report)] : []),
    timeTable(row, kind === 'total' ? report.totals : step),
    ...(showsIterations ? [scenarioTable(report)] : []),
  ];
  return {
    lines: step ? linesOf(step) : [],
    phases: phaseRows([step ?? row])[0],
    tables: tables.filter(({ rows }) => rows.length > 0),
  };
}

function linesOf(step: NamedStep): readonly string[] {
  const statuses = statusesText(step.statuses);
  const ofKinds = kindsIn(step).flatMap(({ table, lines }) => (table ? [] : lines(step)));
  return [...(statuses === '' ? [] : [`Status codes: ${statuses}`]), ...ofKinds.map(capitalized)];
}

function tablesOfStep(step: NamedStep, report: RunReport): readonly Table[] {
  // A step that counts in no total still shows its own slowest requests.
  const [{ measured: _, ...scenario }, { measured: _own, ...own }] = [report.scenarios[0]!, step];
  const alone = { ...report, scenarios: [{ ...scenario, steps: [own] }] };
  return [
    ...kindsIn(step).flatMap(({ table }) => table?.([{ ...step, title: step.name }]) ?? []),
    errorTable(alone),
    assertionTable(alone),
    exampleTable(alone),
    { ...slowestTable(alone), note: null },
  ].map((table) => withoutColumn(table, 'step'));
}

/** Splits the response time by outcome where that matters, and into the service time and the delay before it. */
function timeTable(row: StepRow, parts: Pick<NamedStep, 'service' | 'lateness'> | undefined): Table {
  type Entry = readonly [title: string, times: Times];
  const outcomes = differingOutcomes(row).map(([outcome, times]): Entry => [`${row.name}: ${outcome}`, times]);
  const split = parts?.service.count ? { 'Service time': parts.service, 'Sent late by': parts.lateness } : {};
  return tableOf<Entry>(
    'Response time in detail',
    [...outcomes, ...Object.entries<Times>(split)],
    [
      text('Time', ([title]) => title),
      figure('Requests', ([, { count }]) => formatCount(count)),
      ...timeColumns(([, times]: Entry) => times),
    ],
    row.kind === 'total'
      ? 'Response time starts at the planned start of a request, so it includes any delay in sending. Service time starts when the request is sent.'
      : null,
  );
}
