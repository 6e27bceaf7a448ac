// What a source that hangs, fails, lags or keeps its time to itself costs, in virtual time.
import { expect, it } from 'vitest';
import { sleep } from '../../../../../node/src/lib/clock.ts';
import type { Reading } from '../../../../../node/src/load/measure/metrics/readings.ts';
import { prometheusDelayMs } from '../../../../../node/src/load/plan/monitoring.ts';
import { askTime, checkQueries, readQueries } from '../../../../../node/src/load/run/monitoring/ask-source.ts';
import { type MetricSource, QueryFailure } from '../../../../../node/src/load/run/monitoring/query-range.ts';
import { MachineClock, World } from '../../../../simulation/cluster-run/world.ts';

const never = new AbortController().signal;
const [epochMs, durationMs] = [1_800_000_000_000, 120_000];

interface Scene {
  readonly delayMs?: number;
  /** What the source does after the load in place of its usual answer. */
  readonly fault?: (query: string) => 'hangs' | number | object | false;
  /** Like VictoriaMetrics, it hides the last 30 seconds, and gives its time as a series. */
  readonly isVictoria?: boolean;
  readonly scrapeMs?: number;
  /** The error of our wall clock before the load, and after it. */
  readonly ownErrorsMs?: readonly [number, number];
  readonly tellsNoTime?: boolean;
}

/** Reads the metrics `bad` and `good`. The load begins at 0, and the first scrape after it takes almost a whole interval. */
async function read(scene: Scene): Promise<{ bad: Reading; good: Reading; waitedMs: number }> {
  const { delayMs = prometheusDelayMs, scrapeMs = 5_000, ownErrorsMs = [0, 0], isVictoria = false } = scene;
  const world = new World(1);
  const clock = new MachineClock(world, 0, 0);
  const dataOf = ({ query = '', start, end, step }: Readonly<Record<string, string>>): object => {
    const now = [(epochMs + world.nowMs) / 1_000, '0'];
    if (query === 'time()') return scene.tellsNoTime ? {} : { result: isVictoria ? [{ value: now }] : now };
    const values = [];
    for (let secs = Number(start); secs <= Number(end) && !/\bup\b/.test(query); secs += Number(step)) {
      const seenMs = Math.min(1_000 * secs - epochMs, world.nowMs - (isVictoria ? 30_000 : 0));
      const sampleMs = scrapeMs * Math.floor((seenMs + 700) / scrapeMs) - 700;
      values.push([secs, String(query.includes('timestamp(') ? (epochMs + sampleMs) / 1_000 : 1)]);
    }
    return { resultType: 'matrix', result: values.length === 0 ? [] : [{ metric: {}, values }] };
  };
  const get: MetricSource['get'] = async (path, _signal, withinMs = Infinity) => {
    const parameters = Object.fromEntries(new URLSearchParams(path.split('?')[1]));
    const fault = world.nowMs >= durationMs && (scene.fault?.(parameters.query!) ?? false);
    await sleep(clock, fault === 'hangs' ? Math.min(30_000, withinMs) : 10);
    if (fault === 'hangs') throw new QueryFailure('no answer', 'transient');
    if (typeof fault === 'number') return { status: fault, body: 'too busy' };
    return { status: 200, body: JSON.stringify({ status: 'success', data: dataOf(parameters), ...fault }) };
  };
  const asking = {
    source: { name: 'the source', accessRemedy: '', mask: (text: string) => text, close: () => {}, get },
    monitoring: { delayMs, queries: ['bad', 'good'].map((name) => ({ name, query: name })) },
    clock,
    unixMs: () => epochMs + world.nowMs + ownErrorsMs[world.nowMs < durationMs ? 0 : 1],
    roleDueMs: 0,
  };
  const readings: Reading[] = [];
  void askTime(asking, never).then(async (sourceStartUnixMs) => {
    await sleep(clock, durationMs - world.nowMs);
    const run = { startUnixMs: epochMs + ownErrorsMs[0], sourceStartUnixMs, startMs: 0, durationMs };
    readings.push(...(await readQueries(asking, run, never)));
  });
  await world.run(() => readings.length > 0, 3_600_000);
  return { bad: readings[0]!, good: readings[1]!, waitedMs: world.nowMs - durationMs };
}

it.each([
  ['hangs', 'no answer'],
  [503, 'status 503 (too busy)'],
  [{ isPartial: true }, 'the answer is partial'],
] as const)('a query that gets %j costs only its metric, and little time', async (fault, reason) => {
  for (const delayMs of [6_000, 40_000]) {
    const { bad, good, waitedMs } = await read({ delayMs, fault: (query) => query.includes('bad') && fault });
    expect([bad.missing, good.missing]).toEqual([expect.stringContaining(reason), undefined]);
    expect(waitedMs).toBeLessThan(delayMs + 17_000);
  }
});

it('a source that hangs altogether costs little time', async () => {
  const { good, waitedMs } = await read({ delayMs: 2_000, fault: () => 'hangs' });
  expect([good.missing, waitedMs < 20_000]).toEqual(['no answer', true]);
});

it('a query that hangs before the load is asked only once', async () => {
  const world = new World(1);
  const clock = new MachineClock(world, 0, 0);
  const get = async (): Promise<never> => {
    await sleep(clock, 30_000);
    throw new QueryFailure('no answer', 'transient');
  };
  const source = { name: 'the source', accessRemedy: '', mask: (text: string) => text, close: () => {}, get };
  const monitoring = { delayMs: 0, queries: [{ name: 'bad', query: 'bad' }] };
  let refusal = '';
  checkQueries({ source, monitoring, clock, unixMs: () => epochMs, roleDueMs: 0 }, () => {}, never).catch(
    (error: unknown) => (refusal = String(error)),
  );
  await world.run(() => refusal !== '', 3_600_000);
  expect([refusal, world.nowMs < 31_000]).toEqual([expect.stringContaining('bad cannot be read: no answer'), true]);
});

it('the default wait suffices for VictoriaMetrics, and a quick source does not use it', async () => {
  const late = await read({ isVictoria: true, scrapeMs: 60_000, ownErrorsMs: [-60_000, 0] });
  expect([late.good.missing, late.waitedMs > 75_000]).toEqual([undefined, true]);
  expect((await read({})).waitedMs).toBeLessThan(7_000);
});

it.each<Scene>([{ tellsNoTime: true }, { fault: (query) => query === 'time()' && 'hangs' }])(
  'without the time of the source, our own clock counts unless it has jumped',
  async (scene) => {
    const { missing, notes } = (await read({ ...scene, delayMs: 10_000 })).good;
    expect([missing, notes]).toEqual([undefined, [expect.stringContaining('its clock is unchecked')]]);
    expect((await read({ ...scene, delayMs: 10_000, ownErrorsMs: [-60_000, 0] })).good).toMatchObject({
      series: [],
      missing: expect.stringContaining('the clock of this machine has jumped') as string,
    });
  },
);
