import { hasNoDate, parseTime, secondOf, withDate } from '../../../lib/text/times.ts';

/** A time in a cell of test data. */
export interface CellTime {
  readonly second: number;
  /** The digits after the second. Empty if the cell has none. */
  readonly fraction: string;
  /** A `local` time has a date but no zone, and a `number` is too small for a Unix time. */
  readonly form: 'number' | 'unix' | 'timeOfDay' | 'local' | 'zoned';
}

/** Unix times have ten digits, or three, six or nine more in finer units. Spreadsheets may write a decimal comma. */
const numeric = /^(?:(\d{1,9})|(\d{10})((?:\d{3}){0,3}))(?:[.,](\d+))?$/;

/** Returns null if the text is no time. Only the distances between times matter, so one without a zone counts as UTC. */
export function timeInCell(text: string): CellTime | null {
  const number = numeric.exec(text);
  if (number !== null) {
    const { 1: small, 2: unix, 3: finer = '', 4: decimals = '' } = number;
    return { second: Number(small ?? unix), fraction: finer + decimals, form: unix === undefined ? 'number' : 'unix' };
  }
  const time = parseTime(withDate(text));
  // Without seconds, the rows of a whole minute would be sent at once.
  if (!time?.hasSeconds) return null;
  return {
    second: secondOf(time.clockMs) - (time.zoneMinutes ?? 0) * 60,
    fraction: /[.,](\d+)/.exec(text)?.[1] ?? '',
    form: hasNoDate(text) ? 'timeOfDay' : time.zoneMinutes === null ? 'local' : 'zoned',
  };
}
