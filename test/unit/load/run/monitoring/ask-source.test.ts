import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { coverageOf, figuresOfSamples } from '../../../../../node/src/load/measure/metrics/readings.ts';
import { askTime, checkQueries, readQueries } from '../../../../../node/src/load/run/monitoring/ask-source.ts';
import { type Scene, scraped, startUnixMs, type Target } from './scraped.ts';

const never = new AbortController().signal;
const steady: Target = { everyMs: 15_000, offsetMs: 3_217, valueAt: () => 1 };
const google = { googleProject: 'my-project', delayMs: 180_000 };
const refusal = (status: number, error: unknown = 'no') => ({ status, body: JSON.stringify({ error }) });

async function read(given: Partial<Scene>, stop = never) {
  const scene = { targets: [steady], durationMs: 120_000, ...given };
  const asking = scraped(scene);
  // The clock of the scene counts from the start, so this offset is the time of the start.
  const sourceStartUnixMs = await askTime(scraped({ ...scene, intercept: () => undefined }), never);
  const readings = await readQueries(asking, { startUnixMs, sourceStartUnixMs, durationMs: scene.durationMs }, stop);
  const samples = readings[0]!.series[0]?.samples ?? [];
  const waitedMs = asking.clock.nowMs() - scene.durationMs;
  return {
    ...readings[0]!,
    ...coverageOf(readings[0]!, 0, scene.durationMs),
    readings,
    samples,
    max: figuresOfSamples(samples)?.max,
    waitedMs,
  };
}

describe('for any targets', () => {
  const scenes = fc.record({
    everyMs: fc.constantFrom(2_000, 5_000, 15_000, 60_000),
    offsets: fc.array(fc.integer({ min: 1, max: 59_999 }), { minLength: 1, maxLength: 4 }),
    durationMs: fc.integer({ min: 30, max: 200 }).map((secs) => secs * 1_000),
    lagMs: fc.constantFrom(0, 4_000),
    hasNoMarkers: fc.boolean(),
  });

  it('sees what each one did in the last second, and nothing is missing', async () => {
    await fc.assert(
      fc.asyncProperty(scenes, async ({ everyMs, offsets, ...scene }) => {
        const valueAt = (ms: number): number => Number(ms >= scene.durationMs - 500);
        const reading = await read({ ...scene, targets: offsets.map((offsetMs) => ({ everyMs, offsetMs, valueAt })) });
        const isSampled = offsets.some((ms) => ms % everyMs < scene.durationMs);
        expect([reading.max, reading.missing === undefined]).toEqual([offsets.length, isSampled]);
        expect(reading.notes?.join() ?? '').not.toContain('no sample before');
        expect(reading.waitedMs).toBeLessThanOrEqual(everyMs + scene.lagMs + 3_000);
      }),
      { numRuns: 40 },
    );
  });

  it('notices one that dies before the end, also if the source repeats its last value', async () => {
    await fc.assert(
      fc.asyncProperty(scenes, async ({ everyMs, offsets, ...scene }) => {
        const isUp = (ms: number): boolean => ms < scene.durationMs - 1_000;
        const targets = offsets.map((offsetMs, at) => ({ ...steady, everyMs, offsetMs, ...(at === 0 && { isUp }) }));
        const { missing } = await read({
          ...scene,
          targets,
          monitoring: { delayMs: 65_000, queries: [{ name: 'x', query: 'x' }] },
        });
        // A series that ends before the run is not among the results.
        if (offsets[0]! % everyMs < scene.durationMs - 1_000)
          expect(missing).toMatch(/has no samples after|could not scrape/);
      }),
      { numRuns: 10 },
    );
  });
});

it.each([0, 40_000, -3_600_000])(
  'places each value at its sample, with a clock that differs by %d ms',
  async (skewMs) => {
    const { samples, resolutionMs, notes } = await read({
      targets: [{ ...steady, valueAt: (ms) => ms }],
      durationMs: 40_000,
      skewMs,
    });
    expect(samples).toEqual([3_217, 18_217, 33_217, 48_217].map((ms) => [ms, ms]));
    expect([resolutionMs, notes?.length ?? 0]).toEqual([15_000, Math.abs(Math.sign(skewMs))]);
  },
);

it('trusts no sum that goes on counting an instance that has gone, unless its query has a window', async () => {
  const targets = [steady, { ...steady, offsetMs: 9_000, isUp: (ms: number) => ms < 50_000 }];
  expect(await read({ targets, hasNoMarkers: true })).toMatchObject({
    missing: expect.stringMatching(/after 0:39, and its last value is repeated.*last_over_time/) as string,
    share: expect.closeTo(39 / 120) as number,
    resolutionMs: 15_000,
  });
  const monitoring = { queries: [{ name: 'x', query: 'sum(last_over_time(x[30s]))' }] };
  expect(await read({ targets, hasNoMarkers: true, monitoring })).not.toHaveProperty('missing');
});

