import { type ComponentChild, type ComponentChildren, Fragment, h } from 'preact';
import type { LiveView } from '../../load/result/progress.ts';
import type { NodeReport } from '../../load/result/schema/report.ts';
import { formatCount, formatRunTime } from '../../lib/text/format-number.ts';
import { errorsByCount, meaningsIn } from '../../load/judge/findings/errors.ts';
import { silentSteps } from '../../report/content/silent-steps.ts';
import { originOf } from '../connection/follow.ts';
import type { ShownRun } from '../status.ts';
import { phaseNames, type PhaseRow, phaseRowsOf, phaseSegments, phasesIn } from '../../report/content/phases.ts';
import { featureTables } from '../../report/kinds/kinds.ts';
import { phaseColors } from '../../report/series-colors.ts';
import { assertionTable, exampleTable, phaseTable, slowestTable } from '../../report/tables/details.ts';
import { type CauseCount, causeTable, liveRequestTable, type LiveStep, liveSteps } from '../../report/tables/live.ts';
import { outcomeTable, statusTable } from '../../report/tables/requests.ts';
import { figure, type Table, tableOf, text } from '../../report/tables/table.ts';
import { connectionsText, usageTable } from '../../report/tables/usage.ts';
import { Key } from '../charts/chart.ts';
import { TableCard } from './table.ts';

interface Props {
  readonly run: ShownRun;
}

const card = (table: Table): ComponentChild => h(TableCard, { key: table.title, table });

/** All tables of a run. Tables without rows are not drawn. */
export function Tables({ run }: Props): ComponentChild {
  const { report } = run;
  return h(
    Fragment,
    null,
    report.verdict.kind !== 'aborted' && h(Steps, { run }),
    featureTables(report).map(card),
    card(outcomeTable(report)),
    h(Phases, { run }),
    h(Errors, { run }),
    h('div', { class: 'halves' }, card(statusTable(report)), card(assertionTable(report))),
    card(exampleTable(report)),
    card(slowestTable(report)),
    h(Regions, { run }),
    h(Usage, { run }),
  );
}

function Steps({ run }: Props): ComponentChild {
  const hasScenarios = run.report.scenarios.length > 1;
  const silent = new Map(silentSteps(run).map(({ name, awaited }) => [name, awaited]));
  return h(TableCard<LiveStep>, {
    table: liveRequestTable('Step', liveSteps(run), run.progress.recent !== undefined),
    draw: {
      Step: ({ scenario, name }) => [hasScenarios && h('span', { class: 'muted' }, `${scenario} / `), name],
      Waiting: ({ title }, count) =>
        silent.has(title) ? h('strong', { class: 'bad' }, `${count}, no ${silent.get(title)}`) : count,
    },
  });
}

function Regions({ run: { report, progress, recentRegions } }: Props): ComponentChild {
  const rows = report.regions.flatMap(({ region, totals }, at) =>
    totals ? [{ ...totals, title: region, failed: totals.failedRequests, recent: recentRegions[at] ?? null }] : [],
  );
  return rows.length < 2 ? null : card(liveRequestTable('Region', rows, progress.recent !== undefined));
}

/** A stacked bar for each step and region, all on the same scale. */
function Phases({ run: { report } }: Props): ComponentChild {
  const rows = phaseRowsOf(report);
  const longestMs = Math.max(...rows.map(({ totalMs }) => totalMs));
  const bar = (row: PhaseRow): ComponentChild =>
    h(
      'svg',
      { class: 'phases', 'aria-hidden': true },
      phaseSegments(row, longestMs).map(({ phase, x, width, text }) =>
        h('rect', { x, width, height: '100%', fill: `var(--${phaseColors[phase]})` }, h('title', null, text)),
      ),
    );
  const legend = phasesIn(rows).map((phase) => h(Key, { name: phaseNames[phase], color: phaseColors[phase] }));
  return h(TableCard<PhaseRow>, { table: phaseTable(rows, true), draw: { Phases: bar }, legend });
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
  return h(TableCard<CauseCount>, { table, draw: { Cause: described } });
}

/** Shows whether the generators limited the load. Older nodes do not report their usage. */
function Usage({ run: { report } }: Props): ComponentChild {
  const { connections } = report.totals;
  if (connections === undefined) return null;
  const table = usageTable(report, 'Node', report.run.ended === null);
  return card({ ...table, note: `Connections: ${connectionsText(connections)}. ${table.note}` });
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
  const fired = ({ sessions }: NodeRow): string =>
    formatCount(sessions.reduce((sum, { books }) => sum + books.fired, 0));
  const columns = [
    text<NodeRow>('Node', ({ id }) => id),
    text<NodeRow>('Region', ({ member, sessions }) => member?.region ?? sessions[0]?.region ?? '-'),
    text('State', stateOf),
    ...(view.run === null ? [] : [text('In the run', partOf), figure('Iterations', fired)]),
  ].map((column) => ({ ...column, isUnbroken: true }));
  return h(TableCard<NodeRow>, {
    table: tableOf('Nodes', rows, columns),
    draw: {
      Node: name,
      State: ({ member }, state) => h('span', { class: member?.connected ? 'status good' : 'status bad' }, state),
      'In the run': (row, part) => [part, gapsOf(row)],
    },
  });
}
