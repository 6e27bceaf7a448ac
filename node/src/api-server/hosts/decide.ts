import { type Backoff, backoffMs } from '../../lib/async/backoff.ts';
import { exitCodes } from '../../lib/exit-codes.ts';

/** When a host counts as failed for good. */
export interface Patience {
  /** After so many failures in a row, a new host with a new disk takes the place of the old one. */
  readonly failures: number;
  /** A host that has run for this long has recovered from its earlier failures. */
  readonly recoveredAfterMs: number;
  readonly pauses: Backoff;
}

export const defaultPatience: Patience = {
  failures: 6,
  recoveredAfterMs: 30_000,
  pauses: { firstMs: 200, maxMs: 30_000 },
};

/** What is known about a host that is to run. Times are on the clock of this machine. */
export interface HostHealth {
  readonly id: string;
  readonly isRunning: boolean;
  /** When it was started last. */
  readonly startedMs: number;
  /** How often in a row it has ended soon after its start. */
  readonly failures: number;
  /** When to start it again, if it is not running. */
  readonly dueMs: number;
}

export interface Decision {
  /** The hosts to start now. */
  readonly start: readonly string[];
  /** The hosts to give up. */
  readonly replace: readonly string[];
  /** How many new hosts to create. */
  readonly create: number;
  /** When to decide again, or Infinity. */
  readonly againMs: number;
}

/** Decides what to do so that `count` hosts run. */
export function decide(hosts: readonly HostHealth[], count: number, nowMs: number, patience: Patience): Decision {
  const recoversMs = ({ startedMs }: HostHealth): number => startedMs + patience.recoveredAfterMs;
  const healthy = hosts.filter((host) => host.isRunning && recoversMs(host) <= nowMs);
  // Without a majority, the cluster could not admit the new host, and the old disks may hold its only copy of the log.
  // It also means that the cause is probably not one disk, but something that a new host would suffer from too.
  const canReplace = healthy.length > hosts.length / 2;
  const ended = hosts.filter(({ isRunning }) => !isRunning);
  const hopeless = ended.filter(({ failures }) => failures >= patience.failures);
  // One at a time, because each of them takes a vote from the cluster until its successor is a member.
  const replace = canReplace ? hopeless.slice(0, 1).map(({ id }) => id) : [];
  const waiting = ended.filter(({ id }) => !replace.includes(id));
  const later = [
    ...waiting.map(({ dueMs }) => dueMs),
    ...(hopeless.length === 0 ? [] : hosts.filter(({ isRunning }) => isRunning).map(recoversMs)),
  ].filter((atMs) => atMs > nowMs);
  return {
    start: waiting.filter(({ dueMs }) => dueMs <= nowMs).map(({ id }) => id),
    replace,
    create: Math.max(0, count - (hosts.length - replace.length)),
    againMs: Math.min(...later, Infinity),
  };
}

/**
 * Returns when nobody needs the disks of replaced hosts any more, because all others have been running for a while then.
 * It is Infinity if one of them does not run, or if there are none.
 */
export function allRecoveredMs(hosts: readonly HostHealth[], { recoveredAfterMs }: Patience): number {
  if (hosts.length === 0) return Infinity;
  return Math.max(...hosts.map(({ isRunning, startedMs }) => (isRunning ? startedMs : Infinity))) + recoveredAfterMs;
}

/** Returns what a host's end means for its next start. `exitCode` is null if a signal ended it, or if nobody knows. */
export function afterEnd(
  { startedMs, failures }: Pick<HostHealth, 'startedMs' | 'failures'>,
  {
    exitCode,
    nowMs,
    random,
  }: { readonly exitCode: number | null; readonly nowMs: number; readonly random: () => number },
  { recoveredAfterMs, pauses }: Patience,
): Pick<HostHealth, 'failures' | 'dueMs'> {
  // The leader has ordered it to restart.
  if (exitCode === exitCodes.restart) return { failures: 0, dueMs: nowMs };
  const inARow = nowMs - startedMs >= recoveredAfterMs ? 1 : failures + 1;
  return { failures: inARow, dueMs: nowMs + backoffMs(inARow, random, pauses) };
}
