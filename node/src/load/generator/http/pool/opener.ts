import type { Shortage } from '../../../measure/shortages.ts';
import type { EventLoop } from '../../event-loop.ts';
import { Queue } from '../../queue.ts';
import type { Address } from '../connect/addresses.ts';
import type { OpenFailure } from '../connect/failure-reason.ts';
import type { Connection, ConnectionOwner } from '../connection.ts';
import type { Connector } from '../connector.ts';
import type { Exchange } from '../exchange.ts';
import { phase } from '../phase-clock.ts';
import { ConnectPacer } from './connect-pacer.ts';
import { ConnectWatch } from './connect-watch.ts';
import type { Attempt, Demand } from './demand.ts';

/** What the opener needs from its pool. */
export interface OpenerOwner extends ConnectionOwner {
  /** Demands that this call does not assign to the connection are queued again. */
  onOpened(connection: Connection, demands: readonly Demand[]): void;
  onNotOpened(demand: Demand, failure: OpenFailure): void;
  /** Returns whether a queued demand should wait for a freed connection after all. It then leaves the queue. */
  takesBack(demand: Demand): boolean;
  onWaited(exchange: Exchange, waitedMs: number): void;
}

/** How long no connection is opened after the system had no port or file descriptor for one. */
const shortagePauseMs = 100;
/** About the time in which a busy generator sends one request from the queue. */
const queuedRequestMs = 0.05;
/** Before the start no response needs the processor, so this many handshakes may always be under way. */
const unpacedInAdvance = 16;

/** Opens connections in the order of their demands, as fast as the pacer and the limits of the machine allow. */
export class ConnectionOpener {
  /** The connections that have been established so far. */
  opened = 0;
  /** How many requests have had to wait because the machine was out of sockets. */
  waitedForSocket = 0;
  /** What the machine last ran out of. */
  lastShortage: Shortage = 'outOfFiles';
  readonly #haveWaited = new WeakSet<Demand>();
  readonly #shortages = new Set<Shortage>();
  readonly #owner: OpenerOwner;
  readonly #connector: Connector;
  readonly #loop: EventLoop;
  readonly #limits: { readonly maxConnections: number; readonly timeoutMs: number };
  readonly #pacer: ConnectPacer;
  readonly #watch = new ConnectWatch();
  /** Demands that wait until a connection may be opened. A demand that gets a connection meanwhile is skipped. */
  readonly #queue = new Queue<Demand>();
  /** Oldest first. */
  readonly #attempts = new Set<Attempt>();
  /** The newest attempt of each group that is expected to take several requests. */
  readonly #joinable = new Map<object, Attempt>();
  #open = 0;
  #mostOpen = 0;
  #pausedUntilMs = -Infinity;
  #isFull = false;
  #cancelTimer: (() => void) | null = null;
  #isClosed = false;

  constructor(
    owner: OpenerOwner,
    connector: Connector,
    loop: EventLoop,
    limits: { readonly maxConnections: number; readonly timeoutMs: number },
  ) {
    this.#owner = owner;
    this.#connector = connector;
    this.#loop = loop;
    this.#limits = limits;
    this.#pacer = new ConnectPacer(loop);
  }

