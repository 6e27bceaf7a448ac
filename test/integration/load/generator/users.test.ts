import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { maskFailure } from '../../../../node/src/load/secrets/mask-assertion.ts';
import { openServer, runIterations } from './run-iterations.ts';

let opened: Awaited<ReturnType<typeof openServer>>[] = [];
afterEach(async () => {
  await Promise.all(opened.map(({ close }) => close()));
  opened = [];
});

async function target(respond: (request: IncomingMessage, response: ServerResponse) => void): Promise<string> {
  const server = await openServer(respond);
  opened.push(server);
  return server.url;
}

const planOf = (baseUrl: string, steps: string, load = '{ model: rps, target: 1 }'): string => `version: "1.0"
config: { baseUrl: "${baseUrl}", duration: 1s, timeout: 20s }
load: ${load}
scenarios:
  - name: member
    steps:
${steps.replace(/^/gm, '      ')}`;
const closed = '{ model: concurrent }';

/** A shop that knows its visitors by a cookie, and sends everybody else to the login. */
function shop(): {
  readonly seen: string[];
  readonly respond: (request: IncomingMessage, response: ServerResponse) => void;
} {
  const seen: string[] = [];
  let logins = 0;
  return {
    seen,
    respond: (request, response) => {
      const session = /session=(\d+)/.exec(request.headers.cookie ?? '')?.[1];
      seen.push(`${request.method} ${request.url} ${session ?? '-'}`);
      if (request.url === '/login' && request.method === 'POST')
        response.writeHead(302, { location: '/account', 'set-cookie': `session=${++logins}; Path=/; HttpOnly` });
      else if (request.url !== '/login' && session === undefined) response.writeHead(302, { location: '/login' });
      response.end('welcome');
    },
  };
}

const visit = `- name: log in
  request: { method: POST, path: /login, body: "user=a" }
- name: order
  request: { method: POST, path: /order }`;

describe('a user', () => {
  it('is logged in by the cookie of a redirect, which counts as part of its step', async () => {
    const { seen, respond } = shop();
    const measured = await runIterations(planOf(await target(respond), visit), [[0], [1]]);
    expect(seen).toEqual([
      'POST /login -',
      'GET /account 1',
      'POST /order 1',
      'POST /login -',
      'GET /account 2',
      'POST /order 2',
    ]);
    expect(measured).toMatchObject({ succeeded: 2, failed: 0 });
    expect(measured.steps).toMatchObject([
      { requests: 2, redirects: 2, statuses: new Map([[200, 2]]) },
      { requests: 2, redirects: 0, statuses: new Map([[200, 2]]) },
    ]);
  });

  it('keeps its cookies between iterations in a closed model, and shares them with nobody', async () => {
    const { seen, respond } = shop();
    await runIterations(planOf(await target(respond), visit, closed), [[0], [1], [0]]);
    expect(seen.filter((line) => line.startsWith('POST /login'))).toEqual([
      'POST /login -',
      'POST /login -',
      'POST /login 1',
    ]);
  });

  it('is not logged in by a cookie that browsers refuse, and the step counts it', async () => {
    const baseUrl = await target((_, response) => {
      response.setHeader('set-cookie', [
        'session=1; Domain=shop.example',
        'old=; Domain=shop.example; Max-Age=0',
        'a=1',
      ]);
      response.end();
    });
    const { steps } = await runIterations(planOf(baseUrl, visit), [[0]]);
    expect(steps[0]!.cookiesRefused).toBe(1);
  });

  it('logs in once for each user if the step is cached, and keeps what it extracted', async () => {
    const { seen, respond } = shop();
    const cached = `- name: log in
  request: { method: POST, path: /login }
  extract: [{ type: cookie, name: id, cookie: session }]
  cache: { ttl: 1h }
- name: order
  request: { method: POST, path: "/order/\${id}" }`;
    const baseUrl = await target(respond);
    const measured = await runIterations(planOf(baseUrl, cached, closed), [[0, 1], [0, 1], [1]]);
    expect(seen.slice(4).sort()).toEqual(
      [
        'POST /order/1 1',
        'POST /order/1 1',
        'POST /order/2 2',
        ...[2, 2].map((id) => `POST /order/${id} ${id}`),
      ].sort(),
    );
    expect(measured.steps[0]!.requests).toBe(2);
    expect(measured.succeeded).toBe(5);

    // Arrivals have no user of their own. Each continues as one whose iteration has ended.
    seen.length = 0;
    const open = await runIterations(planOf(baseUrl, cached), [[0, 1], [2], [3, 4], [5, 6, 7]]);
    expect(open.steps.map(({ requests }) => requests)).toEqual([3, 8]);
    expect(seen.filter((line) => line.startsWith('POST /login'))).toHaveLength(3);
  });

  it('sends a cached step again after its time to live, and after a failure', async () => {
    const seen: string[] = [];
    let nowMs = 0;
    const baseUrl = await target((request, response) => {
      if (seen.length === 0) response.statusCode = 500;
      seen.push(request.url!);
      if (request.url === '/') nowMs += 40_000;
      response.end();
    });
    const steps = `- request: { method: POST, path: /login }
  cache: { ttl: 1m }
- request: { method: GET, path: / }`;
    await runIterations(planOf(baseUrl, steps, closed), [[0], [0], [0], [0], [0]], () => nowMs);
    expect(seen).toEqual(['/login', '/login', '/', '/', '/login', '/', '/']);
  });
});

