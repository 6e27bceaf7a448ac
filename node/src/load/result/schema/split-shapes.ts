import * as z from 'zod';
import type { SplitKind } from '../../plan/splits.ts';
import {
  amount,
  bins,
  coarsePercentiles,
  each,
  list,
  object,
  openEnum,
  optional,
  text,
  type TypeOf,
} from './values.ts';

const row = object({
  /** It comes from outside, and is masked, but not escaped. Values that look alike end in `#1`, `#2` and so on. */
  value: optional(text),
  /** Instead of `value`: `other` has the values that were not kept, and `none` the attempts without a value. */
  rest: optional(z.enum(['other', 'none'])),
  ...each(amount, 'requests', 'failed'),
  /** Within 2.2 % of the true times. */
  response: coarsePercentiles,
  /** The same times as a distribution. Only in the rows of a whole split. */
  times: optional(bins),
  /** Present if the value did much worse than the others. Only in the rows of a whole split. */
  standsOut: optional(z.enum(['slow', 'failing'])),
});
/** The requests that have one value of a split. The rows of a list add up to its step or its steps. */
export type SplitRowReport = TypeOf<typeof row>;

export const split = object({
  /** The key under `config.splitBy`. A default split has the name of its header, or `server-address`. */
  name: text,
  isDefault: optional(z.literal(true)),
  /** Present if the value comes from a header of the response. */
  header: optional(text),
  /** What the values stand for, if tutti knows that. */
  kind: optional(openEnum<SplitKind>()),
  /** Of all `steps` together, apart from scenarios with `measured: false`, unless there are no others. */
  rows: list(row).max(100),
  /** Only the steps in which any request had a value. */
  steps: list(object({ ...each(text, 'scenario', 'step'), rows: list(row).max(100) })),
});
/** The requests of a run by a value, such as the instance that has answered. */
export type SplitReport = TypeOf<typeof split>;
