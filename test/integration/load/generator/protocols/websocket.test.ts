import { setTimeout as delay } from 'node:timers/promises';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import { WebSocketServer, type WebSocket } from 'ws';
import { serveLive } from '../../../../../examples/shop/live.ts';
import { monotonicMs } from '../../../../../node/src/lib/clock.ts';
import { systemLoop } from '../../../../../node/src/load/generator/event-loop.ts';
import { Inbox, inboxLimits } from '../../../../../node/src/load/generator/protocols/conversation/inbox.ts';
import { OpenSocket, SocketSet } from '../../../../../node/src/load/generator/protocols/websocket/open-socket.ts';
import { wordsOfKind } from '../../../../../node/src/load/measure/kinds/kinds.ts';
import { exampleResult } from '../../../../../node/src/report/content/examples.ts';
import { extraCount, extraCounts } from '../../../../../node/src/load/measure/extras.ts';
import type { StepMeasurements } from '../../../../../node/src/load/measure/measurements.ts';
import { createMeasurements } from '../../../../../node/src/load/measure/merge.ts';
import { example, planOf } from '../../../../unit/load/plan/a-plan.ts';
import { closeAll, listen, raw } from '../a-client.ts';
import { iterate, nearMetadata, planWith, startEngine } from './run-steps.ts';

afterEach(closeAll);

/** Serves WebSockets. Requests without an upgrade get a cookie. */
async function serve(onSocket: (socket: WebSocket, request: IncomingMessage) => void): Promise<string> {
  const server = createServer((_, response) => response.setHeader('set-cookie', 'session=7').end());
  new WebSocketServer({ server }).on('connection', (socket, request) =>
    onSocket(
      socket.on('error', () => undefined),
      request,
    ),
  );
  return `http://127.0.0.1:${await listen(server)}`;
}

const echo = (socket: WebSocket): void => void socket.on('message', (data, binary) => socket.send(data, { binary }));
const inSocket = (...steps: string[]): string => `- { websocket: { path: / }, steps: [${steps.join(', ')}] }`;
const messages = (step: StepMeasurements): readonly number[] =>
  (['messagesSent', 'messagesReceived', 'messagesDropped'] as const).map((name) => extraCount(step, name));

it('a user opens a socket with cookies and headers, and exchanges text and bytes', async () => {
  let request!: IncomingMessage;
  let closed!: Promise<unknown[]>;
  const received: string[] = [];
  const url = await serve((socket, asked) => {
    [request, closed] = [asked, once(socket, 'close')];
    socket.on('message', (data: Buffer, binary) => received.push(data.toString(binary ? 'hex' : 'utf8')));
    socket.on('pong', (data) => socket.send(`{"id":12345678901234567890,"pong":"${data.toString()}"}`));
    socket.ping('alive');
    echo(socket);
  });
  const { steps, failure, values } = await iterate(
    planWith(
      url,
      `- request: { method: GET, path: / }
- websocket: { path: '${url.replace('http', 'ws')}/live', queryParams: { u: '\${user}' }, headers: { Origin: here }, subprotocols: [v2, v1] }
  extract: [{ type: header, name: chosen, header: Sec-WebSocket-Protocol }]
  steps:
    - receive: {}
      extract: [{ type: jsonPath, name: id, jsonPath: $.id }]
      assertions: [{ type: jsonPath, path: $.pong, expected: alive }]
    - send: { text: 'nö \${id}' }
    - send: { json: { n: 2 } }
    - send: { base64: '/wA=' }
    - receive: { until: 'message.json.n == 2' }
    - receive: {}
      extract: [{ type: regex, name: bytes, regex: '.+' }]`,
      'auth: { type: bearer, token: abc }',
    ),
  );
  expect(failure).toBe('');
  expect(values).toEqual({ chosen: 'v2', id: '12345678901234567890', bytes: '/wA=' });
  expect(received).toEqual(['nö 12345678901234567890', '{"n":2}', 'ff00']);
  expect(request.url).toBe('/live?u=0');
  expect(request.headers).toMatchObject({ cookie: 'session=7', origin: 'here', authorization: 'Bearer abc' });
  expect((await closed)[0]).toBe(1000);
  expect([...steps[1]!.statuses]).toEqual([[101, 1]]);
  expect(messages(steps[1]!)).toEqual([3, 4, 0]);
  expect(extraCounts(steps[1]!, 'closeCodes')).toEqual([[1000, 1]]);
  expect(steps.map(({ requests, responseUs, waiting }) => [requests, responseUs.count, waiting].join())).toEqual(
    [1, 1, 1, 0, 0, 0, 1, 1].map((timed) => `1,${timed},0`),
  );
});