describe('with cookies: perIteration', () => {
  const perIteration = (plan: string): string => plan.replace('duration: 1s', 'duration: 1s, cookies: perIteration');

  /** Answers each request with a cookie that is named after its path, and notes the cookies that it came with. */
  async function stamping(seen: string[], attributes = ''): Promise<string> {
    return target((request, response) => {
      seen.push(`${request.url} ${request.headers.cookie ?? '-'}`);
      response.setHeader('set-cookie', `${request.url!.slice(1)}=${seen.length}; Path=/${attributes}`);
      if (request.url === '/login') response.writeHead(302, { location: '/home' });
      response.end();
    });
  }

  it('an iteration is a new visitor, who neither sees nor changes the cookies that its user has in other scenarios', async () => {
    const seen: string[] = [];
    const steps = '- request: { method: GET, path: /a }\n- request: { method: GET, path: /b }';
    const plan = `${perIteration(planOf(await stamping(seen), steps, closed))}
  - { name: regular, config: { cookies: perUser }, steps: [{ request: { method: GET, path: /c } }] }`;
    const regular = { user: 0, scenario: 1 };
    await runIterations(plan, [[regular], [0], [0], [regular]]);
    expect(seen).toEqual(['/c -', '/a -', '/b a=2', '/a -', '/b a=4', '/c c=1']);
  });

  const cached = `- request: { method: GET, path: /a }
- { request: { method: GET, path: /login }, cache: { ttl: 1h } }
- request: { method: GET, path: /b }`;

  it('a cached step restores only the cookies that it and its redirects set, until they expire', async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    onTestFinished(() => void vi.useRealTimers());
    const seen: string[] = [];
    const baseUrl = await stamping(seen, '; Max-Age=60');
    const nowMs = (): number => {
      if (seen.length === 6) vi.setSystemTime(startMs + 61_000);
      return performance.now();
    };
    const startMs = Date.now();
    await runIterations(perIteration(planOf(baseUrl, cached, closed)), [[0], [0], [0]], nowMs);
    expect(seen.slice(4)).toEqual(['/a -', '/b a=5; login=2; home=3', '/a -', '/b a=7']);
  });

  it('a cached step without cookies restores none of another step or user', async () => {
    const { seen, respond } = shop();
    const steps = `- { request: { method: GET, path: /login }, cache: { ttl: 1h } }\n${visit}`;
    await runIterations(perIteration(planOf(await target(respond), steps, closed)), [[0], [0]]);
    expect(seen.filter((line) => line.startsWith('POST /login'))).toEqual(['POST /login -', 'POST /login -']);
  });

  it('a rate has the same cookies as without the key', async () => {
    const [withKey, without]: [string[], string[]] = [[], []];
    await runIterations(perIteration(planOf(await stamping(withKey), cached)), [[0], [1]]);
    await runIterations(planOf(await stamping(without), cached), [[0], [1]]);
    expect(withKey).toEqual(without);
  });
});

