import { stepsOf } from '../../load/figures/steps.ts';
import { failedShare } from '../../load/figures/times.ts';
import { meaningsIn } from '../../load/figures/errors.ts';
import { eventsOf, isDoubtful, overviewOf, verdictText } from '../../load/judgement.ts';
import { caveatOf, listedThresholds } from '../../load/figures/thresholds.ts';
import type { LiveRun, RunProgress } from '../../load/result/progress.ts';
import type { NodeReport, RunReport, UsageReport } from '../../load/result/schema/report.ts';
import { clockTime, formatCount, formatCounted } from '../../lib/text/format-number.ts';
import { wrap, toneColors } from '../../report/text/layout.ts';
import { shorten } from '../../report/text/width.ts';
import { compactMs } from './charts.ts';
import { type Row, span, type Style } from './rows.ts';
import type { Size } from './screen.ts';
import { featureTables, kindFacts } from '../../report/kinds/kinds.ts';
import { causeTable, compactStepTable, liveCauses, liveSteps } from '../../report/tables/live.ts';
import { nodeColumns } from '../../report/tables/run.ts';
import { type Row as TableRow, type Table, tableOf, titleColumn } from '../../report/tables/table.ts';
import { usageColumns } from '../../report/tables/usage.ts';
import { alignTable, colorOf, headingOf, withoutMinorColumns, withTitle } from '../../report/text/table.ts';
import { thresholdLines } from '../../report/text/threshold-section.ts';
import { compactLoadTable } from '../../report/text/load-table.ts';
import { compactRegionTable } from '../../report/text/region-section.ts';
import { metricProblems, metricTable } from '../../report/tables/metrics.ts';
import { arrange, type Content } from '../../report/sections.ts';
import { notableSteps } from '../../report/content/figures.ts';

/** A part of the view below the charts. The view shows its full form if there is room, and otherwise its brief form. */
interface Section {
  /** The rows that are always shown. Empty if the section is optional. */
  readonly brief: readonly Row[];
  /** A heading and its rows. Empty if the brief form already says everything. */
  readonly full: readonly Row[];
}

/**
 * Draws errors, nodes, usage, steps, events and the verdict so far. Each is a table if there is room, or else brief.
 */
export function details(progress: RunProgress, live: LiveRun | null, { width, height }: Size): readonly Row[] {
  const { byImportance, inOrder } = sectionsOf(progress, live, width);
  const shown = new Map(inOrder.map((section) => [section, section.brief]));
  let left = height - [...shown.values()].flat().length;
  // The steps have no brief form, so they get their rows first. Empty rows surround them only if there is room.
  const top = live === null ? [] : [...steps(live, width, left)];
  if (left > top.length) top.unshift([]);
  if (left > top.length && top.length > 1) top.push([]);
  left -= top.length;
  for (const section of byImportance) {
    const room = left + shown.get(section)!.length - 1;
    const rows = section.brief.length === 0 ? shortened(section.full, room) : section.full;
    if (rows.length === 0 || rows.length > room) continue;
    shown.set(section, [...rows, []]);
    left = room - rows.length;
  }
  const rows = [...shown.values()].flat();
  return [...top, ...(rows.at(-1)?.length === 0 ? rows.slice(0, -1) : rows)];
}

type Sections = Readonly<Record<'byImportance' | 'inOrder', readonly Section[]>>;

/** The view's own sections get room in the order in which they are listed here. Ordinary sections get what is left. */
function sectionsOf(progress: RunProgress, live: LiveRun | null, width: number): Sections {
  const always = { errors: errors(progress, live), nodes: nodes(progress, live, width) };
  if (live === null) return { byImportance: Object.values(always), inOrder: Object.values(always) };
  const { report } = live;
  const own = {
    ...always,
    verdict: verdict(report, width),
    failures: failingStep(live, width),
    loads: loads(report, width),
    usage: usage(report, width),
    events: optional(latestEvents(report), width),
    regions: optional(compactRegionTable(report), width),
    kinds: features(report, width),
  };
  const inOrder = arrange('terminal', report, (content) => optional(content, width), own);
  const first = Object.values(own).filter((section) => inOrder.includes(section));
  return { byImportance: [...new Set([...first, ...inOrder])], inOrder };
}

