import { sumOfKnown } from '../../lib/sum.ts';
import type { ReportInput, ReportNode } from '../../load/aggregate/build-report.ts';
import { noIntervals } from '../../load/aggregate/counting.ts';
import { buildLiveRun } from '../../load/aggregate/live-run.ts';
import { createRegion } from '../../load/aggregate/regions.ts';
import { hooks } from '../../load/aggregate/setup-teardown.ts';
import { progressOf, reportInputOf, type RunTally } from '../../load/aggregate/tally.ts';
import { sumOfLoads } from '../../load/measure/merge.ts';
import { shortName } from '../../load/plan/limits.ts';
import { countsByLoad, type Schedule, schedulesOf } from '../../load/plan/schedules.ts';
import type { LiveRun, RunProgress } from '../../load/result/progress.ts';
import { arrivalsBefore } from '../../load/schedule/arrivals.ts';
import { termsOf } from '../../load/schedule/load-changes.ts';
import { mayEndEarly } from '../../load/schedule/pools.ts';
import { brakedRun, runEndMs } from './braked-run.ts';
import { agentOfKey, assignedNow, byAgent, everAssigned, isReady } from './by-agent.ts';
import { eventsOf } from './events.ts';
import { regionsToCheck } from './expected-regions.ts';
import { heldStripes } from './reducer/held-stripes.ts';
import { currentTerms } from './reducer/load-change.ts';
import { loadEndMs } from './reducer/pools.ts';
import { neverBegan, plannedArrivals } from './reducer/settle.ts';
import { awaitsTeardown } from './reducer/setup-teardown.ts';
import { isOver } from './reducer/transitions.ts';
import { standbyOf } from './standby.ts';
import { agentKey, type AgentProgress, type AgentRef, type LostSpan, type Run } from './state.ts';

/** Returns whether the agent with this key is connected. */
type IsConnected = (key: string) => boolean;
const everyone: IsConnected = () => true;

/**
 * Returns the input of `buildReport` for a run, finished or not. Only a leader knows which agents are connected;
 * without `isConnected`, all of them count as connected.
 */
export function reportInput(run: Run, isConnected: IsConnected = everyone): ReportInput {
  const { phase } = run;
  const braked = brakedRun(run);
  return reportInputOf(tallyOf(run, isConnected), phase.name === 'finished' ? runEndMs(run) : measuredMs(run), {
    neverBegan: neverBegan(run),
    nodesFiring: phase.name === 'running' ? firingAgents(run, isConnected).length : null,
    outOfContact: outOfContact(run, isConnected),
    loads: schedulesOf(run.plan).map((schedule) => ({
      planned: braked?.planned[schedule.index] ?? plannedArrivals(run, schedule),
      endMs: loadEndMs(run, schedule),
    })),
    ...possibleOverlaps(run),
    ...(braked !== null && braked.lateStops.length > 0 && { lateStops: braked.lateStops }),
    ...(run.connections && { mostConnections: run.connections.most }),
    connectWaits: run.connectWaits,
    nodes: reportNodes(run),
    missing: missingAtStart(run),
    expectedRegions: regionsToCheck(run),
    withoutMajority: standstills(run),
    stripeChanges: inEffect(run, run.changes).filter((_, at) => run.tables[at + 1]!.ended === undefined),
    firedPerSecond: perSecond(run, run.firedPerSecond),
    endedPerSecond: perSecond(run, run.endedPerSecond),
    events: eventsOf(run),
  });
}

/** Returns what the page and the terminal draw. It takes the same parameters as `runProgress`. */
export function liveRun(
  run: Run,
  elapsedMs: number,
  isConnected: IsConnected,
  input = reportInput(run, isConnected),
): LiveRun {
  const progress = runProgress(run, elapsedMs, isConnected);
  return buildLiveRun(input, progress, currentTerms(run)[0]!, termsOf(run.plan));
}

/** Returns the label that was submitted with the run, or else `metadata.run_id` of its plan. */
export const labelOf = (run: Run): string | undefined => shortName(run.label ?? run.plan.metadata.runId) || undefined;

