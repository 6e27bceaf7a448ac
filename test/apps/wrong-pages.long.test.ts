// Django's admin behind nginx answers with the wrong page in three ways. No plan has an assertion.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { expect, it, onTestFinished, type TestContext } from 'vitest';
import { headlineOf } from '../../node/src/load/judge/findings/headline.ts';
import type { ResponseBin, RunReport } from '../../node/src/load/result/schema/report.ts';
import { clusterForTest } from '../e2e/support/for-test.ts';
import { planFile } from '../e2e/support/plan-file.ts';
import { tutti } from '../e2e/support/tutti.ts';
import { makeTlsIdentity } from '../integration/consensus/transport/support/certificates.ts';
import { availableOrSkip } from '../support/available.ts';
import { byDepth } from '../support/depth.ts';
import { exists, findDebianProgram } from '../support/find-program.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { freePorts } from '../support/ports.ts';
import { account, Sandbox } from './support/application.ts';
import { startDjango } from './support/django.ts';

const sorryPage =
  '<!doctype html><title>Back soon</title><h1>We are doing some maintenance</h1><p>Please try again in a few minutes.</p>';
const size = byDepth({ all: 1, soak: 10 });
/** The target turns bad once a run has had this many pages, which is about a third of them. */
const soundPages = 50 * size;

