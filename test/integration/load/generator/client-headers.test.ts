import { createServer, type RequestListener } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { afterEach, describe, expect, it } from 'vitest';
import { systemLoop, type EventLoop } from '../../../../node/src/load/generator/event-loop.ts';
import { closeAll, listen, raw } from './a-client.ts';
import { iterate, planWith } from './protocols/run-steps.ts';

afterEach(closeAll);

/** Never gives up waiting for status 100, however busy the machine is. */
const patientLoop: EventLoop = {
  ...systemLoop,
  at: (atMs, work) => systemLoop.at(atMs > systemLoop.nowMs() + 100 ? atMs + 600_000 : atMs, work),
};

describe.each([
  ['1.1', 10_000],
  ['1.1', 100_000],
  ['2', 100_000],
])('Expect: 100-continue over HTTP/%s, with %d bytes', (version, size) => {
  it.each([
    { path: 'agree', status: 200, got: [size] },
    { path: 'silent', status: 200, got: [size] },
    { path: '401', status: 401, got: [] },
    { path: '307', status: 200, got: [size] },
    { path: '303', status: 200, got: [0] },
    { path: '417', status: 200, got: [size] },
    { path: '417', status: 417, got: [] },
  ])('sends the body only where it is wanted: $path, then $status', { tags: 'long' }, async ({ path, status, got }) => {
    const bodies: number[] = [];
    const read: RequestListener = (request, response) =>
      void buffer(request).then(({ length }) => response.end(String(bodies.push(length))));
    const check: RequestListener = (request, response) => {
      const refusal = Number(request.url!.slice(1));
      if (refusal > 0) return void response.writeHead(refusal, { location: '/agree' }).end();
      if (request.url === '/agree') response.writeContinue();
      read(request, response);
    };
    const server =
      version === '2'
        ? createHttp2Server(read as never).on('checkContinue', check as never)
        : createServer(read).on('checkContinue', check);
    const step = `- request: { method: PUT, path: /${path}, body: ${'a'.repeat(size)}, headers: { Expect: 100-continue } }
  assertions: [{ type: statusCode, expected: ${status} }]\n`;
    // The second request shows that the first has not spoiled a connection.
    const plan = planWith(`http://127.0.0.1:${await listen(server)}`, step + step, `httpVersion: '${version}'`);
    const { failure, steps } = await iterate(plan, path === 'silent' ? {} : { loop: patientLoop });
    expect([failure, bodies]).toEqual(['', [...got, ...got]]);
    expect(Math.floor(steps[0]!.bytesSent / size) * size).toBe(got[0] ?? 0);
  });
});

it('Connection: close ends the connection, even if the response does not say so', async () => {
  const used: number[] = [];
  const port = await raw((socket, number) =>
    socket.on('data', () => {
      const status = used.push(number) === 1 ? '302 Found\r\nLocation: /next' : '200 OK';
      socket.write(`HTTP/1.1 ${status}\r\nContent-Length: 0\r\n\r\n`);
    }),
  );
  const steps = ['close', 'keep-alive', 'keep-alive'].map(
    (value) => `- request: { method: GET, path: /, headers: { Connection: ${value} } }`,
  );
  await iterate(planWith(`http://127.0.0.1:${port}`, steps.join('\n')));
  expect(used).toEqual([0, 1, 2, 2]);
});