function tallyOf(run: Run, isConnected: IsConnected): RunTally {
  const { phase } = run;
  const begun = hooks.flatMap((hook) => {
    if (run[hook] === undefined) return [];
    const { agent, outcome = { state: 'running' } } = run[hook];
    return [[hook, { ...outcome, ...(agent && { node: agent.node }) }] as const];
  });
  return {
    ...run,
    label: labelOf(run),
    rules: run.rules,
    tables: inEffect(run, run.tables),
    submission: run.submissionId,
    state: phase.name,
    ended: phase.name === 'aborted' ? phase.reason : phase.name === 'finished' ? phase.stop.reason : null,
    hooks: Object.fromEntries(begun),
    stoppedBy: 'stop' in phase ? phase.stop.threshold : undefined,
    reportedSeconds: reportedSeconds(run, isConnected),
  };
}

/** Leaves out the nodes that were back in time for the start. */
function missingAtStart(run: Run): readonly string[] {
  const present = new Set(run.tables[0]?.slots.map((key) => agentOfKey(run, key).node));
  return [...new Set(run.missing)].filter((node) => !present.has(node));
}

/** Leaves out the changes that a stop has forestalled. */
function inEffect<Change extends { readonly fromMs: number }>(run: Run, changes: readonly Change[]): readonly Change[] {
  const braked = brakedRun(run);
  return braked === null ? changes : changes.filter(({ fromMs }) => fromMs <= braked.endMs);
}

/** Names the nodes that had virtual users when the cluster stopped waiting for their visits. */
function possibleOverlaps(run: Run): Pick<ReportInput, 'possibleOverlaps'> {
  const overlaps = (run.visits ?? []).flatMap(({ agent, givenUpAtMs: atMs }) => {
    if (atMs === undefined) return [];
    const key = agentKey(agent);
    // The node keeps its stripe until a table leaves it out, and a load may begin in that time.
    const untilMs = run.tables.find(({ fromMs, slots }) => fromMs >= atMs && !slots.includes(key))?.fromMs ?? atMs;
    const hadUsers = (each: Schedule): boolean =>
      each.isClosed && atMs < Math.min(each.endMs, runEndMs(run)) && heldStripes(run, each, untilMs).has(key);
    return schedulesOf(run.plan).some(hadUsers) ? [{ node: agent.node, atMs }] : [];
  });
  return overlaps.length === 0 ? {} : { possibleOverlaps: overlaps };
}

function outOfContact(run: Run, isConnected: IsConnected): NonNullable<ReportInput['outOfContact']> {
  if (isOver(run.phase)) return [];
  return run.agents
    .filter(({ agent, final }) => !final && !isConnected(agentKey(agent)) && everAssigned(run).has(agentKey(agent)))
    .map(({ agent, lastInterval }) => ({ node: agent.node, sinceMs: (lastInterval + 1) * 1_000 }));
}

/** Returns how many seconds have been reported by every agent that sends load and can still report. */
function reportedSeconds(run: Run, isConnected: IsConnected): number {
  const agents = byAgent(run.agents);
  const awaited = firingAgents(run, isConnected).flatMap((key) => {
    const progress = agents.get(key);
    // An agent that has just joined begins to report with the second in which it gets its stripe.
    if (progress === undefined) return Math.floor(run.tables.find(({ slots }) => slots.includes(key))!.fromMs / 1_000);
    return progress.final ? [] : progress.lastInterval + 1;
  });
  return Math.min(countedSeconds(run), ...awaited);
}

/**
 * Returns the measurements of each region, with zeros for regions that have none yet. Prometheus computes the rate of a
 * counter from its second value on, so the counters have to exist before the first errors.
 */
export function regionsFromStart({ expected, plan, regions }: Run): ReportInput['regions'] {
  const measured = new Set(regions.map(({ region }) => region));
  const missing = new Set(expected.map(({ region }) => region).filter((region) => !measured.has(region)));
  if (missing.size === 0) return regions;
  return [...regions, ...[...missing].map((region) => createRegion(region, plan))];
}

