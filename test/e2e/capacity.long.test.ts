import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { deferred } from '../../node/src/lib/async/deferred.ts';
import type { Capacity } from '../../node/src/load/judge/capacity/capacity.ts';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { freePorts } from '../support/ports.ts';
import { TestCluster } from './support/cluster.ts';
import { planFile, smallPlan } from './support/plan-file.ts';
import { Started } from './support/started.ts';
import { tuttiPath } from '../support/tutti-path.ts';

/** Which rates hold depends on the machine, so the simulated tests judge that. */

const directory = mkdtempSync(join(tmpdir(), 'tutti-capacity-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

interface Search {
  readonly command: Started;
  readonly firstRequest: Promise<undefined>;
  readonly requests: () => number;
  readonly ended: () => Promise<Capacity & { readonly code: number | null }>;
}

/** Starts a search up to 8 per second against a target that answers with this status. */
async function startSearch(status: number, options: readonly string[]): Promise<Search> {
  const first = deferred<undefined>();
  let requests = 0;
  const { url, close } = await openServer((_request, response) => {
    requests++;
    first.resolve(undefined);
    response.writeHead(status).end();
  });
  onTestFinished(close);
  const plan = [planFile(directory, smallPlan), '--base-url', url];
  const command = new Started([tuttiPath, 'capacity', ...plan, '--min', '4', '--max', '8', '--json', ...options]);
  onTestFinished(() => command.killGroup());
  const ended: Search['ended'] = async () => {
    const code = await command.closed;
    expect(command.stdout, command.stderr).not.toBe('');
    return { ...(JSON.parse(command.stdout) as Capacity), code };
  };
  return { command, firstRequest: first.promise, requests: () => requests, ended };
}

it('searches from this machine, and reports every request that the target got', async () => {
  const out = join(directory, 'capacity.html');
  const metricsAddress = `127.0.0.1:${(await freePorts(1))[0]!}`;
  const search = await startSearch(200, [
    `--metrics-addr=${metricsAddress}`,
    '--duration',
    '5s',
    '--generators',
    '1',
    '--out',
    out,
    '--baseline',
    directory,
  ]);
  await search.firstRequest;
  expect(await (await fetch(`http://${metricsAddress}/metrics`)).text()).toContain('# TYPE');
  const { code, outcome, runs } = await search.ended();
  expect(code === 0).toBe(outcome === 'max' || outcome === 'found');
  expect(runs.length).toBeGreaterThan(0);
  for (const { ratePerSecond } of runs) expect(ratePerSecond).toBeLessThanOrEqual(8);
  expect(search.requests()).toBe(runs.reduce((sum, { response }) => sum + response.count, 0));
  expect(readFileSync(out, 'utf8')).toContain('Capacity test');
}, 600_000);

it('on a cluster, ends a failing run early, and stops the run at Ctrl-C', async () => {
  const cluster = await TestCluster.start(3);
  onTestFinished(() => cluster.stop());
  const options = ['--duration', '1h', '--node', cluster.members.map(({ api }) => api).join(','), '--patience', '120'];

  const failing = await (await startSearch(500, options)).ended();
  expect(failing.code).not.toBe(0);
  expect(failing.held).toBeNull();
  expect(failing.runs.at(-1)).toMatchObject({ runId: (await cluster.report()).run.id, failedShare: 1 });

  const search = await startSearch(200, options);
  await search.firstRequest;
  search.command.signalGroup('SIGINT');
  expect(await search.ended()).toMatchObject({ code: 105, outcome: 'stopped', runs: [{ result: 'stopped' }] });
  expect((await cluster.report()).run.ended).toBe('stopped');
}, 600_000);
