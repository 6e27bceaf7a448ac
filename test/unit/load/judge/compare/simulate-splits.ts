import { buildReport } from '../../../../../node/src/load/aggregate/build-report.ts';
import { getOrAdd } from '../../../../../node/src/lib/collections.ts';
import { addMeasurements, clearMeasurements, createMeasurements } from '../../../../../node/src/load/measure/merge.ts';
import { createRow, type SplitRows } from '../../../../../node/src/load/measure/split-rows.ts';
import { StepSplits } from '../../../../../node/src/load/measure/splits.ts';
import { emptyTimeline, withSecond } from '../../../../../node/src/load/measure/timeline/timeline.ts';
import type { RunReport, SplitRowReport } from '../../../../../node/src/load/result/schema/report.ts';
import { Random } from '../../../../simulation/world/random.ts';
import { input, node } from '../../result/sample.ts';

export interface SimulatedValue {
  /** Multiplies its times. */
  readonly factor?: number;
  readonly failedShare?: number;
  /** How often it is chosen, in all steps or in each. */
  readonly weight?: number | Readonly<Record<string, number>>;
  /** The steps to which `factor` and `failedShare` apply. */
  readonly onlyIn?: string;
  readonly standsOut?: NonNullable<SplitRowReport['standsOut']>;
}

export interface SimulatedSplit {
  readonly values: Readonly<Record<string, SimulatedValue>>;
  /** A name with a hyphen makes it a default split. */
  readonly name?: string;
  /** `slowShare` of a step's requests take 30 times as long. */
  readonly steps?: Readonly<
    Record<string, { medianMs?: number; failedShare?: number; slowShare?: number; rate?: number }>
  >;
  readonly seconds?: number;
  /** The requests of each step in a second. */
  readonly rate?: number;
  /** The standard deviations of the logarithms: of the times, and of each value's own level in this run. */
  readonly spread?: number;
  readonly ownDrift?: number;
}

/** Returns the report of a run with one split and log-normal times. The same seed gives the same run. */
export function simulateSplit(seed: number, options: SimulatedSplit): RunReport {
  const { name = 'instance', steps = { home: {} }, seconds = 30, rate = 40, spread = 0.4, ownDrift = 0 } = options;
  const random = new Random(seed, 'run').next;
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const values = Object.entries(options.values).map(([label, value], at) => ({
    ...value,
    label,
    id: at + 1,
    level: ownDrift * normal(),
  }));
  const plan = {
    scenarios: [{ name: 'shop', steps: Object.keys(steps).map((step) => ({ name: step })) }],
    ...(!name.includes('-') && { splits: [{ name, header: 'x-mine' }] }),
  };
  const [whole, measurements] = [createMeasurements(plan), createMeasurements(plan)];
  let timeline = emptyTimeline;
  for (let second = 0; second < seconds; second++) {
    Object.entries(steps).forEach(([stepName, step], at) => {
      const into = measurements.scenarios[0]!.steps[at]!;
      const rows = getOrAdd((into.splits ??= new StepSplits()).recorded, name, (): SplitRows => new Map());
      const lots = values.flatMap((value) => {
        const { weight = 1 } = value;
        return Array<typeof value>(typeof weight === 'number' ? weight : (weight[stepName] ?? 1)).fill(value);
      });
      for (let sent = 0; sent < (step.rate ?? rate); sent++) {
        const value = lots[Math.floor(random() * lots.length)]!;
        const { factor = 1, failedShare = 0 } = (value.onlyIn ?? stepName) === stepName ? value : {};
        const usualMs = (step.medianMs ?? 70) * factor * (random() < (step.slowShare ?? 0) ? 30 : 1);
        const us = 1_000 * usualMs * Math.exp(value.level + spread * normal());
        const row = getOrAdd(rows, value.id, () => createRow(value.label));
        into.responseUs.record(us);
        row.timesUs.record(us);
        into.requests++;
        row.requests++;
        if (random() >= failedShare + (step.failedShare ?? 0)) continue;
        into.errors.set('server_error', ++into.failed);
        row.failed++;
      }
    });
    measurements.scenarios[0]!.succeeded = rate;
    const iterations = { started: rate, dropped: 0, inFlight: 0 };
    timeline = withSecond(timeline, { second, region: 'eu', measurements, iterations });
    addMeasurements(whole, measurements);
    clearMeasurements(measurements);
  }
  const [planned, durationMs] = [rate * seconds, seconds * 1_000];
  const run = { id: `run-${seed}`, load: `${rate} iterations/s`, durationMs, plannedDurationMs: durationMs };
  const report = buildReport(
    input({
      run: { ...input().run, ...run, rules: 2 },
      plan,
      planned,
      timeline,
      regions: [{ region: 'eu', measurements: whole }],
      nodes: [node('a', { fired: planned, answered: planned }, { intervals: seconds, lastInterval: seconds - 1 })],
    }),
  );
  // These runs have no pairs of requests, so the test says what stands out.
  const marked = (row: SplitRowReport): SplitRowReport => {
    const { standsOut } = options.values[row.value ?? ''] ?? options.values[row.value?.replace(/ #1$/, '') ?? ''] ?? {};
    return { ...row, ...(standsOut && { standsOut }) };
  };
  return { ...report, splits: (report.splits ?? []).map((split) => ({ ...split, rows: split.rows.map(marked) })) };
}
