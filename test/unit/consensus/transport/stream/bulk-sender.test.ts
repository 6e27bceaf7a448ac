import { randomBytes } from 'node:crypto';
import { deflateRawSync } from 'node:zlib';
import { expect, it, vi } from 'vitest';
import type { Pong, WireFrame } from '../../../../../node/src/consensus/transport/codec/frames.ts';
import { BulkSender } from '../../../../../node/src/consensus/transport/stream/bulk-sender.ts';
import { partBytes, PartReceiver } from '../../../../../node/src/consensus/transport/stream/parts.ts';
import { PeerStream } from '../../../../../node/src/consensus/transport/stream/peer-stream.ts';
import { maxFrameBytes } from '../../../../../node/src/consensus/transport/stream/wire.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { FakeConnection } from './fake-connection.ts';

const ends = { from: 'a', to: 'b' };
const pong: Pong = { kind: 'pong', sequence: 1, sentMs: -1, receivedMs: 0, repliedMs: 0 };
const oneWayMs = 125;
const request = (bytes: number): WireFrame => ({
  kind: 'request',
  requestId: 1,
  method: 'm',
  body: randomBytes(bytes),
});
const append = (index: number, bytes: number): WireFrame => {
  const entries = [{ index, term: 1, kind: 'command', data: randomBytes(bytes) }] as const;
  const position = { prevLogIndex: index - 1, prevLogTerm: 1, commitIndex: 0 };
  return { kind: 'raft', message: { kind: 'appendRequest', ...ends, term: 1, ...position, entries } };
};

interface Path {
  readonly clock: ManualClock;
  readonly sender: BulkSender;
  readonly arrived: { readonly frame: WireFrame; readonly atMs: number }[];
}

/** A path of 10 Mbit/s that buffers any amount, as a kernel nearly does. */
function openPath(roundTripMs: number | null = 2 * oneWayMs): Path {
  const clock = new ManualClock();
  const arrived: Path['arrived'] = [];
  const open = (own: FakeConnection, other: FakeConnection, onFrame: (frame: WireFrame) => void): PeerStream => {
    let freeAtMs = 0;
    own.write = (bytes, written) => {
      freeAtMs = Math.max(freeAtMs, clock.nowMs()) + bytes.length / 1_250;
      clock.at(freeAtMs + oneWayMs, () => other.handlers.onFrame(bytes));
      written();
    };
    return new PeerStream(own, clock, { onFrame, onEnd: (reason) => expect.unreachable(reason) });
  };
  const [near, far] = [new FakeConnection(), new FakeConnection()];
  open(far, near, (frame) => arrived.push({ frame, atMs: clock.nowMs() })).trust(ends);
  const sender: BulkSender = new BulkSender(
    open(near, far, () => sender.parts.acknowledged()),
    clock,
  );
  sender.onPong(pong, roundTripMs);
  return { clock, sender, arrived };
}

it('fills a long path with a large request, and lets small appends overtake it', () => {
  const { clock, sender, arrived } = openPath();
  const startMs = clock.nowMs();
  sender.send(request(7_000_000));
  for (let index = 1; index <= 34; index++) {
    sender.send(append(index, 100));
    clock.advance(250);
  }
  clock.advance(250);
  const waits = arrived.filter(({ frame }) => frame.kind === 'raft').map(({ atMs }, at) => atMs - startMs - 250 * at);
  expect(Math.max(...waits) - oneWayMs).toBeLessThan(300);
  expect(arrived).toHaveLength(35);
});

it('keeps appends in order, and does not let them wait for the end of a request', () => {
  const { clock, sender, arrived } = openPath();
  const frames = [request(150_000), append(1, 70_000), append(2, 10)];
  for (const frame of frames) sender.send(frame);
  expect(sender.logTransfer.isBacklogged).toBe(true);
  clock.advance(5_000);
  expect(arrived.map(({ frame }) => frame)).toEqual([frames[1], frames[2], frames[0]]);
  const { movedAtMs } = sender.logTransfer;
  expect(movedAtMs).toBeGreaterThan(arrived[1]!.atMs);
  sender.send(frames[1]!);
  clock.advance(5_000);
  expect(sender.logTransfer, 'a repeat is no progress').toEqual({ movedAtMs, isBacklogged: false });
});

it('sends a near peer whole frames, and takes repeated pongs for progress', () => {
  const { clock, sender, arrived } = openPath();
  const onProgress = vi.fn();
  sender.onPong(pong, 1);
  sender.send(request(200_000), onProgress);
  sender.send(append(1, 10));
  clock.advance(1_000);
  expect(arrived.map(({ frame }) => frame.kind)).toEqual(['request', 'raft']);
  for (const sentMs of [-1, -1, clock.nowMs()]) sender.onPong({ ...pong, sentMs }, 1);
  expect(onProgress).toHaveBeenCalledTimes(2);
});

it.each([
  ['distant', 250, true],
  ['near', 1, false],
])('holds large frames on a new stream until it knows that the peer is %s', (_, roundTripMs, isBacklogged) => {
  const { clock, sender, arrived } = openPath(null);
  const frames = [append(1, 70_000), append(2, 10), request(10)];
  for (const frame of frames) sender.send(frame);
  clock.advance(1_000);
  expect(arrived).toHaveLength(1);
  sender.onPong(pong, roundTripMs);
  expect(sender.logTransfer).toMatchObject({ isBacklogged });
  clock.advance(5_000);
  expect(arrived.map(({ frame }) => frame)).toEqual([frames[2], frames[0], frames[1]]);
});

it('refuses parts that are damaged or would use unbounded memory', () => {
  const receiver = new PartReceiver();
  const add = (data: Uint8Array, lane = 0): unknown => receiver.add({ kind: 'part', lane, data, isLast: false });
  const full = deflateRawSync(Buffer.alloc(partBytes));
  expect(() => add(full, 3)).toThrow('unknown lane');
  expect(() => add(full.subarray(0, 5))).toThrow('cannot be decompressed');
  expect(() => add(deflateRawSync(Buffer.alloc(partBytes + 1)))).toThrow('cannot be decompressed');
  for (let bytes = 0; bytes < maxFrameBytes; bytes += partBytes) add(full);
  expect(() => add(full)).toThrow('too many parts');
});
