import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { answerBrokenRequest, type ErrorBody } from '../../../../node/src/server/api/http/errors.ts';
import { insecureApiProblem } from '../../../../node/src/server/api/http/access.ts';
import { startApi } from '../../../../node/src/server/api/server.ts';
import type { StopRequest, Submitted } from '../../../../node/src/cluster/coordinator/run-service.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { call, closeServers, type Reply, start, yaml } from './api-server.ts';
import { fakeBackend } from './fake-backend.ts';

afterEach(closeServers);

/** Sends these bytes on a connection of their own, and returns the answer up to its end. */
async function rawCall(port: number, bytes: string): Promise<Reply> {
  const socket = connect(port, '127.0.0.1');
  let text = '';
  socket.setEncoding('utf8').on('data', (chunk: string) => {
    text += chunk;
    if (text.endsWith('}')) socket.end();
  });
  socket.write(bytes);
  await once(socket, 'close');
  const [head = '', body = ''] = text.split('\r\n\r\n');
  return { status: Number(head.split(' ')[1]), body };
}

/** Announces a body of four bytes. */
const stopWith = (type: string): string =>
  `POST /stop HTTP/1.1\r\nHost: localhost\r\nContent-Type: ${type}\r\nContent-Length: 4\r\n\r\n`;

