import net from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { decodeFrame, encodeFrame } from '../../../../../node/src/consensus/transport/codec/codec.ts';
import type { WireFrame } from '../../../../../node/src/consensus/transport/codec/frames.ts';
import { createTcpTransport } from '../../../../../node/src/consensus/transport/create-transport.ts';
import { PreJoinListener } from '../../../../../node/src/consensus/transport/peers/pre-join-listener.ts';
import { maxReportsPerHost } from '../../../../../node/src/consensus/transport/peers/peer-problems.ts';
import { maxFrameBytes } from '../../../../../node/src/consensus/transport/stream/wire.ts';
import { FrameReader, lengthOf, preambleBytes } from '../../../../../node/src/consensus/transport/tcp/framing.ts';
import { systemClock } from '../../../../../node/src/lib/clock.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { takePort } from '../../../../support/ports.ts';
import { identityOf } from '../support/loopback.ts';
import { RawPeer } from '../support/raw-peer.ts';
import { Recorder } from '../support/recorder.ts';
import { numbered } from '../support/transport-contract.ts';

let rawPeer: RawPeer;
beforeEach(async () => {
  rawPeer = await new RawPeer(createTcpTransport).start();
});
afterEach(() => rawPeer.cluster.close());

const host = '127.0.0.1';
const framed = (frame: Uint8Array): Buffer => Buffer.concat([lengthOf(frame.length), frame]);

/** Sends `bytes` on a new connection, and returns everything received until it is closed. */
function answerTo(bytes: Uint8Array, port = rawPeer.port): Promise<Buffer> {
  return new Promise((resolve) => {
    const got: Buffer[] = [];
    const socket = net.connect(port, host, () => void socket.write(bytes));
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk) => void got.push(chunk));
    socket.on('close', () => resolve(Buffer.concat(got)));
  });
}

/** Completes the handshake as "b", sends `bytes`, and ends its half. Resolves when "a" has closed the connection. */
function sendAfterHandshake(bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    const handshake = rawPeer.handshake();
    let isAdmitted = false;
    const socket = net.connect(rawPeer.port, host, () =>
      socket.write(Buffer.concat([preambleBytes, framed(encodeFrame(handshake.hello))])),
    );
    const reader = new FrameReader({
      onClose: () => undefined,
      onFrame: (frame) => {
        const step = handshake.receive(decodeFrame(frame, { from: 'a', to: 'b' }));
        if (step.kind === 'send') socket.write(framed(encodeFrame(step.frame)));
        else if (step.kind === 'refused') reject(new Error(step.reason));
        else {
          isAdmitted = true;
          socket.end(bytes);
        }
      },
    });
    socket.on('data', (chunk) => reader.push(chunk));
    socket.on('error', () => socket.destroy());
    socket.on('close', () =>
      isAdmitted ? resolve() : reject(new Error('"a" closed the connection in the handshake')),
    );
  });
}

/**
 * Connects again and again with a different id and an unknown protocol version. Each attempt is refused before any
 * welcome, with a message that contains the id.
 */
async function connectWithManyIds(port: number): Promise<void> {
  for (let index = 0; index < 3 * maxReportsPerHost; index += 1) {
    const { hello } = rawPeer.handshake();
    const frame = encodeFrame({ ...hello, protocolVersion: 99, identity: identityOf(`x${index}`) });
    await answerTo(Buffer.concat([preambleBytes, framed(frame)]), port);
  }
}

const framesIn = (answer: Buffer): WireFrame[] => {
  const frames: WireFrame[] = [];
  const onFrame = (bytes: Uint8Array): void => void frames.push(decodeFrame(bytes, { from: 'a', to: 'b' }));
  new FrameReader({ onFrame, onClose: () => undefined }).push(answer);
  return frames;
};

