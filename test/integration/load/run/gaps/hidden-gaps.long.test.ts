// Queries that give a value at each step, although no sample of the load is behind it.
import { describe, expect, it, type TestContext } from 'vitest';
import { measureReading } from '../../../../../node/src/load/judge/thresholds/measure-reading.ts';
import type { WrittenSeries } from '../../../../support/remote-write.ts';
import { delayMs, type Kind, type Server, startServer } from './server.ts';

const [durationMs, everyMs] = [60_000, 5_000];

/** A series of the job `shop`, such as `queue instance=b`. The value null marks it as ended, and undefined stores nothing. */
function scraped(text: string, valueAt: (ms: number) => number | null | undefined = () => 1): WrittenSeries {
  const [name, ...pairs] = text.split(' ');
  const own = Object.fromEntries(pairs.map((pair) => pair.split('=') as [string, string]));
  const samples: [number, number | null][] = [];
  for (let ms = -398_300; ms < durationMs + delayMs; ms += everyMs) {
    const value = valueAt(ms);
    if (value === null ? typeof samples.at(-1)?.[1] === 'number' : value !== undefined) samples.push([ms, value!]);
  }
  return { labels: { __name__: name!, job: 'shop', instance: 'a', ...own }, samples };
}

/** `highest` returns the highest value of a query during the load, or why it has none that counts. */
async function serve(
  kind: Kind,
  context: TestContext,
  series: readonly WrittenSeries[],
): Promise<Server & { readonly highest: (query: string) => Promise<unknown> }> {
  const server = await startServer(kind, context);
  await server.write(series);
  const threshold = { metric: 'metric', statistic: 'max', operator: '<', limit: 0 } as const;
  return {
    ...server,
    async highest(query) {
      const { actual, missing } = measureReading(threshold, await server.read(query, durationMs), durationMs);
      return missing ?? actual;
    },
  };
}

const saying = (words: string): unknown => expect.stringContaining(words);

