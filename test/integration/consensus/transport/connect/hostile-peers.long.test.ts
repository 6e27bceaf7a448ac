import { once } from 'node:events';
import net from 'node:net';
import * as grpc from '@grpc/grpc-js';
import { afterEach, describe, expect, it } from 'vitest';
import { decodeFrame, encodeFrame } from '../../../../../node/src/consensus/transport/codec/codec.ts';
import { protocolVersion, type WireFrame } from '../../../../../node/src/consensus/transport/codec/frames.ts';
import { spareConnections } from '../../../../../node/src/consensus/transport/connect/listener.ts';
import { createGrpcTransport } from '../../../../../node/src/consensus/transport/create-transport.ts';
import { connectPath } from '../../../../../node/src/consensus/transport/grpc/peer-service.ts';
import { grpcWire } from '../../../../../node/src/consensus/transport/grpc/wire.ts';
import { handshakeTimeoutMs } from '../../../../../node/src/consensus/transport/handshake/handshake.ts';
import type { PeerIdentity, Transport } from '../../../../../node/src/consensus/transport/transport.ts';
import { preambleBytes } from '../../../../../node/src/consensus/transport/tcp/framing.ts';
import { type Clock, systemClock } from '../../../../../node/src/lib/clock.ts';
import { Random } from '../../../../simulation/world/random.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { type CreateTransport, identityOf, LoopbackCluster, networkTransports } from '../support/loopback.ts';
import { RawPeer } from '../support/raw-peer.ts';
import { Recorder } from '../support/recorder.ts';
import { numbered } from '../support/transport-contract.ts';

let cluster: LoopbackCluster;
afterEach(() => cluster.close());

interface Pair {
  readonly a: Transport;
  readonly b: Transport;
  readonly atA: Recorder;
  readonly atB: Recorder;
  readonly port: number;
}

async function connect(create: CreateTransport, clock: Clock = systemClock): Promise<Pair> {
  cluster = new LoopbackCluster(create, ['a', 'b']);
  const pair = {
    a: cluster.make(0, 'a', { clock }),
    b: cluster.make(1, 'b'),
    atA: new Recorder(),
    atB: new Recorder(),
  };
  await pair.a.start(pair.atA);
  await pair.b.start(pair.atB);
  await Promise.all([pair.atA, pair.atB].map((seen) => seen.until(() => seen.up.length === 1)));
  return { ...pair, port: cluster.listed[0]!.port };
}

/** Checks that the pair is still connected, and was all the time. */
async function expectUndisturbed({ a, b, atA, atB }: Pair): Promise<void> {
  a.send('b', numbered(1));
  b.send('a', numbered(2));
  await Promise.all([atA, atB].map((seen) => seen.until(() => seen.frames.length === 1)));
  expect([...atA.down, ...atB.down]).toEqual([]);
}

function closedByPeer(port: number, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    const socket = net.connect(port, '127.0.0.1', () => void socket.write(bytes));
    socket.on('error', () => socket.destroy());
    socket.on('data', () => undefined);
    socket.on('close', () => resolve());
  });
}

/** The system clock without long timers, which disables the time limit of the handshake. Pings still work. */
const withoutHandshakeLimit: Clock = {
  nowMs: () => systemClock.nowMs(),
  at: (atMs, callback) =>
    atMs - systemClock.nowMs() > handshakeTimeoutMs - 100 ? () => undefined : systemClock.at(atMs, callback),
};

const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

