// Set TUTTI_TEST_RESULTS to a folder to keep each test's result, output and log.
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { Capacity } from '../../node/src/load/comparisons.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { liesIn } from '../simulation/ailments/checker/check.ts';
import { Evidence, extentOf } from '../simulation/ailments/checker/evidence.ts';
import { saysRecovered } from '../simulation/ailments/checker/good-news.ts';
import { viewOf } from '../simulation/ailments/checker/view.ts';
import { type Shop, startShop } from './support/locking-shop.ts';

const checkout = 'step:shop/checkout';
const steady = { target: 10 };

/** Runs a load, starts the trouble after ten seconds, and expects every claim to agree with the log of nginx. */
async function checkedRun(shop: Shop, load: object, seconds: number, trouble?: () => Promise<void>): Promise<Evidence> {
  const troubled = shop.sandbox
    .until('the first request', () => Promise.resolve(shop.log(0).length > 0))
    .then(() => sleep(10_000))
    .then(trouble);
  const [result] = await Promise.all([shop.load(['run', '--metrics-addr=none'], load, seconds), troubled]);
  const report = result as RunReport;
  const log = shop.log(Date.parse(report.run.startedAt!));
  const [lies, view] = [liesIn(report, log), viewOf(report, log, [checkout])];
  shop.keep('log.json', JSON.stringify(log));
  shop.keep('check.txt', [...lies.map((lie) => `FALSE ${lie}`), ...view, ''].join('\n'));
  expect.soft(lies, view.join('\n')).toEqual([]);
  return new Evidence(report, log);
}

/** Measures the checkouts in a second without tutti, with enough clients to keep the row locked. */
async function measureLimit({ sandbox }: Shop, rounds = 30): Promise<number> {
  const [clients, startMs] = [5, performance.now()];
  await Promise.all(
    Array.from({ length: clients }, async () => {
      for (let round = 0; round < rounds; round++) await (await fetch(`${sandbox.url}/checkout`)).json();
    }),
  );
  return (clients * rounds * 1_000) / (performance.now() - startMs);
}

const lockRow = (shop: Shop, seconds: number): Promise<void> =>
  shop.sql(`SELECT FROM stock FOR UPDATE; SELECT pg_sleep(${seconds})`);

async function crash(shop: Shop): Promise<void> {
  await shop.killDatabase();
  await sleep(8_000);
  await shop.startDatabase();
}

describe('with a real PostgreSQL, tutti tells the truth about', { timeout: 900_000 }, () => {
  it('a hot row on a ramp', async (context) => {
    const shop = await startShop(context);
    const limit = await measureLimit(shop);
    const { report, findings } = await checkedRun(shop, { start: 5, stages: [{ target: 36, duration: '60s' }] }, 60);
    expect.soft(findings).toContainEqual(expect.objectContaining({ code: 'target_overloaded', subject: checkout }));
    expect(report.held?.ratePerSecond).toBeGreaterThan(limit * 0.7);
    expect(report.held?.ratePerSecond).toBeLessThan(limit * 1.1);
  });

  it('the capacity of a hot row that one visit in ten locks', { timeout: 2_400_000 }, async (context) => {
    const shop = await startShop(context);
    await shop.sql('UPDATE stock SET payment_seconds = 0.45');
    const limit = 10 * (await measureLimit(shop, 4));
    shop.keep('limit.txt', `${limit}\n`);
    const { outcome, held } = (await shop.load(
      ['capacity', '--min=16', '--max=32'],
      steady,
      20,
      [3, 3, 3, 1],
    )) as Capacity;
    expect(outcome).toBe('found');
    expect(held?.ratePerSecond).toBeGreaterThan(limit * 0.9);
    expect(held?.ratePerSecond).toBeLessThan(limit * 1.1);
  });

  it('one lock of eight seconds', async (context) => {
    const shop = await startShop(context);
    const { report } = await checkedRun(shop, steady, 35, () => lockRow(shop, 8));
    expect(report.stalls).toMatchObject([{ subject: checkout }]);
  });

  it('a checkout that exhausts the pool', async (context) => {
    const shop = await startShop(context, { SHARES_POOL: 'true' });
    // At this rate, waiting checkouts take the last connection after five seconds.
    const { claims } = await checkedRun(shop, { target: 8 }, 40, () => lockRow(shop, 13));
    expect(claims.toSorted((one, other) => extentOf(one).fromMs - extentOf(other).fromMs)[0]?.subject).toBe(checkout);
  });

  it('a database that is down', async (context) => {
    const shop = await startShop(context);
    const { findings } = await checkedRun(shop, steady, 35, () => crash(shop));
    expect(findings[0]).toMatchObject({ code: 'target_failing', figures: { status: 500 } });
    expect(findings.filter(({ text }) => text.includes('only'))).toEqual([]);
    expect(findings.some(saysRecovered)).toBe(true);
  });

  it('a death near the end', async (context) => {
    const shop = await startShop(context);
    // The errors end because the requests hang instead, and all their timeouts come after the load.
    const { findings } = await checkedRun(shop, steady, 25, async () => {
      await shop.sql('ALTER TABLE pages RENAME seconds TO missing');
      await sleep(9_000);
      await shop.sql('BEGIN; LOCK TABLE pages');
    });
    expect(findings.map(({ code }) => code)).toContain('target_failing');
    expect(findings.filter(saysRecovered)).toEqual([]);
  });

  it('a partial recovery', async (context) => {
    const shop = await startShop(context);
    const { findings } = await checkedRun(shop, steady, 35, async () => {
      await shop.sql("UPDATE pages SET seconds = 0.5 WHERE name = 'search'");
      await crash(shop);
    });
    expect(findings.map(({ code }) => code)).toContain('target_failing');
    expect(findings.map(({ subject }) => subject)).toContain('step:shop/search');
    expect(findings.filter(saysRecovered)).toEqual([]);
  });

  it('a sound shop', async (context) => {
    expect((await checkedRun(await startShop(context), steady, 25)).claims).toEqual([]);
  });
});