it('follows each series of a label with a dot', async () => {
  const targets = [steady, { ...steady, isUp: (ms: number) => ms < 50_000 }];
  const monitoring = { queries: [{ name: 'x', query: 'x' }] };
  const asking = scraped({ targets, durationMs: 120_000, hasNoMarkers: true, monitoring });
  const get: typeof asking.source.get = async (path, signal) => {
    const { status, body } = await asking.source.get(path.replace('%22pod.name%22', 'instance'), signal);
    return { status, body: body.replaceAll('"instance"', '"pod.name"') };
  };
  const time = { startUnixMs, durationMs: 120_000 };
  const [reading] = await readQueries({ ...asking, source: { ...asking.source, get } }, time, never);
  expect(reading!.series.map(({ samples }) => samples.length)).toEqual([9, 4]);
  expect(coverageOf(reading!, 0, 120_000).missing).toContain('{pod.name="t1"} has no samples after 0:48');
});

it.each([400, 429, 503])('judges the values as unchecked if only an added query gets status %d', async (status) => {
  for (const own of ['timestamp(x)', 'up == 0']) {
    const reading = await read({ intercept: (query) => (query.includes(own) ? refusal(status) : undefined) });
    expect([reading.max, reading.missing]).toEqual([1, undefined]);
    expect(reading.unchecked).toContain(`status ${status}`);
  }
});

it('finds the end of one series also without the times of its samples', async () => {
  const { missing } = await read({
    targets: [steady, { ...steady, isUp: (ms) => ms < 50_000 }],
    monitoring: { queries: [{ name: 'x', query: 'x' }] },
    intercept: (query) => (query.includes('timestamp') ? refusal(422) : undefined),
  });
  expect(missing).toContain('{instance="t1"} has no values after 1:0');
});

it('takes a series without values for none', async () => {
  const data = { resultType: 'matrix', result: [{ metric: {}, values: [] }] };
  const intercept = () => ({ status: 200, body: JSON.stringify({ status: 'success', data }) });
  expect((await read({ intercept })).missing).toContain('it has no series');
});

it.each([
  ['job:x:rate5m{a="b"} + x', 'too short for its resolution of 5 min'],
  ['job:x:sum_irate + x', 'recording rule'],
])('warns of the window behind %s', async (query, words) => {
  expect((await read({ monitoring: { queries: [{ name: 'x', query }] } })).notes!.join()).toContain(words);
});

it.each([
  ['once', 600_000, [33_000, 34_000], { notes: ['Prometheus could not scrape t1 (job a) at 0:33'] }],
  ['twice', 600_000, [33_000, 49_000], { notes: [expect.stringContaining('from 0:33 to 0:48')] }],
  ['since before the load', 600_000, [-60_000, Infinity], { missing: expect.stringContaining('from 0:00') as string }],
  ['after the sample of the end', 600_000, [610_000, Infinity], {}],
  ['three times', 600_000, [33_000, 64_000], { missing: 'Prometheus could not scrape t1 (job a) from 0:33 to 1:03' }],
  ['in the last second', 600_000, [599_000, Infinity], { missing: expect.stringContaining('at 10:03') as string }],
  ['throughout a short load', 28_000, [0, 28_000], { missing: expect.stringContaining('0:03 to 0:18') as string }],
])('judges one of two instances whose scrapes fail %s', async (_, durationMs, [fromMs, toMs], expected) => {
  const failing = { ...steady, isUp: (ms: number) => ms < fromMs! || ms >= toMs! };
  const { missing, notes } = await read({ targets: [{ ...steady, offsetMs: 1_000 }, failing], durationMs });
  expect({ missing, notes: missing === undefined ? notes : undefined }).toEqual(expected);
});

it('notices a gap in a source that does not scrape', async () => {
  const isUp = (ms: number): boolean => ms < 30_000 || ms > 75_000;
  const { missing } = await read({ targets: [{ ...steady, isUp }], hasNoMarkers: true });
  expect(missing).toBe('it has no samples from 0:18 to 1:18');
});

it('takes no sample from after the load for the load, unless its window reaches back', async () => {
  const scene = { targets: [{ ...steady, everyMs: 60_000, offsetMs: 40_000 }], durationMs: 10_000 };
  expect((await read(scene)).missing).toContain('no samples during the load');
  const monitoring = { queries: [{ name: 'x', query: 'sum(rate(x[3m]))' }] };
  expect(await read({ ...scene, monitoring })).not.toHaveProperty('missing');
});

