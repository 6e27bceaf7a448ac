import { expect, it } from 'vitest';
import type { Plan } from '../../../../../../node/src/load/plan/plan.ts';
import { planOf } from '../../../plan/a-plan.ts';
import { runAgainst, type Site } from '../../simulated-site.ts';
import { get } from '../flow/run-flow.ts';

const cache = { ttl: '1h' };
const take = (name: string, field = name): object => ({ type: 'jsonPath', name, jsonPath: `$.${field}` });
const post = (path: string, form: object, more: object = { cache }): object => ({
  request: { method: 'POST', path, form },
  ...more,
});
const logIn = (user: string, more?: object): object => post('/login', { user }, more);
const page = (user: string): object => get(`/page/${user}`);
const withForm = (user: string, more: object): readonly object[] => [
  get('/login', { extract: [take('hidden')], ...more }),
  post('/login', { user, hidden: '${hidden}' }),
  page(user),
];

/**
 * Runs one user for ten seconds against a strict site: an account has one session at a time, and a login with the form
 * ends the session that it was sent in. `wrong` counts the pages that were not asked for by the account in their path.
 */
function visit(scenarios: readonly object[], rules: Partial<Plan> = {}): { logins: string; wrong: number } {
  const sessions = new Map<string, string>();
  const logins: string[] = [];
  let wrong = 0;
  const answer: Site['answer'] = (_, request) => {
    const sid = /sid=(\d+)/.exec(request)?.[1];
    const current = [...sessions].find(([, each]) => each === sid)?.[0];
    const [, wanted] = /^GET \/page\/(\w+)/.exec(request) ?? [];
    if (wanted !== undefined && logins.length > 0 && wanted !== current) wrong++;
    const [, user] = /(?:user=|user":"|\/enter\/)(\w+)/.exec(request) ?? [];
    if (user === undefined) return { status: 200, body: JSON.stringify({ hidden: logins.length, name: current }) };
    if (current !== undefined && request.startsWith('POST /login')) sessions.delete(current);
    const id = String(logins.push(user));
    sessions.set(user, id);
    return { status: 200, headers: [`Set-Cookie: sid=${id}; Path=/`], body: JSON.stringify({ id, name: user }) };
  };
  const plan = planOf(
    JSON.stringify({
      version: '1.0',
      config: { baseUrl: 'https://127.0.0.1', duration: '10s' },
      load: { model: 'concurrent', users: 1 },
      scenarios: scenarios.map((each, at) => ({ name: `s${at}`, ...(Array.isArray(each) ? { steps: each } : each) })),
    }),
  );
  const run = runAgainst({ responseMs: () => 100, answer }, { ...plan, ...rules });
  expect(run.total('failed')).toBe(0);
  for (const { succeeded } of run.report().scenarios) expect(succeeded).toBeGreaterThan(5);
  return { logins: logins.sort().join(' '), wrong };
}

const plain = (user: string): readonly object[] => [logIn(user), page(user)];
const ways: Readonly<Record<string, (user: string) => object>> = {
  'a fixed name': plain,
  'a row': (user) => ({ dataFile: { rows: [{ who: user }] }, steps: plain('${who}') }),
  'a variable': (user) => [{ set: { who: user } }, ...plain('${who}')],
  JSON: (user) => [{ request: { method: 'POST', path: '/login', json: { user } }, cache }, page(user)],
  'a GET': (user) => [get(`/login?user=${user}`, { cache }), page(user)],
  'a cached form': (user) => withForm(user, { cache }),
  'a form that is not cached': (user) => withForm(user, {}),
  'cookies for each iteration': (user) => ({ config: { cookies: 'perIteration' }, steps: plain(user) }),
};

it.each(Object.entries(ways))('logs in once to each account, and keeps their sessions apart: %s', (_, as) => {
  expect(visit([as('ann'), as('ben'), as('ann')])).toEqual({ logins: 'ann ben', wrong: 0 });
});

it('recognizes an account however it is written, and whatever else is cached', () => {
  const other = [post('/login?next=/cart', { user: 'ann' }), post('/cart', { item: 1 }), page('ann')];
  expect(visit([plain('ann'), ways['a row']!('ann'), ways['a variable']!('ann'), other])).toEqual({
    logins: 'ann',
    wrong: 0,
  });
});

it('renews a shared login once, and gives each scenario the values that it extracts', () => {
  const taking = (...extract: readonly object[]): object => logIn('ann', { cache: { ttl: '4s' }, extract });
  const scenarios = [
    [taking(take('id')), page('ann?sid=${id}')],
    [taking(take('token', 'id'), take('name')), page('${name}?sid=${token}')],
  ];
  expect(visit(scenarios)).toEqual({ logins: 'ann ann ann', wrong: 0 });
});

it('shares the cookies with scenarios that have no login', () => {
  expect(visit([plain('ann'), [page('ann')], [get('/settings', { cache }), page('ann')]])).toEqual({
    logins: 'ann',
    wrong: 0,
  });
});

it('protects a session from a login that is not cached', () => {
  expect(visit([plain('ann'), [logIn('ben', {}), page('ben')]]).wrong).toBe(0);
});

it('restores the cookie of a login that does not look like one', () => {
  const as = (user: string): object => [get(`/enter/${user}`, { cache }), page(user)];
  expect(visit([as('ann'), as('ben')])).toEqual({ logins: 'ann ben', wrong: 0 });
});

it('shares no token whose account an earlier step has chosen', () => {
  const as = (user: string): object => [
    get(`/enter/${user}`),
    post('/token', { a: 1 }, { cache, extract: [take('name')] }),
    page('${name}'),
  ];
  expect(visit([as('ann'), as('ben')]).wrong).toBe(0);
});

it('gives each onStart a session of its own, until its onStop', () => {
  const as = (user: string): object => ({ onStart: [logIn(user, {})], steps: [page(user)], onStop: [page(user)] });
  expect(visit([as('ann'), as('ben'), plain('cy')])).toEqual({ logins: 'ann ben cy', wrong: 0 });
});

it('keeps a login that it does not recognize from taking the session of one that it does', () => {
  expect(visit([plain('ann'), [post('/anmelden', { user: 'ben' }), page('ben')]])).toEqual({
    logins: 'ann ben',
    wrong: 0,
  });
});

it('keeps the session of onStart when another scenario clears its cookies', () => {
  const member = { onStart: [logIn('ann', {})], steps: [page('ann')] };
  expect(visit([member, [{ clearCookies: true }, get('/')]])).toEqual({ logins: 'ann', wrong: 0 });
});