/** Returns how many rows `details` needs to show errors, nodes, usage and the verdict in brief. */
export function leastDetailsHeight(progress: RunProgress, live: LiveRun | null, width: number): number {
  return details(progress, live, { width, height: 0 }).length;
}

/** Keeps the heading and the first rows, and says how many are left out. */
function shortened(rows: readonly Row[], room: number): readonly Row[] {
  if (rows.length <= room) return rows;
  if (room < 3) return [];
  return [...rows.slice(0, room - 1), [span(`  and ${formatCount(rows.length - room + 1)} more`, 'dim')]];
}

const labelWidth = 8;
const label = (name: string): Row => [span(name.padEnd(labelWidth), 'bold')];

/** Draws a table with bold headings. By default, each row has the colour of its tone. */
function rowsOf<Item>(
  table: Table<Item>,
  width: number,
  styleOf: (row: TableRow<Item>) => Style | undefined = colorOf,
): readonly Row[] {
  return alignTable(table, width).map((line, at) => [span(line, at === 0 ? 'bold' : styleOf(table.rows[at - 1]!))]);
}

/** Returns a section that appears only if there is room. */
function optional(content: Content, width: number): Section {
  const rows =
    'items' in content
      ? [[span(headingOf(content.title), 'bold')], ...content.items.map((item) => [span(`  ${item}`)])]
      : rowsOf(withoutMinorColumns(withTitle(content), width), width);
  return { brief: [], full: rows.length > 1 ? rows : [] };
}

function errors({ recent, failedRequests }: RunProgress, live: LiveRun | null): Section {
  const causes = liveCauses(recent, live).toSorted((one, other) => other.now - one.now);
  if (causes.length === 0) {
    const total = failedRequests === 0 ? span('none', 'dim') : span(`${formatCount(failedRequests)} in the whole run`);
    return { brief: [[...label('errors'), total]], full: [] };
  }
  const listed = (count: 'now' | 'all'): string =>
    causes
      .filter((each) => each[count] > 0)
      .map((each) => `${formatCount(each[count])} ${each.cause}`)
      .join(', ');
  const brief = [
    ...label('errors'),
    listed('now') === '' ? span('none now') : span(`now ${listed('now')}`, 'red'),
    span(`; whole run ${live === null ? formatCount(failedRequests) : listed('all')}`),
  ];
  if (live === null) return { brief: [brief], full: [] };
  const { report } = live;
  const meanings = causes.map(({ cause, reason }) => reason ?? meaningsIn(report, cause).join('; '));
  const counts = rowsOf(causeTable('Errors', causes, 'Now'), Infinity, ({ item }) =>
    item.now > 0 ? 'red' : undefined,
  );
  const full = counts.map((row, index) => (index === 0 ? row : [...row, span(`  ${meanings[index - 1]!}`, 'dim')]));
  return { brief: [brief], full };
}

/** In brief, says what each load did in the last second. */
function loads(report: RunReport, width: number): Section {
  const { loads: all = [] } = report;
  if (all.length < 2) return { brief: [], full: [] };
  const active = all.flatMap(({ name, users, timeline, fromMs, toMs }) => {
    const last = timeline.at(-1);
    if (last === undefined || toMs <= Math.max(fromMs, last.fromMs)) return [];
    return [`${name} ${users === null ? `${formatCount(last.started)}/s` : formatCounted(last.users, 'user')}`];
  });
  return {
    brief: [[...label('loads'), span(active.join('; ') || 'none active')]],
    full: rowsOf(compactLoadTable(report), width),
  };
}

