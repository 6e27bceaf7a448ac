import { buildReport } from '../../../../../node/src/load/aggregate/build-report.ts';
import type { StepMeasurements } from '../../../../../node/src/load/measure/measurements.ts';
import { addMeasurements, clearMeasurements, createMeasurements } from '../../../../../node/src/load/measure/merge.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { emptyTimeline, withSecond } from '../../../../../node/src/load/measure/timeline/timeline.ts';
import { Random } from '../../../../simulation/world/random.ts';
import { input, node } from '../../result/sample.ts';

interface SimulatedStep {
  readonly medianMs?: number;
  /** Multiplies all times, or only those of the slowest tenth. */
  readonly factor?: number;
  readonly tailFactor?: number;
  readonly failedShare?: number;
  /** Multiplies all times of a second as well. */
  readonly factorAt?: (second: number) => number;
  /** The standard deviation of the logarithms of the times. */
  readonly spread?: number;
  /** Replaces the rate of the run, and may be a fraction. */
  readonly rate?: number;
}

export interface SimulatedRun {
  readonly steps?: Readonly<Record<string, SimulatedStep>>;
  readonly seconds?: number;
  readonly rate?: number;
  /** The standard deviation of the drift, as a fraction of the response times. */
  readonly drift?: number;
}

/** The drift keeps this much of its value from one second to the next, so it lasts about ten seconds. */
const persistence = 0.9;
/** 90 % of a standard normal distribution lie below this. */
const tailStart = 1.28;

/** Returns the report of a run with log-normal response times, whose level drifts. The same seed gives the same run. */
export function simulate(seed: number, options: SimulatedRun = {}): RunReport {
  const { steps = { home: {} }, seconds = 60, rate = 100, drift = 0.05 } = options;
  const random = new Random(seed, 'run').next;
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const plan = { scenarios: [{ name: 'shop', steps: Object.keys(steps).map((name) => ({ name })) }] };
  const [whole, measurements] = [createMeasurements(plan), createMeasurements(plan)];
  let timeline = emptyTimeline;
  let level = drift * normal();
  const send = (
    into: StepMeasurements,
    { medianMs = 40, factor = 1, tailFactor = 1, failedShare = 0, factorAt = () => 1, spread = 0.4 }: SimulatedStep,
    second: number,
  ): void => {
    const luck = normal();
    into.responseUs.record(
      1_000 *
        medianMs *
        factor *
        factorAt(second) *
        (luck > tailStart ? tailFactor : 1) *
        Math.exp(level + spread * luck),
    );
    into.requests++;
    if (random() < failedShare) into.errors.set('server_error', ++into.failed);
  };
  for (let second = 0; second < seconds; second++) {
    level = persistence * level + Math.sqrt(1 - persistence ** 2) * drift * normal();
    Object.values(steps).forEach((step, at) => {
      const dueAt = (time: number): number => Math.ceil(time * (step.rate ?? rate));
      for (let sent = dueAt(second); sent < dueAt(second + 1); sent++)
        send(measurements.scenarios[0]!.steps[at]!, step, second);
    });
    measurements.scenarios[0]!.succeeded = rate;
    const iterations = { started: rate, dropped: 0, inFlight: 0 };
    timeline = withSecond(timeline, { second, region: 'eu', measurements, iterations });
    addMeasurements(whole, measurements);
    clearMeasurements(measurements);
  }
  const [planned, durationMs] = [rate * seconds, seconds * 1_000];
  const run = {
    id: `run-${seed}`,
    load: `${rate} iterations/s`,
    durationMs,
    plannedDurationMs: durationMs,
    rules: 2,
  } as const;
  return buildReport(
    input({
      run: { ...input().run, ...run },
      plan,
      planned,
      timeline,
      regions: [{ region: 'eu', measurements: whole }],
      nodes: [node('a', { fired: planned, answered: planned }, { intervals: seconds, lastInterval: seconds - 1 })],
    }),
  );
}
