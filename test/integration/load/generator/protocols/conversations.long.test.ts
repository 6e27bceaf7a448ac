import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { Server, ServerCredentials, loadPackageDefinition, status, type ServerDuplexStream } from '@grpc/grpc-js';
import { fromJSON } from '@grpc/proto-loader';
import protobuf from 'protobufjs';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocketServer, type WebSocket } from 'ws';
import { extraCount, extraTimes } from '../../../../../node/src/load/measure/extras.ts';
import type { StepMeasurements } from '../../../../../node/src/load/measure/measurements.ts';
import { closeAll, listen } from '../a-client.ts';
import { waitFor } from '../../../../../scripts/lib/wait-for.ts';
import { iterate, planWith, startEngine } from './run-steps.ts';

afterEach(closeAll);

type OnRequest = (request: IncomingMessage, response: ServerResponse) => unknown;

async function serve(onSocket: (socket: WebSocket) => unknown, onRequest: OnRequest = (_, response) => response.end()) {
  const server = createServer((request, response) => void onRequest(request, response));
  new WebSocketServer({ server }).on('connection', (socket) => void onSocket(socket.on('error', () => undefined)));
  return `http://127.0.0.1:${await listen(server)}`;
}

const textOf = (data: unknown): string => (data as Buffer).toString();
const earlyEnds = (step: StepMeasurements): number[] => [
  extraCount(step, 'endedEarly'),
  extraCount(step, 'failedByClose'),
];
const post = 'request: { method: POST, path: /post }';

describe('a socket', () => {
  it('replies and sends heartbeats while its user waits, and no receive gets what was replied to', async () => {
    const got: string[] = [];
    const url = await serve((socket) => {
      socket.send('2');
      socket.on('message', (data) => {
        got.push(textOf(data));
        if (got.includes('3') && got.filter((each) => each !== '3').length === 3) socket.send('done');
      });
    });
    const keys = `reply: [{ when: 'message.json.a == 1', text: never }, { when: 'message.text == "2"', text: '3' }],
    heartbeat: { every: 10ms, json: { user: '\${user}' } }`;
    const steps = `steps: [{ receive: {}, assertions: [{ type: bodyContains, text: done }] }]`;
    const outcome = await iterate(planWith(url, `- websocket: { path: /, ${keys} }\n  ${steps}`));
    expect(outcome.failure).toBe('');
    expect(new Set(got)).toEqual(new Set(['3', '{"user":"0"}']));
    expect(outcome.steps.map(({ requests }) => requests)).toEqual([1, 1]);
    expect(extraCount(outcome.steps[0]!, 'messagesSent')).toBeGreaterThanOrEqual(4);
  });

  it('fails if a heartbeat cannot be built', async () => {
    const steps = "- { websocket: { path: /, heartbeat: { every: 10ms, text: '${1 / user}' } }, steps: [receive: {}] }";
    const { failure } = await iterate(planWith(await serve(() => undefined), steps));
    expect(failure).toMatch(/^template_error: heartbeat: .*division by zero/);
  });

  // The POST returns only when the socket has closed, so the close always falls before the end of the think time.
  it.each([
    [undefined, '', ', thinkTime: 1ms', [1, 1]],
    [undefined, '', '', [0, 0]],
    [undefined, 'onClose: allow', ', thinkTime: 1ms', [1, 0]],
    [1000, '', ', thinkTime: 1ms', [1, 0]],
    [4000, 'onClose: fail', ', thinkTime: 1ms', [1, 1]],
    [4000, '', ', repeat: { times: 3 }', [1, 0]],
    [1000, '', ', repeat: { times: 3 }', [0, 0]],
    [4999, 'subprotocols: [graphql-transport-ws]', '', [1, 1]],
    [4500, 'subprotocols: [graphql-transport-ws], onClose: allow', '', [1, 0]],
    [1000, 'subprotocols: [graphql-transport-ws]', '', [0, 0]],
    // The server chooses the first subprotocol, which may be any token.
    [4500, 'subprotocols: ["a!#$%&\'*+-.^_`|~", graphql-transport-ws]', ', thinkTime: 1ms', [1, 0]],
    [1011, '', '', [1, 1]],
    [1011, 'onClose: allow', '', [1, 0]],
  ])('that the target closes with %s is judged by "%s" and the last step "%s"', async (code, key, last, counts) => {
    let open!: WebSocket;
    const url = await serve(
      (socket) => (open = socket),
      (_, response) =>
        open.readyState === open.CLOSED ? response.end() : open.on('close', () => response.end()).close(code),
    );
    const { failure, steps } = await iterate(
      planWith(url, `- { websocket: { path: /, ${key} }, steps: [{ ${post}${last} }] }`),
    );
    expect(earlyEnds(steps[0]!)).toEqual(counts);
    expect(failure).toMatch(
      counts[1] ? `reset_error: the target closed the WebSocket with code ${code ?? 1005}` : /^$/,
    );
  });

  it.each([
    [4400, 'subprotocols: [graphql-transport-ws]', 1],
    [4400, 'subprotocols: [graphql-transport-ws], onClose: allow', 0],
    [1011, 'onClose: fail', 1],
    [1000, 'onClose: fail', 0],
    [null, 'onClose: fail', 0],
  ])('whose last message the target answers with close code %s is judged by "%s"', async (code, key, failed) => {
    const url = await serve((socket) =>
      socket.on('message', () => (code === null ? socket.terminate() : socket.close(code))),
    );
    const { failure, steps } = await iterate(
      planWith(url, `- { websocket: { path: /, ${key} }, steps: [send: { text: a }] }\n- ${post}`),
    );
    expect(failure).toMatch(failed ? `closed the WebSocket with code ${code}` : /^$/);
    expect([...earlyEnds(steps[0]!), steps[2]!.requests]).toEqual([failed, failed, 1 - failed]);
  });

  it('inside another one has its own messages', async () => {
    let sockets = 0;
    const url = await serve((socket) => {
      const name = `socket ${++sockets}`;
      socket.on('message', () => socket.send(name));
    });
    const ask = (name: string): string =>
      `{ send: { text: a } }, { receive: {}, extract: [{ type: regex, name: ${name}, regex: .+ }] }`;
    const { values } = await iterate(
      planWith(
        url,
        `- { websocket: { path: / }, steps: [{ websocket: { path: / }, steps: [${ask('inner')}] }, ${ask('outer')}] }`,
      ),
    );
    expect(values).toMatchObject({ outer: 'socket 1', inner: 'socket 2' });
  });
});

