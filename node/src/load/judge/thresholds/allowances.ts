import { getOrAdd } from '../../../lib/collections.ts';
import { flowKeys, nodesOf, rowsIn } from '../../plan/flow.ts';
import { choosesScenario, isMeasured } from '../../plan/metrics.ts';
import { choosesStep, classOf, isResources, type StepClass } from '../../plan/step-classes.ts';
import type { Threshold } from '../../plan/thresholds.ts';
import { limitsFailures } from '../failure-rule.ts';
import type { JudgedPlan } from './sample.ts';

// Works out where and when a plan's own limits on failures replace the default.

/** The steps of a scenario that have one name, and so are one step to a threshold. */
export interface JudgedStep {
  readonly scenario: string;
  readonly step: string;
  readonly only: StepClass;
  /** The positions of the scenario, and of the steps in it. */
  readonly at: number;
  readonly rows: readonly number[];
  /** The plan's limits on failures that cover it. */
  readonly limits: readonly Threshold[];
  /**
   * A threshold for each time in which some of `limits` apply. Their samples count what the default leaves out. Those with a
   * `region` stand for all limits that apply there, and the others for all further regions.
   */
  readonly windows: readonly Threshold[];
}

const known = new WeakMap<JudgedPlan, readonly JudgedStep[]>();

/** Lists the steps whose failures can fail a run by default, in the order of the plan. */
export const judgedStepsOf = (plan: JudgedPlan): readonly JudgedStep[] =>
  getOrAdd(known, plan, () => plan.scenarios.flatMap((_, at) => stepsOfScenario(plan, at)));

function stepsOfScenario({ scenarios, thresholds = [] }: JudgedPlan, at: number): readonly JudgedStep[] {
  const scenario = scenarios[at]!;
  if (!isMeasured(scenario)) return [];
  const own = thresholds.filter((each) => limitsFailures(each) && choosesScenario(each, scenario));
  const covering = own.map((limit) => ({ limit, rows: rowsCoveredBy(limit, scenario) }));
  const rowsByName = new Map<string, number[]>();
  for (const [row, step] of scenario.steps.entries())
    if (!isResources(step)) getOrAdd(rowsByName, step.name, () => []).push(row);
  return [...rowsByName].map(([step, rows]) => {
    const limits = covering.filter((each) => rows.some((row) => each.rows.has(row))).map(({ limit }) => limit);
    const names = { scenario: scenario.name, step };
    const regions = new Set([undefined, ...limits.map(({ region }) => region)]);
    const windows = [...regions].flatMap((region) =>
      unionOf(limits.filter((each) => appliesIn(each, region))).map((time): Threshold => ({
        ...counting,
        ...names,
        ...time,
        ...(region !== undefined && { region }),
      })),
    );
    return { ...names, only: classOf(scenario.steps[rows[0]!]!) as StepClass, at, rows, limits, windows };
  });
}

const counting = { metric: 'failedRequests', statistic: 'count', operator: '<=', limit: 0 } as const;

export const appliesIn = (limit: Threshold, region: string | undefined): boolean =>
  limit.region === undefined || limit.region === region;

export const hasWindow = ({ fromMs, toMs }: Threshold): boolean => fromMs !== undefined || toMs !== undefined;

/** A threshold's `step` may also name a group, unless a step has that name. */
function rowsCoveredBy(limit: Threshold, scenario: JudgedPlan['scenarios'][number]): ReadonlySet<number> {
  const { steps, groups = [] } = scenario;
  const chosen = [...steps.keys()].filter((row) => choosesStep(limit, steps[row]!));
  if (chosen.length > 0 || limit.step === undefined) return new Set(chosen);
  const named = nodesOf(flowKeys.flatMap((key) => scenario[key] ?? [])).flatMap((node) =>
    'group' in node && node.group !== null && groups[node.group]!.name === limit.step ? rowsIn(node.steps) : [],
  );
  return new Set(named);
}

/** Joins the windows that touch, so that no failure is left out twice. A limit on the whole run needs no window. */
function unionOf(limits: readonly Threshold[]): readonly Pick<Threshold, 'fromMs' | 'toMs'>[] {
  if (!limits.every(hasWindow)) return [];
  const joined: { fromMs: number; toMs: number }[] = [];
  for (const { fromMs = 0, toMs = Infinity } of limits.toSorted((a, b) => (a.fromMs ?? 0) - (b.fromMs ?? 0))) {
    const last = joined.at(-1);
    if (last !== undefined && fromMs <= last.toMs) last.toMs = Math.max(last.toMs, toMs);
    else joined.push({ fromMs, toMs });
  }
  return joined;
}
