import type { Plan } from '../../../plan/plan.ts';
import type { Address } from '../connect/addresses.ts';
import type { Connection } from '../connection.ts';
import { LinkedList } from '../linked-list.ts';
import type { Origin } from '../origin.ts';

/**
 * Idle connections by address, oldest first. The newest is used first, so that connections that the load no longer
 * needs time out. The owner must call `remove` for each connection that closes.
 */
export class IdlePool {
  readonly #settings: Plan['pool'];
  readonly #byAddress = new Map<Address, LinkedList<Connection>>();

  constructor(settings: Plan['pool']) {
    this.#settings = settings;
  }

  /** Takes the newest idle connection to the address out of the pool. Returns null if none is still usable. */
  take(address: Address, nowMs: number): Connection | null {
    const idle = this.#byAddress.get(address);
    const newest = idle?.last ?? null;
    if (newest === null || newest.idleUntilMs <= nowMs) return null;
    idle!.remove(newest);
    newest.idleUntilMs = 0;
    return newest;
  }

  /**
   * Adds a connection to the pool. Returns false if the pool already has the maximum number for its address, or if the
   * server is about to close the connection.
   */
  keep(connection: Connection, nowMs: number): boolean {
    if (connection.idleUntilMs !== 0) return true;
    const { address, keepAliveMs } = connection;
    const idleMs = Math.min(this.#settings.idleTimeoutMs, usableMs(keepAliveMs));
    let idle = this.#byAddress.get(address);
    if (idle === undefined) this.#byAddress.set(address, (idle = new LinkedList()));
    if (idleMs <= 0 || idle.length >= this.#settings.maxIdlePerHost) return false;
    connection.idleUntilMs = nowMs + idleMs;
    idle.append(connection);
    return true;
  }

  /** Does nothing unless the connection is in the pool. */
  remove(connection: Connection): void {
    if (connection.idleUntilMs === 0) return;
    connection.idleUntilMs = 0;
    this.#byAddress.get(connection.address)!.remove(connection);
  }

  /** Closes the connections that have been idle for longer than the plan or the server allows. */
  expire(nowMs: number): void {
    for (const [address, idle] of this.#byAddress) {
      while (idle.first !== null && idle.first.idleUntilMs <= nowMs) idle.first.destroy();
      if (idle.length === 0) this.#byAddress.delete(address);
    }
  }

  /** Closes all idle connections to the origin. */
  forget(origin: Origin): void {
    for (const idle of this.#byAddress.values()) if (idle.first?.origin === origin) this.#close(idle);
  }

  close(): void {
    for (const idle of this.#byAddress.values()) this.#close(idle);
  }

  #close(idle: LinkedList<Connection>): void {
    while (idle.first !== null) idle.first.destroy();
  }
}

/**
 * Leaves a margin, because the server's idle timer starts when it sends the response, and it may close the connection
 * while the next request is on its way.
 */
const usableMs = (keepAliveMs: number): number => keepAliveMs - Math.min(1000, keepAliveMs / 2);
