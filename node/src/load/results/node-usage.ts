import type { UsageReport } from './report.ts';
import type { Usage } from './usage.ts';

/** The usage of the generators of a node, with what their sums no longer tell. */
export interface NodeUsage extends Usage {
  readonly generators: number;
  /** The highest `demandMs` of one second. */
  readonly peakDemandMs: number;
}

/** What is kept of a node's usage during a run. */
export interface UsageSoFar {
  readonly total: NodeUsage;
  /** That of the last interval in which time passed. */
  readonly latest: NodeUsage;
}

/**
 * How the values of a field combine. A `level` adds up over the generators of one second, and its maximum counts over
 * time. The log lists the values in this order, so add new fields at the end.
 */
const kinds = {
  elapsedMs: 'sum',
  cpuMs: 'sum',
  saturatedMs: 'sum',
  demandMs: 'sum',
  loopDelayUs: 'sum',
  loopSamples: 'sum',
  maxLoopDelayUs: 'maximum',
  readLate: 'sum',
  shed: 'sum',
  waitedForSocket: 'sum',
  connectionsOpened: 'sum',
  mostConnections: 'level',
  generators: 'level',
  peakDemandMs: 'level',
  usersNotStarted: 'sum',
} as const satisfies Record<keyof NodeUsage, 'sum' | 'maximum' | 'level'>;

export const usageFields = Object.keys(kinds) as readonly (keyof NodeUsage)[];

/** Returns an object with a value for each field of a node's usage. */
export function byUsageField<Value>(
  valueOf: (field: keyof NodeUsage, position: number) => Value,
): Record<keyof NodeUsage, Value> {
  const entries = usageFields.map((field, position) => [field, valueOf(field, position)]);
  return Object.fromEntries(entries) as Record<keyof NodeUsage, Value>;
}

/** Completes the usage of one generator in one interval. That of a node stays as it is. */
export function asNodeUsage(usage: Usage): NodeUsage {
  // A generator that was held up reports several seconds at once. A short last interval is too noisy to scale up.
  const peakDemandMs = Math.round((usage.demandMs * 1_000) / Math.max(1_000, usage.elapsedMs));
  return { generators: 1, peakDemandMs, ...usage };
}

function combine(one: NodeUsage, other: NodeUsage, levels: 'sum' | 'maximum'): NodeUsage {
  return byUsageField((field) =>
    (kinds[field] === 'level' ? levels : kinds[field]) === 'sum'
      ? one[field] + other[field]
      : Math.max(one[field], other[field]),
  );
}

/** Merges what generators used in the same second. Returns undefined if none has reported it. */
export function usageOfSecond(parts: readonly { readonly usage?: Usage }[]): NodeUsage | undefined {
  const all = parts.flatMap(({ usage }) => (usage === undefined ? [] : [asNodeUsage(usage)]));
  return all.length === 0 ? undefined : all.reduce((sum, usage) => combine(sum, usage, 'sum'));
}

/** Returns a node's usage with that of its next interval, if the interval has any. */
export function withUsage(before: UsageSoFar | undefined, next: Usage | undefined): UsageSoFar | undefined {
  if (next === undefined) return before;
  const usage = asNodeUsage(next);
  if (before === undefined) return { total: usage, latest: usage };
  return { total: combine(before.total, usage, 'maximum'), latest: usage.elapsedMs > 0 ? usage : before.latest };
}

export function usageReport(usage: NodeUsage): UsageReport {
  const { generators, elapsedMs, cpuMs, saturatedMs, loopDelayUs, loopSamples, maxLoopDelayUs } = usage;
  const { readLate, shed, usersNotStarted, waitedForSocket } = usage;
  return {
    generators,
    elapsedMs,
    cpuMs,
    saturatedMs,
    peakDemandCores: usage.peakDemandMs / 1_000,
    loopDelay: { mean: Math.round(loopDelayUs / Math.max(1, loopSamples)) / 1_000, max: maxLoopDelayUs / 1_000 },
    readLate,
    shed,
    usersNotStarted,
    waitedForSocket,
    connections: { opened: usage.connectionsOpened, mostOpen: usage.mostConnections },
  };
}
