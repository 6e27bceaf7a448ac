import { type ComponentChild, type ComponentChildren, Fragment, h } from 'preact';
import { sumBy } from '../../lib/sum.ts';
import { errorsByCount, type LiveView, meaningsIn, type NodeReport, type RunReport } from '../../load/results.ts';
import { formatCount, formatRunTime } from '../../lib/text/format-number.ts';
import { originOf } from '../connection/follow.ts';
import type { ShownRun } from '../status.ts';
import { assertionTable } from '../../report/tables/requests.ts';
import { type CauseCount, causeTable } from '../../report/tables/live.ts';
import { figure, tableOf, text } from '../../report/tables/table.ts';
import { connectionsText, usageTable } from '../../report/tables/usage.ts';
import { StepTable } from './step-table.ts';
import { TableCard } from './table.ts';
import { onDemand } from '../parts.ts';
import type { DistanceProps } from './distance.ts';

const Distance = onDemand<DistanceProps>('The distances', async () => (await import('./distance.ts')).Distance);

interface Props {
  readonly run: ShownRun;
}

/** All tables of a run. Tables without rows are not drawn. */
export function Tables({ run, lastMs }: Props & { readonly lastMs: number }): ComponentChild {
  const { report } = run;
  return h(
    Fragment,
    null,
    report.verdict.kind !== 'aborted' && h(StepTable, { run, rowsOf: 'steps', lastMs }),
    h(Errors, { run }),
    h(TableCard, { table: assertionTable(report) }),
    report.regions.length > 1 && h(StepTable, { run, rowsOf: 'regions', lastMs }),
    report.regions.length > 1 && h(Distance, { report }),
    h(Usage, { report }),
  );
}

function Errors({ run: { report, progress } }: Props): ComponentChild {
  const { errors, errorReasons = {} } = report.totals;
  const causes = errorsByCount(errors).map(([cause, all]) => ({
    cause,
    all,
    now: progress.recent?.errors[cause] ?? 0,
  }));
  const described = ({ cause }: CauseCount): ComponentChildren => [
    cause,
    h('span', { class: 'muted' }, `: ${meaningsIn(report, cause).join('; ')}`),
    errorReasons[cause] && h('small', null, errorReasons[cause]),
  ];
  const table = causeTable('Cause', causes, progress.recent ? 'Last seconds' : null);
  return h(TableCard<CauseCount>, { table, draw: { name: described } });
}

/** Shows whether the generators limited the load, and is folded unless they did. */
function Usage({ report }: { readonly report: RunReport }): ComponentChild {
  const { connections } = report.totals;
  if (connections === undefined) return null;
  const table = usageTable(report, 'Node', report.run.ended === null);
  return h(
    'details',
    { open: report.verdict.kind === 'generator-limited' },
    h('summary', null, 'What the generators used'),
    h(TableCard, { table: { ...table, note: `Connections: ${connectionsText(connections)}. ${table.note}` } }),
  );
}

interface NodeRow {
  readonly id: string;
  readonly member: LiveView['members'][number] | undefined;
  /** The node sessions that took part in the run: one for each start of the node's process. */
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
  const stateOf = ({ id, member }: NodeRow): string => {
    if (!member?.connected) return member ? 'not connected' : 'not a member';
    return id === view.leaderId ? 'leader' : 'connected';
  };
  // A node counts as running until the end of the run, because it may come back with its measurements.
  const partOf = ({ member, sessions }: NodeRow): string =>
    sessions.at(-1)?.state === 'running' && !member?.connected ? 'missing' : (sessions.at(-1)?.state ?? '-');
  const gapsOf = ({ sessions }: NodeRow): ComponentChildren =>
    sessions.map(
      ({ lost }) =>
        lost && h('small', null, `not measured from ${formatRunTime(lost.fromMs)} to ${formatRunTime(lost.toMs)}`),
    );
  const fired = ({ sessions }: NodeRow): string => formatCount(sumBy(sessions, ({ books }) => books.fired));
  const columns = [
    text<NodeRow>('Node', ({ id }) => id, { id: 'name' }),
    text<NodeRow>('Region', ({ member, sessions }) => member?.region ?? sessions[0]?.region ?? '-'),
    text('State', stateOf, { id: 'state' }),
    ...(view.run === null ? [] : [text('In the run', partOf, { id: 'part' }), figure('Iterations', fired)]),
  ].map((column) => ({ ...column, isUnbroken: true }));
  return h(TableCard<NodeRow>, {
    table: tableOf('Nodes', rows, columns),
    draw: {
      name,
      state: ({ member }, state) => h('span', { class: member?.connected ? 'status good' : 'status bad' }, state),
      part: (row, part) => [part, gapsOf(row)],
    },
  });
}