  /**
   * When the oldest queued request began to wait, or Infinity if the queue is empty. The result is earlier for a long
   * queue, by the time needed to work through it, because a queue grows much faster than its oldest request ages.
   */
  get waitingSinceMs(): number {
    const oldest = this.#nextInQueue();
    if (oldest === undefined) return Infinity;
    return Math.min(oldest.queuedAtMs!, this.#loop.nowMs() - this.#queue.length * queuedRequestMs);
  }

  /** The resource that queued requests are waiting for to get a connection. Null if no request is queued. */
  get shortage(): 'processor' | 'sockets' | null {
    if (this.#nextInQueue() === undefined) return null;
    return this.#isFull || this.#loop.nowMs() < this.#pausedUntilMs ? 'sockets' : 'processor';
  }

  /** Whether the machine has plenty of sockets, and no request is queued for one. */
  get hasRoom(): boolean {
    const isPlenty = this.#open + this.#attempts.size < this.#limits.maxConnections / 2;
    return isPlenty && this.#nextInQueue() === undefined && this.#loop.nowMs() >= this.#pausedUntilMs;
  }

  /** Returns the most connections that were open at once since the last call. */
  takeMostOpen(): number {
    const most = this.#mostOpen;
    this.#mostOpen = this.#open;
    return most;
  }

  /** Returns what the machine has run out of since the last call. */
  takeShortages(): readonly Shortage[] {
    const shortages = [...this.#shortages];
    this.#shortages.clear();
    return shortages;
  }

  open(demand: Demand, nowMs: number): void {
    if (demand.isSpare) return this.#connect(demand, nowMs);
    if (demand.exchange !== null && (this.#isFull || nowMs < this.#pausedUntilMs)) this.#countWait(demand);
    this.#enqueue(demand);
  }

  /** Ends a demand's wait in the queue. That wait counts as the generator's time, not the target's. */
  endTurn(demand: Demand): void {
    const { exchange, queuedAtMs } = demand;
    demand.queuedAtMs = null;
    if (exchange !== null && queuedAtMs !== null) this.#owner.onWaited(exchange, this.#loop.nowMs() - queuedAtMs);
  }

  /** Gives up the attempt of a demand whose exchange was cancelled, unless other requests wait for it. */
  cancel(demand: Demand, exchange: Exchange): void {
    const { attempt } = demand;
    if (attempt === null) return;
    if (demand === attempt.demands[0]) attempt.dial.noteOpening(exchange.phases);
    if (!isAwaited(attempt)) this.#abort(attempt);
  }

  /** Aborts the attempts to an address that no request is waiting for. */
  abortSpares(address: Address): void {
    for (const attempt of this.#attempts)
      if (attempt.demands[0]!.address === address && !isAwaited(attempt)) this.#abort(attempt);
  }

  /** Aborts the attempts that have timed out and that no request is waiting for. */
  expire(nowMs: number): void {
    if (this.#attempts.size === 0) return;
    this.#watch.check(this.#attempts, nowMs);
    for (const attempt of this.#attempts) {
      if (attempt.endsMs > nowMs) break;
      if (!isAwaited(attempt)) this.#abort(attempt);
    }
  }

  /** Must be called for each connection that closes. */
  onClosed({ address }: Connection): void {
    this.#open--;
    address.connections--;
    if (this.#isFull) this.#connectLater(-Infinity);
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    for (const attempt of this.#attempts) this.#abort(attempt);
  }

  /** Counts a request once, however often it tries to get a port. */
  #countWait(demand: Demand): void {
    if (!this.#haveWaited.has(demand)) this.waitedForSocket++;
    this.#haveWaited.add(demand);
  }

  #noteShortage(shortage: Shortage): void {
    this.lastShortage = shortage;
    this.#shortages.add(shortage);
  }

  #enqueue(demand: Demand): void {
    const nowMs = this.#loop.nowMs();
    if (this.#join(demand, nowMs)) return;
    if (this.#nextInQueue() === undefined && this.#turnAtMs(demand) <= nowMs) return this.#connect(demand, nowMs);
    demand.queuedAtMs ??= nowMs;
    this.#queue.push(demand);
    this.#connectLater(this.#turnAtMs(this.#nextInQueue()!));
  }

  /** Returns whether the demand can share a connection that is being opened, and makes it wait for that one. */
  #join(demand: Demand, nowMs: number): boolean {
    const attempt = demand.group === null ? undefined : this.#joinable.get(demand.group);
    if (attempt === undefined || attempt.endsMs <= nowMs || attempt.demands[0]!.address !== demand.address)
      return false;
    if (attempt.demands.length >= this.#connector.streamLimitOf(demand.origin)) return false;
    this.endTurn(demand);
    attempt.demands.push(demand);
    demand.attempt = attempt;
    return true;
  }

  /** Returns when a connection may be opened for the first demand in the queue. */
  #turnAtMs(demand: Demand): number {
    const hasRoom = this.#open + this.#attempts.size < this.#limits.maxConnections;
    // A demand that cannot wait for a freed connection tries anyway, and fails if there is no file descriptor left.
    this.#isFull = !hasRoom && canWait(demand);
    if (this.#isFull) this.#noteShortage('outOfFiles');
    const pacedMs = this.#isPaced(demand) ? this.#pacer.nextMs : -Infinity;
    return this.#isFull ? Infinity : Math.max(pacedMs, this.#pausedUntilMs);
  }

  /** A batch must wait for the first connection, which measures the distance and provides the TLS session. */
  #isPaced({ settle, address }: Demand): boolean {
    return settle === null || address.connections === 0 || this.#attempts.size >= unpacedInAdvance;
  }

  #connectLater(atMs: number): void {
    if (this.#cancelTimer !== null || this.#isClosed || atMs === Infinity) return;
    this.#cancelTimer = this.#loop.at(atMs, () => {
      this.#cancelTimer = null;
      const nowMs = this.#loop.nowMs();
      for (let demand = this.#nextInQueue(); demand !== undefined; demand = this.#nextInQueue()) {
        if (!this.#owner.takesBack(demand) && !this.#join(demand, nowMs)) {
          const turnMs = this.#turnAtMs(demand);
          if (turnMs > nowMs) return this.#connectLater(turnMs);
          this.#connect(demand, nowMs);
        }
        this.#queue.shift();
      }
    });
  }

  #nextInQueue(): Demand | undefined {
    const queue = this.#queue;
    while (queue.first?.exchange === null && queue.first.settle === null) queue.shift();
    if (queue.first === undefined) this.#isFull = false;
    return queue.first;
  }

  #connect(demand: Demand, nowMs: number): void {
    const { origin, address, group } = demand;
    this.endTurn(demand);
    address.opening++;
    if (!demand.isSpare) this.#pacer.started(origin.secure, this.#isPaced(demand));
    const attempt: Attempt = {
      demands: [demand],
      startedMs: nowMs,
      isOverdue: false,
      endsMs: nowMs + this.#limits.timeoutMs,
      dial: this.#connector.open(origin, address, this.#owner, {
        onOpened: (connection) => this.#onOpened(attempt, connection),
        onFailed: (failure) => this.#onFailed(attempt, failure),
      }),
    };
    demand.attempt = attempt;
    this.#attempts.add(attempt);
    if (group !== null && this.#connector.streamLimitOf(origin) > 1) this.#joinable.set(group, attempt);
  }

  #onOpened(attempt: Attempt, connection: Connection): void {
    this.opened++;
    connection.address.connections++;
    connection.address.acceptedAtMs = this.#loop.nowMs();
    this.#mostOpen = Math.max(this.#mostOpen, ++this.#open);
    if (!this.#end(attempt)) return connection.destroy();
    this.#owner.onOpened(connection, attempt.demands);
    for (const demand of attempt.demands) if (demand.exchange !== null) this.#enqueue(demand);
  }

  #onFailed(attempt: Attempt, failure: OpenFailure): void {
    if (!this.#end(attempt)) return;
    const { address, isSpare } = attempt.demands[0]!;
    if (failure.shortage === undefined) address.use.rejected++;
    else if (!isSpare) this.#noteShortage(failure.shortage);
    for (const demand of attempt.demands) {
      if (demand.exchange === null) demand.settle?.(null);
      else if (failure.category === 'local_error' && canWait(demand)) {
        this.#countWait(demand);
        demand.exchange.phases.enter(phase.blocked, this.#loop.nowMs());
        this.#pausedUntilMs = this.#loop.nowMs() + shortagePauseMs;
        this.#enqueue(demand);
      } else this.#owner.onNotOpened(demand, failure);
    }
    if (this.#isFull) this.#connectLater(-Infinity);
  }

  #abort(attempt: Attempt): void {
    attempt.dial.cancel();
    this.#end(attempt);
    attempt.demands[0]!.settle?.(null);
    if (this.#isFull) this.#connectLater(-Infinity);
  }

  /** Returns false if the attempt has already ended. */
  #end(attempt: Attempt): boolean {
    if (!this.#attempts.delete(attempt)) return false;
    const { exchange, group, origin, address, isSpare } = attempt.demands[0]!;
    if (group !== null && this.#joinable.get(group) === attempt) this.#joinable.delete(group);
    for (const demand of attempt.demands) demand.attempt = null;
    if (exchange !== null) attempt.dial.noteOpening(exchange.phases);
    address.opening--;
    if (!isSpare) this.#pacer.ended(origin.secure);
    return true;
  }
}

const isAwaited = ({ demands }: Attempt): boolean => demands.some(({ exchange }) => exchange !== null);

/** Returns whether a connection will be freed that the demand can use. */
const canWait = ({ takesAny, address }: Demand): boolean => takesAny && address.connections > 0;
