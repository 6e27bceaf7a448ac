import type { DuringLoad, RunReport } from './schema/report.ts';

/** Divides a count by the time for which the load was on. */
export const perSecondOf = (count: number, { durationMs }: Pick<RunReport['run'], 'durationMs'>): number =>
  durationMs > 0 ? (count * 1_000) / durationMs : 0;

/** Returns the requests per second of a step, a region or the run, according to the run's counting rules. */
export const requestRateOf = (
  { requests, duringLoad }: { readonly requests: number; readonly duringLoad?: DuringLoad | undefined },
  run: Pick<RunReport['run'], 'durationMs'>,
): number => perSecondOf(duringLoad?.begun ?? requests, { ...run, ...duringLoad });

export interface TimeSpan {
  readonly fromMs: number;
  readonly toMs: number;
}

export const overlap = (one: TimeSpan, other: TimeSpan): boolean =>
  Math.max(one.fromMs, other.fromMs) < Math.min(one.toMs, other.toMs);

/** Returns the time that any of these spans covers, as spans that are in order and apart. */
export function unitedTimes(spans: readonly TimeSpan[]): readonly TimeSpan[] {
  const united: TimeSpan[] = [];
  for (const { fromMs, toMs } of spans.toSorted((one, other) => one.fromMs - other.fromMs)) {
    const last = united.at(-1);
    if (last !== undefined && fromMs <= last.toMs)
      united[united.length - 1] = { fromMs: last.fromMs, toMs: Math.max(last.toMs, toMs) };
    else if (fromMs < toMs) united.push({ fromMs, toMs });
  }
  return united;
}

/** Returns the parts of `spans` that lie within `times`. Each list must be in order, and without overlaps. */
export function commonTimes<Span extends TimeSpan>(
  spans: readonly Span[],
  times: readonly TimeSpan[],
): readonly Span[] {
  const common: Span[] = [];
  for (let [one, other] = [0, 0]; one < spans.length && other < times.length;) {
    const [span, time] = [spans[one]!, times[other]!];
    if (overlap(span, time))
      common.push({ ...span, fromMs: Math.max(span.fromMs, time.fromMs), toMs: Math.min(span.toMs, time.toMs) });
    if (span.toMs < time.toMs) one++;
    else other++;
  }
  return common;
}

/** Returns for how long at least one of these loads was on within a window, by default the whole run. */
export function activeMs(loads: readonly TimeSpan[], window: Partial<TimeSpan> = {}): number {
  let [sum, countedToMs] = [0, window.fromMs ?? 0];
  for (const { fromMs, toMs } of loads.toSorted((one, other) => one.fromMs - other.fromMs)) {
    sum += Math.max(0, Math.min(toMs, window.toMs ?? Infinity) - Math.max(fromMs, countedToMs));
    countedToMs = Math.max(countedToMs, toMs);
  }
  return sum;
}

/** Returns when the load of a scenario was on. */
export function timeOfScenario({ run, loads }: Pick<RunReport, 'run' | 'loads'>, scenario: string): TimeSpan {
  const { fromMs = 0, toMs = run.durationMs } = loads?.find(({ scenarios }) => scenarios.includes(scenario)) ?? {};
  return { fromMs, toMs };
}