it('names a window that holds too few samples', async () => {
  const { missing } = await read({ monitoring: { queries: [{ name: 'x', query: 'sum(rate(x[15s]))' }] } });
  expect(missing).toContain('make its window of 15s three times as long');
});

it.each([
  ['partial response: a store is unreachable', 'missing'],
  ['PromQL warning: bucket label is missing', 'notes'],
] as const)('takes the warning "%s" as %s', async (warning, field) => {
  const asking = scraped({ targets: [steady], durationMs: 120_000 });
  const get: typeof asking.source.get = async (...request) => {
    const { status, body } = await asking.source.get(...request);
    return { status, body: JSON.stringify({ ...(JSON.parse(body) as object), warnings: [warning] }) };
  };
  const time = { startUnixMs, durationMs: 120_000 };
  const [{ missing, notes } = {}] = await readQueries({ ...asking, source: { ...asking.source, get } }, time, never);
  const text = `the source warns: ${warning}`;
  expect({ missing, notes }).toEqual({ [field]: field === 'notes' ? [text] : text });
});

it('only reports a late first sample, and a run that is too short', async () => {
  const late = await read({ targets: [{ ...steady, isUp: (ms) => ms > 60_000 }], hasNoMarkers: true });
  expect([late.missing, late.notes]).toEqual([undefined, ['it has no sample before 1:03']]);
  const short = await read({ monitoring: { queries: [{ name: 'x', query: 'sum(rate(x[5m]))' }] } });
  expect([short.missing, short.resolutionMs]).toEqual([undefined, 300_000]);
  expect(short.notes!.join()).toContain('too short');
});

it('skips NaN at the start and briefly later, but not for long', async () => {
  const withNan = (isNan: (ms: number) => boolean) =>
    read({ targets: [{ ...steady, valueAt: (ms) => (isNan(ms) ? NaN : 1) }] });
  const brief = await withNan((ms) => ms < 50_000 || ms > 100_000);
  expect([brief.missing, brief.notes]).toEqual([undefined, ['it is NaN at 1:48', 'it has no sample before 1:03']]);
  expect((await withNan((ms) => ms > 70_000)).missing).toBe('it is NaN from 1:18 to 1:48');
  expect((await withNan(() => true)).missing).toBe('all its values are NaN');
});

it('takes an infinite value for a gap, however brief', async () => {
  const { max, missing } = await read({ targets: [{ ...steady, valueAt: (ms) => (ms === 48_217 ? Infinity : 1) }] });
  expect([max, missing]).toEqual([1, 'it is infinite, as after a division by zero, at 0:48']);
});

it('names several series by the labels that differ, and refuses an eleventh', async () => {
  const monitoring = { queries: [{ name: 'x', query: 'x' }] };
  const { series } = await read({ targets: [steady, steady], monitoring });
  expect(series.map(({ labels }) => labels)).toEqual(['{instance="t0"}', '{instance="t1"}']);
  expect((await read({ targets: Array(11).fill(steady), monitoring })).missing).toContain('11 series');
});

it('reads a run of two days', async () => {
  const { samples, missing } = await read({ targets: [{ ...steady, everyMs: 60_000 }], durationMs: 172_800_000 });
  expect([samples.length, missing]).toEqual([2_881, undefined]);
});

it('waits out the delay if the source does not tell the times of its samples', async () => {
  const intercept = (query: string) => (query.includes('timestamp') ? refusal(422) : undefined);
  const targets = [{ ...steady, offsetMs: 14_000, valueAt: (ms: number) => Number(ms > 119_500) }];
  expect(await read({ targets, intercept })).toMatchObject({ max: 1, waitedMs: 75_000 });
});

describe('after the load', () => {
  it('a source that is back within the delay loses nothing', async () => {
    const reading = await read({ intercept: (_, nowMs) => (nowMs < 180_000 ? refusal(503) : undefined) });
    expect([reading.max, reading.missing]).toEqual([1, undefined]);
  });

  it.each([
    [refusal(503), 'status 503', 78_000],
    [refusal(401), 'grant the role', 0],
    [refusal(400, { message: 'needs monitored_resource' }), 'needs monitored_resource', 0],
    [{ status: 302, body: '' }, 'follows no redirect', 0],
    [{ status: 200, body: '<html>Sign in' }, 'does not answer as Prometheus does', 0],
  ])('the answer %j is the reason', async (answer, words, waitedMs) => {
    expect(await read({ intercept: () => answer })).toMatchObject({
      missing: expect.stringContaining(words) as string,
      waitedMs,
    });
  });

  it('a stop ends the wait, and keeps what has arrived without trusting it', async () => {
    const reading = await read({}, AbortSignal.abort());
    expect(reading).toMatchObject({ missing: 'the wait for its values was ended', max: 1, waitedMs: 0 });
  });
});

