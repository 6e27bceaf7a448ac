import { shuttingDown } from '../../../lib/errors.ts';
import type { RaftInput } from '../../raft/core.ts';
import { entryBytes } from '../../raft/state/log.ts';
import type { Entry, NodeId } from '../../raft/types.ts';
import type { SnapshotAck, SnapshotChunk } from '../../transport/transport.ts';
import { maxSnapshotBytes } from './policy.ts';
import { SnapshotRecipients } from './recipients.ts';
import { SnapshotReceiver, type SnapshotReceiverOptions } from './receiver.ts';
import { SnapshotSender } from './sender.ts';
import { SnapshotTaker, type SnapshotTakerOptions } from './taker.ts';

export interface SnapshotsOptions
  extends Omit<SnapshotTakerOptions, 'maxBytes' | 'onSaved'>, Pick<SnapshotReceiverOptions, 'transport' | 'restore'> {
  readonly feed: (input: RaftInput) => void;
  /** Called when part of the snapshot at this entry has arrived, possibly before the leader is known. */
  readonly onArriving: (index: number) => void;
}

/** The snapshots of one member: those it takes, sends and receives. */
export class Snapshots {
  readonly #taker: SnapshotTaker;
  readonly #sender: SnapshotSender;
  readonly #receiver: SnapshotReceiver;
  readonly #onArriving: (index: number) => void;
  #isStopped = false;

  constructor(options: SnapshotsOptions) {
    const { core, store, policy, clock, feed, onFailed } = options;
    const recipients = new SnapshotRecipients(core, store, clock);
    this.#taker = new SnapshotTaker({
      ...options,
      maxBytes: maxSnapshotBytes,
      onSaved: (snapshot, maxTrailingBytes) =>
        feed({ kind: 'snapshotSaved', snapshot, sent: recipients.needed(snapshot.index), maxTrailingBytes }),
    });
    this.#sender = new SnapshotSender({
      ...options,
      recipients,
      maxBytesPerSecond: policy.maxBytesPerSecond,
      currentTerm: () => core.status().term,
      onDoubted: (snapshot) => void this.#taker.examine(snapshot).catch(onFailed),
      onEnded: (id) => feed({ kind: 'snapshotEnded', id }),
    });
    this.#onArriving = options.onArriving;
    this.#receiver = new SnapshotReceiver({
      ...options,
      onInstalled: (snapshot) => feed({ kind: 'snapshotInstalled', snapshot }),
    });
  }

  start(): void {
    if (!this.#isStopped) this.#taker.start();
  }

  stop(): void {
    this.#isStopped = true;
    this.#taker.stop();
    this.#sender.stop();
    this.#receiver.stop();
  }

  /** Resolves once nothing is being written any more. */
  async close(): Promise<void> {
    await Promise.all([this.#taker.close(), this.#receiver.close()]);
  }

  onApplied(entry: Entry): void {
    this.#taker.applied(entryBytes(entry));
  }

  onSlice(): void {
    this.#taker.takeIfDue();
    this.#receiver.onApplied();
  }

  freeSpace(): void {
    this.#taker.freeSpace();
  }

  /** Starts the transfers that the core requests. */
  send(peers: readonly NodeId[]): void {
    for (const to of peers) this.#sender.begin(to);
  }

  onFrame(from: NodeId, frame: SnapshotChunk | SnapshotAck): void {
    if (frame.kind === 'snapshotAck') return this.#sender.onAck(from, frame);
    this.#onArriving(frame.index);
    this.#receiver.onChunk(from, frame);
  }

  /**
   * Call this when the connection to a peer is lost. If this node still leads, the core will request the transfer
   * again.
   */
  peerDown(id: NodeId): void {
    this.#sender.end(id);
  }

  /** Ends all transfers, because only a leader sends snapshots. */
  leadershipLost(): void {
    this.#sender.stop();
  }

  async request(): Promise<{ readonly index: number; readonly fileBytes: number }> {
    if (this.#isStopped) throw shuttingDown();
    const { metadata, fileBytes } = await this.#taker.request();
    return { index: metadata.index, fileBytes };
  }
}
