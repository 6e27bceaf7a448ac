// One service is limited by its processor, its pool or a lock. Its responses look alike, but its metrics do not.
// Set TUTTI_TEST_RESULTS to a folder to keep the reports.
import { pbkdf2Sync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished, type TestContext } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { planFile } from '../e2e/support/plan-file.ts';
import { askPrometheus, figuresOf, rawSamples, samplesOfRun } from '../e2e/support/prometheus.ts';
import { tutti } from '../e2e/support/tutti.ts';
import { availableOrSkip } from '../support/available.ts';
import { findDebianProgram } from '../support/find-program.ts';
import { freePorts } from '../support/ports.ts';
import { Sandbox } from './support/application.ts';
import { startShop } from './support/locking-shop.ts';
import { servePrometheus } from './support/prometheus.ts';
import { plainSpaces } from '../support/plain-spaces.ts';

const cpuWindowMs = 6_000;
/** On a busy machine, scrapes every second may fall into the same second, of which tutti takes one. */
const scrapeMs = 2_000;

const planOf = (shop: string, prometheus: string): string => `
config: { baseUrl: '${shop}', timeout: 60s }
load:
  model: rps
  maxInFlight: 1000
  start: 4
  stages:
    - { target: 4, duration: 15s }
    - { target: 30, duration: 0s }
    - { target: 30, duration: 15s }
    - { target: 4, duration: 0s }
    - { target: 4, duration: 20s }
monitoring: { prometheus: '${prometheus}' }
metrics:
  cpu: { query: 'rate(process_cpu_seconds_total[${cpuWindowMs / 1_000}s])' }
  waitingForPool: { query: pool_waiting }
  waitingForLock: { query: database_lock_waiting }
scenarios:
  - { name: shop, steps: [{ name: checkout, request: { path: /checkout } }] }
thresholds:
  - { metric: waitingForPool, expect: max < 20 }
  - { metric: waitingForLock, expect: max < 10 }
`;

/** Returns the rounds of a password's hash that take this much time of this machine's processor. */
function hashRoundsFor(ms: number): string {
  const [rounds, before] = [500_000, process.threadCpuUsage()];
  pbkdf2Sync('password', 'salt', rounds, 32, 'sha256');
  return String(Math.round((rounds * ms * 1_000) / process.threadCpuUsage(before).user));
}

interface Outcome {
  readonly report: RunReport;
  readonly printed: string;
  readonly html: string;
}

/** Runs the plan against a shop with these settings, and expects the values that Prometheus stores. */
async function runAgainst(context: TestContext, paymentMs: number, settings: Record<string, string>): Promise<Outcome> {
  const program = await availableOrSkip(context, () => findDebianProgram('prometheus', 'prometheus'));
  const shop = await startShop(context, settings);
  await shop.sql(`UPDATE stock SET payment_seconds = ${paymentMs / 1_000}`);
  const sandbox = new Sandbox((await freePorts(1))[0]!);
  onTestFinished(() => sandbox.remove());
  const job = {
    job_name: 'shop',
    scrape_interval: `${scrapeMs}ms`,
    static_configs: [{ targets: [`127.0.0.1:${shop.sandbox.port}`] }],
  };
  servePrometheus(program, sandbox, JSON.stringify({ scrape_configs: [job] }));
  const address = `127.0.0.1:${sandbox.port}`;
  await sandbox.until('a full window of samples', async () => {
    const [scrapes = 0] = await askPrometheus(address, 'sum_over_time(up[1m])', '');
    return scrapes > cpuWindowMs / scrapeMs;
  });

  const files = ['result.json', 'report.html'];
  const { stdout, stderr } = await tutti(
    [
      'run',
      planFile(sandbox.folder, planOf(shop.url, sandbox.url)),
      '--generators=1',
      '--metrics-addr=none',
      ...files.map((name) => `--out=${sandbox.path(name)}`),
    ],
    { SSL_CERT_FILE: shop.sandbox.path('ca.pem') },
  );
  shop.keep('output.txt', stderr + stdout);
  const [json, html] = files.map((name) => readFileSync(sandbox.path(name), 'utf8')) as [string, string];
  shop.keep('result.json', json);
  shop.keep('report.html', html);
  const report = JSON.parse(json) as RunReport;
  await expectStoredValues(report, address);
  return { report, printed: stdout, html: plainSpaces(html) };
}

