import * as z from 'zod';
import { amount, each, list, object, optional, text, type TypeOf } from './values.ts';

// What a run really sent. A result has these figures from version 5 of the rules on, but not within a region.

const distinct = object({
  count: amount,
  /** There may have been more, because counting stops at 100, or because not all requests were compared. */
  isLowerBound: optional(z.literal(true)),
});
/** A number of different values. */
export type DistinctCount = TypeOf<typeof distinct>;

/** The fields of a step. Each is omitted if there is nothing to count. */
export const sentFigures = {
  /** Requests differ by their URL, headers, cookies or body. Messages and the inputs of calls count likewise. */
  distinctRequests: optional(distinct),
  /** Present once the run has ended, if the step was never begun. */
  neverRan: optional(z.literal(true)),
  /** The requests that a redirect turned into a GET without a body. */
  redirectedToGet: optional(amount),
  /** What limits have cut off. `lists` counts for the first step of a `forEach`. */
  cutOff: optional(object(each(optional(amount), 'lists', 'bodies', 'pages', 'messages', 'events', 'serverTimings'))),
};

export const dataUse = object({
  /** The name of a data set, or of a scenario's `dataFile`. */
  name: text,
  scenarios: list(text),
  rows: amount,
  /** The rows of which an iteration read a column. */
  usedRows: distinct,
  /** The iterations that read a row. */
  iterations: amount,
});
/** How much of a data set a run has used. */
export type DataUse = TypeOf<typeof dataUse>;
