import { sumBy } from '../../lib/sum.ts';
import { planLimits } from './limits.ts';
import type { FlowNode, Scenario } from './plan.ts';
import type { Schedule } from './schedules.ts';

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

/** Returns a scenario whose iteration is only this flow, so that an estimate for an iteration can be made for it. */
export const withFlow = (scenario: Scenario, flow: readonly FlowNode[]): Scenario => ({
  ...scenario,
  flow,
  finally: [],
});

/** An amount that is needed between two run times. */
export interface Demand {
  readonly startMs: number;
  readonly endMs: number;
  readonly amount: number;
}

/** Returns the highest total at any one time. Demands that never overlap do not add up. */
export function peakOf(demands: readonly Demand[]): number {
  const totalAt = (ms: number): number =>
    sumBy(demands, ({ startMs, endMs, amount }) => (startMs <= ms && ms < endMs ? amount : 0));
  return Math.max(0, ...demands.map(({ startMs }) => totalAt(startMs)));
}

/** Returns the share of a load that each of its regions sends. The map is empty if the load names no regions. */
export function regionShares({ load: { regions = [] } }: Schedule): ReadonlyMap<string, number> {
  const total = sumBy(regions, ({ weight }) => weight);
  return new Map(regions.map(({ name, weight }) => [name, weight / total]));
}
