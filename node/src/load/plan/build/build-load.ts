import { planLimits } from '../limits.ts';
import type { CurvePoint, LineCurve, LoadCurve, Plan, Scenario } from '../plan.ts';
import type { PlanInput } from '../schema/schema.ts';
import { buildThinkTime } from './build-step.ts';
import type { Absent } from '../draft/draft.ts';
import { earliestStartMs, latestEndMs, lengthMsOf } from './load-times.ts';
import { sum } from '../../../lib/sum.ts';
import type { RowCounts } from '../row-times.ts';

export type LoadInput = NonNullable<PlanInput['load']>;
type InputOf<Model extends LoadInput['model']> = Extract<LoadInput, { model: Model }>;

export type Iterations = Pick<Plan['load'], 'iterations' | 'countedTable'>;
type Built = Pick<Plan, 'workers' | 'load'>;

/** The Rust tool has the same default. */
const defaultVirtualUsers = 10;
/** k6 has the same defaults. */
const defaultStart = { rps: 0, concurrent: 1 };

/**
 * A test meets the same random arrivals in every run, so an unusually calm pattern would flatter its target for good. A
 * search chose these seeds, because their queues are close to the average in short and long runs (ADR 160).
 */
const typicalSeeds = [377_777, 131_478, 75_379, 286_234, 114_042, 229_771];

/** Loads with the same seed would have their bursts at the same times. */
const seedOf = (load: number): number => typicalSeeds[load] ?? load;

/**
 * Builds the parts of a plan, and of each of its scenarios, that say how much load there is, and when. `rowsOf` returns
 * the number that `iterations: rows` stands for in a scenario. `counts` has the rows over time for any `times`.
 */
export function buildLoads(
  { config, load, scenarios }: PlanInput,
  rowsOf: (scenario: number) => Iterations,
  counts: ReadonlyMap<string, RowCounts>,
): Built & { readonly durationMs: number; readonly ofScenarios: readonly Pick<Scenario, 'workers' | 'load'>[] } {
  const timed = { config, load, scenarios };
  const endOf = (input: LoadInput): number => latestEndMs(input, timed) ?? planLimits.durationMs;
  const inputs = [load, ...scenarios.map((each) => each.load)].filter((each) => each !== undefined);
  const durationMs = Math.max(...inputs.map(endOf));
  const build = (input: LoadInput, scenario: number): Built => {
    const startMs = earliestStartMs(input, timed);
    const endMs = startMs + (lengthMsOf(input, timed) ?? Infinity);
    // A load that follows another keeps its length wherever the run moves it.
    const hasOwnEnd = endMs < (input.afterScenario === undefined ? durationMs : Infinity);
    return buildLoad(input, {
      workers: input === load ? config.workers : undefined,
      startMs,
      untilMs: hasOwnEnd ? endMs : undefined,
      rows: () => rowsOf(scenario),
      curve:
        input.model === 'timestamps'
          ? { model: input.model, ...counts.get(input.times)!, speed: input.speed }
          : curveOf(input),
      random: { seed: seedOf(inputs.indexOf(input)), lengthMs: (hasOwnEnd ? endMs : durationMs) - startMs },
    });
  };
  const sharing = Math.max(
    0,
    scenarios.findIndex((each) => each.load === undefined),
  );
  const ofScenarios = scenarios.map((each, at) => {
    if (each.load === undefined || at === sharing) return {};
    const own = build(each.load, at);
    return { load: own.load, ...(own.workers !== null && { workers: own.workers }) };
  });
  return { ...build(load ?? scenarios[sharing]!.load!, sharing), durationMs, ofScenarios };
}

/** Returns the highest number of users of a load. `workers` is that of `config`, if it applies to the load. */
export function usersOf(load: InputOf<'concurrent'>, workers: number | Absent): number {
  const curve = curveOf(load);
  return curve === null ? (load.users ?? workers ?? defaultVirtualUsers) : highestOf(curve);
}

/** What the rest of the plan says about a load. */
interface LoadContext {
  readonly workers: number | undefined;
  readonly startMs: number;
  readonly untilMs: number | undefined;
  readonly rows: () => Iterations;
  readonly curve: LoadCurve | null;
  readonly random: { readonly seed: number; readonly lengthMs: number };
}

