import { rulesOf } from '../../load/result/compat/counting-rules.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { seriesColors } from '../series-colors.ts';
import { counted, series } from '../series.ts';
import { type Picture, traceOf } from '../picture/picture.ts';

/** Draws the iterations per second, which are the only values over time in the report of an older node. */
export function pictureWithoutTimeline(
  { firedPerSecond, endedPerSecond }: RunReport,
  widthMs: number,
): Pick<Picture, 'panels' | 'note'> {
  const seconds = Array.from({ length: Math.max(firedPerSecond.length, endedPerSecond.length) }, (_, second) => ({
    fromMs: second * 1_000,
    toMs: (second + 1) * 1_000,
    started: firedPerSecond[second] ?? 0,
    ended: endedPerSecond[second] ?? 0,
  }));
  const ended = counted('Iterations ended', 'ended', 'blue', (it: (typeof seconds)[number]) => it.ended);
  const note = 'This result has no chart of response times, because an older version of tutti measured it.';
  const traces = [
    traceOf(seconds, widthMs, { ...series.started, color: seriesColors.load }, 'dashed'),
    traceOf(seconds, widthMs, ended, 'area'),
  ];
  return { panels: [{ title: 'Iterations per second', unit: 'count', traces }], note };
}

/** Names the columns of the CSV report that stay empty, because a 0 would claim that the run measured them. */
export function unmeasuredColumns(run: RunReport['run']): readonly string[] {
  const { timesUnanswered, hasDetails, findsOutages } = rulesOf(run);
  return [
    ...(timesUnanswered ? [] : ['not_built', 'unanswered']),
    ...(hasDetails ? [] : ['stalled_ms']),
    ...(findsOutages ? [] : ['outage_ms']),
  ];
}
