import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runHook } from '../../../../node/src/load/generator/single-iteration.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { NodeTokens } from '../../../../node/src/load/run/node-tokens.ts';
import { readSettings } from '../../../../node/src/settings/read.ts';
import { type CredentialKind, type FakeGoogle, startGoogle } from '../../../support/google-doors/credentials.ts';
import { account, iapMark, type IapOptions, startIap } from '../../../support/google-doors/iap.ts';
import { planOf } from '../../../unit/load/plan/a-plan.ts';
import { iterate } from './protocols/run-steps.ts';
import { openServer, runIterations } from './run-iterations.ts';

const get = (path: string, more: object = {}): object => ({ request: { path, ...more } });

const textOf = (config: object, steps: readonly object[] = [get('/')], scenario: object = {}): string =>
  JSON.stringify({
    version: '1.0',
    config: { duration: '1s', ...config },
    load: { model: 'rps', target: 1 },
    scenarios: [{ name: 'only', steps, ...scenario }],
  });

/** Runs the scenario once on a machine with these audiences, and returns why it failed, or null. */
async function failureOf(text: string, audiences = ''): Promise<string | null> {
  const parsed = planOf(text);
  const plan: Plan = { ...parsed, setup: parsed.scenarios[0]! };
  const tokens = new NodeTokens(plan, readSettings({ PLAN_GOOGLE_AUDIENCES: audiences }));
  const result = await runHook(plan, 'setup', { seed: 1, tokens: tokens.get }).finally(() => tokens.close());
  return result.ok ? null : result.message;
}

/** Starts IAP and the other origin to which it redirects, which notes the headers of its requests. */
async function openIap(options: Omit<IapOptions, 'signInUrl'> = {}) {
  const seen: object[] = [];
  const other = await openServer(({ headers }, response) => {
    seen.push(headers);
    response.end('<title>Sign in</title>');
  });
  onTestFinished(other.close);
  const iap = await startIap({ ...options, signInUrl: `${other.url}/sign-in` });
  const auth = { type: 'google', audience: `${iap.url}/*`, selfSigned: true };
  return { iap, elsewhere: { url: other.url, seen }, auth, allowed: auth.audience };
}

async function useGoogle(kind: CredentialKind): Promise<FakeGoogle> {
  const google = await startGoogle(kind);
  for (const [name, value] of Object.entries(google.environment)) vi.stubEnv(name, value);
  const trusted = getCACertificates();
  setDefaultCACertificates([google.ca]);
  onTestFinished(() => setDefaultCACertificates(trusted));
  return google;
}

afterEach(() => vi.unstubAllEnvs());

describe('a request without a token', () => {
  const title = { type: 'regex', name: 'title', regex: '<title>(.+)</title>' };

  it.each<[string, object]>([
    ['a request', get('/')],
    ['a request that follows no redirects', { ...get('/'), followRedirects: false, extract: [title] }],
    ['a stream', { ...get('/'), stream: { format: 'sse' } }],
    ['a stream with inner steps', { ...get('/'), stream: { format: 'sse' }, steps: [{ receive: {} }] }],
    ['a WebSocket', { websocket: { path: '/' }, steps: [{ receive: {} }] }],
  ])('counts as sent, fails and goes no further, for %s', async (_, step) => {
    const { iap, elsewhere } = await openIap();
    const [measured] = (await iterate(planOf(textOf({ baseUrl: iap.url }, [step])))).steps;
    expect(measured).toMatchObject({ requests: 1, failed: 1, notBuilt: 0, redirects: 0 });
    expect([...measured!.statuses.keys()]).toEqual([302]);
    expect([...measured!.errorReasons]).toEqual([['client_error', expect.stringMatching(/IAP.*selfSigned/)]]);
    expect([iap.refused, elsewhere.seen]).toEqual([[302], []]);
  });

  it.each<[string, object, number]>([
    ['expects the status', { assertions: [{ type: 'statusCode', expected: 302 }] }, 0],
    ['extracts the Location', { extract: [{ type: 'header', name: 'to', header: 'Location' }] }, 0],
    ['extracts from the sign-in page', { extract: [title] }, 1],
  ])('passes if the step %s', async (_, keys, visits) => {
    const { iap, elsewhere } = await openIap();
    const [measured] = (await runIterations(textOf({ baseUrl: iap.url }, [{ ...get('/'), ...keys }]), [[0]])).steps;
    expect(measured).toMatchObject({ requests: 1, failed: 0, extractionsFailed: 0 });
    expect(elsewhere.seen).toHaveLength(visits);
  });

  it('fails if the sign-in page lacks what the step extracts', async () => {
    const { iap } = await openIap();
    const step = { ...get('/'), extract: [{ type: 'jsonPath', name: 'id', jsonPath: '$.id' }] };
    const [measured] = (await iterate(planOf(textOf({ baseUrl: iap.url }, [step])))).steps;
    expect([...measured!.errorReasons]).toEqual([['client_error', expect.stringContaining('IAP')]]);
  });

  it('fails as a resource, whose redirect is neither followed nor cached', async () => {
    const { elsewhere } = await openIap();
    const site = await openServer(({ url }, response) =>
      url === '/'
        ? response.setHeader('content-type', 'text/html').end('<img src="/a.png">')
        : response.writeHead(301, { ...iapMark, location: elsewhere.url, 'cache-control': 'max-age=60' }).end(),
    );
    onTestFinished(site.close);
    const page = get('/', { resources: { hosts: [new URL(elsewhere.url).host] } });
    const [, resources] = (await runIterations(textOf({ baseUrl: site.url }, [page]), [[0], [0]])).steps;
    expect(resources).toMatchObject({ requests: 2, failed: 2 });
    expect(resources!.errorReasons.get('client_error')).toContain('IAP');
    expect(elsewhere.seen).toEqual([]);
  });

  it('names IAP if it was a request for an OAuth token', async () => {
    const { iap } = await openIap();
    const auth = { type: 'oauth2', tokenUrl: '/token', clientId: 'app' };
    expect(await failureOf(textOf({ baseUrl: iap.url, auth }))).toMatch(/auth_error: no token from .*IAP/);
  });
});

