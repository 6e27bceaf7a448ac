import { groupBy } from '../../lib/collections.ts';
import { sumBy, sum } from '../../lib/sum.ts';
import { planLimits, defaultGracefulStopMs } from './limits.ts';
import type { FlowNode, Plan, Scenario, Step } from './plan.ts';
import { predecessorOf, type Schedule, schedulesOf } from './schedules.ts';
import { iterationFlowOf } from './flow.ts';
import { formatDurationMs } from '../../lib/text/units.ts';

// The estimates of requests, connections and traffic share these figures of a load.

/** Returns the highest rate of a load, or null if it has users. */
export const rateOf = ({ load }: Pick<Schedule, 'load'>): number | null =>
  'ratePerSecond' in load ? load.ratePerSecond : null;

/** Returns 0 if the load has no pacing, or if the pacing is known only during the run. */
export const meanPacingMs = ({ load }: Schedule): number =>
  'pacing' in load ? (load.pacing.minMs + load.pacing.maxMs) / 2 : 0;

/** Returns whether only its number of iterations ends a load. */
export const hasNoTimeLimit = ({ load, endMs }: Schedule): boolean =>
  load.iterations !== undefined && endMs === planLimits.durationMs;

/** Returns the duration of a plan, without the loads that end only after a number of iterations. */
export const knownDurationMs = (plan: Plan): number =>
  Math.max(...schedulesOf(plan).map((each) => (hasNoTimeLimit(each) ? each.startMs : each.endMs)));

/** Returns a scenario whose iteration is only this flow, so that an estimate for an iteration can be made for it. */
export const withFlow = (scenario: Scenario, flow: readonly FlowNode[]): Scenario => ({
  ...scenario,
  flow,
  finally: [],
});

/** The period in which a load may run. */
export interface LoadSpan extends Pick<Schedule, 'startMs' | 'endMs'> {
  /** The index of the load that must end before this one begins. */
  readonly predecessor: number | null;
}

export const spanOf = (plan: Plan, schedule: Schedule): LoadSpan => ({
  startMs: schedule.startMs,
  endMs: schedule.endMs,
  predecessor: predecessorOf(plan, schedule)?.index ?? null,
});

/** What a load needs while it runs, such as connections. Lists of demands are indexed by load. */
export interface Demand extends LoadSpan {
  readonly amount: number;
}

/** Adds up the demands of the loads that may be running. Of a load and the loads that wait for it, only the larger side counts. */
export function totalDemand(demands: readonly Demand[], mayBeOn: (demand: Demand) => boolean): number {
  const successors = groupBy([...demands.entries()], ([, { predecessor }]) => String(predecessor));
  const totalAfter = (load: number | null): number =>
    sumBy(successors.get(String(load)) ?? [], ([index, each]) =>
      Math.max(mayBeOn(each) ? each.amount : 0, totalAfter(index)),
    );
  return totalAfter(null);
}

/** Returns the highest total at any one time. Demands that never overlap do not add up. */
export function peakOf(demands: readonly Demand[]): number {
  const totalAt = (ms: number): number => totalDemand(demands, ({ startMs, endMs }) => startMs <= ms && ms < endMs);
  return Math.max(0, ...demands.map(({ startMs }) => totalAt(startMs)));
}

/** Returns the share of a load that each of its regions sends. The map is empty if the load names no regions. */
export function regionShares({ load: { regions = [] } }: Schedule): ReadonlyMap<string, number> {
  const total = sumBy(regions, ({ weight }) => weight);
  return new Map(regions.map(({ name, weight }) => [name, weight / total]));
}

/** Returns how long an iteration pauses: on average on its shortest way, and at most, with the `onStart` of a new user. */
function pausesOf(scenario: Scenario): Extent {
  const costs = timeCosts(scenario.steps, 0, ({ minMs, maxMs }) => Math.max(minMs, maxMs));
  const { most } = extentOf([...(scenario.onStart ?? []), ...iterationFlowOf(scenario)], costs);
  return { least: journeyMs(scenario), most };
}

/** Returns for how long an average iteration of a load pauses, at least or at most. */
export const pauseMsOf = (plan: Plan, { scenarios }: Pick<Schedule, 'scenarios'>, end: 'least' | 'most'): number =>
  weightedMean({ ...plan, scenarios: scenarios.map((at) => plan.scenarios[at]!) }, (each) => pausesOf(each)[end]) || 0;

/** How much one iteration does, at least and at most, if all its steps succeed at the first attempt. */
export interface Extent {
  readonly least: number;
  readonly most: number;
}

/** Counts the requests of an iteration. Calls and messages count too, and so does a step with a cache. */
export function requestsOf(scenario: Scenario): Extent {
  return extentOf(iterationFlowOf(scenario), { step: () => 1 });
}

/** Returns the least time that an iteration pauses, if each think time takes its `minMs` or its `maxMs`. */
export function leastThinkMs(scenario: Scenario, limit: 'minMs' | 'maxMs'): number {
  const costs = timeCosts(scenario.steps, 0, (time) => Math.max(time.minMs, time[limit]));
  return extentOf(iterationFlowOf(scenario), costs).least;
}

