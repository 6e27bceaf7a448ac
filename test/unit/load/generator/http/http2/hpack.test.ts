import fc from 'fast-check';
import { expect, it } from 'vitest';
import { HpackDecoder, HpackError } from '../../../../../../node/src/load/generator/http/http2/hpack/decoder.ts';
import { HpackEncoder } from '../../../../../../node/src/load/generator/http/http2/hpack/encoder.ts';
import { byDepth } from '../../../../../support/depth.ts';
import { damaged, encodeBlock, validHeader } from './generated.ts';
import { fieldsOf, pseudoHeaders, type Pair } from './wire.ts';

const numRuns = byDepth({ quick: 300, all: 3_000, soak: 50_000 });
const decode = (block: Buffer, decoder = new HpackDecoder(Infinity)): unknown => decoder.decode(block, 0, block.length);

it('sends a repeated header as one byte, however many paths come in between', () => {
  const encoder = new HpackEncoder();
  const request: Pair[] = [
    ...pseudoHeaders('GET'),
    ['authorization', 'Q'.repeat(900)],
    ['cookie', 'a=1'],
    ['x-tag', 'b'],
  ];
  expect(encodeBlock(request, encoder).length).toBeLessThan(900);
  for (let id = 0; id < 200; id++) encodeBlock([[':path', `/orders/${id}`]], encoder);
  expect(encodeBlock(request, encoder)).toHaveLength(request.length);
});

it('decodes what it encodes, with any bytes and while the table changes its size', () => {
  const text = fc.uint8Array({ maxLength: 4 }).map((bytes) => Buffer.from(bytes).toString('latin1') + 'e'.repeat(30));
  const blocks = fc.tuple(
    fc.array(fc.nat(5000), { maxLength: 2 }),
    fc.array(fc.oneof(validHeader, fc.tuple(text, text))),
  );
  const property = fc.property(fc.array(blocks), (all) => {
    const [encoder, decoder] = [new HpackEncoder(), new HpackDecoder(Infinity)];
    for (const [sizes, pairs] of [...all, ...all.toReversed()]) {
      for (const size of sizes) encoder.limitTable(size);
      expect(decode(encodeBlock(pairs, encoder), decoder)).toEqual(fieldsOf(pairs));
    }
  });
  fc.assert(property, { numRuns: numRuns / 10 });
}, 600_000);

it.each([
  ['80', 'an index is not in the table'],
  ['be', 'an index is not in the table'],
  ['3fe21f', 'the table is larger than allowed'],
  ['8820', 'the table is resized after a header'],
  ['ff808080808000', 'a number is too large'],
  ['017fffffffff7f', 'the last header is incomplete'],
  ['0181ff', 'a Huffman code is invalid'],
  ['018118', 'a Huffman code is invalid'],
  ['0184ffffffff', 'a Huffman code is invalid'],
])('refuses %s, because %s', (hex, problem) => {
  expect(() => decode(Buffer.from(hex, 'hex'))).toThrow(problem);
});

it('throws only its own error for any bytes, and reads none outside of the block', () => {
  const blocks = fc.oneof(
    damaged(fc.array(validHeader, { maxLength: 3 }).map((pairs) => encodeBlock([...pairs, ...pairs]))),
    fc.uint8Array(),
  );
  const property = fc.property(blocks, (block) => {
    const [amidZeros, amidOnes] = [0, 255].map((byte) => {
      try {
        return new HpackDecoder(1000).decode(Buffer.from([byte, ...block, byte, byte]), 1, 1 + block.length);
      } catch (error) {
        if (error instanceof HpackError) return error.message;
        throw error;
      }
    });
    expect(amidZeros).toEqual(amidOnes);
  });
  fc.assert(property, { numRuns });
}, 600_000);
