import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { byDepth } from '../../../../../support/depth.ts';
import { damaged, encodeBlock, responseFrames } from './generated.ts';
import { byteByByte, frame, frames, pseudoHeaders, replay, type RecordedSession } from './wire.ts';

const mebibyte = 1024 * 1024;
const times = (count: number, bytes: Buffer): Buffer => Buffer.alloc(count * bytes.length, bytes);
const dataOn = (stream: number, bytes: number): Buffer =>
  times(bytes / 16_384, frame(0, 0, stream, Buffer.alloc(16_384)));

/** Returns a session with the streams 1 and 3. */
function opened(settings = {}): RecordedSession {
  const client = replay(['GET', 'GET'], [frames.settings(settings)]);
  client.output();
  return client;
}

/** Adds up the DATA or the window increments in some frames, for each stream. */
function sumsOf(kind: 'data' | 'window', bytes: Buffer): Record<number, number> {
  const sums: Record<number, number> = {};
  for (let at = 0; at < bytes.length; at += 9 + bytes.readUIntBE(at, 3)) {
    if (bytes[at + 3] !== (kind === 'data' ? 0 : 8)) continue;
    const stream = bytes.readUInt32BE(at + 5);
    sums[stream] = (sums[stream] ?? 0) + (kind === 'data' ? bytes.readUIntBE(at, 3) : bytes.readUInt32BE(at + 9));
  }
  return sums;
}

describe('flow control', () => {
  it('lets a download have 6 MiB in flight in each round trip', () => {
    const greeting = replay([], []).output().subarray(24);
    expect(greeting.includes(frames.settings({ 4: 6 * mebibyte }).subarray(9))).toBe(true);
    expect(sumsOf('window', greeting)).toEqual({ 0: 15 * mebibyte - 65_535 });
    const client = opened().receive([frames.head(1)]);
    for (let round = 0; round < 3; round++)
      expect(sumsOf('window', client.receive([dataOn(1, 6 * mebibyte)]).output())).toEqual({
        0: 6 * mebibyte,
        1: 6 * mebibyte,
      });
  });

  it('holds up only the stream whose reader is behind, and enforces its window', () => {
    const client = opened();
    client.consumes = false;
    expect(sumsOf('window', client.receive([frames.head(1), dataOn(1, 6 * mebibyte)]).output())).toEqual({
      0: 6 * mebibyte,
    });
    expect(client.receive([frames.data]).violation).toContain('more than flow control allows');
  });

  it('keeps an upload within both windows, also if a setting makes one negative', () => {
    const client = opened({ 4: 100 });
    const sentAfter = (...pieces: Buffer[]): number => sumsOf('data', client.receive(pieces).output())[5] ?? 0;
    client.request(pseudoHeaders('POST'), Buffer.alloc(70_000));
    expect(sentAfter()).toBe(100);
    expect(sentAfter(frames.settings({ 4: 10 }), frames.windowUpdate(5, 50))).toBe(0);
    expect(sentAfter(frames.windowUpdate(5, 50))).toBe(10);
    expect([sentAfter(frames.settings({ 4: mebibyte })), client.drains]).toEqual([65_535 - 110, 0]);
    expect([sentAfter(frames.windowUpdate(0, mebibyte)), client.drains]).toEqual([70_000 - 65_535, 1]);
  });

  it('lets uploads take turns, waits for the transport, and stops at an early response', () => {
    const client = opened({ 4: 2 ** 30 }).receive([frames.windowUpdate(0, 2 ** 30)]);
    for (let count = 0; count < 2; count++) client.request(pseudoHeaders('POST'), Buffer.alloc(mebibyte));
    expect(sumsOf('data', client.session.takeOutput()!)).toEqual({ 5: mebibyte / 8, 7: mebibyte / 8 });
    expect(client.session.takeOutput()).toBeNull();
    const rest = client.receive([frames.head(5, true)]).output();
    expect(rest.indexOf(frame(3, 0, 5, [0, 0, 0, 8]))).toBe(0);
    expect(sumsOf('data', rest)).toEqual({ 7: (7 * mebibyte) / 8 });
  });
});

