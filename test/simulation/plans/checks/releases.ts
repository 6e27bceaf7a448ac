import { tenthOf } from '../model/arrivals.ts';
import { isTimed, usesOf } from '../model/rows.ts';
import { fromYaml, jsonOf } from '../model/values.ts';
import { loadOf, mapValues, mentions, Plain, type DataSet, type Load, type Plan, type Step } from '../plan.ts';
import { describe, type Exchange } from '../target.ts';

export const comparedReleases = { '0.5.0': 'fifth', '0.6.0': 'sixth', '0.7.0': 'seventh', '0.8.0': 'eighth' } as const;
export type Version = keyof typeof comparedReleases;

interface Correction {
  /** The releases that send something else. */
  readonly of: readonly Version[];
  readonly reason: string;
  /** Removes what the correction concerns. The rest of the plan must still send the same. */
  readonly avoid: (plan: Plan) => Plan;
}

/** The only reasons for which this build may send something else than a release. */
export const corrections: readonly Correction[] = [
  {
    of: ['0.8.0'],
    reason: 'a row that was out of order within its second flattened all bursts',
    avoid: (plan) =>
      replace(plan, (part, key) => {
        if (!key.startsWith('trace_')) return part;
        const set = part as DataSet;
        return { ...set, rows: set.rows.toSorted((one, other) => tenthOf(one.time!) - tenthOf(other.time!)) };
      }),
  },
  {
    of: ['0.5.0', '0.6.0'],
    reason: '--var made a number of a variable such as 007, which is text',
    avoid: (plan) =>
      plan.overrides
        ? replaceInVariables(plan, (part) =>
            part instanceof Plain && /^0[\dx]|^\+/.test(part.text) ? part.text : part,
          )
        : plan,
  },
  {
    of: ['0.6.0'],
    reason: 'every request failed if customHeaders named a list inside a variable',
    avoid: (plan) => replace(plan, (part, key) => (key === 'X-Team' ? String(part).replace('.tags}', '}') : part)),
  },
  {
    of: ['0.6.0'],
    reason: 'a failed threshold with abortOnFail keeps the next load from starting',
    avoid: ({ thresholds: _thresholds, ...plan }) => plan,
  },
  {
    of: ['0.5.0'],
    reason: 'a think time beyond the graceful stop is cut short, so that users log out',
    avoid: (plan) => replace(plan, (part, key) => (key === 'thinkTime' && part === '60m' ? '100ms' : part)),
  },
  {
    of: ['0.6.0'],
    reason: 'users skip a row that is in use, so that they do not share an account',
    avoid: (plan) => withRandomRows(plan, isTimed),
  },
  {
    of: ['0.6.0'],
    reason: 'an expression that passes True or .5 on keeps its spelling, as in 0.5.0',
    avoid: (plan) =>
      [' ? ', 'vars.', 'urlEncode('].some((each) => mentions(plan, each)) ? withJsonVariables(plan) : plan,
  },
  {
    of: ['0.5.0'],
    reason: 'sequential data gives the next row, so that no account stays unused',
    avoid: (plan) => withRandomRows(plan, ({ iterations }) => iterations !== 'rows'),
  },
  { of: ['0.5.0'], reason: 'variables such as True and .5 have their types, as in YAML', avoid: withJsonVariables },
  {
    of: ['0.5.0'],
    reason: '--var with a number such as 1e3 gives a number, as in YAML',
    avoid: (plan) =>
      replace(plan, (part, key) =>
        key === 'overrides' ? replace(part, (text) => (text === '1e3' ? '1000' : text)) : part,
      ),
  },
  {
    of: ['0.5.0'],
    reason: 'inline rows with True, 007 or .5 gave invalid JSON',
    avoid: (plan) => replace(plan, (part, key) => (key === 'rows' ? replace(part, respell(/^[TF.+0]/)) : part)),
  },
  {
    of: ['0.5.0'],
    reason: 'JSONPath read a && b && c as a && (b || c)',
    avoid: (plan) => replace(plan, (part, key) => (key === 'jsonPath' ? String(part).replace(/&&.*&&/, '&&') : part)),
  },
  {
    of: ['0.5.0'],
    reason: 'scenarios that prepare a session differently no longer share it',
    avoid: (plan) =>
      replace(plan, (part) => {
        const { cache, ...step } = (part ?? {}) as Step;
        return cache && step.name !== 'login' ? step : part;
      }),
  },
];

/** Returns a copy in which `change` has replaced some parts. */
function replace<Whole>(whole: Whole, change: (part: unknown, key: string) => unknown, key = ''): Whole {
  const changed = change(whole, key);
  if (changed !== whole || typeof changed !== 'object' || changed === null || changed instanceof Plain)
    return changed as Whole;
  if (Array.isArray(changed)) return changed.map((each: unknown) => replace(each, change)) as Whole;
  return mapValues({ ...changed }, (each, name) => replace(each, change, name)) as Whole;
}

function withRandomRows(plan: Plan, isAffected: (load: Load) => boolean): Plan {
  const sets: unknown[] = usesOf(plan)
    .filter(({ set, readers }) => set.strategy !== 'unique' && readers.some((each) => isAffected(loadOf(plan, each))))
    .map(({ set }) => set);
  return replace(plan, (part) => (sets.includes(part) ? { ...(part as object), strategy: 'random' } : part));
}

const respell =
  (spellings: RegExp) =>
  (part: unknown): unknown =>
    part instanceof Plain && spellings.test(part.text) ? new Plain(jsonOf(fromYaml(part.text))) : part;

const replaceInVariables = (plan: Plan, change: (part: unknown) => unknown): Plan =>
  replace(plan, (part, key) => (key === 'variables' || key === 'profiles' ? replace(part, change) : part));

function withJsonVariables(plan: Plan): Plan {
  const overrides =
    plan.overrides && mapValues(plan.overrides, (text) => (/^[TF.]/.test(text) ? jsonOf(fromYaml(text)) : text));
  const respelled = replaceInVariables(plan, respell(/^[TF.]/));
  return { ...respelled, ...(overrides && { overrides }) };
}

const linesOf = (exchanges: readonly Exchange[]): string[] =>
  exchanges.map(
    ({ marks, message }) => `iteration ${marks['iteration']!} of user ${marks['user']!}: ${describe(message)}`,
  );

/** Returns the first request that only one of two runs has sent, for each of them. */
export function differenceOf(one: readonly Exchange[], other: readonly Exchange[]): string | null {
  const unmatched = linesOf(other);
  const [surplus] = linesOf(one).filter(
    (line) => !unmatched.includes(line) || unmatched.splice(unmatched.indexOf(line), 1).length === 0,
  );
  return (surplus ?? unmatched[0]) === undefined
    ? null
    : `\n  expected ${surplus ?? 'no more'}\n  received ${unmatched[0] ?? 'no more'}`;
}
