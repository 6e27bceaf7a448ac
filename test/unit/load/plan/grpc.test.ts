import { describe, expect, it } from 'vitest';
import { collectFiles } from '../../../../node/src/load/validate/collect-files.ts';
import { filesNamedIn } from '../../../../node/src/load/plan/files/named-files.ts';
import type { PlanFiles } from '../../../../node/src/load/plan/plan-files.ts';
import { encodeMessage, messageToJson, parseMessage } from '../../../../node/src/load/syntax/protobuf/json-mapping.ts';
import { unpackDefinitions } from '../../../../node/src/load/syntax/protobuf/protobuf.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { changed, planOf } from './a-plan.ts';

const sources: Readonly<Record<string, string>> = {
  'protos/shop/v1/shop.proto': `\ufeffsyntax = "proto3";
    package shop;
    import "shop/v1/money.proto";
    import public "kind.proto";
    // import "commented.proto";
    import "google/api/annotations.proto";
    import "google/protobuf/descriptor.proto";
    import "google/protobuf/timestamp.proto";
    import "google/protobuf/wrappers.proto";
    import "google/protobuf/struct.proto";
    import "google/protobuf/type.proto";
    extend google.protobuf.FieldOptions { bool hidden = 5000; }
    service Orders {
      rpc Put(Order) returns (Order) { option (google.api.http) = { post: "/orders" }; }
      rpc Upload(stream Order) returns (Order);
    }
    message Order {
      uint64 order_id = 1 [(hidden) = true];
      string note = 2;
      Kind kind = 3;
      bytes token = 4;
      google.protobuf.Timestamp due = 5;
      repeated Money prices = 6;
      map<int32, bool> flags = 7;
      oneof payer { string user = 8; string firm = 9; }
      google.protobuf.Int64Value limit = 10;
      google.protobuf.Struct extra = 11;
      optional int32 rank = 12;
    }`,
  'protos/shop/v1/money.proto':
    'syntax = "proto3"; package shop; import "kind.proto"; message Money { float amount = 1; bool net = 2; }',
  'vendor/kind.proto': 'syntax = "proto3"; package shop; enum Kind { PLAIN = 0; GIFT = 1; }',
  '../secret/kind.proto': 'syntax = "proto3"; package shop; enum Kind { SECRET = 0; }',
};

const planText = (keys: string, importPaths = 'vendor'): string =>
  changed(
    'request: {method: GET, path: /}',
    `grpc: {proto: protos/shop/v1/shop.proto, importPaths: [${importPaths}],\n          ${keys}}`,
  );
const put = (message: string): string => planText(`method: shop.Orders/Put, message: ${message}`);

const collect = (text: string, mayLeaveFolder = false): Promise<PlanFiles> =>
  collectFiles(filesNamedIn(text), {
    read: (path) => Promise.resolve(path in sources ? Buffer.from(sources[path]!) : null),
    summarize: () => Promise.resolve(null),
    mayLeaveFolder,
  });

async function problemsOf(text: string, more: PlanFiles = {}): Promise<readonly string[]> {
  const parsed = parsePlan(text, { ...(await collect(text)), ...more });
  return parsed.ok ? [] : parsed.problems.map(({ line, column, message }) => `${line}:${column} ${message}`);
}

it('imports travel with the plan, but only the command line takes them from outside its folder', async () => {
  expect(Object.keys(await collect(put('{}')))).toEqual(Object.keys(sources).slice(0, 3));
  const outside = planText('method: shop.Orders/Put', '../secret');
  expect(Object.keys(await collect(outside, true))).toContain('../secret/kind.proto');
  expect(await problemsOf(outside)).toEqual([
    expect.stringMatching(/^9:23 .* is incomplete: .*'Kind'.*not found: kind.proto, /),
  ]);
});

it('files that were uploaded without their folders are found by their names', async () => {
  const files = Object.entries(await collect(put('{}'))).map(
    ([path, file]) => [path.split('/').at(-1)!, file] as const,
  );
  expect(planOf(put('{}'), Object.fromEntries(files)).protos).toHaveLength(1);
});