describe('tcp transport: hostile streams', () => {
  it.each([
    ['half a preamble and then noise', () => Buffer.concat([preambleBytes.subarray(0, 4), Buffer.alloc(100, 0x41)])],
    ['a length above the limit for unproven peers', () => Buffer.concat([preambleBytes, lengthOf(64 * 1024 + 1)])],
    ['the second-largest length', () => Buffer.concat([preambleBytes, lengthOf(0xffff_fffe)])],
    ['a frame of noise', () => Buffer.concat([preambleBytes, framed(Buffer.alloc(50, 0xff))])],
    [
      'a Raft message before the handshake',
      () => Buffer.concat([preambleBytes, framed(Buffer.from([0xa2, 1, 2, 8, 1]))]),
    ],
    ['more after a close marker', () => Buffer.concat([preambleBytes, lengthOf(0), framed(rawPeer.hello())])],
  ])('closes a connection that sends %s, and delivers nothing', async (_, bytes) => {
    await answerTo(bytes());
    await rawPeer.expectUnharmed();
  });

  it.each([
    ['a truncated length', () => Buffer.concat([preambleBytes, Buffer.from([0, 0])])],
    ['a truncated frame', () => Buffer.concat([preambleBytes, framed(rawPeer.hello()).subarray(0, -1)])],
  ])('waits for the rest of %s until the time limit of the handshake', async (_, bytes) => {
    const answer = await answerTo(bytes());
    expect(answer).toEqual(preambleBytes);
    await rawPeer.expectUnharmed();
  });

  it('reports another version of the framing on both sides', async () => {
    const newer = Buffer.from(preambleBytes);
    newer.writeUInt16BE(2, 6);
    // The dialler learns the version from our preamble, which is sent before anything is read.
    expect(await answerTo(Buffer.concat([newer, framed(rawPeer.hello())]))).toEqual(preambleBytes);
    expect(rawPeer.seen.problems).toEqual([
      {
        address: host,
        reason: expect.stringMatching(/^a node from 127\.0\.0\.1 speaks version 2 .* version 1$/) as string,
      },
    ]);
  });

  it('limits the problems from a peer that keeps changing its id, which cannot hide that of a member', async () => {
    const { cluster, seen } = rawPeer;
    await connectWithManyIds(rawPeer.port);
    expect(seen.problems).toHaveLength(maxReportsPerHost);
    await cluster.make(1, 'c').start(new Recorder());
    await seen.until(() => seen.problems.some(({ reason }) => reason.includes('calls itself "c"')));
  });

  it('limits them before the node has joined a cluster, too', async () => {
    const port = takePort();
    const lines: string[] = [];
    const listener = new PreJoinListener({
      protocol: 'tcp',
      clock: systemClock,
      security: { secret: null, tls: null },
      self: () => identityOf('p'),
      bind: { host, port },
      address: `${host}:${port}`,
      log: { ...silentLog, warn: (_fields: object, line: string) => void lines.push(line) },
    });
    await listener.listen();
    await connectWithManyIds(port);
    await listener.close();
    expect(lines).toHaveLength(maxReportsPerHost);
  });

  it('sends the reason to a peer that is refused', async () => {
    const ping = encodeFrame({ kind: 'ping', sequence: 1, sentMs: 0, skipsWhenBusy: false });
    const answer = framesIn(await answerTo(Buffer.concat([preambleBytes, framed(ping)])));
    expect(answer).toMatchObject([{ kind: 'refused', reason: expect.stringContaining('out of order') as string }]);
    await rawPeer.expectUnharmed();
  });

  it.each([
    ['a frame above the largest size', () => lengthOf(maxFrameBytes + 1)],
    ['noise', () => framed(Buffer.alloc(50, 0xff))],
    ['a second hello', () => framed(rawPeer.hello())],
    ['the end of the connection in the middle of a length', () => Buffer.from([0, 0])],
  ])('ends an admitted stream that sends %s, and delivers nothing', async (_, bytes) => {
    await sendAfterHandshake(bytes());
    await rawPeer.expectUnharmed();
  });

  it('accepts a frame of the largest size from an admitted peer', async () => {
    const largest = numbered(1, maxFrameBytes - 100);
    const { cluster, seen } = rawPeer;
    const b = cluster.make(1, 'b');
    await b.start(new Recorder());
    await seen.until(() => seen.up.length === 1);
    expect(b.send('a', largest)).toBe(true);
    await seen.until(() => seen.frames.length === 1);
    expect(rawPeer.seen.down).toEqual([]);
  });
});