/** Returns the mean time that an iteration pauses, on the shortest way through its flow. */
export function journeyMs(scenario: Scenario): number {
  return Math.round((leastThinkMs(scenario, 'minMs') + leastThinkMs(scenario, 'maxMs')) / 2);
}

/** Suggests a `gracefulStop`: the longest think times and a few seconds for the responses, rounded up to ten seconds. */
export function gracefulStopFor(scenario: Scenario): number {
  return Math.min(planLimits.gracefulStopMs, Math.ceil((leastThinkMs(scenario, 'maxMs') + 5_000) / 10_000) * 10_000);
}

/** Returns a longer `duration` and `gracefulStop` if iterations are too long for the plan's values, or else null. */
export function longerTimesFor({ durationMs, scenarios }: Plan): Readonly<Record<string, string>> | null {
  const finishMs = Math.max(...scenarios.map(gracefulStopFor));
  if (2 * Math.max(...scenarios.map(journeyMs)) <= durationMs || 2 * finishMs <= durationMs) return null;
  return {
    duration: formatDurationMs(2 * finishMs),
    ...(finishMs > defaultGracefulStopMs && { gracefulStop: formatDurationMs(finishMs) }),
  };
}

/** Averages a figure of each scenario by their weights. */
export function weightedMean({ scenarios }: Plan, figureOf: (scenario: Scenario) => number): number {
  return sum(scenarios.map((each) => each.weight * figureOf(each))) / sum(scenarios.map(({ weight }) => weight));
}

export type Loop = Extract<FlowNode, { type: 'forEach' | 'repeat' }>;

type Pause = Readonly<Record<'minMs' | 'maxMs', number>>;

/** What the parts of a flow cost, in a unit such as requests, bytes or milliseconds. */
export interface Costs {
  /** `index` is a position in `steps` of the scenario. */
  readonly step: (index: number) => number;
  /** By default, a further row costs nothing. `set` is a position in `sets` of the plan. */
  readonly nextRow?: (set: number) => number;
  /** By default, pauses cost nothing. */
  readonly pause?: (time: Pause) => number;
  /** By default, parallel branches add up. */
  readonly parallel?: (ofBranches: readonly number[]) => number;
  /** The rounds to assume for a loop without a fixed length. By default, it may run any number up to its `max`. */
  readonly rounds?: (loop: Loop) => number | undefined;
}

const meanMs = ({ minMs, maxMs }: Pause): number => (minMs + maxMs) / 2;

/** Returns the costs in milliseconds, if each step takes `responseMs` before its think time. */
export const timeCosts = (steps: readonly Step[], responseMs: number, pause = meanMs): Costs => ({
  step: (index) => responseMs + pause(steps[index]!.thinkTime ?? { minMs: 0, maxMs: 0 }),
  pause,
  parallel: (times) => Math.max(0, ...times),
});

const exactly = (cost: number): Extent => ({ least: cost, most: cost });

/** Returns the costs of the cheapest and the most expensive way through a flow. */
export const extentOf = (flow: readonly FlowNode[], costs: Costs): Extent => combined(flow, costs, sum);

function combined(nodes: readonly FlowNode[], costs: Costs, combine: (numbers: readonly number[]) => number): Extent {
  const extents = nodes.map((node) => extentOfNode(node, costs));
  return { least: combine(extents.map(({ least }) => least)), most: combine(extents.map(({ most }) => most)) };
}

function extentOfNode(node: FlowNode, costs: Costs): Extent {
  if (node.type === 'step') return exactly(costs.step(node.step));
  if (node.type === 'nextRow') return exactly(costs.nextRow?.(node.set) ?? 0);
  if (node.type === 'pause') return exactly(costs.pause?.(node) ?? 0);
  if (!('steps' in node)) return exactly(0);
  switch (node.type) {
    case 'if': {
      const [one, other] = [extentOf(node.steps, costs), extentOf(node.else, costs)];
      return { least: Math.min(one.least, other.least), most: Math.max(one.most, other.most) };
    }
    case 'forEach':
    case 'repeat': {
      const [round, rounds] = [extentOf(node.steps, costs), roundsOf(node, costs)];
      const between = node.type === 'repeat' ? (costs.pause?.({ minMs: node.everyMs, maxMs: node.everyMs }) ?? 0) : 0;
      const total = (end: keyof Extent): number => round[end] * rounds[end] + between * (rounds[end] - 1);
      return { least: total('least'), most: total('most') };
    }
    case 'scope':
      return extentOf([{ type: 'step', step: node.step }, ...node.steps], costs);
    case 'group':
      return extentOf(node.steps, costs);
    case 'parallel':
      return combined(node.steps, costs, costs.parallel ?? sum);
  }
}

function roundsOf(loop: Loop, costs: Costs): Extent {
  const known = loop.type === 'repeat' && loop.until === null ? loop.max : costs.rounds?.(loop);
  return known === undefined ? { least: loop.type === 'repeat' ? 1 : 0, most: loop.max } : exactly(known);
}
