import { describe, expect, it } from 'vitest';
import { Outbox } from '../../../../node/src/cluster/agent/outbox.ts';
import { zeroCounts, type EncodedInterval } from '../../../../node/src/load/measure/measurements.ts';

const interval = (number: number, padding = 0): EncodedInterval => ({
  number,
  final: false,
  books: zeroCounts(),
  inFlight: 0,
  measurements: padding === 0 ? [] : [{ ok: 0, failed: 0, duration: 'x'.repeat(padding), steps: [] }],
});
const numbers = (outbox: Outbox): readonly number[] =>
  (outbox.head()?.texts ?? []).map((text) => (JSON.parse(text) as EncodedInterval).number);

describe('Outbox', () => {
  it('keeps an interval until it has been counted', () => {
    const outbox = new Outbox();
    for (const number of [4, 5, 6]) outbox.add(interval(number));
    expect(numbers(outbox)).toEqual([4, 5, 6]);
    expect(numbers(outbox)).toEqual([4, 5, 6]);
    outbox.counted(5);
    expect(numbers(outbox)).toEqual([6]);
    outbox.counted(6);
    expect(outbox.head()).toBeNull();
    expect(outbox.bytes).toBe(0);
  });

  it('puts up to eight intervals into a message, beginning with the oldest', () => {
    const outbox = new Outbox();
    for (let number = 0; number < 20; number++) outbox.add(interval(number));
    expect(numbers(outbox)).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
    expect(outbox.head()!.last).toBe(7);
  });

  it('limits a message to one megabyte, unless a single interval is larger', () => {
    const outbox = new Outbox();
    outbox.add(interval(0, 2_000_000));
    outbox.add(interval(1, 600_000));
    outbox.add(interval(2, 600_000));
    expect(numbers(outbox)).toEqual([0]);
    outbox.counted(0);
    expect(numbers(outbox)).toEqual([1]);
    expect(outbox.bytes).toBeGreaterThan(1_200_000);
  });
});