function standstills({ plan, standstills: all }: Run): ReportInput['withoutMajority'] {
  const due = (fromMs: number, toMs: number): number | null =>
    sumOfKnown(
      schedulesOf(plan).map(({ isClosed, load }) =>
        isClosed ? null : arrivalsBefore(load, toMs) - arrivalsBefore(load, fromMs),
      ),
    );
  return all.map((each) => ({ ...each, arrivals: due(each.fromMs, each.toMs) }));
}

/** Returns the run time up to which the planned load has been measured. */
export function measuredMs(run: Run): number {
  return Math.min(runEndMs(run), countedSeconds(run) * 1_000);
}

/** Returns how many seconds of the run have been measured by at least one agent. */
export function countedSeconds({ agents }: Run): number {
  return agents.reduce((most, { lastInterval }) => Math.max(most, lastInterval + 1), 0);
}

/**
 * Expands a time series of the run to one element per second. If an element of the series covers several seconds, its
 * count is spread over them as evenly as whole numbers allow.
 */
function perSecond(run: Run, series: readonly number[]): readonly number[] {
  const { secondsPerStep } = run;
  if (secondsPerStep === 1) return series;
  const seconds = countedSeconds(run);
  const spread: number[] = [];
  for (const [step, count] of series.entries()) {
    const length = Math.min(secondsPerStep, seconds - step * secondsPerStep);
    for (let second = 0; second < length; second++)
      spread.push(Math.floor((count * (second + 1)) / length) - Math.floor((count * second) / length));
  }
  return spread;
}

/** Returns the agents that reported intervals, and the agents that were lost before they reported any. */
function reportNodes(run: Run): readonly ReportNode[] {
  const lost = new Map<string, LostSpan>(
    'lostSpans' in run.phase ? (brakedRun(run) ?? run.phase).lostSpans.map((span) => [agentKey(span.agent), span]) : [],
  );
  const reported = new Set(run.agents.map((progress) => agentKey(progress.agent)));
  const silent = [...lost.values()].filter((span) => !reported.has(agentKey(span.agent)));
  return [
    ...run.agents.map((progress) => reportNode(run, progress, lost.get(agentKey(progress.agent)) ?? null)),
    ...silent.map((span) => reportNode(run, { ...noIntervals, agent: span.agent, start: null }, span)),
  ].sort((a, b) => (agentKey(a) < agentKey(b) ? -1 : 1));
}

function reportNode(run: Run, progress: AgentProgress, span: LostSpan | null): ReportNode {
  const { agent, intervals, lastInterval, final, books, inFlight, start, usage } = progress;
  const isAborted = run.phase.name === 'aborted';
  const incomplete = isAborted ? 'aborted' : span === null ? 'running' : 'lost';
  // With a fixed number of iterations, the duration is only a cap, so the planned load ends at the horizon.
  const capMs = mayEndEarly(run.plan) ? run.horizonMs : Infinity;
  const capped = (loss: ReportNode['lost']): ReportNode['lost'] =>
    loss && { fromMs: loss.fromMs, toMs: Math.max(loss.fromMs, Math.min(loss.toMs, capMs)), arrivals: loss.arrivals };
  const loads = schedulesOf(run.plan).map(({ index }) => ({
    ...(progress.loads?.[index] ?? sumOfLoads([])),
    lost: capped(span?.loads?.[index] ?? null),
  }));
  return {
    ...agent,
    intervals,
    lastInterval,
    state: final && span === null ? 'finished' : incomplete,
    lost: capped(span),
    ...(countsByLoad(run.plan) && { loads }),
    clockErrorMs: start?.clockErrorMs ?? null,
    startedLateMs: start?.startedLateMs ?? null,
    books,
    inFlight,
    ...(usage && { usage }),
  };
}

