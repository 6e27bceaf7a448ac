import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { afterEach, describe, expect, it } from 'vitest';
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
  ])('is not followed with %s, because %s', async (key) => {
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