it('a broken file is named with its line', async () => {
  expect(await problemsOf(put('{}'), { 'vendor/kind.proto': btoa('\nenum {') })).toEqual([
    expect.stringMatching(/^9:23 vendor\/kind.proto is not a valid .proto file: .*line 2/),
  ]);
});

it.each([
  ['method: Orders/Put', '10:19 the .proto file has no such method; did you mean "shop.Orders/Put"?'],
  ['method: shop.Orders/Upload', '10:11 takes a stream of messages; add "steps" with a "send" for each'],
  ["method: shop.Orders/Put, until: 'true'", '10:36 shop.Orders/Put returns no stream; remove "until"'],
])('the call is checked: %s', async (keys, problem) => {
  expect(await problemsOf(planText(keys))).toEqual([problem]);
});

it.each([
  ['{order_id: 18446744073709551615, note: 7, kind: 1, limit: "${user}", prices: [{net: "${user}"}]}', null],
  ['{orderid: 1}', '10:46 shop.Order has no such field; did you mean "order_id"?'],
  ['{orderId: 18446744073709551616}', '10:55 must be a whole number in the range of uint64'],
  ['{orderId: 1, order_id: 1}', '10:58 "orderId" and "order_id" are the same field; remove one of them'],
  ['{user: a, firm: b}', '10:55 "user" and "firm" belong to the oneof payer; remove one of them'],
  ['{kind: gift}', '10:52 must be a value of shop.Kind: PLAIN, GIFT'],
  ['{token: "no!"}', '10:53 must be bytes in base64'],
  ['{due: tomorrow}', '10:51 must be a time such as 2030-01-31T12:00:00Z'],
  ['{prices: {amount: 1}}', '10:54 must be a list, because prices is repeated'],
  ['{prices: [{}, {net: 1}]}', '10:65 must be true or false'],
  ['{flags: {a: true}}', '10:54 the keys of this map have the type int32'],
])('the message is checked: %s', async (message, problem) => {
  expect(await problemsOf(put(message))).toEqual(problem === null ? [] : [problem]);
});

it('JSON keeps its values on the way to bytes and back, and gets the defaults', async () => {
  const type = unpackDefinitions(planOf(put('{}'), await collect(put('{}'))).protos![0]!).lookupType('shop.Order');
  const backFrom = (json: string): unknown => messageToJson(type, type.decode(encodeMessage(type, parseMessage(json))));
  expect(backFrom('{}')).toEqual({ orderId: '0', note: '', kind: 'PLAIN', token: '', prices: [], flags: {} });
  for (const note of ['1.5', '1.50', '1e3', '-0'])
    expect(backFrom(`{"note":${note},"kind":1}`)).toMatchObject({ note, kind: 'GIFT' });
  for (const orderId of ['9007199254740993', '12345678901234567000'])
    expect(backFrom(`{"orderId":${orderId}}`)).toMatchObject({ orderId });
  expect(() => backFrom('{"note":"a","note":"b"}')).toThrow('Duplicate key');
  expect(
    backFrom(`{"order_id":18446744073709551615,"note":1.50,"kind":1,"token":"/wA=","due":"2030-01-31T13:00:00.5+01:00","rank":0,
      "prices":[{"amount":0.1,"net":"true"},{}],"flags":{"7":false},"firm":"","limit":9007199254740993,"extra":{"a":[1,null]}}`),
  ).toEqual({
    orderId: '18446744073709551615',
    note: '1.50',
    kind: 'GIFT',
    token: '/wA=',
    due: '2030-01-31T12:00:00.500Z',
    rank: 0,
    prices: [
      { amount: 0.1, net: true },
      { amount: 0, net: false },
    ],
    flags: { 7: false },
    firm: '',
    limit: '9007199254740993',
    extra: { a: [1, null] },
  });
});

