import { sumBy } from '../../lib/sum.ts';
import {
  type Costs,
  type Demand,
  extentOf,
  meanPacingMs,
  peakOf,
  rateOf,
  regionShares,
  spanOf,
  timeCosts,
  totalDemand,
  weightedMean,
} from '../plan/estimates.ts';
import { iterationFlowOf, stepsAtOnce } from '../plan/flow.ts';
import type { FlowNode, Plan, Step } from '../plan/plan.ts';
import { planOf, regionsNamedIn, type Schedule, schedulesOf } from '../plan/schedules.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import { httpLimits } from './http/limits.ts';
import { inFlightLimit } from './in-flight.ts';
import { assumedResources, headerOf, kindOf, loadsResources, requestOf, resourceLimits } from '../plan/steps.ts';

/** Warnings assume a fast target, so that they appear only if a limit is certainly too low. */
const quickResponseMs = 100;

/** The size of the cluster, and how many connections this machine's file descriptors and ports allow. */
export interface ConnectionLimits {
  readonly nodes: number;
  /** The number of generators on this machine. */
  readonly generators: number;
  readonly perGenerator: number;
  readonly perMachine: number;
}

/** Says which limit of this machine is too low for the connections that the plan needs at its peak, or returns null. */
export function shortageWarning(plan: Plan, limits: ConnectionLimits): string | null {
  const onMachine = connectionNeeds(plan, largestShareAmong(limits.nodes), timeWaitMs).open;
  const perGenerator = Math.ceil(onMachine / limits.generators);
  const problems = [];
  if (perGenerator > limits.perGenerator) {
    problems.push(
      `its limit of open files allows ${formatCount(limits.perGenerator)} for each generator instead of ${formatCount(perGenerator)}: raise it (ulimit -Hn, or LimitNOFILE for systemd) or raise GENERATORS`,
    );
  }
  if (onMachine > limits.perMachine) {
    problems.push(
      `it has ports for only ${formatCount(limits.perMachine)} connections to each address of the target: add addresses to SOURCE_ADDRESSES`,
    );
  }
  if (problems.length === 0) return turnoverWarning(plan, limits);
  return `the plan needs about ${formatCount(onMachine)} connections ${onThisMachine(plan, limits)}, but ${problems.join(', and ')}`;
}

/** Estimates the most connections of one of a machine's generators, with as many again for a reserve or a slower target. */
export const mostConnections = (plan: Plan, nodes: number, generators: number): number =>
  (2 * connectionNeeds(plan, largestShareAmong(nodes), timeWaitMs).open) / generators;

/** A generator does not know the regions of the nodes, so it assumes that its node sends a whole region's part. */
export const largestShareAmong =
  (nodes: number): ShareOf =>
  (schedule) =>
    Math.max(1 / nodes, ...regionShares(schedule).values());

const onThisMachine = (plan: Plan, { nodes }: ConnectionLimits): string =>
  nodes > 1 && regionsNamedIn(plan).length > 0
    ? 'on this machine if it is alone in the busiest region'
    : 'on this machine';

/** A closed connection keeps its port for this long, except on loopback. */
const timeWaitMs = 60_000;

function turnoverWarning(plan: Plan, limits: ConnectionLimits): string | null {
  const { baseUrl, resolve } = plan;
  const { nodes, perMachine } = limits;
  const isLoopback = /^(?:localhost|127\.[\d.]+|\[?::1\]?)$/.test(resolve?.address ?? new URL(baseUrl).hostname);
  if (isLoopback) return null;
  // The target decides how fast users without a pacing go, so no limit is certainly too low for them.
  const shareOf: ShareOf = (each) => (each.isClosed && meanPacingMs(each) === 0 ? 0 : largestShareAmong(nodes)(each));
  const { newPerSecond, blocked } = connectionNeeds(plan, shareOf, timeWaitMs);
  if (blocked <= perMachine) return null;
  return `the plan opens about ${formatCount(newPerSecond)} connections a second ${onThisMachine(plan, limits)}, but it has ports for only ${formatCount(Math.floor((perMachine * 1000) / timeWaitMs))} a second to each address of the target: add addresses to SOURCE_ADDRESSES`;
}

/** Returns whether the connection of a step ends with its response. */
export function closesConnection({ connections, headers, httpVersion, pool }: Plan, step: Step): boolean {
  if (requestOf(step) === null || opensConnection(step)) return false;
  if (connections === 'perRequest' || pool.maxIdlePerHost === 0) return true;
  // HTTP/2 leaves the header out.
  if (httpVersion !== undefined || kindOf(step).connection !== 'pooled') return false;
  return /\bclose\b/i.test(headerOf({ headers }, step, 'connection'));
}

const connectsPerUser = ({ connections, scenarios }: Plan): boolean =>
  connections === 'perUser' ||
  connections === 'perIteration' ||
  scenarios.some(({ steps }) => steps.some(opensConnection));

const opensConnection = (step: Step): boolean => kindOf(step).connection === 'own';

/** Returns the share of a load that one machine sends. */
export type ShareOf = (schedule: Schedule) => number;

/** Each figure is the highest at any time of the run. */
export interface ConnectionNeeds {
  readonly open: number;
  readonly newPerSecond: number;
  /** The ports that closed connections still block. */
  readonly blocked: number;
  /** The ports of open and closed connections together. */
  readonly ports: number;
}

