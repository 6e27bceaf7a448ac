import { writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished, type TestContext } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { expectCompleted } from '../e2e/support/completed-run.ts';
import { tutti } from '../e2e/support/tutti.ts';
import { availableOrSkip } from '../support/available.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { freePorts } from '../support/ports.ts';
import { account, type Counts, Sandbox } from './support/application.ts';
import { startDjango } from './support/django.ts';
import { copyWithPackages, outputOf, pythonFor } from './support/install.ts';

const { password } = account;
const get = (path: string, ...extract: readonly object[]): object => ({ request: { method: 'GET', path }, extract });
const post = (path: string, form: object, ...extract: readonly object[]): object => ({
  request: { method: 'POST', path, form },
  extract,
});
const rowsOf = (role: string): readonly object[] =>
  Array.from({ length: 20 }, (_, number) => ({ name: `${role}${number}` }));
const accountsOf = (role: string): object => ({ rows: rowsOf(role), per: 'user', strategy: 'unique' });
const users = { model: 'concurrent', users: 3, iterationsPerUser: 4 };
const rate = { model: 'rps', target: 8, duration: '3s', maxInFlight: 4 };

async function start(context: TestContext, serve: (sandbox: Sandbox) => Promise<void>): Promise<Sandbox> {
  const sandbox = new Sandbox((await freePorts(1))[0]!);
  onTestFinished(() => sandbox.remove());
  await availableOrSkip(context, () => serve(sandbox));
  return sandbox;
}

async function run(sandbox: Sandbox, plan: object): Promise<RunReport> {
  const config = { baseUrl: sandbox.url, timeout: '2m', gracefulStop: '2m' };
  writeFileSync(sandbox.path('plan.json'), JSON.stringify({ version: '1.0', config, ...plan }));
  const report = expectCompleted(
    await tutti(['run', sandbox.path('plan.json'), '--json', '--metrics-addr', 'none'], { GENERATORS: '2' }),
  );
  expect(report.totals.failedRequests).toBe(0);
  for (const { succeeded } of report.scenarios) expect(succeeded).toBeGreaterThan(0);
  return report;
}

describe("two roles in Django's admin work with their own accounts", { timeout: buildTimeoutMs }, () => {
  const csrf = { type: 'css', name: 'csrf', css: 'input[name=csrfmiddlewaretoken]', attribute: 'value', keep: true };
  const submit = (path: string, form: object): object => post(path, { ...form, csrfmiddlewaretoken: '${csrf}' }, csrf);
  const logIn = (username: string): readonly object[] => [
    get('/admin/login/', csrf),
    submit('/admin/login/?next=/admin/', { username, password }),
  ];
  const logOut = post('/admin/logout/', { csrfmiddlewaretoken: '${csrf}' });
  const pages = { buyer: '/admin/library/book/add/', lender: '/admin/library/book/1/change/' };
  type Role = keyof typeof pages;

  async function serve(sandbox: Sandbox): Promise<void> {
    await startDjango(sandbox);
    const environment = {
      PYTHONPATH: 'examples/django',
      DJANGO_SETTINGS_MODULE: 'library.settings',
      DATABASE: sandbox.path('library.db'),
      PASSWORD: password,
    };
    await outputOf([await pythonFor('django', 'examples'), '-B', 'test/apps/django/roles.py'], environment);
  }

  /** Users write their name as the title, so Django's log shows whether they were in their own session. */
  function countsOf(sandbox: Sandbox): Counts {
    const ownWork =
      'SELECT 1 FROM django_admin_log JOIN auth_user ON auth_user.id = user_id WHERE object_repr = username';
    return sandbox.countRows('library.db', {
      added: `${ownWork} AND action_flag = 1`,
      changed: `${ownWork} AND action_flag = 2`,
      accounts: 'SELECT 1 FROM auth_user WHERE last_login IS NOT NULL',
      sessions: 'SELECT 1 FROM django_session',
    });
  }

  it('under their own loads, and log out at the end', async (context) => {
    const sandbox = await start(context, serve);
    const scenario = (name: Role, load: object): object => ({
      name,
      load,
      onStart: logIn(`\${${name}.name}`),
      steps: [submit(pages[name], { title: `\${${name}.name}` })],
      onStop: [logOut],
    });
    const report = await run(sandbox, {
      data: { buyer: accountsOf('buyer'), lender: accountsOf('lender') },
      scenarios: [scenario('buyer', rate), scenario('lender', users)],
    });
    const { succeeded, steps } = report.scenarios[0]!;
    expect(countsOf(sandbox)).toEqual({ added: succeeded, changed: 12, accounts: steps[0]!.requests + 3, sessions: 0 });
  });

  it('if the same users run both, with cached logins', async (context) => {
    const sandbox = await start(context, serve);
    const scenario = (role: Role, at: number): object => ({
      name: `${role} ${at}`,
      dataFile: { rows: rowsOf(role) },
      steps: [
        ...logIn('${name}').map((step) => ({ ...step, cache: { ttl: '1h' } })),
        submit(pages[role], { title: '${name}' }),
      ],
    });
    await run(sandbox, {
      load: { ...users, iterationsPerUser: 6 },
      scenarios: (['buyer', 'lender', 'buyer'] as const).map(scenario),
    });
    expect(countsOf(sandbox)).toEqual({ added: 12, changed: 6, accounts: 6, sessions: 6 });
  });
});

it('a provider that rotates refresh tokens refuses no renewal', { timeout: buildTimeoutMs }, async (context) => {
  const provider = await start(context, async (sandbox) => {
    await copyWithPackages('sso', sandbox.path('site'));
    sandbox.serve('provider', [process.execPath, sandbox.path('site/refresh.mjs'), String(sandbox.port)]);
    await sandbox.untilServing('/counts');
  });
  const field = (name: string): object => ({ type: 'jsonPath', name, jsonPath: `$.${name}`, keep: false });
  const form = { type: 'regex', name: 'form', regex: '/interaction/([\\w-]+)"', keep: false };
  const callback = `${provider.url}/callback`;
  const scenario = {
    auth: { type: 'basic', user: 'app', password: 'only-for-tests' },
    onStart: [
      get(`/auth?client_id=app&response_type=code&scope=openid&redirect_uri=${callback}`, form),
      post('/interaction/${form}', { prompt: 'login', login: '${member.name}', password }, form),
      post('/interaction/${form}', { prompt: 'consent' }, field('code')),
      post(
        '/token',
        { grant_type: 'authorization_code', code: '${code}', redirect_uri: callback },
        field('refresh_token'),
      ),
    ],
    steps: [post('/token', { grant_type: 'refresh_token', refresh_token: '${refresh_token}' }, field('refresh_token'))],
    onStop: [post('/token/revocation', { token: '${refresh_token}' })],
  };
  const { scenarios, totals } = await run(provider, {
    data: { member: accountsOf('member') },
    scenarios: Object.entries({ rate, users }).map(([name, load]) => ({ name, load, ...scenario })),
  });
  const logins = scenarios[0]!.steps[0]!.requests + users.users;
  const renewals = totals.iterations;
  expect(logins).toBeLessThanOrEqual(rate.maxInFlight + users.users);
  expect(await provider.countsAt('/counts')).toEqual({
    logins,
    accounts: logins,
    revoked: logins,
    renewals,
    rotated: renewals,
    refused: 0,
  });
});