describe('a message is timed', () => {
  /** The target pushes after each POST and after the message "now". Returns the times of the rows, in microseconds. */
  async function timesOf(...steps: string[]): Promise<number[]> {
    let open!: WebSocket;
    const url = await serve(
      (socket) => (open = socket).on('message', (data) => textOf(data) === 'now' && socket.send('push')),
      (_, response) => open.send('push', () => response.end()),
    );
    const outcome = await iterate(planWith(url, `- { websocket: { path: / }, steps: [${steps.join(', ')}] }`));
    expect(outcome.failure).toBe('');
    return outcome.steps.map(({ responseUs }) => responseUs.max);
  }
  const subscribe = '{ name: subscribe, send: { text: a }, thinkTime: 300ms }';

  it('from a request after a think time, and with `since` from the step that it names', async () => {
    const [byDefault, since] = (
      await timesOf(subscribe, `{ ${post} }`, '{ receive: {} }', `{ ${post} }`, '{ receive: { since: subscribe } }')
    ).filter((_, row) => row === 3 || row === 5);
    // Both messages arrive after the same request began, and the second is the later one.
    expect(since! - byDefault!).toBeGreaterThan(290_000);
  });

  it('from the step of `since`, even if another message was sent in between', async () => {
    const times = await timesOf(subscribe, '{ send: { text: now } }', '{ receive: { since: subscribe } }');
    expect(times[3]).toBeGreaterThan(290_000);
  });
});

