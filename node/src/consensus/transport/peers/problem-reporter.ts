import type { Clock } from '../../../lib/clock.ts';
import type { PeerProblem } from '../transport.ts';

/**
 * The number of addresses to remember. There are few listed peers, so the rest are unknown peers. When the limit is
 * reached, the address without a report for the longest time is forgotten; its next problem is reported as new again.
 */
const maxAddresses = 256;

/**
 * The number of reasons to remember for each address. Each direction may word a problem differently, and an unknown
 * peer could vary its messages.
 */
const maxReasons = 8;

/** The limit for new problems caused by incoming connections, per minute. */
export const maxReports = 24;
/** The share of one host in that limit. Several nodes may run on one host, and each causes its own message. */
export const maxReportsPerHost = 8;
const limitWindowMs = 60_000;

/** Receives each problem of an address: once as new, until it is cleared, and then as repeated each time it occurs. */
export interface ProblemListener {
  onNew(problem: PeerProblem): void;
  onRepeated(problem: PeerProblem): void;
}

/** Distinguishes new problems from repeated ones. */
export class ProblemReporter {
  readonly #reasons = new Map<string, Set<string>>();
  readonly #listener: ProblemListener;
  readonly #limiter: ReportLimiter;

  constructor(listener: ProblemListener, clock: Clock) {
    this.#listener = listener;
    this.#limiter = new ReportLimiter(clock);
  }

  /**
   * Reports a problem of the peer at `address`. If an incoming connection caused it, `remoteHost` is the host of that
   * connection, whose claims may be false. Above the limit, such problems count as repeated, and are reported as new
   * later if they still occur. Problems that this node has found itself are not limited, so no unknown peer can hide
   * them.
   */
  report(address: string, reason: string, remoteHost: string | null = null): void {
    const isClaimed = remoteHost !== null && remoteHost !== address;
    const problem: PeerProblem = { address, reason, ...(isClaimed && { isClaimed }) };
    const isKnown = this.#reasons.get(address)?.has(reason) === true;
    if (!isKnown && remoteHost !== null && !this.#limiter.allow(remoteHost)) {
      this.#listener.onRepeated(problem);
      return;
    }
    const reasons = this.#reasons.get(address) ?? new Set();
    this.#reasons.delete(address);
    this.#reasons.set(address, reasons);
    if (this.#reasons.size > maxAddresses) deleteOldest(this.#reasons);
    if (reasons.has(reason)) return this.#listener.onRepeated(problem);
    reasons.add(reason);
    if (reasons.size > maxReasons) deleteOldest(reasons);
    this.#listener.onNew(problem);
  }

  /** Forgets the problems of an address, so that the next one is new again. */
  clear(address: string): void {
    this.#reasons.delete(address);
  }
}

/**
 * Limits the reports about incoming connections. Before a peer has proven its identity, it can claim any id and
 * address. Both end up in messages, so each attempt could look like a new problem.
 */
class ReportLimiter {
  readonly #clock: Clock;
  #recent: readonly { readonly host: string; readonly atMs: number }[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns whether another report about this host is within the limits, and counts it if so. */
  allow(host: string): boolean {
    const nowMs = this.#clock.nowMs();
    const recent = this.#recent.filter(({ atMs }) => nowMs - atMs < limitWindowMs);
    const ofHost = recent.filter((report) => report.host === host).length;
    const isAllowed = recent.length < maxReports && ofHost < maxReportsPerHost;
    this.#recent = isAllowed ? [...recent, { host, atMs: nowMs }] : recent;
    return isAllowed;
  }
}

function deleteOldest(memory: Set<string> | Map<string, unknown>): void {
  const oldest = memory.keys().next().value;
  if (oldest !== undefined) memory.delete(oldest);
}
