import { expect, it } from 'vitest';
import type { Plan } from '../../../../../../node/src/load/plan/plan.ts';
import { planOf, problemsOf } from '../../../plan/a-plan.ts';
import { runAgainst, type Site } from '../../simulated-site.ts';
import { get } from '../flow/run-flow.ts';

type Steps = readonly object[];

const cache = { ttl: '1h' };
const taking = (name: string) => ({ extract: [{ type: 'jsonPath', name, jsonPath: '$.id' }] });
const logIn = (more: object = {}, path = '/login') => ({ request: { method: 'POST', path }, cache, ...more });
const named = (session: string, path?: string) => logIn({ cache: { ...cache, session } }, path);
const choose = (store: string) => ({ request: { method: 'PUT', path: `/store/${store}` }, cache });
const order = (store: string) => get(`/order/${store}`);
const textOf = (scenarios: readonly Steps[], load: object = { model: 'concurrent', users: 1 }): string =>
  JSON.stringify({
    version: '1.0',
    config: { baseUrl: 'https://127.0.0.1', duration: '3s' },
    load,
    scenarios: scenarios.map((steps, at) => ({ name: `s${at}`, steps })),
  });

/** Runs one user against a site whose sessions remember a store. `isRight` says that all orders went to that store. */
function visit(scenarios: readonly Steps[], rules: Partial<Plan> = {}): { logins: number; isRight: boolean } {
  const stores: string[] = [];
  const answer: Site['answer'] = (_, request) => {
    const id = request.startsWith('POST') ? stores.push('main') - 1 : Number(/sid=(\d+)/.exec(request)![1]);
    const [, action, store] = /\/(store|order)\/(\w+)/.exec(request) ?? [];
    if (action === 'store') stores[id] = store!;
    const status = action === 'order' && stores[id] !== store ? 409 : 200;
    return { status, headers: [`Set-Cookie: sid=${id}; Path=/`], body: JSON.stringify({ id }) };
  };
  const run = runAgainst({ responseMs: () => 100, answer }, { ...planOf(textOf(scenarios)), ...rules });
  return { logins: stores.length, isRight: run.total('failed') === 0 };
}

const withCookie = (store: string): Steps => [logIn(), choose(store), order(store)];
const withToken = (store: string): Steps => [
  logIn(taking('t')),
  choose(`${store}?sid=\${t}`),
  order(`${store}?sid=\${t}`),
];
const ways: Readonly<Record<string, (store: string) => Steps>> = {
  'a cookie': withCookie,
  'a token': withToken,
  'a variable': (store) => [{ set: { store } }, ...withCookie('${store}')],
  'a GET': (store) => [logIn(), get(`/store/${store}`, { cache }), order(store)],
  'a GET that extracts': (store) => [logIn(), get(`/store/${store}`, { cache, ...taking('id') }), order(store)],
};

it.each(Object.entries(ways))('opens a session for each different preparation: %s', (_, at) => {
  expect(visit([at('north'), at('south'), at('north')])).toEqual({ logins: 2, isRight: true });
});

const lookUp = (name: string): Steps => [
  logIn(taking('t')),
  get(`/${name}`, { cache, ...taking(name) }),
  order('main'),
];
const nearStore = [logIn(), choose('${"pickup" + string(user)}'), get('/')];
const anyStore = [logIn(), choose('${randomString(9)}'), get('/')];

it.each<[string, number, ...Steps[]]>([
  ['a token that only one scenario prepares', 2, withToken('north'), [logIn(taking('t')), order('main?sid=${t}')]],
  ['a cookie that one scenario does not prepare', 2, [logIn(), get('/')], withCookie('north'), withCookie('south')],
  ['cached steps that only look something up', 1, lookUp('profile'), lookUp('catalog')],
  ['random choices', 2, anyStore, anyStore],
  ['a choice that only sounds random', 1, nearStore, nearStore],
  ['different names', 2, [named('a'), get('/store/north')], [named('b'), order('main')]],
  ['one name', 1, [named('a'), choose('north'), get('/')], [named('a'), choose('south/session'), get('/')]],
  ['one name for a login that does not look like one', 1, [named('a', '/x'), get('/')], [named('a', '/x'), get('/')]],
  ['one name for two accounts', 2, [named('a', '/x?user=ann'), get('/')], [named('a', '/x?user=ben'), get('/')]],
])('with %s, logs in %i times', (_, logins, ...scenarios) => {
  expect(visit(scenarios)).toEqual({ logins, isRight: true });
});

it('refuses a second name and a template', () => {
  const steps = [named('a'), get('/')];
  expect(problemsOf(textOf([[named('b'), ...steps]])).join()).toContain('only one session');
  expect(problemsOf(textOf([[named('${user}'), get('/')]])).join()).toContain('not a valid name for a session');
});