describe.each(['1.1', '2'])('a stream over HTTP/%s', (version) => {
  async function serveEvents(onRequest: (path: string, stream: ServerResponse) => unknown = () => undefined) {
    let stream!: ServerResponse;
    const closed = Promise.withResolvers<null>();
    const handle: OnRequest = ({ url }, response) => {
      if (url === '/events') {
        (stream = response)
          .on('close', closed.resolve)
          .writeHead(200, { 'content-type': 'text/event-stream', 'set-cookie': 'a=1' });
        if (version === '1.1') response.flushHeaders();
      } else void Promise.resolve(onRequest(url!, stream)).then(() => response.end());
    };
    const server = version === '2' ? createHttp2Server(handle as never) : createServer(handle);
    const url = `http://127.0.0.1:${await listen(server)}`;
    const planOf = (steps: string, keys = '') =>
      planWith(
        url,
        `- { request: { method: GET, path: /events }, stream: { format: sse }, ${keys} steps: [${steps}] }`,
        `httpVersion: '${version}'`,
      );
    return { planOf, closed: closed.promise };
  }

  it('stays open beyond its timeout while its steps send requests and receive events', async () => {
    const site = await serveEvents((path, stream) =>
      stream.write(`data: other\n\nevent: done\nid: 7\ndata: {"for":"${path}"}\n\n`),
    );
    const receive = `receive: { until: 'event.type == "done"' }, extract: [{ type: jsonPath, name: for, jsonPath: $.for }],
    assertions: [{ type: expression, expect: 'event.id == "7"' }]`;
    const { failure, values, steps } = await iterate(
      site.planOf(`{ set: { a: 1 }, thinkTime: 2100ms }, { ${post} }, { ${receive} }`, 'timeout: 2s,'),
    );
    expect([failure, values['for']]).toEqual(['', '/post']);
    expect([...steps[0]!.statuses]).toEqual([[200, 1]]);
    expect([extraCount(steps[0]!, 'events'), ...earlyEnds(steps[0]!)]).toEqual([2, 0, 0]);
    await site.closed;
  });

  it('fails the step that waits if the target ends it, and its own step if it breaks off', async () => {
    const ending = await serveEvents((_, stream) => stream.end());
    const ended = await iterate(ending.planOf(`{ ${post} }, { receive: {} }`));
    expect([ended.failure, earlyEnds(ended.steps[0]!)]).toEqual(['reset_error: the target ended the stream', [1, 0]]);
    const breaking = await serveEvents(
      (path, stream) => path === '/post' && once(stream.destroy(new Error('gone')), 'close').catch(() => undefined),
    );
    const broken = await iterate(breaking.planOf(`{ ${post} }, { request: { method: GET, path: /later } }`));
    expect(broken.failure).toMatch(/^reset_error: the stream broke off/);
    expect(earlyEnds(broken.steps[0]!)).toEqual([1, 1]);
  });

  it('is closed by the end of the run', async () => {
    const posted = Promise.withResolvers<null>();
    const site = await serveEvents(() => posted.resolve(null));
    const run = await startEngine(site.planOf(`{ ${post}, thinkTime: 1h }`));
    await posted.promise;
    const [stream] = (await run.end(30_000)).steps;
    expect([stream!.requests, stream!.failed, ...earlyEnds(stream!)]).toEqual([1, 0, 0, 0]);
    await site.closed;
  });
});

it('`where` chooses the events that are timed, and `until` sees all', async () => {
  const events = (...data: string[]) =>
    serve(
      () => undefined,
      (_, response) =>
        response
          .writeHead(200, { 'content-type': 'text/event-stream' })
          .end(data.map((each) => `data: ${each}\n\n`).join('')),
    );
  const step = `- { request: { method: GET, path: / }, stream: { format: sse, where: 'event.json.word != ""', until: 'event.data == "end"' } }`;
  const countsOf = async (url: string): Promise<unknown[]> => {
    const { steps, failure } = await iterate(planWith(url, step));
    const times = (['firstEvent', 'eventGap', 'noFirstEvent'] as const).map(
      (name) => extraTimes(steps[0]!, name).count,
    );
    return [failure, extraCount(steps[0]!, 'events'), ...times];
  };
  expect(await countsOf(await events('{"word":""}', '{"word":"a"}', '{}', '{"word":"b"}', 'end'))).toEqual([
    '',
    5,
    1,
    1,
    0,
  ]);
  expect(await countsOf(await events('{"word":""}', 'end'))).toEqual(['', 2, 0, 0, 1]);
});

