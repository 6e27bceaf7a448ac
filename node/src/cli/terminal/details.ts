import { featureTables } from '../../report/tables/feature-tables.ts';
import type { LiveRun, RunProgress } from '../../load/result/progress.ts';
import type { NodeReport, RunReport, UsageReport } from '../../load/result/schema/report.ts';
import { featureFacts } from '../../report/content/feature-text.ts';
import { formatCount, formatCounted, formatRate, formatRunTime } from '../../lib/text/format-number.ts';
import { headlineOf } from '../../load/judge/findings/headline.ts';
import { alignColumns, wrap } from '../../report/text/layout.ts';
import { errorsByCount, meaningsIn } from '../../load/judge/findings/errors.ts';
import { toneColors } from '../../report/text/render-report.ts';
import { eventsOf } from '../../load/judge/findings/stalls.ts';
import { stepsOf } from '../../load/result/steps.ts';
import { alignTable } from '../../report/text/table-lines.ts';
import { caveatOf, describeActual, outcomeOf } from '../../load/judge/findings/thresholds.ts';
import { compactTime, failedShare, type Times } from '../../load/result/times.ts';
import { usageColumns } from '../../report/content/usage-text.ts';
import { isDoubtful, verdictText } from '../../load/judge/findings/verdict-text.ts';
import { clip } from '../../report/text/width.ts';
import { compactMs } from './charts.ts';
import { perSecond } from './progress-text.ts';
import { type Row, span, type Style } from './rows.ts';
import type { Size } from './screen.ts';

/** A part of the view below the charts. The view shows as much of it as there is room for. */
interface Section {
  /** The least that the section says. Empty if it may be left out. */
  readonly brief: readonly Row[];
  /** A heading and its rows. Empty if there is no more to say. */
  readonly full: readonly Row[];
}

