import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { RunList } from '../../../node/src/load/comparisons.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { ClusterHealth } from '../../../node/src/server/api/health.ts';
import { outputOf } from '../../apps/support/install.ts';
import { commandsUnder } from '../../support/docker/manual.ts';
import { previousRelease, releases } from '../../support/releases.ts';
import type { TestCluster } from './cluster.ts';
import type { Recorder } from './recorder.ts';

/** Returns the first block of commands under a heading of the page on upgrading. */
export const upgradeCommands = (heading: string): string => commandsUnder('docs/upgrading.md', heading);

/** Starts a target for the current test, which notes the path of every request. */
export async function startTarget(host = '127.0.0.1'): Promise<{ baseUrl: string; paths: readonly string[] }> {
  const paths: string[] = [];
  const server = createServer(({ url }, response) => response.end(String(paths.push(url!))));
  await once(server.listen(0, host), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { baseUrl: `http://${host}:${(server.address() as AddressInfo).port}`, paths };
}

/** Returns a plan that every release can run. */
export const planFor = (baseUrl: string, duration: string): string => `version: '1.0'
config: { baseUrl: '${baseUrl}', duration: ${duration} }
load: { model: rps, target: 20 }
scenarios: [{ name: browse, steps: [{ request: { method: GET, path: /products } }] }]
`;

/** Writes these files and folders of the previous release into `directory`. */
export async function checkOutPrevious(directory: string, paths: readonly string[]): Promise<void> {
  const archive = join(directory, 'release.tar');
  await outputOf(['git', 'archive', '--output', archive, releases[previousRelease], ...paths]);
  await outputOf(['tar', '--extract', '--file', archive, '--directory', directory]);
  rmSync(archive);
}

/** Returns a new folder, which the end of the current test deletes. */
export function folderForTest(): string {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-upgrade-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** A cluster that runs an earlier release, however it is deployed, and a target that counts its requests. */
export interface Deployment {
  readonly size: number;
  /** Reads a route of any node. */
  get<Answer extends object>(path: string): Promise<Answer>;
  /** Repeats a check until it throws nothing. */
  until<Value>(what: string, check: () => Promise<Value>): Promise<Value>;
  /** Starts a run of this duration against the target. */
  submit(duration: string): Promise<unknown>;
  received(): Promise<number>;
}

export const deploymentOf = (cluster: TestCluster, recorder: Recorder): Deployment => ({
  size: cluster.members.length,
  get: (path) => cluster.client.get(path),
  until: (what, check) => cluster.until(what, check),
  submit: (duration) => cluster.submit(recorder.plan(duration), duration),
  received: async () => (await recorder.hits()).numbers.length,
});

/**
 * Runs a plan before and after `upgrade`. Expects the same whole cluster with its result and its history, and that the
 * target has received the requests of these two runs and no others.
 */
export async function expectUpgrade(deployment: Deployment, upgrade: () => Promise<unknown>): Promise<void> {
  const clusterId = await wholeCluster(deployment);
  await deployment.submit('2s');
  const old = await resultAfter(deployment, '');
  // Release 0.1.0 names no rules, and keeps no history.
  const history = old.run.rules === undefined ? null : await historyWith(deployment, old.run.id);
  expect(old.run.rules).not.toBe(6);

  await upgrade();

  expect(await wholeCluster(deployment)).toBe(clusterId);
  expect(await resultAfter(deployment, '')).toMatchObject(figuresOf(old));
  if (history !== null) expect(await historyWith(deployment, old.run.id)).toMatchObject(history);
  await deployment.submit('3s');
  const { run, books, nodes } = await resultAfter(deployment, old.run.id);
  expect([run.rules, books.lost, books.failed, nodes.length]).toEqual([6, 0, 0, deployment.size]);
  expect(Math.min(old.books.answered, books.answered)).toBeGreaterThan(0);
  expect(await deployment.received()).toBe(old.books.answered + books.answered);
}

/** Leaves out the sentences of a result, which each release words anew. */
const figuresOf = ({ run, books, totals, verdict }: RunReport): object => ({
  run,
  books,
  totals,
  verdict: { kind: verdict.kind },
});

/** Waits until all nodes are connected members, and returns the id of their cluster. */
function wholeCluster(deployment: Deployment): Promise<string> {
  return deployment.until(`a cluster of ${deployment.size} nodes`, async () => {
    const health = await deployment.get<ClusterHealth>('/health/cluster');
    const members = Array<object>(deployment.size).fill({ connected: true, role: expect.any(String) as string });
    expect(health, JSON.stringify(health)).toMatchObject({ cluster_formed: true, members });
    return health.cluster_id!;
  });
}

function resultAfter(deployment: Deployment, runId: string): Promise<RunReport> {
  return deployment.until('a final result', async () => {
    const report = await deployment.get<RunReport>('/result');
    expect(report.run, JSON.stringify(report.run)).toMatchObject({ state: 'finished' });
    expect(report.run.id).not.toBe(runId);
    return report;
  });
}

function historyWith(deployment: Deployment, runId: string): Promise<object> {
  return deployment.until('the run to be in the history', async () => {
    const kept = await deployment.get<RunReport>(`/runs/${runId}`);
    const { runs } = await deployment.get<RunList>('/runs');
    expect(runs).toMatchObject([{ id: runId }]);
    return figuresOf(kept);
  });
}