it('applies the late frames of a cancelled stream to the table and the window, and takes them for no flood', () => {
  const client = opened();
  client.session.reset(client.session.streams.get(1)!, 8);
  const head = frame(1, 4, 1, [0x88, ...encodeBlock([['x-tag', 'a']])]);
  client.receive([head, dataOn(1, mebibyte), times(50_000, frames.data), frame(1, 5, 3, [0x88, 0xbe])]);
  expect(client.responses).toMatchObject([{ statuses: [] }, { headers: [['x-tag', 'a']], end: 'complete' }]);
  expect(sumsOf('window', client.output())).toEqual({ 0: mebibyte });
});

describe('a hostile server', () => {
  it.each([
    ['PING', [], frames.ping],
    ['SETTINGS', [], frames.settings()],
    ['WINDOW_UPDATE', [], frames.windowUpdate(0, 1)],
    ['PRIORITY', [], frame(2, 0, 1, [0, 0, 0, 0, 1])],
    ['RST_STREAM', [], frames.reset(8)],
    ['GOAWAY', [], frames.goAway(3, 0)],
    ['unknown frames', [], frame(99, 0, 0)],
    ['status 103', [], frame(1, 4, 1, encodeBlock([[':status', '103']]))],
    ['empty DATA', [frames.head(1)], frame(0, 0, 1)],
    ['padding', [frames.head(1)], frame(0, 8, 1, [1, 0])],
    ['DATA after the end', [frames.head(1, true)], frames.data],
    ['CONTINUATION', [frame(1, 0, 1)], frame(9, 0, 1, Buffer.alloc(100, 0x90))],
    ['empty CONTINUATION', [frame(1, 0, 1)], frame(9, 0, 1)],
  ])('loses its connection for a flood of %s', (_, before, repeated) => {
    const client = opened().receive(before);
    const sent = Array.from({ length: 21 }, () => client.receive([times(1000, repeated)]).output());
    expect(client.violation).toMatch(/floods|do not end/);
    expect(Buffer.concat(sent).subarray(-17)).toEqual(frames.goAway(0, 11));
  });

  it('cannot pile up acknowledgements that it does not read', () => {
    const client = opened().receive([frames.head(1), times(100_000, Buffer.concat([frames.ping, frames.data]))]);
    expect(client.violation).toContain('floods');
    expect(client.output().length).toBeLessThan(200_000);
  });

  it('is told from one that pings a quiet stream for hours', () => {
    const client = opened();
    for (; client.nowMs < 30_000_000; client.nowMs += 100_000) client.receive([times(100, frames.ping)]).output();
    expect(client.receive([frames.ping]).output()).toEqual(frame(6, 1, 0, frames.ping.subarray(9)));
  });

  it('fails only one stream with headers that expand to 40 MB', () => {
    const large = ['x-large', 'e'.repeat(4000)] as const;
    const bomb = frame(1, 5, 1, [0x88, ...encodeBlock([large]), ...Buffer.alloc(10_000, 0xbe)]);
    expect(opened().receive([bomb, frame(1, 5, 3, [0x88, 0xbe])]).responses).toMatchObject([
      { headers: [], end: 11 },
      { headers: [large], end: 'complete' },
    ]);
  });

  it('can neither push a response nor make the client wait for a huge frame', () => {
    expect(opened().receive([frame(5, 4, 1, [0, 0, 0, 2])]).violation).toContain('push is off');
    expect(opened().receive([frame(0, 0, 1, Buffer.alloc(16_385)).subarray(0, 9)]).violation).toContain('invalid size');
  });

  it('causes no exception with any bytes, and the outcome does not depend on how they are cut', () => {
    const anyFrame = fc.tuple(fc.nat(10), fc.nat(63), fc.nat(3), fc.uint8Array()).map((parts) => frame(...parts));
    const input = fc.oneof(
      damaged(responseFrames.map((pieces) => Buffer.concat(pieces))),
      fc
        .array(anyFrame, { maxLength: 3 })
        .map((pieces) => Buffer.concat([frames.settings(), frames.head(1), ...pieces])),
    );
    const property = fc.property(input, (bytes) => {
      const [whole, cut] = [[bytes], byteByByte(bytes)].map((pieces) => {
        const client = replay(['GET', 'HEAD'], pieces);
        // A body that is too long fails at the piece that exceeds its length, so the part before it differs.
        const responses = client.responses.map((seen) => (typeof seen.end === 'number' ? seen.end : seen));
        return [client.violation, responses, client.output().toString('hex')];
      });
      expect(cut).toEqual(whole);
    });
    fc.assert(property, { numRuns: byDepth({ quick: 300, all: 3_000, soak: 50_000 }) });
  }, 600_000);
});