it('an answer is timed from its message to its arrival, and a feed from one message to the next', async () => {
  // The clock of the sockets stands still, except when the server moves it.
  const startMs = monotonicMs() + 3_600_000;
  let passedMs = 0;
  const url = await serve((socket) =>
    socket.on('message', (data: Buffer) => {
      if (data.toString() !== 'go') return;
      const feed = (left: number): void => {
        passedMs += 100;
        socket.send('item');
        if (left > 1) socket.once('pong', () => feed(left - 1)).ping();
      };
      feed(3);
    }),
  );
  const plan = planWith(url, inSocket('{ send: { text: go } }', '{ receive: {}, repeat: { times: 3 } }'));
  const { steps, failure } = await iterate(plan, { loop: { ...systemLoop, nowMs: () => startMs + passedMs } });
  expect(failure).toBe('');
  expect([steps[2]!.serviceUs.count, steps[2]!.serviceUs.sum]).toEqual([3, 300_000]);
});

it.each<[string, (socket: WebSocket, connection: Socket) => unknown, number]>([
  ['reset_error: the target closed the WebSocket with code 4001', (socket) => socket.close(4001), 4001],
  ['reset_error: the connection ended without a close frame (1006)', (_, connection) => connection.end(), 1006],
  [
    'protocol_error: the target broke the protocol (Invalid WebSocket frame: invalid opcode 3)',
    (_, connection) => connection.write(Buffer.from([0x83, 0])),
    1002,
  ],
  [
    'protocol_error: the target sent a message of more than 10 MiB',
    (_, connection) => connection.write(Buffer.from([0x82, 127, 0, 0, 0, 1, 0, 0, 0, 0])),
    1009,
  ],
])('a message before the end can be read, and the next step fails with %s', async (expected, misbehave, code) => {
  const url = await serve((socket, request) => socket.send('last', () => misbehave(socket, request.socket)));
  const { steps, failure } = await iterate(planWith(url, inSocket('{ receive: {} }', '{ receive: {} }')));
  expect(failure).toBe(expected);
  expect(steps.map(({ failed }) => failed)).toEqual([0, 0, 1]);
  expect(extraCounts(steps[0]!, 'closeCodes')).toEqual([[code, 1]]);
  expect(extraCount(steps[0]!, 'openWebSockets')).toBe(0);
});

it.each([
  [1011, '', 'reset_error: the target closed the WebSocket with code 1011', [1, 0]],
  [1011, ', { send: { text: hi }, onFailure: continue }', '', [0, 0, 1]],
  [1000, '', '', [0, 0]],
  [4000, '', '', [0, 0]],
])(
  'a socket that closes with %i while its user does something else fails at most once%s',
  async (code, more, ...expected) => {
    let closed!: Promise<unknown>;
    const server = createServer((_, response) => void closed.then(() => response.end()));
    new WebSocketServer({ server }).on('connection', (socket) => {
      closed = once(socket, 'close');
      socket.close(code);
    });
    const url = `http://127.0.0.1:${await listen(server)}`;
    const { steps, failure } = await iterate(planWith(url, inSocket(`{ request: { method: GET, path: / } }${more}`)));
    expect([failure, steps.map(({ failed }) => failed)]).toEqual(expected);
  },
);