const maxRegionWidth = 16;

function nodes({ state, nodes, nodesFiring }: RunProgress, live: LiveRun | null, width: number): Section {
  const sharing = nodes.filter(({ inStripes }) => inStripes).map(({ node }) => node);
  // The report calls a node lost only after the run, because its measurements may still arrive. So this uses the shares
  // of the load instead. A node that has come back has a second entry in `nodes`.
  const out = new Set(nodes.map(({ node }) => node).filter((node) => !sharing.includes(node)));
  const isRunning = state === 'running';
  const count = nodesFiring === sharing.length ? `${nodesFiring}` : `${nodesFiring} of ${sharing.length}`;
  const brief = [
    ...label('nodes'),
    ...(isRunning && out.size > 0 ? [span(`${[...out].join(', ')} NOT SENDING; `, 'red')] : []),
    // After the load has ended, it is possible that no node has a share of it.
    span(
      isRunning ? `${count} sending load: ${sharing.join(', ')}` : (sharing.length > 0 ? sharing : [...out]).join(', '),
    ),
  ];
  const all = live?.report.nodes ?? [];
  if (all.length < 2) return { brief: [brief], full: [] };
  const isOut = (each: NodeReport): boolean =>
    each.state === 'lost' ||
    (each.state === 'running' && (out.has(each.node) || all.findLast(({ node }) => node === each.node) !== each));
  const table = tableOf('Nodes', all, [
    { ...nodeColumns.node, title: 'Nodes' },
    { ...nodeColumns.region, cell: ({ region }) => shorten(region, maxRegionWidth) },
    { ...nodeColumns.fired, title: 'Started' },
    nodeColumns.failed,
    nodeColumns.measured,
    {
      ...nodeColumns.state,
      cell: (each) => (isOut(each) ? 'NOT SENDING' : each.state),
      tone: (each) => (isOut(each) ? 'bad' : null),
    },
  ]);
  return { brief: [brief], full: rowsOf(table, width) };
}

/** Shows the last second of each node, the busiest first. */
function usage({ nodes }: RunReport, width: number): Section {
  const busyShare = ({ cpuMs, elapsedMs }: UsageReport): number => cpuMs / Math.max(1, elapsedMs);
  const all = nodes
    .flatMap(({ node, recentUsage }) => (recentUsage === undefined ? [] : [{ ...recentUsage, title: node }]))
    .sort((one, other) => busyShare(other) - busyShare(one));
  const [busiest] = all;
  if (busiest === undefined) return { brief: [], full: [] };
  const table = tableOf('Usage', all, [
    titleColumn('Usage'),
    { ...usageColumns.processor, tone: ({ saturatedMs }) => (saturatedMs > 0 ? 'warning' : null) },
    usageColumns.loopDelay,
    usageColumns.maxDelay,
    { ...usageColumns.mostOpen, minWidth: 0 },
  ]);
  const figures = `processor ${usageColumns.processor.cell(busiest)}, loop delay ${compactMs(busiest.loopDelay.mean)}`;
  const rest =
    all.length > 1 ? ` (busiest: ${busiest.title})` : `, ${formatCounted(busiest.connections.mostOpen, 'connection')}`;
  return {
    brief: [[...label('usage'), span(figures + rest, colorOf(table.rows[0]!))]],
    full: all.length > 1 ? rowsOf(table, width) : [],
  };
}

/** Names the step with the most failures now, or else in the whole run. A small terminal has no table of steps. */
function failingStep({ report, recentSteps }: LiveRun, width: number): Section {
  const recent = recentSteps.flat();
  const all = stepsOf(report).map((step, at) => ({ step, now: recent[at] ?? { failed: 0, requests: 0 } }));
  const [worst, ...others] = all
    .filter(({ step }) => step.failed > 0)
    .sort((one, other) => other.now.failed - one.now.failed || other.step.failed - one.step.failed);
  if (worst === undefined || all.length < 2) return { brief: [], full: [] };
  const { step, now } = worst;
  const count = now.failed > 0 ? `${failedShare(now)} now` : `${formatCount(step.failed)} earlier`;
  const rest = `: ${count}${others.length === 0 ? '' : `, and ${formatCounted(others.length, 'more step')}`}`;
  const line = shorten(step.title, width - labelWidth - rest.length) + rest;
  return { brief: [[...label('failed'), span(line, now.failed > 0 ? 'red' : undefined)]], full: [] };
}

