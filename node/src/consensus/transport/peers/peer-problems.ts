import type { Clock } from '../../../lib/clock.ts';
import type { ClaimedIdentity } from '../connect/acceptor.ts';
import { remoteHost } from '../stream/remote-address.ts';
import type { PeerLink } from '../stream/stream-pairs.ts';
import type { PeerProblem } from '../transport.ts';
import type { PeerEntries, PeerEntry } from './peer-entry.ts';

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

/** Receives problems. `log` writes to the log, and `report` and `repeat` call the handlers of the transport. */
export interface ProblemSinks {
  log(problem: PeerProblem): void;
  report(problem: PeerProblem): void;
  repeat(problem: PeerProblem): void;
}

/** Assigns each problem to the peer that it concerns, and reports it. */
export class PeerProblems {
  readonly #entries: PeerEntries;
  readonly #sinks: ProblemSinks;
  readonly #reporter: ProblemReporter;

  constructor(entries: PeerEntries, sinks: ProblemSinks, clock: Clock) {
    this.#entries = entries;
    this.#sinks = sinks;
    this.#reporter = new ProblemReporter(
      { onNew: (problem) => this.#report(problem), onRepeated: (problem) => sinks.repeat(problem) },
      clock,
    );
  }

  /**
   * Reports a problem with an incoming connection from `remote`. It belongs to the peer with the claimed id, or else to
   * the one at the claimed address. So if another node had taken a peer's place, the problem is cleared when that peer
   * is back.
   */
  reportFrom({ id, address }: ClaimedIdentity, remote: string, reason: string): void {
    const withId = id === null ? undefined : this.#entries.byId(id);
    const entry = withId ?? (address === null ? undefined : this.#entries.atAddress(address)[0]);
    entry?.markClaimed(reason);
    const host = remoteHost(remote);
    this.#reporter.report(entry?.address ?? host, reason, host);
  }

  /** Reports a problem that this node has found at a peer's address. */
  reportAt(entry: PeerEntry, reason: string): void {
    entry.markRefused(reason);
    this.#reporter.report(entry.address, reason);
  }

  /**
   * Clears the problems of a peer that has been up for a while. A peer that is refused as soon as it comes up still has
   * the same problem.
   */
  clearIfStable(entry: PeerEntry, nowMs: number): void {
    if (entry.wasStable(nowMs)) this.#reporter.clear(entry.address);
  }

  /**
   * Reports the notice of a new stream: as new if the previous stream in this direction did not have it, and as
   * repeated otherwise.
   */
  noteLink(side: 'inbound' | 'outbound', link: PeerLink, entry: PeerEntry | undefined): void {
    if (entry === undefined) return;
    if (side === 'inbound') entry.dialledBy = link.identity.nodeId;
    if (entry.setNotice(side, link.notice)) this.#report({ address: entry.address, reason: link.notice });
    else this.repeatNotice(entry, link);
  }

  /** Reports that the notice of an open stream still applies. The peer itself may be unreachable. */
  repeatNotice(entry: PeerEntry, link: PeerLink | null | undefined): void {
    if (link?.notice != null) this.#sinks.repeat({ address: entry.address, reason: link.notice });
  }

  /** Reports the notices of a peer that has just come up. That clears its other problems, but not these. */
  reportNotices(entry: PeerEntry, links: readonly (PeerLink | null | undefined)[]): void {
    for (const link of links) {
      if (link?.notice != null) this.#sinks.report({ address: entry.address, reason: link.notice });
    }
  }

  #report(problem: PeerProblem): void {
    this.#sinks.log(problem);
    this.#sinks.report(problem);
  }
}

/** Receives each problem of an address: once as new, until it is cleared, and then as repeated each time it occurs. */
export interface ProblemListener {
  onNew(problem: PeerProblem): void;
  onRepeated(problem: PeerProblem): void;
}

/** Distinguishes new problems from repeated ones. */
export class ProblemReporter {
  readonly #reasons = new Map<string, Set<string>>();
  readonly #listener: ProblemListener;
  readonly #clock: Clock;
  #recent: readonly { readonly host: string; readonly atMs: number }[] = [];

  constructor(listener: ProblemListener, clock: Clock) {
    this.#listener = listener;
    this.#clock = clock;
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
    if (!isKnown && remoteHost !== null && !this.#allow(remoteHost)) {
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

  /**
   * Returns whether another report about this host is within the limits, and counts it if so. Until a peer has proven
   * its identity, it can claim any id and address, so each of its attempts could look like a new problem.
   */
  #allow(host: string): boolean {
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
