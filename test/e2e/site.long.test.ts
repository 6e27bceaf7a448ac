import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { selfSigned } from '../integration/load/generator/self-signed.ts';
import { TestCluster } from './support/cluster.ts';
import { expectCompleted } from './support/completed-run.ts';
import { planFile } from './support/plan-file.ts';
import { run, tutti } from './support/tutti.ts';
import { byDepth } from '../support/depth.ts';

const folder = mkdtempSync(join(tmpdir(), 'tutti-site-'));
afterAll(() => rmSync(folder, { recursive: true }));
const responseMs = 50;

/** Starts an HTTPS site that takes its time to answer, and notes the users and the source of each connection. */
async function startSite(delayMs = responseMs) {
  const connections = new Map<Socket, { readonly from: string; readonly users: string[] }>();
  const server = createServer({ ...selfSigned, keepAliveTimeout: 0 }, (request, response) => {
    connections.get(request.socket)!.users.push(request.url!);
    setTimeout(() => response.end('ok'), delayMs);
  });
  server.on('secureConnection', (socket) => connections.set(socket, { from: socket.remoteAddress!, users: [] }));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return {
    connections: () => [...connections.values()],
    requests: () => [...connections.values()].flatMap(({ users }) => users),
    plan: (load: string, config: string, steps = 1): string =>
      planFile(
        folder,
        `version: '1.0'
config: { baseUrl: 'https://127.0.0.1:${port}', skipTlsVerify: true, ${config} }
load: { ${load} }
scenarios: [{ name: visit, steps: [${'{ request: { method: GET, path: "/${user}" } },'.repeat(steps)}] }]`,
      ),
  };
}

const alone = ['--json', '--generators', '1', '--metrics-addr', 'none'];

describe('against an HTTPS site, the report agrees with what the site counted', () => {
  it.each(byDepth({ all: ['alone'], soak: ['alone', 'on three nodes'] }))('%s', async (where) => {
    const site = await startSite();
    const plan = site.plan('model: rps, target: 600', 'duration: 3s');
    let command = ['run', plan, ...alone];
    if (where !== 'alone') {
      const cluster = await TestCluster.start(3);
      onTestFinished(() => cluster.stop());
      command = [
        'submit',
        plan,
        '--wait',
        '--json',
        '--node',
        cluster.members.map(({ api }) => `http://${api}`).join(),
      ];
    }
    const { books, nodes, totals, verdict } = expectCompleted(await tutti(command));
    expect(new Set(site.requests()).size).toBe(books.fired);
    expect(totals.requests).toBe(site.requests().length);
    // A busy machine may not send everything, but then the verdict says so.
    expect(books.fired + books.dropped + books.notFired).toBe(1_800);
    expect(books.fired).toBeGreaterThanOrEqual(verdict.kind === 'valid' ? 1_799 : 1);
    expect(totals.service.min).toBeGreaterThan(responseMs - 2);
    expect(nodes.map(({ usage }) => usage!.cpuMs > 0)).toEqual(where === 'alone' ? [true] : [true, true, true]);
    // The site misses connections whose handshake the end of the run cuts short.
    expect(totals.connections!.opened).toBeGreaterThanOrEqual(site.connections().length);
    expect(site.connections().filter(({ users }) => users.length > 0).length).toBeLessThan(books.fired);
  });
});

describe('config.connections', () => {
  it.each([
    ['perUser', 2],
    ['perRequest', 1],
  ])('%s gives each connection %i requests of one user', async (connections, each) => {
    const site = await startSite();
    const plan = site.plan('model: rps, target: 20', `duration: 1s, connections: ${connections}`, 2);
    const { totals } = expectCompleted(await tutti(['run', plan, ...alone]));
    expect(totals.connections!.opened).toBe(totals.requests / each);
    expect(site.connections().map(({ users }) => [users.length, new Set(users).size])).toEqual(
      Array.from({ length: totals.requests / each }, () => [each, 1]),
    );
  });

  it('shared keeps every connection open, even if responses come at once', async () => {
    const site = await startSite(0);
    const plan = site.plan('model: concurrent', 'duration: 1s, workers: 20');
    const { totals } = expectCompleted(await tutti(['run', plan, ...alone]));
    // If the site accepts slowly, tutti closes some connections that it has opened ahead of the load.
    const used = site.connections().filter(({ users }) => users.length > 0);
    expect(used).not.toEqual([]);
    expect(used.length).toBeLessThanOrEqual(totals.connections!.mostOpen);
  });

  it('perUser lets a virtual user keep its connection from one iteration to the next', async () => {
    const site = await startSite();
    const plan = site.plan('model: concurrent', 'duration: 5s, workers: 6, connections: perUser');
    const { totals } = expectCompleted(
      await tutti(['run', plan, ...alone, '--source-addresses', '127.0.0.2,127.0.0.3']),
    );
    // A busy machine may not start all six.
    const started = new Set(site.requests()).size;
    expect(totals.connections).toEqual({ opened: started, mostOpen: started });
    expect(site.connections().map(({ users }) => new Set(users).size)).toEqual(
      Array.from({ length: started }, () => 1),
    );
    expect(site.connections().filter(({ from }) => from === '127.0.0.2')).toHaveLength(Math.ceil(started / 2));
    expect(site.connections().filter(({ from }) => from === '127.0.0.3')).toHaveLength(Math.floor(started / 2));
  });
});

it('warns before the start if there are too few file descriptors, and then waits for connections', async () => {
  const site = await startSite();
  const plan = site.plan('model: concurrent', 'duration: 1s, workers: 300');
  // Without the capability, not even root can raise the limit again.
  const asUser = process.getuid?.() === 0 ? 'setpriv --bounding-set -sys_resource' : '';
  const ended = await run('sh', [
    '-c',
    `ulimit -n 100 && exec ${asUser} node/bin/tutti "$@"`,
    'sh',
    'run',
    plan,
    ...alone,
  ]);
  expectCompleted(ended);
  expect(ended.stderr).toContain('the plan needs about 300 connections on this machine');
  expect(site.connections().length).toBeLessThan(100);
});
