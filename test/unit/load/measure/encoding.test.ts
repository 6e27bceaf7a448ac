import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  addCounts,
  addMeasurements,
  clearMeasurements,
  createMeasurements,
  createStep,
} from '../../../../node/src/load/measure/merge.ts';
import {
  intervalFromJson,
  decodeMeasurements,
  intervalToJson,
  encodeMeasurements,
} from '../../../../node/src/load/measure/encoding/encoding.ts';
import { decodeHistogram, encodeHistogram } from '../../../../node/src/load/measure/encoding/encode-histogram.ts';
import { Histogram } from '../../../../node/src/load/measure/histogram/histogram.ts';
import { zeroCounts, errorCategories, type Measurements } from '../../../../node/src/load/measure/measurements.ts';
import { createTimes, kindOf } from '../../../../node/src/load/measure/answer-times.ts';
import { failuresOf, slowestOf } from '../../../../node/src/load/measure/examples.ts';
import { SparseHistogram } from '../../../../node/src/load/measure/histogram/sparse-histogram.ts';
import { type Counter, scenarioCounters, stepCounters } from '../../../../node/src/load/measure/counters.ts';

const plan = { scenarios: [{ steps: [1, 2] }, { steps: [1] }] };
const amount = fc.integer({ min: 0, max: 2 ** 40 });
const amountsOf = <Name extends string>(counters: readonly Counter<Name>[]) =>
  Object.fromEntries(counters.map(({ name }) => [name, amount])) as Record<Name, typeof amount>;
const values = fc.array(fc.tuple(fc.integer({ min: 0, max: 2 ** 36 }), fc.integer({ min: 1, max: 2 ** 10 })), {
  maxLength: 40,
});

const histogram = values.map((pairs) => {
  const made = new Histogram();
  for (const [value, times] of pairs) made.record(value, times);
  return made;
});

const status = fc.oneof(fc.nat(4_999), fc.constantFrom('OK', 'DEADLINE_EXCEEDED', 'closed'));

const us = fc.oneof(fc.nat(3), fc.nat(2 ** 36));
const example = fc.record(
  {
    atMs: fc.nat(5),
    ms: fc.nat(5),
    node: fc.constantFrom('a', 'b'),
    status: fc.constantFrom(500, 502, 503, 504),
    error: fc.constantFrom('server_error' as const, 'reset_error' as const),
  },
  { noNullPrototype: true },
);
const answer = fc.tuple(fc.constantFrom(kindOf(200, false), kindOf(204, false), kindOf(503, true)), us, us);

/** Requests as a generator records them. */
const details = fc
  .record({ answers: fc.array(answer), waits: fc.array(us), examples: fc.array(example), notBuilt: amount })
  .map(({ answers, waits, examples, notBuilt }) => {
    const made = createStep();
    for (const [kind, responseUs, serviceUs] of answers) {
      made.answers.record(made, kind, responseUs, serviceUs);
      (made.phasesUs[kind % 7] ??= new SparseHistogram()).record(serviceUs);
    }
    for (const each of waits) {
      (made.unanswered ??= createTimes()).responseUs.record(each);
      (made.longWaitsUs ??= new SparseHistogram()).record(each);
    }
    return { ...made, notBuilt, examples: failuresOf([], examples), slowest: slowestOf([], examples) };
  });

const counts = fc.record({
  requests: amount,
  failed: amount,
  statuses: fc.array(fc.tuple(status, amount), { maxLength: 4 }).map((each) => new Map(each)),
  errors: fc
    .array(fc.tuple(fc.constantFrom(...errorCategories), amount), { maxLength: 4 })
    .map((each) => new Map(each)),
  assertionsPassed: amount,
  assertionsFailed: amount,
  errorReasons: fc
    .array(fc.tuple(fc.constantFrom(...errorCategories), fc.string()), { maxLength: 3 })
    .map((each) => new Map(each)),
  failedAssertions: fc
    .array(fc.tuple(fc.nat(99), fc.record({ count: amount, example: fc.string() })), { maxLength: 4 })
    .map((each) => new Map(each)),
  waiting: amount,
  ...amountsOf(stepCounters),
  bytesSent: amount,
  bytesReceived: amount,
  latenessUs: histogram,
});
const step = fc.tuple(details, counts).map(([some, others]) => ({ ...some, ...others }));
const scenarioOf = (steps: number): fc.Arbitrary<Measurements['scenarios'][number]> =>
  fc.record({
    succeeded: amount,
    failed: amount,
    ...amountsOf(scenarioCounters),
    durationUs: histogram,
    steps: fc.array(step, { minLength: steps, maxLength: steps }),
  });
