import { Client, credentials, status as statusNames } from '@grpc/grpc-js';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { talliedIn } from '../../../../../node/src/load/measure/during-load.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import { closeAll, closeLast, raw } from '../a-client.ts';
import { iterate, planWith, startEngine } from '../protocols/run-steps.ts';
import { serveHttp2, type Script } from './scripted-server.ts';

afterEach(closeAll);

const proto = `syntax = "proto3"; message M {}
service S { rpc Get(M) returns (M); rpc Up(stream M) returns (M); rpc Down(M) returns (stream M); rpc Both(stream M) returns (stream M); }`;
const call = (method: string, keys = ''): string => `- { grpc: { proto: s.proto, method: S/${method} }, ${keys} }`;
const planFor = (port: number, steps: string): Plan =>
  planWith(`http://127.0.0.1:${port}`, steps, '', { 's.proto': btoa(proto) });
const serve = (script: Script): Promise<number> => raw((socket) => serveHttp2(socket, () => script));
const unchanged = (bytes: Buffer): Buffer => bytes;

function statusInGrpcJs(port: number, timeoutMs: number): Promise<string> {
  const options = { 'grpc.enable_retries': 0, 'grpc.enable_http_proxy': 0, 'grpc.use_local_subchannel_pool': 1 };
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), options);
  onTestFinished(() => client.close());
  const deadline = Date.now() + timeoutMs;
  return new Promise((resolve) => {
    client.makeUnaryRequest('/S/Get', unchanged, unchanged, Buffer.alloc(0), { deadline }, (error) =>
      resolve(statusNames[error?.code ?? 0]!),
    );
  });
}

const type = 'content-type:application/grpc';
const message = '\0'.repeat(5);
const begun: Script = { headers: [type], body: message };
const ended = (...trailers: string[]): Script => ({ ...begun, trailers });
const sound = ended('grpc-status:0');
const only = (end: NonNullable<Script['end']>): Script => ({ status: null, end });

/** Nothing listens if `script` is null. The last entry is present where grpc-js differs. */
type Case = [name: string, script: Script | null, error: string, status: string, grpcJs?: string];

it.for<Case>([
  ['a sound response', sound, '', 'OK'],
  ...[0, 2, 3, 4, 5, 6, 9, 10, 13, 99].map((code): Case => [`reset ${code}`, only(code), 'reset_error', 'INTERNAL']),
  ['PROTOCOL_ERROR', only(1), 'protocol_error', 'INTERNAL'],
  ['REFUSED_STREAM', only(7), 'reset_error', 'UNAVAILABLE'],
  ['CANCEL', only(8), 'reset_error', 'CANCELLED'],
  ['ENHANCE_YOUR_CALM', only(11), 'reset_error', 'RESOURCE_EXHAUSTED'],
  ['INADEQUATE_SECURITY', only(12), 'reset_error', 'PERMISSION_DENIED'],
  ['a reset after the message', { ...begun, end: 11 }, 'reset_error', 'RESOURCE_EXHAUSTED'],
  ['a dropped connection', only('close'), 'reset_error', 'UNAVAILABLE'],
  ['a drop after the message', { ...begun, end: 'close' }, 'reset_error', 'UNAVAILABLE'],
  ['a drop after GOAWAY', only('goAway'), 'reset_error', 'UNAVAILABLE'],
  ['a closed port', null, 'connect_error', 'UNAVAILABLE'],
  ['silence', only('silence'), 'timeout_error', 'DEADLINE_EXCEEDED'],
  ['only trailers', { headers: [type, 'grpc-status:5'] }, 'client_error', 'NOT_FOUND'],
  [
    'OK in the headers, and then an error',
    { ...ended('grpc-status:15'), headers: [type, 'grpc-status:0'] },
    'server_error',
    'DATA_LOSS',
  ],
  ['a line break in grpc-message', ended('grpc-status:5', 'grpc-message:a\nb '), 'client_error', 'NOT_FOUND'],
  ['HTTP status 401', { status: '401' }, 'client_error', 'UNAUTHENTICATED'],
  ['HTTP status 500', { status: '500' }, 'server_error', 'UNKNOWN'],
  ['HTTP status 503 with a page', { status: '503', body: '<html>' }, 'server_error', 'UNAVAILABLE'],
  ['trailers without a status', ended('x-a:a'), 'protocol_error', 'UNKNOWN'],
  ['a short body', { ...sound, headers: [type, 'content-length:9'] }, 'protocol_error', 'INTERNAL'],
  ['no trailers', begun, 'protocol_error', 'UNKNOWN', 'INTERNAL'],
  ['OK without a message', { headers: [type, 'grpc-status:0'] }, 'protocol_error', 'INTERNAL', 'UNIMPLEMENTED'],
  ['a space after the status', ended('grpc-status:0 '), '', 'OK', 'UNKNOWN'],
  ['Upgrade', { ...sound, headers: [type, 'upgrade:h2'] }, '', 'OK', 'INTERNAL'],
])('the status of a call in tutti and grpc-js: %s', async ([, script, error, status, grpcJs = status]) => {
  const port = await serve(script ?? {});
  if (script === null) closeLast();
  const timeoutMs = script?.end === 'silence' ? 100 : 120_000;
  const { failure, steps } = await iterate(planFor(port, call('Get', `timeout: ${timeoutMs}ms`)));
  expect([failure.split(':')[0], [...steps[0]!.statuses], await statusInGrpcJs(port, timeoutMs)]).toEqual([
    error,
    [[status, 1]],
    grpcJs,
  ]);
});

it('keeps every trailer of a call', async () => {
  const port = await serve(ended('grpc-status:0', 'grpc-message:done ', 'location:north'));
  const extract =
    'extract: [{ type: header, name: a, header: grpc-message }, { type: header, name: b, header: location }]';
  expect((await iterate(planFor(port, call('Get', extract)))).values).toEqual({ a: 'done', b: 'north' });
});

it.for([
  ['Get', ''],
  ['Down', ''],
  ['Down', 'steps: [receive: {}]'],
  ['Up', 'steps: [send: { json: {} }]'],
  ['Both', 'steps: [send: { json: {} }, receive: {}]'],
] as const)('a reset of %s %s counts its status once, also for rates', async ([method, keys]) => {
  let onNext = (): void => undefined;
  const next = new Promise<void>((resolve) => (onNext = resolve));
  let calls = 0;
  const port = await raw((socket) =>
    serveHttp2(socket, () => {
      if (++calls <= 3) return only(11);
      onNext();
      return only('silence');
    }),
  );
  const engine = await startEngine(planFor(port, call(method, keys)));
  await next;
  // The end of the run cuts off the fourth call, which therefore has no status.
  const { steps } = await engine.end(5_000);
  expect(steps.flatMap(({ statuses }) => [...statuses])).toEqual([['RESOURCE_EXHAUSTED', 3]]);
  expect(steps.flatMap(({ errors }) => errors.get('reset_error') ?? [])).toEqual([3]);
  expect(talliedIn(steps[0]!).get(statusNames.RESOURCE_EXHAUSTED)).toBe(3);
});
