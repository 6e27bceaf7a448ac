import { type ComponentChild, type ComponentChildren, h } from 'preact';
import type { ErrorCategory } from '../../load/measure/measurements.ts';
import type { LiveView } from '../../load/result/progress.ts';
import type { NodeReport, Percentiles, Period } from '../../load/result/schema/report.ts';
import { formatCount, formatRate, formatRunTime } from '../../lib/text/format-number.ts';
import { meaningsIn } from '../../load/judge/findings/errors.ts';
import { silentSteps } from '../../report/content/silent-steps.ts';
import { failedShare, formatTime } from '../../load/result/times.ts';
import { connectionsText, usageColumns, usageNote } from '../../report/content/usage-text.ts';
import { perSecond } from '../charts/series.ts';
import { originOf } from '../connection/follow.ts';
import type { ShownRun } from '../status.ts';
import { type Column, Table, useIsNarrow } from './table.ts';

/** The requests of a step or a region. */
interface Requests {
  readonly name: ComponentChildren;
  readonly requests: number;
  readonly failed: number;
  readonly notBuilt?: number;
  readonly response: Percentiles;
  readonly recent: Period | null;
  readonly isSilent?: boolean;
}

const failures = (counts: Pick<Period, 'failed' | 'requests' | 'notBuilt'>): ComponentChildren =>
  counts.failed === 0 ? '0' : h('span', { class: 'bad' }, `${formatCount(counts.failed)} (${failedShare(counts)})`);

interface RequestsProps {
  readonly title: string;
  readonly name: string;
  readonly rows: readonly Requests[];
  readonly run: ShownRun;
}

function RequestsTable({ title, name, rows, run: { progress } }: RequestsProps): ComponentChild {
  const isNarrow = useIsNarrow();
  const now = (heading: string, cell: (recent: Period, row: Requests) => ComponentChildren): Column<Requests> => ({
    name: heading,
    group: 'Last seconds',
    cell: (row) => (row.recent === null ? '-' : cell(row.recent, row)),
  });
  const recent = [
    now('Requests/s', (period) => formatRate(perSecond(period.requests, period))),
    now('Waiting', ({ waiting }, { isSilent }) =>
      isSilent ? h('strong', { class: 'bad' }, `${formatCount(waiting)}, no response`) : formatCount(waiting),
    ),
    now('Failed', failures),
    now('p99', ({ response }) => formatTime(response, 'p99')),
  ];
  const whole: Column<Requests>[] = [
    { name: 'Requests', cell: ({ requests }) => formatCount(requests) },
    { name: 'Failed', cell: failures },
    ...(['p50', 'p95', 'p99', 'max'] as const).map((time) => ({
      name: time,
      cell: ({ response }: Requests) => formatTime(response, time),
    })),
  ];
  // On a phone, the columns that matter most come first, where they need no scrolling.
  const isKey = (column: Column<Requests>): number => Number(['Failed', 'p95'].includes(column.name));
  if (isNarrow) whole.sort((one, other) => isKey(other) - isKey(one));
  const groups = progress.recent ? [recent, whole.map((column) => ({ ...column, group: 'Whole run' }))] : [whole];
  const figures = (isNarrow ? groups.toReversed() : groups).flat();
  return h(Table<Requests>, {
    title,
    rows,
    columns: [{ name, isText: true, cell: (row) => h('div', { class: 'name' }, row.name) }, ...figures],
  });
}

export function Steps({ run }: { readonly run: ShownRun }): ComponentChild {
  const { scenarios } = run.report;
  const silent = new Set(silentSteps(run).map(({ name }) => name));
  const rows = scenarios.flatMap((scenario, scenarioAt) =>
    scenario.steps.map((step, stepAt) => ({
      ...step,
      name: [scenarios.length > 1 && h('span', { class: 'muted' }, `${scenario.name} / `), step.name],
      recent: run.recentSteps[scenarioAt]?.[stepAt] ?? null,
      isSilent: silent.has(scenarios.length > 1 ? `${scenario.name}: ${step.name}` : step.name),
    })),
  );
  return h(RequestsTable, { title: 'Steps', name: 'Step', rows, run });
}

/** Shown only if there are several regions. */
export function Regions({ run }: { readonly run: ShownRun }): ComponentChild {
  const rows = run.report.regions.flatMap(({ region, totals }, at) =>
    totals ? [{ ...totals, name: region, failed: totals.failedRequests, recent: run.recentRegions[at] ?? null }] : [],
  );
  return rows.length < 2 ? null : h(RequestsTable, { title: 'Regions', name: 'Region', rows, run });
}

