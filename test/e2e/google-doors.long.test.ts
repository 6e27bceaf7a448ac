import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { headlineOf } from '../../node/src/load/judgement.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { type FakeGoogle, startGoogle } from '../support/google-doors/credentials.ts';
import { startIap } from '../support/google-doors/iap.ts';
import { expectCompleted } from './support/completed-run.ts';
import { clusterForTest } from './support/for-test.ts';
import { planFile } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

/** Starts Google's services and IAP over HTTPS, and an open server that notes the Authorization of its requests. */
async function prepare() {
  const google = await startGoogle('machine');
  const seen: (string | undefined)[] = [];
  const open = await openServer(({ headers }, response) => {
    seen.push(headers.authorization);
    response.end();
  });
  onTestFinished(open.close);
  const iap = await startIap({ tls: google.tls, signInUrl: open.url });
  const environment = { ...google.environment, PLAN_GOOGLE_AUDIENCES: `${iap.url}/*,${open.url}`, GENERATORS: '1' };
  const auth = `auth: { type: google, audience: '${iap.url}/*', selfSigned: true, header: Proxy-Authorization }`;
  return { google, iap, open: { url: open.url, seen }, environment, auth, folder: google.environment.HOME! };
}

const planText = (baseUrl: string, config: string): string => `version: '1.0'
config: { baseUrl: '${baseUrl}', ${config} }
load: { model: rps, target: 10 }
scenarios: [{ name: visit, steps: [{ name: list, request: { path: /products } }] }]
`;

it("tutti run gets through IAP with the application's own token, also after the first JWT has expired", async () => {
  const { google, iap, environment, auth, folder } = await prepare();
  google.lifetimeSecs = 10;
  const text = planText(iap.url, `duration: 13s, httpVersion: 2, ${auth}`);
  const file = planFile(
    folder,
    text.replace('name: visit,', 'name: visit, auth: { type: bearer, token: of-the-app },'),
  );
  const ended = await tutti(['run', file, '--json', '--metrics-addr', 'none'], { ...environment, GENERATORS: '2' });
  expect([expectCompleted(ended).totals.requests, iap.refused]).toEqual([iap.admitted.length, []]);
  expect(new Set(iap.admitted.map(({ token }) => token)).size).toBeGreaterThan(1);
  expect(new Set(iap.admitted.map(({ headers }) => headers.authorization))).toEqual(new Set(['Bearer of-the-app']));

  const tried = await tutti(['try', file, '--verbose'], environment);
  expect(tried.code, tried.stdout + tried.stderr).toBe(0);
  expect(tried.stdout).toContain('Proxy-Authorization: Bearer ***');
  expect(tried.stdout + tried.stderr).not.toContain(iap.admitted.at(-1)!.token.slice(-40));
});

it('tutti run, its reports and tutti try name IAP and the remedy', async () => {
  const { iap, open, environment, auth, folder } = await prepare();
  const reports = ['html', 'md', 'xml', 'json'].map((type) => join(folder, `report.${type}`));
  const expectTold = async (config: string, status: number, remedy: string): Promise<void> => {
    const file = planFile(folder, planText(iap.url, `duration: 1s, ${config}`));
    const outs = reports.flatMap((path) => ['--out', path]);
    const { code, stdout } = await tutti(['run', file, '--metrics-addr', 'none', ...outs], environment);
    expect(code).not.toBe(0);
    const closing = stdout.trimEnd().split('\n\n').at(-1)!.replaceAll(/\s+/g, ' ');
    expect(closing).toMatch(new RegExp(`status ${status}.*Identity-Aware Proxy.*${remedy}`));
    for (const path of reports) expect(readFileSync(path, 'utf8'), path).toContain(remedy);
    expect((await tutti(['try', file], environment)).stdout).toMatch(new RegExp(`FAILED: client_error: Identity`));
  };
  await expectTold('httpVersion: 2', 302, 'selfSigned');
  await expectTold('auth: { type: bearer, token: wrong }', 401, 'check its audience');
  iap.hasRole = false;
  await expectTold(auth, 403, 'roles/iap.httpsResourceAccessor');
  expect(open.seen).toEqual([]);
});

