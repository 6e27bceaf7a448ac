import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { afterAll, beforeAll, it } from 'vitest';
import { WebSocketServer } from 'ws';
import { sumBy } from '../../../../../node/src/lib/sum.ts';
import { closeAll, listen } from '../a-client.ts';
import { iterate, planWith } from './run-steps.ts';

const ports = { http: 0, grpc: 0 };

// These servers send nothing but the headers of /feed, and an acknowledgement of the message "subscribe".
beforeAll(async () => {
  const server = createServer(({ url }, response) => {
    if (url === '/feed') response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
    if (url === '/jobs') response.end();
  });
  new WebSocketServer({ server }).on('connection', (socket) =>
    socket.on('message', (data: Buffer) => data.toString() === 'subscribe' && socket.send('subscribed')),
  );
  ports.http = await listen(server);
  ports.grpc = await listen(createHttp2Server().on('stream', (stream) => stream.on('error', () => undefined)));
});
afterAll(closeAll);

const files = { 'catalog.proto': readFileSync('examples/data/catalog.proto', 'base64') };
const grpc = (method: string): string => `grpc: { proto: catalog.proto, method: shop.Catalog/${method} }`;
const post = (path: string): string => `request: { method: POST, path: ${path} }, stream: { format: sse }`;
const socket = 'websocket: { path: / }';
const timeout = 'timeout: 5s';
const wait = `{ receive: {}, ${timeout} }`;
const subscribe = '{ name: ask, send: { text: subscribe } }, { receive: {} }';

it.concurrent.for<readonly [string, string, 'due' | 'not due']>([
  ['a WebSocket', `${socket}, steps: [${wait}]`, 'not due'],
  ['a WebSocket after its acknowledgement', `${socket}, steps: [${subscribe}, ${wait}]`, 'not due'],
  ['a POST stream', `${post('/feed')}, ${timeout}`, 'not due'],
  ['a POST stream with steps', `${post('/feed')}, steps: [${wait}]`, 'not due'],
  ['a gRPC stream', `${grpc('Search')}, ${timeout}`, 'not due'],
  ['a gRPC stream with steps', `${grpc('Search')}, steps: [${wait}]`, 'not due'],
  ['a WebSocket after a question', `${socket}, steps: [{ send: { text: why } }, ${wait}]`, 'due'],
  ['a receive with since', `${socket}, steps: [${subscribe}, { receive: { since: ask }, ${timeout} }]`, 'due'],
  ['a stream after a request', `${post('/feed')}, steps: [{ request: { method: POST, path: /jobs } }, ${wait}]`, 'due'],
  ['a stream without headers', `${post('/hang')}, ${timeout}`, 'due'],
  ['a unary gRPC call', `${grpc('Get')}, ${timeout}`, 'due'],
])(
  'the silence of %s fails its step, and is a sign of a stall only if a reply is due',
  async ([, step, due], { expect }) => {
    const url = `http://127.0.0.1:${step.startsWith('grpc') ? ports.grpc : ports.http}`;
    const { steps, failure } = await iterate(planWith(url, `- { ${step} }`, '', files));
    expect(failure).toMatch(/^timeout_error/);
    expect(sumBy(steps, ({ excusedTimeouts }) => excusedTimeouts)).toBe(due === 'due' ? 0 : 1);
  },
);
