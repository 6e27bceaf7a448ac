import { type HasTallies, type Progress, talliedIn } from '../measure/during-load.ts';
import { errorCategories } from '../measure/measurements.ts';
import type { DuringLoad, RunReport, ScenarioReport, Subtotals } from '../result/schema/report.ts';
import { statusName } from '../measure/statuses.ts';
import { iterationSteps, loadOf, type ReportInput } from './report-input.ts';
import { activeMs, requestRateOf } from '../result/rates.ts';
import { isMeasured } from '../plan/metrics.ts';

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

/** Records the time by which the rates of a row are computed. */
export function during<Part extends Pick<Subtotals, 'duringLoad' | 'only'>>(part: Part, durationMs: number): Part {
  const { duringLoad, only } = part;
  if (duringLoad === undefined) return part;
  const classes = Object.entries(only ?? {}).map(([name, totals]) => [name, during(totals, durationMs)] as const);
  return { ...part, duringLoad: { ...duringLoad, durationMs }, ...(only && { only: Object.fromEntries(classes) }) };
}

type Rated = Pick<RunReport, 'totals' | 'scenarios' | 'regions'>;

/** Adds the time for which its load was on to every `duringLoad`, so that each row knows its own rate. */
export function withLoadTimes(parts: Rated, input: ReportInput): Rated {
  const { loads } = input;
  if (loads === undefined) return parts;
  const timed = (scenario: ScenarioReport, at: number): ScenarioReport => {
    const ms = activeMs([loadOf(input, at)]);
    const groups = scenario.groups?.map((group) => during(group, ms));
    return {
      ...during(scenario, ms),
      steps: scenario.steps.map((step) => during(step, ms)),
      ...(groups && { groups }),
      ...(scenario.totals && { totals: during(scenario.totals, ms) }),
    };
  };
  const measuredMs = activeMs(
    loads.filter(({ schedule }) => schedule.scenarios.some((at) => isMeasured(parts.scenarios[at]!))),
  );
  const totals = during(parts.totals, measuredMs);
  return {
    totals: { ...totals, requestsPerSecond: requestRateOf(totals, input.run) },
    scenarios: parts.scenarios.map(timed),
    regions: parts.regions.map((region) => ({
      ...region,
      scenarios: region.scenarios.map(timed),
      totals: during(region.totals!, measuredMs),
    })),
  };
}

/** Names the scenarios whose iterations take more than half the time of their load, so that it never becomes steady. */
export function tooShortFor(input: ReportInput, scenarios: readonly ScenarioReport[]): Pick<RunReport, 'tooShortFor'> {
  const { plan, run, settled } = input;
  if (!settled) return {};
  const names = scenarios.flatMap(({ name, duration, duringLoad, steps }, index) => {
    const { schedule, users, fromMs, toMs } = loadOf(input, index);
    if (duringLoad === undefined || (schedule ? schedule.load.iterations : run.plannedIterations) !== undefined)
      return [];
    const halfMs = (toMs - fromMs) / 2;
    const isLong = duration.p50 > halfMs || duration.count < duringLoad.begun / 2;
    const own = iterationSteps(plan.scenarios[index]!);
    // A longer run would have had another rate only if requests began after the load, or if users had long think times.
    const wentOn = own.some((at) => steps[at]!.requests > (steps[at]!.duringLoad?.begun ?? 0));
    const thinkMs = own
      .flatMap((at) => plan.scenarios[index]!.steps[at]!.thinkTime ?? [])
      .reduce((sum, { minMs, maxMs }) => sum + (minMs + maxMs) / 2, 0);
    return isLong && (wentOn || (users !== null && thinkMs > halfMs)) ? [name] : [];
  });
  return names.length === 0 ? {} : { tooShortFor: names };
}

/** Names the scenarios that never began an iteration. Without `duringLoad`, that is unknown. */
export function neverRan({ settled }: ReportInput, scenarios: readonly ScenarioReport[]): Pick<RunReport, 'neverRan'> {
  const idle = scenarios.filter(
    ({ duringLoad, succeeded, failed }) => duringLoad?.begun === 0 && succeeded + failed === 0,
  );
  return settled && idle.length > 0 ? { neverRan: idle.map(({ name }) => name) } : {};
}