function buildLoad(input: LoadInput, { workers, startMs, untilMs, rows, curve, random }: LoadContext): Built {
  const { afterScenario: scenario, after: delayMs = 0 } = input;
  const after = startMs > 0 && { afterMs: startMs };
  const iterations = 'iterations' in input ? input.iterations : undefined;
  const common = {
    ...(curve && { curve: { ...curve, ...after } }),
    ...(iterations !== undefined && (iterations === 'rows' ? rows() : { iterations })),
    ...after,
    ...(untilMs !== undefined && { untilMs }),
    ...(scenario !== undefined && { follows: { scenario, delayMs, earliestMs: startMs } }),
    ...(input.regions && { regions: Object.entries(input.regions).map(([name, weight]) => ({ name, weight })) }),
  };
  if (input.model !== 'concurrent') {
    const ratePerSecond = curve === null ? (input as InputOf<'rps'>).target! : highestOf(curve);
    const spacing = input.arrivals === 'random' && { random };
    return {
      workers: input.maxInFlight ?? workers ?? null,
      load: { model: 'rps', ratePerSecond, ...common, ...spacing },
    };
  }
  const { iterationsPerUser } = input;
  const users = usersOf(input, workers);
  const pacing = buildThinkTime({ thinkTime: input.pacing });
  const perUser = iterationsPerUser !== undefined && { iterations: users * iterationsPerUser, iterationsPerUser };
  return { workers: users, load: { model: 'concurrent', ...common, ...perUser, ...(pacing && { pacing }) } };
}

/** Returns the rate or the number of users over time, or null if it is constant or comes from data. */
export function curveOf(load: LoadInput): LineCurve | null {
  switch (load.model) {
    case 'timestamps':
      return null;
    case 'ramp':
      return rampCurve(load);
    case 'dailytraffic':
      return dailyCurve(load);
    case 'rps':
    case 'concurrent':
      return load.stages === undefined ? null : stagesCurve(load.stages, load.start ?? defaultStart[load.model]);
  }
}

function rampCurve({ min, max, rampDuration }: InputOf<'ramp'>): LineCurve {
  const points = [{ atMs: 0, value: min, total: 0 }];
  const thirds = [max, max, min];
  for (const [index, value] of thirds.entries()) addLine(points, ((index + 1) / thirds.length) * rampDuration, value);
  return { model: 'ramp', points };
}

function dailyCurve(load: InputOf<'dailytraffic'>): LineCurve {
  const { min, mid, max, cycleDuration } = load;
  const points = [{ atMs: 0, value: min, total: 0 }];
  const phases = [
    [load.morningRampRatio, max],
    [load.peakSustainRatio, max],
    [load.midDeclineRatio, mid],
    [load.midSustainRatio, mid],
    [load.eveningDeclineRatio, min],
  ] as const;
  let share = 0;
  for (const [ratio, value] of phases) addLine(points, Math.min(1, (share += ratio)) * cycleDuration, value);
  addLine(points, cycleDuration, min);
  return { model: 'dailytraffic', points, repeats: true };
}

function stagesCurve(stages: NonNullable<InputOf<'rps'>['stages']>, start: number): LineCurve {
  const points = [{ atMs: 0, value: start, total: 0 }];
  for (const { target, duration } of stages) addLine(points, points.at(-1)!.atMs + duration, target);
  return { model: 'stages', points };
}

/** Adds a straight line to a value that it reaches at a run time, and the area below it. */
function addLine(points: CurvePoint[], untilMs: number, value: number): void {
  const last = points.at(-1)!;
  const atMs = Math.round(untilMs);
  points.push({ atMs, value, total: last.total + ((last.value + value) * (atMs - last.atMs)) / 2000 });
}

/** For timestamps, this is the rate in the busiest whole second of the data. */
export function highestOf(curve: LoadCurve): number {
  if (curve.model !== 'timestamps') return curve.points.reduce((highest, { value }) => Math.max(highest, value), 0);
  const { counts, slotsPerSecond, speed } = curve;
  let most = 0;
  for (let at = 0; at < counts.length; at += slotsPerSecond)
    most = Math.max(most, sum(counts.slice(at, at + slotsPerSecond)));
  return most * speed;
}