const measurements: fc.Arbitrary<Measurements> = fc.record({ scenarios: fc.tuple(scenarioOf(2), scenarioOf(1)) });

const text = (each: Measurements): string => JSON.stringify(encodeMeasurements(each));
function sum(...parts: readonly Measurements[]): Measurements {
  const whole = createMeasurements(plan);
  for (const part of parts) addMeasurements(whole, part);
  return whole;
}

describe('encoded measurements', () => {
  it('decode to the same measurements, also through JSON', () => {
    fc.assert(
      fc.property(measurements, (given) => {
        const back = decodeMeasurements(JSON.parse(text(given)));
        expect(text(back)).toBe(text(given));
        const {
          responseUs: _a,
          serviceUs: _b,
          latenessUs: _c,
          phasesUs: _d,
          ...counted
        } = given.scenarios[0]!.steps[0]!;
        expect(back.scenarios[0]!.steps[0]).toMatchObject(counted);
        for (const { name } of scenarioCounters) expect(back.scenarios[0]![name]).toBe(given.scenarios[0]![name]);
        const [ours, theirs] = [back.scenarios[0]!.durationUs, given.scenarios[0]!.durationUs];
        const [ourBuckets, theirBuckets] = [ours, theirs].map((histogram) => {
          const buckets: [bucket: number, count: number][] = [];
          histogram.forEachBucket((...bucket) => buckets.push(bucket));
          return buckets;
        });
        expect(ourBuckets).toEqual(theirBuckets);
        expect([ours.count, ours.sum, ours.min, ours.max]).toEqual([theirs.count, theirs.sum, theirs.min, theirs.max]);
      }),
    );
  });

  it('may lack the counts of resent requests and redirects, as those of older versions do', () => {
    const made = createMeasurements(plan);
    expect(text(made)).not.toMatch(/resent|redirects|cookies/);
    const [step] = decodeMeasurements(JSON.parse(text(made))).scenarios[0]!.steps;
    expect(step).toMatchObject({ resent: 0, redirects: 0, cookiesRefused: 0 });
  });

  it('are the same for any order and grouping of additions, which leave their operands unchanged', () => {
    fc.assert(
      fc.property(measurements, measurements, measurements, (a, b, c) => {
        const before = [a, b, c].map(text);
        const whole = text(sum(a, b, c));
        expect(text(sum(c, b, a))).toBe(whole);
        expect(text(sum(sum(a, b), c))).toBe(whole);
        expect([a, b, c].map(text)).toEqual(before);
      }),
      { numRuns: 50 },
    );
  });

  it('are empty once they are cleared, apart from the requests that are still waiting', () => {
    fc.assert(
      fc.property(measurements, (given) => {
        const cleared = sum(given);
        clearMeasurements(cleared);
        expect(text(cleared).replaceAll(/"waiting":\d+,/g, '')).toBe(text(createMeasurements(plan)));
      }),
      { numRuns: 5 },
    );
  });

  it('keep the exact times of each kind of answer, whichever part had it first', () => {
    fc.assert(
      fc.property(fc.array(fc.array(answer), { maxLength: 4 }), answer, (parts, [chosen]) => {
        const expected = new Histogram();
        const decoded = parts.map((answers) => {
          const part = createMeasurements(plan);
          const [first] = part.scenarios[0]!.steps;
          for (const each of answers) first!.answers.record(first!, ...each);
          for (const [kind, responseUs] of answers) if (kind === chosen) expected.record(responseUs);
          return decodeMeasurements(JSON.parse(text(part)));
        });
        const [merged] = sum(...decoded).scenarios[0]!.steps;
        const { responseUs } = merged!.answers.of(merged!, (kind) => kind === chosen);
        expect(encodeHistogram(responseUs)).toBe(encodeHistogram(expected));
      }),
    );
  });

  it('are small: a histogram of 2,000 heavy-tailed values takes less than 3 KB', () => {
    const made = new Histogram();
    for (let n = 1; n <= 2_000; n++) made.record(500 * (1 + Math.tan((n / 2_001) * 1.57)));
    expect(encodeHistogram(made).length).toBeLessThan(3_000);
  });
});

