import type { Plan } from './plan.ts';

// A split divides the requests of each step by a value, such as the instance that has answered (ADR 166).

export const splitLimits = {
  /** Of `config.splitBy`. */
  names: 3,
  nameLength: 40,
  values: 20,
  /** The rows of step and value that one split may have. The leader merges them all, each second. */
  writtenRows: 2_000,
  defaultRows: 500,
  valueLength: 100,
} as const;

/** What the values of a split stand for, if tutti knows that. */
export type SplitKind = 'instance' | 'revision' | 'cache' | 'address';

/** It has a `header` in lower case, or the template of a `value`. A split with neither is by the server's address. */
export type Split = NonNullable<Plan['splits']>[number];

export const addressSplit = 'server-address';

/** The headers by which a run is split without being asked. Each split has the name of its header. */
const usualHeaders: ReadonlyMap<string, SplitKind> = new Map([
  ['x-served-by', 'instance'],
  ['x-backend-server', 'instance'],
  ['x-instance-id', 'instance'],
  ['x-pod-name', 'instance'],
  ['x-revision', 'revision'],
  ['x-app-version', 'revision'],
  ['x-cache', 'cache'],
  ['x-cache-status', 'cache'],
  ['cf-cache-status', 'cache'],
]);

/** The name of a written split has no hyphen, so measurements can be merged without their plan. */
export const isDefaultSplit = (name: string): boolean => name.includes('-');

export const kindOfSplit = ({ name, header = '' }: Split): SplitKind | undefined =>
  name === addressSplit ? 'address' : usualHeaders.get(header);

/** Lists the splits of a run: those that the plan has written, and then the default ones. */
export function splitsOf({ splits = [], defaultSplits }: Pick<Plan, 'splits' | 'defaultSplits'>): readonly Split[] {
  if (defaultSplits === false) return splits;
  const headers = [...usualHeaders.keys()].filter((name) => !splits.some(({ header }) => header === name));
  return [...splits, ...headers.map((name) => ({ name, header: name })), { name: addressSplit }];
}

/** Returns how many values of a split a plan with this many steps keeps. */
export const valueLimitOf = (name: string, stepCount: number): number =>
  isDefaultSplit(name)
    ? Math.max(3, Math.min(splitLimits.values, Math.floor(splitLimits.defaultRows / stepCount)))
    : splitLimits.values;

/** Returns whether a value says that a cache has answered by itself, as `HIT` or `Hit from cloudfront` do. */
export const isCacheHit = (value: string): boolean => /\b(?:hit|stale|updating)|_hit\b/i.test(value);