async function startSite(context: TestContext) {
  const nginx = await availableOrSkip(context, () => findDebianProgram('nginx', 'nginx'));
  const [port, securePort, closedPort] = await freePorts(3);
  const sandbox = new Sandbox(port!);
  onTestFinished(() => sandbox.remove());
  await availableOrSkip(context, () => startDjango(sandbox));
  const { cert, key, ca } = makeTlsIdentity();
  const files = { 'cert.pem': cert, 'key.pem': key, 'ca.pem': ca, 'sorry.html': sorryPage, 'access.log': '' };
  for (const [name, text] of Object.entries(files)) writeFileSync(sandbox.path(name), text);
  writeFileSync(
    sandbox.path('nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {}
    http {
      log_format brief '$http_user_agent $status $uri'; access_log access.log brief;
      gzip on; default_type text/html;
      split_clients $request_id $is_unlucky { 33.3% 1; * 0; }
      server {
        listen 127.0.0.1:${securePort} ssl; ssl_certificate cert.pem; ssl_certificate_key key.pem;
        root ${sandbox.folder};
        error_page 502 =200 /sorry.html;
        location = /sorry.html { internal; }
        location / {
          set $is_closed 0;
          if (-f $document_root/maintenance) { set $is_closed $is_unlucky; }
          if ($is_closed) { rewrite ^ /sorry.html last; }
          if (-f $document_root/outage) { proxy_pass http://127.0.0.1:${closedPort}; }
          proxy_pass ${sandbox.url};
        }
      }
    }`,
  );
  sandbox.serve('nginx', [nginx, '-e', 'stderr', '-p', sandbox.folder, '-c', 'nginx.conf']);
  await sandbox.until('nginx', () => exists(sandbox.path('nginx.pid')));
  /** Counts the responses with status 200 that nginx has logged for a run. */
  const served = (agent: string, isCounted: (path: string) => boolean): number =>
    readFileSync(sandbox.path('access.log'), 'utf8')
      .split('\n')
      .map((line) => line.split(' '))
      .filter(([name, status, path]) => name === agent && status === '200' && isCounted(path!)).length;
  return { sandbox, served, baseUrl: `https://127.0.0.1:${securePort}` };
}

const logIn = (password: string) => [
  {
    request: { path: '/admin/login/' },
    extract: [{ type: 'css', name: 'csrf', css: '[name=csrfmiddlewaretoken]', attribute: 'value' }],
  },
  {
    request: {
      method: 'POST',
      path: '/admin/login/',
      form: { csrfmiddlewaretoken: '${csrf}', username: account.user, password, next: '/admin/' },
    },
  },
];
const privatePages = ['/admin/library/book/', '/admin/auth/user/'].map((path) => ({ name: path, request: { path } }));

const countIn = ({ scenarios }: RunReport, isCounted: (bin: ResponseBin) => boolean): number =>
  scenarios[0]!.steps
    .flatMap(({ responses }) => responses?.bins ?? [])
    .reduce((sum, bin) => sum + (isCounted(bin) ? bin.count : 0), 0);

it.for(['alone', 'on three nodes'])(
  'each wrong page is told %s',
  { timeout: buildTimeoutMs },
  async (where, context) => {
    const { sandbox, served, baseUrl } = await startSite(context);
    const environment = { SSL_CERT_FILE: sandbox.path('ca.pem') };
    const cluster = where === 'alone' ? null : await clusterForTest(3);
    for (const { id } of cluster?.members ?? []) cluster!.startNode(id, {}, environment);
    await cluster?.formed();
    let lastRunId = '';

    async function run(name: string, keys: object): Promise<RunReport> {
      const plan = JSON.stringify({ config: { baseUrl, customHeaders: `User-Agent:${name}` }, ...keys });
      const options = ['--json', '--generators=1', '--metrics-addr=none'];
      if (cluster === null) {
        const { code, stdout, stderr } = await tutti(['run', planFile(sandbox.folder, plan), ...options], environment);
        expect(code, stderr).toBe(99);
        return JSON.parse(stdout) as RunReport;
      }
      await cluster.submit(plan, name);
      return cluster.reportAfter(lastRunId);
    }

    async function expectTold(name: string, keys: object, spoil: () => void): Promise<RunReport> {
      const [report] = await Promise.all([
        run(name, keys),
        sandbox.until('sound pages', () => Promise.resolve(served(name, () => true) >= soundPages)).then(spoil),
      ]);
      lastRunId = report.run.id;
      expect(report.totals.failedRequests).toBe(0);
      expect(headlineOf(report).outcome).toBe('Failed');
      expect(report.responseChanges?.[0]?.fromMs, JSON.stringify(report.scenarios[0]!.steps)).toBeGreaterThan(0);
      return report;
    }

    const librarians = {
      load: { model: 'concurrent', users: 3, iterations: 75 * size, pacing: byDepth({ all: '500ms', soak: '200ms' }) },
      scenarios: [{ name: 'librarian', onStart: logIn(account.password), steps: privatePages }],
    };
    const signedOut = await expectTold('sessions', librarians, () => {
      using database = new DatabaseSync(sandbox.path('library.db'), { timeout: 60_000 });
      database.exec('DELETE FROM django_session');
    });
    expect(signedOut.responseChanges).toMatchObject(
      privatePages.map(({ name }) => ({ step: name, code: 'response_address_changed', address: '/admin/login/' })),
    );
    // Each of the three users has also seen that page before its login.
    expect(countIn(signedOut, ({ address }) => address === '/admin/login/') + 3).toBe(
      served('sessions', (path) => path === '/admin/login/'),
    );

    const visits = {
      load: { model: 'rps', target: byDepth({ all: 12, soak: 40 }), iterations: 160 * size },
      scenarios: [{ name: 'visitor', steps: [{ name: 'form', request: { path: '/admin/login/' } }] }],
    };
    for (const name of ['maintenance', 'outage']) {
      const report = await expectTold(name, visits, () => writeFileSync(sandbox.path(name), ''));
      expect(report.responseChanges).toMatchObject([{ step: 'form', code: 'response_size_changed' }]);
      const { bytes } = report.responseChanges![0]!;
      expect(countIn(report, ({ maxBytes }) => maxBytes === bytes)).toBe(
        served(name, (path) => path === '/sorry.html'),
      );
      rmSync(sandbox.path(name));
    }
  },
);

it('tutti try tells a login that Django refuses with status 200', { timeout: buildTimeoutMs }, async (context) => {
  const { sandbox, baseUrl } = await startSite(context);
  const tryWith = (password: string) => {
    const scenarios = [{ name: 'librarian', steps: [...logIn(password), ...privatePages] }];
    const plan = { config: { baseUrl }, load: { model: 'rps', target: 1, iterations: 1 }, scenarios };
    return tutti(['try', planFile(sandbox.folder, JSON.stringify(plan))], { SSL_CERT_FILE: sandbox.path('ca.pem') });
  };
  const [wrong, right] = [await tryWith('Wrong-guess-5'), await tryWith(account.password)];
  expect([wrong.code, right.code]).toEqual([0, 0]);
  expect(wrong.stdout).toContain('librarian: succeeded, but may have got the wrong page');
  expect(wrong.stderr).toMatch(/same page, \/admin\/login\/; .*'response.path != "\/admin\/login\/"'/);
  expect(wrong.stdout).toMatch(/\/admin\/auth\/user\/ .* ended at \/admin\/login\//);
  expect(right.stdout + right.stderr).not.toMatch(/wrong page|same page/);
});
