import type { Plan } from '../../../plan/plan.ts';
import type { Address } from '../connect/addresses.ts';
import type { Connection } from '../connection.ts';
import { LinkedList } from '../linked-list.ts';
import type { Origin } from '../origin.ts';

/** Connections that opened together expire together, and closing a thousand at once would delay the load. */
const closedAtOnce = 8;

/** The idle connections to one address. Both lists have the oldest first. */
class Idle {
  readonly used = new LinkedList<Connection>();
  readonly spares = new LinkedList<Connection>();
  /** Spare connections close until only this many are left. */
  keptSpares = Infinity;

  get length(): number {
    return this.used.length + this.spares.length;
  }

  get first(): Connection | null {
    return this.used.first ?? this.spares.first;
  }

  listOf({ isSpare }: Connection): LinkedList<Connection> {
    return isSpare ? this.spares : this.used;
  }

  nextToClose(nowMs: number): Connection | null {
    const { used, spares } = this;
    if (spares.length > this.keptSpares) return spares.last;
    this.keptSpares = Infinity;
    if (used.first !== null && used.first.idleUntilMs <= nowMs) return used.first;
    return spares.first !== null && spares.first.idleUntilMs <= nowMs ? spares.first : null;
  }
}

/**
 * Idle connections by address. The one that was used last is taken first, so that connections that the load no longer
 * needs time out. While one of them fails, they take turns instead, because the order in which they became free would
 * favour either the sound or the broken instances. Spare ones come after all others, oldest first, because a target with a
 * limit has accepted the oldest. The owner must call `remove` for each connection that closes.
 */
export class IdlePool {
  readonly #settings: Plan['pool'];
  readonly #byAddress = new Map<Address, Idle>();

  constructor(settings: Plan['pool']) {
    this.#settings = settings;
  }

  /** Takes an idle connection to the address out of the pool. Returns null if none is still usable. */
  take(address: Address, nowMs: number): Connection | null {
    const idle = this.#byAddress.get(address);
    if (idle === undefined) return null;
    const used = address.failing > 0 ? idle.used.first : idle.used.last;
    const connection = usableFrom(used, nowMs) ?? usableFrom(idle.spares.first, nowMs);
    if (connection === null) return null;
    idle.listOf(connection).remove(connection);
    connection.idleUntilMs = 0;
    return connection;
  }

  countAt(address: Address): number {
    return this.#byAddress.get(address)?.length ?? 0;
  }

  /** Makes `expire` close up to `count` spare connections to the address, newest first. */
  closeSpares(address: Address, count: number): void {
    const idle = this.#byAddress.get(address);
    if (idle !== undefined) idle.keptSpares = Math.min(idle.keptSpares, Math.max(0, idle.spares.length - count));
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
    if (idle === undefined) this.#byAddress.set(address, (idle = new Idle()));
    if (idleMs <= 0 || idle.length >= this.#settings.maxIdlePerHost) return false;
    connection.idleUntilMs = nowMs + idleMs;
    idle.listOf(connection).append(connection);
    return true;
  }

  /** Does nothing unless the connection is in the pool. */
  remove(connection: Connection): void {
    if (connection.idleUntilMs === 0) return;
    connection.idleUntilMs = 0;
    this.#byAddress.get(connection.address)!.listOf(connection).remove(connection);
  }

  /** Closes some of the connections that are given up, or idle for longer than the plan or the server allows. */
  expire(nowMs: number): void {
    for (const [address, idle] of this.#byAddress) {
      for (let left = closedAtOnce; left > 0; left--) {
        const connection = idle.nextToClose(nowMs);
        if (connection === null) break;
        connection.destroy();
      }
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

  #close(idle: Idle): void {
    while (idle.first !== null) idle.first.destroy();
  }
}

function usableFrom(first: Connection | null, nowMs: number): Connection | null {
  let connection = first;
  while (connection !== null && connection.idleUntilMs <= nowMs) connection = connection.next;
  return connection;
}

/**
 * Leaves a margin, because the server's idle timer starts when it sends the response, and it may close the connection
 * while the next request is on its way.
 */
const usableMs = (keepAliveMs: number): number => keepAliveMs - Math.min(1000, keepAliveMs / 2);
