import type { Plan } from '../../../plan/plan.ts';
import type { EventLoop } from '../../event-loop.ts';
import type { Address, AddressUse } from '../connect/addresses.ts';
import type { Origin } from '../origin.ts';
import type { IdlePool } from './idle-pool.ts';
import { needsSpares } from './spare-rule.ts';

/** What the plan asks of this generator within the next seconds. Null before the start. */
export type Forecast = (seconds: number) => {
  /** By how many requests a second the load of each origin will exceed that of the last second. */
  readonly rises: ReadonlyMap<Origin, number>;
  /** How many iterations can be in flight. */
  readonly maxInFlight: number;
} | null;

/** What the reserve needs from its pool. */
export interface ReserveOwner {
  /** Whether a connection may be opened that no request has asked for. */
  readonly mayOpenSpare: boolean;
  needsReserve(origin: Origin): boolean;
  /** Counts the requests that wait for a connection. */
  waitingFor(address: Address): number;
  /** Opens a connection, and makes it available to requests. */
  openSpare(origin: Origin, address: Address, onFailed: () => void): void;
  abortSpares(address: Address): void;
}

const reviewsPerSecond = 4;
/** How soon the reserve notices a rejection. Each check visits every address. */
const checkEveryMs = 10;
const aheadSeconds = 3;
/** The reserve has a connection for each request of this much time, but at most `reserveShare` of the busy ones. */
export const bridgedMs = 50;
const reserveShare = 0.5;
/** For a rise, the response time until one has been measured, and the longest: the new requests may be quicker ones. */
const assumedResponseMs = 100;
const maxRiseResponseMs = 300;
/** About the processor time of a TLS handshake on a slow core. */
export const handshakeMs = 3;
/** Even a generator that is never idle opens a spare connection this often. */
const maxGapMs = 25;
const retryAfterMs = 5_000;
/** Spare connections open for an assumed response time. They close if the pool proves this many times too large. */
const maxSurplusFactor = 8;

/** The connections that one address needs. */
class Need {
  readonly origin: Origin;
  /** The address's totals at the reviews of the last second, oldest first. */
  readonly history: (AddressUse & { readonly atMs: number })[] = [];
  responseMs = assumedResponseMs;
  /** How many connections became free per millisecond. */
  perMs = 0;
  /** Whether the latest requests left no connection free, because the target closes them or has stalled. */
  freesNone = false;
  /** How many connections were open when the target seemed full. There is no reserve until the load has used more. */
  ceiling = Infinity;
  /** The address's count of rejections when it was last seen. */
  rejected: number;
  hasReserve = false;
  wanted = 0;
  /** How many spare connections may still open before the next review, even if the target closes them at once. */
  missing = 0;
  pausedUntilMs = -Infinity;

  constructor(origin: Origin, { use }: Address) {
    this.rejected = use.rejected;
    this.origin = origin;
  }

  observe({ use, connections }: Address, nowMs: number): void {
    const { history } = this;
    if (history.push({ ...use, atMs: nowMs }) > reviewsPerSecond + 1) history.shift();
    const first = history[0]!;
    if (use.rejected === first.rejected && connections > this.ceiling) this.ceiling = Infinity;
    this.perMs = (use.freed - first.freed) / Math.max(1_000, nowMs - first.atMs);
    if (use.sent > (use.freed === 0 ? 0 : first.sent) || this.perMs > 0) this.freesNone = this.perMs === 0;
    // The lowest mean, because a stall that has ended says nothing about the next seconds.
    const means = history
      .slice(1)
      .map(({ busyMs, freed }, at) => (busyMs - history[at]!.busyMs) / (freed - history[at]!.freed));
    if (this.perMs > 0) this.responseMs = Math.min(...means.filter(Number.isFinite));
  }
}

/**
 * Keeps spare connections ahead of the load (docs/adr/0156-connections-open-ahead-of-the-load.md). Without them, a brief
 * delay uses up the idle connections, and the handshakes that follow cause a longer delay.
 */
export class Reserve {
  /** How many iterations could be in flight at the latest review. */
  maxInFlight = 0;
  readonly #settings: Plan['pool'];
  readonly #owner: ReserveOwner;
  readonly #idle: IdlePool;
  readonly #loop: EventLoop;
  readonly #needs = new Map<Address, Need>();
  /** The addresses that may need a connection before the next review, in the order of their turns. */
  readonly #short = new Set<Address>();
  #isFilling = false;
  #nextReviewMs = -Infinity;
  #nextCheckMs = -Infinity;
  #lastOpened = { atMs: -Infinity, idleMs: 0 };

  constructor(settings: Plan['pool'], owner: ReserveOwner, idle: IdlePool, loop: EventLoop) {
    this.#settings = settings;
    this.#owner = owner;
    this.#idle = idle;
    this.#loop = loop;
  }

