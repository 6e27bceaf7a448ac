import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  mergeBins,
  recordInBin,
  responseBins,
  routeOf,
  type StoredBin,
} from '../../../../node/src/load/measure/response-bins.ts';

const responses = fc.array(
  fc.record({
    bytes: fc.oneof(
      fc.nat(70),
      fc.nat(2 ** 31 - 1).map((bytes) => bytes * 8),
    ),
    address: fc.constantFrom('', '*', ...Array.from('abcdefghijklmn', (letter) => `/${letter}`)),
    isCompressed: fc.constantFrom<0 | 1>(0, 1),
    timeUs: fc.nat(1e9),
    status: fc.constantFrom(200, 201, 204, 299, 302),
    method: fc.constantFrom('GET', 'DELETE', 'PURGE'),
    route: fc.string().map(routeOf),
  }),
  { maxLength: 40 },
);
type Responses = typeof responses extends fc.Arbitrary<infer Value> ? Value : never;

function recorded(all: Responses): StoredBin[] {
  const bins: StoredBin[] = [];
  for (const { bytes, isCompressed, address, timeUs, status, method, route } of all)
    recordInBin(bins, bytes, isCompressed, address, timeUs, 1, status, method, route);
  return bins;
}

it('bins lose no response, keep at most eight addresses, and do not depend on the order of merging', () => {
  fc.assert(
    fc.property(responses, responses, responses, (one, two, three) => {
      const all = [...one, ...two, ...three];
      const merged = mergeBins([mergeBins([recorded(one), recorded(two)]), recorded(three)]);
      expect(merged).toEqual(mergeBins([mergeBins([recorded(three), recorded(two)]), recorded(one)]));
      expect(merged).toEqual(mergeBins([recorded(all)]));
      expect(merged.reduce((sum, [count]) => sum + count, 0)).toBe(all.length);
      expect(merged.reduce((sum, bin) => sum + bin[3], 0)).toBe(all.reduce((sum, { bytes }) => sum + bytes, 0));
      expect(
        new Set(merged.map((bin) => bin[7]).filter((address) => address.startsWith('/'))).size,
      ).toBeLessThanOrEqual(8);
      expect(responseBins.decode(JSON.parse(JSON.stringify(responseBins.encode(merged) ?? [])), 'here')).toEqual(
        merged,
      );
    }),
  );
});

it('the bins of 0.9.0 stay as they are', () => {
  const old: StoredBin = [2, 5, 6, 11, 900, 1, 0, '/login'];
  expect(responseBins.decode([old, old], 'here')).toEqual([[4, 5, 6, 22, 1_800, 2, 0, '/login']]);
});

it('a route has the words of a path, and no ids, slugs or query', () => {
  const same = ['/items/7', '/items/8?full=1', '/items/red-lamp', '/items/a8Xk2', '/items/%C3%A4'];
  expect(new Set(same.map(routeOf)).size).toBe(1);
  const different = ['/', '/items', '/items/7', '/icons/7', '/items/7.png', '/items/7/reviews', '/items/new'];
  expect(new Set(different.map(routeOf)).size).toBe(different.length);
});

it.for([
  [[0, 1, 1, 1, 1, 0, 0, '']],
  [[1, 2, 1, 1, 1, 0, 0, '']],
  [[1, 1, 1, 1, 1, 0, 0, 'a'.repeat(201)]],
  [[1]],
  [[1, 1, 1, 1, 1, 0, 0, '', 299, 'GET', 0, 0]],
  [[1, 1, 1, 1, 1, 0, 0, '', 200, 'GET']],
])('the bin %j is refused', (bins) =>
  expect(() => responseBins.decode(bins, 'here')).toThrow('cannot read encoded measurements'),
);