describe.each(networkTransports)('%s transport: hostile and broken peers', (_, create) => {
  const connectedPair = (): Promise<Pair> => connect(create);

  it.each([
    ['an HTTP/1.1 request', Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n')],
    ['zero bytes', Buffer.alloc(100)],
    ['an HTTP/2 preface and then noise', Buffer.concat([preface, Buffer.alloc(1_000, 0xee)])],
    ['a POST that begins like the preface', Buffer.from('POST / HTTP/1.1\r\n\r\n')],
    ['a TLS handshake on a port without TLS', Buffer.from([0x16, 0x03, 0x01, 0x00, 0x05, 1, 2, 3, 4, 5])],
  ])('closes a connection that sends %s, and disturbs no other peer', async (_, bytes) => {
    const pair = await connectedPair();
    await closedByPeer(pair.port, bytes);
    await expectUndisturbed(pair);
  });

  it('closes connections that send random bytes, and disturbs no other peer', async () => {
    const pair = await connectedPair();
    const random = new Random(20_261_222, 'noise');
    const starts = [Buffer.alloc(0), preface, preambleBytes];
    const noise = Array.from({ length: 30 }, (_, index) => {
      const bytes = Buffer.alloc(Math.floor(random.between(1, 200_000)));
      for (let at = 0; at < bytes.length; at++) bytes[at] = Math.floor(random.between(0, 256));
      return Buffer.concat([starts[index % starts.length]!, bytes]);
    });
    await Promise.all(noise.map((bytes) => closedByPeer(pair.port, bytes)));
    await expectUndisturbed(pair);
  });

  it('closes a silent connection at the time limit of the handshake', async () => {
    const pair = await connectedPair();
    const before = systemClock.nowMs();
    await closedByPeer(pair.port, new Uint8Array());
    expect(systemClock.nowMs() - before).toBeGreaterThan(handshakeTimeoutMs - 100);
    await expectUndisturbed(pair);
  });

  it('limits the number of unproven connections', async () => {
    // The time limit of the handshake is disabled, so only connections above the limit are closed.
    const pair = await connect(create, withoutHandshakeLimit);
    let closed = 0;
    const sockets: net.Socket[] = [];
    const enough = new Promise<void>((resolve) => {
      for (let index = 0; index < spareConnections + 1 + 16; index += 1) {
        const socket = net.connect(pair.port, '127.0.0.1');
        socket.on('error', () => socket.destroy());
        socket.on('data', () => undefined);
        socket.on('close', () => {
          closed += 1;
          if (closed === 16) resolve();
        });
        sockets.push(socket);
      }
    });
    await enough;
    for (const socket of sockets) socket.destroy();
    await expectUndisturbed(pair);
  });

  it('admits a member when other hosts have reached the limit for unproven connections', async () => {
    cluster = new LoopbackCluster(create, ['a', 'b']);
    // Time stands still, so no connection reaches its time limit.
    const a = cluster.make(0, 'a', { clock: new ManualClock() });
    const pair = { a, b: cluster.make(1, 'b'), atA: new Recorder(), atB: new Recorder() };
    await pair.a.start(pair.atA);
    const unproven = Array.from({ length: spareConnections + 1 }, () =>
      net.connect(cluster.listed[0]!.port, '127.0.0.1').on('error', () => undefined),
    );
    await Promise.all(unproven.map((socket) => once(socket, 'connect')));
    await pair.b.start(pair.atB);
    await Promise.all([pair.atA, pair.atB].map((seen) => seen.until(() => seen.up.length === 1)));
    expect([...pair.atA.down, ...pair.atB.down]).toEqual([]);
    for (const socket of unproven) socket.destroy();
  });

  it('fails with ADDRESS_IN_USE for a port in use, and with SETTINGS_INVALID for an address of another machine', async () => {
    const pair = await connectedPair();
    await expect(cluster.make(0, 'a').start(new Recorder())).rejects.toMatchObject({
      code: 'ADDRESS_IN_USE',
      message: expect.stringContaining(`127.0.0.1:${pair.port}`) as string,
    });
    const elsewhere = cluster.make(0, 'a', { bind: { host: '203.0.113.1', port: pair.port } });
    await expect(elsewhere.start(new Recorder())).rejects.toMatchObject({ code: 'SETTINGS_INVALID' });
  });
});

const asIs = (bytes: Buffer): Buffer => bytes;

interface Call {
  readonly stream: grpc.ClientDuplexStream<Buffer, Buffer>;
  readonly answers: readonly Buffer[];
  /** The status with which the stream has ended. */
  readonly status: Promise<grpc.status>;
}

/** Opens a stream with the gRPC library, which the transport itself does not use. */
function call(port: number, path: string): Call {
  const client = new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure());
  const stream = client.makeBidiStreamRequest(path, asIs, asIs);
  const answers: Buffer[] = [];
  stream.on('data', (answer: Buffer) => answers.push(answer)).on('error', () => undefined);
  const status = new Promise<grpc.status>((resolve) => {
    stream.on('status', ({ code }) => {
      client.close();
      resolve(code);
    });
  });
  return { stream, answers, status };
}

