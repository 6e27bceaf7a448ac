import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { IntervalMerger } from '../../../../node/src/load/run/generators/interval-merger.ts';
import { StripeAccounting } from '../../../../node/src/load/run/generators/stripe-accounting.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import { decodeMeasurements, intervalToJson } from '../../../../node/src/load/measure/encoding/encoding.ts';
import {
  zeroCounts,
  type IterationCounts,
  type EncodedInterval,
} from '../../../../node/src/load/measure/measurements.ts';

const parsed = parsePlan(`version: "1.0"
config: { baseUrl: "http://127.0.0.1:17400", duration: 10s }
load: { model: rps, target: 40 }
scenarios:
  - name: a
    steps:
      - name: one
        request: { method: GET, path: / }
`);
if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
const { plan } = parsed;

function merger(generators: number, horizonMs = 10_000): { merge: IntervalMerger; accounting: StripeAccounting } {
  const accounting = new StripeAccounting({ plan, slot: 'me', generators });
  accounting.setTables([{ fromMs: 0, slots: ['me', 'other'] }]);
  accounting.setHorizon(horizonMs);
  return { merge: new IntervalMerger(plan, accounting, generators), accounting };
}

function interval(
  number: number,
  books: Partial<IterationCounts> = {},
  of: { final?: boolean; inFlight?: number } = {},
): EncodedInterval {
  const measurements = createMeasurements(plan);
  measurements.scenarios[0]!.steps[0]!.requests = books.answered ?? 0;
  measurements.scenarios[0]!.steps[0]!.responseUs.record(1_000, books.answered ?? 0);
  return intervalToJson({
    number,
    final: of.final ?? false,
    books: { ...zeroCounts(), ...books },
    inFlight: of.inFlight ?? 0,
    measurements,
  });
}

