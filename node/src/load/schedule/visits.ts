import type { Plan } from '../plan/plan.ts';
import { schedulesOf } from '../plan/schedules.ts';

/** A user that has moved away, and the run time from which its new node may start it: null while its visit goes on. */
type Visit = readonly [user: number, freeAtMs: number | null];

/** The users that a generator, a node or the cluster has not let go yet, although they have moved (ADR 132). */
export interface Visits {
  /** The list covers all stripe tables that begin up to this run time. */
  readonly asOfMs: number;
  /** A report lists only what has changed. */
  readonly users: readonly Visit[];
}

export const noVisits: Visits = { asOfMs: 0, users: [] };

/** The `asOfMs` of a sender that starts nothing more. JSON has no Infinity. */
export const forGoodMs = Number.MAX_SAFE_INTEGER;

/** Returns whether a run has virtual users that wait for each other's visits when they move. */
export const awaitsVisits = (plan: Plan): boolean => schedulesOf(plan).some(({ isClosed }) => isClosed);

/** Adds a report to the visits of its sender, and forgets the users that are free by `runMs`. */
export function withVisits(before: Visits, report: Visits, runMs: number): Visits {
  const users = [...new Map([...before.users, ...report.users])];
  return {
    asOfMs: Math.max(before.asOfMs, report.asOfMs),
    users: users.filter(([, freeAtMs]) => (freeAtMs ?? Infinity) > runMs),
  };
}
