import { beforeEach, describe, expect, it, vi } from 'vitest';
import { encodeFrame } from '../../../../../node/src/consensus/transport/codec/codec.ts';
import type { WireFrame } from '../../../../../node/src/consensus/transport/codec/frames.ts';
import {
  pingIntervalMs,
  silentAfterMs,
  watchLiveness,
} from '../../../../../node/src/consensus/transport/stream/liveness.ts';
import {
  queueLimitBytes,
  maxQueuedChunkBytes,
  PeerStream,
  progressIntervalMs,
} from '../../../../../node/src/consensus/transport/stream/peer-stream.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { FakeConnection } from './fake-connection.ts';

let clock: ManualClock;
let connection: FakeConnection;
let stream: PeerStream;
let ended: string[];
let got: WireFrame[];

const bulk = (bytes: number): WireFrame => ({ kind: 'response', requestId: 1, body: new Uint8Array(bytes) });
const pong: WireFrame = { kind: 'pong', sequence: 1, sentMs: 0, receivedMs: 0, repliedMs: 0 };
const arrive = (frame: WireFrame): void => connection.handlers.onFrame(encodeFrame(frame));

beforeEach(() => {
  [clock, connection, ended, got] = [new ManualClock(), new FakeConnection(), [], []];
  stream = new PeerStream(connection, clock, {
    onFrame: (frame) => void got.push(frame),
    onEnd: (reason) => void ended.push(reason),
  });
});

describe('peer stream', () => {
  it('drops frames at the queue limit, and accepts frames again when bytes have left', () => {
    let accepted = 0;
    while (stream.send(bulk(1024 * 1024))) accepted += 1;
    expect(accepted).toBe(queueLimitBytes / 1024 / 1024);
    expect(stream.queuedBytes).toBeGreaterThanOrEqual(queueLimitBytes);
    connection.written[0]?.done();
    expect(stream.send(bulk(10))).toBe(true);
  });

  it('does not encode a frame that it drops, because senders with much to send try often', () => {
    while (stream.send(bulk(1024 * 1024)));
    const body = vi.fn(() => new Uint8Array(1));
    const refused: WireFrame = Object.defineProperty({ ...bulk(1) }, 'body', { get: body });
    expect(stream.send(refused)).toBe(false);
    expect(body).not.toHaveBeenCalled();
  });

  it('queues a limited number of snapshot chunks, and sends one only when nothing else is queued (S11)', () => {
    const chunk = (offset: number): WireFrame => ({
      kind: 'snapshotChunk',
      index: 1,
      term: 1,
      leaderTerm: 1,
      fileBytes: 1e9,
      checksum: 7,
      offset,
      data: new Uint8Array(60_000),
    });
    let taken = 0;
    while (stream.send(chunk(taken))) taken += 1;
    expect(taken * 60_000).toBeGreaterThan(maxQueuedChunkBytes - 120_000);
    expect(connection.written).toHaveLength(1);
    expect(stream.send(pong)).toBe(true);
    expect(connection.written).toHaveLength(2);
    connection.written[0]!.done();
    expect(connection.written).toHaveLength(2);
    connection.written[1]!.done();
    expect(connection.written).toHaveLength(3);
    expect(stream.send(chunk(taken))).toBe(true);
  });

  it('reports from time to time that a long frame is arriving, but not for short ones', () => {
    let reports = 0;
    stream.handlers = { ...stream.handlers, onArriving: () => void (reports += 1) };
    for (let index = 0; index < 10; index += 1) {
      clock.advance(pingIntervalMs);
      arrive(pong);
      connection.handlers.onProgress();
    }
    expect(reports).toBe(0);
    for (let ms = 0; ms < 10 * progressIntervalMs; ms += 1) {
      clock.advance(1);
      connection.handlers.onProgress();
    }
    expect(reports).toBe(10);
    stream.close();
    clock.advance(progressIntervalMs);
    connection.handlers.onProgress();
    expect(reports).toBe(10);
  });

  it('reports its end once, and delivers nothing after it', () => {
    connection.handlers.onEnd('reset: read ECONNRESET', 'lost');
    connection.handlers.onEnd('reset: the connection was lost', 'lost');
    arrive(pong);
    expect(ended).toEqual(['reset: read ECONNRESET']);
    expect(got).toEqual([]);
    expect(stream.send(pong)).toBe(false);
    expect(connection.destroyed).toBe(1);
  });

  it('ends at the first invalid frame', () => {
    connection.handlers.onFrame(Buffer.alloc(20, 0xff));
    arrive(pong);
    expect(ended).toEqual([expect.stringMatching(/^reset: /)]);
    expect(got).toEqual([]);
  });

  it('on close, sends the last frame, reports no end, and cuts a peer that does not react', () => {
    stream.close({ kind: 'refused', reason: 'because' });
    expect(connection.written.map(({ bytes }) => bytes)).toEqual([encodeFrame({ kind: 'refused', reason: 'because' })]);
    connection.handlers.onEnd('reset: the connection was lost', 'lost');
    expect(ended).toEqual([]);
    expect(connection.destroyed).toBe(0);
    clock.advance(1_000);
    expect(connection.destroyed).toBe(1);
  });
});

describe('liveness', () => {
  let ticks = 0;
  let silent = 0;
  const watch = (): (() => void) => {
    [ticks, silent] = [0, 0];
    return watchLiveness(
      clock,
      stream,
      () => void (ticks += 1),
      () => void (silent += 1),
    );
  };

  it('a peer that answers every ping stays alive', () => {
    watch();
    for (let index = 0; index < 100; index += 1) {
      clock.advance(pingIntervalMs);
      arrive(pong);
    }
    expect([ticks, silent]).toEqual([100, 0]);
  });

  it('a silent peer is reported once, at most one interval after the limit', () => {
    watch();
    clock.advance(silentAfterMs);
    expect(silent).toBe(0);
    clock.advance(pingIntervalMs);
    expect(silent).toBe(1);
    clock.advance(60_000);
    expect(silent).toBe(1);
  });

  it('a pause of this process does not count as silence of the peer (L9)', () => {
    watch();
    clock.stall(30_000);
    expect(silent).toBe(0);
    clock.advance(silentAfterMs + 2 * pingIntervalMs);
    expect(silent).toBe(1);
  });

  it('a peer that sends keepalives is alive, even if its pong is late', () => {
    watch();
    for (let index = 0; index < 20; index += 1) {
      clock.advance(silentAfterMs / 2);
      connection.handlers.onProgress();
    }
    expect(silent).toBe(0);
  });
});