/** Estimates the connections of one machine, on which a closed connection blocks its port for `blockedMs`. */
export function connectionNeeds(plan: Plan, shareOf: ShareOf, blockedMs: number): ConnectionNeeds {
  const loads = schedulesOf(plan).map((schedule) => {
    const { open, newPerSecond, lastsMs } = needsOfLoad(planOf(plan, schedule), schedule);
    const { startMs, endMs } = schedule;
    const demand = (amount: number, untilMs: number): Demand => ({
      ...spanOf(plan, schedule),
      endMs: untilMs,
      amount: roundedUp(amount * shareOf(schedule)),
    });
    // On a slow target, users need longer for a fixed number of iterations.
    return {
      open: demand(open, schedule.isClosed ? endMs : startMs + lastsMs),
      opening: demand(newPerSecond, startMs + lastsMs),
    };
  });
  const [open, opening] = [loads.map((each) => each.open), loads.map((each) => each.opening)];
  const newPerSecond = peakOf(opening);
  const closedBefore = (ms: number): number =>
    sumBy(
      opening,
      ({ startMs, endMs, amount }) =>
        (amount * Math.max(0, Math.min(ms, endMs) - Math.max(ms - blockedMs, startMs))) / 1000,
    );
  // The estimated times of chained loads may overlap, although the loads never do.
  const blockedAt = (ms: number): number => Math.min(closedBefore(ms), (newPerSecond * blockedMs) / 1000);
  const openAt = (ms: number): number => totalDemand(open, (each) => each.startMs < ms && ms <= each.endMs);
  // The totals follow straight lines between these times, so one of them has the peak.
  const times = [...open, ...opening].flatMap(({ startMs, endMs }) => [startMs + 1, startMs + blockedMs, endMs]);
  return {
    open: peakOf(open),
    newPerSecond,
    blocked: Math.max(...times.map(blockedAt)),
    ports: roundedUp(Math.max(...times.map((ms) => openAt(ms) + blockedAt(ms)))),
  };
}

/** A share such as a fifth is not exact, and its error must not add a connection. */
const roundedUp = (count: number): number => Math.ceil(count * (1 - 1e-12));

interface LoadNeeds extends Pick<ConnectionNeeds, 'open' | 'newPerSecond'> {
  readonly lastsMs: number;
  /** The connections that an iteration opens for its user or to replace old ones, and not for a single step. */
  readonly renewedPerIteration: number;
}

/** Estimates the connections of one load on all machines. `plan` has only the scenarios of this load. */
export function needsOfLoad(plan: Plan, schedule: Schedule): LoadNeeds {
  const { connections, httpVersion, pool } = plan;
  const { isClosed, load, workers } = schedule;
  const lengthMs = schedule.endMs - schedule.startMs;
  const mean = (of: (flow: readonly FlowNode[], steps: readonly Step[]) => number): number =>
    weightedMean(plan, (scenario) => of(iterationFlowOf(scenario), scenario.steps));
  const times = (counts: (step: Step) => boolean): number =>
    mean((flow, steps) => costOf(flow, { step: (at) => (counts(steps[at]!) ? requestsIn(steps[at]!) : 0) }));
  const iterationMs = Math.max(
    1,
    mean((flow, steps) => costOf(flow, timeCosts(steps, quickResponseMs))),
  );
  const cycleMs = Math.max(iterationMs, meanPacingMs(schedule));
  const perSecond = rateOf(schedule) ?? (workers! * 1000) / cycleMs;
  const lastsMs = Math.min(lengthMs, ((load.iterations ?? Infinity) * 1000) / perSecond);
  const started = isClosed ? Infinity : (perSecond * Math.min(iterationMs, lengthMs)) / 1000;
  const users = Math.min(inFlightLimit(plan), started, load.iterations ?? Infinity);
  // While a user waits for its pacing, it holds only connections that outlast an iteration.
  const connected = connections === 'perUser' ? users : (users * iterationMs) / cycleMs;
  // HTTP/2 carries the parallel steps of a user on one connection.
  const perUser =
    httpVersion === '2'
      ? 1
      : mean((flow, steps) => Math.max(stepsAtOnce(flow), steps.some(loadsResources) ? resourceLimits.atOnce : 0));
  const each = connections === undefined && httpVersion === '2' ? httpLimits.assumedStreams : 1;
  const requests = times(() => true);
  const open = connectsPerUser(plan)
    ? connected * perUser
    : (connected * requests * quickResponseMs) / iterationMs / each;
  // A virtual user keeps its connections from one iteration to the next.
  const ofUser = connections === 'perIteration' || (connections === 'perUser' && !isClosed) ? perUser : 0;
  const closed = times((step) => closesConnection(plan, step));
  const sockets = times(opensConnection);
  const aged = Math.min(requests - sockets, (open * 1000) / (pool.maxLifetimeMs ?? Infinity) / perSecond);
  const pooled = Math.max(ofUser, closed, aged);
  return { open, newPerSecond: perSecond * (pooled + sockets), lastsMs, renewedPerIteration: pooled - closed };
}

const requestsIn = (step: Step): number => (loadsResources(step) ? 1 + assumedResources : 1);

/** A loop whose length depends on the responses counts once, since its `max` is often far above the truth. */
const costOf = (flow: readonly FlowNode[], costs: Costs): number => extentOf(flow, { ...costs, rounds: () => 1 }).most;
