import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { beforeEach, describe, expect, it } from 'vitest';
import { encodeFrame } from '../../../../../node/src/consensus/transport/codec/codec.ts';
import type { WireFrame } from '../../../../../node/src/consensus/transport/codec/frames.ts';
import { silentAfterMs, watchLiveness } from '../../../../../node/src/consensus/transport/stream/liveness.ts';
import { queueLimitBytes, PeerStream } from '../../../../../node/src/consensus/transport/stream/peer-stream.ts';
import { TcpConnection } from '../../../../../node/src/consensus/transport/tcp/wire.ts';
import { closeMarker, lengthOf, preambleBytes } from '../../../../../node/src/consensus/transport/tcp/framing.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

/** A socket without a network. The test provides the incoming bytes, and decides when written bytes have left. */
class FakeSocket extends Duplex {
  readonly written: Buffer[] = [];
  /** Callbacks of writes that the kernel has not accepted yet. */
  readonly stuck: (() => void)[] = [];
  isStuck = false;

  override _read(): void {
    // The test calls `push`.
  }

  override _write(bytes: Buffer, _encoding: string, done: () => void): void {
    this.written.push(bytes);
    if (this.isStuck) this.stuck.push(done);
    else done();
  }
}

let clock: ManualClock;
let socket: FakeSocket;
let stream: PeerStream;
let got: WireFrame[];
let ended: string[];

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const pong: WireFrame = {
  kind: 'pong',
  sequence: 1,
  sentMs: 0,
  receivedMs: 0,
  repliedMs: 0,
  pauseMs: null,
};
const bulk = (bytes: number): WireFrame => ({ kind: 'response', requestId: 1, body: new Uint8Array(bytes) });
const framed = (frame: WireFrame): Buffer => {
  const bytes = encodeFrame(frame);
  return Buffer.concat([lengthOf(bytes.length), bytes]);
};
async function arrive(...bytes: readonly Buffer[]): Promise<void> {
  socket.push(Buffer.concat(bytes));
  await turn();
}

beforeEach(() => {
  [clock, socket, got, ended] = [new ManualClock(), new FakeSocket(), [], []];
  stream = new PeerStream(new TcpConnection(socket as unknown as Socket), clock, {
    onFrame: (frame) => void got.push(frame),
    onEnd: (reason, cause) => void ended.push(`${cause}: ${reason}`),
  });
});

describe('TCP connection', () => {
  it('sends the preamble first, then each frame after its length', async () => {
    stream.send(pong);
    stream.send(bulk(100_000));
    await turn();
    expect(Buffer.concat(socket.written)).toEqual(Buffer.concat([preambleBytes, framed(pong), framed(bulk(100_000))]));
  });

  it('counts bytes as queued until the kernel has accepted them', async () => {
    socket.isStuck = true;
    let accepted = 0;
    while (accepted < 100 && stream.send(bulk(1024 * 1024))) accepted += 1;
    expect(accepted * 1024 * 1024).toBeLessThanOrEqual(queueLimitBytes);
    await turn();
    socket.isStuck = false;
    socket.stuck[0]?.();
    await turn();
    expect(stream.queuedBytes).toBe(0);
    expect(stream.send(pong)).toBe(true);
  });

  it('distinguishes a closed connection from a lost one', async () => {
    await arrive(preambleBytes, framed(pong), lengthOf(closeMarker));
    expect(got).toEqual([pong]);
    expect(ended).toEqual([expect.stringMatching(/^lost: closed: /)]);
    expect(socket.destroyed).toBe(true);
  });

  it('treats an end without a close marker as a reset', async () => {
    await arrive(preambleBytes, framed(pong).subarray(0, -1));
    socket.push(null);
    await turn();
    expect(got).toEqual([]);
    expect(ended).toEqual([expect.stringMatching(/^lost: reset: /)]);
  });

  it('ends at the first bytes that break the framing, and reports them', async () => {
    await arrive(preambleBytes, lengthOf(0x7fff_ffff), framed(pong));
    expect(got).toEqual([]);
    expect(ended).toEqual([expect.stringMatching(/^lost: reset: .*2147483647 bytes/)]);
  });

  it('reports a peer with another version of the framing', async () => {
    const other = Buffer.from(preambleBytes);
    other.writeUInt16BE(2, 6);
    await arrive(other);
    expect(ended).toEqual([expect.stringMatching(/^version: .*version 2 .* version 1$/)]);
  });

  it('on close, sends the last frame and a close marker, ignores further data, and cuts a peer that does not close', async () => {
    await turn();
    stream.close({ kind: 'refused', reason: 'because' });
    await arrive(preambleBytes, framed(pong));
    const sent = Buffer.concat([preambleBytes, framed({ kind: 'refused', reason: 'because' }), lengthOf(closeMarker)]);
    expect(Buffer.concat(socket.written)).toEqual(sent);
    expect([got, ended, socket.destroyed]).toEqual([[], [], false]);
    clock.advance(1_000);
    expect(socket.destroyed).toBe(true);
  });
});

describe('the bytes of an incomplete frame', () => {
  it('count as signs of life, whereas sent bytes do not', async () => {
    const silences: number[] = [];
    watchLiveness(
      clock,
      stream,
      () => stream.send(bulk(500_000)),
      () => void silences.push(clock.nowMs()),
    );
    await arrive(Buffer.concat([preambleBytes, lengthOf(100)]));
    for (let index = 0; index < 10; index += 1) {
      clock.advance(silentAfterMs / 2);
      await arrive(Buffer.from('x'));
    }
    expect(silences).toEqual([]);
    clock.advance(2 * silentAfterMs);
    expect(silences).toHaveLength(1);
  });
});