async function expectStoredValues(report: RunReport, prometheus: string): Promise<void> {
  const gauges = {
    'waitingForPool{pool="checkouts"}': 'pool_waiting{pool="checkouts"}',
    'waitingForPool{pool="pages"}': 'pool_waiting{pool="pages"}',
    waitingForLock: 'database_lock_waiting',
  };
  for (const [name, selector] of Object.entries(gauges)) {
    const samples = await samplesOfRun(prometheus, selector, report);
    const metric = report.metrics!.find((each) => each.name === name);
    expect.soft(metric, name).toMatchObject(figuresOf(samples.map(({ value }) => value)));
    for (const period of report.timeline!) {
      const toMs = period === report.timeline!.at(-1) ? Infinity : period.toMs;
      const values = samples.filter(({ atMs }) => atMs >= period.fromMs && atMs < toMs).map(({ value }) => value);
      const { count = 0, sum = 0 } = period.metrics?.[name] ?? {};
      expect
        .soft([count, sum], `${name} at ${period.fromMs} ms`)
        .toEqual([values.length, values.reduce((a, b) => a + b, 0)]);
    }
  }

  // A rate is the slope between the first and the last sample of its window, which ends before the next sample.
  const counter = await rawSamples(prometheus, 'process_cpu_seconds_total', report);
  // Prometheus gives less while the counter of a young process is near 0.
  const rates = report
    .timeline!.slice(0, -1)
    .filter(({ fromMs, metrics }) => fromMs >= 2 * cpuWindowMs && metrics?.cpu?.count === 1);
  expect(rates.length).toBeGreaterThan(report.run.durationMs / scrapeMs / 2);
  for (const { fromMs, toMs, metrics } of rates) {
    const last = counter.findLast(({ atMs }) => atMs < toMs)!;
    const slopes = counter
      .filter(({ atMs }) => atMs < last.atMs && atMs >= last.atMs - cpuWindowMs)
      .map(({ atMs, value }) => (1_000 * (last.value - value)) / (last.atMs - atMs));
    expect.soft(slopes, `cpu at ${fromMs} ms`).toContainEqual(expect.closeTo(metrics!.cpu!.mean, 6));
  }
}

const timeout = 600_000;
const checkoutPool = 'waitingForPool{pool="checkouts"}';

/** Returns the means of a gauge before and during the trouble, as the terminal has them. HTML and JSON must agree. */
function meansOf({ report, printed, html }: Outcome, name: string): { before: number; during: number } {
  const rowIn = (text: string, title: RegExp): readonly string[] => {
    const lines = text.slice(text.search(title)).split('\n');
    return lines.map((line) => line.trim().split(/\s+/)).find(([first]) => first === name)!;
  };
  const page = html
    .replaceAll('</tr>', '\n')
    .replaceAll(/<[^>]*>/g, ' ')
    .replaceAll(/&(?:quot|#34);/g, '"');
  const means = rowIn(printed, /mean before\s+in trouble/).slice(-2);
  expect(rowIn(page, /gauges during the trouble/i).slice(1, 3)).toEqual(means);
  const [before, during] = [report.gravestEpisode!.before!, report.gravestEpisode!].map(({ gauges }, at) => {
    const [shown, { mean }] = [Number(means[at]), gauges.find((each) => each.name === name)!];
    expect(Math.abs(shown - mean!), name).toBeLessThanOrEqual(mean! / 100);
    return shown;
  });
  return { before: before!, during: during! };
}

/** Reads the report with the table of docs/guides/target-metrics.md. */
function symptomsIn(outcome: Outcome): object {
  const { report, printed, html } = outcome;
  expect(report.gravestEpisode, printed).toMatchObject({ code: 'target_overloaded' });
  expect(html).toMatch(/proves\s+no\s+cause/);
  const [cpu, pool, lock] = [
    meansOf(outcome, 'cpu'),
    meansOf(outcome, checkoutPool),
    meansOf(outcome, 'waitingForLock'),
  ];
  expect(Math.max(pool.before, lock.before), printed).toBeLessThan(1);
  return {
    isBusy: cpu.during > Math.max(0.3, 1.5 * cpu.before),
    waitsForPool: pool.during > 10,
    waitsForLock: lock.during > 10,
    passed: report.thresholds!.map(({ passed }) => passed),
  };
}

// Each limit is about 20 checkouts a second.

it('the processor', { timeout }, async (context) => {
  const hashes = { HASH_ROUNDS: hashRoundsFor(50), UV_THREADPOOL_SIZE: '1' };
  const outcome = await runAgainst(context, 0, { ...hashes, LOCKS_ROW: 'false' });
  expect(symptomsIn(outcome), outcome.printed).toEqual({
    isBusy: true,
    waitsForPool: false,
    waitsForLock: false,
    passed: [true, true],
  });
});

it('the pool', { timeout }, async (context) => {
  const outcome = await runAgainst(context, 50, { CHECKOUT_POOL: '1', LOCKS_ROW: 'false' });
  expect(symptomsIn(outcome), outcome.printed).toEqual({
    isBusy: false,
    waitsForPool: true,
    waitsForLock: false,
    passed: [false, true],
  });
});

it('a lock', { timeout }, async (context) => {
  const outcome = await runAgainst(context, 50, {});
  expect(symptomsIn(outcome), outcome.printed).toEqual({
    isBusy: false,
    waitsForPool: true,
    waitsForLock: true,
    passed: [false, false],
  });
});
