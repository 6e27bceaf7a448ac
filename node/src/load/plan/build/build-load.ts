import { invariant } from '../../../lib/invariant.ts';
import { planLimits } from '../limits.ts';
import type { CurvePoint, LoadCurve, Plan } from '../plan.ts';
import type { PlanInput } from '../schema/schema.ts';

type LoadInput = PlanInput['load'];
type InputOf<Model extends LoadInput['model']> = Extract<LoadInput, { model: Model }>;

interface LoadConfig {
  readonly config: Pick<PlanInput['config'], 'duration' | 'workers'>;
  readonly load: LoadInput;
}

/** The Rust tool has the same default. */
const defaultVirtualUsers = 10;
/** k6 has the same defaults. */
const defaultStart = { rps: 0, concurrent: 1 };

/** Builds the parts of a plan that say how much load there is, and for how long. */
export function buildLoad({ config, load }: LoadConfig): Pick<Plan, 'durationMs' | 'workers' | 'load'> {
  const curve = curveOf(load);
  // Only a plan with `iterations` has neither a duration nor stages.
  const durationMs = config.duration ?? (curve?.model === 'stages' ? curve.points.at(-1)!.atMs : planLimits.durationMs);
  if (load.model === 'concurrent') {
    if (curve === null)
      return { durationMs, workers: config.workers ?? defaultVirtualUsers, load: { model: 'concurrent' } };
    return { durationMs, workers: highestOf(curve), load: { model: 'concurrent', curve } };
  }
  const workers = config.workers ?? null;
  if (curve !== null) return { durationMs, workers, load: { model: 'rps', ratePerSecond: highestOf(curve), curve } };
  invariant(load.model === 'rps' && load.target !== undefined, 'a rate without a curve needs a target');
  return { durationMs, workers, load: { model: 'rps', ratePerSecond: load.target } };
}

/** Returns the rate or the number of users over time, or null if it is constant. */
export function curveOf(load: LoadInput): LoadCurve | null {
  switch (load.model) {
    case 'ramp':
      return rampCurve(load);
    case 'dailytraffic':
      return dailyCurve(load);
    case 'rps':
    case 'concurrent':
      return load.stages === undefined ? null : stagesCurve(load.stages, load.start ?? defaultStart[load.model]);
  }
}

function rampCurve({ min, max, rampDuration }: InputOf<'ramp'>): LoadCurve {
  const points = [{ atMs: 0, value: min, total: 0 }];
  const thirds = [max, max, min];
  for (const [index, value] of thirds.entries()) addLine(points, ((index + 1) / thirds.length) * rampDuration, value);
  return { model: 'ramp', points };
}

function dailyCurve(load: InputOf<'dailytraffic'>): LoadCurve {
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

function stagesCurve(stages: NonNullable<InputOf<'rps'>['stages']>, start: number): LoadCurve {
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

function highestOf({ points }: LoadCurve): number {
  return points.reduce((highest, { value }) => Math.max(highest, value), 0);
}
