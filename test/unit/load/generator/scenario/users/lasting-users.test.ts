import { expect, it } from 'vitest';
import { headlineOf } from '../../../../../../node/src/load/judge/findings/headline.ts';
import { get, runFlow } from '../flow/run-flow.ts';

const extract = [{ type: 'regex', name: 'token', regex: '(.+)', keep: true }];
const oneUser = (duration: string, load: object = {}) => ({
  config: { duration },
  load: { model: 'concurrent', users: 1, ...load },
});

it('keeps a variable of onStart as a failed iteration has changed it, but no other variable', () => {
  const run = runFlow(
    {
      onStart: [get('/in', { extract })],
      steps: [get('/renew/${token}', { extract }), get('/work'), { set: { done: true } }],
      finally: [get('/tidy/${has(vars.done)}')],
      onStop: [get('/out/${token}')],
    },
    (path, count) => ({
      status: path === '/work' && count === 2 ? 500 : 200,
      body: `${Number(path.split('/')[2] ?? 0) + 1}`,
    }),
    oneUser('950ms'),
  );
  expect(run.paths.join(' ')).toBe(
    '/in /renew/1 /work /tidy/true /renew/2 /work /tidy/false /renew/3 /work /tidy/true /out/4',
  );
  expect(run.report().totals).toMatchObject({ iterations: 3, failedIterations: 1, requests: 11 });
});

it('tries a failed onStart again after the think times and without its cookies, and runs nothing else', () => {
  const run = runFlow(
    {
      onStart: [get('/in')],
      steps: [get('/work', { thinkTime: '1s' })],
      finally: [get('/tidy')],
      onStop: [get('/out')],
    },
    () => ({ status: 500, headers: ['Set-Cookie: half=1'] }),
    oneUser('2s'),
  );
  expect(run).toMatchObject({ paths: ['/in', '/in'], timesMs: [0, 1_100], cookies: ['', ''] });
  expect(run.total('failed')).toBe(2);
});

it.each([
  ['/tidy', 1],
  ['/out', 0],
])('counts a failure of %s as %i failed iterations', (failing, failedIterations) => {
  const scenario = { steps: [get('/work')], finally: [get('/tidy')], onStop: [get('/out')] };
  const run = runFlow(scenario, (path) => ({ status: path === failing ? 500 : 200 }));
  expect(run.report().totals).toMatchObject({ iterations: 1, failedIterations, errors: { server_error: 1 } });
});

it.each([
  ['perUser', ['', 'in=1', 'in=1; work=1', 'in=1; work=2']],
  ['perIteration', ['', 'in=1', 'in=1', 'in=1']],
])('returns under a rate with the cookies of onStart (%s)', (cookies, sent) => {
  const run = runFlow(
    { onStart: [get('/in')], steps: [get('/work')], onStop: [get('/out')] },
    (path, count) => ({ headers: [`Set-Cookie: ${path.slice(1)}=${count}`] }),
    { config: { duration: '2s', cookies } },
  );
  expect(run.cookies).toEqual(sent);
});

it('keeps the row of a user, takes another row for each iteration, and says when no account is left', () => {
  const data = {
    account: { rows: [{ name: 'ann' }], per: 'user', strategy: 'unique' },
    term: { rows: [{ n: 1 }, { n: 2 }, { n: 3 }] },
  };
  const scenario = { steps: [get('/${account.name}/${term.n * 2}')], onStop: [get('/out/${account.name}')] };
  const run = runFlow(scenario, undefined, { ...oneUser('250ms'), data });
  expect(run.paths).toEqual(['/ann/2', '/ann/4', '/ann/6', '/out/ann']);
  const crowded = runFlow(scenario, undefined, { ...oneUser('2s', { users: 2 }), data });
  expect(crowded.steps.errorReasons.get('template_error')).toContain('account has no row left for another user');
});

it('is paced by an expression, and by a second if the expression fails', () => {
  const paced = (body: string) =>
    runFlow(
      { onStart: [get('/in', { extract })], steps: [get('/')] },
      () => ({ body }),
      oneUser('1200ms', { pacing: '${token}' }),
    );
  expect(paced('500ms').timesMs).toEqual([0, 100, 500, 1_000]);
  const failing = paced('soon');
  expect(failing.timesMs).toEqual([0, 100, 1_000]);
  expect(failing.steps.errorReasons.get('template_error')).toMatch(/^pacing: /);
});

it('opens a connection for each iteration with connections: perIteration', () => {
  const config = { duration: '550ms', connections: 'perIteration' };
  const run = runFlow({ steps: [get('/')], finally: [get('/')] }, undefined, { ...oneUser(''), config });
  expect([run.paths.length, run.connections]).toEqual([6, 3]);
});

it('keeps a renewed variable of the user when a cached step is skipped', () => {
  const steps = [get('/cached/${token}', { extract, cache: { ttl: '1h' } }), get('/renew/${token}', { extract })];
  let issued = 0;
  const run = runFlow({ onStart: [get('/in', { extract })], steps }, () => ({ body: `${++issued}` }), oneUser('450ms'));
  expect(run.paths.join(' ')).toBe('/in /cached/1 /renew/2 /renew/3 /renew/4');
});

it.each([
  ['/out', 2],
  ['/work', 2],
  ['nothing', undefined],
])('reports the users that do not finish onStop if %s hangs', (hanging, users) => {
  const report = runFlow(
    { steps: [get('/work')], onStop: [get('/out')] },
    (path) => ({ ms: path === hanging ? 20_000 : 100 }),
    { config: { duration: '1s', gracefulStop: '2s' }, load: { model: 'concurrent', users: 2 } },
  ).report();
  expect(report.scenarios[0]!.unfinishedStops).toBe(users);
  const { tone, notes } = headlineOf(report);
  expect(tone === 'good').toBe(users === undefined);
  expect(notes.join().includes('onStop was cut short or never ran for 2 users')).toBe(users !== undefined);
});
