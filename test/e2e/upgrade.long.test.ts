import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { ErrorBody } from '../../node/src/server/api/http/errors.ts';
import { regionsWithoutLoad } from '../../node/src/load/figures/missing-regions.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { depth } from '../support/depth.ts';
import { releaseOrSkip } from '../support/releases.ts';
import { TestCluster } from './support/cluster.ts';
import { expectPlannedUntilStop } from './support/fired-once.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';

const ratePerSecond = 60;
const snapshotsOften = { 'snapshot-interval-secs': '1', 'snapshot-threshold': '5' };

let recorder: Recorder;
let cluster: TestCluster;

beforeEach(async () => {
  // Earlier releases refuse measurements that contain server timings.
  recorder = await startRecorder(['server-timing: db;dur=1']);
  cluster = await TestCluster.prepare(3);
});
afterEach(async () => {
  await cluster.stop();
  await recorder.stop();
});

const plan = (duration: string, header = 'plain'): string => `
version: "1.0"
config: { baseUrl: "${recorder.baseUrl}", duration: ${duration} }
load: { model: rps, target: ${ratePerSecond} }
scenarios:
  - name: hit
    steps: [{ request: { method: GET, path: "/hit/\${iteration}", headers: { X-Id: "${header}" } } }]
`;

type Answer = { readonly status: number } & Partial<ErrorBody>;

/** Submits a plan that needs the newer format to this node only, and returns its answer. */
async function submitNewer(id: string, body = plan('1s', '${newUuid}')): Promise<Answer> {
  const headers = { 'content-type': 'application/yaml', 'idempotency-key': 'newer' };
  const { status, text } = await cluster.postTo(id, '/config', { headers, body });
  return { ...(JSON.parse(text) as Partial<ErrorBody>), status };
}

/** The status is 200 if an election made the client send the plan again. */
const accepted = { status: expect.toBeOneOf([200, 202]) as number };

/** The leader words the refusal, and any node may lead on a busy machine. Each one names a node to upgrade. */
function expectRefusal({ status, error }: Answer, ids: string): void {
  expect([status, error?.code], error?.message).toEqual([409, 'UPGRADE_NEEDED']);
  expect(error?.message, error?.message).toMatch(new RegExp(`nodes? [${ids}]\\b`));
}

const led = (id: string): Promise<boolean> =>
  cluster.until(`${id} to lead`, async () => (await cluster.leader()) === id);

it('a cluster of the first release can be upgraded node by node during a run, and accepts new features once all nodes know them', async (context) => {
  const released = await releaseOrSkip(context, 'first');
  // With this priority, a leads whenever it can.
  const flags = { ...snapshotsOften, 'election-priority': '0' };
  const first = { ...flags, 'election-priority': '9' };
  cluster.startNode('a', first, {}, released);
  cluster.startNode('b', flags, {}, released);
  cluster.startNode('c', flags);
  await cluster.formed();
  await led('a');

  // A node of the first release starts the run, and an upgraded one goes on with it.
  expectRefusal(await submitNewer('c'), 'ab');
  await cluster.submit(plan('10m'), 'one');
  await cluster.runReaches('running', 1_000);
  await cluster.processes.kill('a', 'SIGTERM');
  cluster.startNode('a', first);
  await cluster.formed();
  await led('a');
  expectRefusal(await submitNewer('a'), 'b');
  await cluster.processes.kill('b', 'SIGTERM');
  // The dead node is known to be too old.
  expectRefusal(await submitNewer('a'), 'b');
  cluster.startNode('b', flags);
  await cluster.formed();
  await cluster.until('all to send load', async () => (await cluster.firing()) === 'abc');
  const { run } = await cluster.stopRun();
  await expectPlannedUntilStop(cluster, ratePerSecond);
  const fired = (await recorder.hits()).numbers;
  expect(new Set(fired).size).toBe(fired.length);

  // The node that is down is known to be new enough.
  await cluster.processes.kill('b', 'SIGTERM');
  expect(await submitNewer('a')).toMatchObject(accepted);
  expect(await cluster.reportAfter(run.id)).toMatchObject({ books: { balanced: true }, totals: { failedRequests: 0 } });

  // A node of the first release that comes back is refused by name.
  cluster.startNode('b', { ...flags, 'data-dir': join(cluster.directory, 'earlier') }, {}, released);
  const told = `this cluster's data needs a newer tutti: upgrade node "b" at ${cluster.member('b').raft}`;
  await cluster.until('both sides to say why b is refused', () =>
    ['a', 'b'].every((id) => cluster.log(id).some(({ msg }) => msg.includes(told))),
  );
});

