import { describe, expect, it } from 'vitest';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { intervalToJson } from '../../../../node/src/load/measure/encoding/encoding.ts';
import { zeroCounts } from '../../../../node/src/load/measure/measurements.ts';
import { createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import type { CreateGenerators, Generators } from '../../../../node/src/load/run/generators/generators.ts';
import { Relay } from '../../../../node/src/load/run/generators/relay.ts';
import { savePeriodically } from '../../../../node/src/load/run/partial-saves.ts';
import { runStandalone, type RunControls, type StandaloneOptions } from '../../../../node/src/load/run/standalone.ts';
import { VirtualClock } from '../generator/fixtures.ts';

const text = `version: "1.0"
config: { baseUrl: "http://127.0.0.1:17400", duration: 10s }
load: { model: rps, target: 40 }
scenarios:
  - name: a
    steps:
      - name: one
        request: { method: GET, path: / }
`;
const parsed = parsePlan(text);
if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
const { plan } = parsed;

/** Fake generators that follow the script of a test. */
function scripted(
  script: Partial<Generators> & { onStart?: (listener: Parameters<CreateGenerators>[1]) => void },
): CreateGenerators {
  return (job, listener) => ({
    relay: new Relay(
      job.plan,
      1,
      () => undefined,
      () => undefined,
    ),
    prepare: () => Promise.resolve({ ok: true, generators: 1 }),
    aliveCount: () => 1,
    start: () => script.onStart?.(listener),
    setTables: () => undefined,
    setHorizon: () => undefined,
    drain: () => undefined,
    confirm: () => undefined,
    setValues: () => undefined,
    runHook: () => Promise.resolve({ ok: true, values: [] }),
    close: () => Promise.resolve(),
    ...script,
  });
}

const options = (createGenerators: CreateGenerators, signal = new AbortController().signal): StandaloneOptions => ({
  plan,
  planText: text,
  generators: 1,
  onProgress: () => undefined,
  signal,
  log: silentLog,
  createGenerators,
});

describe('the horizon of a standalone run', () => {
  /**
   * Runs a plan by a clock that the test controls, and returns the horizons and drain orders that the generators
   * received.
   */
  async function follow(seconds: number, stopAtMs: number | null, keys = {}) {
    const clock = new VirtualClock();
    const stop = new AbortController();
    const horizons: { readonly atMs: number; readonly horizonMs: number }[] = [];
    const drains: { readonly atMs: number }[] = [];
    const deadlinesMs: number[] = [];
    const started = Promise.withResolvers<number>();
    const create = scripted({
      start: (startMs) => started.resolve(startMs),
      setHorizon: (horizonMs) => horizons.push({ atMs: clock.nowMs(), horizonMs }),
      drain: (atMs, deadlineMs) => void (drains.push({ atMs }), deadlinesMs.push(deadlineMs)),
    });
    const running = runStandalone({ ...options(create, stop.signal), plan: { ...plan, ...keys }, clock });
    const startMs = await started.promise;
    if (stopAtMs !== null) {
      clock.advanceTo(startMs + stopAtMs);
      stop.abort();
    }
    clock.advanceTo(startMs + Math.max(stopAtMs ?? 0, seconds * 1_000));
    clock.advanceTo(startMs + 120_000);
    await running;
    return { startMs, horizons, drains, deadlinesMs };
  }

  it.each([
    ['30 s by default', {}, null, [40_000]],
    ['gracefulStop', { gracefulStopMs: 90_000 }, null, [100_000]],
    ['5 s after a stop', { gracefulStopMs: 90_000 }, 9_500, [14_550]],
    ['no more after a stop than without', { gracefulStopMs: 0 }, 9_500, [9_550]],
    ['5 s after a stop while they finish', { gracefulStopMs: 90_000 }, 20_000, [100_000, 25_000]],
  ])('leaves iterations in flight %s', async (_name, keys, stopAtMs, deadlinesMs) => {
    expect((await follow(10, stopAtMs, keys)).deadlinesMs).toEqual(deadlinesMs);
  });

  it('stays a second ahead of the run, so that generators stop if this process pauses', async () => {
    const { startMs, horizons } = await follow(10, null);
    expect(horizons.length).toBeGreaterThan(20);
    for (const { atMs, horizonMs } of horizons.slice(0, -1)) {
      expect(horizonMs).toBeLessThanOrEqual(Math.ceil(Math.max(0, atMs - startMs)) + 1_000);
    }
    expect(horizons.at(-1)!.horizonMs).toBe(10_000);
    const gapsMs = horizons.slice(1).map(({ atMs }, index) => atMs - horizons[index]!.atMs);
    expect(Math.max(...gapsMs.slice(1))).toBeLessThan(500);
  });

  it.each([0, 130, 9_900])('does not delay a stop at %i ms', async (stopAtMs) => {
    expect((await follow(10, stopAtMs)).drains).toEqual([{ atMs: stopAtMs + 50 }]);
  });
});

describe('a standalone run whose generators fail', () => {
  it('counts as stopped if the signal that ended a starting generator arrives a moment later', async () => {
    const stop = new AbortController();
    const create = scripted({
      prepare: () => {
        setImmediate(() => stop.abort());
        return Promise.resolve({ ok: false, step: 'spawn generators', message: 'signal SIGTERM' });
      },
    });
    expect(exitCodeOf(await runStandalone(options(create, stop.signal)))).toBe(105);
  });

  it('ends when the last one has died, and counts the rest as lost', async () => {
    const report = await runStandalone(
      options(
        scripted({
          aliveCount: () => 0,
          onStart: (listener) => {
            const books = { ...zeroCounts(), fired: 40, answered: 38 };
            listener.onInterval(
              intervalToJson({ number: 0, final: false, books, inFlight: 2, measurements: createMeasurements(plan) }),
            );
            listener.onFault('generator 1 of 1 ended');
            // After all steps of the start. The run is over by then, and ignores this.
            queueMicrotask(() => listener.onFault('generator 1 of 1 ended'));
          },
        }),
      ),
    );
    expect(report.books).toMatchObject({ planned: 400, fired: 40, lost: 360, unanswered: 2, balanced: true });
    expect(report.nodes[0]).toMatchObject({ state: 'lost', lost: { fromMs: 1_000, toMs: 10_000, arrivals: 360 } });
    expect(report.run.durationMs).toBe(1_000);
    expect(exitCodeOf(report)).toBe(121);
  });

  it('does not take the cap of a fixed number of iterations for its duration', async () => {
    const fixed = parsePlan(text.replace(', duration: 10s', '').replace('target: 40', 'target: 40, iterations: 400'));
    if (!fixed.ok) throw new Error(JSON.stringify(fixed.problems));
    const dying = scripted({
      aliveCount: () => 0,
      onStart: (listener) => setImmediate(() => listener.onFault('generator 1 of 1 ended')),
    });
    const report = await runStandalone({ ...options(dying), plan: fixed.plan, clock: new VirtualClock() });
    expect([report.run.durationMs, report.nodes[0]!.lost!.toMs, exitCodeOf(report)]).toEqual([0, 1_000, 121]);
    expect(report.books).toMatchObject({ planned: 400, lost: 400, balanced: true });
  });

  it('names the step that failed during preparation', async () => {
    const failed = scripted({
      prepare: () => Promise.resolve({ ok: false, step: 'resolve names', message: 'no such host' }),
    });
    await expect(runStandalone(options(failed))).rejects.toMatchObject({
      code: 'GENERATOR_FAILED',
      message: expect.stringMatching(/resolve names.*no such host/) as string,
    });
  });

  it('is aborted, not failed, if it is stopped during preparation', async () => {
    const stop = new AbortController();
    const prepared = Promise.withResolvers<Awaited<ReturnType<Generators['prepare']>>>();
    const slow = scripted({
      prepare: () => prepared.promise,
      close: () => Promise.resolve(prepared.resolve({ ok: false, step: 'prepare', message: 'closed' })),
    });
    const running = runStandalone(options(slow, stop.signal));
    stop.abort();
    const report = await running;
    expect(report.run).toMatchObject({ state: 'aborted', ended: 'stopped' });
    expect(report.verdict).toEqual({ kind: 'aborted', reasons: ['it was stopped'] });
    expect(report.books).toMatchObject({ fired: 0, balanced: true });
    expect(report.books.planned).toBeGreaterThan(0);
    expect(report.books.notFired).toBe(report.books.planned);
    expect(exitCodeOf(report)).toBe(105);
  });

  it('is aborted, too, if it is stopped before it prepares anything', async () => {
    const never = scripted({ prepare: () => Promise.reject(new Error('prepared')) });
    const report = await runStandalone(options(never, AbortSignal.abort()));
    expect(report.run).toMatchObject({ state: 'aborted', ended: 'stopped' });
  });
});

it('a standalone run is stopped by a threshold with abortOnFail', async () => {
  const limited = parsePlan(`${text}thresholds: [{ metric: requests, expect: count < 150, abortOnFail: true }]\n`);
  if (!limited.ok) throw new Error(JSON.stringify(limited.problems));
  const drains: number[] = [];
  const send = (listener: Parameters<CreateGenerators>[1], number: number, final: boolean): void => {
    const measurements = createMeasurements(plan);
    Object.assign(measurements.scenarios[0]!, { succeeded: 40 });
    Object.assign(measurements.scenarios[0]!.steps[0]!, { requests: 40 });
    const books = { ...zeroCounts(), fired: 40, answered: 40 };
    listener.onInterval(intervalToJson({ number, final, books, inFlight: 0, measurements }));
  };
  const create: CreateGenerators = (job, listener) => ({
    ...scripted({
      onStart: () => setImmediate(() => [0, 1, 2, 3, 4].forEach((number) => send(listener, number, false))),
    })(job, listener),
    drain: (atMs) => {
      drains.push(atMs);
      setImmediate(() => send(listener, 5, true));
    },
  });
  const report = await runStandalone({ ...options(create), plan: limited.plan });
  expect(drains).toHaveLength(1);
  expect(report.run.ended).toBe('stopped');
  expect(report.thresholds).toMatchObject([{ actual: 240, passed: false, stoppedRun: true }]);
  expect(exitCodeOf(report)).toBe(99);
});

it('saves every 5 s for ten minutes and every 30 s after that, but never twice at once', async () => {
  const clock = new VirtualClock();
  const startMs = clock.nowMs();
  const seconds: number[] = [];
  const save = (): Promise<void> => {
    seconds.push(Math.floor((clock.nowMs() - startMs) / 1_000));
    return seconds.at(-1) === 660 ? new Promise(() => undefined) : Promise.resolve();
  };
  savePeriodically({ id: 'run', startMs, input: () => expect.unreachable() }, save, clock);
  for (let second = 1; second < 800; second++) {
    clock.advanceTo(startMs + second * 1_000);
    await Promise.resolve();
  }
  expect([...seconds.slice(0, 2), ...seconds.slice(-4)]).toEqual([5, 10, 595, 600, 630, 660]);
});

it('builds the live view between its other work, from the measurements of one moment', async () => {
  const clock = new VirtualClock();
  const started = Promise.withResolvers<Parameters<CreateGenerators>[1]>();
  const created = Promise.withResolvers<RunControls>();
  const [scenario] = plan.scenarios;
  const steps = Array.from({ length: 100 }, (_, at) => ({ ...scenario!.steps[0]!, name: `step ${at}` }));
  const large = { ...plan, scenarios: [{ ...scenario!, steps }] };
  const given = options(scripted({ onStart: started.resolve }));
  const running = runStandalone({ ...given, plan: large, clock, onCreated: created.resolve });
  const [listener, run] = [await started.promise, await created.promise];
  const report = (number: number) => {
    const measurements = createMeasurements(large);
    measurements.scenarios[0]!.steps[0]!.requests = 40;
    const books = { ...zeroCounts(), fired: 40, answered: 40 };
    listener.onInterval(intervalToJson({ number, final: false, books, inFlight: 0, measurements }));
  };
  report(0);
  const undisturbed = structuredClone(await run.live());
  setImmediate(() => report(1));
  expect(await run.live()).toEqual(undisturbed);
  expect([undisturbed.report.totals.requests, run.report().totals.requests]).toEqual([40, 80]);
  clock.advanceTo(clock.nowMs() + 120_000);
  await running;
});