describe('a self-signed token', () => {
  it.each<[CredentialKind, string[]]>([
    ['machine', ['signJwt by account']],
    ['key file', []],
    ['impersonation', ['signJwt by user']],
    ['federation', ['signJwt by account']],
  ])('opens IAP with these credentials: %s', async (kind, calls) => {
    const google = await useGoogle(kind);
    const { iap, auth, allowed } = await openIap();
    expect(await failureOf(textOf({ baseUrl: iap.url, auth }, [get('/a'), get('/b')]), allowed)).toBeNull();
    expect(iap.admitted.map(({ path }) => path)).toEqual(['/a', '/b']);
    expect(google.calls).toEqual(calls);
  });

  it.each<[CredentialKind, RegExp]>([
    ['user', /have no service account; impersonate one/],
    ['bare federation', /have no service account; .* give the workload identity federation a service account/],
    [
      'machine',
      /signJwt failed for load@.*denied.*iamcredentials.googleapis.com.*serviceAccountTokenCreator.*signTokens/,
    ],
  ])('says why these credentials cannot sign: %s', async (kind, message) => {
    (await useGoogle(kind)).maySign = false;
    const { iap, auth, allowed } = await openIap();
    expect(await failureOf(textOf({ baseUrl: iap.url, auth }), allowed)).toMatch(message);
    expect(iap.refused).toEqual([]);
  });

  it('is signed only for an audience of IAP that the operator allows at this origin', async () => {
    const google = await useGoogle('machine');
    const { iap, elsewhere, auth, allowed } = await openIap();
    const failure = (config: object, audiences = allowed): Promise<string | null> =>
      failureOf(textOf({ baseUrl: iap.url, auth, ...config }), audiences);
    expect(await failure({}, iap.url)).toContain(`add ${allowed} to PLAN_GOOGLE_AUDIENCES`);
    expect(await failure({ baseUrl: elsewhere.url })).toContain('PLAN_GOOGLE_AUDIENCES');
    // A forward proxy would take this header of a plain request for its own.
    const viaProxy = { proxy: elsewhere.url, auth: { ...auth, header: 'Proxy-Authorization' } };
    expect(await failure(viaProxy)).toContain('only over https');
    const api = 'https://api.example/';
    const computed = { auth: { ...auth, audience: `\${'${api}'}` } };
    expect(await failure(computed, `${api}=${iap.url}`)).toContain('followed by /*');
    expect([google.calls, elsewhere.seen]).toEqual([[], []]);

    expect(await failure({})).toBeNull();
    const time = expect.any(Number) as number;
    expect(google.claims).toEqual([{ iss: account.email, sub: account.email, aud: allowed, iat: time, exp: time }]);
  });

  it('names IAP and the remedy for its 401 and 403, unless the step expects them', async () => {
    await useGoogle('key file');
    const { iap, auth, allowed } = await openIap();
    const wrong = { baseUrl: iap.url, auth: { ...auth, audience: 'https://other.example/*' } };
    const allowsWrong = `https://other.example/*=${iap.url}`;
    expect(await failureOf(textOf(wrong), allowsWrong)).toMatch(/client_error: status 401; .*IAP.*check its audience/);
    const expecting = { ...get('/'), assertions: [{ type: 'statusCode', expected: 401 }] };
    expect(await failureOf(textOf(wrong, [expecting]), allowsWrong)).toBeNull();
    iap.hasRole = false;
    expect(await failureOf(textOf({ baseUrl: iap.url, auth }), allowed)).toMatch(
      /client_error: status 403; .*IAP.*roles\/iap.httpsResourceAccessor/,
    );
  });
});

