import { createServer } from 'node:http';
import { promisify } from 'node:util';
import {
  loadPackageDefinition,
  Server,
  ServerCredentials,
  type ServerWritableStream,
  type ServiceClientConstructor,
} from '@grpc/grpc-js';
import { fromJSON } from '@grpc/proto-loader';
import protobuf from 'protobufjs';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocketServer } from 'ws';
import { extraCount, metricsOf } from '../../../../../node/src/load/measure/extras.ts';
import { totalOf } from '../../../../../node/src/load/measure/metrics/metric-values.ts';
import { planOf } from '../../../../unit/load/plan/a-plan.ts';
import { closeAll, listen } from '../a-client.ts';
import { iterate } from './run-steps.ts';

afterEach(closeAll);

const proto = 'syntax = "proto3"; message N { int32 n = 1; } service Feed { rpc Read(N) returns (stream N); }';
const numbers = [1, 2, 3, 41, 5].map((n) => ({ n }));

/** Sends the numbers on every kind of conversation, and leaves it open. /closed responds once the client has left. */
async function serve(): Promise<{ readonly http: string; readonly grpc: string }> {
  let onClose!: () => void;
  const closed = new Promise<void>((resolve) => (onClose = resolve));
  const http = createServer(({ url }, response) => {
    if (url === '/closed') return void closed.then(() => response.end());
    response.writeHead(200, { 'content-type': 'text/event-stream' }).on('close', onClose);
    for (const each of numbers) response.write(`data: ${JSON.stringify(each)}\n\n`);
  });
  new WebSocketServer({ server: http }).on('connection', (socket) => {
    socket.on('close', onClose).send('no JSON');
    for (const each of numbers) socket.send(JSON.stringify(each));
  });
  const grpc = new Server();
  const { Feed } = loadPackageDefinition(fromJSON(protobuf.parse(proto).root.toJSON()));
  grpc.addService((Feed as ServiceClientConstructor).service, {
    read(call: ServerWritableStream<object, object>) {
      call.on('cancelled', onClose);
      for (const each of numbers) call.write(each);
    },
  });
  const port = await promisify(grpc.bindAsync.bind(grpc))('127.0.0.1:0', ServerCredentials.createInsecure());
  onTestFinished(() => grpc.forceShutdown());
  return { http: `http://127.0.0.1:${await listen(http)}`, grpc: `http://127.0.0.1:${port}` };
}

async function converse(step: string) {
  const { http, grpc } = await serve();
  const text = `version: '1.0'
config: { baseUrl: '${http}', duration: 1h, timeout: 10m, workers: 1 }
load: { model: concurrent }
metrics: { total: { type: count } }
scenarios: [{ name: a, steps: [{ ${step.replace('GRPC', grpc)} }] }]`;
  const { steps, failure } = await iterate(planOf(text, { 'feed.proto': btoa(proto) }));
  expect(extraCount(steps[0]!, 'endedEarly')).toBe(0);
  expect(extraCount(steps[0]!, 'failedByMessage')).toBe(extraCount(steps[0]!, 'failedByClose'));
  const totals = steps.map((each) => totalOf(metricsOf(each).get('total')?.sum ?? [0, 0]));
  return {
    failure,
    totals,
    failed: steps.map(({ failed }) => failed),
    byClose: extraCount(steps[0]!, 'failedByClose'),
  };
}

describe.each([
  ['websocket: { path: /, onClose: allow', 'message'],
  ['request: { method: GET, path: / }, stream: { format: sse', 'event'],
  ["grpc: { proto: feed.proto, method: Feed/Read, url: 'GRPC'", 'message'],
])('onMessage of %s', (opener, subject) => {
  const n = `${subject}.json.n`;
  const keys = `${opener}, onMessage: [{ when: ${n} == 41, fail: sent away }, { when: ${n} > 1, record: { total: ${n} } }] }`;
  const failure = 'assertion_failed: sent away';

  it('records and fails while the user does something else', async () => {
    const outcome = await converse(`${keys}, steps: [request: { method: GET, path: /closed }]`);
    expect(outcome).toEqual({ failure, totals: [46, 0], failed: [1, 0], byClose: 1 });
  });

  it('leaves the messages to receive, and fails only the step that waits', async () => {
    const steps = `[{ receive: { until: ${n} == 3 }, record: { total: ${n} } }, receive: {}]`;
    const outcome = await converse(`${keys}, steps: ${steps}`);
    expect(outcome).toEqual({ failure, totals: [46, 3, 0], failed: [0, 0, 1], byClose: 0 });
  });
});

it('a handshake and a send record too', async () => {
  const send = '{ send: { text: a }, record: { total: 2 } }';
  const { totals } = await converse(`websocket: { path: / }, record: { total: response.status }, steps: [${send}]`);
  expect(totals).toEqual([101, 2]);
});