const upgraded = 'HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n';
it.each([
  ['HTTP/1.1 403 No\r\nContent-Length: 0\r\n', 403, 'client_error'],
  [
    'HTTP/1.1 200 OK\r\nContent-Length: 0\r\n',
    200,
    'protocol_error: the target responded with status 200 instead of opening a WebSocket; check the path',
  ],
  [
    `${upgraded}Sec-WebSocket-Accept: x\r\n`,
    101,
    'protocol_error: the target responded with a wrong Sec-WebSocket-Accept header',
  ],
  [
    upgraded.replace('Connection: Upgrade', 'Connection: keep-alive'),
    101,
    'protocol_error: the target responded without "Connection: Upgrade"; check whether a proxy removes that header',
  ],
  [
    upgraded.replace('Connection: Upgrade', 'Connection: keep-alive, UPGRADE'),
    101,
    'protocol_error: the target responded with a wrong Sec-WebSocket-Accept header',
  ],
])('a refused handshake counts with its status: %j', async (head, status, expected) => {
  const port = await raw((socket) => socket.once('data', () => socket.write(`${head}\r\n`)));
  const { steps, failure } = await iterate(planWith(`http://127.0.0.1:${port}`, inSocket('{ receive: {} }')));
  expect(failure).toBe(expected);
  expect([...steps[0]!.statuses]).toEqual([[status, 1]]);
  expect(steps[1]!.requests).toBe(0);
});

it('a step times out if no message meets its condition, or if the target reads nothing', { tags: 'long' }, async () => {
  const url = await serve((socket) => {
    socket.send('{}');
    socket.send('{}');
    socket.pause();
  });
  const silent = await iterate(
    planWith(url, inSocket('{ receive: {} }', "{ receive: { until: 'false' }, timeout: 50ms }")),
  );
  expect(silent.failure).toMatch(/^timeout_error/);
  expect(silent.steps[2]!.unanswered?.responseUs.count).toBe(1);
  const send = `{ send: { text: ${'x'.repeat(200_000)} }, repeat: { times: 1000 } }`;
  const plan = planWith(url, inSocket(send));
  Object.assign(plan.scenarios[0]!.steps[1]!, { timeoutMs: 50 });
  const deaf = await iterate(plan);
  expect(deaf.failure).toBe('timeout_error: the target has stopped reading messages');
  expect(deaf.steps[0]!.bytesSent).toBeLessThan(50e6);
});

it('a flood pushes out old messages, and the socket still gets its answer', async () => {
  const frames = Buffer.concat(Array.from({ length: 20_000 }, () => Buffer.from([0x81, 1, 0x78])));
  let onFlooded = (): void => undefined;
  const flooded = new Promise<void>((resolve) => (onFlooded = resolve));
  const server = createServer((_, response) => void flooded.then(() => response.end()));
  new WebSocketServer({ server }).on('connection', (socket, request) => {
    request.socket.write(frames);
    socket.once('pong', onFlooded).ping();
    echo(socket);
  });
  const steps = [
    '{ request: { method: GET, path: / } }',
    '{ send: { text: hi } }',
    `{ receive: { until: 'message.text == "hi"' } }`,
  ];
  const outcome = await iterate(planWith(`http://127.0.0.1:${await listen(server)}`, inSocket(...steps)));
  expect(outcome.failure).toBe('');
  expect(messages(outcome.steps[0]!)).toEqual([1, 20_001, 20_000 - 2_044]);
});

it('a flooded socket is not read until it has caught up, and other sockets do not wait for that', async () => {
  // On this clock, each turn uses up a slice of time.
  let nowMs = 0;
  const set = new SocketSet({ ...systemLoop, nowMs: () => nowMs++ });
  const open = (frames: number) => {
    const conversations = { open: new Set<OpenSocket>(), inboxTotals: { bytes: 0, inboxes: 0 }, keepsMessages: false };
    const connection = new PassThrough() as unknown as Socket;
    const measured = createMeasurements(planWith('http://shop.test', inSocket('{ receive: {} }'))).scenarios[0]!
      .steps[0]!;
    const [parts, context] = [
      { conversations, transcript: null },
      { measured, scope: null, messageWatcher: () => null },
    ] as [never, never];
    const socket = new OpenSocket(
      set,
      { connection, request: null!, server: null!, subprotocol: '', keepAlive: null, parts, context },
      0,
    );
    connection.emit('data', Buffer.alloc(3 * frames, Buffer.from([0x81, 1, 0x78])));
    return { socket, connection, received: () => extraCount(measured, 'messagesReceived') };
  };
  const [flooded, , quiet] = [open(20_000), open(20_000), open(1)];
  await setImmediate();
  expect([flooded.connection.isPaused(), flooded.received(), quiet.received()]).toEqual([true, 2_730, 1]);
  await once(flooded.connection, 'resume');
  expect(flooded.received()).toBe(20_000);
});

