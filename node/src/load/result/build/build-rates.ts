import { type HasTallies, type Progress, talliedIn } from '../../measure/during-load.ts';
import { errorCategories } from '../../measure/measurements.ts';
import type { DuringLoad, RunReport, ScenarioReport } from '../schema/report.ts';
import { statusName } from '../../measure/statuses.ts';
import type { ReportInput } from './report-input.ts';

/** Returns the field `duringLoad` of a step, a scenario, or one of the scenario's groups, if the run counts it. */
export function duringLoadOf(measured: HasTallies, group?: number): { readonly duringLoad?: DuringLoad } {
  if (measured.duringLoad === undefined) return {};
  const counts = talliedIn(measured);
  const countOf = (key: Progress): number => counts.get(group === undefined ? key : `${key}${group}`) ?? 0;
  const statuses = [...counts].flatMap(([key, count]) =>
    typeof key === 'number' ? [[statusName(key), count] as const] : [],
  );
  const errors = errorCategories.flatMap((error) => (counts.has(error) ? [[error, counts.get(error)!] as const] : []));
  const events = counts.get('events');
  return {
    duringLoad: {
      begun: countOf('begun'),
      succeeded: countOf('succeeded'),
      failed: countOf('failed'),
      ...(statuses.length > 0 && {
        statuses: Object.fromEntries(statuses.sort(([one], [other]) => (String(one) < String(other) ? -1 : 1))),
      }),
      ...(errors.length > 0 && { errors: Object.fromEntries(errors) }),
      ...(events !== undefined && { events }),
    },
  };
}

/** Names the scenarios whose iterations take more than half of the run, so that their load never becomes steady. */
export function tooShortFor(
  { plan, run, settled, users }: ReportInput,
  scenarios: readonly ScenarioReport[],
): Pick<RunReport, 'tooShortFor'> {
  if (!settled || run.plannedIterations !== undefined) return {};
  const names = scenarios.flatMap(({ name, duration, duringLoad, steps }, index) => {
    if (duringLoad === undefined) return [];
    const isLong = duration.p50 > run.durationMs / 2 || duration.count < duringLoad.begun / 2;
    // A longer run would have had another rate only if requests began after the load, or if users had long think times.
    const wentOn = steps.some((step) => step.requests > (step.duringLoad?.begun ?? 0));
    const thinkMs = plan.scenarios[index]!.steps.reduce(
      (sum, { thinkTime }) => sum + (thinkTime ? (thinkTime.minMs + thinkTime.maxMs) / 2 : 0),
      0,
    );
    return isLong && (wentOn || (users !== null && thinkMs > run.durationMs / 2)) ? [name] : [];
  });
  return names.length === 0 ? {} : { tooShortFor: names };
}
