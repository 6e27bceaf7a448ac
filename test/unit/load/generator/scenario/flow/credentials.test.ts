import { describe, expect, it } from 'vitest';
import { applyOverrides } from '../../../../../../node/src/load/edit/apply-overrides.ts';
import { withBaseUrl } from '../../../../../../node/src/load/plan/secrets.ts';
import { planOf, problemsOf } from '../../../plan/a-plan.ts';
import { get, runFlow } from './run-flow.ts';

const other = 'https://127.0.0.1:8443';
const customHeaders = { 'X-Api-Key': 'general', 'X-Team': 'blue' };
const auth = { type: 'bearer', token: 'of-auth' };
const link = { extract: [{ type: 'regex', name: 'url', regex: '.+' }] };

/** Returns which of the plan's values the last request has. */
function lastSent(steps: object[], config: object = {}, data?: object): readonly string[] {
  const answer = (path: string) =>
    path === '/moved' ? { status: 302, headers: [`Location: ${other}/file`] } : { body: `${other}/file` };
  const { requests } = runFlow({ steps }, answer, {
    config: { customHeaders, auth, ...config },
    ...(data && { data }),
  });
  expect(requests.at(-1)).toContain('Host: 127.0.0.1:8443');
  return ['general', 'blue', 'of-auth', 'own'].filter((value) => requests.at(-1)!.includes(value));
}

describe('credentials', () => {
  it.each<[string, object[], object?]>([
    ['a response', [get('/', link), get('${url}')]],
    ['a row', [get('${row.url}')], { row: { rows: [{ url: `${other}/file` }] } }],
    ['a redirect', [get('/moved')]],
  ])('follow an address from %s only to a listed origin', (_, steps, data) => {
    expect(lastSent(steps, {}, data)).toEqual(['blue']);
    expect(lastSent(steps, { credentialOrigins: ['https://127.0.0.1:8444'] }, data)).toEqual(['blue']);
    expect(lastSent(steps, { credentialOrigins: [other] }, data)).toEqual(['general', 'blue', 'of-auth']);
  });

  it.each<[string, string, boolean]>([
    ['api_key', 'general', false],
    ['accessKey', 'general', false],
    ['X-Jwt', 'general', false],
    ['X-Who', 'Bearer general', false],
    ['X-Who', '${has(env.PW) ? "general" : "general"}', false],
    ['Idempotency-Key', 'general', true],
    ['X-Author', 'general', true],
  ])('are known by their name or their value: %s: %s', (name, value, isSent) => {
    for (const steps of [[get('/', link), get('${url}')], [get('/moved')]])
      expect(lastSent(steps, { customHeaders: { [name]: value } })).toEqual(isSent ? ['general'] : []);
  });

  it('of the step itself are always sent', () => {
    const request = { path: '${url}', headers: { 'x-api-key': 'own' } };
    expect(lastSent([get('/', link), { request }])).toEqual(['blue', 'own']);
  });

  it('fail a step whose origin only the run can compute from the plan', () => {
    const { paths, steps } = runFlow({ steps: [get(`\${"${other}"}/file`)] }, undefined, { config: { customHeaders } });
    expect(paths).toEqual([]);
    expect(steps.errorReasons.get('template_error')).toContain('does not get X-Api-Key of customHeaders');
  });
});

const textOf = (steps: object[], config: object, more: object = {}): string =>
  JSON.stringify({
    config: { baseUrl: 'https://shop.example/api', duration: '1s', ...config },
    load: { model: 'rps', target: 1 },
    scenarios: [{ name: 'only', steps }],
    ...more,
  });

