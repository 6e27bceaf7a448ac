import { createServer } from 'node:http';
import { createServer as createHttp2 } from 'node:http2';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import protobuf from 'protobufjs';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import { limitBlocking, whyEvaluationFailed, withWorkLimit } from '../../../../../node/src/lib/work-limit.ts';
import { countDecoding, decodeMessage } from '../../../../../node/src/load/generator/protocols/grpc/decode.ts';
import { frameOf } from '../../../../../node/src/load/generator/protocols/grpc/framing.ts';
import { RequestTemplate } from '../../../../../node/src/load/generator/protocols/request/request-template.ts';
import { Variables } from '../../../../../node/src/load/generator/scenario/values/variables.ts';
import { encodeMessage } from '../../../../../node/src/load/syntax/protobuf/json-mapping.ts';
import { closeAll, listen } from '../a-client.ts';
import { iterate, planWith } from './run-steps.ts';

afterEach(closeAll);

const get = (keys = ''): string => `- { request: { method: GET, path: / }, ${keys} }`;

async function serve(body: string | Buffer, headers = {}): Promise<string> {
  return `http://127.0.0.1:${await listen(createServer((_, response) => response.writeHead(200, headers).end(body)))}`;
}

/** Lets a second pass between two looks at the clock by the limits on work, as on a very slow machine. */
function slowDown(): void {
  onTestFinished(limitBlocking());
  const now = performance.now.bind(performance);
  let shiftMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => {
    const isLimit = /checkWork|onMessage/.test(
      new Error('stack').stack!.split('\n').find((line) => line.includes('/node/src/')) ?? '',
    );
    return now() + (isLimit ? (shiftMs += 1_000) : 0);
  });
  onTestFinished(() => clock.mockRestore());
}

it('an evaluation that throws fails only its step, and the next step has a budget of its own', async () => {
  const url = await serve(`[${'[0],'.repeat(3_000)}[0]]`);
  const all = (path: string): string =>
    `extract: [{ type: jsonPath, name: x, pick: first, keep: true, jsonPath: '${path}' }]`;
  const plan = planWith(url, `${get(`onFailure: continue, ${all('$[?$..a]')}`)}\n${get(all('$..[0]'))}`);
  slowDown();
  const { steps, failure } = await iterate(plan);
  expect([failure, ...steps.map(({ requests, failed }) => `${failed} of ${requests}`)]).toEqual([
    '',
    '1 of 1',
    '0 of 1',
  ]);
  expect([...steps[0]!.errorReasons].join()).toBe(
    'assertion_failed,the response cannot be checked: large values or a busy machine have blocked the generator for 8 seconds',
  );
});

it.each([
  [get(), RequestTemplate.prototype, 'render', 'the step cannot be sent'],
  [`- set: { a: 1 }\n${get()}`, Variables.prototype, 'assign', 'set'],
])('an unforeseen error fails %s without quoting the error', async (steps, prototype, method, prefix) => {
  const plan = planWith(await serve(''), steps);
  const broken = vi.spyOn(prototype as unknown as Record<string, () => void>, method).mockImplementation(() => {
    throw new TypeError('with a secret');
  });
  onTestFinished(() => broken.mockRestore());
  expect((await iterate(plan)).failure).toBe(`template_error: ${prefix}: tutti cannot process a value (TypeError)`);
});

it('slow actions in a row let the generator do its other work in between', async () => {
  const plan = planWith(await serve(''), `- set: { a: 1 }\n- set: { b: 1 }\n${get()}`);
  const now = performance.now.bind(performance);
  const events: string[] = [];
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + events.length * 1_000);
  const slowSet = vi.spyOn(Variables.prototype, 'assign').mockImplementation((name) => {
    events.push(name);
    queueMicrotask(() => events.push('other work'));
  });
  onTestFinished(() => [clock, slowSet].forEach((spy) => spy.mockRestore()));
  await iterate(plan);
  expect(events).toEqual(['a', 'other work', 'b', 'other work']);
});

