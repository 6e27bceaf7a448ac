import { sumBy } from '../../../lib/sum.ts';
import { durationSyntax, formatDurationMs } from '../../../lib/text/units.ts';
import { curveOf, highestOf, usersOf, type LoadInput } from '../build/build-load.ts';
import { lengthMsOf, stagesMs } from '../build/load-times.ts';
import { planLimits } from '../limits.ts';
import { type Violation, type Path, atKey, missing } from '../problems.ts';
import { loadSchema } from '../schema/load.ts';
import {
  type Absent,
  type PlanDraft,
  type LoadDraft,
  type DraftedDocument,
  notAMapping,
  keysIn,
} from '../draft/draft.ts';
import { valueAt } from '../raw-values.ts';
import { chainViolations } from './chain-rules.ts';
import { isReversed } from './contradictions.ts';

/** A `load` of a draft. */
export interface PlacedLoad {
  readonly load: LoadDraft;
  /** The path of the mapping that has the key `load`: empty for the plan, or that of a scenario. */
  readonly owner: Path;
}

/** Lists the load of the plan and those of its scenarios. */
export function loadsIn(plan: PlanDraft): readonly PlacedLoad[] {
  const own = (plan.scenarios ?? []).map(({ load }, index) => ({ load, owner: ['scenarios', index] }));
  return [{ load: plan.load, owner: [] }, ...own].flatMap(({ load, owner }) =>
    load === undefined ? [] : [{ load: load ?? {}, owner }],
  );
}

/** Checks the rules for loads that involve several fields. */
export function loadViolations({ draft: plan, value }: DraftedDocument): readonly Violation[] {
  if (plan === notAMapping) return [];
  const loads = loadsIn(plan);
  const ofLoads = loads.flatMap(({ load, owner }) => {
    const ofKeys = keyViolations(load, owner.length === 0 && plan.config?.workers !== undefined);
    // The builder can draw the curve of a load only if all its values are valid.
    const { data: valid } = loadSchema.safeParse(valueAt(value, [...owner, 'load']));
    const violations = valid && ofKeys.length === 0 ? valueViolations(valid, plan.config, owner.length === 0) : ofKeys;
    return violations.map((each) => (each.path[0] === 'load' ? { ...each, path: [...owner, ...each.path] } : each));
  });
  const ofChains = loads.flatMap(({ load, owner }) => chainViolations(load, [...owner, 'load'], plan));
  return [...sharingViolations(plan), ...endlessViolations(plan.config, loads), ...ofLoads, ...ofChains];
}

/** Checks that each scenario has a load, and that the keys of the shared load have a scenario to apply to. */
function sharingViolations(plan: PlanDraft): readonly Violation[] {
  const scenarios = plan.scenarios ?? [];
  const noEffect = 'has no effect in a scenario with a load of its own; remove it';
  const weights = scenarios.flatMap(({ load, weight }, index): Violation[] =>
    load === undefined || weight === undefined || weight === 0 ? [] : [atKey(['scenarios', index, 'weight'], noEffect)],
  );
  if (scenarios.length === 0 || scenarios.some((each) => each.load === undefined)) {
    const remedy = 'add "load" to the plan or to each scenario, for example { model: rps, target: 10 }';
    return plan.load === undefined ? [missing(['load'], remedy), ...weights] : weights;
  }
  const message = 'has no effect, because each scenario has a load of its own; remove it';
  const unused = [
    ...keysIn(plan, ['load']).map((key) => [key]),
    ...keysIn(plan.config, ['workers']).map((key) => ['config', key]),
  ];
  return [...unused.map((path) => atKey(path, message)), ...weights];
}

const lengthKeys = ['duration', 'stages', 'times', 'iterations', 'iterationsPerUser'] as const;