export function Errors({ run: { report, progress } }: { readonly run: ShownRun }): ComponentChild {
  type Row = [cause: ErrorCategory, count: number];
  const { errors, errorReasons } = report.totals;
  const rows = (Object.entries(errors) as Row[]).sort(([, one], [, other]) => other - one);
  if (rows.length === 0) return null;
  const described = ([cause]: Row): ComponentChildren => {
    const reason = errorReasons?.[cause];
    const meaning = h('span', { class: 'muted' }, `: ${meaningsIn(report)[cause]}`);
    return h('div', { class: 'name' }, cause, meaning, reason && h('small', null, reason));
  };
  const { recent } = progress;
  const columns: Column<Row>[] = [
    { name: 'Cause', isText: true, cell: described },
    ...(recent ? [{ name: 'Last seconds', cell: ([cause]: Row) => formatCount(recent.errors[cause] ?? 0) }] : []),
    { name: 'Whole run', cell: ([, count]) => formatCount(count) },
  ];
  return h(Table<Row>, { title: 'Errors by cause', rows, columns });
}

/** Shows whether the generators were the limit. Older nodes do not report that. */
export function Usage({ run: { report } }: { readonly run: ShownRun }): ComponentChild {
  const { connections } = report.totals;
  if (connections === undefined) return null;
  const rows = report.nodes.filter(({ usage }) => usage !== undefined);
  const column = (name: keyof typeof usageColumns, period: 'usage' | 'recentUsage'): Column<NodeReport> => ({
    name,
    cell: ({ [period]: usage }) => (usage === undefined ? '-' : usageColumns[name](usage)),
  });
  const whole = (Object.keys(usageColumns) as (keyof typeof usageColumns)[]).map((name) => column(name, 'usage'));
  const recent = (['Processor', 'Loop delay', 'Most open'] as const).map((name) => column(name, 'recentUsage'));
  const figures =
    report.run.ended === null
      ? [
          ...recent.map((each) => ({ ...each, group: 'Last second' })),
          ...whole.map((each) => ({ ...each, group: 'Whole run' })),
        ]
      : whole;
  return h(Table<NodeReport>, {
    title: 'Usage',
    rows,
    columns: [{ name: 'Node', isText: true, cell: ({ node }) => node }, ...figures],
    note: `Connections: ${connectionsText(connections)}. ${usageNote}`,
  });
}

interface NodeRow {
  readonly id: string;
  readonly member: LiveView['members'][number] | undefined;
  /** One for each time that the node's process took part in the run. */
  readonly sessions: readonly NodeReport[];
}

/** The members of the cluster, and the nodes of the run that have left it. */
export function Nodes({ view }: { readonly view: LiveView }): ComponentChild {
  if (view.isStandalone) return null;
  const reports = view.run?.report.nodes ?? [];
  const ids = new Set([...view.members.map(({ id }) => id), ...reports.map(({ node }) => node)]);
  const rows = [...ids].sort().map((id) => ({
    id,
    member: view.members.find((member) => member.id === id),
    sessions: reports.filter(({ node }) => node === id),
  }));
  const name = ({ id, member }: NodeRow): ComponentChildren => {
    const href = member?.connected && originOf(member);
    return href ? h('a', { href }, id) : [id, id === view.nodeId && h('span', { class: 'muted' }, ' (this page)')];
  };
  const state = ({ id, member }: NodeRow): ComponentChildren => {
    if (!member?.connected) return h('span', { class: 'status bad' }, member ? 'not connected' : 'no member');
    return h('span', { class: 'status good' }, id === view.leaderId ? 'leader' : 'connected');
  };
  const part = ({ member, sessions }: NodeRow): ComponentChildren => [
    // A node counts as running until the end of the run, because it may come back with its measurements.
    sessions.at(-1)?.state === 'running' && !member?.connected ? 'missing' : (sessions.at(-1)?.state ?? '-'),
    sessions.map(
      ({ lost }) =>
        lost && h('small', null, `not measured from ${formatRunTime(lost.fromMs)} to ${formatRunTime(lost.toMs)}`),
    ),
  ];
  const ofRun: Column<NodeRow>[] = [
    { name: 'In the run', isText: true, cell: part },
    {
      name: 'Iterations',
      cell: ({ sessions }) => formatCount(sessions.reduce((sum, { books }) => sum + books.fired, 0)),
    },
  ];
  const columns: Column<NodeRow>[] = [
    { name: 'Node', isText: true, cell: name },
    { name: 'Region', isText: true, cell: ({ member, sessions }) => member?.region ?? sessions[0]?.region ?? '-' },
    { name: 'State', isText: true, cell: state },
    ...(view.run === null ? [] : ofRun),
  ];
  return h(Table<NodeRow>, { title: 'Nodes', rows, columns });
}