it('reads the data of the first release, which can read it again until an upgraded cluster has had a run', async (context) => {
  const released = await releaseOrSkip(context, 'first');
  const nodes = `a=${cluster.member('a').raft}`;
  cluster.startNode('a', { nodes, ...snapshotsOften }, {}, released);
  await cluster.formed();
  const runWhole = async (key: string): Promise<RunReport> => {
    await cluster.submit(plan('2s'), key);
    await cluster.runReaches('finished');
    return cluster.report();
  };
  const restarted = async (flags: Readonly<Record<string, string>>, program?: string): Promise<RunReport> => {
    await cluster.processes.kill('a', 'SIGTERM');
    cluster.startNode('a', { nodes, ...flags }, {}, program);
    await cluster.runReaches('finished');
    return cluster.report();
  };
  const ofRelease = await runWhole('one');
  // Newer reports have more fields.
  expect(await restarted(snapshotsOften)).toMatchObject(ofRelease);
  expect(await restarted({}, released)).toEqual(ofRelease);
  // With these settings the node takes a snapshot only because the format is new.
  await restarted({});
  expect((await runWhole('two')).run.rules).toBe(5);
  await cluster.processes.kill('a', 'SIGTERM');
  cluster.startNode('a', { nodes }, {}, released);
  expect(await cluster.endOfNode()).toContain('a snapshot of version 28 cannot be read by version 6');
});

it('nodes of the second release run plans with upgraded ones, whichever leads, and can come back after such a run', async (context) => {
  const released = await releaseOrSkip(context, 'second');
  const flags = { ...snapshotsOften, 'election-priority': '0' };
  const first = { ...flags, 'election-priority': '9' };
  const replace = async (id: string, program?: string): Promise<void> => {
    await cluster.processes.kill(id, 'SIGTERM');
    cluster.startNode(id, id === 'a' ? first : flags, {}, program);
    await cluster.formed();
    await cluster.makeLeader('a');
  };
  // Failed assertions and thresholds with a time window are the newest measurements that this release keeps.
  const text = `${plan('3s').replace('} } }]', '} }, assertions: [{ type: statusCode, expected: 418 }] }]')}
thresholds: [{ metric: requests, expect: count > 0, from: 1s }]`;
  const runWhole = async (key: string): Promise<RunReport> => {
    await cluster.submit(text, key);
    await cluster.runReaches('finished');
    const report = await cluster.report();
    expect(report).toMatchObject({ books: { balanced: true }, thresholds: [{ passed: true }] });
    expect(report.nodes.map(({ state }) => state)).toEqual(['finished', 'finished', 'finished']);
    expect(report.scenarios[0]!.steps[0]!.assertions.failures).toMatchObject([{ failed: report.totals.requests }]);
    return report;
  };
  cluster.startNode('a', first, {}, released);
  cluster.startNode('b', flags, {}, released);
  cluster.startNode('c', flags);
  await cluster.formed();
  await cluster.makeLeader('a');
  await runWhole('one');

  await replace('a');
  const mixed = await runWhole('two');
  expect([mixed.run.rules, mixed.totals.phases, mixed.totals.outcomes]).toEqual([undefined, undefined, undefined]);
  expect(existsSync(join(cluster.directory, 'a', 'member-formats.json'))).toBe(true);
  await replace('a', released);
  expect(await cluster.report()).toMatchObject({ books: mixed.books });

  await replace('b');
  await replace('a');
  const { nodes, totals, run } = await runWhole('three');
  expect([run.rules, totals.outcomes?.failed.count]).toEqual([5, totals.requests]);
  expect(nodes.filter(({ usage }) => usage !== undefined && usage.cpuMs > 0)).toHaveLength(3);
  expect(totals.connections?.opened).toBeGreaterThanOrEqual(3);
});

/** Needs the formats 16 to 22, which came with the third release. That release sends the header X-Text as it is. */
const planOfThird = (duration: string): string => `
version: "1.0"
config:
  baseUrl: "${recorder.baseUrl}"
  duration: ${duration}
  connections: perUser
  httpVersion: auto
  customHeaders: { X-Text: "\${base64Url(user)}" }
load: { model: rps, target: ${ratePerSecond} }
setup: [{ set: { prefix: hit } }]
scenarios:
  - name: hit
    steps:
      - name: group
        steps:
          - request: { method: GET, path: "/\${prefix}/\${iteration + 0}" }
            assertions: [{ type: expression, expect: response.status == 200 }]
`;

