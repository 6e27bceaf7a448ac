import { describe, expect, it } from 'vitest';
import { sumBy } from '../../../../node/src/lib/sum.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { shownSplits } from '../../../../node/src/load/figures/split-rows.ts';
import { seededRandom } from '../../../../node/src/load/generator/scenario/values/random.ts';
import { headlineOf } from '../../../../node/src/load/judgement.ts';
import { byDepth } from '../../../support/depth.ts';
import { countsOf, merged, planOf, runOf } from './a-run.ts';

const byInstance = 'splitBy: { instance: { header: X-Node } }';
const twoSteps = '{ name: a, request: { path: /a }, onFailure: continue }, { name: b, request: { path: /b } }';
/** A handshake would add to the times that the site has drawn. */
const freeConnections = { handshakeCpuMs: 0, roundTripMs: 0 };

describe('a split by a header', () => {
  it.each(Array.from({ length: byDepth({ quick: 3, all: 12, soak: 200 }) }, (_, seed) => seed))(
    'has exact rows that add up, however the seconds of several nodes are merged: seed %i',
    async (seed) => {
      const random = seededRandom(seed);
      const valueCount = [3, 21, 300][seed % 3]!;
      const plan = await planOf({ config: byInstance, steps: twoSteps });
      const log: { step: string; value: string | undefined; hasFailed: boolean; ms: number }[] = [];
      const runs = ['eu', 'eu', 'us'].map((region) => {
        const run = runOf(
          plan,
          (_, path) => {
            const number = Math.floor(random() * valueCount);
            const value = random() < 0.1 ? undefined : `web-${number}`;
            const [hasFailed, ms] = [random() < 0.1, 10 + 3 * number * random()];
            log.push({ step: path.slice(1), value, hasFailed, ms });
            return { ms, status: hasFailed ? 500 : 200, headers: { 'X-Node': value } };
          },
          freeConnections,
        );
        return [region, run] as const;
      });
      const report = merged(runs);
      const [split] = report.splits!;
      const kept = split!.rows.flatMap(({ value }) => value ?? []);
      expect(kept).toHaveLength(Math.min(20, valueCount));
      for (const [at, { step, rows }] of split!.steps.entries()) {
        const expected: Record<string, [number, number]> = {};
        const titleOf = (value?: string) => (value === undefined ? '(none)' : kept.includes(value) ? value : '(other)');
        const own = log.filter((each) => each.step === step);
        for (const { value, hasFailed } of own) {
          const counts = (expected[titleOf(value)] ??= [0, 0]);
          counts[0]++;
          counts[1] += Number(hasFailed);
        }
        expect(countsOf(rows)).toEqual(expected);
        expect(sumBy(rows, ({ response }) => response.count)).toBe(report.scenarios[0]!.steps[at]!.response.count);
        for (const { value, response } of rows.filter(({ requests }) => requests >= 20)) {
          if (value === undefined) continue;
          const times = own.flatMap((each) => (each.value === value ? each.ms : [])).sort((one, other) => one - other);
          const median = times[Math.ceil(times.length / 2) - 1]!;
          // The generator adds a little to some times, but to none more than to their sum.
          const addedMs = response.mean * response.count - sumBy(times, (ms) => ms);
          expect(addedMs / response.count).toBeLessThan(0.2);
          expect(response.p50).toBeGreaterThan(0.977 * median);
          expect(response.p50).toBeLessThan(1.023 * (median + addedMs));
        }
      }
      const shuffled = merged(runs, (all) =>
        all
          .map((each) => [random(), each] as const)
          .sort(([one], [other]) => one - other)
          .map(([, each]) => each),
      );
      expect(shuffled.splits).toEqual(report.splits);
    },
  );

  it('names the instance whose head has arrived, although its body never does', async () => {
    const answer = (n: number) => ({ headers: { 'X-Node': `n${n % 2}` } });
    const { splits, scenarios } = runOf(await planOf({ config: byInstance }), answer, { staysOpen: true }).report();
    expect(countsOf(splits![0]!.rows)).toEqual({ n0: [100, 100], n1: [100, 100] });
    expect(scenarios[0]!.steps[0]!.examples![0]!.splits).toEqual([{ name: 'instance', value: 'n0' }]);
  });

  it('says so if no response has that header', async () => {
    const { notes } = headlineOf(runOf(await planOf({ config: byInstance }), () => ({})).report());
    expect(notes).toContain('no request had a value of the split "instance"');
  });

  it('gives a request that got no response to the row without a value, as a lower bound', async () => {
    const plan = await planOf({ config: byInstance });
    const { splits } = runOf(plan, (n) => ({ ms: n % 4 === 0 ? 60_000 : 20, headers: { 'X-Node': 'a' } })).report();
    expect(countsOf(splits![0]!.rows)).toEqual({ a: [150, 0], '(none)': [50, 50] });
    expect(splits![0]!.rows[1]!.response).toMatchObject({
      unanswered: 50,
      atLeast: expect.arrayContaining(['p50']) as unknown,
    });
    expect(splits![0]!.rows[1]!.response.p50 / 2_000).toBeCloseTo(1, 1);
  });
});

