import fc from 'fast-check';
import { afterEach, expect, it } from 'vitest';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { call, closeServers, start } from './api-server.ts';
import { fakeBackend } from './fake-backend.ts';
import { byDepth } from '../../../support/depth.ts';

afterEach(closeServers);

const paths = [
  '/config',
  '/stop',
  '/reload',
  '/run',
  '/result',
  '/metrics',
  '/health',
  '/admin/read',
  '/admin/nodes/add',
];
const types = [
  'application/yaml',
  'application/json',
  'text/plain',
  'multipart/form-data; boundary=x',
  'multipart/form-data',
  '',
];
const text = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 200 }),
  fc.json(),
  fc.constantFrom('--x\r\n', '--x\r\ncontent-disposition: form-data; name="plan"\r\n\r\na\r\n--x--\r\n'),
);
const request = fc.record({
  method: fc.constantFrom('GET', 'POST', 'PUT', 'DELETE', 'HEAD'),
  path: fc.constantFrom(...paths),
  query: fc.string({ maxLength: 50 }).map(encodeURIComponent),
  type: fc.constantFrom(...types),
  key: fc.string({ unit: fc.constantFrom('a', '7', '-', ' '), maxLength: 300 }),
  // A few bodies are larger than the API accepts.
  body: fc.tuple(text, fc.constantFrom(1, 1, 1, 20_000)).map(([part, times]) => part.repeat(times)),
});

it('answers every request with a result or with its problem, and goes on answering', async () => {
  const notStarted = (): never => {
    throw new TuttiError('NO_LEADER', 'this node belongs to no cluster yet');
  };
  const server = await start(fakeBackend({ admin: notStarted }));
  const answered = async ({
    method,
    path,
    query,
    type,
    key,
    body,
  }: typeof request extends fc.Arbitrary<infer Value> ? Value : never): Promise<void> => {
    const length = String(Buffer.byteLength(body));
    const headers = { 'content-type': type, 'content-length': length, 'idempotency-key': key };
    const target = path === '/config' ? `${path}?file=${query}` : path;
    // The server may close the connection before it has read all of a body that is too large.
    const reply = await call(server, method, target, headers, body).catch((error: unknown) => {
      expect(body.length, String(error)).toBeGreaterThan(1_000_000);
      return null;
    });
    expect([200, 400, 404, 405, 413, 415, 503, undefined]).toContain(reply?.status);
    expect((await call(server, 'GET', '/health')).status).toBe(200);
  };
  await fc.assert(fc.asyncProperty(request, answered), {
    numRuns: byDepth({ quick: 100, all: 300 }),
    seed: 20_261_222,
  });
});
