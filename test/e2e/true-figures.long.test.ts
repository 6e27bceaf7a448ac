import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { seededRandom } from '../../node/src/load/generator/scenario/values/random.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { clusterForTest } from './support/for-test.ts';
import { planFile } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

const timeoutMs = 4_000;
const said = 'deadlock detected';

/** What the target did with a request, and how long it took by its own clock. */
interface Truth {
  readonly fate: 'served' | 'shed' | 'reset' | 'hung';
  ms: number;
}

/** Starts a target that follows a seeded script, and serves nothing for two seconds after its 30th request. */
async function startTarget(): Promise<{ readonly url: string; readonly byTrace: ReadonlyMap<string, Truth> }> {
  const random = seededRandom(7);
  const byTrace = new Map<string, Truth>();
  let stalledUntilMs = 0;
  const server = createServer((request, response) => {
    const [sinceMs, roll] = [performance.now(), random()];
    if (byTrace.size === 30) stalledUntilMs = sinceMs + 2_000;
    const fate = roll < 0.1 ? 'hung' : roll < 0.2 ? 'reset' : roll < 0.8 ? 'shed' : 'served';
    const truth: Truth = { fate, ms: 0 };
    byTrace.set(String(request.headers['traceparent']).split('-')[1]!, truth);
    if (fate === 'hung') return;
    if (fate === 'reset') return void request.socket.resetAndDestroy();
    const answer = (): void => {
      truth.ms = performance.now() - sinceMs;
      response.writeHead(fate === 'shed' ? 503 : 200).end(fate === 'shed' ? `${said}; token=abc123456` : 'ok');
    };
    setTimeout(answer, Math.max(stalledUntilMs - sinceMs, fate === 'shed' ? 0 : 300 + 200 * random()));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, byTrace };
}

// The client never sends a POST twice, so the target sees each request once.
const planFor = (url: string, config = ''): string => `version: "1.0"
config: { baseUrl: "${url}", duration: 5s, timeout: ${timeoutMs}ms, traceparent: true, ${config} }
load: { model: rps, target: 30 }
scenarios: [{ name: shop, steps: [{ name: order, request: { method: POST, path: /order } }] }]
thresholds:
  - { metric: responseTime, expect: p99 < 1m }
  - { metric: responseTime, status: 2xx, expect: p50 < 250ms }
`;

/** A starved machine adds time and may turn answers into timeouts, but it never makes the target look better. */
function expectTruth(report: RunReport, byTrace: ReadonlyMap<string, Truth>): void {
  const timesOf = (fate: Truth['fate']): number[] =>
    [...byTrace.values()].flatMap((each) => (each.fate === fate ? [each.ms] : [])).sort((a, b) => a - b);
  const [served, shed, reset, hung] = [timesOf('served'), timesOf('shed'), timesOf('reset'), timesOf('hung')];
  const { requests, response, outcomes, errors, phases, examples, slowest } = report.scenarios[0]!.steps[0]!;
  const { succeeded, failed } = outcomes!;
  const overrun = response.unanswered! - hung.length;
  expect(overrun).toBeGreaterThanOrEqual(0);
  for (const [reported, real] of [
    [requests, byTrace.size],
    [succeeded.count, served.length],
    [errors.server_error!, shed.length],
    [errors.reset_error!, reset.length],
  ] as const)
    expect(Math.abs(reported - real)).toBeLessThanOrEqual(overrun);
  expect([succeeded.count + failed.count, response.unanswered]).toEqual([response.count, errors.timeout_error]);
  expect(succeeded.p50).toBeGreaterThan(served[Math.max(0, Math.ceil((served.length - overrun) / 2) - 1)]! * 0.99);
  expect(response.p99).toBeGreaterThan(timeoutMs * 0.99);
  expect(phases!.firstByte!.perRequest * response.count).toBeGreaterThan(served.reduce((sum, ms) => sum + ms));
  expect(report.thresholds).toMatchObject([{ passed: false, atLeast: true }, { passed: false }]);
  expect(report.timeline!.some(({ response: { atLeast } }) => atLeast?.includes('p99'))).toBe(true);
  expect(report.stalls).not.toHaveLength(0);

  const fates = { server_error: 'shed', reset_error: 'reset' } as const;
  for (const [cause, fate] of Object.entries(fates)) {
    const truths = examples!.filter(({ error }) => error === cause).map(({ traceId }) => byTrace.get(traceId!)?.fate);
    expect(truths).toEqual([fate, fate, fate]);
  }
  for (const { ms, traceId } of [...examples!, ...slowest!]) expect(ms).toBeGreaterThan(byTrace.get(traceId!)?.ms ?? 0);
}

it('the report of one machine agrees with a target that knows the truth, and only its terminal shows bodies', async () => {
  const { url, byTrace } = await startTarget();
  const directory = mkdtempSync(join(tmpdir(), 'tutti-true-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const [json, html] = [join(directory, 'result.json'), join(directory, 'result.html')];
  const flags = ['--quiet', '--generators', '2', '--metrics-addr', 'none', '--out', json, '--out', html];
  const { code, stdout } = await tutti(['run', planFile(directory, planFor(url)), ...flags]);
  expect(code).toBe(99);
  expectTruth(JSON.parse(readFileSync(json, 'utf8')) as RunReport, byTrace);
  expect(stdout).toContain(`${said}; token=***`);
  for (const file of [json, html]) expect(readFileSync(file, 'utf8')).not.toContain(said);
});

it('so does the report of three nodes, which has the bodies that the plan asks for', async () => {
  const { url, byTrace } = await startTarget();
  const cluster = await clusterForTest(3);
  for (const { id } of cluster.members) cluster.startNode(id);
  await cluster.formed();
  await cluster.submit(planFor(url, 'showBodies: true'), 'one');
  await cluster.runReaches('finished');
  const report = await cluster.report();
  expectTruth(report, byTrace);
  expect(report.scenarios[0]!.steps[0]!.examples!.find(({ status }) => status === 503)).toMatchObject({
    node: expect.toBeOneOf(['a', 'b', 'c']) as string,
    body: `${said}; token=***`,
    request: expect.stringMatching(/^POST \//) as string,
    url: expect.stringContaining(url) as string,
    sentAt: expect.stringMatching(/Z$/) as string,
  });
});
