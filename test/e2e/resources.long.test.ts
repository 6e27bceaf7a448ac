import { mkdtempSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sumBy } from '../../node/src/lib/sum.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { renderJunit } from '../../node/src/report/junit.ts';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { TestCluster } from './support/cluster.ts';
import { planFile } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

type Host = 'own' | 'listed' | 'unlisted';

/** Starts a site whose page has resources on three hosts, and returns a plan in which two users visit it three times. */
async function startSite(): Promise<{ plan: string; file: string; seen: Record<Host, IncomingMessage[]> }> {
  const seen: Record<Host, IncomingMessage[]> = { own: [], listed: [], unlisted: [] };
  const urls = { own: '', listed: '', unlisted: '' };
  for (const host of ['own', 'listed', 'unlisted'] as const) {
    const { url, close } = await openServer((request, response) => {
      seen[host].push(request);
      const [, path, to] = request.url!.split('/');
      if (path === 'fresh') response.setHeader('Cache-Control', 'max-age=3600');
      if (path === 'tagged')
        response.writeHead(request.headers['if-none-match'] === '"1"' ? 304 : 200, { ETag: '"1"' });
      if (path === 'missing') response.writeHead(404);
      if (path === 'to') response.writeHead(302, { Location: `${urls[to as Host]}/moved` });
      const images = ['fresh', 'tagged', 'missing', 'to/listed', 'to/unlisted', urls.listed, urls.unlisted];
      response.end(images.map((each) => `<img src="${each}">`).join(''));
    });
    urls[host] = url;
    onTestFinished(close);
  }
  const plan = `version: "1.0"
variables: { cdn: "${new URL(urls.listed).host}" }
config:
  baseUrl: ${urls.own}
  duration: 2m
  auth: { type: bearer, token: Secret-of-auth }
  customHeaders: { X-Tenant: blue }
load: { model: concurrent, users: 2, iterationsPerUser: 3 }
scenarios:
  - name: visit
    steps:
      - clearCookies: true
      - name: Home
        request: { method: GET, path: "/?token=Secret-of-page", resources: { hosts: ["\${cdn}"] } }
thresholds:
  - { metric: requests, expect: count > 0 }
  - { metric: failedRequests, each: step, expect: count < 1 }
  - { metric: requests, only: resources, status: 304, expect: count > 0 }
  - { metric: failedRequests, step: Home (resources), expect: count < 100 }
`;
  const folder = mkdtempSync(join(tmpdir(), 'tutti-resources-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return { plan, file: planFile(folder, plan), seen };
}

async function runOnCluster(plan: string): Promise<RunReport> {
  const cluster = await TestCluster.start(2);
  onTestFinished(() => cluster.stop());
  await cluster.submit(plan, 'resources');
  await cluster.runReaches('finished');
  return cluster.report();
}

it.each(['alone', 'on a cluster'])('reports the resources that the hosts have served, %s', async (where) => {
  const { plan, file, seen } = await startSite();
  const report =
    where === 'alone'
      ? (JSON.parse((await tutti(['run', file, '--json'])).stdout) as RunReport)
      : await runOnCluster(plan);

  expect([seen.own.length, seen.listed.length, seen.unlisted.length]).toEqual([6 + 26, 12, 0]);
  for (const { headers } of seen.own)
    expect(headers).toMatchObject({ authorization: 'Bearer Secret-of-auth', 'x-tenant': 'blue' });
  for (const { rawHeaders } of seen.listed) expect(rawHeaders.join()).not.toMatch(/Secret|blue/);

  expect(report.scenarios[0]!.steps[1]).toMatchObject({
    name: 'Home (resources)',
    requests: 26 + 12,
    statuses: { 200: 16, 302: 12, 304: 4, 404: 6 },
    resources: { pages: 6, cached: 4, skipped: 12 },
  });
  expect(report.totals).toMatchObject({ requests: 6, failedRequests: 0, failedIterations: 0, response: { count: 6 } });
  expect(sumBy(report.timeline!, ({ requests }) => requests)).toBe(6);
  expect(report.thresholds!.map(({ actual }) => actual)).toEqual([6, 0, 4, 6]);
  expect(renderJunit(report)).toContain(
    '6 of 38 requests for resources failed, most often with status 404 (GET /missing)',
  );
});

it('shows each resource and the skipped hosts in tutti try, without secrets', async () => {
  const { stdout } = await tutti(['try', (await startSite()).file]);
  expect(stdout).toMatch(/Home \(resources\) +200 .* GET http:\S+\/fresh/);
  expect(stdout).toContain('resources: 7 requests, 0 cached; 2 skipped, because resources.hosts lacks 127.0.0.1:');
  expect(stdout).toContain('> Referer: ');
  expect(stdout).not.toContain('Secret-of');
});
