import * as z from 'zod';
import type { ErrorCategory } from '../../plan/statuses.ts';

// The building blocks of the result's schema. The schema accepts the results of earlier and later releases. Its limits
// keep a damaged number from producing a chart that fills the memory.

type Immutable<Value> = { readonly [Key in keyof Value]: Immutable<Value[Key]> };
/** The type of the values that a shape accepts. */
export type TypeOf<Shape> = Immutable<z.output<Shape>>;

/** An object that keeps unknown fields, because a later release may add some. Its type has only the known fields. */
export const object = <Fields extends z.ZodRawShape>(fields: Fields): z.ZodObject<Fields> => z.looseObject(fields);
/** An enumeration that accepts any text, because a later release may add values. Its type has only the known values. */
export const openEnum = <Known extends string>(): z.ZodType<Known> =>
  z.custom<Known>((value) => typeof value === 'string');
export const optional = z.exactOptional;
export const list = z.array;

/** Gives several fields the same shape. */
export const each = <Name extends string, Shape>(shape: Shape, ...names: readonly Name[]): Record<Name, Shape> =>
  Object.fromEntries(names.map((name) => [name, shape])) as Record<Name, Shape>;

export const text = z.string();
export const amount = z.number().min(0).max(Number.MAX_SAFE_INTEGER);
/** Milliseconds since the start of the run. The limit is more than a year. */
export const runMs = z.number().min(0).max(4e10);
export const span = each(runMs, 'fromMs', 'toMs');
export const counts = z.record(text, amount);
export const errorCounts = z.partialRecord(openEnum<ErrorCategory>(), amount);

export type Rank = 'min' | 'p50' | 'p90' | 'p95' | 'p99' | 'p999' | 'max';

/** Percentiles from a histogram that is too coarse for p99.9. */
export const coarsePercentiles = object({
  ...each(amount, 'count', 'min', 'mean', 'p50', 'p90', 'p95', 'p99', 'max'),
  /**
   * How many of `count` got no response, because they timed out or were still open at the end of the run. They count
   * with the time that they waited. Omitted if there are none.
   */
  unanswered: optional(amount),
  /**
   * The percentiles that fall among the unanswered requests, and so are lower bounds. Omitted whenever `unanswered` is
   * omitted.
   */
  atLeast: optional(list(openEnum<Rank>())),
});
export const percentiles = coarsePercentiles.extend({ p999: amount });
/** If `count` is 0, all values are 0, because JSON has no NaN. */
export type Percentiles = TypeOf<typeof percentiles>;

export const bins = object({ first: z.int().min(0).max(1_000), counts: list(amount).max(1_000) });
/**
 * Response times in bins of equal width on a logarithmic scale. `counts[i]` belongs to the bin `first + i`, and bin `n`
 * holds the times from 2^(n / 4) to 2^((n + 1) / 4) microseconds (`binStartMs`).
 */
export type Bins = TypeOf<typeof bins>;
