import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { startGoogle } from '../support/google-doors/credentials.ts';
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
