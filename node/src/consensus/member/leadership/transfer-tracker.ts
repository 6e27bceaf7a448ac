import type { Clock } from '../../../lib/clock.ts';
import type { ErrorReason } from '../../../lib/error-reasons.ts';
import { shuttingDown, TuttiError } from '../../../lib/errors.ts';
import type { RaftCore, RaftEvent, RaftInput } from '../../raft/core.ts';
import { mayBeMember } from '../../raft/state/membership.ts';
import type { NodeId } from '../../raft/types.ts';

export interface TransferTrackerOptions {
  readonly self: NodeId;
  readonly isLeading: () => boolean;
  readonly clock: Clock;
  readonly core: Pick<RaftCore, 'status'>;
  readonly heartbeatMs: () => number;
  readonly feed: (input: RaftInput) => void;
}

interface PendingTransfer {
  readonly ended: Promise<void>;
  readonly resolve: () => void;
  readonly reject: (error: TuttiError) => void;
  /** The new leader's term, and whether it has committed anything yet. */
  successor: { readonly term: number; isServing: boolean } | null;
  /** Whether the core has begun the transfer, so that only the election can fail. */
  hasBegun: boolean;
}

/** Tells the caller of a leadership transfer how it ended. As in the core, only one transfer runs at a time. */
export class TransferTracker {
  readonly #options: TransferTrackerOptions;
  #pending: PendingTransfer | null = null;

  constructor(options: TransferTrackerOptions) {
    this.#options = options;
  }

  /**
   * Resolves one heartbeat after another node has become the leader and committed an entry of its term. The caller can
   * then close this member without depriving a new leader of a vote or an acknowledgement that it needs. Rejects with
   * TRANSFER_FAILED and the reason if this node keeps the leadership or no other node leads in time. A failed transfer
   * may still succeed later; a repeated call on the new leader then resolves.
   */
  begin(to: NodeId | null): Promise<void> {
    if (this.#pending !== null) return Promise.reject(failed('another transfer is in progress'));
    // The core may have started a transfer of its own, to a voter with a higher priority.
    if (to === null && this.#options.core.status().isTransferring) return this.#wait();
    if (to === this.#options.self && this.#options.isLeading()) return Promise.resolve();
    const ended = this.#wait();
    this.#options.feed({ kind: 'transfer', to });
    return ended;
  }

  /** Transfers the leadership, or awaits the transfer under way. Resigns if nobody takes over. */
  async stepDown(): Promise<void> {
    await (this.#pending?.ended ?? this.begin(null)).catch(() => this.#options.feed({ kind: 'resign' }));
  }

  onEvent(event: RaftEvent): void {
    if (event.kind === 'transferStarted' && this.#pending !== null) this.#pending.hasBegun = true;
    if (event.kind === 'transferFailed') {
      const hasBegun = this.#pending?.hasBegun === true;
      this.#take()?.reject(failed(event.reason, hasBegun ? 'electionTimeout' : this.#refusalReason(event.to)));
    }
    if (event.kind !== 'leaderChanged' || event.leaderId === null) return;
    // This node was deposed, and elected again before any other node led.
    if (event.leaderId === this.#options.self)
      this.#take()?.reject(failed('this node was elected again', 'electionTimeout'));
    else if (this.#pending !== null) this.#pending.successor = { term: event.term, isServing: false };
  }

  /** Called with the term of each entry that is applied here. */
  onApplied(term: number): void {
    const pending = this.#pending;
    if (pending === null || pending.successor === null || pending.successor.isServing) return;
    if (term < pending.successor.term) return;
    pending.successor.isServing = true;
    const { clock, heartbeatMs } = this.#options;
    clock.at(clock.nowMs() + heartbeatMs(), () => {
      if (this.#pending === pending) this.#take()?.resolve();
    });
  }

  stop(): void {
    this.#take()?.reject(shuttingDown());
  }

  #wait(): Promise<void> {
    const { clock } = this.#options;
    // Longer than the core itself tries, to leave time for an election in between.
    const timeoutMs = 2 * this.#options.core.status().transferTimeoutMs;
    let settle!: Pick<PendingTransfer, 'resolve' | 'reject'>;
    const settled = new Promise<void>((resolve, reject) => (settle = { resolve, reject }));
    const cancel = clock.at(clock.nowMs() + timeoutMs, () => {
      if (this.#pending?.successor) this.#take()?.resolve();
      else this.#take()?.reject(failed(`nobody took over within ${Math.round(timeoutMs)} ms`, 'electionTimeout'));
    });
    const ended = settled.finally(cancel);
    this.#pending = { ...settle, ended, successor: null, hasBegun: this.#options.core.status().isTransferring };
    return ended;
  }

  /** Returns why the core did not even begin to transfer the leadership to this member. */
  #refusalReason(to: NodeId | null): ErrorReason | null {
    const { role, leaderId, membership } = this.#options.core.status();
    if (role !== 'leader') return leaderId === null ? 'noLeader' : 'notLeader';
    if (to === null) return 'insufficientPeers';
    return mayBeMember(membership, to) ? null : 'nodeNotFound';
  }

  #take(): PendingTransfer | null {
    const pending = this.#pending;
    this.#pending = null;
    return pending;
  }
}

function failed(why: string, reason: ErrorReason | null = null): TuttiError {
  return new TuttiError('TRANSFER_FAILED', `the leadership was not transferred: ${why}`, { reason });
}