  watch(origin: Origin, address: Address): void {
    if (!this.#needs.has(address)) this.#needs.set(address, new Need(origin, address));
  }

  /** Returns the requests per millisecond that an address has served in the last second, or 0 if it has no reserve. */
  rateOf(address: Address): number {
    const need = this.#needs.get(address);
    return need?.hasReserve === true ? need.perMs : 0;
  }

  /** Adds connections at the reserve's pace, for as long as requests wait for the address. */
  onExhausted(address: Address): void {
    this.#short.add(address);
  }

  /** Call it every few milliseconds. */
  maintain(nowMs: number, forecast: Forecast): void {
    if (nowMs >= this.#nextReviewMs) this.#review(nowMs, forecast);
    if (nowMs >= this.#nextCheckMs) this.#giveWay(nowMs);
    if (!this.#isFilling) this.#fill();
  }

  /** Gives up the spare connections to each address that has begun to seem full. */
  #giveWay(nowMs: number): void {
    this.#nextCheckMs = nowMs + checkEveryMs;
    for (const [address, need] of this.#needs) {
      if (address.use.rejected === need.rejected) continue;
      need.rejected = address.use.rejected;
      // open-in-advance.ts has already dealt with the rejections before the start.
      if (need.ceiling < Infinity || (need.history.length === 0 && address.use.sent === 0)) continue;
      need.ceiling = address.connections;
      need.missing = 0;
      this.#owner.abortSpares(address);
      this.#idle.closeSpares(address, Infinity);
    }
  }

  /** Opens at most one connection, and comes back by a timer, because the engine sleeps while the load is low. */
  #fill(): void {
    this.#isFilling = this.#short.size > 0 && this.#owner.mayOpenSpare;
    if (!this.#isFilling) return;
    const nowMs = this.#loop.nowMs();
    this.#loop.at(nowMs + handshakeMs, () => this.#fill());
    // Idling as long as a handshake takes leaves half of the free processor time free.
    const idleMs = nowMs - this.#loop.busyMs();
    if (nowMs - this.#lastOpened.atMs < maxGapMs && idleMs - this.#lastOpened.idleMs < handshakeMs) return;
    for (const address of this.#short) {
      this.#short.delete(address);
      const need = this.#needs.get(address);
      if (need === undefined || nowMs < Math.max(need.pausedUntilMs, address.refusedUntilMs)) continue;
      const isShort = need.missing > 0 && address.connections + address.opening < need.wanted;
      if (!isShort && this.#owner.waitingFor(address) <= address.opening) continue;
      this.#lastOpened = { atMs: nowMs, idleMs };
      this.#short.add(address);
      need.missing--;
      return this.#owner.openSpare(
        need.origin,
        address,
        () => (need.pausedUntilMs = this.#loop.nowMs() + retryAfterMs),
      );
    }
  }

  #review(nowMs: number, forecast: Forecast): void {
    this.#nextReviewMs = nowMs + 1_000 / reviewsPerSecond;
    const { idleTimeoutMs, maxIdlePerHost, maxLifetimeMs = Infinity } = this.#settings;
    // A connection that would close before its load comes is of no use.
    const seconds = Math.floor(Math.min(aheadSeconds, idleTimeoutMs / 1_000, maxLifetimeMs / 2_000));
    const outlook = forecast(seconds);
    if (outlook === null) return;
    const { rises, maxInFlight } = outlook;
    this.maxInFlight = maxInFlight;
    const risesPerMs = new Map<Address, number>();
    for (const [origin, rise] of rises) {
      const { addresses } = origin.resolution;
      for (const address of addresses?.all.slice(0, addresses.inUse) ?? []) {
        this.watch(origin, address);
        risesPerMs.set(address, rise / addresses!.inUse / 1_000);
      }
    }
    for (const [address, need] of this.#needs) {
      const risePerMs = risesPerMs.get(address) ?? 0;
      if (address.connections + address.opening + risePerMs === 0) this.#needs.delete(address);
      need.observe(address, nowMs);
      const busy = need.perMs * need.responseMs;
      const needed = busy + risePerMs * Math.min(need.responseMs, maxRiseResponseMs);
      const reserve = Math.min(needed * reserveShare, (need.perMs + risePerMs) * bridgedMs);
      // The number of idle connections swings, and each one above the plan's limit would be closed.
      const wanted = Math.floor(Math.min(needed + reserve, busy + maxIdlePerHost / 2, maxInFlight));
      need.hasReserve = this.#owner.needsReserve(need.origin) && needsSpares(need.origin, need.perMs + risePerMs);
      need.wanted = need.hasReserve && !need.freesNone && need.ceiling === Infinity ? wanted : 0;
      need.missing = need.wanted - address.connections - address.opening;
      if (need.missing > 0) this.#short.add(address);
      // Until the target has freed a connection, the busy ones may be waiting behind a spare one.
      const inUse =
        address.use.sent > 0 && address.use.freed === 0 ? 0 : address.connections - this.#idle.countAt(address);
      const surplus = address.connections - Math.ceil(maxSurplusFactor * Math.max(needed, inUse));
      if (surplus > 0 && need.history.length > 1) this.#idle.closeSpares(address, surplus);
    }
  }
}
