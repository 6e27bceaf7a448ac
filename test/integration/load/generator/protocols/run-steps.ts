import { expect } from 'vitest';
import { createEngine } from '../../../../../node/src/load/generator/create-engine.ts';
import { HttpClient, type HttpPlatform } from '../../../../../node/src/load/generator/http/client.ts';
import { loadProtocols } from '../../../../../node/src/load/generator/protocols/protocols.ts';
import { iterateOnce } from '../../../../../node/src/load/generator/single-iteration.ts';
import type { PlanFiles } from '../../../../../node/src/load/plan/plan-files.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import type { ScenarioMeasurements, StepMeasurements } from '../../../../../node/src/load/measure/measurements.ts';
import { addMeasurements, createMeasurements, sumOfSteps } from '../../../../../node/src/load/measure/merge.ts';
import { loopWith } from '../../../../support/loop-with.ts';
import { planOf } from '../../../../unit/load/plan/a-plan.ts';
import { ShiftedClock } from '../a-client.ts';

/** Returns a plan with one user. `steps` is a list in YAML, and `config` has further keys. */
export function planWith(baseUrl: string, steps: string, config = '', files?: PlanFiles): Plan {
  const text = `version: '1.0'
config: { baseUrl: '${baseUrl}', duration: 1h, timeout: 10m, workers: 1, ${config} }
load: { model: concurrent }
scenarios:
  - name: visit
    steps:
${steps.replaceAll(/^/gm, '      ')}`;
  return planOf(text, files);
}

export interface Outcome {
  readonly steps: readonly StepMeasurements[];
  /** Such as `reset_error: the reason`. Empty if the iteration succeeded. */
  readonly failure: string;
  readonly values: Readonly<Record<string, string>>;
}

/** Runs one iteration of the first scenario. */
export async function iterate(plan: Plan, platform: HttpPlatform = {}): Promise<Outcome> {
  const measurements = createMeasurements(plan);
  const client = new HttpClient(plan, platform);
  const scenario = plan.scenarios[0]!;
  const { failure, values } = (await iterateOnce({ plan, scenario, client, platform, measurements, seed: 1 }))!;
  return {
    steps: measurements.scenarios[0]!.steps,
    failure: failure === null ? '' : [failure.category, failure.reason].filter(Boolean).join(': '),
    values: Object.fromEntries(values.map(({ name, text }) => [name, text])),
  };
}

/**
 * Starts a plan in a real engine. `end` ends the load, calls `meanwhile`, puts the clock forward by `afterMs`, and cuts
 * off what still runs. It expects a row of samples for each request that was counted.
 */
export async function startEngine(
  plan: Plan,
  platform: HttpPlatform = {},
): Promise<{ csv(): string; end(afterMs: number, meanwhile?: () => unknown): Promise<ScenarioMeasurements> }> {
  const clock = new ShiftedClock();
  const measurements = createMeasurements(plan);
  let finish = (): void => undefined;
  const finished = new Promise<void>((resolve) => (finish = resolve));
  let csv = '';
  const { engine } = createEngine(
    {
      plan,
      modules: await loadProtocols(plan),
      seed: 1,
      share: { node: 'a', index: 0, of: 1 },
      started: () => undefined,
      samples: { runId: 'r', emit: (batch) => (csv += Buffer.from(batch.csv).toString()) },
      emit(interval) {
        addMeasurements(measurements, interval.measurements);
        if (interval.final) finish();
      },
    },
    { ...platform, loop: loopWith(clock.nowMs) },
  );
  const startMs = clock.nowMs();
  engine.setTables([{ fromMs: 0, slots: ['a'] }]);
  engine.extendHorizon(plan.durationMs);
  engine.start(startMs, startMs);
  return {
    csv: () => csv,
    async end(afterMs, meanwhile) {
      const runMs = Math.ceil(clock.nowMs() - startMs);
      engine.drain(runMs, runMs + afterMs);
      await meanwhile?.();
      clock.shiftMs += afterMs;
      await finished;
      const rows = csv.split('\n').filter((row) => row !== '' && !row.includes(',unanswered,'));
      expect(rows).toHaveLength(sumOfSteps(measurements).requests);
      return measurements.scenarios[0]!;
    },
  };
}

/** A machine on which every name is that of the metadata server, and nothing can be sent. */
export const nearMetadata: HttpPlatform = {
  lookup: (_host, callback) => callback(null, ['169.254.169.254']),
  network: {
    maxConnections: 10,
    connect() {
      throw new Error('the guard has let a connection pass');
    },
  },
};
