import { readFileSync } from 'node:fs';
import { constants, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { deflateSync, gzipSync } from 'node:zlib';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { serveCatalog } from '../../../../../examples/shop/grpc.ts';
import { frameOf, FrameSplitter } from '../../../../../node/src/load/generator/protocols/grpc/framing.ts';
import { extraCount, extraTimes } from '../../../../../node/src/load/measure/extras.ts';
import { createSample } from '../../../../../node/src/load/judge/thresholds/sample.ts';
import { measure } from '../../../../../node/src/load/judge/thresholds/measure.ts';
import { createMeasurements } from '../../../../../node/src/load/measure/merge.ts';
import type { Threshold } from '../../../../../node/src/load/plan/thresholds.ts';
import { example, planOf } from '../../../../unit/load/plan/a-plan.ts';
import { closeAll, listen } from '../a-client.ts';
import { iterate, nearMetadata, planWith, startEngine } from './run-steps.ts';

afterEach(closeAll);

const files = { 'data/catalog.proto': readFileSync('examples/data/catalog.proto', 'base64') };
const call = (method: string, keys = '', stepKeys = ''): string =>
  `- { grpc: { proto: data/catalog.proto, method: shop.Catalog/${method}, ${keys} }, ${stepKeys} }`;

const frame = (bytes: Buffer, flag = 0): Buffer => frameOf(bytes).fill(flag, 0, 1);
/** A Product with only an id. */
const productBytes = (id: string): Buffer => Buffer.concat([Buffer.from([0x0a, id.length]), Buffer.from(id)]);
const product = (id: string): Buffer => frame(productBytes(id));
const grpcHead = { ':status': 200, 'content-type': 'application/grpc' };

type Respond = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => unknown;

async function serve(respond: Respond): Promise<string> {
  const server = createServer().on(
    'stream',
    (stream, headers) =>
      void respond(
        stream.on('error', () => undefined),
        headers,
      ),
  );
  return `http://127.0.0.1:${await listen(server)}`;
}

const answer =
  (body: readonly Buffer[], trailers: Record<string, string> = { 'grpc-status': '0' }, head = {}): Respond =>
  (stream) => {
    stream.respond({ ...grpcHead, ...head }, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers(trailers)).end(Buffer.concat(body));
  };
const compressed = (encoding: string, bytes: Buffer): Respond =>
  answer([frame(bytes, 1)], undefined, { 'grpc-encoding': encoding });
const only =
  (head: object): Respond =>
  (stream) =>
    stream.respond({ ...head }, { endStream: true });

it('grpc.yaml works with the sample shop, which uses @grpc/grpc-js', async () => {
  const { server, port } = await serveCatalog('127.0.0.1:0');
  onTestFinished(() => server.forceShutdown());
  const { steps, failure, values } = await iterate(
    planOf(example('grpc.yaml').replace('18081 #', `${port} #`).replace('timeout: 2s', 'timeout: 10m'), files),
  );
  expect([failure, values]).toEqual(['', { product: 'p-18' }]);
  expect(steps.map(({ statuses }) => [...statuses].join())).toEqual(['OK,1', 'OK,1', 'NOT_FOUND,1']);
  const times = (['firstEvent', 'eventGap'] as const).map((name) => extraTimes(steps[0]!, name).count);
  expect([extraCount(steps[0]!, 'events'), ...times, extraCount(steps[1]!, 'events')]).toEqual([10, 1, 9, 0]);
});

it('a call has its message, metadata, credentials and deadline, and reads trailers', async () => {
  let seen: object = {};
  const url = await serve(async (stream, headers) => {
    seen = { ...headers, body: (await buffer(stream)).toString('hex') };
    answer(
      [frame(gzipSync(productBytes('p')), 1)],
      { 'grpc-status': '0', 'x-cost': '3' },
      { 'grpc-encoding': 'gzip' },
    )(stream, headers);
  });
  const extract = 'extract: [{ type: header, name: cost, header: x-cost }, { type: regex, name: body, regex: ".+" }]';
  const step = call(
    'Get',
    'message: { productId: "${user}" }, metadata: { x-tenant: north }',
    `timeout: 5m, ${extract}`,
  );
  const { values } = await iterate(planWith(`${url}/api`, step, 'auth: { type: bearer, token: abc }', files));
  expect(values).toEqual({ cost: '3', body: '{"id":"p","name":"","priceCents":"0"}' });
  expect(seen).toMatchObject({
    ':path': '/shop.Catalog/Get',
    'content-type': 'application/grpc',
    te: 'trailers',
    'grpc-timeout': '300000m',
    'grpc-accept-encoding': 'identity,gzip,deflate',
    'x-tenant': 'north',
    authorization: 'Bearer abc',
    body: product('0').toString('hex'),
  });
});

it.each<[string, string, Respond]>([
  ['client_error', 'PERMISSION_DENIED', only({ ...grpcHead, 'grpc-status': '7' })],
  ['timeout_error', 'DEADLINE_EXCEEDED', only({ ...grpcHead, 'grpc-status': '4' })],
  ['server_error', 'DATA_LOSS', answer([product('p')], { 'grpc-status': '15' })],
  [
    'server_error: the target sent the status 200, which gRPC does not define',
    'UNKNOWN',
    answer([], { 'grpc-status': '200' }),
  ],
  [
    'server_error: the target responded with HTTP status 502 and no gRPC status',
    'UNAVAILABLE',
    only({ ':status': 502 }),
  ],
  [
    'client_error: Identity-Aware Proxy (IAP) wants a sign-in; use google auth with selfSigned, and check its header',
    'UNAUTHENTICATED',
    only({ ':status': 302, 'x-goog-iap-generated-response': 'true' }),
  ],
  [
    'protocol_error: the response is not gRPC; check the URL',
    'UNKNOWN',
    answer([Buffer.from('<html>')], {}, { 'content-type': 'text/html' }),
  ],
  ['protocol_error: the response has no gRPC status', 'UNKNOWN', answer([product('p')], {})],
  ['protocol_error: the response has no message', 'INTERNAL', answer([])],
  ['protocol_error: the response has more than one message', 'INTERNAL', answer([product('p'), product('q')])],
  ['protocol_error: the response ends in the middle of a message', 'INTERNAL', answer([product('p').subarray(0, 6)])],
  [
    'protocol_error: the target sent a message that is not a shop.Product; check the .proto file',
    'INTERNAL',
    answer([frame(Buffer.from([0x0a, 9]))]),
  ],
  ['protocol_error: the response ends in the middle of a message', 'INTERNAL', answer([Buffer.from([0, 1, 0, 0, 0])])],
  [
    'protocol_error: the target compressed a message, but not with gzip or deflate',
    'INTERNAL',
    compressed('snappy', productBytes('p')),
  ],
  [
    'protocol_error: the target sent a message with broken deflate',
    'INTERNAL',
    compressed('deflate', productBytes('p')),
  ],
  ['reset_error: the target reset the stream (INTERNAL_ERROR)', 'INTERNAL', (stream) => stream.close(2)],
])('a call fails with %s (%s)', async (expected, status, respond) => {
  const { steps, failure } = await iterate(planWith(await serve(respond), call('Get'), '', files));
  expect([failure, [...steps[0]!.statuses.keys()].join()]).toEqual([expected, status]);
});

it('until leaves an endless stream, and fails one that ends too soon', async () => {
  const step = call(
    'Search',
    `until: 'message.json.id == "b"'`,
    'extract: [{ type: jsonPath, name: id, jsonPath: $.id }], assertions: [{ type: statusCode, expected: OK }]',
  );
  const endless = await serve((stream) => {
    stream.respond(grpcHead);
    stream.write(Buffer.concat(['a', 'b', 'c'].map(product)));
  });
  const left = await iterate(planWith(endless, step, '', files));
  expect([left.failure, left.values, extraCount(left.steps[0]!, 'events')]).toEqual(['', { id: 'b' }, 2]);
  // The target has sent no status, but a threshold on the status OK still sees the call.
  expect([left.steps[0]!.statuses.size, left.steps[0]!.answers.lowestKind]).toEqual([0, 0]);
  const plan = planWith(endless, step, '', files);
  const [sample, all] = [createSample(), createMeasurements(plan)];
  Object.assign(all.scenarios[0]!.steps, left.steps);
  const threshold: object = { metric: 'requests', statistic: 'share', status: 0 };
  measure(sample, threshold as Threshold, plan, all);
  expect([sample.matching, sample.all]).toEqual([1, 1]);
  const short = await iterate(planWith(await serve(answer([product('a')])), step, '', files));
  expect(short.failure).toBe('assertion_failed: the stream ended before a message met "until"');
});

it('deflate is inflated', async () => {
  const url = await serve(compressed('deflate', deflateSync(productBytes('p'))));
  const step = call('Get', '', 'extract: [{ type: jsonPath, name: id, jsonPath: $.id }]');
  expect((await iterate(planWith(url, step, '', files))).values).toEqual({ id: 'p' });
});

const large = Buffer.alloc(11 * 1024 ** 2, productBytes('pp'));

it.each([
  ['plain', answer([frame(large)])],
  ['compressed', compressed('gzip', gzipSync(large))],
])('a large %s message fails only what looks into it', async (_, respond) => {
  const assertions = `assertions: [{ type: expression, expect: '!response.body.contains("p")' }]`;
  const plan = planWith(await serve(respond), `${call('Get')}\n${call('Get', '', assertions)}`, '', files);
  const { steps } = await iterate(plan);
  expect(steps.map(({ failed, statuses }) => `${failed} ${[...statuses].join()}`)).toEqual(['0 OK,1', '1 OK,1']);
  expect(steps[1]!.failedAssertions.get(0)?.example).toContain('a message of more than 10 MiB');
});

it('until skips a large message, and says so if no other message meets it', async () => {
  const url = await serve(answer([product('a'), frame(large), product('b')]));
  const until = (condition: string) => iterate(planWith(url, call('Search', `until: '${condition}'`), '', files));
  const met = await until('message.json.id == "b"');
  expect([met.failure, extraCount(met.steps[0]!, 'events')]).toEqual(['', 3]);
  expect((await until('message.text == ""')).failure).toContain('it skipped a message of more than 10 MiB');
});

it('messages may be split anywhere', () => {
  const body = Buffer.concat([product('a'), frame(Buffer.alloc(0)), product('bc')]);
  for (let size = 1; size <= body.length; size++) {
    const [splitter, messages] = [new FrameSplitter(), [] as string[]];
    for (let at = 0; at < body.length; at += size) {
      splitter.push(body.subarray(at, at + size));
      for (let next = splitter.next(); next !== null; next = splitter.next())
        messages.push(next.bytes!.toString('hex'));
    }
    expect([messages, splitter.hasRest]).toEqual([['0a0161', '', '0a026263'], false]);
  }
});

it('a variable that does not fit its field sends nothing, and neither does a metadata address', async () => {
  const step = `- set: { id: '\${[1, 2]}' }\n${call('Get', 'message: { productId: "${id}" }')}`;
  const unfit = await iterate(planWith('http://shop.test', step, '', files), nearMetadata);
  expect(unfit.failure).toBe('template_error: message.productId: must be a text');
  const refused = await iterate(planWith('http://shop.test', call('Get'), '', files), nearMetadata);
  expect(refused.failure).toMatch(/^connect_error: .*metadata address/);
});

it('a failed call has an example with its message, and a silent stream fails at the end of the run', async () => {
  let onSearch = (): void => undefined;
  const searched = new Promise<void>((resolve) => (onSearch = resolve));
  const missing = only({ ...grpcHead, 'grpc-status': '5', 'grpc-message': 'no caf%C3%A9 100%' });
  const url = await serve((stream, headers) =>
    headers[':path']!.endsWith('Get') ? missing(stream, headers) : onSearch(),
  );
  const steps = `${call('Get', '', 'onFailure: continue')}\n${call('Search')}`;
  const engine = await startEngine(planWith(url, steps, 'showBodies: true', files));
  await searched;
  const [get, search] = (await engine.end(5_000)).steps;
  expect(get!.examples).toMatchObject([{ status: 5, body: '{"code":"NOT_FOUND","message":"no café 100%"}' }]);
  expect(get!.examples[0]).toMatchObject({
    request: 'POST /shop.Catalog/Get',
    url: `${url}/shop.Catalog/Get`,
  });
  expect([[...search!.errors], extraTimes(search!, 'noFirstEvent').count]).toEqual([[['timeout_error', 1]], 1]);
});

it.each([
  ['gzip', gzipSync],
  ['deflate', deflateSync],
])('grpc-encoding: %s compresses the request', async (encoding, compress) => {
  let body: Buffer | undefined;
  const url = await serve(async (stream, headers) => {
    body = await buffer(stream);
    answer([product('p')])(stream, headers);
  });
  const step = call('Get', `message: { productId: p }, metadata: { grpc-encoding: ${encoding} }`);
  await iterate(planWith(url, step, '', files));
  expect(body).toEqual(frame(compress(productBytes('p')), 1));
});

it.each([
  ['1', [undefined, '1', '2']],
  ['-1', [undefined]],
  ['soon', [undefined]],
])('a pushback of %s replaces the pause before a retry, or forbids the retry', async (pushback, expected) => {
  const attempts: unknown[] = [];
  const url = await serve((stream, headers) => {
    attempts.push(headers['grpc-previous-rpc-attempts']);
    only({ ...grpcHead, 'grpc-status': '14', 'grpc-retry-pushback-ms': pushback })(stream, headers);
  });
  const plan = planWith(url, call('Get'), '', files);
  const scenarios = [{ ...plan.scenarios[0]!, retry: { count: 2, delayMs: 3_600_000 } }];
  expect([(await iterate({ ...plan, scenarios })).failure, attempts]).toEqual(['server_error', expected]);
});

it.each([
  { code: constants.NGHTTP2_REFUSED_STREAM, times: 2, resent: 2, failed: 0 },
  { code: constants.NGHTTP2_REFUSED_STREAM, times: 9, resent: 3, failed: 1 },
  { code: constants.NGHTTP2_INTERNAL_ERROR, times: 1, resent: 0, failed: 1 },
])('a call with steps is sent again whole, if the target has not processed it: %j', async (given) => {
  const { code, times, ...counts } = given;
  const bodies: Buffer[] = [];
  const url = await serve((stream, headers) => {
    const chunks: Buffer[] = [];
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('end', () =>
      bodies.push(Buffer.concat(chunks)) > times ? answer([product('p')])(stream, headers) : stream.close(code),
    );
  });
  const proto = 'syntax = "proto3"; message M { string id = 1; } service S { rpc Up(stream M) returns (M); }';
  const step =
    '- { grpc: { proto: s.proto, method: S/Up }, steps: [send: { json: { id: a } }, send: { json: { id: b } }] }';
  const { steps } = await iterate(planWith(url, step, '', { 's.proto': btoa(proto) }));
  expect(steps[0]).toMatchObject({ requests: 1, ...counts });
  expect(bodies).toEqual(Array(counts.resent + 1).fill(Buffer.concat([product('a'), product('b')])));
});