it('a split by a value has the value with which a request began, and none where it is unset', async () => {
  const steps = `{ name: a, request: { path: /a }, extract: [{ type: header, name: term, header: X-Term }] },
    { name: b, request: { path: '/b/\${term}' }, extract: [{ type: header, name: term, header: X-Term, keep: false }] }`;
  const plan = await planOf({ config: "splitBy: { term: '${term}' }", steps });
  const { splits } = runOf(plan, (_, path) => ({ headers: { 'X-Term': path === '/a' ? 'lamp' : 'next' } })).report();
  expect(splits![0]!.steps.map(({ step, rows }) => [step, countsOf(rows)])).toEqual([['b', { lamp: [200, 0] }]]);
});

describe('a default split', () => {
  const headersOf = (n: number) => ({
    'X-Served-By': `web-${n % 2}`,
    'X-Cache': n % 4 === 0 ? 'MISS' : 'HIT',
    'X-Instance-Id': `request-${n}`,
    'X-App-Version': '1.2',
  });

  it('appears if its header has several values that recur, unless the plan switches it off', async () => {
    const report = runOf(await planOf(), (n) => ({ headers: headersOf(n) })).report();
    expect(report.splits!.map(({ name }) => name)).toEqual(['x-served-by', 'x-app-version', 'x-cache']);
    expect(shownSplits(report).map(({ name, kind, rows }) => [name, kind, countsOf(rows)])).toEqual([
      ['x-served-by', 'instance', { 'web-0': [100, 0], 'web-1': [100, 0] }],
      ['x-cache', 'cache', { HIT: [150, 0], MISS: [50, 0] }],
    ]);
    const without = runOf(await planOf({ config: 'defaultSplits: false' }), (n) => ({ headers: headersOf(n) }));
    expect(JSON.stringify(without.sent)).not.toContain('splits');
  });

  it('is shown if only some responses have its header, as those of a canary', async () => {
    const report = runOf(await planOf(), (n) => ({
      headers: { 'X-Revision': n % 5 === 0 ? 'new' : undefined },
    })).report();
    expect(shownSplits(report).map(({ rows }) => countsOf(rows))).toEqual([{ new: [40, 0], '(none)': [160, 0] }]);
  });

  it('keeps fewer values in a plan with many steps', async () => {
    const steps = Array.from({ length: 100 }, (_, at) => `{ name: s${at}, request: { path: /${at} } }`).join();
    const run = runOf(await planOf({ steps, rate: 1 }), (n) => ({ ms: 1, headers: { 'X-Served-By': `w${n % 7}` } }));
    const { rows } = run.report().splits![0]!;
    expect([rows.map(({ rest }) => rest), sumBy(rows, ({ requests }) => requests)]).toEqual([
      [...Array<undefined>(5), 'other'],
      500,
    ]);
  });
});

describe('a value', () => {
  const tokens = ['a8F3kZ91qL0xW7eR2tY5uB4n', 'Q1w2E3r4T5y6U7i8O9p0A1s2'];
  const values = [...tokens, 'ann@shop.example', 'bob%40shop.example', '10.0.0.7:80', 'größe'];
  const headersOf = (n: number) => ({ 'X-Node': values[n % 6], 'X-Served-By': ['10.0.0.7:80', 'ip-10-0-0-8'][n % 2] });
  const valuesIn = ({ splits }: ReturnType<typeof buildReport>) =>
    splits!.map(({ rows }) => rows.map(({ value }) => value));

  it('is counted before it is masked, and private ones leave no generator', async () => {
    const run = runOf(await planOf({ config: byInstance, rate: 36 }), (n) => ({ headers: headersOf(n) }));
    const report = run.report();
    expect(valuesIn(report)[0]).toEqual(['*** #1', '*** #2', '*** #3', '*** #4', '10.0.0.7:80', 'größe']);
    expect(valuesIn(report)[1]).toEqual(['***:80', 'ip-***']);
    expect(report.splits![0]!.rows.map(({ requests }) => requests)).toEqual([30, 30, 30, 30, 30, 30]);
    expect(JSON.stringify([run.sent, report])).not.toMatch(new RegExp([...tokens, '@shop', '10-0-0-8'].join('|')));
  });

  it('that is private appears only where bodies do', async () => {
    const plan = await planOf({ config: `${byInstance}, showBodies: true` });
    const input = runOf(plan, (n) => ({ headers: headersOf(n) })).reportInput();
    expect(valuesIn(buildReport(input)).flat()).toEqual(expect.arrayContaining(['ann@shop.example', 'ip-10-0-0-8']));
    const withheld = buildReport({ ...input, run: { ...input.run, bodies: 'withheld' } });
    expect(JSON.stringify(withheld)).not.toMatch(/(?:@|%40)shop|10-0-0-8/);
    const masked = buildReport(input).splits![0]!.rows.filter(({ value }) => value!.startsWith('***'));
    expect([masked.length, withheld.splits![0]!.rows]).toEqual([2, expect.arrayContaining(masked)]);
    expect(JSON.stringify(buildReport(input))).not.toContain(tokens[0]);
  });
});
