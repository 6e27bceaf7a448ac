import type { Clock } from '../../../../lib/clock.ts';
import type { Resolver } from '../connect/resolver.ts';
import type { Connection } from '../connection.ts';
import type { Origin } from '../origin.ts';
import type { ConnectionPool } from './pool.ts';
import type { Connector } from '../connector.ts';

/** Nothing is opened in advance to a target that accepts no connection within this time. */
const unreachableAfterMs = 1_500;

interface Parts {
  readonly pool: ConnectionPool;
  readonly resolver: Resolver;
  readonly connector: Connector;
  readonly clock: Clock;
  readonly onOpened: (() => void) | undefined;
}

/**
 * Opens enough connections for this many concurrent requests, and leaves them in the pool. Gives up at `untilMs`, and
 * at the first failure, which a later request reports. Resolves with how long the first connection took to open, or
 * null if none opened.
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
  const firstMs = await openRange(parts, origin, { from: 0, to: 1 }, untilMs);
  if (firstMs === null) return null;
  const addresses = origin.resolution.addresses!.inUse;
  const each = Math.ceil(requests / addresses / connector.streamLimitOf(origin));
  await openRange(parts, origin, { from: 1, to: Math.min(requests, each * addresses) }, untilMs);
  return firstMs;
}

/** Opens a connection for each `turn` (exchange.ts) from `from` to `to - 1`. */
async function openRange(
  { pool, resolver, clock, onOpened }: Parts,
  origin: Origin,
  { from, to }: { readonly from: number; readonly to: number },
  untilMs: number,
): Promise<number | null> {
  const startedMs = clock.nowMs();
  const opened: Connection[] = [];
  const cancels: (() => void)[] = [];
  let firstMs: number | null = null;
  await new Promise<void>((resolve) => {
    let left = to - from;
    if (left <= 0) return resolve();
    cancels.push(clock.at(untilMs, resolve));
    cancels.push(clock.at(startedMs + unreachableAfterMs, () => firstMs ?? resolve()));
    for (let turn = from; turn < to; turn++) {
      const address = resolver.known(origin, turn, startedMs);
      if (address === null) return resolve();
      const settle = (connection: Connection | null): void => {
        if (connection !== null) {
          firstMs ??= clock.nowMs() - startedMs;
          opened[turn] = connection;
          onOpened?.();
        }
        if (--left === 0 || connection === null) resolve();
      };
      cancels.push(pool.openInAdvance(origin, address, settle));
    }
  });
  for (const cancel of cancels) cancel();
  // Release in reverse, so that the pool uses the oldest connection first. A server that handles one connection at a
  // time is waiting on that connection.
  for (const connection of opened.filter(({ hasRoom }) => hasRoom).reverse())
    pool.release(connection, null, clock.nowMs());
  return firstMs;
}