/** Draws errors, nodes, usage, steps, events and the verdict so far: as tables where there is room, or else in brief. */
export function details(progress: RunProgress, live: LiveRun | null, { width, height }: Size): readonly Row[] {
  const byImportance = {
    errors: errors(progress, live),
    nodes: nodes(progress, live, width),
    ...(live !== null && {
      verdict: verdict(live.report, width),
      failing: failingStep(live, width),
      usage: usage(live.report, width),
      events: events(live.report),
      steps: steps(live, width),
      features: features(live.report, width),
    }),
  };
  const shown = new Map<Section | undefined, readonly Row[]>();
  for (const section of Object.values(byImportance)) shown.set(section, section.brief);
  // An empty row sets the details off, unless it would displace one of them.
  const briefRows = [...shown.values()].flat().length;
  const gap: readonly Row[] = height > briefRows ? [[]] : [];
  let left = height - briefRows - gap.length;
  for (const section of Object.values(byImportance)) {
    const room = left + shown.get(section)!.length - 1;
    const rows = section.brief.length === 0 ? shortened(section.full, room) : section.full;
    if (rows.length === 0 || rows.length > room) continue;
    shown.set(section, [...rows, []]);
    left = room - rows.length;
  }
  const order = ['steps', 'features', 'failing', 'errors', 'events', 'nodes', 'usage', 'verdict'] as const;
  const rows = order.flatMap((name) => shown.get(byImportance[name]) ?? []);
  return [...gap, ...(rows.at(-1)?.length === 0 ? rows.slice(0, -1) : rows)];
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

function table(
  cells: readonly (readonly string[])[],
  width: number,
  styleOf: (index: number) => Style | undefined,
): readonly Row[] {
  return alignColumns(cells, width).map((line, index) => [span(line, index === 0 ? 'bold' : styleOf(index - 1))]);
}

type Errors = RunReport['totals']['errors'];

function errors({ recent, failedRequests }: RunProgress, live: LiveRun | null): Section {
  const now = recent?.errors ?? {};
  // The whole run may be a moment older than the figures of now.
  const causes = errorsByCount({ ...now, ...live?.report.totals.errors })
    .map(([cause, count]) => ({ cause, now: now[cause] ?? 0, all: Math.max(count, now[cause] ?? 0) }))
    .sort((one, other) => other.now - one.now);
  if (causes.length === 0) {
    const text = failedRequests === 0 ? span('none', 'dim') : span(`${formatCount(failedRequests)} in the whole run`);
    return { brief: [[...label('errors'), text]], full: [] };
  }
  const styleOf = (index: number): Style | undefined => (causes[index]!.now > 0 ? 'red' : undefined);
  const listed = (counts: Errors): string =>
    errorsByCount(counts)
      .map(([cause, count]) => `${formatCount(count)} ${cause}`)
      .join(', ');
  const brief = [
    ...label('errors'),
    listed(now) === '' ? span('none now') : span(`now ${listed(now)}`, 'red'),
    span(`; whole run ${live === null ? formatCount(failedRequests) : listed(live.report.totals.errors) || '-'}`),
  ];
  if (live === null) return { brief: [brief], full: [] };
  const cells = causes.map(({ cause, now, all }) => [`  ${cause}`, formatCount(now), formatCount(all)]);
  const meanings: Readonly<Record<string, string | undefined>> = {
    ...meaningsIn(live.report),
    ...live.report.totals.errorReasons,
  };
  const full = table([['errors', 'now', 'whole run'], ...cells], Infinity, styleOf).map((row, index) =>
    index === 0 ? row : [...row, span(`  ${meanings[causes[index - 1]!.cause] ?? ''}`, 'dim')],
  );
  return { brief: [brief], full };
}

const maxRegionWidth = 16;

function nodes({ state, nodes, nodesFiring }: RunProgress, live: LiveRun | null, width: number): Section {
  const sharing = nodes.filter(({ inStripes }) => inStripes).map(({ node }) => node);
  // The report calls a node lost only when the run has ended, because its measurements may still arrive. A node that has
  // come back has a second entry.
  const out = new Set(nodes.map(({ node }) => node).filter((node) => !sharing.includes(node)));
  const isRunning = state === 'running';
  const count = nodesFiring === sharing.length ? `${nodesFiring}` : `${nodesFiring} of ${sharing.length}`;
  const brief = [
    ...label('nodes'),
    ...(isRunning && out.size > 0 ? [span(`${[...out].join(', ')} NOT SENDING; `, 'red')] : []),
    // After the load has ended, no node may have a share any more.
    span(
      isRunning ? `${count} sending load: ${sharing.join(', ')}` : (sharing.length > 0 ? sharing : [...out]).join(', '),
    ),
  ];
  const all = live?.report.nodes ?? [];
  if (all.length < 2) return { brief: [brief], full: [] };
  const isOut = (each: NodeReport): boolean =>
    each.state === 'lost' ||
    (each.state === 'running' && (out.has(each.node) || all.findLast(({ node }) => node === each.node) !== each));
  const cells = (each: NodeReport): readonly string[] => [
    `  ${each.node}`,
    clip(each.region, maxRegionWidth),
    formatCount(each.books.fired),
    formatCount(each.books.failed),
    formatRunTime(each.countedMs),
    isOut(each) ? 'NOT SENDING' : each.state,
  ];
  const head = ['nodes', 'region', 'started', 'failed', 'measured', 'state'];
  return {
    brief: [brief],
    full: table([head, ...all.map(cells)], width, (at) => (isOut(all[at]!) ? 'red' : undefined)),
  };
}

/** Shows the last second of each node, the busiest first. */
function usage({ nodes }: RunReport, width: number): Section {
  const busyShare = ({ cpuMs, elapsedMs }: UsageReport): number => cpuMs / Math.max(1, elapsedMs);
  const all = nodes
    .flatMap(({ node, recentUsage }) => (recentUsage === undefined ? [] : [{ node, now: recentUsage }]))
    .sort((one, other) => busyShare(other.now) - busyShare(one.now));
  if (all.length === 0) return { brief: [], full: [] };
  const cells = all.map(({ node, now }) => [
    `  ${node}`,
    usageColumns.Processor(now),
    compactMs(now.loopDelay.mean),
    compactMs(now.loopDelay.max),
    formatCount(now.connections.mostOpen),
  ]);
  const styleOf = (at: number): Style | undefined => (all[at]!.now.saturatedMs > 0 ? 'yellow' : undefined);
  const { node, now } = all[0]!;
  const figures = `processor ${usageColumns.Processor(now)}, loop delay ${compactMs(now.loopDelay.mean)}`;
  const rest = all.length > 1 ? ` (busiest: ${node})` : `, ${formatCounted(now.connections.mostOpen, 'connection')}`;
  const head = ['usage', 'processor', 'loop delay', 'max', 'connections'];
  return {
    brief: [[...label('usage'), span(figures + rest, styleOf(0))]],
    full: all.length > 1 ? table([head, ...cells], width, styleOf) : [],
  };
}

/** Names the step that fails most now, or else in the whole run, because a small terminal has no table of steps. */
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
  const text = clip(step.title, width - labelWidth - rest.length) + rest;
  return { brief: [[...label('failed'), span(text, now.failed > 0 ? 'red' : undefined)]], full: [] };
}