function endlessViolations(config: PlanDraft['config'], loads: readonly PlacedLoad[]): readonly Violation[] {
  const allEnd = loads.length > 0 && loads.every(({ load }) => lengthKeys.some((key) => load[key] !== undefined));
  if (allEnd || config == null || config.duration !== undefined) return [];
  const where = loads.length > 1 ? ' here or to each load without a length' : '';
  return [missing(['config', 'duration'], `add "duration"${where}, ${durationSyntax}`)];
}

/** The paths begin with `load` or `config`, also for the load of a scenario. */
function valueViolations(load: LoadInput, config: PlanDraft['config'], isShared: boolean): readonly Violation[] {
  const wrong = [
    ...orderViolations(load),
    ...userViolations(load),
    ...perUserViolations(load, isShared ? config?.workers : null),
    ...regionViolations(load),
  ];
  if (wrong.length > 0) return wrong;
  const curve = curveOf(load);
  const last = curve?.points.at(-1);
  const rate = load.model === 'rps' ? (load.target ?? 0) : 0;
  if (rate > 0 && rate < planLimits.ratePerSecondMin)
    return [
      {
        path: ['load', 'target'],
        message: `is too low; write ${planLimits.ratePerSecondMin} or more, or 0 to turn the load off`,
      },
    ];
  if (
    curve !== null &&
    highestOf(curve) > 0 &&
    (highestOf(curve) < planLimits.ratePerSecondMin || (last!.total === 0 && last!.value === 0))
  ) {
    const message = `the load is 0 all the time; set one of its values to ${planLimits.ratePerSecondMin} or more`;
    return [atKey(['load'], message)];
  }
  return lengthViolations(load, config?.duration ?? null, isShared);
}

/** Finds keys that are missing, or that would have no effect. */
function keyViolations(load: LoadDraft, hasWorkers: boolean): readonly Violation[] {
  const { model, pacing } = load;
  const has = (key: keyof LoadDraft): boolean => load[key] !== undefined;
  const violations: Violation[] = [];
  const refuse = (path: Path, message: string): void => void violations.push(atKey(path, message));
  const sameAsWorkers = model === 'concurrent' ? 'users' : 'maxInFlight';
  if (hasWorkers && has(sameAsWorkers))
    refuse(['config', 'workers'], `cannot be combined with load.${sameAsWorkers}; remove one of them`);
  if (model !== 'rps' && model !== 'concurrent') return violations;
  if (model === 'rps' && !has('target') && !has('stages')) {
    const range = `${planLimits.ratePerSecondMin} to ${planLimits.ratePerSecond}`;
    violations.push(missing(['load', 'target'], `add "target", a number from ${range}, or "stages"`));
  }
  const amount = model === 'rps' ? 'target' : 'users';
  if (has('stages') && has(amount)) refuse(['load', amount], 'cannot be combined with stages; remove one of them');
  if (!has('stages') && has('start')) refuse(['load', 'start'], 'has no effect without stages; remove it');
  if (has('stages') && model === 'concurrent' && hasWorkers)
    refuse(['config', 'workers'], 'cannot be combined with load.stages, which say how many users there are; remove it');
  if (has('iterations') && has('iterationsPerUser'))
    refuse(['load', 'iterations'], 'cannot be combined with iterationsPerUser; remove one of them');
  if (isReversed(pacing)) refuse(['load', 'pacing', 'min'], 'is greater than max; swap them');
  return violations;
}

function perUserViolations(load: LoadInput, workers: number | Absent): readonly Violation[] {
  if (load.model !== 'concurrent' || load.iterationsPerUser === undefined) return [];
  const users = usersOf(load, workers);
  const { iterations, usersWithIterations } = planLimits;
  if (users <= usersWithIterations && users * load.iterationsPerUser <= iterations) return [];
  const message = `allows at most ${usersWithIterations} users and ${iterations} iterations in all; reduce them, or use a duration`;
  return [{ path: ['load', 'iterationsPerUser'], message }];
}