const maxReasonsShown = 3;
const maxFailedThresholdsShown = 2;

/**
 * Shows the headline, the thresholds, and the verdict if it is bad. The reasons for the verdict are wrapped instead of
 * clipped, because they end with the cause.
 */
function verdict(report: RunReport, width: number): Section {
  const overview = overviewOf(report);
  const { outcome, reason, tone } = overview.headline;
  const { title, reasons } = verdictText(report);
  const thresholds = listedThresholds(report);
  const lines = thresholdLines(thresholds);
  const judged = thresholds.map((each, at) => {
    const caveat = caveatOf(each);
    const style = each.passed === false ? 'red' : caveat === null ? undefined : 'yellow';
    return [span(`${lines[at]!}${caveat === null ? '' : `, ${caveat}`}`, style)];
  });
  const failed = judged.filter((_, at) => thresholds[at]!.passed === false).slice(0, maxFailedThresholdsShown);
  const why = reasons.slice(0, maxReasonsShown).flatMap((each) => wrap(`  - ${each}`, width, '    '));
  const doubt = isDoubtful(report.verdict)
    ? [[...label('warning'), span(title)], ...why.map((line) => [span(line)])]
    : [];
  const headline = `${outcome.toUpperCase()}: ${reason}`;
  const brief = [[span(headline, toneColors[tone])], ...failed, ...doubt];
  const causes = overview.why.flatMap((text) => wrap(`WHY: ${text}`, width, '  ')).map((line) => [span(line)]);
  const full = [
    ...wrap(headline, width, '  ').map((line) => [span(line, toneColors[tone])]),
    ...judged,
    ...causes,
    ...doubt,
  ];
  return { brief, full: full.length > brief.length ? full : [] };
}

/** Shows the groups, and what each kind of step has measured, over the whole run. */
function features(report: RunReport, width: number): Section {
  const facts = kindFacts(report).map(([name, fact]) => [span(`${name} `, 'bold'), span(fact)]);
  const tables = [...featureTables(report), ...(report.metrics?.length ? [metricTable(report)] : [])].flatMap((each) =>
    rowsOf(withoutMinorColumns(each, width), width, () => undefined),
  );
  const problems = metricProblems(report).map((problem) => [span(`  ${problem}`, 'yellow')]);
  return { brief: [], full: [...facts, ...tables, ...problems] };
}

const maxEventsShown = 4;

function latestEvents(report: RunReport): Content {
  const latest = eventsOf(report).slice(-maxEventsShown).reverse();
  return { title: 'Latest events', items: latest.map(({ atMs, text }) => `at ${clockTime(atMs)}: ${text}`) };
}

/** A table that leaves out steps is worth its rows only if it shows this many. */
const minStepsShown = 3;

/** Draws the table of steps in at most `room` rows. If some do not fit, it keeps the failing and the slowest steps. */
function steps(live: LiveRun, width: number, room: number): readonly Row[] {
  const all = liveSteps(live);
  if (all.length < 2) return [];
  if (all.length < room) return rowsOf(compactStepTable(all), width);
  const count = room - 2;
  if (count < minStepsShown) return [];
  const chosen = new Set(notableSteps(all, count));
  const more = span(`  and ${formatCounted(all.length - count, 'more step')}`, 'dim');
  return [...rowsOf(compactStepTable(all.filter((step) => chosen.has(step))), width), [more]];
}
