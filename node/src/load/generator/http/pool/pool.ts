import type { Plan } from '../../../plan/plan.ts';
import { WorkQueue, type EventLoop } from '../../event-loop.ts';
import type { Address } from '../connect/addresses.ts';
import type { OpenFailure } from '../connect/failure-reason.ts';
import type { Connection } from '../connection.ts';
import type { Connector } from '../connector.ts';
import type { Exchange, UserConnections } from '../exchange.ts';
import type { Origin } from '../origin.ts';
import { Demand } from './demand.ts';
import { IdlePool } from './idle-pool.ts';
import { Lifetimes } from './lifetimes.ts';
import { ConnectionOpener, type OpenerOwner } from './opener.ts';
import { Reserve, type Forecast, type ReserveOwner } from './reserve.ts';
import { Rests } from './rests.ts';
import { WaitingList } from './waiting-list.ts';

export type PoolSettings = Pick<Plan, 'timeoutMs' | 'pool' | 'connections'>;

/** What the pool needs from its client. */
export interface PoolOwner {
  /** Reports how long an exchange waited in the queue. That wait counts as the generator's time, not the target's. */
  onWaited(exchange: Exchange, waitedMs: number): void;
  onNotOpened(exchange: Exchange, address: Address, failure: OpenFailure): void;
}

/** If this share of the connections is free while requests wait, the processor limits the load, and the pool does not. */
const unusedShare = 0.05;

/**
 * Gives each request a connection. With shared connections, a request that finds no free connection takes whichever is
 * ready first: a freed connection or a new one.
 */
export class ConnectionPool implements OpenerOwner, ReserveOwner {
  readonly isShared: boolean;
  readonly opener: ConnectionOpener;
  /** Without it, the pool keeps no reserve. */
  forecast: Forecast | null = null;
  readonly #owner: PoolOwner;
  readonly #loop: EventLoop;
  readonly #connector: Connector;
  readonly #reserve: Reserve;
  readonly #idle: IdlePool;
  readonly #rests: Rests;
  readonly #lifetimes: Lifetimes | null;
  /** The shared connections that are busy and had room when they were last seen. */
  readonly #withRoom = new Map<Address, Set<Connection>>();
  /** The demands that take any connection, oldest first. */
  readonly #waiting = new Map<Address, WaitingList>();
  /** Connections that a waiting request gets once all responses have been read. */
  readonly #freed: WorkQueue<Connection>;
  readonly #demands = new Map<Exchange, Demand>();
  #isClosed = false;

  constructor(settings: PoolSettings, owner: PoolOwner, loop: EventLoop, connector: Connector, maxConnections: number) {
    const { connections, pool, timeoutMs } = settings;
    this.isShared = connections === undefined && pool.maxIdlePerHost > 0 && pool.idleTimeoutMs > 0;
    this.opener = new ConnectionOpener(this, connector, loop, { maxConnections, timeoutMs });
    this.#owner = owner;
    this.#loop = loop;
    this.#freed = new WorkQueue(loop, (connection) => this.#handOver(connection));
    this.#idle = new IdlePool(connections === 'perRequest' ? { ...pool, maxIdlePerHost: 0 } : pool);
    this.#connector = connector;
    this.#reserve = new Reserve(pool, this, this.#idle, loop);
    this.#rests = new Rests(loop, pool.idleTimeoutMs);
    this.#lifetimes = pool.maxLifetimeMs === undefined ? null : new Lifetimes(loop, pool.maxLifetimeMs);
  }