describe('a plan that names another origin', () => {
  const variables = { api: other };

  it.each([
    get(`${other}/a`),
    get('${api}/a'),
    { websocket: { path: 'wss://127.0.0.1:8443/a' }, steps: [{ send: { text: 'a' } }] },
  ])('is refused until it lists that origin: %j', (step) => {
    expect(problemsOf(textOf([step], { customHeaders }, { variables }))).toEqual([
      expect.stringMatching(
        /^1:\d+ scenarios\[0\].*X-Api-Key.*"credentialOrigins: \['https:..127.0.0.1:8443'\]".*"X-Api-Key: null"/,
      ),
    ]);
    expect(problemsOf(textOf([step], { customHeaders, credentialOrigins: ['${api}'] }, { variables }))).toEqual([]);
  });

  it.each<[object[], object]>([
    [[{ request: { path: other, headers: { 'x-api-key': null } } }], { customHeaders }],
    [[get('https://SHOP.example:443/health')], { customHeaders }],
    [[get(other, link), get('/')], { customHeaders: { Authorization: 'Bearer ${url}' } }],
    [[get(other), get('/')], { auth }],
    [[get('${env.URL}')], { auth }],
    [[get(other)], { auth, credentialOrigins: [other] }],
  ])('is valid with %j and %j', (steps, config) => {
    expect(problemsOf(textOf(steps, config))).toEqual([]);
  });

  it('is refused if auth goes nowhere, unless only a scenario that is turned off needs it', () => {
    expect(problemsOf(textOf([get(other)], { auth }))).toEqual([expect.stringContaining('config.auth: is never sent')]);
    const scenarios = [
      { name: 'files', steps: [get(other)] },
      { name: 'shop', weight: 0, steps: [get('/')] },
    ];
    expect(problemsOf(textOf([], { auth }, { scenarios }))).toEqual([]);
  });

  it('cannot pass on the token of Google', () => {
    const config = { auth: { type: 'google', audience: 'https://shop.example' }, credentialOrigins: [other] };
    expect(problemsOf(textOf([get('/')], config))).toEqual([expect.stringContaining('goes only to baseUrl')]);
  });

  it('can take it from the machine', () => {
    const plan = planOf(textOf([get('/')], { credentialOrigins: ['${env.API}'] }));
    expect(withBaseUrl(plan, { 'env.API': other })).toMatchObject({ value: { credentialOrigins: [other] } });
    expect(withBaseUrl(plan, { 'env.API': 'nowhere' })).toMatchObject({ ok: false });
  });
});

describe('--base-url', () => {
  const baseUrl = 'http://localhost:8080/v2';

  it('moves what spells out the old origin', () => {
    const paths = ['https://shop.example/api/a?b=${user}', '${shop}/health', 'https://shop.example.org/', '/c'];
    const tokens = { auth: { type: 'oauth2', tokenUrl: 'https://shop.example/token', clientId: 'a' } };
    const socket = { websocket: { path: 'wss://shop.example/live' }, steps: [{ send: { text: 'a' } }] };
    const text = textOf([...paths.map((path) => get(path)), socket], tokens, {
      variables: { shop: 'https://shop.example' },
    });
    const plan = planOf(applyOverrides(text, { baseUrl }).text);
    expect(plan.scenarios[0]!.steps.flatMap((step) => ('path' in step ? step.path : []))).toEqual([
      'http://localhost:8080/v2/a?b=${user}',
      'http://localhost:8080/health',
      'https://shop.example.org/',
      '/c',
      'http://localhost:8080/live',
    ]);
    expect(plan.auth).toMatchObject({ tokenUrl: 'http://localhost:8080/token' });
  });

  it('refuses a step that it cannot move', () => {
    const text = textOf([{ include: 'part.yaml' }], {});
    const files = { 'part.yaml': btoa(JSON.stringify([get('https://shop.example/a')])) };
    expect(() => applyOverrides(text, { baseUrl }, files)).toThrow('--base-url cannot move scenarios[0].steps[0]');
  });
});

it.each<[object, object[]]>([
  [{ variables: { m: { u: 'https://shop.example/a' } } }, [get('${m.u}')]],
  [{ variables: { all: ['https://shop.example/a'] } }, [get('${p}', { forEach: { in: 'all', as: 'p' } })]],
  [{}, [{ set: { u: 'https://shop.example/a' } }, get('${u}')]],
  [{ data: { row: { rows: [{ u: 'https://shop.example/a' }] } } }, [get('${row.u}')]],
])('--base-url refuses an address that a value keeps at the old origin: %j', (more, steps) => {
  const move = (text: string) => () => applyOverrides(text, { baseUrl: 'https://staging.example' });
  const text = textOf(steps, {}, more);
  expect(move(text)).toThrow(/--base-url cannot move .* write only paths/);
  expect(move(text.replace('https://shop.example/a"', '/a"'))).not.toThrow();
  expect(move(text.replace('"path":"${', '"path":"/?next=${'))).not.toThrow();
});