it('a cluster of the third release keeps its result and its history, is upgraded during a run, and then accepts the keys of format 23', async (context) => {
  const released = await releaseOrSkip(context, 'third');
  const flags = { ...snapshotsOften, 'election-priority': '0' };
  const first = { ...flags, 'election-priority': '9' };
  const get = async (path: string): Promise<unknown> => {
    const response = await fetch(`http://${cluster.member('a').api}${path}`);
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return response.json();
  };
  // A node words the verdict of its last run anew, and on a busy machine that verdict has reasons.
  const withoutWording = (report: RunReport): object => ({
    ...report,
    verdict: { ...report.verdict, reasons: report.verdict.reasons.length > 0 },
  });
  const storedBy = (runId: string): Promise<readonly unknown[]> =>
    cluster.until('a to have kept the run', async () => [
      await get(`/runs/${runId}`),
      await get('/runs'),
      withoutWording((await get('/result')) as RunReport),
    ]);
  const withCookies = (text: string): string => text.replace('duration:', 'cookies: perIteration, duration:');
  const withPath = (text: string): string =>
    text.replace(
      '} } }]',
      `} }, assertions: [{ type: expression, expect: 'response.path == "/hit/" + string(iteration)' }] }]`,
    );
  const withFunction = plan('1s', '${base64Url(user)}');

  cluster.startNode('a', first, {}, released);
  cluster.startNode('b', flags, {}, released);
  cluster.startNode('c', flags);
  await cluster.formed();
  await cluster.makeLeader('a');
  expectRefusal(await submitNewer('c', withCookies(plan('1s'))), 'ab');
  const { run_id: runId } = await cluster.submit(planOfThird('2s'), 'one');
  await cluster.runReaches('finished');
  const stored = await storedBy(runId);
  expect(stored[0]).toMatchObject({ books: { balanced: true }, totals: { failedRequests: 0 } });

  await cluster.processes.kill('a', 'SIGTERM');
  cluster.startNode('a', first);
  await cluster.formed();
  await cluster.makeLeader('a');
  expect(await storedBy(runId)).toMatchObject(stored);
  for (const text of [withCookies(plan('1s')), withPath(plan('1s')), withFunction])
    expectRefusal(await submitNewer('a', text), 'b');

  await cluster.submit(planOfThird('10m'), 'two');
  await cluster.runReaches('running', 1_000);
  await cluster.processes.kill('b', 'SIGTERM');
  cluster.startNode('b', flags);
  await cluster.formed();
  await cluster.until('all to send load', async () => (await cluster.firing()) === 'abc');
  const { run, totals } = await cluster.stopRun();
  await expectPlannedUntilStop(cluster, ratePerSecond);
  expect([totals.failedRequests, run.rules, totals.duringLoad]).toEqual([0, 2, undefined]);

  expect(await submitNewer('a', withCookies(withPath(withFunction)))).toMatchObject(accepted);
  const newer = await cluster.reportAfter(run.id);
  expect(newer).toMatchObject({ books: { balanced: true }, totals: { failedRequests: 0 } });
  expect(newer.scenarios[0]!.steps[0]!.assertions.passed).toBe(newer.totals.requests);
  expect([newer.run.rules, newer.totals.duringLoad?.begun]).toEqual([5, expect.any(Number)]);

  if (depth !== 'soak') return;
  await cluster.processes.kill('b', 'SIGTERM');
  cluster.startNode('b', flags, {}, released);
  expect(await cluster.endOfNode()).toContain('format 28; this one reads up to 22');
});

/** Only one scenario takes rows, so each node must know which scenario every other iteration runs. */
function planWithUniqueRows(load: object, firstRow: number): string {
  const content = ['code', ...Array.from({ length: 50_000 }, (_, row) => firstRow + row)].join('\n');
  const redeem = {
    dataFile: { content, strategy: 'unique' },
    steps: [{ request: { method: 'GET', path: '/hit/${code}' }, thinkTime: '100ms' }],
  };
  const browse = { steps: [{ request: { method: 'GET', path: `/hit/${browsed}` }, thinkTime: '100ms' }] };
  return JSON.stringify({
    version: '1.0',
    config: { baseUrl: recorder.baseUrl, duration: '10m' },
    load,
    scenarios: [
      { name: 'redeem', weight: 2, ...redeem },
      { name: 'browse', ...browse },
    ],
  });
}
const browsed = 999_999;

