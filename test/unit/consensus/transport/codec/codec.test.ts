import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import protobuf from 'protobufjs';
import { describe, expect, it } from 'vitest';
import type { AppendRequest } from '../../../../../node/src/consensus/raft/messages.ts';
import {
  decodeFrame,
  encodeFrame,
  InvalidFrameError,
} from '../../../../../node/src/consensus/transport/codec/codec.ts';
import type { WireFrame } from '../../../../../node/src/consensus/transport/codec/frames.ts';

const proto = fileURLToPath(new URL('../../../../../proto/tutti/peer/v1/peer.proto', import.meta.url));
const frameType = protobuf.loadSync(proto).lookupType('tutti.peer.v1.Frame');
const ends = { from: 'a', to: 'b' };
const count = fc.maxSafeNat();
const bytes = fc.uint8Array({ maxLength: 200 }).map((all) => Buffer.from(all));
const text = fc.string({ unit: 'grapheme', maxLength: 40 });
const instant = fc.double({ noNaN: true });
const pauseMs = fc.option(fc.nat());

const identity = fc.record({
  nodeId: text,
  incarnation: text,
  session: text,
  clusterId: fc.option(text),
  listedSize: fc.nat(),
  listedHash: fc.option(text),
  region: text,
  apiAddress: text,
  electionPriority: fc.nat(),
  isLearner: fc.boolean(),
  timings: fc.option(fc.record({ heartbeatMs: instant, electionTimeoutMinMs: instant })),
  readableFormat: fc.option(fc.nat()),
  neededFormat: fc.option(fc.nat()),
});
const entry = fc.record({
  index: count,
  term: count,
  kind: fc.constantFrom('noop', 'membership', 'command'),
  data: bytes,
});
const envelope = { from: fc.constant('a'), to: fc.constant('b'), term: count };

/** One arbitrary for each kind of frame. If one is missing, this does not compile. */
const kinds = {
  hello: fc.record({ protocolVersion: fc.nat(), identity, address: text, expectedId: fc.option(text) }),
  welcome: fc.record({ protocolVersion: fc.nat(), identity }),
  confirm: fc.record({}),
  admitted: fc.record({ notice: fc.option(text) }),
  refused: fc.record({ reason: text }),
  ping: fc.record({
    sequence: count,
    sentMs: instant,
    pauseMs,
    lost: fc.option(fc.record({ ids: fc.array(text) })),
    skipsWhenBusy: fc.boolean(),
  }),
  pong: fc.record({
    sequence: count,
    sentMs: instant,
    receivedMs: instant,
    repliedMs: instant,
    pauseMs,
  }),
  part: fc.record({ lane: fc.nat(), data: bytes, isLast: fc.boolean() }),
  partAck: fc.constant({}),
  request: fc.record({ requestId: count, method: text, body: bytes }),
  response: fc.record({ requestId: count, body: bytes }),
  failure: fc.record({ requestId: count, code: text, message: text }),
  snapshotChunk: fc.record({
    index: count,
    term: count,
    leaderTerm: count,
    fileBytes: count,
    checksum: fc.nat({ max: 2 ** 32 - 1 }),
    offset: count,
    data: bytes,
  }),
  snapshotAck: fc.record({
    index: count,
    checksum: fc.nat({ max: 2 ** 32 - 1 }),
    offset: count,
    isDone: fc.boolean(),
    refusal: fc.option(text),
  }),
  raft: fc.record({
    message: fc.oneof(
      fc.record({
        ...envelope,
        kind: fc.constant('voteRequest'),
        preVote: fc.boolean(),
        lastLogIndex: count,
        lastLogTerm: count,
        transfer: fc.boolean(),
      }),
      fc.record({ ...envelope, kind: fc.constant('timeoutNow'), lastLogIndex: count, lastLogTerm: count }),
      fc.record({
        ...envelope,
        kind: fc.constant('voteResponse'),
        preVote: fc.boolean(),
        requestTerm: count,
        granted: fc.boolean(),
        reason: text,
      }),
      fc.record({
        ...envelope,
        kind: fc.constant('appendRequest'),
        prevLogIndex: count,
        prevLogTerm: count,
        entries: fc.array(entry, { maxLength: 5 }),
        commitIndex: count,
      }),
      fc.record({
        ...envelope,
        kind: fc.constant('appendResponse'),
        success: fc.boolean(),
        index: count,
        hintIndex: count,
        hintTerm: count,
      }),
      fc.record({ ...envelope, kind: fc.constant('heartbeat'), commitIndex: count, round: count, leaseMs: count }),
      fc.record({
        ...envelope,
        kind: fc.constant('heartbeatResponse'),
        maxIdleMs: fc.option(count),
        round: count,
        leaseMs: count,
        isReplaying: fc.boolean(),
      }),
    ),
  }),
} satisfies Record<WireFrame['kind'], fc.Arbitrary<object>>;

