import http2 from 'node:http2';
import { afterEach, describe, expect, it } from 'vitest';
import { encodeFrame } from '../../../../../node/src/consensus/transport/codec/codec.ts';
import {
  createGrpcTransport,
  createTcpTransport,
} from '../../../../../node/src/consensus/transport/create-transport.ts';
import type { TlsIdentity } from '../../../../../node/src/consensus/transport/options.ts';
import type { Transport } from '../../../../../node/src/consensus/transport/transport.ts';
import { TestAuthority } from '../support/certificates.ts';
import { type CreateTransport, LoopbackCluster } from '../support/loopback.ts';
import { Recorder } from '../support/recorder.ts';
import { numbered } from '../support/transport-contract.ts';

const authority = new TestAuthority();
const identities = new Map(['a', 'b', 'g', 't'].map((id) => [id, authority.keysOf(id)]));
const grpcPort = /"g" at 127\.0\.0\.1:\d+ speaks gRPC \(CLUSTER_TRANSPORT=grpc\), but a node from .* with plain TCP/;
const tcpPort = /"t" at 127\.0\.0\.1:\d+ speaks plain TCP \(CLUSTER_TRANSPORT=tcp\), but a node from .* with gRPC/;

let cluster: LoopbackCluster;
afterEach(() => cluster.close());

interface Side {
  readonly transport: Transport;
  readonly seen: Recorder;
}

async function start(index: number, id: string, create: CreateTransport, isSecure: boolean): Promise<Side> {
  const tls = isSecure ? (): TlsIdentity => identities.get(id)! : null;
  const side = {
    transport: cluster.make(index, id, { create, security: { secret: null, tls } }),
    seen: new Recorder(),
  };
  await side.transport.start(side.seen);
  return side;
}

const reported = (seen: Recorder, pattern: RegExp): Promise<void> =>
  seen.until(() => seen.problems.some(({ reason }) => pattern.test(reason)));

describe.each([
  ['without TLS', false],
  ['with mutual TLS', true],
])('a peer with the other transport, %s', (_, tls) => {
  it('is reported on both sides, whichever node dials', async () => {
    cluster = new LoopbackCluster(createGrpcTransport, ['g', 't']);
    const g = await start(0, 'g', createGrpcTransport, tls);
    const t = await start(1, 't', createTcpTransport, tls);
    await Promise.all([
      reported(g.seen, grpcPort),
      reported(t.seen, grpcPort),
      reported(g.seen, tcpPort),
      reported(t.seen, tcpPort),
    ]);
    expect([...g.seen.up, ...t.seen.up]).toEqual([]);
    for (const { transport } of [g, t]) expect(transport.peers()[0]?.state).toBe('refused');
  });

  it('does not disturb the others, and is admitted once it is corrected', async () => {
    cluster = new LoopbackCluster(createTcpTransport, ['a', 'b', 't']);
    const a = await start(0, 'a', createTcpTransport, tls);
    const wrong = await start(2, 't', createGrpcTransport, tls);
    const b = await start(1, 'b', createTcpTransport, tls);
    await Promise.all([a, b].map(({ seen }) => seen.until(() => seen.up.length === 1)));
    await reported(wrong.seen, /"a" .* speaks plain TCP/);
    expect(a.transport.send('b', numbered(1))).toBe(true);
    await wrong.transport.close();
    const right = await start(2, 't', createTcpTransport, tls);
    await right.seen.until(() => right.seen.up.length === 2);
    await a.seen.until(() => a.seen.up.length === 2);
    expect([...a.seen.down, ...b.seen.down, ...wrong.seen.up]).toEqual([]);
  });
});

it('a peer without TLS and with the other transport is first told about the transport, in its own protocol', async () => {
  cluster = new LoopbackCluster(createGrpcTransport, ['g', 't']);
  const g = await start(0, 'g', createGrpcTransport, true);
  const t = await start(1, 't', createTcpTransport, false);
  await Promise.all([reported(t.seen, grpcPort), reported(g.seen, grpcPort)]);
  expect([...g.seen.up, ...t.seen.up]).toEqual([]);
});

describe('a TCP port survives an HTTP/2 client that opens and resets many streams', { tags: 'long' }, () => {
  const headers = { ':method': 'POST', ':path': '/tutti.peer.v1.Peer/Connect', 'content-type': 'application/grpc' };
  // The port answers only after the client has sent a frame.
  const ping = encodeFrame({ kind: 'ping', sequence: 1, sentMs: 0, skipsWhenBusy: false });
  const message = Buffer.concat([Buffer.from([0, 0, 0, 0, ping.length]), ping]);
  const reset = http2.constants.NGHTTP2_INTERNAL_ERROR;

  it.each([
    ['before the port has seen them', () => Promise.resolve()],
    ['once the port has answered', (seen: Recorder) => reported(seen, /with gRPC/)],
  ])('%s', async (_, moment) => {
    cluster = new LoopbackCluster(createTcpTransport, ['a', 'b']);
    const a = await start(0, 'a', createTcpTransport, false);
    const client = http2.connect(`http://127.0.0.1:${cluster.listed[0]!.port}`);
    client.on('error', () => client.destroy());
    const closed = new Promise<void>((resolve) => client.on('close', () => resolve()));
    const streams = Array.from({ length: 20 }, () => client.request(headers, { endStream: false }));
    for (const stream of streams) stream.on('error', () => stream.destroy()).write(message);
    await moment(a.seen);
    for (const stream of streams) stream.close(reset);
    // The port closes the connection of a client that resets its calls.
    await closed;
    const b = await start(1, 'b', createTcpTransport, false);
    await Promise.all([a, b].map(({ seen }) => seen.until(() => seen.up.length === 1)));
    expect(a.seen.problems.length).toBeLessThanOrEqual(1);
  });
});
