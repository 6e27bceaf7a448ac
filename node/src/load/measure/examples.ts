import { errorCategories } from '../plan/statuses.ts';
import type { RequestExample } from '../result/schema/report.ts';

/** A step keeps this many examples for each cause of failure, and this many of its slowest requests. */
export const maxExamples = 3;
export const maxBodyLength = 200;
/** The limit for every other text of an example. */
export const maxTextLength = 500;
export const maxAssertions = 3;

export type Examples = readonly RequestExample[];

export type ExampleRows = NonNullable<RequestExample['rows']>;
export type ExampleFindings = NonNullable<RequestExample['assertions']>;

export const noExamples: Examples = [];

/** Ties are broken by the JSON text, so that the order of merging does not affect which examples remain. */
function earliestFirst(one: RequestExample, other: RequestExample): number {
  if (one.atMs !== other.atMs) return one.atMs - other.atMs;
  return JSON.stringify(one) < JSON.stringify(other) ? -1 : 1;
}

/** Returns the slowest of both lists, slowest first. */
export function slowestOf(some: Examples, others: Examples): Examples {
  if (others.length === 0) return some;
  return [...some, ...others]
    .sort((one, other) => other.ms - one.ms || earliestFirst(one, other))
    .slice(0, maxExamples);
}

/** Failures with the same cause are alike if they have the same status, and have first failed the same assertion. */
const areAlike = (one: RequestExample, status: number | undefined, assertion: number | undefined): boolean =>
  one.status === status && one.assertions?.[0]?.number === assertion;

const firstOfEachKind = (ofCause: Examples): Examples =>
  ofCause.filter((each) => ofCause.find((one) => areAlike(one, each.status, each.assertions?.[0]?.number)) === each);

/** Returns the earliest failures of each cause in both lists. Prefers a new kind of failure to a repeated one. */
export function failuresOf(some: Examples, others: Examples): Examples {
  if (others.length === 0) return some;
  const all = [...some, ...others].sort(earliestFirst);
  return errorCategories.flatMap((cause) => {
    const ofCause = all.filter(({ error }) => error === cause);
    const firsts = firstOfEachKind(ofCause);
    return [...firsts, ...ofCause.filter((each) => !firsts.includes(each))].slice(0, maxExamples);
  });
}

/** Returns whether `failuresOf` would add a later failure to `known`. Every failure calls this, so it must be fast. */
export function addsToFailures(
  known: Examples,
  error: RequestExample['error'],
  status: number | undefined,
  assertion: number | undefined,
): boolean {
  let count = 0;
  let isNew = true;
  for (const each of known) {
    if (each.error !== error) continue;
    if (areAlike(each, status, assertion)) isNew = false;
    count++;
  }
  if (count < maxExamples) return true;
  // A new kind of failure replaces an example that only repeats one.
  return isNew && firstOfEachKind(known.filter((each) => each.error === error)).length < count;
}