it('a cluster gets through IAP, and names it when it is refused', async () => {
  const { iap, open, environment, auth } = await prepare();
  const cluster = await clusterForTest(3);
  for (const { id } of cluster.members) cluster.startNode(id, {}, environment);
  await cluster.wellFormed();
  await cluster.submit(planText(iap.url, `duration: 1s, ${auth}`), 'signed');
  const admitted = await cluster.reportAfter('');
  expect(admitted.totals).toMatchObject({ requests: iap.admitted.length, failedRequests: 0 });
  expect(iap.admitted).not.toEqual([]);

  await cluster.submit(planText(iap.url, 'duration: 1s'), 'refused');
  const refused = await cluster.reportAfter(admitted.run.id);
  expect(refused.totals.errors).toEqual({ client_error: iap.refused.length });
  expect(refused.scenarios[0]!.steps[0]!.errorReasons?.client_error).toContain('Identity-Aware Proxy');
  expect(open.seen).toEqual([]);
});

/** Refuses the first requests to sign, as Google does until a new role has taken effect. */
const refuseAtFirst = (google: FakeGoogle, count: number): void =>
  void Object.defineProperty(google, 'maySign', { get: () => google.calls.length > count });

const withUsers = (text: string): string => text.replace('model: rps, target: 10', 'model: concurrent, users: 2');
const allowing = (auth: string, perSecond: number): string =>
  auth.replace(' }', `, maxRequestsPerSecond: ${perSecond} }`);

it('tutti run waits for a new right to sign, and aborts users that send more than auth allows', async () => {
  const { google, iap, environment, auth, folder } = await prepare();
  refuseAtFirst(google, 1);
  const file = planFile(folder, withUsers(planText(iap.url, `duration: 40s, ${allowing(auth, 2)}`)));
  const args = ['run', file, '--json', '--metrics-addr', 'none'];
  const { code, stdout, stderr } = await tutti(args, { ...environment, PLAN_GOOGLE_ROLE_WAIT_SECS: '600' });
  expect(stderr).toMatch(/waiting for a new role to take effect: .*signJwt failed/);
  const { run, totals } = JSON.parse(stdout) as RunReport;
  expect([code, run.ended]).toEqual([123, expect.stringMatching(/^the run sent .*raise auth.maxRequestsPerSecond$/)]);
  expect([totals.requests, totals.failedRequests]).toEqual([iap.admitted.length, 0]);
  expect(run.durationMs).toBeLessThan(40_000);
});

it(
  'a cluster waits for a new right to sign beyond its own timeout, and aborts such users',
  { tags: 'soak' },
  async () => {
    const { google, iap, environment, auth } = await prepare();
    refuseAtFirst(google, 6);
    const cluster = await clusterForTest(3);
    const settings = { ...environment, PLAN_GOOGLE_ROLE_WAIT_SECS: '600' };
    for (const { id } of cluster.members) cluster.startNode(id, { 'config-timeout-secs': '15' }, settings);
    await cluster.wellFormed();
    await cluster.submit(withUsers(planText(iap.url, `duration: 40s, ${allowing(auth, 2)}`)), 'signed');
    await cluster.runReaches('aborted');
    const { run, totals } = await cluster.report();
    expect([run.state, run.ended]).toEqual(['aborted', expect.stringContaining('raise auth.maxRequestsPerSecond')]);
    expect([totals.requests, totals.failedRequests, google.calls.length]).toEqual([iap.admitted.length, 0, 9]);
  },
);

it("neither a run nor a search takes the quota of IAP for the target's limit", async () => {
  const { iap, environment, auth, folder } = await prepare();
  iap.quotaPerSecond = 20;
  const text = planText(iap.url, `duration: 10s, ${auth}`);
  const file = planFile(folder, text.replace('target: 10', 'stages: [{ target: 150, duration: 10s }]'));
  const [ran, searched] = await Promise.all([
    tutti(['run', file, '--json', '--metrics-addr', 'none'], environment),
    tutti(['capacity', file, '--json', '--min', '50', '--max', '100', '--duration', '5s'], environment),
  ]);
  const report = JSON.parse(ran.stdout) as RunReport;
  expect(report.scenarios[0]!.steps[0]!.overIapQuota).toBe(report.totals.errors.client_error);
  expect([report.held, report.episodes?.filter(({ figures }) => 'failedShare' in figures) ?? []]).toEqual([
    undefined,
    [],
  ]);
  expect(headlineOf(report).notes.join()).toContain("does not show the target's limit");
  expect(JSON.parse(searched.stdout)).toMatchObject({
    outcome: 'aborted',
    limit: null,
    reason: expect.stringContaining('IAP') as string,
  });
});