function testsOf(kind: Kind): void {
  // VictoriaMetrics widens a window that is too short.
  const tooShort =
    kind === 'prometheus' ? saying('make its window of 4s three times as long') : (expect.anything() as unknown);

  it('"or" hides no part that gives nothing although it has samples', async (context) => {
    const { highest } = await serve(kind, context, [
      scraped('up'),
      scraped('requests code=500', (ms) => 400 + ms / 1_000),
      scraped('answers', (ms) => 400 + ms / 1_000),
      scraped('late', (ms) => (ms > 30_000 ? 1 : null)),
      scraped('last', (ms) => (ms > 55_000 ? 1 : null)),
    ]);
    for (const [query, expected] of Object.entries({
      'sum(rate(requests[4s])) or vector(0)': tooShort,
      'count(rate(requests[4s]) > 5) or vector(0)': tooShort,
      '(sum(rate(requests[4s])) or vector(0)) / sum(rate(answers[1m]))': tooShort,
      'sum(rate(requests[20s]) / rate(answers[20s])) or vector(0)': saying('labels on both sides'),
      'sum(rate(requests[4s]) or irate(requests[1m])) > bool 0': 1,
      'count(up == 0) or vector(0)': 0,
      'count(rate(requests[20s]) > scalar(answers)) or vector(0)': 0,
      'count(rate(requests[20s]) and answers) or vector(0)': 0,
      'absent_over_time(answers[20s]) or vector(0)': 0,
      'sum(rate(never[20s])) / sum(rate(answers[20s])) or vector(0)': 0,
      'sum(resets(late[20s]) + 0 * rate(late[20s])) or vector(0)': 0,
      'sum(0 * rate(last[20s])) or vector(0)': 0,
    }))
      expect.soft(await highest(query), query).toEqual(expected);
  });

  it("takes the server's scrapes for samples whose times it cannot learn", async (context) => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f'];
    const server = await serve(kind, context, [
      ...['up', ...names].flatMap((name) => [
        scraped(name, (ms) => (name === 'a' && ms > durationMs && ms < durationMs + everyMs ? 7 : 1)),
        scraped(`${name} job=paused`, (ms) => (ms > 20_000 && ms < 45_000 ? undefined : 1)),
      ]),
    ]);
    for (const queryOf of [
      (job: string) => `max({__name__=~"a|b",job="${job}"})`,
      (job: string) => names.map((name) => `max(${name}{job="${job}"})`).join(' * '),
    ]) {
      expect.soft(await server.highest(queryOf('paused'))).toEqual(saying('from 0:1'));
      expect.soft(await server.highest(queryOf('shop'))).toBe(7);
      expect
        .soft(await server.read(queryOf('shop'), durationMs))
        .toMatchObject({ resolutionMs: everyMs, isWhole: true });
    }
  });

  it('misses a series that a target leaves out, unless it has labels of its own', async (context) => {
    const between = (fromMs: number, toMs: number) => (ms: number) => (ms > fromMs && ms < toMs ? null : 1);
    const { highest } = await serve(kind, context, [
      ...['up', 'up instance=b', 'queue instance=b', 'ended instance=b', 'states state=idle'].map((text) =>
        scraped(text),
      ),
      ...['queue', 'solo', 'states state=busy'].map((text) => scraped(text, between(20_000, 45_000))),
      scraped('ended', between(20_000, Infinity)),
      scraped('once', between(20_000, 25_000)),
    ]);
    for (const query of ['max(queue)', 'max(solo) or vector(0)', 'max(ended)'])
      expect.soft(await highest(query), query).toEqual(saying('a (job shop) answered without a series'));
    for (const query of ['max(states)', 'max(states{state="busy"}) or vector(0)', 'max(once) or vector(0)'])
      expect.soft(await highest(query), query).toBe(1);
  });

  it('takes no other time for that of the load', async (context) => {
    const { highest } = await serve(kind, context, [scraped('up'), scraped('queue')]);
    for (const query of [
      'max(queue offset 20s)',
      'max(queue @ start())',
      'max_over_time(queue[20s] offset 1m) or vector(0)',
      'max_over_time((queue * up)[20s:5s] offset 1m)',
      'queue offset 1m * queue offset 2m',
    ])
      expect.soft(await highest(query), query).toEqual(saying('reads another time than the load'));
    for (const query of [
      'queue / queue offset 1m',
      'queue offset 1m / queue',
      '2 * queue + -queue @ start()',
      'queue * max_over_time(queue[20s] offset 1m)',
    ])
      expect.soft(await highest(query), query).toBe(1);
  });

  it('lets topk lose a member that is removed, and advises to aggregate a plain selector', async (context) => {
    const { highest } = await serve(kind, context, [
      scraped('up instance=b'),
      scraped('queue instance=b', () => 5),
      scraped('up', (ms) => (ms < 30_000 ? 1 : null)),
      scraped('queue', (ms) => (ms < 15_000 ? 9 : ms < 30_000 ? 1 : null)),
    ]);
    expect.soft(await highest('topk(1, queue)')).toBe(9);
    // Older releases of VictoriaMetrics give nothing for `bottomk` once a series has ended.
    if (kind === 'prometheus') expect.soft(await highest('bottomk(1, queue)')).toBe(5);
    expect.soft(await highest('queue')).toMatch(/no samples after 0:2\d; if its instance was removed, aggregate/);
  });

  it('names a target that is down, and tells only of the time of the load', async (context) => {
    const server = await serve(kind, context, [
      scraped('up', (ms) => Number(ms < -20_000)),
      scraped('solo', (ms) => (ms < -20_000 ? 1 : null)),
      scraped('up instance=b'),
      scraped('work instance=b', (ms) => 400 + ms / 1_000),
    ]);
    expect.soft(await server.highest('max(solo)')).toBe('Prometheus could not scrape a (job shop) from 0:00 to 1:00');
    for (const query of ['irate(work[5m])', 'idelta(work[5m])']) {
      const { resolutionMs, notes } = await server.read(query, durationMs);
      expect.soft({ resolutionMs, notes }, query).toEqual({ resolutionMs: everyMs });
    }
    expect.soft(await server.highest('sum(irate(work[4s])) / sum(rate(work[1m]))')).toEqual(tooShort);
  });
}

describe('Prometheus', () => testsOf('prometheus'));
describe('VictoriaMetrics', { tags: 'soak' }, () => testsOf('victoria-metrics'));
