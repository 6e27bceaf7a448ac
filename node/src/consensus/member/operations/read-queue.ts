import type { Clock } from '../../../lib/clock.ts';
import { shuttingDown, TuttiError } from '../../../lib/errors.ts';
import type { RaftCore, RaftInput, ReadOutcome } from '../../raft/core.ts';
import type { NodeId } from '../../raft/types.ts';
import { applySliceMs } from '../driver/applier.ts';
import type { Consensus } from '../consensus.ts';
import { notLeader } from './proposals.ts';
import { decodeIndex, encodeIndex, ReadIndexClient, readIndexMethod } from './read-index.ts';

/**
 * Limit on reads that wait for the leader, for `apply` or for their turn; a caller that does not wait for answers is
 * refused early.
 */
export const maxPendingReads = 10_000;

/**
 * How long a read waits for this member to catch up. A member that is behind for longer may be cut off or receiving a
 * snapshot, and another one can answer.
 */
export const catchUpTimeoutMs = 5_000;

export interface ReadQueueOptions {
  readonly clock: Clock;
  readonly hasLease: boolean;
  readonly core: RaftCore;
  /**
   * How long to wait for the leader. A leader that does not answer within its check-quorum interval no longer leads.
   */
  readonly timeoutMs: () => number;
  readonly request: Consensus<unknown>['request'];
  readonly feed: (input: RaftInput) => void;
  readonly defer: (callback: () => void) => void;
  readonly appliedIndex: () => number;
  /**
   * Whether the state machine is loading a snapshot. Until it has finished, there is no state to read, not even a stale
   * one.
   */
  readonly isRestoring: () => boolean;
}

/** A pending read index, which all concurrent reads of a member share. */
interface IndexRequest {
  readonly dueMs: number;
  readonly resolve: (index: number) => void;
  readonly reject: (error: TuttiError) => void;
}

interface PendingRead {
  /** The entry that the state machine must have applied. */
  readonly index: number;
  readonly dueMs: number;
  readonly look: () => void;
  readonly reject: (error: TuttiError) => void;
}

/**
 * Holds each read until this node's state machine has applied everything that was committed when the read arrived (Raft
 * thesis, 6.4).
 */
export class ReadQueue {
  readonly #options: ReadQueueOptions;
  readonly #readIndex = new ReadIndexClient((leaderId, byLease) => this.#ask(leaderId, byLease));
  /** The key is the read id. */
  readonly #indexRequests = new Map<number, IndexRequest>();
  /** Reads whose index is known, in order of arrival. */
  #reads: PendingRead[] = [];
  #isScheduled = false;
  /** Number of this member's reads that wait for the leader's answer. */
  #waitingForLeader = 0;
  #cancelTimer: (() => void) | null = null;
  #lastReadId = 0;
  #stopped = false;

  constructor(options: ReadQueueOptions) {
    this.#options = options;
  }

  /** Resolves with the value of `look` once this node's state machine may be read. Works on any member. */
  async read<Value>(look: () => Value, consistency: 'linearizable' | 'lease' | 'stale'): Promise<Value> {
    if (this.#stopped) throw shuttingDown();
    if (consistency === 'stale') return this.#options.isRestoring() ? this.#onceApplied(1, look) : look();
    const byLease = consistency === 'lease';
    if (byLease && !this.#options.hasLease) {
      throw new TuttiError('NOT_SET_UP', 'this member was opened without `lease`, so lease reads are not available');
    }
    return this.#onceApplied(await this.#indexOfLeader(byLease), look);
  }

  /** Answers `readIndexMethod` on the leader. */
  async serve(asked: Uint8Array): Promise<Uint8Array> {
    return encodeIndex(await this.#index(asked[0] === 1));
  }

  async #indexOfLeader(byLease: boolean): Promise<number> {
    const { leaderId } = this.#options.core.status();
    if (leaderId === null) throw notLeader(null);
    if (this.#waitingForLeader + this.#reads.length >= maxPendingReads) {
      throw new TuttiError('BUSY', `${maxPendingReads} reads are already pending`);
    }
    this.#waitingForLeader += 1;
    try {
      return await this.#readIndex.of(leaderId, byLease);
    } finally {
      this.#waitingForLeader -= 1;
    }
  }

  async #ask(leaderId: NodeId, byLease: boolean): Promise<number> {
    const { core, request, timeoutMs } = this.#options;
    if (leaderId === core.status().id) return this.#index(byLease);
    return decodeIndex(await request(leaderId, readIndexMethod, Uint8Array.of(byLease ? 1 : 0), timeoutMs()));
  }