describe('the interval merger', () => {
  it('returns the sum of a second once every generator has reported it', () => {
    const { merge } = merger(2);
    expect(merge.add(0, interval(0, { fired: 10, answered: 9 }, { inFlight: 1 }))).toEqual([]);
    const [node] = merge.add(1, interval(0, { fired: 10, answered: 7 }, { inFlight: 3 }));
    expect(node).toMatchObject({
      number: 0,
      final: false,
      inFlight: 4,
      books: { fired: 20, answered: 16, notFired: 0 },
    });
    expect(decodeMeasurements(node!.measurements).scenarios[0]!.steps[0]!.responseUs.count).toBe(16);
  });

  it('counts the users of a dead generator as lost once, in a closed model', () => {
    const closed = { ...plan, load: { model: 'concurrent' } as const, workers: 10 };
    const accounting = new StripeAccounting({ plan: closed, slot: 'me', generators: 2 });
    accounting.setTables([{ fromMs: 0, slots: ['me', 'other'] }]);
    accounting.setHorizon(10_000);
    const merge = new IntervalMerger(closed, accounting, 2);
    merge.add(0, interval(0, { fired: 3, answered: 3 }));
    merge.add(1, interval(0, { fired: 2, answered: 1 }, { inFlight: 1 }));
    merge.add(0, interval(1, { fired: 3, answered: 3 }));
    // Users 0, 2, 4, 6 and 8 belong to this node, and 2 and 6 of them to the second generator.
    const intervals = [...merge.died(1), ...merge.add(0, interval(2, { fired: 3, answered: 3 }, { final: true }))];
    expect(intervals.map(({ books }) => books.lost)).toEqual([2, 0]);
    expect(intervals.map(({ books }) => books.notFired)).toEqual([0, 0]);
    expect(intervals.at(-1)).toMatchObject({ final: true, inFlight: 1 });
  });

  it('adds up the time that users were held back', () => {
    const { merge } = merger(2);
    merge.add(0, interval(0, { heldUserMs: 1_200 }));
    expect(merge.add(1, interval(0, { heldUserMs: 34 }))[0]!.books.heldUserMs).toBe(1_234);
  });

  it('passes on the measurements of a single generator unchanged', () => {
    const { merge } = merger(1);
    const given = interval(0, { fired: 20, answered: 20 });
    expect(merge.add(0, given)[0]!.measurements).toBe(given.measurements);
  });

  it('counts the share of a dead generator as lost, and continues with the others', () => {
    const { merge } = merger(2);
    merge.add(0, interval(0, { fired: 10, answered: 10 }));
    merge.add(1, interval(0, { fired: 10, answered: 8 }, { inFlight: 2 }));
    expect(merge.add(0, interval(1, { fired: 10, answered: 10 }))).toEqual([]);
    const [second] = merge.died(1);
    expect(second).toMatchObject({ number: 1, inFlight: 2, books: { fired: 10, lost: 10, notFired: 0 } });
    expect(merge.add(0, interval(2, { fired: 10, answered: 10 }))[0]).toMatchObject({ books: { fired: 10, lost: 10 } });
  });

  it('counts arrivals as not fired only once the horizon has passed them, since other nodes may get them', () => {
    const { merge, accounting } = merger(1, 1_500);
    expect(merge.add(0, interval(0, { fired: 20 }))[0]!.books).toMatchObject({ fired: 20, notFired: 0 });
    // The generator did not fire ten arrivals beyond the horizon. They are not settled yet.
    expect(merge.add(0, interval(1, { fired: 10, notFired: 10 }))[0]!.books).toMatchObject({ fired: 10, notFired: 0 });
    accounting.setTables([
      { fromMs: 0, slots: ['me', 'other'] },
      { fromMs: 1_500, slots: ['other'] },
      { fromMs: 2_500, slots: ['me'] },
    ]);
    accounting.setHorizon(4_000);
    expect(merge.add(0, interval(2, { fired: 15 }))[0]!.books).toMatchObject({ fired: 15, notFired: 5 });
  });

  it('settles all arrivals before the drain with the last interval', () => {
    const { merge, accounting } = merger(1, 2_000);
    merge.add(0, interval(0, { fired: 20 }));
    merge.add(0, interval(1, { fired: 20 }));
    accounting.drain(3_000);
    const [last] = merge.add(0, interval(2, {}, { final: true }));
    expect(last).toMatchObject({ final: true, books: { fired: 0, notFired: 20 } });
  });

  it('returns no final interval if all generators died', () => {
    const { merge } = merger(2);
    merge.add(0, interval(0));
    merge.add(1, interval(0));
    expect(merge.died(0)).toEqual([]);
    expect(merge.died(1)).toEqual([]);
  });

  it('returns an empty final interval if the last generator dies after the others finished', () => {
    const { merge, accounting } = merger(2);
    accounting.drain(1_000);
    merge.add(0, interval(0, { fired: 10 }, { final: true }));
    expect(merge.add(1, interval(0, { fired: 10 }, { inFlight: 2 }))[0]).toMatchObject({ number: 0, final: false });
    expect(merge.died(1)[0]).toMatchObject({ number: 1, final: true, inFlight: 2, books: { fired: 0, lost: 0 } });
  });

  it('ignores an interval that arrives after the death of its generator, which counts it as lost', () => {
    const { merge } = merger(2);
    merge.add(0, interval(0, { fired: 10, answered: 10 }));
    expect(merge.died(1).map(({ books }) => books.lost)).toEqual([10]);
    expect(merge.add(1, interval(0, { fired: 10, answered: 10 }))).toEqual([]);
    const rest = merge.add(0, interval(1, { fired: 10, answered: 10 }, { final: true }));
    expect(rest.map(({ number, final }) => [number, final])).toEqual([[1, true]]);
  });

  it('does not depend on the order in which generators report', () => {
    const order = fc.shuffledSubarray([0, 0, 0, 1, 1, 1, 2, 2, 2], { minLength: 9 });
    fc.assert(
      fc.property(order, (turns) => {
        const { merge } = merger(3);
        const next = [0, 0, 0];
        const given = turns.flatMap((index) => merge.add(index, interval(next[index]!++, { fired: 6, answered: 6 })));
        expect(given.map((each) => [each.number, each.books.fired])).toEqual([
          [0, 18],
          [1, 18],
          [2, 18],
        ]);
      }),
    );
  });
});