/** Returns the progress of a run. `elapsedMs` is 0 before the start. For `isConnected`, see `reportInput`. */
export function runProgress(run: Run, elapsedMs: number, isConnected: IsConnected = everyone): RunProgress {
  const nodesFiring = firingAgents(run, isOver(run.phase) ? everyone : isConnected).length;
  const standby = standbyOf(run);
  const isSilent = run.phase.name === 'running' && nodesFiring === 0;
  const lastEndMs = countsByLoad(run.plan)
    ? Math.max(...schedulesOf(run.plan).map((each) => loadEndMs(run, each)))
    : Infinity;
  const progress = progressOf(tallyOf(run, isConnected), run.agents, {
    elapsedMs,
    durationMs: run.phase.name === 'aborted' ? run.plan.durationMs : Math.min(runEndMs(run), lastEndMs),
    iterationsPerSecond: isSilent ? 0 : (run.firedPerSecond[lastWholeStep(run)] ?? 0) / run.secondsPerStep,
    nodesFiring,
    ...(standby && { standbyPerSecond: standby.ratePerSecond }),
    nodes: progressNodes(run),
  });
  return { ...progress, ...drainingOf(run, elapsedMs, isConnected) };
}

function drainingOf(
  run: Run,
  elapsedMs: number,
  isConnected: IsConnected,
): Pick<RunProgress, 'draining' | 'metricsDueInMs'> {
  if (run.phase.name !== 'draining') return {};
  const awaited = awaitedAgents(run);
  const { atMs, deadlineMs } = run.phase.stop;
  const endsMs = awaited.map((agent) => byAgent(run.agents).get(agentKey(agent))?.brakedAtMs ?? atMs);
  const soonerMs = brakedRun(run) === null ? 0 : Math.max(0, atMs - Math.max(0, ...endsMs));
  const remainingMs = Math.max(0, deadlineMs - soonerMs - elapsedMs);
  const draining = { remainingMs, nodes: awaited.map(({ node }) => node).sort() };
  if (!awaitsOnlyMetrics(run, (agent) => isConnected(agentKey(agent)))) return { draining };
  return { draining, metricsDueInMs: Math.max(0, runEndMs(run) + run.plan.monitoring!.delayMs - elapsedMs) };
}

/** Returns whether a run has all that it will get from its nodes, and waits for the target's metrics. */
export function awaitsOnlyMetrics(run: Run, isConnected: (agent: AgentRef) => boolean): boolean {
  const { phase, plan } = run;
  if (phase.name !== 'draining' || phase.stop.abortReason !== undefined || plan.monitoring === undefined) return false;
  return !awaitsTeardown(run) && !awaitedAgents(run).some(isConnected);
}

/** Lists the agents with a share of the load whose last measurements have not been counted. */
function awaitedAgents(run: Run): readonly AgentRef[] {
  const isOpen = (key: string): boolean => assignedNow(run).has(key) && byAgent(run.agents).get(key)?.final !== true;
  return run.acknowledgements.map(({ agent }) => agent).filter((agent) => isOpen(agentKey(agent)));
}

function firingAgents(run: Run, isConnected: IsConnected): readonly string[] {
  return (run.tables.at(-1)?.slots ?? []).filter(isConnected);
}

/** Returns the index of the last element of the time series that every active agent has reported in full. */
function lastWholeStep(run: Run): number {
  const assigned = assignedNow(run);
  const firing = run.agents.filter((progress) => !progress.final && assigned.has(agentKey(progress.agent)));
  const seconds = Math.min(
    ...firing.map((progress) => progress.lastInterval + 1),
    Math.ceil(runEndMs(run) / 1_000),
    countedSeconds(run),
  );
  return Math.floor(seconds / run.secondsPerStep) - 1;
}

/** Lists the agents that were expected, joined later or reported intervals, without duplicates. */
function progressNodes(run: Run): RunProgress['nodes'] {
  const acknowledged = run.acknowledgements.filter((each) => each.outcome.ok).map((each) => each.agent);
  const agents = [...run.expected, ...acknowledged, ...run.agents.map((progress) => progress.agent)];
  const all = new Map(agents.map((agent) => [agentKey(agent), agent]));
  return [...all]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, agent]) => ({
      node: agent.node,
      region: agent.region,
      acknowledged: isReady(run, key),
      lastInterval: byAgent(run.agents).get(key)?.lastInterval ?? -1,
      inStripes: assignedNow(run).has(key),
    }));
}
