/** A line of the target's own log, in run time. */
export interface Logged {
  /** SCENARIO/STEP. */
  readonly step: string;
  readonly region: string;
  readonly startMs: number;
  readonly endMs: number;
  /** Null if the client closed the connection first. */
  readonly status: number | null;
}

export type Log = readonly Logged[];
export interface Window {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A longer wait is a hang, and a failure that takes less is a quick one. */
export const hangMs = 1_000;

export const timeOf = ({ startMs, endMs }: Logged): number => endMs - startMs;
export const isOk = ({ status }: Logged): boolean => status === 200;
export const isTimed = (request: Logged): boolean => isOk(request) || timeOf(request) >= hangMs;
export const begunIn = <Each extends Logged>(log: readonly Each[], { fromMs, toMs }: Window): readonly Each[] =>
  log.filter(({ startMs }) => fromMs <= startMs && startMs < toMs);
export const endedIn = (log: Log, { fromMs, toMs }: Window): Log =>
  log.filter(({ endMs }) => fromMs < endMs && endMs <= toMs);
export const openAt = (log: Log, ms: number): Log => log.filter(({ startMs, endMs }) => startMs < ms && ms < endMs);
export const overlaps = ({ startMs, endMs }: Logged, { fromMs, toMs }: Window): boolean =>
  startMs <= toMs && fromMs <= endMs;
export const widened = ({ fromMs, toMs }: Window, ms: number): Window => ({ fromMs: fromMs - ms, toMs: toMs + ms });
export const perSecond = (count: number, { fromMs, toMs }: Window): number => (count * 1_000) / (toMs - fromMs);
export const shareOf = <Each>(all: readonly Each[], matches: (each: Each) => boolean): number =>
  all.filter(matches).length / all.length;
export const groupsOf = <Each>(all: readonly Each[], keyOf: (each: Each, at: number) => unknown): Each[][] => [
  ...Map.groupBy(all, keyOf).values(),
];

/** The response times at these ranks between 0 and 1, without quick failures. NaN if there are none. */
export function quantiles(log: Log, ranks: readonly number[]): number[] {
  const times = new Float64Array(log.filter(isTimed).map(timeOf)).sort();
  return ranks.map((rank) => times[Math.max(0, Math.ceil(Math.min(1, rank) * times.length) - 1)] ?? NaN);
}

export const quantile = (log: Log, rank: number): number => quantiles(log, [rank])[0]!;