const maxReasonsShown = 3;
const maxFailedThresholdsShown = 2;

/** The headline, the thresholds, and the verdict if it is bad. Its reasons are wrapped, because their end names the cause. */
function verdict(report: RunReport, width: number): Section {
  const { outcome, reason, tone } = headlineOf(report);
  const { title, reasons } = verdictText(report);
  const { thresholds = [] } = report;
  const values = alignColumns(
    thresholds.map((each) => [`  ${outcomeOf(each)}`, describeActual(each)]),
    Infinity,
  );
  const judged = thresholds.map((each, at) => {
    const caveat = caveatOf(each);
    const style = each.passed === false ? 'red' : caveat === null ? undefined : 'yellow';
    return [span(`${values[at]!}  ${each.text}${caveat === null ? '' : `, ${caveat}`}`, style)];
  });
  const failed = judged.filter((_, at) => thresholds[at]!.passed === false).slice(0, maxFailedThresholdsShown);
  const why = reasons.slice(0, maxReasonsShown).flatMap((each) => wrap(`  - ${each}`, width, '    '));
  const doubt = isDoubtful(report.verdict)
    ? [[...label('verdict'), span(title)], ...why.map((line) => [span(line)])]
    : [];
  const head = [span(`${outcome.toUpperCase()}: ${reason}`, toneColors[tone])];
  return { brief: [head, ...failed, ...doubt], full: judged.length > failed.length ? [head, ...judged, ...doubt] : [] };
}

/** Groups, retries, streams and WebSockets, over the whole run. */
function features(report: RunReport, width: number): Section {
  const facts = featureFacts(report).map(([name, text]) => [span(`${name} `, 'bold'), span(text)]);
  const tables = featureTables(report).flatMap((each) =>
    alignTable(each.table, width).map((line, index) => [span(line, index === 0 ? 'bold' : undefined)]),
  );
  return { brief: [], full: [...facts, ...tables] };
}

const maxEventsShown = 4;

function events(report: RunReport): Section {
  const latest = eventsOf(report).slice(-maxEventsShown).reverse();
  const rows = latest.map(({ atMs, text }) => [span(`  at ${formatRunTime(atMs)}: ${text}`)]);
  return { brief: [], full: rows.length === 0 ? [] : [[span('latest events', 'bold')], ...rows] };
}

/** Narrower tables show only the figures of now. */
const minWidthForWholeRun = 100;

function steps({ report, recentSteps }: LiveRun, width: number): Section {
  const all = report.scenarios.flatMap((scenario, at) =>
    scenario.steps.map((step, index) => ({
      name: report.scenarios.length > 1 ? `${scenario.name}: ${step.name}` : step.name,
      step,
      now: recentSteps[at]?.[index] ?? null,
    })),
  );
  if (all.length < 2) return { brief: [], full: [] };
  const times = (response?: Times): readonly string[] => [compactTime(response, 'p50'), compactTime(response, 'p99')];
  const isWide = width >= minWidthForWholeRun;
  const cells = all.map(({ name, step, now }) => [
    `  ${name}`,
    ...(now === null
      ? ['-', '-', '-']
      : [`${formatRate(perSecond(now.requests, now))}/s`, formatCount(now.waiting), failedShare(now)]),
    ...times(now?.response),
    ...(isWide ? [formatCount(step.requests), failedShare(step), ...times(step.response)] : []),
  ]);
  const head = [
    'steps',
    'now',
    'waiting',
    'failed',
    'p50',
    'p99',
    ...(isWide ? ['   whole run', 'failed', 'p50', 'p99'] : []),
  ];
  return {
    brief: [],
    full: table([head, ...cells], width, (at) => ((all[at]!.now?.failed ?? 0) > 0 ? 'red' : undefined)),
  };
}