describe('an expression on the response', () => {
  const login = (request: IncomingMessage, response: ServerResponse): void => {
    if (request.url === '/before') response.setHeader('set-cookie', 'earlier=1');
    if (request.url === '/login')
      response.writeHead(302, {
        location: '/auth/caf%C3%A9;jsessionid=s3cret-value?code=s3cret-code#top',
        'set-cookie': ['connect.sid=s3cret-value; Path=/app', 'flash=1', 'twice=1', 'foreign=1; Domain=shop.example'],
      });
    if (request.url!.startsWith('/auth'))
      response.setHeader('set-cookie', [
        'flash=1; Path=/; Max-Age=0',
        'twice=2; Path=/',
        'connect.sid=; Path=/elsewhere; Max-Age=0',
        'empty=',
        'old=deleted; Expires=Thu, 01 Jan 1970 00:00:01 GMT',
      ]);
    response.end('{}');
  };

  /** Returns the lines of the report for the expressions that fail. */
  async function failuresOf(baseUrl: string, path: string, expressions: readonly string[]): Promise<readonly string[]> {
    const assertions = expressions.map((each) => ({ type: 'expression', expect: each }) as const);
    const steps = `- request: { method: GET, path: /before }
- ${JSON.stringify({ request: { method: 'GET', path }, assertions })}`;
    const measured = await runIterations(planOf(baseUrl, steps), [[0]]);
    expect(measured.steps[1]!.requests).toBe(1);
    return [...measured.steps[1]!.failedAssertions].map(([position, { example }]) => {
      expect(example).not.toContain('s3cret');
      const shown = maskFailure(assertions[position]!, example);
      return `${shown.expected}; found ${shown.example}`;
    });
  }

  it('sees where the redirects ended, and the cookies that the step has set and not deleted', async () => {
    const baseUrl = await target(login);
    const redirected = [
      'response.path == "/auth/caf%C3%A9;jsessionid=s3cret-value"',
      `response.url == "${baseUrl}" + response.path + "?code=s3cret-code"`,
      'size(response.cookies) == 2',
      'response.cookies["connect.sid"] == "s3cret-value" && response.cookies.twice == "2"',
      '"connect.sid" in response.cookies && !("earlier" in response.cookies) && !has(response.cookies.flash)',
    ];
    expect(await failuresOf(baseUrl, '/login', redirected)).toEqual([]);
    const direct = [
      'response.path == "/%C3%A9"',
      `response.url == "${baseUrl}/%C3%A9?c=d"`,
      'size(response.cookies) == 0',
    ];
    expect(await failuresOf(baseUrl, '/é?c=d', direct)).toEqual([]);
  });

  it('that fails names the path and the cookies, but neither the query nor a value', async () => {
    const baseUrl = await target(login);
    const path = 'the path /auth/caf%C3%A9;jsessionid=***';
    const expressions = [
      'response.path == "/auth/home"',
      'response.path == "/token/s3cret0a1b2c3d4e5f6a7b8c"',
      'response.status == 201 && response.url.endsWith("/home")',
      '"sessionid" in response.cookies',
      'response.cookies["connect.sid"] == "s3cret"',
      'response.cookies.sessionid != ""',
      'response.json[response.cookies["connect.sid"]] == 1',
      'response.json[response.url] == 1',
    ];
    expect(await failuresOf(baseUrl, '/login', expressions)).toEqual([
      `response.path == "/auth/home"; found ${path}`,
      `response.path == "***"; found ${path}`,
      `response.status == 201 && response.url.endsWith("/home"); found false, with ${path}`,
      '"sessionid" in response.cookies; found the new cookies connect.sid, twice',
      'response.cookies["connect.sid"] == "***"; found the new cookies connect.sid, twice',
      expect.stringMatching(/evaluated: there is no response.cookies.sessionid$/),
      expect.stringMatching(/evaluated: the reason is hidden/),
      expect.stringMatching(/evaluated: the reason is hidden/),
    ]);
    expect(await failuresOf(baseUrl, '/', ['response.path == "/a" || "a" in response.cookies'])).toEqual([
      expect.stringMatching(/found the path \/ and no new cookie$/),
    ]);
  });
});

