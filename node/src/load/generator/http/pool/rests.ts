import type { Clock } from '../../../../lib/clock.ts';
import type { Connection } from '../connection.ts';

/** Fewer failures in a row may be chance, as when an overloaded target sheds some of its requests. */
const minFailuresInARow = 4;
/** If all connections fail, the target is down and more of them would not help. So only this many rest, or this share. */
const fewConnections = 16;
const maxShare = 0.8;

/**
 * Holds back shared connections that keep failing, for the time that a success would have taken (usual-time.ts). A
 * balancer may choose an instance for each connection, and a broken instance must get only its share of the requests.
 */
export class Rests {
  readonly #clock: Clock;
  readonly #idleTimeoutMs: number;
  readonly #cancels = new Map<Connection, () => void>();

  constructor(clock: Clock, idleTimeoutMs: number) {
    this.#clock = clock;
    this.#idleTimeoutMs = idleTimeoutMs;
  }

  /** Returns how long a connection should rest that has just become free, or 0. */
  dueMs({ address, failuresInARow, keepAliveMs, occupiedMs }: Connection): number {
    if (failuresInARow < minFailuresInARow) return 0;
    if (address.resting >= Math.max(fewConnections, maxShare * address.connections)) return 0;
    // If it timed out during its rest, the load would drift to the sound instances and hide the broken one.
    return Math.min(address.usualTime.savedMs(occupiedMs), this.#idleTimeoutMs / 4, keepAliveMs / 4);
  }

  /** Calls `onRested` after `restMs`, unless the connection is removed first. */
  add(connection: Connection, restMs: number, onRested: () => void): void {
    connection.address.resting++;
    connection.address.use.busyMs += restMs;
    const end = (): void => {
      this.remove(connection);
      onRested();
    };
    this.#cancels.set(connection, this.#clock.at(this.#clock.nowMs() + restMs, end));
  }

  /** Does nothing unless the connection rests. */
  remove(connection: Connection): void {
    this.#cancels.get(connection)?.();
    if (this.#cancels.delete(connection)) connection.address.resting--;
  }

  close(): void {
    for (const connection of this.#cancels.keys()) connection.destroy();
  }
}
