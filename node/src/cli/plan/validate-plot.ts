import { visibleText } from '../../lib/escape/terminal.ts';
import { formatRunTime } from '../../lib/text/format-number.ts';
import { hasNoTimeLimit, type Schedule } from '../../load/plans.ts';
import { arrivalTimeMs, totalAt } from '../../load/accounting.ts';
import { sparkline } from '../../report/text/layout.ts';
import { clip } from '../../report/text/width.ts';

const plotWidth = 60;
const nameWidth = 28;
const maybeOn = '·';
/** The plot is this much longer than the last known time of a load whose end depends on the target. */
const roomForUnknownEnd = 1.25;

/** Plots each load over the run time, on a scale of its own. Returns no lines if nothing changes during the run. */
export function plotLoads(schedules: readonly Schedule[]): readonly string[] {
  const isSteady = ({ load, startMs, endMs, durationMs }: Schedule): boolean =>
    load.curve === undefined && startMs === 0 && endMs === durationMs;
  if (schedules.every(isSteady)) return [];
  const lengthMs = Math.max(1, ...schedules.map(lastPlottedMs));
  const rows = schedules.map((each) => rowOf(each, lengthMs / plotWidth));
  const nameOf = (at: number): string =>
    rows.length === 1 ? '' : `  ${clip(visibleText(schedules[at]!.name), nameWidth)}`;
  const legend = rows.some((row) => row.includes(maybeOn)) ? `  ${maybeOn} until its iterations end` : '';
  return [...rows.map((row, at) => row + nameOf(at)), `0 s${formatRunTime(lengthMs).padStart(plotWidth - 3)}${legend}`];
}

function lastPlottedMs(schedule: Schedule): number {
  const { isClosed, startMs, endMs } = schedule;
  if (!hasNoTimeLimit(schedule)) return endMs;
  return isClosed ? startMs * roomForUnknownEnd : latestEndMs(schedule);
}

function latestEndMs({ isClosed, load, endMs }: Schedule): number {
  if (isClosed || load.iterations === undefined) return endMs;
  return Math.min(endMs, arrivalTimeMs(load, load.iterations - 1) + 1);
}

function rowOf(schedule: Schedule, columnMs: number): string {
  const { isClosed, load, startMs } = schedule;
  const endMs = latestEndMs(schedule);
  const means = Array.from({ length: plotWidth }, (_, column) => {
    const [fromMs, toMs] = [Math.max(startMs, column * columnMs), Math.min(endMs, (column + 1) * columnMs)];
    // Rounding must not turn a load on in the column next to it.
    if (toMs - fromMs < 0.001) return 0;
    return load.curve ? Math.max(0, totalAt(load.curve, toMs) - totalAt(load.curve, fromMs)) / (toMs - fromMs) : 1;
  });
  const highest = Math.max(...means) || 1;
  const row = sparkline(
    means.map((mean) => mean / highest),
    plotWidth,
  );
  const mayEndAnyTime = isClosed && load.iterations !== undefined && load.curve === undefined;
  return mayEndAnyTime ? row.replaceAll(/(?<=█)█/g, maybeOn) : row;
}