describe('with the delay of Google', () => {
  const minutely = { everyMs: 60_000, offsetMs: 41_000, valueAt: (ms: number) => Number(ms > 170_000) };
  const scene = { targets: [minutely], durationMs: 180_000, lagMs: 120_000, hasNoMarkers: true };

  it('a peak in the last seconds is seen', async () => {
    expect(await read({ ...scene, monitoring: google })).toMatchObject({
      max: 1,
      waitedMs: 180_000,
      resolutionMs: 60_000,
    });
  });

  it('too short a delay fails, although the source repeats an older value', async () => {
    const { max, missing } = await read({ ...scene, monitoring: { ...google, delayMs: 90_000 } });
    expect([max, missing]).toEqual([0, expect.stringContaining('raise monitoring.delay')]);
  });

  it('a count without a series is 0 only while the other metric has one, and the source has answered', async () => {
    const starts = { name: 'starts', query: 'sum(starts)', zeroWith: 'x' };
    const monitoring = { ...google, queries: [starts, { name: 'x', query: 'sum(x)' }] };
    const found = await read({ ...scene, monitoring });
    expect([found.max, found.samples.length, found.missing]).toEqual([0, 4, undefined]);
    expect((await read({ ...scene, targets: [], monitoring })).missing).toContain('no series');
    const intercept = (query: string) => (query.includes('starts') ? refusal(400) : undefined);
    expect((await read({ ...scene, monitoring, intercept })).missing).toContain('status 400');
  });
});

describe('before the load', () => {
  async function check(scene: Partial<Scene>, roleDueMs = 0) {
    const warnings: string[] = [];
    const asking = { ...scraped({ targets: [steady], durationMs: 0, ...scene }), roleDueMs };
    const refused = await checkQueries(asking, (text) => warnings.push(text), never).catch(String);
    return { refused, warnings, asked: asking.asked.length };
  }

  it('each query is asked once, and no series is only a warning', async () => {
    expect(await check({})).toEqual({ refused: undefined, warnings: [], asked: 1 });
    expect(await check({ targets: [] })).toMatchObject({
      refused: undefined,
      warnings: [expect.stringContaining('no series')],
    });
  });

  it('a selector that matches nothing is a warning, also if the query has a series', async () => {
    const of = (query: string): Partial<Scene> => ({ monitoring: { queries: [{ name: 'x', query }] } });
    const mistyped = of('(sum(rate(erors[1m])) or vector(0)) / sum(x)');
    expect((await check(mistyped)).warnings).toEqual([expect.stringContaining('no series matches erors')]);
    expect((await check(of('sum(x) or vector(0)'))).warnings).toEqual([]);
    const intercept = (query: string) => (query.startsWith('count(') ? refusal(503) : undefined);
    expect(await check({ ...mistyped, intercept })).toMatchObject({ refused: undefined, warnings: [] });
  });

  it('a Prometheus that is starting gets a minute, and other failures a few seconds', async () => {
    const until = (untilMs: number, status: number): Partial<Scene> => ({
      intercept: (_, nowMs) => (nowMs < untilMs ? refusal(status) : undefined),
    });
    expect(await check(until(50_000, 503))).toMatchObject({
      refused: undefined,
      warnings: [expect.stringContaining('may be starting')],
    });
    expect((await check(until(70_000, 503))).refused).toContain('status 503');
    expect((await check(until(10_000, 502))).refused).toContain('status 502');
  });

  it('a brief failure during the wait for a new role does not end it', async () => {
    const statuses = [403, 403, 403, 403, 502, 403];
    const intercept = () => (statuses.length > 0 ? refusal(statuses.shift()!) : undefined);
    expect(await check({ intercept, monitoring: google }, 600_000)).toMatchObject({ refused: undefined, asked: 7 });
  });

  it('a new role gets its time, but only from Google', async () => {
    const intercept = (_: string, nowMs: number) => (nowMs < 400_000 ? refusal(403) : undefined);
    expect(await check({ intercept, monitoring: google }, 600_000)).toMatchObject({
      refused: undefined,
      warnings: [expect.stringContaining('new role')],
    });
    expect((await check({ intercept, monitoring: google }, 300_000)).refused).toMatch(
      /metric x .* 403 .*grant the role/,
    );
    expect(await check({ intercept }, 600_000)).toMatchObject({
      refused: expect.stringContaining('403') as string,
      asked: 1,
    });
  });
});