function regionViolations({ regions }: LoadInput): readonly Violation[] {
  if (regions === undefined) return [];
  const count = Object.keys(regions).length;
  if (count > 0 && count <= planLimits.itemsPerList) return [];
  return [{ path: ['load', 'regions'], message: `expected 1 to ${planLimits.itemsPerList} regions, found ${count}` }];
}

/** Checks that the values of a schema 1.0 model have the order that their names promise. */
function orderViolations(load: LoadInput): readonly Violation[] {
  if (load.model === 'ramp' && load.min > load.max)
    return [
      { path: ['load', 'min'], message: 'is greater than max; swap them, or use stages for a load that falls first' },
    ];
  if (load.model !== 'dailytraffic') return [];
  if (load.min > load.mid || load.mid > load.max)
    return [{ path: ['load', 'mid'], message: 'must lie between min and max' }];
  const ratios = [
    'morningRampRatio',
    'peakSustainRatio',
    'midDeclineRatio',
    'midSustainRatio',
    'eveningDeclineRatio',
  ] as const;
  const sum = sumBy(ratios, (key) => load[key]);
  // The sum of decimal fractions is rarely exact.
  if (sum <= 1 + 1e-9) return [];
  const message = `the ratios add up to ${Number(sum.toFixed(6))}; reduce them to 1 or less (what remains is the night)`;
  return [atKey(['load'], message)];
}

/**
 * Checks that numbers of users are whole and within the limit. The schema cannot do that, because the same fields also
 * hold rates, which may have fractions.
 */
function userViolations(load: LoadInput): readonly Violation[] {
  if (load.model !== 'concurrent') return [];
  const written: readonly (readonly [Path, number | undefined])[] = [
    [['load', 'start'], load.start],
    ...(load.stages ?? []).map(({ target }, index) => [['load', 'stages', index, 'target'], target] as const),
  ];
  return written.flatMap(([path, users]): Violation[] => {
    if (users === undefined || (Number.isInteger(users) && users <= planLimits.workers)) return [];
    const message = `expected a whole number of users from 0 to ${planLimits.workers}, found ${users}`;
    return [{ path, message }];
  });
}

/** Checks that the stages fit into their load, and the load into the run. */
function lengthViolations(load: LoadInput, runMs: number | null, isShared: boolean): readonly Violation[] {
  const { after: afterMs = 0, duration: ownMs } = load;
  const takesMs = stagesMs(load);
  const holdsLastStage = isShared && runMs !== null;
  if (takesMs !== null) {
    const takes = formatDurationMs(takesMs);
    if (ownMs === undefined && !holdsLastStage && (takesMs === 0 || takesMs > planLimits.durationMs)) {
      const message = `the stages take ${takes} in all; change their durations to a sum of 1ms to ${formatDurationMs(planLimits.durationMs)}`;
      return [atKey(['load', 'stages'], message)];
    }
    const message = `is shorter than the stages, which take ${takes}; remove it, or shorten the stages`;
    if (ownMs !== undefined && ownMs < takesMs) return [{ path: ['load', 'duration'], message }];
    if (holdsLastStage && runMs < takesMs) return [{ path: ['config', 'duration'], message }];
  }
  // The start of such a load depends on other loads, so `chainViolations` checks it.
  if (load.afterScenario !== undefined) return [];
  const limitMs = runMs ?? planLimits.durationMs;
  const limit = `${runMs === null ? 'the longest run' : 'config.duration'} (${formatDurationMs(limitMs)})`;
  if (afterMs > 0 && afterMs >= limitMs)
    return [{ path: ['load', 'after'], message: `must be less than ${limit}, or the load never begins` }];
  const endMs = afterMs + (lengthMsOf(load) ?? 0);
  if (endMs <= limitMs) return [];
  const remedy = runMs === null ? 'shorten it' : 'shorten it, or raise config.duration';
  return [atKey(['load'], `ends after ${formatDurationMs(endMs)}, which is beyond ${limit}; ${remedy}`)];
}