it('workload identity federation gets an ID token through its service account', async () => {
  const google = await useGoogle('federation');
  const { elsewhere } = await openIap();
  const auth = { type: 'google', audience: elsewhere.url, header: 'X-Serverless-Authorization' };
  const config = { baseUrl: elsewhere.url, auth, customHeaders: { Authorization: 'Mine' } };
  expect(await failureOf(textOf(config), elsewhere.url)).toBeNull();
  expect(google.calls).toEqual(['generateIdToken by account']);
  expect(elsewhere.seen).toMatchObject([
    { authorization: 'Mine', 'x-serverless-authorization': expect.stringMatching(/^Bearer ey/) as string },
  ]);
});

describe("Google's token beside the application's credentials", () => {
  const header = 'Proxy-Authorization';

  it('goes with each step to the origin of baseUrl, and to no other', async () => {
    await useGoogle('key file');
    const { iap, elsewhere, auth, allowed } = await openIap({
      respond: ({ url }, response) =>
        response.writeHead(url === '/away' ? 302 : 200, { location: elsewhere.url }).end(),
    });
    const steps = [
      get('/away'),
      get('/mine', { headers: { Authorization: 'Mine' } }),
      get('/none', { headers: { Authorization: null } }),
      get(elsewhere.url),
      get('/last', { headers: { [header]: null } }),
    ];
    const text = textOf({ baseUrl: iap.url, auth: { ...auth, header } }, steps, {
      auth: { type: 'bearer', token: 'app' },
    });
    expect(await failureOf(text, allowed)).toContain('status 401');
    expect(iap.admitted.map(({ path, headers }) => [path, headers.authorization])).toEqual([
      ['/away', 'Bearer app'],
      ['/mine', 'Mine'],
      ['/none', undefined],
    ]);
    expect(elsewhere.seen).toHaveLength(2);
    expect(JSON.stringify(elsewhere.seen)).not.toMatch(/authorization/);
  });

  it("gets an OAuth token from behind IAP, and replaces only Google's token after IAP's 401", async () => {
    const google = await useGoogle('machine');
    const { iap, auth, allowed } = await openIap({
      respond: ({ url }, response) => {
        if (url === '/revoke') iap.revoked.add(iap.admitted[0]!.token);
        response.end('{"access_token":"app"}');
      },
    });
    const polled = { ...get('/'), repeat: { until: 'response.status == 200', every: '100ms', max: 400 } };
    const text = textOf({ baseUrl: iap.url, auth: { ...auth, header } }, [get('/revoke'), polled], {
      auth: { type: 'oauth2', tokenUrl: '/token', clientId: 'app' },
    });
    expect(await failureOf(text, allowed)).toBeNull();
    expect(iap.admitted.map(({ path, headers }) => [path, headers.authorization])).toEqual([
      ['/token', undefined],
      ['/revoke', 'Bearer app'],
      ['/', 'Bearer app'],
    ]);
    expect(google.calls).toHaveLength(2);
  });

  it('is not sent to a token server on another origin, and is masked if the target repeats it', async () => {
    await useGoogle('key file');
    const { iap, elsewhere, auth, allowed } = await openIap({
      respond: (_, response) => response.end(JSON.stringify({ seen: `it was ${iap.admitted[0]!.token}` })),
    });
    const config = { baseUrl: iap.url, auth: { ...auth, header } };
    const oauth = { auth: { type: 'oauth2', tokenUrl: elsewhere.url, clientId: 'app' } };
    expect(await failureOf(textOf(config, [get('/')], oauth), allowed)).toContain('without a usable access_token');
    expect(JSON.stringify(elsewhere.seen)).not.toMatch(/authorization/);
    const step = { ...get('/'), assertions: [{ type: 'jsonPath', path: '$.seen', expected: 'nothing' }] };
    expect(await failureOf(textOf(config, [step]), allowed)).toContain('it was ***');
  });
});

it.each<[object, string]>([
  [{ auth: { type: 'google', audience: 'https://a.example', selfSigned: true } }, 'followed by /*'],
  [{ auth: { type: 'google', audience: 'a', header: 'Cookie' } }, 'X-Serverless-Authorization'],
  [{ auth: { type: 'google', audience: 'a' }, customHeaders: { Authorization: 'a' } }, 'another "header"'],
  [
    {
      auth: { type: 'google', audience: 'a', header: 'Proxy-Authorization' },
      customHeaders: { 'proxy-authorization': 'a' },
    },
    'cannot be combined with Proxy-Authorization',
  ],
])('refuses a plan with %j', (config, message) => {
  expect(parsePlan(textOf({ baseUrl: 'https://a.example', ...config }))).toMatchObject({
    problems: [{ message: expect.stringContaining(message) as string }],
  });
});