it('nodes of the fourth release and upgraded ones use no unique row twice, and deal by the new rules once all know them', async (context) => {
  const released = await releaseOrSkip(context, 'fourth');
  const upgrade = async (id: string): Promise<void> => {
    await cluster.processes.kill(id, 'SIGTERM');
    cluster.startNode(id, snapshotsOften);
    await cluster.formed();
  };
  let firstRow = 0;
  const runWith = async (load: object, upgraded?: string): Promise<RunReport> => {
    await cluster.submit(planWithUniqueRows(load, (firstRow += 100_000)), `rows-${firstRow}`);
    await cluster.runReaches('running', 1_500);
    if (upgraded !== undefined) await upgrade(upgraded);
    await cluster.until('all to send load', async () => (await cluster.firing()) === 'abc');
    // The upgraded node gets its share only at the horizon.
    await cluster.runReaches('running', (await cluster.runReaches('running')).elapsedMs + 2_000);
    const report = await cluster.stopRun();
    expect(report.books).toMatchObject({ balanced: true, failed: 0 });
    expect(report.metrics?.[0]?.count).toBe(report.run.rules === 5 ? report.totals.requests : undefined);
    const rows = (await recorder.hits()).numbers.filter((row) => row >= firstRow && row !== browsed);
    expect(rows.length).toBeGreaterThan(20);
    expect(new Set(rows).size).toBe(rows.length);
    return report;
  };
  cluster.startNode('a', snapshotsOften, {}, released);
  cluster.startNode('b', snapshotsOften, {}, released);
  cluster.startNode('c', snapshotsOften);
  await cluster.formed();
  // If c wins an election before the stop, old and new replicas count its share differently (ADR 133).
  const runUnderOldLeader = async (attempts: number): Promise<RunReport> => {
    await cluster.makeLeader('a');
    const { term } = await cluster.health('a');
    const report = await runWith({ model: 'rps', target: ratePerSecond });
    return attempts === 1 || (await cluster.health('a')).term === term ? report : runUnderOldLeader(attempts - 1);
  };
  const { run, books } = await runUnderOldLeader(4);
  await upgrade('a');
  await cluster.makeLeader('a');
  expect(await cluster.report()).toMatchObject({ run: { ...run, rules: 3 }, books });
  expectRefusal(await submitNewer('a', plan('2s').replace('model:', 'after: 1s, model:')), 'b');
  expect((await runWith({ model: 'concurrent' }, 'b')).run.rules).toBe(3);
  expect((await runWith({ model: 'concurrent' })).run.rules).toBe(5);
});

it('nodes of the sixth release run plans with upgraded ones, which count skipped thresholds once all can', async (context) => {
  const released = await releaseOrSkip(context, 'sixth');
  // A released leader waits for a node without a share only once it has heard from it.
  const text = `${plan('5s').replace('duration:', 'workers: 1, duration:')}metadata: { run_id: nightly }
thresholds: [{ metric: responseTime, expect: p95 < baseline }]`;
  const start = (id: string, program?: string): void =>
    cluster.startNode(id, snapshotsOften, { CLUSTER_REGION: id }, program);
  let lastRunId = '';
  const runUnder = async (leader: string, key: string): Promise<RunReport> => {
    await cluster.formed();
    await cluster.makeLeader(leader);
    await cluster.submit(text, key);
    const report = await cluster.reportAfter(lastRunId);
    lastRunId = report.run.id;
    const details = `${JSON.stringify(report.nodes)}\n${cluster.processes.lastWords()}`;
    // With one iteration in flight, two of the regions have nothing to send.
    expect([report.run.rules, regionsWithoutLoad(report, ['a', 'b', 'c', 'd'])], details).toEqual([5, ['d']]);
    return report;
  };
  start('a');
  start('b');
  start('c', released);
  await runUnder('c', 'old-leader');
  expect((await runUnder('a', 'new-leader')).skippedThresholds).toBeUndefined();
  await cluster.processes.kill('c', 'SIGTERM');
  start('c');
  expect(await runUnder('c', 'upgraded')).toMatchObject({
    run: { label: 'nightly' },
    skippedThresholds: [{ text: 'responseTime p95 < baseline' }],
  });
});