describe('codec', () => {
  it.each(Object.entries(kinds))('decodes its %s frames, also as protobufjs rewrites them', (kind, arbitrary) => {
    fc.assert(
      fc.property(arbitrary as fc.Arbitrary<object>, (fields) => {
        const frame = { kind, ...fields } as unknown as WireFrame;
        const own = encodeFrame(frame);
        expect(decodeFrame(own, ends)).toEqual(frame);
        expect(decodeFrame(frameType.encode(frameType.decode(own)).finish(), ends)).toEqual(frame);
      }),
      { numRuns: 200 },
    );
  });

  it('skips fields that a newer node may add', () => {
    // A ping with the fields 9 (varint), 10 (8 bytes), 11 (2 bytes) and 12 (4 bytes) before the sequence.
    const ping = [0x48, 0x96, 0x01, 0x51, 1, 2, 3, 4, 5, 6, 7, 8, 0x5a, 2, 9, 9, 0x65, 1, 2, 3, 4, 0x08, 7];
    const unknown = Buffer.from([0xf8, 0x07, 1, 0x32, ping.length, ...ping]);
    expect(decodeFrame(unknown, ends)).toEqual({
      kind: 'ping',
      sequence: 7,
      sentMs: 0,
      pauseMs: null,
      lost: null,
      skipsWhenBusy: false,
    });
  });

  it('sets the proven ends of the stream in a Raft message, whatever the sender claimed', () => {
    const forged: WireFrame = {
      kind: 'raft',
      message: {
        kind: 'heartbeat',
        from: 'somebody else',
        to: 'nobody',
        term: 3,
        commitIndex: 2,
        round: 1,
        leaseMs: 0,
      },
    };
    expect(decodeFrame(encodeFrame(forged), ends)).toMatchObject({ message: { from: 'a', to: 'b' } });
  });

  it('accepts 2^53 - 1 and rejects 2^53 in both directions', () => {
    const ping = (sequence: number): WireFrame => ({
      kind: 'ping',
      sequence,
      sentMs: 0,
      pauseMs: null,
      lost: null,
      skipsWhenBusy: false,
    });
    expect(decodeFrame(encodeFrame(ping(2 ** 53 - 1)), ends)).toEqual(ping(2 ** 53 - 1));
    expect(() => encodeFrame(ping(2 ** 53))).toThrow('whole number');
    expect(() => encodeFrame(ping(-1))).toThrow('whole number');
    // A ping (field 6) whose only field is the sequence 2^53 as a varint.
    const tooLarge = Buffer.from([0x32, 0x09, 0x08, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10]);
    expect(() => decodeFrame(tooLarge, ends)).toThrow('not below 2^53');
  });

  it('sends a text that ends in half of a surrogate pair', () => {
    expect(decodeFrame(encodeFrame({ kind: 'refused', reason: 'a\ud83d' }), ends)).toMatchObject({ reason: 'a\ufffd' });
  });

  it('copies entry data, so that an entry does not keep the network buffer alive', () => {
    const data = Buffer.from([1, 2, 3]);
    const wire = Buffer.from(encodeFrame({ kind: 'response', requestId: 1, body: data }));
    const frame = decodeFrame(wire, ends);
    wire.fill(0);
    expect(frame).toMatchObject({ body: data });
    expect((frame as unknown as { body: Uint8Array }).body.buffer.byteLength).toBeLessThanOrEqual(8 * 1024);
  });

  it('never overlaps copied data, whether it shares a pool or has its own buffer', () => {
    const sizes = [0, 1, 4_000, 4_096, 4_097, 100, 8_192, 8_193, 4_000, 200, 70_000, 1];
    const bodies = sizes.map((size, at) => Buffer.alloc(size, at + 1));
    const kept = bodies.map((body) => decodeFrame(encodeFrame({ kind: 'response', requestId: 1, body }), ends));
    kept.forEach((frame, at) => expect(frame).toEqual({ kind: 'response', requestId: 1, body: bodies[at] }));
  });

  it('reuses the bytes of an append request only for an equal one', () => {
    const entries = [1, 2].map((index) => ({ index, term: 3, kind: 'command', data: Buffer.from([index]) }) as const);
    const append: AppendRequest = {
      kind: 'appendRequest',
      from: 'a',
      to: 'b',
      term: 3,
      prevLogIndex: 0,
      prevLogTerm: 0,
      commitIndex: 0,
      entries,
    };
    const others: readonly Partial<AppendRequest>[] = [
      { to: 'c' },
      { term: 4 },
      { prevLogIndex: 7 },
      { prevLogTerm: 2 },
      { commitIndex: 1 },
      { entries: entries.slice(1) },
      { entries: [entries[0]!, { ...entries[1]!, data: Buffer.from([9]) }] },
    ];
    for (const change of others) {
      const message = { ...append, ...change };
      encodeFrame({ kind: 'raft', message: append });
      const decoded = decodeFrame(encodeFrame({ kind: 'raft', message }), { from: 'a', to: message.to });
      expect(decoded).toEqual({ kind: 'raft', message });
    }
  });

  it('returns a frame or throws an InvalidFrameError for any bytes', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), (garbage) => {
        try {
          decodeFrame(garbage, ends);
        } catch (error) {
          expect(error).toBeInstanceOf(InvalidFrameError);
        }
      }),
      { numRuns: 2_000 },
    );
  });

  it.each([
    ['a hello without its identity', [0x0a, 0], 'identity is missing'],
    ['an entry without its kind', [0x92, 1, 2, 0x22, 0], 'kind is missing'],
  ])('rejects %s', (_, bytes, problem) => {
    const decode = (): WireFrame => decodeFrame(Uint8Array.from(bytes), ends);
    expect(decode).toThrow(InvalidFrameError);
    expect(decode).toThrow(problem);
  });

  it('rejects an entry of an unknown kind', () => {
    // An appendRequest (field 18) with one entry (field 4) whose kind (field 3) is 9.
    const unknown = Buffer.from([0x92, 0x01, 0x04, 0x22, 0x02, 0x18, 0x09]);
    expect(() => decodeFrame(unknown, ends)).toThrow('unknown value 9');
  });
});
