import { TuttiError } from '../../lib/errors.ts';
import type { PlanFiles } from '../plan/plan-files.ts';
import { draftOf, loadSchema, loadsIn, type Path, type PlacedLoad } from '../plan/text.ts';

/** The options that override a plan, or describe the load on a URL that is given instead of one. */
export interface PlanOverrides {
  readonly rate?: number;
  readonly users?: number;
  readonly duration?: string | number;
  readonly iterations?: number;
  readonly arrivals?: 'even' | 'random';
  readonly threshold?: readonly { readonly metric: string; readonly expect: string }[];
  readonly baseUrl?: string;
  readonly profile?: string;
  readonly scenario?: readonly string[];
  readonly var?: readonly (readonly [name: string, value: string])[];
  /** Chooses further variables to set, given the text with all other options and its included files. */
  readonly moreVariables?: (text: string, files: PlanFiles) => NonNullable<PlanOverrides['var']>;
}

/** What an option does to one key of the plan. Without a value, it removes the key. */
export interface Change {
  readonly option: string;
  readonly path: Path;
  readonly value?: string | number | object | undefined;
  /** The value is YAML already. */
  readonly isBare?: boolean;
  /** The value becomes the first item of the list at `path`. */
  readonly isItem?: boolean;
}

/** Lists what the options for the load change. Throws SETTINGS_INVALID if they do not fit the plan. */
export function loadChanges(root: unknown, overrides: PlanOverrides): readonly Change[] {
  const plan = draftOf(root);
  const written = loadsIn(plan);
  const loads = written.length > 0 ? written : [{ load: {}, owner: [] }];
  const hasEnd = (overrides.duration ?? overrides.iterations ?? plan.config?.duration) !== undefined;
  const replacing = (['rate', 'users', 'iterations'] as const).find((name) => overrides[name] !== undefined);
  if (replacing !== undefined && written.length === 1 && written[0]!.load.model === 'timestamps')
    throw invalid(
      `--${replacing}: the timestamps of a data set decide this load; change its speed, or end it sooner with --duration`,
    );
  return [
    ...amountChanges(loads, overrides, hasEnd),
    ...durationChanges(loads, overrides),
    ...iterationChanges(loads, overrides),
    ...arrivalChanges(loads, overrides),
  ];
}

const invalid = (message: string): TuttiError => new TuttiError('SETTINGS_INVALID', message);
const chooseOne = 'choose one with --scenario, or use variables in the loads and set them with --var';

function durationChanges(loads: readonly PlacedLoad[], { duration: value }: PlanOverrides): readonly Change[] {
  if (value === undefined) return [];
  const option = '--duration';
  const ofRun = { option, path: ['config', 'duration'], value };
  // The last stage of the plan's own load is held until `config.duration`.
  const hasLength = ({ load, owner }: PlacedLoad): boolean =>
    (load.duration ?? load.times) !== undefined || (owner.length > 0 && load.stages !== undefined);
  if (loads.length > 1) {
    // Loads that wait for each other have no known end, so the duration is their cap.
    if (!loads.every(hasLength) || loads.some(({ load }) => load.afterScenario !== undefined)) return [ofRun];
    throw invalid(`${option}: each of the plan's ${loads.length} loads has a length of its own; ${chooseOne}`);
  }
  const only = loads[0]!;
  const ofLoad = hasLength(only) ? [{ option, path: [...only.owner, 'load', 'duration'], value }] : [];
  const start = only.load.after === undefined ? [] : [{ option, path: [...only.owner, 'load', 'after'] }];
  return [ofRun, ...ofLoad, ...start];
}

function iterationChanges(loads: readonly PlacedLoad[], overrides: PlanOverrides): readonly Change[] {
  const { iterations, duration, rate, users } = overrides;
  if (iterations === undefined) return [];
  const option = '--iterations';
  if (loads.length > 1) throw invalid(`${option}: the plan has ${loads.length} loads; ${chooseOne}`);
  const { load, owner } = loads[0]!;
  const ofLoad = (key: string): Change => ({ option, path: [...owner, 'load', key] });
  const isConstant =
    (rate ?? users) !== undefined ||
    (load.stages === undefined && (load.model === 'rps' || load.model === 'concurrent'));
  // The plan's duration would end the load before it has reached the number. A load that varies needs its duration.
  const caps =
    isConstant && duration === undefined ? [ofLoad('duration'), { option, path: ['config', 'duration'] }] : [];
  return [{ ...ofLoad('iterations'), value: iterations }, ofLoad('iterationsPerUser'), ...caps];
}

function arrivalChanges(loads: readonly PlacedLoad[], { arrivals, rate, users }: PlanOverrides): readonly Change[] {
  if (arrivals === undefined) return [];
  const option = '--arrivals';
  const rates = loads.filter(({ load }) => rate !== undefined || (users === undefined && load.model !== 'concurrent'));
  if (rates.length === 0) throw invalid(`${option} is for a rate, but users wait for their responses; use --rate`);
  return rates.map(({ owner }) => ({ option, path: [...owner, 'load', 'arrivals'], value: arrivals }));
}

/** The keys that describe a load of any model. */
const loadKeys = [...new Set(loadSchema.options.flatMap(({ shape }) => Object.keys(shape)))];
const alwaysKept = ['iterations', 'afterScenario', 'after', 'duration', 'regions'];
const keptBy = {
  '--rate': [...alwaysKept, 'maxInFlight', 'arrivals'],
  '--users': [...alwaysKept, 'iterationsPerUser', 'pacing'],
};

function amountChanges(loads: readonly PlacedLoad[], { rate, users }: PlanOverrides, hasEnd: boolean): Change[] {
  if (rate === undefined && users === undefined) return [];
  const option = rate === undefined ? '--users' : '--rate';
  if (loads.length > 1) throw invalid(`${option}: the plan has ${loads.length} loads; ${chooseOne}`);
  const { load, owner } = loads[0]!;
  const kept = keptBy[option];
  const lengths = (['stages', 'iterationsPerUser', 'iterations', 'duration'] as const).filter(
    (key) => load[key] !== undefined,
  );
  if (!hasEnd && lengths.length > 0 && !lengths.some((key) => kept.includes(key)))
    throw invalid(`${option} replaces the ${lengths[0]!}, which say when the run ends; add --duration`);
  const values: Record<string, Change['value']> = {
    model: rate === undefined ? 'concurrent' : 'rps',
    target: rate,
    users,
  };
  const ofLoad = loadKeys
    .filter((key) => !kept.includes(key))
    .map((key) => ({ option, path: [...owner, 'load', key], value: values[key] }));
  // `config.workers` would contradict `users`, and with `--rate` it would turn a number of users into a limit.
  const dropsWorkers = owner.length === 0 && (users !== undefined || load.model === 'concurrent');
  return dropsWorkers ? [...ofLoad, { option, path: ['config', 'workers'] }] : ofLoad;
}
