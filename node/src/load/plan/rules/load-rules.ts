import { sumBy } from '../../../lib/sum.ts';
import { durationSyntax, formatDurationMs } from '../../../lib/text/units.ts';
import { curveOf, defaultVirtualUsers, highestOf, ownEndMs, stagesMs } from '../build/build-load.ts';
import { planLimits } from '../limits.ts';
import type { Finding, Path } from '../problems.ts';
import { at, listAt } from '../raw-values.ts';
import { loadSchema } from '../schema/load.ts';
import { durationAt } from './rules.ts';

type ParsedLoad = ReturnType<typeof loadSchema.parse>;

/** A `load` as the document has it. */
export interface RawLoad {
  readonly load: unknown;
  /** The path of the mapping that has the key `load`: empty for the plan, or that of a scenario. */
  readonly owner: Path;
  /** The positions of the scenarios that run under it. */
  readonly scenarios: readonly number[];
}

export function rawLoads(root: unknown): readonly RawLoad[] {
  const own = listAt(root, 'scenarios').map((each, index) => ({
    load: at(each, 'load'),
    owner: ['scenarios', index],
    scenarios: [index],
  }));
  const sharing = own.flatMap(({ load, scenarios }) => (load === undefined ? scenarios : []));
  return [{ load: at(root, 'load'), owner: [], scenarios: sharing }, ...own].filter(({ load }) => load !== undefined);
}

/**
 * Checks the rules for loads that involve several fields. Like `ruleFindings`, it works on the raw document, so that
 * all problems are reported at once.
 */
export function loadFindings(root: unknown): readonly Finding[] {
  if (!isMapping(root)) return [];
  const config = at(root, 'config');
  const loads = rawLoads(root);
  const ofLoads = loads.flatMap(({ load, owner }) =>
    findingsOfLoad(config, load, owner.length === 0).map((finding) =>
      finding.path[0] === 'load' ? { ...finding, path: [...owner, ...finding.path] } : finding,
    ),
  );
  return [...sharingFindings(root), ...endlessFindings(config, loads), ...ofLoads];
}

/** Checks that each scenario has a load, and that the keys of the shared load have a scenario to apply to. */
function sharingFindings(root: unknown): readonly Finding[] {
  const scenarios = listAt(root, 'scenarios');
  const weights = scenarios.flatMap((each, index): Finding[] => {
    if (at(each, 'load') === undefined || at(each, 'weight') === undefined) return [];
    return [
      {
        path: ['scenarios', index, 'weight'],
        at: 'key',
        message: 'has no effect in a scenario with a load of its own; remove it',
      },
    ];
  });
  if (scenarios.length === 0 || scenarios.some((each) => at(each, 'load') === undefined)) {
    const message = 'is missing; add "load", a mapping with a model, to the plan or to each scenario';
    return at(root, 'load') === undefined ? [{ path: ['load'], at: 'parent', message }, ...weights] : weights;
  }
  const message = 'has no effect, because each scenario has a load of its own; remove it';
  const unused = [['load'], ['config', 'workers']].filter(
    (path) => path.reduce<unknown>((value, key) => at(value, key), root) !== undefined,
  );
  return [...unused.map((path): Finding => ({ path, at: 'key', message })), ...weights];
}

const lengthKeys = ['duration', 'stages', 'iterations', 'iterationsPerUser'];

function endlessFindings(config: unknown, loads: readonly RawLoad[]): readonly Finding[] {
  const allEnd = loads.length > 0 && loads.every(({ load }) => lengthKeys.some((key) => at(load, key) !== undefined));
  if (allEnd || !isMapping(config) || at(config, 'duration') !== undefined) return [];
  const where = loads.length > 1 ? ' here or to each load without a length' : '';
  return [
    { path: ['config', 'duration'], at: 'parent', message: `is missing; add "duration"${where}, ${durationSyntax}` },
  ];
}

/** The paths begin with `load` or `config`, also for the load of a scenario. */
function findingsOfLoad(config: unknown, raw: unknown, isShared: boolean): readonly Finding[] {
  const workers = isShared ? at(config, 'workers') : undefined;
  const findings = keyFindings(raw, workers !== undefined);
  const { data: load } = loadSchema.safeParse(raw);
  if (findings.length > 0 || load === undefined) return findings;
  const wrong = [
    ...orderFindings(load),
    ...userFindings(load),
    ...perUserFindings(load, workers),
    ...regionFindings(load),
  ];
  if (wrong.length > 0) return wrong;
  const curve = curveOf(load);
  const last = curve?.points.at(-1);
  if (curve !== null && (highestOf(curve) < planLimits.ratePerSecondMin || (last!.total === 0 && last!.value === 0))) {
    const message = `the load is 0 all the time; set one of its values to ${planLimits.ratePerSecondMin} or more`;
    return [{ path: ['load'], at: 'key', message }];
  }
  return lengthFindings(load, durationAt(config, 'duration'), isShared);
}

