import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fetchReport } from '../../../infra/src/cloud/tunnel/cluster-report.ts';
import type { Host } from '../../../node/src/api-server/hosts/host-provider.ts';
import { connectApiServer } from '../../../node/src/cli/cluster/connect-api-server.ts';
import { ClusterClient } from '../../../node/src/cli/cluster/client.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { ClusterHealth } from '../../../node/src/server/api/health.ts';
import { withoutSettings } from '../../../scripts/lib/processes.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { run, tutti } from '../../e2e/support/tutti.ts';
import { availableOrSkip } from '../../support/available.ts';
import { browserTimeoutMs, startBrowser } from '../../support/browser.ts';
import { endWithUs } from '../../support/end-with-us.ts';
import { freePorts } from '../../support/ports.ts';
import { LocalNodes } from './local-nodes.ts';
import { tuttiPath } from '../../support/tutti-path.ts';

const token = 'correct-horse-battery';
const timeout = 600_000;
const target = createServer((_request, response) => response.end());
let nodes: LocalNodes;
let environment: Record<string, string>;
const targetUrl = (): string => `http://127.0.0.1:${(target.address() as AddressInfo).port}/`;
const urlOf = (id: string): string => `http://${nodes.places[id]!.api}`;

beforeAll(async () => {
  await once(target.listen(0, '127.0.0.1'), 'listening');
  nodes = await LocalNodes.prepare(2);
  const flags = { healthAuthEnabled: 'true', apiAuthToken: token, configTimeoutSecs: '120' };
  // The nodes share this process with the test, which may hold up their heartbeats.
  const timings = { timings: 'custom', heartbeatMs: '100', electionTimeoutMs: '1500' };
  await Promise.all(nodes.ids.map((id) => nodes.start(id, { ...flags, ...timings })));
  environment = { TUTTI_NODES: nodes.ids.map(urlOf).join(), API_AUTH_TOKEN: token };
  const client = new ClusterClient({ nodes: [urlOf('a')], token, patienceMs: 0 });
  await waitFor(
    'the cluster',
    timeout,
    async () => (await client.get<ClusterHealth>('/health/cluster')).cluster_formed,
  );
}, timeout);

afterAll(async () => {
  target.close().closeAllConnections();
  await nodes.stopAll();
}, timeout);

describe('a cluster with HEALTH_AUTH_ENABLED', { timeout }, () => {
  let runId = '';

  it('runs a plan and shows its result to commands with the token, and tells the others what they lack', async () => {
    const patient = ['--patience', '120'];
    const load = ['--rate', '5', '--duration', '1s'];
    const submitted = await tutti(['submit', targetUrl(), ...load, '--wait', '--json', ...patient], environment);
    expect(submitted.stdout, submitted.stderr).not.toBe('');
    runId = (JSON.parse(submitted.stdout) as RunReport).run.id;
    const [status, refused] = await Promise.all([
      tutti(['status', ...patient], environment),
      tutti(['status', ...patient], { ...environment, API_AUTH_TOKEN: '' }),
    ]);
    expect(status.stdout).toContain(runId);
    expect(refused).toEqual({ code: 104, stdout: '', stderr: expect.stringContaining('set API_AUTH_TOKEN') as string });
  });

  it('is read by `tutti scale --wait`, scripts/cloud and the health check of the image', async () => {
    const tokenFile = join(nodes.directory, 'token');
    writeFileSync(tokenFile, token);
    const host = { apiUrl: urlOf('a') } as Host;
    expect(await connectApiServer({ tokenFile }).healthOf(host)).toMatchObject({ node_id: 'a' });
    expect(await fetchReport(urlOf('b'), token)).toMatchObject({ health: { node_id: 'b' } });
    const own = { CLUSTER_HEALTH_ADDR: nodes.places.a!.api };
    await waitFor('the health check', timeout, async () => {
      return (await run(process.execPath, ['node/src/cli/is-alive.ts'], own)).code === 0;
    });
  });

  it('has a page that asks for the token once, also for downloads and on the next node', async (context) => {
    const browser = await availableOrSkip(context, startBrowser);
    context.onTestFinished(() => browser.close(), browserTimeoutMs);
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    page.setDefaultTimeout(browserTimeoutMs);
    const faults: Error[] = [];
    page.on('pageerror', (error) => faults.push(error));
    const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();
    const enter = async (text: string): Promise<void> => {
      await page.getByRole('dialog').getByLabel('API token', { exact: true }).fill(text);
      await press('Continue');
    };
    await page.goto(urlOf('a'));
    await enter('wrong');
    await page.getByText('The node refused that token').waitFor();
    await press('Cancel');
    await press('Enter the token');
    await enter(token);
    const [file] = await Promise.all([page.waitForEvent('download'), press('JSON')]);
    expect(readFileSync(await file.path(), 'utf8')).toContain(runId);
    // A download that is refused asks again, as after a change of the token.
    const stale = { authorization: 'Bearer stale' };
    await page.route('**/result.csv*', (route) => route.continue({ headers: stale }), { times: 2 });
    await press('CSV');
    await press('Cancel');
    await page.getByText('The download failed: it needs the API token.').waitFor();
    await press('CSV');
    const [table] = await Promise.all([page.waitForEvent('download'), enter(token)]);
    expect(table.suggestedFilename()).toBe(`tutti-${runId}.csv`);
    await page.reload();
    await page.getByText('Node a ·').waitFor();

    await nodes.stop('a');
    await page.getByText('this page moved to node b').waitFor();
    expect([await page.getByRole('dialog').count(), faults]).toEqual([0, []]);
  });
});

it(
  '`tutti run` with HEALTH_AUTH_ENABLED needs a token, and serves its metrics only with it',
  { timeout },
  async (context) => {
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const args = [
      'run',
      targetUrl(),
      '--rate',
      '1',
      '--duration',
      '10m',
      '--generators',
      '1',
      '--metrics-addr',
      address,
    ];
    const asked = { HEALTH_AUTH_ENABLED: 'true' };
    expect(await tutti(args, asked)).toMatchObject({
      code: 104,
      stderr: expect.stringContaining('set API_AUTH_TOKEN') as string,
    });
    const env = { ...withoutSettings(process.env), ...asked, API_AUTH_TOKEN: token };
    const child = spawn(tuttiPath, args, { env, stdio: 'ignore' });
    endWithUs(child);
    const ended = once(child, 'exit');
    context.onTestFinished(() => ended.then(() => undefined), timeout);
    const statusWith = (headers: Record<string, string>): Promise<number> =>
      waitFor(
        'the metrics port',
        timeout / 4,
        async () => (await fetch(`http://${address}/metrics`, { headers })).status,
      );
    try {
      expect([await statusWith({}), await statusWith({ authorization: `Bearer ${token}` })]).toEqual([401, 200]);
    } finally {
      child.kill();
    }
  },
);
