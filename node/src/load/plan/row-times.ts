import { type ParseResult, refused } from '../../lib/text/units.ts';
import { planLimits } from './limits.ts';
import type { TimestampCurve } from './plan.ts';
import { type CellTime, timeInCell } from './files/cell-time.ts';
import type { IndexedTable } from './files/table.ts';
import { type TimeDoubt, TimeSigns, wholeTimes } from './files/time-doubts.ts';

export { timeDoubtKinds } from './files/time-doubts.ts';

const timeSyntax =
  'seconds such as 12.5, a Unix time, or a time such as 2026-03-01T09:30:15Z or 09:30:15; a spreadsheet needs the format yyyy-mm-dd hh:mm:ss';

/** A spreadsheet saves a long number as it shows it, such as 1.77239E+12. */
const exponential = /^\d(?:[.,]\d+)?e\+?\d+$/i;
const lostDigits =
  'is a number with an exponent, as a spreadsheet saves it, and has probably lost its last digits; export the times again from their source, and give a spreadsheet that column as text';

export type RowCounts = Pick<TimestampCurve, 'counts' | 'slotsPerSecond'>;

/** What a column of times says. */
export interface RowTimes {
  /** These are part of the identity of a large file, so counting differently would start a stack's test again. */
  readonly counts: ParseResult<RowCounts>;
  /** What `counts` overlooks, which is no part of that identity. Absent if there is nothing. */
  readonly closerLook?: {
    /** The rows in each tenth of a second, if `counts` has whole seconds although it need not. */
    readonly tenths?: readonly number[];
    readonly doubts: readonly TimeDoubt[];
  };
}

/** Whole seconds blur the edges of a burst, which took a fifth off a queue's p95. Tenths took a fiftieth. */
const tenths = 10;
const [hour, day] = [3_600, 86_400];

/** Returns the counts that a load follows, if the times were read. */
export const followedCounts = ({ counts, closerLook }: Partial<RowTimes>): ParseResult<RowCounts> | undefined =>
  closerLook?.tenths ? { ok: true, value: { counts: [...closerLook.tenths], slotsPerSecond: tenths } } : counts;

/**
 * Counts the rows in each second of a column of times, from the second of the first row to that of the last. It counts
 * by tenths if the times have fractions, and the counts fit into a plan. The table must have the column. A refusal
 * names the row but not its value, since any may be a password.
 */
export function readRowTimes(table: IndexedTable, column: string): RowTimes {
  const position = table.columns.indexOf(column);
  const counts: number[] = [];
  const byTenth = new Uint32Array(planLimits.timestampSeconds);
  const signs = new TimeSigns();
  let [hasTenths, latest] = [false, 0];
  /** The first row that is out of order within its second, and the first such row without a fraction. */
  let [lateRow, wholeRow] = [0, 0];
  let first: number | undefined;
  for (let row = 1; row <= table.rowCount; row++) {
    const cell = table.row(row - 1)[position]!.text.trim();
    const time = timeInCell(cell);
    if (time === null && exponential.test(cell)) return { counts: refused(`the time in row ${row} ${lostDigits}`) };
    if (time === null) return { counts: refused(`row ${row} below any header has no valid time; write ${timeSyntax}`) };
    const before = Math.max(0, counts.length - 1);
    let at = time.second - (first ??= time.second);
    // After a longer pause than an hour, the row may as well be out of order, or from a clock with twelve hours.
    if (time.form === 'timeOfDay' && at + day <= before + hour) [first, at] = [first - day, at + day];
    const problem = problemAt(time, at, before);
    if (problem !== null) return { counts: refused(`row ${row} ${problem}`) };
    while (counts.length <= at) counts.push(0);
    counts[at]!++;
    signs.add(time, row, at - before);
    const slot = at * tenths + Number(time.fraction[0] ?? 0);
    hasTenths ||= slot > at * tenths;
    if (slot < latest) lateRow ||= row;
    if (slot < latest && time.fraction === '') wholeRow ||= row;
    if ((latest = slot) < byTenth.length) byTenth[slot]!++;
  }
  const fits = counts.length * tenths <= byTenth.length;
  const fine = [...byTenth.subarray(0, fits ? counts.length * tenths : 0)];
  const isCountedFinely = hasTenths && lateRow === 0 && fits;
  const value = isCountedFinely ? { counts: fine, slotsPerSecond: tenths } : { counts, slotsPerSecond: 1 };
  const found: TimeDoubt[] = [];
  // A row that has its second to itself is part of no burst.
  const losesBursts = !isCountedFinely && signs.hasFractions && counts.some((count) => count > 1);
  if (losesBursts && !fits) found.push({ kind: 'long' });
  else if (wholeRow > 0) found.push({ kind: 'mixed', row: wholeRow });
  else if (lateRow > 0) found.push({ kind: 'late', row: lateRow });
  const closerLook = {
    ...(losesBursts && fits && wholeRow === 0 && { tenths: fine }),
    doubts: signs.doubts(counts, found),
  };
  const isPlain = closerLook.tenths === undefined && closerLook.doubts.length === 0;
  return { counts: { ok: true, value }, ...(!isPlain && { closerLook }) };
}

/** Says why a row cannot come `at` seconds after the first, if the row before it came at `before`. */
function problemAt({ form }: CellTime, at: number, before: number): string | null {
  if (at < before) {
    const sort = 'sort the rows by time, oldest first';
    // Sorting would swap the two sides of midnight, and merge the hour that a change of the clocks repeats.
    const mayWrap = form === 'timeOfDay' || (form !== 'unix' && form !== 'zoned' && before - at >= hour / 2);
    return `is earlier than the row before it; ${mayWrap ? `${wholeTimes}; otherwise ${sort}` : sort}`;
  }
  if (at < planLimits.timestampSeconds) return null;
  const remedy =
    form === 'timeOfDay' ? wholeTimes : 'take a shorter part of the data, and check that numbers are seconds';
  return `is ${planLimits.timestampSeconds / hour} hours or more after the first; ${remedy}`;
}