describe('grpc transport: streams of the gRPC library', () => {
  it.each([
    ['bytes that are no frame', Buffer.alloc(50, 0xff)],
    ['a Raft message before the handshake', Buffer.from([0xa2, 0x01, 0x02, 0x08, 0x01])],
    ['more than the size limit', Buffer.alloc(16 * 1024 * 1024 + 1)],
  ])('ends a stream that sends %s, and delivers nothing', async (_, bytes) => {
    const pair = await connect(createGrpcTransport);
    const { stream, status } = call(pair.port, connectPath);
    stream.write(bytes);
    await status;
    await expectUndisturbed(pair);
  });

  it('answers a hello with a welcome', async () => {
    const pair = await connect(createGrpcTransport);
    const { stream, answers, status } = call(pair.port, connectPath);
    stream.write(Buffer.from(encodeFrame(helloOf(pair.atA.up[0]!, pair.port))));
    await once(stream, 'data');
    expect(decodeFrame(answers[0]!, { from: '', to: '' })).toMatchObject({
      kind: 'welcome',
      identity: { nodeId: 'a' },
    });
    stream.cancel();
    await status;
    await expectUndisturbed(pair);
  });

  it.each([
    ['noise', Buffer.alloc(50, 0xff)],
    ['a second hello', Buffer.from(encodeFrame(helloOf(identityOf('b'), 1)))],
    ['more than the size limit', Buffer.alloc(16 * 1024 * 1024 + 1)],
  ])('ends an admitted stream that sends %s, and delivers nothing', async (_, bytes) => {
    const rawPeer = await new RawPeer(createGrpcTransport).start();
    ({ cluster } = rawPeer);
    const handshake = rawPeer.handshake();
    const { stream, status } = call(rawPeer.port, connectPath);
    const steps: string[] = [];
    stream.on('data', (answer: Buffer) => {
      const step = handshake.receive(decodeFrame(answer, { from: 'a', to: 'b' }));
      steps.push(step.kind);
      stream.write(step.kind === 'send' ? Buffer.from(encodeFrame(step.frame)) : bytes);
    });
    stream.write(Buffer.from(encodeFrame(handshake.hello)));
    await status;
    expect(steps).toEqual(['send', 'proven']);
    await rawPeer.expectUnharmed();
  });

  it('starts with any address that can be dialled, even if it is not valid in a URL', async () => {
    const pair = await connect(createGrpcTransport);
    for (const host of ['node.1', '::1%lo']) {
      const socket = net.connect(pair.port, '127.0.0.1');
      await once(socket, 'connect');
      grpcWire.initiate(socket, { host, port: pair.port, tls: null, clock: systemClock }).destroy();
    }
    await expectUndisturbed(pair);
  });

  it('answers another method with UNIMPLEMENTED', async () => {
    const pair = await connect(createGrpcTransport);
    expect(await call(pair.port, '/tutti.peer.v1.Peer/Other').status).toBe(grpc.status.UNIMPLEMENTED);
    await expectUndisturbed(pair);
  });
});

function helloOf(identity: PeerIdentity, port: number): WireFrame {
  return {
    kind: 'hello',
    protocolVersion: protocolVersion,
    identity,
    address: `127.0.0.1:${port}`,
    expectedId: null,
  };
}
