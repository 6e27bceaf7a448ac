import fc from 'fast-check';
import { HpackEncoder, maxBlockBytes } from '../../../../../../node/src/load/generator/http/http2/hpack/encoder.ts';
import { fieldsOf, frame, frames, type Pair } from './wire.ts';

export function encodeBlock(pairs: readonly Pair[], encoder = new HpackEncoder()): Buffer {
  const block = Buffer.alloc(maxBlockBytes(fieldsOf(pairs)));
  return block.subarray(0, encoder.encode(fieldsOf(pairs), block, 0));
}

export const rarely = <Value>(usual: fc.Arbitrary<Value>, rare: fc.Arbitrary<Value>): fc.Arbitrary<Value> =>
  fc.oneof({ arbitrary: usual, weight: 12 }, rare);

/** The letters make Huffman's code the shorter form, so that the codes of the other bytes are used too. */
const value = fc
  .tuple(fc.uint8Array({ min: 33, maxLength: 6 }), fc.constantFrom(0, 3, 40, 300))
  .map(([bytes, letters]) => Buffer.from(bytes).toString('latin1').replaceAll('\u007f', 'a \tb') + 'e'.repeat(letters));

export const validHeader: fc.Arbitrary<Pair> = fc.tuple(
  fc.oneof(fc.constantFrom('vary', 'link', 'via', 'cache-control', 'x-tag'), fc.stringMatching(/^x[a-z\d_.!-]{1,9}$/)),
  fc.oneof(fc.constantFrom('', 'no-cache', 'a, b'), value),
);

/** These make a response malformed for Node.js and tutti alike. odd-responses/http-cases.ts has those that tutti accepts. */
const oddHeader = fc.constantFrom<Pair>([':status', '200'], [':path', '/'], ['X-Upper', 'a']);
const headers = fc.array(rarely(validHeader, oddHeader), { maxLength: 3 });

const shape = fc.record({
  padding: fc.option(fc.nat(9), { freq: 2 }),
  hasPriority: fc.boolean(),
  cuts: fc.array(fc.nat(30), { maxLength: 2 }),
});
type Shape = typeof shape extends fc.Arbitrary<infer Value> ? Value : never;

function padded(type: number, flags: number, content: readonly number[], { padding }: Shape): Buffer {
  if (padding === null) return frame(type, flags, 1, content);
  return frame(type, flags | 8, 1, [padding, ...content, ...Buffer.alloc(padding)]);
}

function headerFrames(block: Buffer, flags: number, form: Shape): Buffer[] {
  const ends = [...form.cuts.toSorted((x, y) => x - y), Infinity];
  return ends.map((end, at) => {
    const [piece, endHeaders] = [block.subarray(ends[at - 1] ?? 0, end), end === Infinity ? 4 : 0];
    if (at > 0) return frame(9, endHeaders, 1, piece);
    const priority = form.hasPriority ? [0, 0, 0, 0, 7] : [];
    return padded(1, flags | endHeaders | (form.hasPriority ? 32 : 0), [...priority, ...piece], form);
  });
}

const harmless = [
  frames.ping,
  frames.settings({ 99: 1 }),
  frames.windowUpdate(1, 5),
  frame(2, 0, 1, [0, 0, 0, 0, 1]),
  frame(77, 255, 9, [1]),
];
const harmful = [
  frames.reset(2),
  frames.head(2),
  frames.head(5),
  frames.data,
  frame(9, 4, 1),
  frame(0, 0, 0),
  frame(0, 8, 1, [1]),
  frames.windowUpdate(0, 0),
  frames.windowUpdate(1, 2 ** 31 - 1),
  frame(6, 0, 0, [1]),
  frame(4, 0, 1),
  ...[{ 2: 1 }, { 4: 2 ** 31 }, { 5: 100 }].map((values) => frames.settings(values)),
];
const otherFrames = fc.array(rarely(fc.constantFrom(...harmless), fc.constantFrom(...harmful)), { maxLength: 1 });

/** The frames of a response on stream 1, in forms that servers rarely use. About half of the responses are malformed. */
export const responseFrames: fc.Arbitrary<Buffer[]> = fc
  .record({
    early: fc.array(rarely(fc.constantFrom('100', '103'), fc.constant('101')), { maxLength: 1 }),
    status: rarely(fc.constantFrom('200', '404', '999'), fc.constantFrom('204', '304', '103', '20', '099', '2e2')),
    lengths: rarely<string[]>(fc.constantFrom([], ['exact']), fc.constantFrom(['3'], ['-1'], [''], ['exact', '99'])),
    head: headers,
    body: fc.array(fc.uint8Array({ maxLength: 20 }), { maxLength: 3 }),
    trailers: fc.array(headers, { maxLength: 1 }),
    forms: fc.array(fc.tuple(shape, otherFrames), { minLength: 6, maxLength: 6 }),
  })
  .map(({ early, status, lengths, head, body, trailers, forms }) => {
    const encoder = new HpackEncoder();
    // Only Node.js refuses a length with status 204.
    const stated = (status === '204' ? [] : lengths).map((text): Pair => [
      'content-length',
      text.replace('exact', `${Buffer.concat(body).length}`),
    ]);
    const parts: (Pair[] | Uint8Array)[] = [
      ...early.map((each): Pair[] => [[':status', each]]),
      [[':status', status], ...stated, ...head],
      ...body,
      ...trailers,
    ];
    const response = parts.flatMap((part, at) => {
      const [form, others] = forms[at]!;
      const flags = at === parts.length - 1 ? 1 : 0;
      return others.concat(
        Array.isArray(part)
          ? headerFrames(encodeBlock(part, encoder), flags, form)
          : [padded(0, flags, [...part], form)],
      );
    });
    return [frames.settings(), ...response];
  });

/** Changes, inserts and removes a few bytes. */
export function damaged(original: fc.Arbitrary<Buffer>): fc.Arbitrary<Buffer> {
  const edit = fc.tuple(fc.noBias(fc.nat()), rarely(fc.constant(1), fc.nat(3)), fc.nat(255));
  return fc.tuple(original, fc.array(edit, { minLength: 1, maxLength: 3 })).map(([bytes, edits]) => {
    const changed = [...bytes];
    for (const [at, removed, byte] of edits) changed.splice(at % (changed.length + 1), removed, byte);
    return Buffer.from(changed);
  });
}