describe('a call of @grpc/grpc-js', () => {
  const proto = `syntax = "proto3";
message Line { string text = 1; int32 count = 2; }
service Room {
  rpc Chat(stream Line) returns (stream Line);
  rpc Count(stream Line) returns (Line);
  rpc Follow(Line) returns (stream Line);
}`;
  type Line = { text: string };
  type Chat = ServerDuplexStream<Line, Line>;

  async function serve(method: string, steps: string, stepKeys = '', keys = '') {
    const got: string[] = [];
    const { Room } = loadPackageDefinition(fromJSON(protobuf.parse(proto).root.toJSON()));
    const server = new Server();
    server.addService((Room as unknown as { service: never }).service, {
      Chat(chat: Chat) {
        chat.on('end', () => got.includes('stay') || chat.end());
        chat.on('data', ({ text }: Line) => {
          got.push(text);
          if (text === 'deny') chat.emit('error', { code: status.PERMISSION_DENIED, details: 'not a member' });
          else if (text === 'later') setTimeout(() => chat.emit('error', { code: status.UNAVAILABLE }), 100);
          else if (text === 'flood') for (let at = 0; at <= 3_000; at++) chat.write({ text: String(at) });
          else if (text === 'large') for (const each of ['a'.repeat(11 * 2 ** 20), 'small']) chat.write({ text: each });
          else chat.write({ text: text.toUpperCase() });
        });
      },
      Count(lines: Chat, respond: (error: null, line: object) => void) {
        lines.on('data', ({ text }: Line) => got.push(text)).on('end', () => respond(null, { count: got.length }));
      },
      Follow: (feed: Chat & { request: Line }) =>
        feed.request.text === 'deny'
          ? feed.emit('error', { code: status.NOT_FOUND, details: 'no such room' })
          : ['1', '2'].forEach((each) => feed.write({ text: feed.request.text + each })),
    } as never);
    onTestFinished(() => server.forceShutdown());
    const port = await new Promise((resolve) =>
      server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, bound) => resolve(bound)),
    );
    const step = `- { grpc: { proto: room.proto, method: Room/${method}, ${keys} }, ${stepKeys} steps: [${steps}] }`;
    return { got, plan: planWith(`http://127.0.0.1:${String(port)}`, step, '', { 'room.proto': btoa(proto) }) };
  }

  async function call(...given: Parameters<typeof serve>) {
    const { got, plan } = await serve(...given);
    const outcome = await iterate(plan);
    return {
      ...outcome,
      got,
      statuses: [...outcome.steps[0]!.statuses],
      requests: outcome.steps.map(({ requests }) => requests),
    };
  }
  const say = (text: string): string => `{ send: { json: { text: ${text} } } }`;
  const hear = (text: string): string =>
    `{ receive: {}, assertions: [{ type: expression, expect: 'message.json.text == "${text}"' }] }`;

  it('in which both sides stream delivers its last message, and is counted once with its status', async () => {
    const outcome = await call('Chat', [say('one'), hear('ONE'), say('two')].join());
    expect(outcome).toMatchObject({ failure: '', got: ['one', 'two'], statuses: [['OK', 1]], requests: [1, 1, 1, 1] });
    expect(earlyEnds(outcome.steps[0]!)).toEqual([0, 0]);
  });

  it('fails with the status of the server, in the step that waits or else in its own', async () => {
    const waiting = await call('Chat', [say('deny'), hear('never')].join());
    expect(waiting.failure).toBe('client_error: the target ended the call with PERMISSION_DENIED: not a member');
    expect(waiting).toMatchObject({ statuses: [['PERMISSION_DENIED', 1]], requests: [1, 1, 1] });
    expect(await call('Follow', hear('never'), '', 'message: { text: deny }')).toMatchObject({
      failure: 'client_error: the target ended the call with NOT_FOUND: no such room',
      statuses: [['NOT_FOUND', 1]],
      requests: [1, 1],
    });
    expect(await call('Chat', say('deny'))).toMatchObject({
      failure: 'client_error',
      statuses: [['PERMISSION_DENIED', 1]],
    });
  });

  it('that the server ends in a think time is timed from the last message, not from the end of that time', async () => {
    const sent = `{ send: { json: { text: later } }, thinkTime: 1500ms }`;
    const { steps, failure } = await call('Chat', sent);
    expect([failure, steps[0]!.responseUs.max > 90_000]).toEqual(['server_error', true]);
  });

  it('is counted without a status if an inner step fails', async () => {
    const outcome = await call('Chat', [say('one'), hear('other')].join());
    expect(outcome).toMatchObject({ failure: 'assertion_failed', statuses: [], requests: [1, 1, 1] });
  });

  it('is counted, and has its row of samples, if the end of the run cuts it off', async () => {
    const { got, plan } = await serve('Chat', '{ send: { json: { text: one } }, thinkTime: 1h }');
    const run = await startEngine(plan);
    await waitFor('the message', 120_000, () => got.length > 0);
    expect((await run.end(30_000)).steps.map(({ requests }) => requests)).toEqual([1, 1]);
  });

  it('times the response to each message as a first event, so that no gap holds a think time', async () => {
    const { steps } = await call('Chat', [say('a'), hear('A'), '{ thinkTime: 1ms }', say('b'), hear('B')].join());
    expect([extraTimes(steps[0]!, 'firstEvent').count, extraTimes(steps[0]!, 'eventGap').count]).toEqual([2, 0]);
  });

  it('does not take a message that it cannot read for an empty one', async () => {
    const notEmpty = '{ receive: {}, assertions: [{ type: bodyContains, text: a, not: true }] }';
    const { steps } = await call('Chat', [say('large'), notEmpty].join());
    expect(steps[2]!.failedAssertions.get(0)?.example).toMatch(/10 MiB/);
    const skipping = `{ receive: { until: 'message.text != "b"' }, assertions: [{ type: bodyContains, text: small }] }`;
    expect((await call('Chat', [say('large'), skipping].join())).failure).toBe('');
  });

  it('counts the messages that it drops unread', async () => {
    // The last part of the call waits for all messages, and no step reads them any more.
    const checks = 'assertions: [{ type: statusCode, expected: OK }],';
    const { steps } = await call('Chat', [say('flood'), hear('0')].join(), checks);
    expect(extraCount(steps[0]!, 'events')).toBe(3_001);
    expect(extraCount(steps[0]!, 'eventsDropped')).toBeGreaterThan(900);
  });

  it('that the server never ends fails only if it has something to check', async () => {
    const checks = 'timeout: 1s, assertions: [{ type: statusCode, expected: OK }],';
    const [unchecked, checked] = await Promise.all([call('Chat', say('stay')), call('Chat', say('stay'), checks)]);
    expect(unchecked).toMatchObject({ failure: '', statuses: [] });
    expect(checked.failure).toMatch(/^timeout_error/);
  });

  it('in which only the client streams has its response checked after its steps', async () => {
    const checks = `extract: [{ type: jsonPath, name: count, jsonPath: $.count }], assertions: [{ type: statusCode, expected: OK }],`;
    expect(await call('Count', `{ repeat: { times: 3 }, steps: [${say('a')}] }`, checks)).toMatchObject({
      failure: '',
      values: { count: '3' },
      requests: [1, 3],
    });
    const wrong = await call('Count', say('a'), 'assertions: [{ type: jsonPath, path: $.count, expected: 2 }],');
    expect([wrong.failure, wrong.steps[0]!.failed, wrong.steps[0]!.notBuilt]).toEqual(['assertion_failed', 1, 0]);
  });

  it('in which only the server streams has no status while it is open', async () => {
    const outcome = await call('Follow', [hear('a1'), hear('a2')].join(), '', 'message: { text: a }');
    expect(outcome).toMatchObject({ failure: '', statuses: [], requests: [1, 1, 1] });
  });
});
