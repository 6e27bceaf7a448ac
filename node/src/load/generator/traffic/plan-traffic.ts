import { sumBy } from '../../../lib/sum.ts';
import { journeyMs, type LoadSpan, meanPacingMs, rateOf, spanOf, weightedMean } from '../../plan/estimates.ts';
import type { Plan } from '../../plan/plan.ts';
import { planOf, type Schedule, schedulesOf } from '../../plan/schedules.ts';
import { arrivalsBefore } from '../../schedule/arrivals.ts';
import { totalAt } from '../../schedule/curve.ts';
import { needsOfLoad } from '../connection-needs.ts';
import { sampleBaseUrl } from './sample-request.ts';
import { ScenarioSampler } from './scenario-traffic.ts';
import { newConnection, sumOf, times, type Traffic } from './traffic.ts';
import { sequencesOf } from '../../plan/flow.ts';
import { assumedResources, loadsResources } from '../../plan/steps.ts';

/** A figure is null if the target determines it. */
interface LoadTraffic extends LoadSpan {
  readonly ofIteration: Traffic;
  /** The iterations per second at the peak. */
  readonly perSecond: number | null;
  readonly total: Traffic | null;
}

export interface PlanTraffic {
  readonly loads: readonly LoadTraffic[];
  /** The setup, the teardown, and each load whose total is known. */
  readonly total: Traffic;
  /** One iteration of each load. */
  readonly ofIterations: Traffic;
  /** Whether the plan may send less, because of a condition, a loop of unknown length or a cache. */
  readonly isUpperBound: boolean;
  /** Whether a step sends a value whose size is known only during the run. */
  readonly hasAssumedValues: boolean;
  /** How many resources the estimate assumes for each page. Absent if the plan loads none. */
  readonly assumedResources?: number;
}

/**
 * Estimates what a valid plan sends if every step succeeds at once, without redirects, cookies or the opening of
 * shared connections. It reads no file, and gives the same figures each time.
 */
export function trafficOf(plan: Plan): PlanTraffic {
  const sampler = new ScenarioSampler(plan);
  const loads = schedulesOf(plan).map((schedule) => trafficOfLoad(plan, schedule, sampler));
  const hooks = [plan.setup ?? [], plan.teardown ?? []].flat().map((hook) => sampler.trafficOf(hook).ofIteration);
  return {
    loads,
    total: sumOf([...hooks, ...loads.flatMap(({ total }) => total ?? [])]),
    ofIterations: sumOf(loads.map(({ ofIteration }) => ofIteration)),
    isUpperBound: sampler.isUpperBound,
    hasAssumedValues: sampler.hasAssumedValues,
    ...(sequencesOf(plan).some(({ steps }) => steps.some(loadsResources)) && { assumedResources }),
  };
}

function trafficOfLoad(whole: Plan, schedule: Schedule, sampler: ScenarioSampler): LoadTraffic {
  const { isClosed, workers } = schedule;
  const span = spanOf(whole, schedule);
  const plan = planOf(whole, schedule);
  const { renewedPerIteration } = needsOfLoad(plan, schedule);
  const weights = sumBy(plan.scenarios, ({ weight }) => weight);
  const scenarios = schedule.scenarios.map((at) => ({
    share: whole.scenarios[at]!.weight / weights,
    ...sampler.trafficOf(whole.scenarios[at]!, renewedPerIteration >= 1),
  }));
  const connection = newConnection(plan, /^https:/i.test(sampleBaseUrl(plan)), plan.httpVersion === '2');
  const ofIteration = sumOf([
    ...scenarios.map((each) => times(each.share, each.ofIteration)),
    times(renewedPerIteration, connection),
  ]);

  const thinkMs = weightedMean(plan, journeyMs);
  const cycleMs = meanPacingMs(schedule) > 0 ? Math.max(meanPacingMs(schedule), thinkMs) : null;
  const perSecond = rateOf(schedule) ?? (cycleMs === null ? null : (workers! * 1000) / cycleMs);
  const iterations = iterationsOf(schedule, cycleMs);
  if (iterations === null) return { ...span, ofIteration, perSecond, total: null };
  // Under a rate, assume that an iteration keeps its user for its think times and one more second.
  const users = isClosed ? workers! : Math.min(workers ?? Infinity, Math.ceil(perSecond! * (1 + thinkMs / 1000)));
  const total = sumOf([
    times(iterations, ofIteration),
    // A user starts and stops once for each scenario that it runs.
    ...scenarios.map(({ share, ofUser }) => times(Math.min(users, share * iterations), ofUser)),
    isClosed && plan.connections === 'perUser' ? times(users, connection) : {},
  ]);
  return { ...span, ofIteration, perSecond, total };
}

/** `cycleMs` is the time between two iterations of a user, or null if the target determines it. */
function iterationsOf({ isClosed, load, workers, startMs, endMs }: Schedule, cycleMs: number | null): number | null {
  if (!isClosed) return arrivalsBefore(load, endMs);
  if (cycleMs === null) return load.iterations ?? null;
  const userMs = load.curve === undefined ? workers! * (endMs - startMs) : totalAt(load.curve, endMs) * 1000;
  return Math.min(Math.max(workers!, userMs / cycleMs), load.iterations ?? Infinity);
}
