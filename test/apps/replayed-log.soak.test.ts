// Locust sends bursts to a real service, and tutti replays the log of its nginx.
// Set TUTTI_TEST_RESULTS to a folder to keep the requests of each run.
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseDocument } from 'yaml';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { expectCompleted } from '../e2e/support/completed-run.ts';
import { clusterForTest } from '../e2e/support/for-test.ts';
import { tutti } from '../e2e/support/tutti.ts';
import { assertReplayed } from '../support/imported-log.ts';
import { assertLosses } from '../support/rehearsed-run.ts';
import { outputOf } from './support/install.ts';
import { type Shop, startShop } from './support/locking-shop.ts';
import { p95Of, sendBursts, takeVisits, trafficSeconds, type Visit } from './support/shop-traffic.ts';

/** Requests a second. Every fourth locks the row for 40 ms, so the shop can answer just under 100. */
const burstRate = 130;
const tolerance = 0.2;
/** The name of the only run with even arrivals. */
const control = 'mean rate';

const pathsOf = (visits: readonly Visit[]): string[] => visits.map(({ path }) => path).sort();
const trusting = ({ sandbox }: Shop): Record<string, string> => ({ SSL_CERT_FILE: sandbox.path('ca.pem') });

/** Returns the path of the plan. Only the timed log says when its requests began. */
async function importPlan({ sandbox, url }: Shop, format: 'combined' | 'timed'): Promise<string> {
  const plan = sandbox.path(`${format}.yaml`);
  await outputOf(['node/bin/tutti', 'import', sandbox.path(`${format}.log`), '--base-url', url, '--out', plan]);
  return plan;
}

/** Returns a plan that sends the same rows evenly, at their mean rate. */
function atMeanRate({ sandbox }: Shop, imported: string, rows: number): string {
  const plan = parseDocument(readFileSync(imported, 'utf8'));
  plan.set('load', { model: 'rps', target: rows / trafficSeconds, iterations: 'rows' });
  writeFileSync(sandbox.path('mean.yaml'), String(plan));
  return sandbox.path('mean.yaml');
}

/** Expects the report to agree with the second log. Returns the p95 of that log as a share of the first one's. */
function compare(
  shop: Shop,
  name: string,
  first: readonly Visit[],
  second: readonly Visit[],
  report: RunReport,
): number {
  const reportedMs = report.totals.response.p95;
  const figures = `${name}: ${second.length} of ${first.length} requests; p95 ${p95Of(second)} ms, first ${p95Of(first)} ms, reported ${reportedMs} ms`;
  process.stdout.write(`${figures}\n`);
  shop.keep(`${name}.json`, JSON.stringify({ first, second, report }));
  assertReplayed(pathsOf(first), pathsOf(second), report, name === control ? 'even' : 'random');
  expect.soft(Math.abs(reportedMs / p95Of(second) - 1), figures).toBeLessThan(tolerance / 2);
  return p95Of(second) / p95Of(first);
}

/** Runs a plan, expects exactly the first log's paths, and returns the share of its p95. */
async function replay(shop: Shop, name: string, first: readonly Visit[], ...args: string[]): Promise<number> {
  const options = ['--json', '--generators=1', '--metrics-addr=none'];
  const report = expectCompleted(await tutti(['run', ...args, ...options], trusting(shop)));
  const second = takeVisits(shop);
  expect.soft(pathsOf(second), name).toEqual(pathsOf(first));
  const routes = Map.groupBy(second, ({ path }) => `GET ${path.split('?')[0]!}`);
  expect(new Map(report.scenarios[0]!.steps.map((step) => [step.name, step.requests]))).toEqual(
    new Map([...routes].map(([route, { length }]) => [route, length])),
  );
  return compare(shop, name, first, second, report);
}

function expectAgreement(share: number): void {
  expect.soft(share).toBeGreaterThanOrEqual(1 - tolerance);
  expect.soft(share).toBeLessThanOrEqual(1 + tolerance);
}

const expectTooGentle = (share: number): void => expect.soft(share).toBeLessThan(1 - tolerance);

describe('a replay of the log of nginx', { timeout: 900_000 }, () => {
  it('repeats bursts that queued, but only from their starts', async (context) => {
    const shop = await startShop(context);
    const first = await sendBursts(context, shop, burstRate);
    expect(p95Of(first), 'checkouts wait for ten others').toBeGreaterThan(400);
    const [plain, timed] = [await importPlan(shop, 'combined'), await importPlan(shop, 'timed')];
    expectAgreement(await replay(shop, 'timed', first, timed));
    expectTooGentle(await replay(shop, control, first, atMeanRate(shop, timed, first.length)));
    // nginx logs the end of a request, and requests leave a queue no faster than the shop can answer them.
    expectTooGentle(await replay(shop, 'combined', first, plain));
  });

  it('sends no row twice from three nodes whose leader is killed', async (context) => {
    const shop = await startShop(context);
    const first = await sendBursts(context, shop, burstRate);
    const plan = await importPlan(shop, 'timed');
    const cluster = await clusterForTest(3);
    for (const { id } of cluster.members) cluster.startNode(id, {}, trusting(shop));
    await cluster.formed();
    const nodes = cluster.members.map(({ api }) => api).join();
    await outputOf(['node/bin/tutti', 'submit', plan, '--node', nodes]);
    // This is within the third burst.
    await cluster.runReaches('running', 20_000);
    const leader = await cluster.leader();
    await cluster.processes.kill(leader, 'SIGKILL');
    const report = await cluster.reportAfter('');
    assertLosses(report, [{ node: leader, isCertain: true }]);
    expect(report.verdict.kind).toBe('degraded');
    const second = takeVisits(shop);
    expectAgreement(compare(shop, 'three nodes', first, second, report));
    // The other nodes have taken over the leader's rows long before the last third.
    expect(pathsOf(second)).toEqual(expect.arrayContaining(pathsOf(first.slice(-first.length / 3))));
  });
});