  /**
   * Returns, on the leader, the index that a read arriving now must see. Rejects with NOT_LEADER, TIMEOUT or
   * SHUTTING_DOWN.
   */
  async #index(byLease: boolean): Promise<number> {
    if (this.#stopped) throw shuttingDown();
    return new Promise((resolve, reject) => {
      const readId = ++this.#lastReadId;
      this.#indexRequests.set(readId, { dueMs: this.#options.clock.nowMs() + catchUpTimeoutMs, resolve, reject });
      if (this.#cancelTimer === null) this.#arm();
      this.#options.feed({ kind: 'read', readId, byLease });
    });
  }

  #onceApplied<Value>(index: number, look: () => Value): Promise<Value> {
    if (this.#stopped) return Promise.reject(shuttingDown());
    return new Promise((resolve, reject) => {
      const dueMs = this.#options.clock.nowMs() + catchUpTimeoutMs;
      // An error thrown by `look` goes to the caller unchanged.
      const settle = (): void => resolve(new Promise<Value>((done) => done(look())));
      this.#reads.push({ index, dueMs, look: settle, reject });
      if (this.#cancelTimer === null) this.#arm();
      if (index <= this.#options.appliedIndex()) this.#scheduleReads();
    });
  }

  /** Schedules the reads for the end of this turn, when all reads that share an answer have been queued. */
  #scheduleReads(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => this.#runReads());
  }

  /** Works in slices of time, as commands are applied, because one answer may release thousands of reads. */
  #runReads(): void {
    const { clock, defer, appliedIndex } = this.#options;
    const untilMs = clock.nowMs() + applySliceMs;
    let isOver = false;
    const left: PendingRead[] = [];
    for (const read of this.#reads) {
      if (isOver || this.#stopped || read.index > appliedIndex()) {
        left.push(read);
        continue;
      }
      read.look();
      isOver = clock.nowMs() >= untilMs;
    }
    this.#reads = this.#stopped ? [] : left;
    this.#isScheduled = isOver;
    if (isOver) defer(() => this.#runReads());
  }

  /** One timer for all reads, since nearly all end within a round trip. */
  #arm(): void {
    const [oldestRequest] = this.#indexRequests.values();
    const dueMs = Math.min(oldestRequest?.dueMs ?? Infinity, this.#reads[0]?.dueMs ?? Infinity);
    this.#cancelTimer = dueMs === Infinity ? null : this.#options.clock.at(dueMs, () => this.#giveUpLate());
  }

  #giveUpLate(): void {
    const { clock, appliedIndex } = this.#options;
    const nowMs = clock.nowMs();
    const late = this.#reads.filter(({ dueMs }) => dueMs <= nowMs);
    this.#reads = this.#reads.filter(({ dueMs }) => dueMs > nowMs);
    for (const { index, reject } of late) reject(isBehind(index, appliedIndex()));
    for (const [readId, { dueMs, reject }] of this.#indexRequests) {
      if (dueMs > nowMs) break;
      this.#indexRequests.delete(readId);
      const message = 'no majority has confirmed this leader or written its first entry';
      reject(new TuttiError('TIMEOUT', message, { reason: 'noQuorum' }));
    }
    this.#arm();
  }

  onOutcome(outcome: ReadOutcome): void {
    const asked = this.#indexRequests.get(outcome.readId);
    this.#indexRequests.delete(outcome.readId);
    if (outcome.accepted) asked?.resolve(outcome.index);
    else asked?.reject(notLeader(outcome.leaderId));
  }

  onApplied(appliedIndex: number): void {
    if (this.#reads.some(({ index }) => index <= appliedIndex)) this.#scheduleReads();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancelTimer?.();
    const waiting = [...this.#indexRequests.values(), ...this.#reads];
    this.#indexRequests.clear();
    this.#reads = [];
    for (const { reject } of waiting) reject(shuttingDown());
  }
}

function isBehind(index: number, appliedIndex: number): TuttiError {
  const where = `has applied entry ${appliedIndex}, but the read needs entry ${index}`;
  return new TuttiError('TIMEOUT', `this member ${where}: try another member, or try later`);
}
