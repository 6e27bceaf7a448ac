import { clip } from '../../../lib/text/clip.ts';
import type { ParseResult } from '../../../lib/text/units.ts';
import { planLimits } from '../limits.ts';
import { grpcStatusNames } from '../statuses.ts';

/** Statuses from `from` to `to`, both included. */
export interface StatusRange {
  readonly from: number;
  readonly to: number;
}

/** What a `statusCode` assertion accepts: one status, or any of several ranges. */
export type ExpectedStatus = number | readonly StatusRange[];

/** Returns whether every expected status is a gRPC status. */
export const isGrpcStatus = (expected: ExpectedStatus): boolean => rangesOf(expected).every(({ from }) => from < 100);

export const statusSyntax = 'a status such as 200, "2xx" or "*", or a list such as [200, 429]';

/**
 * Parses a status, a class of statuses (`2xx`), a range (`200-299`), `*` for any status, the name of a gRPC status, or a
 * list of these. Returns a single status as a number.
 */
export function parseExpectedStatus(written: unknown): ParseResult<ExpectedStatus> {
  const ranges: StatusRange[] = [];
  const items: readonly unknown[] = Array.isArray(written) ? written : [written];
  if (items.length === 0) return { ok: false, message: `must not be empty; write ${statusSyntax}` };
  if (items.length > planLimits.itemsPerList)
    return { ok: false, message: `has more than ${planLimits.itemsPerList} elements; write a range such as "2xx"` };
  for (const item of items) {
    const range = rangeOf(item);
    if (range === null) {
      const found = typeof item === 'string' || typeof item === 'number' ? `"${clip(String(item), 20)}"` : 'this';
      return { ok: false, message: `${found} is not a status from 100 to 599; write ${statusSyntax}` };
    }
    ranges.push(range);
  }
  const [first] = ranges;
  return { ok: true, value: ranges.length === 1 && first!.from === first!.to ? first!.from : ranges };
}

export function acceptsStatus(expected: ExpectedStatus, status: number): boolean {
  if (typeof expected === 'number') return expected === status;
  return expected.some(({ from, to }) => status >= from && status <= to);
}

/** Returns whether a response could have a status that both accept. */
export function canBothAccept(one: ExpectedStatus, other: ExpectedStatus): boolean {
  const others = rangesOf(other);
  return rangesOf(one).some(({ from, to }) => others.some((each) => each.from <= to && each.to >= from));
}

/** Formats what an assertion accepts, as in `200, 400-499`. */
export function describeStatus(expected: ExpectedStatus): string {
  return rangesOf(expected)
    .map(({ from, to }) => (from === to ? (grpcStatusNames[from] ?? String(from)) : `${from}-${to}`))
    .join(', ');
}

const rangesOf = (expected: ExpectedStatus): readonly StatusRange[] =>
  typeof expected === 'number' ? [{ from: expected, to: expected }] : expected;

function rangeOf(item: unknown): StatusRange | null {
  if (typeof item !== 'string' && typeof item !== 'number') return null;
  const text = String(item).trim();
  if (text === '*') return { from: 100, to: 599 };
  const code = grpcStatusNames.indexOf(text);
  if (code !== -1) return { from: code, to: code };
  const [, hundreds] = /^([1-5])xx$/i.exec(text) ?? [];
  if (hundreds !== undefined) return { from: Number(hundreds) * 100, to: Number(hundreds) * 100 + 99 };
  const [, first, last] = /^([1-5]\d\d)(?:\s*-\s*([1-5]\d\d))?$/.exec(text) ?? [];
  if (first === undefined) return null;
  const range = { from: Number(first), to: Number(last ?? first) };
  return range.from <= range.to ? range : null;
}
