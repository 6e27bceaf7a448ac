import { visibleText } from '../../lib/escape/terminal.ts';
import { sumBy } from '../../lib/sum.ts';
import type { PlanOverrides } from '../../load/editing.ts';
import { describeLoadAndLength, describePlan, withQueryWarnings } from '../../load/parsing.ts';
import { hasNoTimeLimit } from '../../load/plan/estimates.ts';
import type { Plan } from '../../load/plan/plan.ts';
import { type Schedule, schedulesOf } from '../../load/plan/schedules.ts';
import { arrivalTimeMs } from '../../load/schedule/arrivals.ts';
import { awaitedLoads } from '../../load/schedule/chains.ts';
import { clockTime, formatCounted } from '../../lib/text/format-number.ts';
import { sparkline } from '../../report/text/layout.ts';
import { clip } from '../../report/text/width.ts';
import { printJson, printLine } from '../output.ts';
import { loadPlanSilently } from './plan-file.ts';
import { totalAt } from '../../load/schedule/curve.ts';
import { toStoredPlan } from '../../load/plan/stored.ts';
import { maskStoredPlan } from '../../load/secrets/mask-stored-plan.ts';
import { PlanValueMask } from '../../load/secrets/plan-value-mask.ts';

const plotWidth = 60;
const nameWidth = 28;
const maybeOn = '·';
/** The plot is this much longer than the last known time of a load whose end depends on the target. */
const roomForUnknownEnd = 1.25;

export type ValidateOptions = PlanOverrides & { readonly json?: true; readonly showSecrets?: true };

/** Runs `tutti validate`. Other programs read its first line and its JSON. */
export async function validate(file: string, { json, showSecrets, ...overrides }: ValidateOptions): Promise<void> {
  // An override may suit only one profile.
  const checksProfiles = Object.keys(overrides).length === 0;
  const plan = await withQueryWarnings((await loadPlanSilently(file, overrides, { checksProfiles })).plan);
  if (json) return printJson(showSecrets ? toStoredPlan(plan) : maskStoredPlan(toStoredPlan(plan)), true);
  const steps = sumBy(plan.scenarios, (scenario) => scenario.steps.filter(({ kind }) => kind !== 'resources').length);
  printLine(
    `${file}: valid. ${describeLoadAndLength(plan)}, ${formatCounted(plan.scenarios.length, 'scenario')} with ${formatCounted(steps, 'step')}, against ${new PlanValueMask().url(plan.baseUrl)}`,
  );
  for (const line of describeRun(plan)) printLine(line);
}

/** Plots the loads of a plan, and describes its run below that. */
export function describeRun(plan: Plan): readonly string[] {
  // A load that waits for a number of iterations has no place on a time axis.
  const hasTimes = awaitedLoads(plan, []).every(({ load }) => load.iterations === undefined);
  const plot = plotLoads(hasTimes ? schedulesOf(plan) : []).map((text, at) => [at === 0 ? 'load' : '', text] as const);
  return [...plot, ...describePlan(plan)].map(([label, text]) => label.padEnd(10) + visibleText(text));
}

/** Plots each load over the run time, on a scale of its own. Returns no lines if nothing changes during the run. */
function plotLoads(schedules: readonly Schedule[]): readonly string[] {
  const isSteady = ({ load, startMs, endMs, durationMs }: Schedule): boolean =>
    load.curve === undefined && startMs === 0 && endMs === durationMs;
  if (schedules.every(isSteady)) return [];
  const lengthMs = Math.max(1, ...schedules.map(lastPlottedMs));
  const rows = schedules.map((each) => rowOf(each, lengthMs / plotWidth));
  const nameOf = (at: number): string =>
    rows.length === 1 ? '' : `  ${clip(visibleText(schedules[at]!.name), nameWidth)}`;
  const legend = rows.some((row) => row.includes(maybeOn)) ? `  ${maybeOn} until its iterations end` : '';
  return [...rows.map((row, at) => row + nameOf(at)), `0:00${clockTime(lengthMs).padStart(plotWidth - 4)}${legend}`];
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
