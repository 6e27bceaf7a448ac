import { isTimed, type Log, quantiles } from './log.ts';

/** What is wrong with a claim. Anything but a text means that this part of it is true. */
export type Objection = string | false | null;

interface Tolerance {
  readonly share: number;
  readonly plus: number;
}

export const tolerances = {
  /** The timeline's histograms are good to 2.5 %, and the target does not see the time on the way. */
  time: { share: 0.06, plus: 3 },
  /** Readers differ on where "the rest of the run" or an end of a trend lies. */
  level: { share: 0.15, plus: 3 },
  /** Sentences round rates to two digits, and shares to whole percents. */
  rate: { share: 0.05, plus: 0.5 },
  share: { share: 0.03, plus: 0.01 },
  /** Open requests are looked at once a second. */
  wait: { share: 0.1, plus: 1_000 },
} satisfies Record<string, Tolerance>;

/** Objects unless a figure lies among the values that the log allows. */
export function outside(
  name: string,
  figure: number | undefined,
  values: readonly number[],
  { share, plus }: Tolerance,
): Objection {
  const known = values.filter((value) => !Number.isNaN(value));
  if (figure === undefined) return `${name} is missing`;
  if (known.length === 0) return `the log has no requests for ${name}`;
  const [low, high] = [Math.min(...known), Math.max(...known)];
  const short = (value: number): number => Number(value.toPrecision(3));
  return (
    !(figure >= low * (1 - share) - plus && figure <= high * (1 + share) + plus) &&
    `${name} is ${short(figure)}, but the log has ${short(low)} to ${short(high)}`
  );
}

/** The times within a standard error of a rank. Between fast and slow requests, a few of them move a percentile far. */
export function around(log: Log, rank: number): readonly number[] {
  const error = Math.sqrt((rank * (1 - rank)) / log.filter(isTimed).length);
  return quantiles(log, [rank - error, rank + error]);
}
