import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { afterEach, expect, it, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import { frameOf } from '../../../../../node/src/load/generator/protocols/grpc/framing.ts';
import { samplesHeaderOf } from '../../../../../node/src/load/generator/sample-recorder.ts';
import type { StepMeasurements } from '../../../../../node/src/load/measure/measurements.ts';
import { planOf } from '../../../../unit/load/plan/a-plan.ts';
import { closeAll, listen } from '../a-client.ts';
import { startEngine } from './run-steps.ts';

afterEach(closeAll);

const files = { 'catalog.proto': readFileSync('examples/data/catalog.proto', 'base64') };
const planWith = (url: string, step: string) =>
  planOf(
    `config: { baseUrl: '${url}', duration: 1h, timeout: 1h, splitBy: { node: { header: X-Node }, tenant: 'shop-\${name}' } }
load: { model: rps, target: 50 }
scenarios: [{ name: s, steps: [{ set: { name: a } }, ${step}] }]`,
    files,
  );
const countsOf = ({ splits }: StepMeasurements, name: string) =>
  Object.fromEntries([...splits!.get(name)!.values()].map(({ label, requests }) => [label, requests]));

/** Ends the load once the server has answered ten requests, and waits for the last ones. */
async function runTen(engine: Awaited<ReturnType<typeof startEngine>>, step = 0): Promise<StepMeasurements> {
  await vi.waitFor(() => expect(engine.csv().split('\n').length).toBeGreaterThan(10), { timeout: 60_000 });
  return (await engine.end(0)).steps[step]!;
}

it.each([
  ['a stream', '{ request: { path: / }, stream: { format: sse } }'],
  ['a gRPC call', '{ grpc: { proto: catalog.proto, method: shop.Catalog/Get } }'],
])('%s is split as a request is, and its samples have the values', async (kind, step) => {
  let count = 0;
  const nodeOf = () => (count++ % 2 === 0 ? 'one' : '=two, "2"');
  const server =
    kind === 'a stream'
      ? createServer((_, response) => {
          response.writeHead(200, { 'content-type': 'text/event-stream', 'x-node': nodeOf(), 'x-cache': 'MISS' });
          response.end('data: 1\n\n');
        })
      : createHttp2Server().on('stream', (stream) => {
          const head = { ':status': 200, 'content-type': 'application/grpc', 'x-node': nodeOf(), 'x-cache': 'MISS' };
          stream.on('error', () => undefined).respond(head, { waitForTrailers: true });
          stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).end(frameOf(Buffer.alloc(0)));
        });
  const plan = planWith(`http://127.0.0.1:${await listen(server)}`, step);
  const engine = await startEngine(plan);
  const measured = await runTen(engine);
  const lines = engine.csv().trimEnd().split('\n');
  const ending = (text: string) => lines.filter((line) => line.endsWith(text)).length;
  expect(samplesHeaderOf(plan)).toMatch(/,trace_id,address,instance,revision,cache,split_node,split_tenant\n$/);
  expect([measured.failed, ending(',,,,MISS,one,shop-a') >= 5]).toEqual([0, true]);
  expect(countsOf(measured, 'node')).toEqual({
    one: ending(',MISS,one,shop-a'),
    '=two, "2"': ending(`,MISS,"'=two, ""2""",shop-a`),
  });
  expect(countsOf(measured, 'tenant')).toEqual({ 'shop-a': measured.requests });
});

it.each([
  ['a stream', '{ request: { path: / }, stream: { format: sse }, steps: [{ receive: { until: "true" } }] }'],
  ['a WebSocket', '{ websocket: { path: / }, steps: [{ receive: { until: "true" } }] }'],
])('the messages of %s have the header of its response', async (_, step) => {
  const server = createServer((_, response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream', 'x-node': 'one' }).write('data: 1\n\n');
  });
  new WebSocketServer({ server })
    .on('headers', (lines) => lines.push('X-Node: one'))
    .on('connection', (socket) => socket.on('error', () => undefined).send('1'));
  const engine = await startEngine(planWith(`http://127.0.0.1:${await listen(server)}`, step));
  const received = await runTen(engine, 1);
  expect([received.requests > 0, countsOf(received, 'node')]).toEqual([true, { one: received.requests }]);
});

// Not every system has a second loopback address.
it("splits by the server's address only if its host has several", { tags: 'long' }, async () => {
  const port = await listen(createServer((_, response) => response.end()));
  await listen(
    createServer((_, response) => response.writeHead(500).end()),
    '127.0.0.2',
    port,
  );
  const plan = { ...planWith(`http://shop.example:${port}`, '{ request: { path: / } }'), showBodies: true } as const;
  const runAt = async (...addresses: string[]) =>
    runTen(await startEngine(plan, { lookup: (_, callback) => callback(null, addresses) }));
  const { splits, statuses } = await runAt('127.0.0.1', '127.0.0.2');
  const rows = [...splits!.get('server-address')!.values()].map(({ label, requests, failed }) => [
    label,
    requests,
    failed,
  ]);
  expect(rows.sort()).toEqual([
    ['127.0.0.1', statuses.get(200), 0],
    ['127.0.0.2', statuses.get(500), statuses.get(500)],
  ]);
  expect((await runAt('127.0.0.1')).splits!.has('server-address')).toBe(false);
});
