import { describe, expect, it } from 'vitest';
import { plotOf } from '../../../../../node/src/report/capacity/chart.ts';
import {
  renderCapacityHtml,
  renderCapacityMarkdown,
  renderCapacityText,
} from '../../../../../node/src/report/capacity/render.ts';
import { headlineOfCapacity } from '../../../../../node/src/report/capacity/words.ts';
import { WorkerPool } from '../../../../support/worker-pool.ts';
import { searchAgainst, siteOf, step } from './simulated-search.ts';
import { plainSpaces } from '../../../../support/plain-spaces.ts';

describe('a search', () => {
  it('lists each run, and says that a rate failed before it held', async () => {
    let [runs, isIll] = [0, false];
    const [ill, sound] = [new WorkerPool(1, () => 200), siteOf(3, 100, 1, 0)];
    const capacity = await searchAgainst(
      { responseMs: (atMs, request) => (isIll ? ill.serve(atMs) : sound.responseMs(atMs, request)) },
      {
        min: 6,
        max: 24,
        alter(report) {
          isIll = ++runs === 1;
          return report;
        },
      },
    );
    const ofRate = capacity.runs.filter(({ ratePerSecond }) => ratePerSecond === 12);
    expect([capacity.outcome, ...ofRate.map(({ result }) => result)]).toEqual(['max', 'failed', 'held']);
    expect(plotOf(capacity, 'p95')!.runs).toEqual(expect.arrayContaining(ofRate));
    expect(headlineOfCapacity(capacity)).toMatchObject({ outcome: 'Sustained in doubt', tone: 'warning' });
    const text = renderCapacityText(capacity, { color: false, width: 300, verbose: false });
    const rows = text.split('\n').filter((line) => /^ *\d+ +[\d.]+ +[\d.]+ +[\d.]+ m?s /.test(line));
    expect(rows.map((row) => Number(row.trim().split(/ +/)[1]))).toEqual(
      capacity.runs.filter(({ purpose }) => purpose !== 'probe').map((run) => run.ratePerSecond),
    );
    for (const medium of [text, renderCapacityMarkdown(capacity), plainSpaces(renderCapacityHtml(capacity))])
      expect(medium).toMatch(
        /runs disagree: run 2 failed at 12\/s with p95 ≥ [\d.]+ s .*but run \d+ passed at 12\/s with p95 1\d\d ms/,
      );
  });

  it('fits its longest results into 80 columns, and gives the time of a failure once', async () => {
    const capacity = await searchAgainst({ responseMs: () => 1_500 }, { min: 10, max: 10 });
    const held = capacity.runs.at(-1)!;
    const reason = 'responseTime p95 < 500ms failed with 1.50 s';
    const runs = (['unclear', 'generators', 'failed'] as const).map((result) => ({ ...held, result, reason }));
    const text = renderCapacityText({ ...capacity, runs: [...runs, held] }, { color: false, width: 80 });
    expect(text.split('\n').filter(({ length }) => length > 80)).toEqual([]);
    expect(text).toMatch(/too short to tell\n.*generators too slow\n/);
    expect(text.replace(/\s+/g, ' ')).toContain(`run 3 failed at 10/s (${reason}), but`);
  });

  it('has no doubt if its runs agree', async () => {
    const capacity = await searchAgainst(siteOf(3, 100, 1, 0), { min: 6, max: 24 });
    expect(headlineOfCapacity(capacity)).toMatchObject({ tone: 'good', notes: ['raise --max to find its limit'] });
  });
});

describe('when all accounts are in use', () => {
  const planOf = (accounts: number, more = '', per = ', per: user') => {
    const rows = JSON.stringify(Array.from({ length: accounts }, (_, at) => ({ name: `user${at}` })));
    return {
      data: `{ account: { rows: ${rows}, strategy: unique${per} } }`,
      scenarios: `[{ name: shop, steps: [{ request: { path: "/search/\${account.name}" }${more} }, ${step('other')}] }]`,
    };
  };

  it.for([4, 8])('a search from %i a second takes a slow target for an overload', async (min) => {
    const capacity = await searchAgainst(siteOf(1, 100, 1, 0), { min, max: 40, plan: planOf(12) });
    expect(capacity.outcome).toBe('found');
    expect(Math.abs(capacity.held!.ratePerSecond - 10)).toBeLessThan(1);
    expect(capacity.runs.map(({ reason }) => reason)).toContain(
      'requests piled up until all 12 rows of "account" were in use',
    );
  });

  it('even its first run may be one', async () => {
    const capacity = await searchAgainst(siteOf(1, 100, 1, 0), { min: 16, max: 40, plan: planOf(20) });
    expect([capacity.outcome, capacity.limit!.result]).toEqual(['none', 'failed']);
  });

  it('a rate is not tried if it would certainly use up the rows', async () => {
    const capacity = await searchAgainst({ responseMs: () => 50 }, { min: 4, max: 40, plan: planOf(100, '', '') });
    expect([capacity.outcome, capacity.held?.ratePerSecond, capacity.runs.length]).toEqual(['aborted', 4, 1]);
    expect(capacity.reason).toMatch(/^the set "account" has 100 rows, but "shop" needs about 160/);
  });

  it('the data is at fault if the users think for long', async () => {
    const plan = planOf(20, ', thinkTime: 4s');
    // The times double at the second rate, but that is not why the rows run out.
    let runs = 1;
    const alter = <Report>(report: Report): Report => (runs++, report);
    const capacity = await searchAgainst({ responseMs: () => 50 * runs }, { min: 4, max: 40, plan, alter });
    expect([capacity.outcome, capacity.held?.ratePerSecond]).toEqual(['aborted', 4]);
    expect(capacity.reason).toContain('add rows, or lower the load');
    expect(capacity.reason).toMatch(/also slowed down in that run: p50 was 10\d ms, and 5\d\.\d ms at first$/);
    expect(plotOf(capacity, 'p95')!.runs.map(({ result }) => result)).toEqual(['held', 'aborted']);
    expect(renderCapacityText(capacity, { color: false, width: 80 })).toContain('○ aborted');
  });
});
