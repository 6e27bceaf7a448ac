import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { arrivalsBefore, arrivalTimeMs, defaultInFlightLimit } from '../../../../node/src/load/schedule/arrivals.ts';
import { inFlightShare, OwnArrivals, tableAt } from '../../../../node/src/load/schedule/stripes.ts';
import type { StripeTable } from '../../../../node/src/load/schedule/types.ts';
import { countStripe, ownerOf, usersOf, usersOfNode } from '../../../support/stripes.ts';
import { byDepth } from '../../../support/depth.ts';

const rps = (ratePerSecond: number) => ({ model: 'rps', ratePerSecond }) as const;
const rates = fc.oneof(
  fc.integer({ min: 1, max: 20_000 }).map(rps),
  fc.double({ min: 0.01, max: 20_000, noNaN: true }).map(rps),
);
const day = 24 * 3600 * 1000;
const nodes = ['a', 'b', 'c', 'd', 'e'];
const slotLists = fc.shuffledSubarray(nodes, { minLength: 1 });
const tableLists: fc.Arbitrary<StripeTable[]> = fc
  .array(fc.record({ gap: fc.integer({ min: 0, max: 4000 }), slots: slotLists }), { minLength: 1, maxLength: 5 })
  .map((rows) => {
    let fromMs = 0;
    return rows.map(({ gap, slots }, position) => ({ fromMs: position === 0 ? 0 : (fromMs += gap + 0.25), slots }));
  });

describe('arrivals', () => {
  it('arrivalsBefore is the exact inverse of arrivalTimeMs, for 24 hours at up to 20,000/s', () => {
    fc.assert(
      fc.property(rates, fc.double({ min: 0, max: day, noNaN: true }), (load, ms) => {
        const count = arrivalsBefore(load, ms);
        if (count > 0) expect(arrivalTimeMs(load, count - 1)).toBeLessThan(ms);
        expect(arrivalTimeMs(load, count)).toBeGreaterThanOrEqual(ms);
      }),
    );
  });

  it('exactly i arrivals are planned before arrival i', () => {
    fc.assert(
      fc.property(rates, fc.integer({ min: 0, max: 1_728_000_000 }), (load, index) => {
        expect(arrivalsBefore(load, arrivalTimeMs(load, index))).toBe(index);
      }),
    );
  });

  it('a day at 20,000/s has exactly 1,728,000,000 arrivals, without rounding errors', () => {
    expect(arrivalsBefore(rps(20_000), day)).toBe(1_728_000_000);
    expect(arrivalsBefore(rps(0.1), day)).toBe(8640);
    expect(arrivalTimeMs(rps(3), 3 * 86_400)).toBe(day);
  });

  it('the maximum in flight is that of the plan, or five seconds of arrivals from 100 to a million', () => {
    expect([1, 20, 333.3, 1e6].map((rate) => defaultInFlightLimit(rps(rate)))).toEqual([100, 100, 1667, 1_000_000]);
  });
});

describe('stripes', () => {
  const generators = fc.integer({ min: 1, max: 4 });
  const concurrencies = fc.oneof(fc.constant(Infinity), fc.integer({ min: 5, max: 40 }));

  it('every arrival has exactly one owner, for any tables, nodes and generators', () => {
    fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 300 }).map(rps),
        tableLists,
        generators,
        concurrencies,
        (load, tables, of, concurrency) => {
          const owners = new Map<number, string[]>();
          const end = 2000;
          for (const node of nodes) {
            for (let index = 0; index < of; index++) {
              const own = OwnArrivals.of({ load, tables, share: { node, index, of }, concurrency });
              let found = 0;
              for (let at = own.next(0); at < end; at = own.next(at + 1)) {
                owners.set(at, [...(owners.get(at) ?? []), node]);
                found++;
              }
              expect(own.count(0, end)).toBe(found);
            }
          }
          for (let index = 0; index < end; index++) expect(owners.get(index)).toEqual([ownerOf(tables, load, index)]);
        },
      ),
      { numRuns: byDepth({ quick: 10, all: 60 }) },
    );
  });

  it('countStripe returns the same as counting arrival by arrival', () => {
    fc.assert(
      fc.property(
        fc.double({ min: 0.5, max: 200, noNaN: true }).map(rps),
        tableLists,
        fc.integer({ min: 0, max: 10_000 }),
        fc.integer({ min: 0, max: 10_000 }),
        (load, tables, fromMs, lengthMs) => {
          const walked = new Map(nodes.map((node) => [node, 0]));
          for (let i = arrivalsBefore(load, fromMs); i < arrivalsBefore(load, fromMs + lengthMs); i++) {
            const owner = ownerOf(tables, load, i)!;
            walked.set(owner, walked.get(owner)! + 1);
          }
          for (const node of nodes)
            expect(countStripe(load, tables, node, fromMs, fromMs + lengthMs)).toBe(walked.get(node));
        },
      ),
      { numRuns: 100 },
    );
  });

  it('no node owns arrivals before the first table or in an empty one', () => {
    const tables = [{ fromMs: 1000, slots: [] }];
    expect(ownerOf(tables, rps(10), 3)).toBeNull();
    expect(ownerOf(tables, rps(10), 30)).toBeNull();
    expect(tableAt(tables, 999)).toBeNull();
    expect(
      OwnArrivals.of({ load: rps(10), tables, share: { node: 'a', index: 0, of: 1 }, concurrency: 5 }).next(0),
    ).toBe(Infinity);
  });
});

describe('users and the maximum in flight', () => {
  it('every virtual user runs on exactly one generator', () => {
    fc.assert(
      fc.property(slotLists, fc.integer({ min: 1, max: 500 }), fc.integer({ min: 1, max: 4 }), (slots, users, of) => {
        const table = { fromMs: 0, slots };
        const all = nodes.flatMap((node) => {
          const parts = Array.from({ length: of }, (_, index) => usersOf(table, users, { node, index, of })).flat();
          expect(parts.sort((x, y) => x - y)).toEqual([...usersOfNode(table, users, node)]);
          return parts;
        });
        expect(all.sort((x, y) => x - y)).toEqual(Array.from({ length: users }, (_, user) => user));
      }),
    );
  });

  it('the parts of the maximum add up to it, and a generator with arrivals has at least one', () => {
    fc.assert(
      fc.property(
        slotLists,
        fc.integer({ min: 5, max: 100 }),
        fc.integer({ min: 1, max: 8 }),
        (slots, concurrency, of) => {
          const table = { fromMs: 0, slots };
          let sum = 0;
          for (const node of slots) {
            for (let index = 0; index < of; index++) {
              const share = { node, index, of };
              const part = inFlightShare(concurrency, table, share);
              sum += part;
              const owns = OwnArrivals.of({ load: rps(1), tables: [table], share, concurrency }).next(0) !== Infinity;
              expect(part > 0).toBe(owns);
            }
          }
          expect(sum).toBe(concurrency);
        },
      ),
    );
  });
});