describe('the API', () => {
  it('requires the token for changes and not for reading', async () => {
    const stop = (): Promise<{ runId: string }> => Promise.resolve({ runId: 'run-1' });
    const server = await start(fakeBackend({ runs: { stop } }), 'correct-horse-battery');
    expect((await call(server, 'POST', '/stop')).status).toBe(401);
    expect((await call(server, 'POST', '/stop', { authorization: 'Bearer wrong' })).status).toBe(401);
    expect((await call(server, 'POST', '/config', yaml, 'x')).status).toBe(401);
    expect((await call(server, 'POST', '/stop', { authorization: 'Bearer correct-horse-battery' })).status).toBe(200);
    expect((await call(server, 'POST', '/stop', { authorization: 'bearer correct-horse-battery' })).status).toBe(200);
    expect((await call(server, 'POST', '/stop', { authorization: 'correct-horse-battery' })).status).toBe(401);
    expect((await call(server, 'GET', '/health')).status).toBe(200);
  });

  it('requires the token for a reload, and says what became of the plan', async () => {
    const answers = [
      { runId: 'run-1', created: true, missing: ['c'], waitsFor: null, changed: false },
      { runId: 'run-1', created: false, missing: [], waitsFor: null, changed: false },
      { runId: '', created: false, missing: [], waitsFor: 'run-1', changed: false },
    ];
    const server = await start(
      fakeBackend({ reload: () => Promise.resolve(answers.shift()!) }),
      'correct-horse-battery',
    );
    const reload = async (): Promise<unknown> => {
      const { status, body } = await call(server, 'POST', '/reload', { authorization: 'Bearer correct-horse-battery' });
      return { status, body: JSON.parse(body) as unknown };
    };
    expect((await call(server, 'POST', '/reload')).status).toBe(401);
    expect(answers).toHaveLength(3);
    const of = { node_id: 'a', region: 'eu', missing: [] };
    const accepted = { ...of, status: 'accepted', run_id: 'run-1' };
    expect(await reload()).toEqual({ status: 202, body: { ...accepted, created: true, missing: ['c'] } });
    expect(await reload()).toEqual({ status: 200, body: { ...accepted, created: false } });
    const waiting = { ...of, status: 'waiting', run_id: null, waits_for: 'run-1', created: false };
    expect(await reload()).toEqual({ status: 202, body: waiting });
  });

  it('escapes what a terminal would obey', async () => {
    const waiting = { runId: '', created: false, missing: ['c\u009b2J'], waitsFor: 'run-1', changed: false };
    const server = await start(fakeBackend({ reload: () => Promise.resolve(waiting) }));
    const { body } = await call(server, 'POST', '/reload');
    expect(body).not.toContain('\u009b');
    expect(JSON.parse(body)).toMatchObject({ missing: ['c\u009b2J'] });
  });

  it.each(['/run', '/result'])('escapes it in the answer of %s, too', async (path) => {
    const answer = (): Promise<never> => Promise.resolve({ run: { planName: 'a\u202eb\u009b2J' } } as never);
    const server = await start(fakeBackend({ runs: { progress: answer, report: answer } }));
    const { body } = await call(server, 'GET', path);
    expect(body).toBe('{"run":{"planName":"a\\u202eb\\u009b2J"}}');
  });

  it.each([
    ['NO_SOURCE', 409],
    ['SOURCE_FAILED', 502],
    ['CONSUL_FAILED', 502],
    ['GCS_FAILED', 502],
    ['PLAN_INVALID', 400],
  ] as const)('a reload that fails with %s is %i', async (code, status) => {
    const server = await start(fakeBackend({ reload: () => Promise.reject(new TuttiError(code, 'why')) }));
    const reply = await call(server, 'POST', '/reload');
    expect([reply.status, reply.body]).toEqual([status, expect.stringContaining('why')]);
  });

  it('cannot be used by a web page: foreign Host, foreign Origin and form content types are refused', async () => {
    const stop = (): Promise<{ runId: string }> => Promise.resolve({ runId: 'run-1' });
    const server = await start(fakeBackend({ runs: { stop } }));
    expect((await call(server, 'GET', '/run', { host: 'evil.example' })).status).toBe(403);
    expect((await call(server, 'POST', '/stop', { origin: 'http://evil.example' })).status).toBe(403);
    expect((await call(server, 'POST', '/config', { 'content-type': 'text/plain' }, 'x')).status).toBe(415);
    expect(
      (await call(server, 'POST', '/config', { 'content-type': 'application/x-www-form-urlencoded' }, 'x')).status,
    ).toBe(415);
    expect((await call(server, 'POST', '/stop', { host: 'localhost:1' })).status).toBe(200);
  });

  it('limits the size of a body, and names the limit', async () => {
    const server = await start();
    const reply = await call(server, 'POST', '/config', yaml, 'x'.repeat(1024 * 1024 + 1));
    expect(reply.status).toBe(413);
    const { error } = JSON.parse(reply.body) as ErrorBody;
    expect(error.code).toBe('TOO_LARGE');
    expect(error.message).toContain('1048576');
  });

  it('limits headers', async () => {
    const server = await start();
    expect((await call(server, 'GET', '/health', { 'x-much': 'x'.repeat(20_000) })).status).toBe(431);
  });

  it('passes on which run and tenant a stop names, if any', async () => {
    const stops: StopRequest[] = [];
    const stop = (request: StopRequest): Promise<{ runId: string }> => {
      stops.push(request);
      return Promise.resolve({ runId: 'run-1' });
    };
    const server = await start(fakeBackend({ runs: { stop } }));
    const json = { 'content-type': 'application/json' };
    await call(server, 'POST', '/stop');
    await call(server, 'POST', '/stop', json, '{"run_id": "run-1", "tenant": "shop"}');
    expect(stops).toEqual([
      { tenant: null, runId: null },
      { tenant: 'shop', runId: 'run-1' },
    ]);
  });

  it.each(['{"tenant": 5}', '{"run_id": 5}', '{"tennant": "a"}', '"a"', '[]'])(
    'stops nothing for a body that it does not understand (%s)',
    async (body) => {
      let stops = 0;
      const stop = (): Promise<{ runId: string }> => Promise.resolve({ runId: `run-${++stops}` });
      const server = await start(fakeBackend({ runs: { stop } }));
      const reply = await call(server, 'POST', '/stop', { 'content-type': 'application/json' }, body);
      expect(reply.status).toBe(400);
      expect(reply.body).toContain('{\\"run_id\\": \\"...\\", \\"tenant\\": \\"...\\"}');
      expect(stops).toBe(0);
    },
  );

  it('refuses an Idempotency-Key that is too long, because two shortened keys could be equal', async () => {
    let submissions = 0;
    const submit = (): Promise<Submitted> =>
      Promise.resolve({ runId: `run-${++submissions}`, created: true, missing: [] });
    const server = await start(fakeBackend({ runs: { submit } }));
    const reply = await call(server, 'POST', '/config', { ...yaml, 'idempotency-key': 'k'.repeat(201) }, 'x');
    expect(reply.status).toBe(400);
    expect(reply.body).toContain('Idempotency-Key: at most 200 characters');
    expect(submissions).toBe(0);
  });

  it.each([
    ['garbage', 'garbage\r\n\r\n', 400, 'BAD_REQUEST'],
    ['a method that does not exist', 'BREW / HTTP/1.1\r\nHost: localhost\r\n\r\n', 400, 'BAD_REQUEST'],
    ['two lengths', 'POST /stop HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n', 400, 'BAD_REQUEST'],
    ['headers too large', `GET / HTTP/1.1\r\nCookie: ${'x'.repeat(20_000)}\r\n\r\n`, 431, 'HEADERS_TOO_LARGE'],
    ['no Host', 'GET /health HTTP/1.1\r\n\r\n', 403, 'FORBIDDEN'],
    ['a path that cannot be decoded', 'GET /%zz HTTP/1.1\r\nHost: localhost\r\n\r\n', 400, 'BAD_REQUEST'],
    ['broken JSON', `${stopWith('application/json')}{"a"`, 400, 'BAD_REQUEST'],
    ['a body of no known type', `${stopWith('text/csv')}stop`, 415, 'UNSUPPORTED_MEDIA_TYPE'],
    ['an unknown expectation', 'GET / HTTP/1.1\r\nHost: localhost\r\nExpect: gifts\r\n\r\n', 417, 'EXPECTATION_FAILED'],
  ])('answers %s like any other error', async (_, bytes, status, code) => {
    const reply = await rawCall((await start()).address.port, bytes);
    expect(reply.status).toBe(status);
    expect(JSON.parse(reply.body)).toEqual({
      error: { code, message: expect.stringMatching(/.{10}/) as string, retryable: false },
    });
  });

  it('answers a request that does not arrive in time like any other error', async () => {
    const server = createServer({ requestTimeout: 50, headersTimeout: 50, connectionsCheckingInterval: 10 });
    server.on('clientError', answerBrokenRequest).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const reply = await rawCall((server.address() as AddressInfo).port, 'GET /health HTTP/1.1\r\nHos');
    server.close();
    expect(reply.status).toBe(408);
    expect(JSON.parse(reply.body)).toMatchObject({ error: { code: 'REQUEST_TIMEOUT', retryable: true } });
  });

  it('answers a wrong method with 405 and the right ones in Allow', async () => {
    const server = await start(fakeBackend(), 'a-token-of-16-characters');
    const wrongMethods = [
      ['PUT', '/config?file=x', 'POST'],
      ['GET', '/config', 'POST'],
      ['POST', '/run', 'GET, HEAD'],
      ['DELETE', '/health/cluster', 'GET, HEAD'],
    ] as const;
    for (const [method, path, allow] of wrongMethods) {
      const answer = await fetch(`http://127.0.0.1:${server.address.port}${path}`, { method });
      expect([method, path, answer.status, answer.headers.get('allow')]).toEqual([method, path, 405, allow]);
      expect(((await answer.json()) as ErrorBody).error.code).toBe('METHOD_NOT_ALLOWED');
    }
    const yaml = { method: 'PUT', headers: { 'content-type': 'application/octet-stream' }, body: 'version: "1.0"' };
    expect((await fetch(`http://127.0.0.1:${server.address.port}/config`, yaml)).status).toBe(405);
    expect((await call(server, 'PUT', '/nothing')).status).toBe(404);
  });

  it('answers 404 for a run that never existed and for an unknown path', async () => {
    const server = await start();
    expect((await call(server, 'GET', '/result')).status).toBe(404);
    expect((await call(server, 'GET', '/nothing')).body).toContain('"NOT_FOUND"');
  });

  it('a port that is in use is a clear error', async () => {
    const taken = await start();
    const second = startApi({
      backend: fakeBackend(),
      host: '127.0.0.1',
      port: taken.address.port,
      token: () => null,
      ownNames: new Set(),
      log: silentLog,
    });
    await expect(second).rejects.toMatchObject({
      code: 'ADDRESS_IN_USE',
      message: expect.stringContaining(`127.0.0.1:${taken.address.port}`) as string,
    });
  });
});

describe('the address of the API', () => {
  it('must be loopback, unless there is a token or CLUSTER_INSECURE', () => {
    expect(insecureApiProblem({ host: '127.0.0.1', token: null, insecure: false })).toBeNull();
    expect(insecureApiProblem({ host: '0.0.0.0', token: null, insecure: false })).toContain('API_AUTH_TOKEN');
    expect(insecureApiProblem({ host: '0.0.0.0', token: 'sixteen-characters', insecure: false })).toBeNull();
    expect(insecureApiProblem({ host: '10.0.0.1', token: null, insecure: true })).toBeNull();
  });
});