it('a stream whose first bytes expand to millions of events fails its step', async () => {
  const url = await serve(gzipSync(gzipSync('1\n'.repeat(4_000_000))), { 'content-encoding': 'gzip, gzip' });
  const plan = planWith(url, get('stream: { format: lines }'));
  slowDown();
  expect((await iterate(plan)).failure).toMatch(
    /^protocol_error: large values or a busy machine have blocked the generator/,
  );
});

it('a slow condition gives up on a burst of WebSocket messages', async () => {
  const server = createServer();
  const burst = Buffer.concat(Array.from({ length: 100 }, () => Buffer.from([0x81, 1, 0x78])));
  new WebSocketServer({ server }).on('connection', (socket, request) =>
    socket.on('error', () => undefined).on('message', () => request.socket.write(burst)),
  );
  const steps = `- { websocket: { path: / }, steps: [{ send: { text: go } }, { receive: { until: 'message.text == "y"' } }] }`;
  const plan = planWith(`http://127.0.0.1:${await listen(server)}`, steps);
  slowDown();
  expect((await iterate(plan)).failure).toBe(
    'assertion_failed: "until" takes more than 4 s on so many messages; simplify it',
  );
});

const fields = Array.from({ length: 500 }, (_, at) => `string f${at} = ${at + 3};`).join(' ');
const proto = `syntax = "proto3"; message M { repeated M items = 1; repeated int32 numbers = 2; ${fields} }
service S { rpc Get(M) returns (M); }`;
const emptyItems = (count: number): Buffer => Buffer.alloc(2 * count, Buffer.from([0x0a, 0]));

it('a small gRPC message whose JSON would have 50 million fields fails its assertion', async () => {
  const server = createHttp2().on('stream', (stream) => {
    stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).end(frameOf(emptyItems(100_000)));
  });
  const step = `- { grpc: { proto: m.proto, method: S/Get }, assertions: [{ type: jsonPath, path: $.f1 }] }`;
  const plan = planWith(`http://127.0.0.1:${await listen(server)}`, step, '', { 'm.proto': btoa(proto) });
  const { steps } = await iterate(plan);
  expect(steps[0]!.failedAssertions.get(0)?.example).toMatch(/a gRPC message takes too much work/);
});

it('the content of an Any counts as work too', () => {
  const { root } = protobuf.parse(proto);
  root.addJSON(protobuf.common.get('google/protobuf/any.proto')!.nested!);
  countDecoding(root.resolveAll());
  const any = root.lookupType('google.protobuf.Any');
  const bytes = any.encode({ type_url: 'a/M', value: emptyItems(1_000) }).finish();
  expect(() => withWorkLimit(decodeMessage(any, bytes), 1_000_000)).toThrow('too much work');
});

it('gRPC messages of any size and depth are converted, or fail in a foreseen way', () => {
  const { root } = protobuf.parse(proto);
  countDecoding(root.resolveAll());
  const type = root.lookupType('M');
  const outcomes = new Set<string>();
  const size = fc.constantFrom(0, 20, 100_000);
  fc.assert(
    fc.property(size, size, size, (items, numbers, depth) => {
      let json: object = { items: Array<object>(items).fill({}), numbers: Array<number>(numbers).fill(1) };
      for (let left = depth; left > 0; left--) json = { items: [json] };
      for (const convert of [() => encodeMessage(type, json), () => decodeMessage(type, emptyItems(items))()]) {
        try {
          withWorkLimit<unknown>(convert, 1_000_000);
          outcomes.add('done');
        } catch (error) {
          outcomes.add(whyEvaluationFailed(error).replace(/ on a value.*|^a value is nested.*/, '') || 'deep');
        }
      }
    }),
    { seed: 45, numRuns: 20 },
  );
  outcomes.delete('deep');
  expect([...outcomes].toSorted()).toEqual(['a gRPC message takes too much work', 'done']);
});
