import { iterationFlowOf } from './flow.ts';
import { planLimits } from './limits.ts';
import type { FlowNode, Plan, Scenario } from './plan.ts';

/** How much one iteration does, at least and at most, if all its steps succeed at the first attempt. */
export interface Extent {
  readonly least: number;
  readonly most: number;
}

/** Counts the requests of an iteration. Calls and messages count too, and so does a step with a cache. */
export function requestsOf(scenario: Scenario): Extent {
  return extentOf(iterationFlowOf(scenario), { step: () => 1, pause: () => 0, parallel: sum });
}

/** Returns the least time that an iteration pauses, if each think time takes its `minMs` or its `maxMs`. */
export function leastThinkMs(scenario: Scenario, limit: 'minMs' | 'maxMs'): number {
  const pause: Costs['pause'] = (time) => Math.max(time.minMs, time[limit]);
  const step = (index: number): number => pause(scenario.steps[index]!.thinkTime ?? { minMs: 0, maxMs: 0 });
  return extentOf(iterationFlowOf(scenario), { step, pause, parallel: (times) => Math.max(...times) }).least;
}

/** Returns the mean time that an iteration pauses, on the shortest way through its flow. */
export function journeyMs(scenario: Scenario): number {
  return Math.round((leastThinkMs(scenario, 'minMs') + leastThinkMs(scenario, 'maxMs')) / 2);
}

/** Suggests a `gracefulStop`: the longest think times and a few seconds for the responses, rounded up to ten seconds. */
export function gracefulStopFor(scenario: Scenario): number {
  return Math.min(planLimits.gracefulStopMs, Math.ceil((leastThinkMs(scenario, 'maxMs') + 5_000) / 10_000) * 10_000);
}

/** Averages a figure of each scenario by their weights. */
export function weightedMean({ scenarios }: Plan, figureOf: (scenario: Scenario) => number): number {
  return sum(scenarios.map((each) => each.weight * figureOf(each))) / sum(scenarios.map(({ weight }) => weight));
}

interface Costs {
  readonly step: (index: number) => number;
  readonly pause: (time: { readonly minMs: number; readonly maxMs: number }) => number;
  readonly parallel: (ofBranches: readonly number[]) => number;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);
const exactly = (cost: number): Extent => ({ least: cost, most: cost });

function extentOf(flow: readonly FlowNode[], costs: Costs, combine = sum): Extent {
  const extents = flow.map((node) => extentOfNode(node, costs));
  return { least: combine(extents.map(({ least }) => least)), most: combine(extents.map(({ most }) => most)) };
}

function extentOfNode(node: FlowNode, costs: Costs): Extent {
  if (node.type === 'step') return exactly(costs.step(node.step));
  if (node.type === 'set' || node.type === 'call' || node.type === 'record') return exactly(0);
  if (node.type === 'pause') return exactly(costs.pause(node));
  const { least, most } = extentOf(node.steps, costs, node.type === 'parallel' ? costs.parallel : sum);
  switch (node.type) {
    case 'if': {
      const other = extentOf(node.else, costs);
      return { least: Math.min(least, other.least), most: Math.max(most, other.most) };
    }
    case 'forEach':
      return { least: 0, most: most * node.max };
    case 'repeat': {
      const between = costs.pause({ minMs: node.everyMs, maxMs: node.everyMs }) * (node.max - 1);
      return { least: node.until === null ? least * node.max + between : least, most: most * node.max + between };
    }
    case 'scope':
      return { least: least + costs.step(node.step), most: most + costs.step(node.step) };
    case 'group':
    case 'parallel':
      return { least, most };
  }
}