  /** Sends the request as soon as there is a connection for it. `needsNew` requires a new connection. */
  send(exchange: Exchange, address: Address, nowMs: number, needsNew: boolean): void {
    const { origin } = exchange.request!;
    const mayShare = !needsNew && origin.use !== 'upgrade';
    if (mayShare) {
      const open = this.isShared ? this.#takeShared(address, nowMs) : this.#takeOwn(exchange, origin, nowMs);
      if (open !== null) {
        open.send(exchange, nowMs);
        if (open.hasRoom) this.#keep(open, exchange.userConnections, nowMs);
        return;
      }
    }
    const demand = new Demand(origin, address);
    demand.exchange = exchange;
    this.#demands.set(exchange, demand);
    demand.takesAny = this.isShared && mayShare;
    demand.group = demand.takesAny ? address : exchange.userConnections;
    const waiting = demand.takesAny ? (this.#waiting.get(address) ?? this.#beginWaiting(address, nowMs)) : null;
    waiting?.append(demand);
    demand.isPatient = waiting?.isPatient === true;
    if (demand.isPatient) demand.queuedAtMs = nowMs;
    else this.opener.open(demand, nowMs);
  }

  /** When the oldest request began to wait for which no connection is being opened, or Infinity. */
  get waitingSinceMs(): number {
    let sinceMs = this.opener.waitingSinceMs;
    if (this.#waiting.size === 0) return sinceMs;
    for (const { first } of this.#waiting.values()) sinceMs = Math.min(sinceMs, first!.queuedAtMs ?? Infinity);
    return sinceMs;
  }

  /** Plain connections are cheap, and HTTP/2 needs few. */
  needsReserve(origin: Origin): boolean {
    const isHttp1 = origin.use === null && this.#connector.streamLimitOf(origin) === 1;
    return origin.secure && isHttp1 && !this.#connector.lacksCertificates(origin);
  }

  get mayOpenSpare(): boolean {
    return !this.#isClosed && this.opener.hasRoom;
  }

  waitingFor(address: Address): number {
    return this.#lacksProcessor(address) ? 0 : (this.#waiting.get(address)?.length ?? 0);
  }

  takesBack(demand: Demand): boolean {
    return (demand.isPatient = demand.takesAny && this.#waiting.get(demand.address)!.isPatient);
  }

  openSpare(origin: Origin, address: Address, onFailed: () => void): void {
    const demand = new Demand(origin, address);
    demand.isSpare = true;
    demand.settle = (connection) =>
      connection === null ? onFailed() : this.release(connection, null, this.#loop.nowMs());
    this.opener.open(demand, this.#loop.nowMs());
  }

  abortSpares(address: Address): void {
    this.opener.abortSpares(address);
  }

  idleAt(address: Address): number {
    return this.#idle.countAt(address);
  }

  /** Opens a connection that no request needs yet. `settle` gets it, or null. Pass it to `release` to keep it. */
  openInAdvance(origin: Origin, address: Address, settle: (connection: Connection | null) => void): () => void {
    const demand = new Demand(origin, address);
    demand.settle = settle;
    this.opener.open(demand, this.#loop.nowMs());
    return () => (demand.settle = null);
  }

  release(connection: Connection, user: UserConnections | null, nowMs: number): void {
    connection.isReused = true;
    if (this.#isClosed || connection.origin.use === 'upgrade') return connection.destroy();
    // A rest makes another connection open, which a single user's server may have no worker for.
    const restMs = this.#reserve.maxInFlight > 1 ? this.#rests.dueMs(connection) : 0;
    if (restMs > 0) this.#rests.add(connection, restMs, () => this.#offer(connection, user, nowMs));
    else this.#offer(connection, user, nowMs);
  }

  /** Returns whether the exchange waits until a connection can be opened for it. */
  isQueued(exchange: Exchange): boolean {
    return this.#demands.get(exchange)?.queuedAtMs != null;
  }

  /** Ends the wait of an exchange for a connection. */
  cancel(exchange: Exchange): void {
    const demand = this.#demands.get(exchange);
    if (demand === undefined) return;
    this.#withdraw(demand);
    this.opener.cancel(demand, exchange);
  }

  /** Closes connections that have been idle for too long, aborts timed-out attempts, and opens the connections that are due. */
  expire(nowMs: number): void {
    this.#idle.expire(nowMs);
    this.opener.expire(nowMs);
    if (this.forecast === null || this.#isClosed) return;
    for (const [address, waiting] of this.#waiting)
      waiting.review(nowMs, this.#reserve.rateOf(address), this.#lacksProcessor(address), (demand) =>
        this.opener.open(demand, nowMs),
      );
    this.#reserve.maintain(nowMs, this.forecast);
  }

  /** Closes all idle connections to the origin. */
  forget(origin: Origin): void {
    this.#idle.forget(origin);
  }

  close(): void {
    this.#isClosed = true;
    this.opener.close();
    for (const connection of this.#freed.takeAll()) connection.destroy();
    this.#idle.close();
    this.#rests.close();
    this.#lifetimes?.close();
  }

  onOpened(connection: Connection, demands: readonly Demand[]): void {
    this.#lifetimes?.add(connection);
    if (this.forecast !== null) this.#reserve.watch(connection.origin, connection.address);
    const { settle } = demands[0]!;
    if (settle !== null) return settle(connection);
    let user: UserConnections | null = null;
    for (const demand of demands) {
      if (demand.exchange === null || !connection.hasRoom) continue;
      user = demand.exchange.userConnections;
      this.#assign(demand, connection);
    }
    if (connection.hasRoom) this.release(connection, user, this.#loop.nowMs());
  }

  onNotOpened(demand: Demand, failure: OpenFailure): void {
    const exchange = demand.exchange!;
    this.#withdraw(demand);
    this.#owner.onNotOpened(exchange, demand.address, failure);
  }

  onWaited(exchange: Exchange, waitedMs: number): void {
    this.#owner.onWaited(exchange, waitedMs);
  }

  onClosed(connection: Connection): void {
    this.#idle.remove(connection);
    this.#unlist(connection);
    this.#rests.remove(connection);
    this.#lifetimes?.remove(connection);
    this.opener.onClosed(connection);
  }

  #lacksProcessor(address: Address): boolean {
    return this.#freed.length > address.connections * unusedShare && this.#freed.first!.address === address;
  }

  #beginWaiting(address: Address, nowMs: number): WaitingList {
    const mayWait = address.connections > 0 && this.opener.hasRoom;
    const waiting = new WaitingList(address.use, mayWait ? this.#reserve.rateOf(address) : 0, nowMs);
    if (waiting.isPatient) this.#reserve.onExhausted(address);
    this.#waiting.set(address, waiting);
    return waiting;
  }

  #offer(connection: Connection, user: UserConnections | null, idleSinceMs: number): void {
    if (this.#waiting.size > 0 && this.#waiting.has(connection.address)) this.#freed.push(connection);
    else this.#keep(connection, user, idleSinceMs);
  }

  #handOver(connection: Connection): void {
    while (connection.hasRoom) {
      const demand = this.#waiting.get(connection.address)?.first;
      if (demand == null || connection.keepAliveMs <= 0) return this.#keep(connection, null, this.#loop.nowMs());
      this.#idle.remove(connection);
      this.#assign(demand, connection);
    }
  }

  /** Puts a connection with room where the next request finds it. */
  #keep(connection: Connection, user: UserConnections | null, nowMs: number): void {
    if (!connection.isBusy) {
      this.#unlist(connection);
      if (!this.#idle.keep(connection, nowMs)) return connection.destroy();
    } else if (this.isShared) {
      const withRoom = this.#withRoom.get(connection.address);
      if (withRoom === undefined) this.#withRoom.set(connection.address, new Set([connection]));
      else withRoom.add(connection);
    }
    if (user !== null && !user.includes(connection)) user.push(connection);
  }

  #unlist(connection: Connection): void {
    const withRoom = this.#withRoom.size === 0 ? undefined : this.#withRoom.get(connection.address);
    if (withRoom?.delete(connection) === true && withRoom.size === 0) this.#withRoom.delete(connection.address);
  }

  /** Fills busy connections first, so that surplus connections stay idle and time out. */
  #takeShared(address: Address, nowMs: number): Connection | null {
    if (this.#withRoom.size > 0) {
      for (const connection of this.#withRoom.get(address) ?? []) {
        if (connection.hasRoom) return connection;
        this.#unlist(connection);
      }
    }
    for (let idle = this.#idle.take(address, nowMs); idle !== null; idle = this.#idle.take(address, nowMs)) {
      if (idle.hasRoom) return idle;
      idle.destroy();
    }
    return null;
  }

  #takeOwn({ userConnections }: Exchange, origin: Origin, nowMs: number): Connection | null {
    const own = (userConnections ?? []) as Connection[];
    for (let at = own.length - 1; at >= 0; at--) {
      const connection = own[at]!;
      if (connection.origin !== origin) continue;
      own.splice(at, 1);
      if (connection.hasRoom && (connection.isBusy || connection.idleUntilMs > nowMs)) {
        this.#idle.remove(connection);
        return connection;
      }
      if (!connection.isBusy) connection.destroy();
    }
    return null;
  }

  #assign(demand: Demand, connection: Connection): void {
    const exchange = demand.exchange!;
    this.opener.endTurn(demand);
    this.#withdraw(demand);
    connection.send(exchange, this.#loop.nowMs());
  }

  #withdraw(demand: Demand): void {
    this.#demands.delete(demand.exchange!);
    demand.exchange = null;
    if (!demand.takesAny) return;
    const waiting = this.#waiting.get(demand.address)!;
    waiting.remove(demand);
    if (waiting.length === 0) this.#waiting.delete(demand.address);
  }
}
