import { shownSplits } from '../../load/figures/split-rows.ts';
import { type ComponentChild, type ComponentChildren, h } from 'preact';
import { useState } from 'preact/hooks';
import { sumBy } from '../../lib/sum.ts';
import { meaningsIn } from '../../load/figures/errors.ts';
import { lostTimeText } from '../../load/figures/run.ts';
import type { LiveView } from '../../load/result/progress.ts';
import type { NodeReport, RunReport } from '../../load/result/schema/report.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import { originOf } from '../connection/follow.ts';
import type { ShownRun } from '../status.ts';
import { type CauseCount, causeTable, liveCauses } from '../../report/tables/live.ts';
import { figure, tableOf, text } from '../../report/tables/table.ts';
import { connectionsText, usageTable } from '../../report/tables/usage.ts';
import { gaugeTables } from '../../report/tables/gauges.ts';
import { gaugedStages, stageGaugeTitle, stageTable } from '../../report/tables/stages.ts';
import { splitTable } from '../../report/tables/splits.ts';
import { StepTable } from './step-table.ts';
import { TableCard } from './table.ts';
import { card, onDemand } from '../parts.ts';
import type { DistanceProps } from './distance.ts';
import { arrange, type Content } from '../../report/sections.ts';
import type { ChartsProps } from '../charts/charts.ts';
import { Figures, Thresholds, Verdict } from './summary.ts';
import type { ExplanationsProps } from './explanations.ts';

/** The verdict and the tables need not wait for the code of the charts. */
const Charts = onDemand<ChartsProps>('The charts', async () => (await import('../charts/charts.ts')).Charts);

const Picture = onDemand<ChartsProps>('The chart', async () => (await import('../charts/picture.ts')).RunPicture);

const Distance = onDemand<DistanceProps>('The distances', async () => (await import('./distance.ts')).Distance);

const Explanations = onDemand<ExplanationsProps>(
  'The loads and metrics',
  async () => (await import('./explanations.ts')).Explanations,
);

const ranges = [
  ['Whole run', Infinity],
  ['Last 10 minutes', 600_000],
  ['Last minute', 60_000],
] as const;

/** The page draws its tables again every second. */
const maxGaugedStages = 24;

/** The verdict, figures, charts and tables of a run. */
export function Measurements({ run, isStale }: { readonly run: ShownRun; readonly isStale: boolean }): ComponentChild {
  const { report } = run;
  const [lastMs, setLastMs] = useState(Infinity);
  const offered = ranges.filter(([, ms]) => ms === Infinity || ms < report.run.durationMs);
  const choices = offered.map(([name, ms]) =>
    h('button', { 'aria-pressed': ms === lastMs, onClick: () => setLastMs(ms) }, name),
  );
  const range = h('div', { class: 'ranges', role: 'group', 'aria-label': 'Time in the charts' }, choices);
  return arrange('live', report, draw, {
    verdict: h(Verdict, { report }),
    picture: [h(Picture, { report, lastMs }), choices.length > 1 && range],
    figures: h(Figures, { run, isStale }),
    thresholds: h(Thresholds, { report }),
    metrics: (report.loads ?? report.metrics ?? report.thresholds) && h(Explanations, { run, lastMs }),
    charts: h(Charts, { report, lastMs }),
    steps: h(StepTable, { run, rowsOf: 'steps', lastMs }),
    splits: shownSplits(report).map(splitTable).map(draw),
    stages: [stageTable(report), ...gaugeTables(stageGaugeTitle, gaugedStages(report, maxGaugedStages))].map(draw),
    errors: h(Errors, { run }),
    regions: report.regions.length > 1 && h(StepTable, { run, rowsOf: 'regions', lastMs }),
    distance: report.regions.length > 1 && h(Distance, { report }),
    usage: h(Usage, { report }),
  });
}

function draw(content: Content): ComponentChild {
  if ('rows' in content) return h(TableCard, { table: content });
  const items = content.items.map((item) => h('li', null, item));
  return items.length > 0 && card(content.title, h('ul', { class: 'list', tabindex: 0 }, items));
}

function Errors({ run }: { readonly run: ShownRun }): ComponentChild {
  const { report, progress } = run;
  const described = ({ cause, reason }: CauseCount): ComponentChildren => [
    cause,
    h('span', { class: 'muted' }, `: ${meaningsIn(report, cause).join('; ')}`),
    reason && h('small', null, reason),
  ];
  const table = causeTable('Cause', liveCauses(progress.recent, run), progress.recent ? 'Last seconds' : null);
  return h(TableCard<CauseCount>, { table, draw: { name: described } });
}

/** Shows whether the generators limited the load, and is folded unless they did. */
function Usage({ report }: { readonly report: RunReport }): ComponentChild {
  const { connections } = report.totals;
  if (connections === undefined) return null;
  const table = usageTable(report, report.run.ended === null);
  return h(
    'details',
    { open: report.verdict.kind === 'generator-limited' && report.verdict.limitedBy === undefined },
    h('summary', null, 'Resource usage of the generators'),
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
    sessions.map(({ lost }) => lost && h('small', null, lostTimeText(lost)));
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
