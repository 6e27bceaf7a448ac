import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { selfSigned } from '../integration/load/generator/self-signed.ts';
import { clusterForTest } from './support/for-test.ts';
import { planFile } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

// No other file runs beside this one (vitest.config.ts), so a busy machine is no excuse here.
const responseMs = 200;
const planned = 300;

/** Gives the command a light plan for an HTTPS site, and expects a flawless result that the site confirms. */
async function expectSoundRun(...command: readonly string[]): Promise<RunReport> {
  const paths: string[] = [];
  const site = createServer(selfSigned, (request, response) => {
    paths.push(request.url!);
    setTimeout(() => response.end('ok'), responseMs);
  });
  await once(site.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => site.close().closeAllConnections());
  const folder = mkdtempSync(join(tmpdir(), 'tutti-sound-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const plan = `version: '1.0'
config: { baseUrl: 'https://127.0.0.1:${(site.address() as AddressInfo).port}', skipTlsVerify: true, duration: 20s }
load: { model: rps, target: 15 }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: '/\${iteration}' } }] }]
thresholds: [{ metric: responseTime, expect: p95 < 5s }]`;

  const { code, stdout, stderr } = await tutti([...command, planFile(folder, plan), '--json']);
  expect(stdout, stderr).not.toBe('');
  const report = JSON.parse(stdout) as RunReport;
  expect([report.verdict.kind, code], report.verdict.reasons.join('; ')).toEqual(['valid', 0]);
  expect(paths.toSorted()).toEqual(Array.from({ length: planned }, (_, number) => `/${number}`).sort());
  expect(report).toMatchObject({
    run: { ended: 'completed' },
    books: { planned, fired: planned, answered: planned, balanced: true },
    totals: { requests: planned, failedRequests: 0 },
    thresholds: [{ passed: true }],
  });
  expect(report.totals.response.p50).toBeGreaterThan(responseMs - 2);
  return report;
}

it('a sound run on one machine is valid, and exits with 0', async () => {
  await expectSoundRun('run', '--metrics-addr', 'none');
});

it('a sound run on three nodes is valid, and exits with 0', async () => {
  const cluster = await clusterForTest(3);
  for (const { id } of cluster.members) cluster.startNode(id);
  await cluster.wellFormed();
  const { nodes } = await expectSoundRun('submit', '--wait', '--node', `http://${cluster.member('a').api}`);
  expect(nodes.map(({ books }) => books.fired)).toEqual([100, 100, 100]);
});
