import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocketServer } from 'ws';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { openTarget } from '../integration/load/run/target.ts';
import { TestCluster } from './support/cluster.ts';
import { planFile } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-thresholds-'));
let target: Awaited<ReturnType<typeof openTarget>>;
let cluster: TestCluster;
beforeAll(async () => {
  target = await openTarget();
  cluster = await TestCluster.start(1);
});
afterAll(async () => {
  rmSync(directory, { recursive: true });
  await cluster.stop();
  await target.close();
});

it.each([
  ['run', () => ['--metrics-addr', 'none']],
  ['submit --wait', () => ['--node', `http://${cluster.members[0]!.api}`]],
])('tutti %s ends with 99 if a threshold fails, and reports each', async (command, options) => {
  const plan = planFile(
    directory,
    `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${target.port}", duration: 2s }
load: { model: rps, target: 10 }
scenarios: [{ name: s, steps: [{ request: { method: GET, path: / } }] }]
thresholds:
  - { metric: requests, expect: count >= 1, from: 1s }
  - { metric: requests, status: 200, expect: count < 1 }
`,
  );
  const ended = await tutti([...command.split(' '), plan, '--json', '--quiet', ...options()]);
  expect(ended.code, ended.stderr).toBe(99);
  expect((JSON.parse(ended.stdout) as RunReport).thresholds).toMatchObject([
    { text: 'requests count >= 1 (from 1s)', passed: true },
    { text: 'requests count < 1 (status 200)', passed: false },
  ]);
});

it('a cluster tells refused WebSockets from their messages, also in a time window', async () => {
  const counted = { sockets: 0, messages: 0 };
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0, verifyClient: () => ++counted.sockets % 4 !== 0 });
  server.on('connection', (socket) => socket.on('message', () => socket.send(String(++counted.messages))));
  onTestFinished(() => server.close());
  await once(server, 'listening');
  const plan = planFile(
    directory,
    `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${(server.address() as AddressInfo).port}", duration: 10m }
load: { model: concurrent, users: 2, iterations: 120 }
scenarios:
  - name: chat
    steps: [{ websocket: { path: / }, steps: [{ repeat: { times: 2 }, steps: [{ send: { text: hi } }, { receive: {} }] }] }]
thresholds:
  - { metric: failedRequests, expect: share < 10%, to: 9m }
  - { metric: requests, only: sends, expect: count > 0 }
  - { metric: requests, only: requests, expect: perSecond > 0 }
`,
  );
  const ended = await tutti([
    'submit',
    '--wait',
    plan,
    '--json',
    '--quiet',
    '--node',
    `http://${cluster.members[0]!.api}`,
  ]);
  const { run, totals, thresholds } = JSON.parse(ended.stdout) as RunReport;
  expect(counted).toEqual({ sockets: 120, messages: 180 });
  expect(totals.only).toMatchObject({ requests: { requests: 120, failedRequests: 30 }, receives: { requests: 180 } });
  expect(thresholds).toMatchObject([
    { passed: false, actual: 30 / 480, undiluted: { only: 'requests', actual: 0.25 } },
    { actual: 180 },
    { actual: expect.closeTo(120_000 / run.durationMs) as number },
  ]);
  expect(ended.code).toBe(99);
});
