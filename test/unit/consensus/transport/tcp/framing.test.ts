import fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { maxFrameBytes } from '../../../../../node/src/consensus/transport/stream/wire.ts';
import {
  closeMarker,
  FrameReader,
  lengthOf,
  preambleBytes,
} from '../../../../../node/src/consensus/transport/tcp/framing.ts';

let seen: string[];
let reader: FrameReader;

beforeEach(() => {
  seen = [];
  reader = new FrameReader({
    onFrame: (bytes) => void seen.push(Buffer.from(bytes).toString('hex')),
    onClose: () => void seen.push('close'),
  });
});

const framed = (frame: Uint8Array): Buffer => Buffer.concat([lengthOf(frame.length), frame]);
const hex = (frames: readonly Uint8Array[]): string[] => frames.map((frame) => Buffer.from(frame).toString('hex'));

describe('TCP framing', () => {
  it('returns each frame, however the network splits the bytes', () => {
    const frames = fc.array(fc.uint8Array({ minLength: 1, maxLength: 300 }), { maxLength: 20 });
    fc.assert(
      fc.property(frames, fc.array(fc.integer({ min: 1, max: 400 }), { minLength: 1 }), (sent, cuts) => {
        const got: Uint8Array[] = [];
        const fresh = new FrameReader({ onFrame: (bytes) => void got.push(bytes.slice()), onClose: () => undefined });
        let bytes = Buffer.concat([preambleBytes, ...sent.map(framed)]);
        for (let index = 0; bytes.length > 0; index += 1) {
          const size = cuts[index % cuts.length]!;
          fresh.push(bytes.subarray(0, size));
          bytes = bytes.subarray(size);
        }
        expect(hex(got)).toEqual(hex(sent));
      }),
    );
  });

  it('waits for the end of a frame', () => {
    reader.push(Buffer.concat([preambleBytes, framed(Buffer.from('abcd'))]).subarray(0, -1));
    expect(seen).toEqual([]);
    reader.push(Buffer.from('d'));
    expect(seen).toEqual(hex([Buffer.from('abcd')]));
  });

  it('waits for the end of the preamble', () => {
    reader.push(preambleBytes.subarray(0, 7));
    reader.push(Buffer.concat([preambleBytes.subarray(7), framed(Buffer.from('x')), lengthOf(closeMarker)]));
    expect(seen).toEqual([...hex([Buffer.from('x')]), 'close']);
  });

  it.each([0, 1, 5])('rejects a preamble with a different byte %i', (index) => {
    const other = Buffer.from(preambleBytes);
    other[index]! ^= 1;
    expect(() => reader.push(other)).toThrow('another protocol');
  });

  it('reports both versions if they differ', () => {
    const other = Buffer.from(preambleBytes);
    other.writeUInt16BE(258, 6);
    expect(() => reader.push(other)).toThrow(
      expect.objectContaining({
        isOtherVersion: true,
        message: expect.stringMatching(/version 258 .* version 1/) as string,
      }),
    );
  });

  it('accepts frames up to 64 KiB from an unproven peer', () => {
    reader.push(Buffer.concat([preambleBytes, framed(Buffer.alloc(64 * 1024))]));
    expect(seen).toHaveLength(1);
    expect(() => reader.push(lengthOf(64 * 1024 + 1))).toThrow('65537 bytes');
  });

  it('accepts frames up to the largest size from a trusted peer, and rejects a larger one by its length', () => {
    reader.trust();
    reader.push(Buffer.concat([preambleBytes, framed(Buffer.alloc(maxFrameBytes))]));
    expect(seen).toHaveLength(1);
    expect(() => reader.push(lengthOf(maxFrameBytes + 1))).toThrow(`${maxFrameBytes + 1} bytes`);
  });

  it('delivers nothing more after a handler has stopped it', () => {
    const frames: number[] = [];
    const stopping = new FrameReader({
      onFrame: (bytes) => {
        frames.push(bytes.length);
        stopping.stop();
      },
      onClose: () => void frames.push(0),
    });
    stopping.push(Buffer.concat([preambleBytes, framed(Buffer.from('x')), framed(Buffer.from('y'))]));
    stopping.push(lengthOf(closeMarker));
    expect(frames).toEqual([1]);
  });
});
