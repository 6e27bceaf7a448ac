import type { Clock } from '../../../../lib/clock.ts';
import type { Resolver } from '../connect/resolver.ts';
import type { Connection } from '../connection.ts';
import type { Origin } from '../origin.ts';
import type { ConnectionPool } from './pool.ts';
import type { Connector } from '../connector.ts';
import { acceptedWithinMs } from './spare-rule.ts';

export interface AdvanceOptions {
  /** Called for each connection. */
  readonly onOpened?: (() => void) | undefined;
  /** Whether another client must still be able to connect, even if these connections happen to fill the target. */
  readonly leavesRoom?: boolean;
}

interface Parts extends AdvanceOptions {
  readonly pool: ConnectionPool;
  readonly resolver: Resolver;
  readonly connector: Connector;
  readonly clock: Clock;
}

/**
 * Opens enough connections for this many concurrent requests, and leaves them in the pool. Gives up at `untilMs`, and
 * once the target seems full. Resolves with how long the first connection took to open, or null if no more should open.
 */
export async function openInAdvance(
  parts: Parts,
  origin: Origin,
  requests: number,
  untilMs: number,
): Promise<number | null> {
  const { connector } = parts;
  if (connector.streamLimitOf(origin) === 1) return openRange(parts, origin, { from: 0, to: requests }, untilMs);
  // With HTTP/2, the first connection shows how many streams the server allows on each connection.
  const firstMs = await openRange({ ...parts, leavesRoom: false }, origin, { from: 0, to: 1 }, untilMs);
  if (firstMs === null) return null;
  const addresses = origin.resolution.addresses!.inUse;
  const each = Math.ceil(requests / addresses / connector.streamLimitOf(origin));
  await openRange(parts, origin, { from: 1, to: Math.min(requests, each * addresses) }, untilMs);
  return firstMs;
}

/** Opens a connection for each `turn` (exchange.ts) from `from` to `to - 1`. */
async function openRange(
  { pool, resolver, clock, onOpened, leavesRoom = false }: Parts,
  origin: Origin,
  { from, to }: { readonly from: number; readonly to: number },
  untilMs: number,
): Promise<number | null> {
  const startedMs = clock.nowMs();
  const opened: Connection[] = [];
  const cancels: (() => void)[] = [];
  let firstMs: number | null = null;
  let cancelWait = (): void => undefined;
  const wasRefused = await new Promise<boolean>((resolve) => {
    let left = to - from;
    if (left <= 0) return resolve(false);
    const waitForNext = (): void => {
      cancelWait();
      cancelWait = clock.at(clock.nowMs() + acceptedWithinMs, () => resolve(true));
    };
    const settle = (connection: Connection | null): void => {
      if (connection === null) return resolve(true);
      firstMs ??= clock.nowMs() - startedMs;
      opened.push(connection);
      onOpened?.();
      if (--left === 0) resolve(false);
      else waitForNext();
    };
    waitForNext();
    cancels.push(clock.at(untilMs, () => resolve(false)));
    for (let turn = from; turn < to; turn++) {
      const address = resolver.known(origin, turn, startedMs);
      if (address === null) return resolve(false);
      cancels.push(pool.openInAdvance(origin, address, settle));
    }
  });
  for (const cancel of [cancelWait, ...cancels]) cancel();
  for (const address of origin.resolution.addresses?.all ?? []) pool.abortSpares(address);
  const open = opened.filter(({ hasRoom }) => hasRoom);
  const isFull = wasRefused || open.length < opened.length;
  // Half of a full target's places go back to the other generators.
  const kept = isFull ? Math.floor(open.length / 2) : open.length - Number(leavesRoom);
  for (const connection of open.splice(kept)) connection.destroy();
  for (const connection of open) pool.release(connection, null, clock.nowMs());
  return isFull ? null : firstMs;
}
