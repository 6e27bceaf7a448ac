import * as z from 'zod';

/**
 * A rate or a number of users that changes with the run time. It follows straight lines from point to point, and keeps
 * the value of the last point after it.
 */
const lineCurve = z.strictObject({
  /** The model as the plan names it. */
  model: z.enum(['ramp', 'dailytraffic', 'stages']),
  /**
   * In order of time, from 0 on. Two points at the same time are a jump. `total` is the area under the curve up to the
   * point: iterations, or seconds that users spend.
   */
  points: z.array(z.strictObject({ atMs: z.number(), value: z.number(), total: z.number() })).min(1),
  /** The curve starts again at the time of its last point. */
  repeats: z.literal(true).exactOptional(),
  /** The run time from which the times of the points count. */
  afterMs: z.number().exactOptional(),
});

/** A rate that is constant within each slot of a data set's time, and 0 after the last. Iteration n belongs to row n. */
const timestampCurve = z.strictObject({
  model: z.literal('timestamps'),
  /** The rows in each slot, which is a second of the data or a tenth of one. */
  counts: z.array(z.number()).min(1),
  slotsPerSecond: z.number().positive(),
  /** The seconds of the data that pass in one second of the run. */
  speed: z.number().positive(),
  afterMs: lineCurve.shape.afterMs,
});

export const loadCurve = z.discriminatedUnion('model', [lineCurve, timestampCurve]);

/**
 * A time that is uniformly distributed in [minMs, maxMs]. If an `expression` in CEL computes it instead, the two
 * figures are only estimates for warnings, and 0 if there is no estimate.
 */
export const pause = z.strictObject({
  minMs: z.number(),
  maxMs: z.number(),
  expression: z.string().exactOptional(),
});

const anyLoad = {
  curve: loadCurve.exactOptional(),
  /** The load ends after this many iterations, or after `durationMs` (the maximum, if the plan sets no duration). */
  iterations: z.number().exactOptional(),
  /** For `iterations: rows`, the table whose rows the setup finds. Until then, `iterations` is only assumed. */
  countedTable: z.number().exactOptional(),
  /** The run times at which the load begins and ends. Each is absent if it is that of the run. */
  afterMs: z.number().exactOptional(),
  untilMs: z.number().exactOptional(),
  /**
   * The load begins `delayMs` after the load of `scenario` has ended, which cannot be before `earliestMs`. A run moves
   * `afterMs` and `untilMs` from that estimate to the real start (schedule/chains.ts).
   */
  follows: z.strictObject({ scenario: z.string(), delayMs: z.number(), earliestMs: z.number() }).exactOptional(),
  regions: z.array(z.strictObject({ name: z.string(), weight: z.number() })).exactOptional(),
};

/** Rates are in iterations per second, across the cluster. With a curve, `workers` or the rate is its highest value. */
export const load = z.discriminatedUnion('model', [
  z.strictObject({
    model: z.literal('concurrent'),
    ...anyLoad,
    /** If present, `iterations` is the total of all users. */
    iterationsPerUser: z.number().exactOptional(),
    /** The time from the start of a user's iteration to the start of its next one. */
    pacing: pause.exactOptional(),
  }),
  z.strictObject({
    model: z.literal('rps'),
    ratePerSecond: z.number().positive(),
    ...anyLoad,
    /**
     * Absent for even arrivals. After `lengthMs`, as many have come as with even arrivals. It is the length in the
     * plan, and stays when the duration changes in mid-run, because the arrivals so far depend on it.
     */
    random: z.strictObject({ seed: z.number(), lengthMs: z.number() }).exactOptional(),
  }),
]);
