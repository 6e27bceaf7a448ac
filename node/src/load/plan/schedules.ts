import type { Plan, Scenario } from './plan.ts';

/** One load of a plan, with the scenarios that share it. All schedules of a run share its stripes, horizon and clock. */
export interface Schedule extends Pick<Plan, 'load' | 'workers' | 'durationMs'> {
  /** The position in `schedulesOf`, and in every other list that has an element for each load. */
  readonly index: number;
  /** The names of its scenarios. */
  readonly name: string;
  /** The positions of its scenarios in the plan. */
  readonly scenarios: readonly number[];
  /** Whether virtual users start the iterations, rather than a rate. */
  readonly isClosed: boolean;
  /** The run times between which it starts iterations. A fixed number of iterations may be used up before `endMs`. */
  readonly startMs: number;
  readonly endMs: number;
}

type Scheduled = Pick<Plan, 'load' | 'workers' | 'durationMs'> & {
  readonly scenarios: readonly Pick<Scenario, 'name' | 'load' | 'workers'>[];
};

const known = new WeakMap<Scheduled, readonly Schedule[]>();

/** Lists the loads of a plan: first the shared load, then those of single scenarios. */
export function schedulesOf(plan: Scheduled): readonly Schedule[] {
  let schedules = known.get(plan);
  if (schedules === undefined) known.set(plan, (schedules = listSchedules(plan)));
  return schedules;
}

function listSchedules(plan: Scheduled): readonly Schedule[] {
  const { durationMs, scenarios } = plan;
  const sharing = [...scenarios.keys()].filter((at) => scenarios[at]!.load === undefined);
  const own = scenarios.flatMap(({ load, workers = null }, at) => (load ? [{ load, workers, scenarios: [at] }] : []));
  return [{ load: plan.load, workers: plan.workers, scenarios: sharing }, ...own].map((each, index) => ({
    ...each,
    index,
    name: each.scenarios.map((at) => scenarios[at]!.name).join(', '),
    isClosed: each.load.model === 'concurrent',
    durationMs,
    startMs: each.load.afterMs ?? 0,
    endMs: Math.min(durationMs, each.load.untilMs ?? Infinity),
  }));
}

/** Returns the load under which the scenario at this position runs. */
export const scheduleOf = (plan: Scheduled, scenario: number): Schedule =>
  schedulesOf(plan).find(({ scenarios }) => scenarios.includes(scenario))!;

/** Returns whether any load has `afterScenario`. The duration of such a plan is only a cap. */
export const hasChains = (plan: Scheduled): boolean => schedulesOf(plan).some(({ load }) => load.follows !== undefined);

export const followsTimestamps = ({ load }: Pick<Schedule, 'load'>): boolean => load.curve?.model === 'timestamps';

/** Says how the arrivals of some loads are spaced. Returns undefined if all of them have users. */
export function arrivalsOf(schedules: readonly Schedule[]): 'even' | 'random' | 'mixed' | undefined {
  const kinds = schedules.filter(({ isClosed }) => !isClosed).map(({ load }) => ('random' in load ? 'random' : 'even'));
  return new Set(kinds).size > 1 ? 'mixed' : kinds[0];
}

/** Returns the load that must end before this one begins, or null. */
export function predecessorOf(plan: Scheduled, { load: { follows } }: Schedule): Schedule | null {
  if (follows === undefined) return null;
  const position = plan.scenarios.findIndex(({ name }) => name === follows.scenario);
  return scheduleOf(plan, position);
}

/** Lists all loads that must end before this one begins, the nearest first. */
export function predecessorsOf(plan: Scheduled, schedule: Schedule): readonly Schedule[] {
  const nearest = predecessorOf(plan, schedule);
  return nearest === null ? [] : [nearest, ...predecessorsOf(plan, nearest)];
}

/** Returns a plan with only this load and its scenarios, so that an estimate for one load can be made for each. */
export function planOf(plan: Plan, { load, workers, scenarios }: Schedule): Plan {
  const shared = ({ load: _load, workers: _workers, ...scenario }: Scenario): Scenario => scenario;
  return { ...plan, load, workers, scenarios: scenarios.map((at) => shared(plan.scenarios[at]!)) };
}

/** Returns whether a run keeps counts for each load, because the totals of the run would not say everything. */
export const countsByLoad = (plan: Scheduled): boolean =>
  schedulesOf(plan).length > 1 || ['afterMs', 'regions', 'pacing'].some((key) => key in plan.load);

/** Lists the regions among which any load is divided. */
export const regionsNamedIn = (plan: Scheduled): readonly string[] => [
  ...new Set(schedulesOf(plan).flatMap(({ load }) => (load.regions ?? []).map(({ name }) => name))),
];

/** Lists when each load is on, given when it really ends. Returns undefined unless the plan `countsByLoad`. */
export const loadTimes = (
  plan: Scheduled,
  endOf: (schedule: Schedule) => number,
): readonly { readonly schedule: Schedule; readonly fromMs: number; readonly toMs: number }[] | undefined =>
  countsByLoad(plan)
    ? schedulesOf(plan).map((schedule) => ({ schedule, fromMs: schedule.startMs, toMs: endOf(schedule) }))
    : undefined;
