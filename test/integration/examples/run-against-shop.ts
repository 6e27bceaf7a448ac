import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { listener, type ShopRequest } from '../../../examples/shop/http.ts';
import { createShop } from '../../../examples/shop/shop.ts';
import { loadPlan } from '../../../node/src/cli/plan/plan-file.ts';
import { monotonicMs } from '../../../node/src/lib/clock.ts';
import { createEngine } from '../../../node/src/load/generator/create-engine.ts';
import type { Load, Plan, Step } from '../../../node/src/load/plan/plan.ts';
import { addMeasurements, createMeasurements } from '../../../node/src/load/measure/merge.ts';
import type { Measurements, ScenarioMeasurements } from '../../../node/src/load/measure/measurements.ts';
import { NodeTokens } from '../../../node/src/load/run/node-tokens.ts';
import { loopWith } from '../../support/loop-with.ts';
import { planOf } from '../../unit/load/plan/a-plan.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { intervalToJson } from '../../../node/src/load/measure/encoding/encoding.ts';
import { StandaloneResult } from '../../../node/src/load/run/standalone-result.ts';
import { expectSentAsPlanned } from '../../support/sent-warnings.ts';

/** The address in the example plans. */
const shopUrl = 'http://127.0.0.1:18080';
const hourMs = 3_600_000;

export interface Outcome {
  /** By the names of the scenarios. */
  readonly scenarios: ReadonlyMap<string, ScenarioMeasurements>;
  /** What arrived at the shop. */
  readonly requests: readonly ShopRequest[];
}

/** Lists what arrived, without repetitions. */
export function arrived({ requests }: Outcome): readonly string[] {
  const lines = requests.map(({ method, url }) => `${method} ${url.pathname}${url.search}`);
  return [...new Set(lines.map((line) => line.replace(/[0-9a-f]{8}-[0-9a-f-]{27}/, 'ID')))].sort();
}

/**
 * Returns the number of iterations of each scenario, which follows from the weights, or text if some failed.
 */
export function succeeded({ scenarios }: Outcome): Readonly<Record<string, number | string>> {
  const counts = [...scenarios].map(([name, each]) => [
    name,
    each.failed === 0 ? each.succeeded : `${each.failed} failed`,
  ]);
  return Object.fromEntries(counts) as Readonly<Record<string, number | string>>;
}

/**
 * Runs a plan against a shop in which every checkout succeeds: a hundred iterations that start within half a second,
 * or, with `closed`, as many as these users need for these requests. Nobody thinks between requests, and no response is
 * too slow, because this machine may be busy.
 */
export async function runAgainstShop(
  file: string,
  closed?: { readonly users: number; readonly requests: number },
): Promise<Outcome> {
  const requests: ShopRequest[] = [];
  let enough = (): void => undefined;
  const answer = createShop(() => 0.5);
  const server = createServer(
    listener((request) => {
      requests.push(request);
      if (requests.length === closed?.requests) enough();
      return answer(request);
    }),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const { text, files } = await loadPlan(file);
  const plan = planOf(text.replaceAll(shopUrl, `http://127.0.0.1:${port}`), files);
  const { scenarios } =
    closed === undefined
      ? await run(hurried(plan, { model: 'rps', ratePerSecond: 200 }, { durationMs: 500, workers: null }))
      : await run(
          hurried(plan, { model: 'concurrent' }, { durationMs: hourMs, workers: closed.users }),
          (drain) => (enough = drain),
        );
  await new Promise((resolve) => server.close(resolve));
  return { scenarios: new Map(scenarios.map((each, index) => [plan.scenarios[index]!.name, each])), requests };
}

function hurried(plan: Plan, load: Load, amount: Pick<Plan, 'durationMs' | 'workers'>): Plan {
  const hurriedStep = (step: Step): Step => ({
    ...step,
    thinkTime: null,
    assertions: step.assertions.map((each) => (each.type === 'responseTime' ? { ...each, maxMs: hourMs } : each)),
  });
  const scenarios = plan.scenarios.map((scenario) => ({ ...scenario, steps: scenario.steps.map(hurriedStep) }));
  return { ...plan, ...amount, load, timeoutMs: hourMs, scenarios };
}

/** Runs a plan to its end, or until `onDrain` calls the function that it receives. */
async function run(plan: Plan, onDrain?: (drain: () => void) => void): Promise<Measurements> {
  const measurements = createMeasurements(plan);
  const result = new StandaloneResult(plan, { id: 'run', planHash: '' });
  const tokens = new NodeTokens(plan, {});
  const startMs = monotonicMs();
  // An engine that is behind for two seconds drops arrivals, so time passes slowly once all of them are due.
  const nowMs = (): number => Math.min(monotonicMs(), startMs + 1_000 + (monotonicMs() - startMs) / 50);
  const client = await new Promise<ReturnType<typeof createEngine>['client']>((resolve) => {
    const { engine, client } = createEngine(
      {
        plan,
        tokens: tokens.get,
        seed: 1,
        digestKey: 'key',
        share: { node: 'a', index: 0, of: 1 },
        started: () => undefined,
        emit(interval) {
          addMeasurements(measurements, interval.measurements);
          result.add(intervalToJson(interval));
          if (interval.final) resolve(client);
        },
      },
      { loop: loopWith(nowMs) },
    );
    engine.setTables([{ fromMs: 0, slots: ['a'] }]);
    engine.extendHorizon(plan.durationMs);
    engine.start(startMs, startMs);
    if (onDrain === undefined) engine.drain(plan.durationMs, hourMs);
    else onDrain(() => engine.drain(Math.ceil(nowMs() - startMs), hourMs));
  });
  client.close();
  tokens.close();
  const endMs = Math.min(plan.durationMs, nowMs() - startMs);
  expectSentAsPlanned(buildReport(result.reportInput({ state: 'finished', ended: 'completed', endMs })));
  return measurements;
}