it('many full inboxes share the memory of the generator, and a small one loses nothing', () => {
  const totals = { bytes: 0, inboxes: 0 };
  const message = {
    data: Buffer.alloc(30_000),
    isBinary: true,
    atMs: 0,
    cause: { plannedMs: 0, sentAtMs: 0, readers: [] },
  };
  const inboxes = Array.from({ length: 500 }, () => new Inbox(totals));
  for (let round = 0; round < 40; round++) for (const inbox of inboxes) inbox.push(message);
  expect(totals.bytes).toBeLessThan(1.1 * inboxLimits.generatorBytes);
  const small = new Inbox(totals);
  expect([small.push(message), small.push(message), small.push(message)]).toEqual([0, 0, 0]);
  for (const inbox of [small, ...inboxes]) inbox.clear();
  expect(totals).toEqual({ bytes: 0, inboxes: 0 });
});

it('the end of a run fails a step that still waits, and closes its socket', async () => {
  let onMessage = (_socket: WebSocket): void => undefined;
  const arrived = new Promise<WebSocket>((resolve) => (onMessage = resolve));
  const url = await serve((socket) => socket.on('message', () => onMessage(socket)));
  const engine = await startEngine(planWith(url, inSocket('{ send: { text: hi } }', '{ receive: {} }')));
  const closed = once(await arrived, 'close');
  const { steps, cutShort } = await engine.end(5_000);
  const [opening, , receive] = steps;
  expect(cutShort).toBe(0);
  expect([...receive!.errors]).toEqual([['timeout_error', 1]]);
  expect(receive!.unanswered!.responseUs.sum).toBeGreaterThanOrEqual(5e6);
  expect(receive!.examples).toMatchObject([{ error: 'timeout_error', unanswered: true }]);
  expect(extraCounts(opening!, 'closeCodes')).toEqual([[1001, 1]]);
  expect((await closed)[0]).toBe(1001);
});

it('the end of a run only cuts short a user who reads a feed that is alive', async () => {
  const opened = Promise.withResolvers<WebSocket>();
  const url = await serve(opened.resolve);
  const engine = await startEngine(planWith(url, inSocket('{ receive: {}, repeat: { times: 9 } }')));
  const socket = await opened.promise;
  const { steps, cutShort } = await engine.end(20_000, async () => {
    await delay(5);
    socket.send('tick');
    socket.ping();
    await once(socket, 'pong');
  });
  expect([cutShort, steps[1]!.requests, steps[1]!.failed, steps[1]!.unanswered]).toEqual([1, 1, 0, null]);
  expect(exampleResult(steps[1]!.slowest[0]!, wordsOfKind('receive'))).toBe('received');
});

it('a socket goes through the proxy, and never to a metadata address', async () => {
  const { port } = new URL(await serve(echo));
  const tunnels: unknown[] = [];
  const proxy = createServer().on('connect', ({ url }: IncomingMessage, socket: Socket) => {
    tunnels.push(url);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    socket
      .on('error', () => undefined)
      .pipe(connect(Number(port), '127.0.0.1').on('error', () => undefined))
      .pipe(socket);
  });
  const steps = inSocket('{ send: { text: hi } }', '{ receive: {} }');
  const proxied = await iterate(
    planWith(`http://127.0.0.1:${port}`, steps, `proxy: 'http://127.0.0.1:${await listen(proxy)}'`),
  );
  expect([proxied.failure, tunnels]).toEqual(['', [`127.0.0.1:${port}`]]);
  const refused = await iterate(planWith('http://shop.test', steps), nearMetadata);
  expect(refused.failure).toMatch(/^connect_error: .*metadata address/);
});

it('websocket.yaml works with the sample shop', async () => {
  const server = createServer();
  serveLive(server);
  const text = example('websocket.yaml').replace('18080', String(await listen(server)));
  const { steps, failure, values } = await iterate(planOf(text.replace('thinkTime: 10s', '')));
  expect([failure, values, steps.map(({ requests }) => requests)]).toEqual([
    '',
    { product: 'p-7' },
    [1, 1, 1, 1, 3, 3],
  ]);
});
