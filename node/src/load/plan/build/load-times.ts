import { sumBy } from '../../../lib/sum.ts';
import type { Absent, LoadDraft, PlanDraft } from '../draft/draft.ts';

/** The parts of a plan that say when its loads begin and end. */
export interface TimedPlan extends Pick<PlanDraft, 'config' | 'load'> {
  readonly scenarios?: readonly Pick<NonNullable<PlanDraft['scenarios']>[number], 'name' | 'load'>[] | null | undefined;
}

/** However quick its iterations are, it takes a second to learn that a load has ended, and to start the next. */
const leastIterationsMs = 1_000;

export const stagesMs = ({ stages }: LoadDraft): number | null =>
  stages ? sumBy(stages, ({ duration }) => duration ?? 0) : null;

export const isOn = ({ target, users }: LoadDraft): boolean => target !== 0 && users !== 0;

/** Returns how long a load lasts, or null if only its iterations or the end of the run end it. */
export function lengthMsOf(load: LoadDraft, plan: TimedPlan = {}): number | null {
  const holdsLastStage = load === plan.load && plan.config?.duration != null;
  const lengthMs = load.duration ?? (holdsLastStage ? null : stagesMs(load)) ?? 0;
  return lengthMs > 0 ? lengthMs : null;
}

/** Returns the run time by which a load has ended, or null if the plan sets no such time. */
export function latestEndMs(load: LoadDraft, plan: TimedPlan): number | null {
  const lengthMs = load.afterScenario === undefined ? lengthMsOf(load, plan) : null;
  return lengthMs === null ? (plan.config?.duration ?? null) : (load.after ?? 0) + lengthMs;
}

/** Lists the loads that must end before this one begins, the nearest first. In a cycle, it is the last of them. */
export function loadsBefore(load: LoadDraft, plan: TimedPlan): readonly LoadDraft[] {
  if (load.afterScenario == null) return [];
  const byName = new Map((plan.scenarios ?? []).map((each) => [each.name, each.load ?? plan.load]));
  const before = new Set<LoadDraft>();
  for (let each = byName.get(load.afterScenario); each != null && !before.has(each);) {
    before.add(each);
    each = each.afterScenario == null ? null : byName.get(each.afterScenario);
  }
  return [...before];
}

/** Returns the least time that a load takes, or Infinity if it lasts until the end of the run. */
export function leastLengthMs(load: LoadDraft, plan: TimedPlan): number {
  const { iterations, iterationsPerUser, target } = load;
  const lengthMs = lengthMsOf(load, plan) ?? Infinity;
  if (iterations === undefined && iterationsPerUser === undefined) return lengthMs;
  const arrivalsMs = typeof iterations === 'number' && target ? Math.floor(((iterations - 1) * 1_000) / target) : 0;
  return Math.min(lengthMs, Math.max(leastIterationsMs, arrivalsMs));
}

/** Returns the run time at which a load begins if the loads before it take the least time. */
export function earliestStartMs(load: LoadDraft, plan: TimedPlan): number {
  const running = loadsBefore(load, plan).filter(isOn);
  return (load.after ?? 0) + sumBy(running, (each) => (each.after ?? 0) + leastLengthMs(each, plan));
}

/** Splits the `times` of a load into a set and its column. Returns null if it has none, or names no column. */
export function timeColumnOf(load: LoadDraft | Absent): { readonly set: string; readonly column: string } | null {
  const [, set, column] = /^([^.]+)\.(.+)$/.exec(load?.times?.trim().replace(/^\$\{(.*)\}$/, '$1') ?? '') ?? [];
  return set === undefined ? null : { set, column: column! };
}