describe('invalid encoded measurements', () => {
  const good = encodeMeasurements(createMeasurements(plan));
  const withStep = (change: object): unknown => [{ ...good[0], steps: [{ ...good[0]!.steps[0], ...change }] }];
  it.each([
    ['nothing', null],
    ['a number', 7],
    ['a text as a scenario', ['x']],
    ['a negative count', [{ ...good[0], ok: -1 }]],
    ['a text as a count', [{ ...good[0], ok: '1' }]],
    ['no steps', [{ ...good[0], steps: undefined }]],
    ['a status that is a sentence', withStep({ statuses: { 'not found': 1 } })],
    ['no count of failed extractions', withStep({ extractionsFailed: undefined })],
    ['an unknown error category', withStep({ errors: { sunspots: 1 } })],
    ['a reason that is not text', withStep({ errorReasons: { tls_error: 1 } })],
    ['a reason for an unknown error category', withStep({ errorReasons: { sunspots: 'x' } })],
    ['a failed assertion without an example', withStep({ failedAssertions: { 0: [1] } })],
    ['a failed assertion without a position', withStep({ failedAssertions: { x: [1, 'a'] } })],
    ['a negative count of resent requests', withStep({ resent: -1 })],
    ['no count of received bytes', withStep({ bytes: [1] })],
    ['a histogram that is not base64', withStep({ response: '!!!!' })],
    ['null as a histogram', withStep({ response: null })],
  ])('are refused: %s', (_name, encoded) => {
    expect(() => decodeMeasurements(encoded)).toThrow(expect.objectContaining({ code: 'INTERNAL' }));
  });

  it('are refused with INTERNAL for a damaged histogram, unless it happens to be valid', () => {
    const made = new Histogram();
    for (const value of [1, 300, 2 ** 33]) made.record(value, 1_000);
    const bytes = Buffer.from(encodeHistogram(made), 'base64');
    for (let length = 1; length < bytes.length - 1; length++) {
      const interval = bytes.subarray(0, length).toString('base64');
      expect(() => decodeHistogram(interval)).toThrow(expect.objectContaining({ code: 'INTERNAL' }));
    }
    fc.assert(
      fc.property(fc.uint8Array({ minLength: 1, maxLength: 40 }), (garbage) => {
        const base64 = Buffer.from(garbage).toString('base64');
        let read: Histogram;
        try {
          read = decodeHistogram(base64);
        } catch (error) {
          expect(error).toMatchObject({ code: 'INTERNAL' });
          return;
        }
        expect(read.quantile(0.5)).toBeGreaterThanOrEqual(read.min);
      }),
      { numRuns: 2_000 },
    );
  });
});

describe('intervals and counts', () => {
  it('an interval decodes to the same interval', () => {
    const interval = {
      number: 3,
      final: true,
      books: { ...zeroCounts(), fired: 4, heldUserMs: 1_500 },
      inFlight: 2,
      measurements: createMeasurements(plan),
    };
    expect(intervalFromJson(JSON.parse(JSON.stringify(intervalToJson(interval))))).toEqual(interval);
    expect(() => intervalFromJson({ ...intervalToJson(interval), books: { fired: 1 } })).toThrow('dropped');
    expect(() => intervalFromJson({ ...intervalToJson(interval), final: 'yes' })).toThrow('final');
  });

  it('counts are added one by one', () => {
    const books = { fired: 1, dropped: 2, notFired: 3, lost: 4, answered: 5, failed: 6, heldUserMs: 7 };
    const sum = { ...books };
    addCounts(sum, books);
    expect(sum).toEqual({ fired: 2, dropped: 4, notFired: 6, lost: 8, answered: 10, failed: 12, heldUserMs: 14 });
  });

  it('measurements of different plans cannot be added', () => {
    expect(() =>
      addMeasurements(createMeasurements(plan), createMeasurements({ scenarios: [{ steps: [1] }] })),
    ).toThrow('different plans');
  });
});
