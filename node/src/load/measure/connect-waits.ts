import type { Usage } from './usage.ts';

/** A request waits to connect if the target takes this long to accept its connection, apart from the round trips. */
export const connectWaitMs = 500;
/** If a node reports a second later than this, its connections are missing from the sums for that second. */
export const maxLagSeconds = 120;

/** The requests that waited to connect in a second in which any generator of the run had idle connections. */
export interface ConnectWaits {
  readonly waited: number;
  /** The most idle connections in such a second. */
  readonly idle: number;
  /** The sums for the latest seconds, to which nodes that lag behind may still add. */
  readonly bySecond: Readonly<Record<number, readonly [waited: number, idle: number]>>;
}

/** Adds intervals of any nodes. The order of the nodes does not matter. */
export function withConnectWaits(
  before: ConnectWaits | undefined,
  intervals: readonly { readonly number: number; readonly usage?: Usage }[],
): ConnectWaits | undefined {
  const bySecond = { ...before?.bySecond };
  let { waited = 0, idle = 0 } = before ?? {};
  for (const { number, usage } of intervals) {
    const [waitedBefore, idleBefore] = bySecond[number] ?? [0, 0];
    const waitedNow = waitedBefore + (usage?.waitedToConnect ?? 0);
    const idleNow = idleBefore + (usage?.idleConnections ?? 0);
    if (waitedNow + idleNow > 0) bySecond[number] = [waitedNow, idleNow];
    if (waitedNow === 0 || idleNow === 0) continue;
    waited += idleBefore > 0 ? waitedNow - waitedBefore : waitedNow;
    idle = Math.max(idle, idleNow);
  }
  // An object lists integer keys in ascending order, so this keeps the latest seconds.
  const latest = Object.entries(bySecond).slice(-maxLagSeconds);
  return latest.length === 0 ? before : { waited, idle, bySecond: Object.fromEntries(latest) };
}
