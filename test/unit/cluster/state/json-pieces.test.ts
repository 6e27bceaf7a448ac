import { describe, expect, it } from 'vitest';
import { jsonPieces } from '../../../../node/src/cluster/state/json-pieces.ts';

const textOf = (value: unknown): string => Buffer.concat([...jsonPieces(value)]).toString();

describe('jsonPieces', () => {
  it('gives the same text as JSON.stringify, with sorted keys', () => {
    const value = {
      a: [1, 2.5, 'three', true],
      b: { c: null, d: [{ e: [] }, {}, null], f: 'ü "quoted" 😀' },
      g: Array.from({ length: 2_500 }, (_, at) => at),
      h: [[1, 2], ['x']],
    };
    expect(textOf(value)).toBe(JSON.stringify(value));
    expect(textOf({ b: 1, a: { d: 2, c: undefined, B: 3 } })).toBe('{"a":{"B":3,"d":2},"b":1}');
    expect(textOf(null)).toBe('null');
  });

  it('ends a piece after many small values, which take longer than their text suggests', () => {
    let called = 0;
    const spans = Array.from({ length: 3_000 }, (_, at) => ({ at, errors: {} }));
    const pieces = jsonPieces(
      spans.map((span) => () => {
        called++;
        return span;
      }),
    );
    const first = pieces.next().value!;
    expect(called).toBeLessThan(500);
    expect(Buffer.concat([first, ...pieces]).toString()).toBe(JSON.stringify(spans));
  });

  it('encodes each piece only when it is read', () => {
    const called: number[] = [];
    const lazy = Array.from({ length: 10 }, (_, at) => () => {
      called.push(at);
      return { at, text: '😀'.repeat(20_000) };
    });
    const pieces = jsonPieces(lazy);
    expect(called).toEqual([]);
    const first = pieces.next().value!;
    expect(called).toEqual([0, 1]);
    const text = Buffer.concat([first, ...pieces]).toString();
    expect(JSON.parse(text)).toEqual(lazy.map((value) => value()));
  });
});