it.each([
  ['Upload', 'send: { json: { orderId: one } }', 'send.json.orderId'],
  ['Upload', 'send: { text: one }', 'is not a gRPC message'],
  ['Upload', 'receive: {}', 'returns no stream'],
  ['Upload, message: {}', 'send: { json: {} }', 'takes a stream; send each message'],
  ['Put', 'request: { method: GET, path: / }', 'has no stream'],
])('the inner steps of a call are checked: %s, %s', (method, step, problem) => {
  const grpc = `{ proto: protos/shop/v1/shop.proto, importPaths: [vendor], method: shop.Orders/${method} }`;
  const files = Object.fromEntries(
    Object.entries(sources).map(([path, text]) => [path, Buffer.from(text).toString('base64')]),
  );
  const text = `{ version: '1.0', config: { baseUrl: 'http://a.test', duration: 1s }, load: { model: concurrent },
    scenarios: [{ name: a, steps: [{ grpc: ${grpc}, steps: [{ ${step} }] }] }] }`;
  const parsed = parsePlan(text, files);
  expect(parsed.ok || parsed.problems.map(({ field, message }) => `${field} ${message}`)).toEqual([
    expect.stringContaining(problem),
  ]);
});

describe('an Any', () => {
  const files = {
    'jobs.proto': btoa(`syntax = "proto3"; package jobs; import "google/protobuf/any.proto";
      service Jobs { rpc Put(Job) returns (Job); }
      message Job { uint64 job_id = 1; string state = 2; float share = 3; bool done = 4; repeated google.protobuf.Any details = 5; }`),
  };
  const withDetail = (detail: string): string =>
    changed(
      'request: {method: GET, path: /}',
      `grpc: {proto: jobs.proto, method: jobs.Jobs/Put, message: {details: [${detail}]}}`,
    );
  const typeOfJob = () => unpackDefinitions(planOf(withDetail(''), files).protos![0]!).lookupType('jobs.Job');
  const defaults = { jobId: '0', state: '', share: 0, done: false, details: [] };

  it('holds JSON by the same rules as any other field', () => {
    const type = typeOfJob();
    const json = `{"details":[
      {"@type":"a/jobs.Job","job_id":18446744073709551615,"state":1.50,"share":0.1,"done":"true","details":[{"@type":"a/jobs.Job"},{}]},
      {"@type":"a/google.protobuf.Int64Value","value":9007199254740993},
      {"@type":"a/google.protobuf.Any","value":{"@type":"a/google.protobuf.FloatValue","value":0.1}}]}`;
    expect(messageToJson(type, type.decode(encodeMessage(type, parseMessage(json))))).toEqual({
      ...defaults,
      details: [
        {
          '@type': 'a/jobs.Job',
          jobId: '18446744073709551615',
          state: '1.50',
          share: 0.1,
          done: true,
          details: [{ '@type': 'a/jobs.Job', ...defaults }, {}],
        },
        { '@type': 'a/google.protobuf.Int64Value', value: '9007199254740993' },
        { '@type': 'a/google.protobuf.Any', value: { '@type': 'a/google.protobuf.FloatValue', value: 0.1 } },
      ],
    });
  });

  it.each(['a/billing.Invoice', 'a/Job', 'a/'])('of the unknown type %s shows its bytes, and cannot be sent', (url) => {
    const type = typeOfJob();
    const inner = type.encode({ details: [{ type_url: url, value: Buffer.from([8, 7]) }] }).finish();
    const message = type.decode(type.encode({ details: [{ type_url: 'a/jobs.Job', value: inner }] }).finish());
    expect(messageToJson(type, message)).toEqual({
      ...defaults,
      details: [{ '@type': 'a/jobs.Job', ...defaults, details: [{ '@type': url, value: 'CAc=' }] }],
    });
    expect(() => encodeMessage(type, { details: [{ '@type': url, value: 'CAc=' }] })).toThrow();
  });

  it.each([
    ['{"@type": a/jobs.Job, job_id: 18446744073709551615, state: 7}', null],
    ['{"@type": a/google.protobuf.UInt64Value, value: 18446744073709551615}', null],
    ['{"@type": a/jobs.Job, stat: "${user}"}', 'jobs.Job has no such field; did you mean "state"?'],
    ['{"@type": a/google.protobuf.Duration, value: soon}', 'must be a number of seconds such as 1.5s'],
    ['{"@type": a/jobs.Task}', expect.stringContaining('an "@type" that the .proto files define') as string],
  ])('is checked: %s', (detail, problem) => {
    const parsed = parsePlan(withDetail(detail), files);
    expect(parsed.ok ? [] : parsed.problems.map(({ message }) => message)).toEqual(problem === null ? [] : [problem]);
  });
});