/** Finds keys that are missing, or that would have no effect. */
function keyFindings(load: unknown, hasWorkers: boolean): readonly Finding[] {
  const model = at(load, 'model');
  const has = (key: string): boolean => at(load, key) !== undefined;
  const findings: Finding[] = [];
  const refuse = (path: Path, message: string): void => void findings.push({ path, at: 'key', message });
  const sameAsWorkers = model === 'concurrent' ? 'users' : 'maxInFlight';
  if (hasWorkers && has(sameAsWorkers))
    refuse(['config', 'workers'], `cannot be combined with load.${sameAsWorkers}; remove one of them`);
  if (model !== 'rps' && model !== 'concurrent') return findings;
  if (model === 'rps' && !has('target') && !has('stages')) {
    const range = `${planLimits.ratePerSecondMin} to ${planLimits.ratePerSecond}`;
    const message = `is missing; add "target", a number from ${range}, or "stages"`;
    findings.push({ path: ['load', 'target'], at: 'parent', message });
  }
  const amount = model === 'rps' ? 'target' : 'users';
  if (has('stages') && has(amount)) refuse(['load', amount], 'cannot be combined with stages; remove one of them');
  if (!has('stages') && has('start')) refuse(['load', 'start'], 'has no effect without stages; remove it');
  if (has('stages') && model === 'concurrent' && hasWorkers)
    refuse(['config', 'workers'], 'cannot be combined with load.stages, which say how many users there are; remove it');
  if (has('iterations') && has('iterationsPerUser'))
    refuse(['load', 'iterations'], 'cannot be combined with iterationsPerUser; remove one of them');
  if ((durationAt(at(load, 'pacing'), 'min') ?? 0) > (durationAt(at(load, 'pacing'), 'max') ?? Infinity))
    refuse(['load', 'pacing', 'min'], 'is greater than max; swap them');
  return findings;
}

function perUserFindings(load: ParsedLoad, workers: unknown): readonly Finding[] {
  if (load.model !== 'concurrent' || load.iterationsPerUser === undefined) return [];
  const curve = curveOf(load);
  const users = curve
    ? highestOf(curve)
    : (load.users ?? (typeof workers === 'number' ? workers : defaultVirtualUsers));
  const { iterations, usersWithIterations } = planLimits;
  if (users <= usersWithIterations && users * load.iterationsPerUser <= iterations) return [];
  const message = `allows at most ${usersWithIterations} users and ${iterations} iterations in all; reduce them, or use a duration`;
  return [{ path: ['load', 'iterationsPerUser'], message }];
}

function regionFindings({ regions }: ParsedLoad): readonly Finding[] {
  if (regions === undefined) return [];
  const count = Object.keys(regions).length;
  if (count > 0 && count <= planLimits.itemsPerList) return [];
  return [{ path: ['load', 'regions'], message: `expected 1 to ${planLimits.itemsPerList} regions, found ${count}` }];
}

/** Checks that the values of a schema 1.0 model have the order that their names promise. */
function orderFindings(load: ParsedLoad): readonly Finding[] {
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
  return [{ path: ['load'], at: 'key', message }];
}

/**
 * Checks that numbers of users are whole and within the limit. The schema cannot do that, because the same fields also
 * hold rates, which may have fractions.
 */
function userFindings(load: ParsedLoad): readonly Finding[] {
  if (load.model !== 'concurrent') return [];
  const written: readonly (readonly [Path, number | undefined])[] = [
    [['load', 'start'], load.start],
    ...(load.stages ?? []).map(({ target }, index) => [['load', 'stages', index, 'target'], target] as const),
  ];
  return written.flatMap(([path, users]): Finding[] => {
    if (users === undefined || (Number.isInteger(users) && users <= planLimits.workers)) return [];
    const message = `expected a whole number of users from 0 to ${planLimits.workers}, found ${users}`;
    return [{ path, message }];
  });
}

/** Checks that the stages fit into their load, and the load into the run. */
function lengthFindings(load: ParsedLoad, runMs: number | null, isShared: boolean): readonly Finding[] {
  const { after: afterMs = 0, duration: ownMs } = load;
  const takesMs = stagesMs(load);
  const holdsLastStage = isShared && runMs !== null;
  if (takesMs !== null) {
    const takes = formatDurationMs(takesMs);
    if (ownMs === undefined && !holdsLastStage && (takesMs === 0 || takesMs > planLimits.durationMs)) {
      const message = `the stages take ${takes} in all; change their durations to a sum of 1ms to ${formatDurationMs(planLimits.durationMs)}`;
      return [{ path: ['load', 'stages'], at: 'key', message }];
    }
    const message = `is shorter than the stages, which take ${takes}; remove it, or shorten the stages`;
    if (ownMs !== undefined && ownMs < takesMs) return [{ path: ['load', 'duration'], message }];
    if (holdsLastStage && runMs < takesMs) return [{ path: ['config', 'duration'], message }];
  }
  const limitMs = runMs ?? planLimits.durationMs;
  const limit = `${runMs === null ? 'the longest run' : 'config.duration'} (${formatDurationMs(limitMs)})`;
  if (afterMs > 0 && afterMs >= limitMs)
    return [{ path: ['load', 'after'], message: `must be less than ${limit}, or the load never begins` }];
  const endMs = ownEndMs(load, false) ?? 0;
  if (endMs <= limitMs) return [];
  const remedy = runMs === null ? 'shorten it' : 'shorten it, or raise config.duration';
  return [
    {
      path: ['load'],
      at: 'key',
      message: `ends after ${formatDurationMs(endMs)}, which is beyond ${limit}; ${remedy}`,
    },
  ];
}

function isMapping(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