it('signs in to the sample shop with a form, once for each visitor, as examples/login.yaml says', async () => {
  const shop = spawn(process.execPath, ['examples/shop/server.ts', '127.0.0.1:0'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [line] = (await once(shop.stdout, 'data')) as [Buffer];
  const text = readFileSync('examples/login.yaml', 'utf8')
    .replace('http://127.0.0.1:18080', /http:\S+/.exec(line.toString())![0])
    .replace(/ +thinkTime:\n.*\n.*\n/, '');
  const { failed, steps } = await runIterations(text, [[0, 1], [1], [0, 1]]);
  shop.kill();
  expect(failed).toBe(0);
  expect(steps.map(({ requests, redirects }) => [requests, redirects])).toEqual([
    [2, 0],
    [2, 2],
    [5, 0],
  ]);
});

describe('a redirect', () => {
  const get = (more = ''): string => `- request: { method: GET, path: / }\n${more}`;
  const always = (status: number, headers: Record<string, string>) => (_: IncomingMessage, response: ServerResponse) =>
    void response.writeHead(status, headers).end();

  it.each([
    ['followRedirects: false', 'the step says so'],
    ['assertions: [{ type: statusCode, expected: [200, 302] }]', 'an assertion accepts its status'],
  ])('is not followed with %s, because %s', { tags: 'long' }, async (key) => {
    const baseUrl = await target(always(302, { location: '/next', 'set-cookie': 'a=1' }));
    const { steps, succeeded } = await runIterations(planOf(baseUrl, get(`  ${key}`)), [[0]]);
    expect(steps[0]).toMatchObject({ requests: 1, redirects: 0, statuses: new Map([[302, 1]]) });
    expect(succeeded).toBe(1);
  });

  it.each([
    [{ location: '/' }, 10, 'more than 10 redirects'],
    [{}, 0, 'status 302 without a Location header'],
    [{ location: 'http://[' }, 0, 'status 302 with a Location header that is not a URL'],
    [
      { location: 'shop:done?code=secret' },
      0,
      'status 302 to a shop: address, which only an app can open; write followRedirects: false',
    ],
  ])('that leads nowhere fails the step: %j', async (headers, redirects, reason) => {
    const { steps } = await runIterations(planOf(await target(always(302, headers)), get()), [[0]]);
    expect(steps[0]).toMatchObject({
      requests: 1,
      failed: 1,
      redirects,
      errorReasons: new Map([['protocol_error', reason]]),
    });
  });

  it('leads to another host with its cookies, and the times and bytes of all requests count', async () => {
    const other = await target((request, response) => response.end(`${request.method} ${request.headers.cookie}`));
    const baseUrl = await target(always(303, { location: `${other}/done`, 'set-cookie': 'a=1; Path=/' }));
    const text = `- request: { method: POST, path: /, body: ${'x'.repeat(1000)} }
  assertions: [{ type: bodyContains, text: GET a=1 }]`;
    const { steps, succeeded } = await runIterations(planOf(baseUrl, text), [[0]]);
    expect(succeeded).toBe(1);
    expect(steps[0]!.bytesSent).toBeGreaterThan(1100);
    expect(steps[0]!.responseUs.count).toBe(1);
  });
});
