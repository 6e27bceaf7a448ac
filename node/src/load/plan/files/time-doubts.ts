import { formatDurationMs } from '../../../lib/text/units.ts';
import { type Warning, warning } from '../warning.ts';
import type { CellTime } from './cell-time.ts';
import type { Mistake } from '../mistake.ts';

export const timeDoubtKinds = ['late', 'mixed', 'long', 'days', 'rounded', 'pause'] as const;

/** A reason why a load may not send its rows as they once arrived. */
export interface TimeDoubt {
  readonly kind: (typeof timeDoubtKinds)[number];
  readonly row?: number;
}

export const wholeTimes =
  'if the times cross midnight or a change of the clocks, or count only to 12, write each with its date and zone, as in 2026-03-01T21:30:15+01:00';

const hour = 3_600;
/** A spreadsheet counts the years from 1982 to 2064 as these days. */
const sheetDays = { from: 30_000, to: 60_000 };

/** Watches a column for signs that its valid times mean something else than they say. */
export class TimeSigns {
  /** Whether any time lies between two seconds. */
  hasFractions = false;
  #first: CellTime | undefined;
  #mostDecimals = 0;
  #isInMinutes = true;
  #isInHundreds = true;
  #pause = { seconds: 0, row: 0 };

  /** `gap` is the number of seconds since the row before. */
  add(time: CellTime, row: number, gap: number): void {
    this.#first ??= time;
    this.hasFractions ||= /[1-9]/.test(time.fraction);
    this.#mostDecimals = Math.max(this.#mostDecimals, time.fraction.length);
    this.#isInMinutes &&= time.form !== 'number' && time.second % 60 === 0;
    this.#isInHundreds &&= time.form === 'unix' && time.second % 100 === 0;
    if (gap > this.#pause.seconds) this.#pause = { seconds: gap, row };
  }

  /** Returns the doubts about the whole column, given its rows in each second and those `ofFractions`. */
  doubts(counts: readonly number[], ofFractions: readonly TimeDoubt[]): readonly TimeDoubt[] {
    if (this.#first === undefined) return [];
    // No other advice helps while the unit is wrong.
    if (this.#looksLikeDays(this.#first, counts.length)) return [{ kind: 'days' }];
    const isRound = (this.#isInMinutes || this.#isInHundreds) && !this.hasFractions;
    return [
      ...ofFractions,
      ...(isRound && counts.some((count) => count > 1) ? [{ kind: 'rounded' } as const] : []),
      ...(this.#hasOddPause(this.#first, counts) ? [{ kind: 'pause', row: this.#pause.row } as const] : []),
    ];
  }

  /** A spreadsheet writes a time without a date as a part of day 0. People write such seconds with few decimals. */
  #looksLikeDays({ form, second }: CellTime, length: number): boolean {
    if (form !== 'number' || !this.hasFractions) return false;
    const isFine = this.#mostDecimals > 3;
    if (second === 0) return isFine && length <= 2;
    return second >= sheetDays.from && second < sheetDays.to && length <= (isFine ? 31 : 2);
  }

  /** Finds a pause that dwarfs the others, in times that cannot show a change of the day or of the clocks. */
  #hasOddPause({ form }: CellTime, counts: readonly number[]): boolean {
    const mayWrap = form === 'number' ? counts.length > 23 * hour : form === 'timeOfDay' || form === 'local';
    const { seconds } = this.#pause;
    const otherGaps = Math.max(1, counts.filter((count) => count > 0).length - 2);
    return mayWrap && seconds >= hour && seconds >= (60 * (counts.length - 1 - seconds)) / otherGaps;
  }
}

/** Words a doubt about the times in `file`, which is the data of `set` and lasts `seconds`. A certain one is a mistake. */
export function describeDoubt(
  { kind, row = 0 }: TimeDoubt,
  set: string,
  file: string,
  seconds: number,
): Warning | Mistake {
  const subject = `set:${set}` as const;
  const length = formatDurationMs(seconds * 1_000);
  const smoothed = 'so the load spreads the rows of each second over that second, which flattens shorter bursts';
  const mistake = (message: string): Mistake => ({ keys: ['data', set], message });
  switch (kind) {
    case 'late':
      return mistake(
        `row ${row} of ${file} is earlier than the row before it, within one second, so the two would trade their times; sort the rows by time`,
      );
    case 'mixed':
      return mistake(
        `row ${row} of ${file} has whole seconds and follows a later time with a fraction; give all times a fraction and sort the rows, or remove the fractions`,
      );
    case 'days':
      return mistake(
        `the times in ${file} look like the days of a spreadsheet, but count as seconds, so all rows would fall within ${length}; save the column with the format yyyy-mm-dd hh:mm:ss, or write seconds from 0 with at most three decimals`,
      );
    case 'long':
      return warning(
        'fractions_ignored',
        subject,
        `the times in ${file} span more than 2.4 hours, ${smoothed}; take a shorter part of the data, or remove the fractions`,
      );
    case 'rounded':
      return warning(
        'times_look_rounded',
        subject,
        `the times in ${file} look rounded to minutes or more, as a spreadsheet may save them, so their rows start in bursts; export the times again with their seconds, or write seconds from 0 if you mean these bursts`,
      );
    case 'pause':
      return warning(
        'pause_in_times',
        subject,
        `the load lasts ${length} at speed 1, and sends nothing for an hour or more before row ${row} of ${file}; ${wholeTimes}, and then sort the rows`,
        { row },
      );
  }
}
