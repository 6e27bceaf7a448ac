import type { Clock } from '../../../node/src/lib/clock.ts';
import { invariant } from '../../../node/src/lib/invariant.ts';
import { entryBytes } from '../../../node/src/consensus/raft/state/log.ts';
import type { NodeId } from '../../../node/src/consensus/raft/types.ts';
import { refusedDelayMs } from '../../../node/src/consensus/transport/connect/backoff.ts';
import { silentAfterMs } from '../../../node/src/consensus/transport/stream/liveness.ts';
import { queueLimitBytes } from '../../../node/src/consensus/transport/stream/peer-stream.ts';
import { maxFrameBytes } from '../../../node/src/consensus/transport/stream/wire.ts';
import type { PeerFrame, PeerIdentity, Transport } from '../../../node/src/consensus/transport/transport.ts';
import { type MemoryHub, MemoryTransport } from './memory-transport.ts';

/** The assumed size of a frame without its payload, so that the limits also apply to many tiny frames. */
const envelopeBytes = 64;

export interface MemoryNetworkOptions {
  /** Schedules every delivery. With a virtual clock, a test is deterministic. */
  readonly clock: Clock;
  /** The delay in one direction, in milliseconds. */
  readonly delayMs?: (from: NodeId, to: NodeId) => number;
}

/**
 * One direction of a connection. A new generation discards the frames that are still in flight from the previous one.
 */
interface Lane {
  generation: number;
  queuedBytes: number;
  lastDeliveryMs: number;
}

/**
 * Connects the in-memory transports of one process. A test decides which nodes can reach each other, and with what
 * delay.
 */
export class MemoryNetwork implements MemoryHub {
  readonly #clock: Clock;
  readonly #delayMs: (from: NodeId, to: NodeId) => number;
  readonly #members = new Map<NodeId, MemoryTransport>();
  /** The last transport of each node, even if it has left. It stands in for the operator's list. */
  readonly #known = new Map<NodeId, MemoryTransport>();
  readonly #linked = new Set<string>();
  /** Pairs of nodes that a test has disconnected. */
  readonly #disconnected = new Set<string>();
  /** Directions that lose every frame, with the time at which that began. */
  readonly #silentSince = new Map<string, number>();
  /** The reasons for refusals, by pair of nodes and incarnations. */
  readonly #refused = new Map<string, string>();
  readonly #lanes = new Map<string, Lane>();

  constructor({ clock, delayMs = () => 0 }: MemoryNetworkOptions) {
    this.#clock = clock;
    this.#delayMs = delayMs;
  }

  /**
   * Creates a transport that reaches every other started transport. `identity` is called at each handshake, because the
   * cluster id changes.
   */
  transport(identity: () => PeerIdentity): Transport {
    return new MemoryTransport(this, identity, () => this.#clock.nowMs());
  }

  /** Resets the connection between two nodes, and keeps them disconnected until `heal` is called. */
  disconnect(a: NodeId, b: NodeId): void {
    this.#disconnected.add(pair(a, b));
    this.#close(a, b, 'reset');
  }

  /**
   * Silently loses every frame in one direction. Both ends consider themselves connected until the silence limit is
   * reached.
   */
  cutOneWay(from: NodeId, to: NodeId): void {
    const sinceMs = this.#clock.nowMs();
    this.#silentSince.set(lane(from, to), sinceMs);
    this.#clock.at(sinceMs + silentAfterMs, () => {
      if (this.#silentSince.get(lane(from, to)) === sinceMs) this.#close(from, to, `silent for ${silentAfterMs} ms`);
    });
  }

  heal(a: NodeId, b: NodeId): void {
    this.#disconnected.delete(pair(a, b));
    this.#silentSince.delete(lane(a, b));
    this.#silentSince.delete(lane(b, a));
    this.#open(a, b);
  }

  isLinked(a: NodeId, b: NodeId): boolean {
    return this.#linked.has(pair(a, b));
  }

  delayMs(from: NodeId, to: NodeId): number {
    return this.#delayMs(from, to);
  }

  others(id: NodeId): MemoryTransport[] {
    return [...this.#known.values()].filter((member) => member.id !== id);
  }

  problem(a: PeerIdentity, b: PeerIdentity): string | null {
    return this.#refused.get(refusal(a, b)) ?? null;
  }

  join(member: MemoryTransport): void {
    invariant(!this.#members.has(member.id), `${member.id} is not yet on the network`);
    this.#members.set(member.id, member);
    this.#known.set(member.id, member);
    for (const other of this.others(member.id)) this.#open(member.id, other.id);
  }

  leave(member: MemoryTransport): void {
    // A transport that never joined, because another one has its name, has no connections to close.
    if (this.#members.get(member.id) !== member) return;
    for (const other of this.others(member.id)) {
      if (!this.#close(member.id, other.id, 'closed')) continue;
      this.#deliver(member.id, other.id, (receiver) => receiver.peerEnded(member.identity()));
    }
    this.#members.delete(member.id);
  }

  refuse(by: MemoryTransport, id: NodeId, reason: string): void {
    const other = this.#members.get(id);
    if (other === undefined) return;
    const refused = refusal(by.identity(), other.identity());
    this.#refused.set(refused, reason);
    this.#close(by.id, id, reason);
    by.mismatch({ address: id, reason });
    other.mismatch({ address: by.id, reason });
    // The peer tries again, as over a real network, because the problem may have been fixed.
    this.#clock.at(this.#clock.nowMs() + refusedDelayMs, () => {
      this.#refused.delete(refused);
      this.#open(by.id, id);
    });
  }

  send(from: NodeId, to: NodeId, frame: PeerFrame): boolean {
    const bytes = estimateBytes(frame);
    if (bytes > maxFrameBytes || this.#lane(from, to).queuedBytes >= queueLimitBytes) return false;
    if (!this.isLinked(from, to)) return false;
    if (this.#silentSince.has(lane(from, to))) return true;
    const sender = this.#members.get(from);
    invariant(sender !== undefined, `${from} is linked and on the network`);
    this.#deliver(from, to, (receiver) => receiver.frame(sender.identity(), frame), bytes);
    return true;
  }

  /** Delivers in the order of the calls, whatever the delays, because a connection does not reorder. */
  #deliver(from: NodeId, to: NodeId, deliver: (receiver: MemoryTransport) => void, bytes = 0): void {
    const direction = this.#lane(from, to);
    const { generation } = direction;
    const atMs = Math.max(direction.lastDeliveryMs, this.#clock.nowMs() + this.#delayMs(from, to));
    direction.lastDeliveryMs = atMs;
    direction.queuedBytes += bytes;
    this.#clock.at(atMs, () => {
      direction.queuedBytes -= bytes;
      const receiver = this.#members.get(to);
      if (direction.generation === generation && receiver !== undefined) deliver(receiver);
    });
  }

  #open(a: NodeId, b: NodeId): void {
    const [one, other] = [this.#members.get(a), this.#members.get(b)];
    if (one === undefined || other === undefined || this.isLinked(a, b) || this.#disconnected.has(pair(a, b))) return;
    // A handshake needs both directions.
    if (this.#silentSince.has(lane(a, b)) || this.#silentSince.has(lane(b, a))) return;
    const [first, second] = [one.identity(), other.identity()];
    if (this.problem(first, second) !== null) return;
    this.#linked.add(pair(a, b));
    this.#deliver(a, b, (receiver) => receiver.peerUp(first));
    this.#deliver(b, a, (receiver) => receiver.peerUp(second));
  }

  /** Returns false if the nodes were not connected. */
  #close(a: NodeId, b: NodeId, reason: string): boolean {
    if (!this.#linked.delete(pair(a, b))) return false;
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      this.#lane(from, to).generation += 1;
      this.#deliver(from, to, (receiver) => receiver.peerDown(from, reason));
    }
    return true;
  }

  #lane(from: NodeId, to: NodeId): Lane {
    const key = lane(from, to);
    const known = this.#lanes.get(key) ?? { generation: 0, queuedBytes: 0, lastDeliveryMs: 0 };
    this.#lanes.set(key, known);
    return known;
  }
}

function lane(from: NodeId, to: NodeId): string {
  return `${from}>${to}`;
}

function pair(a: NodeId, b: NodeId): string {
  return a < b ? `${a}|${b}` : `${b}|${a}`;
}

function refusal(a: PeerIdentity, b: PeerIdentity): string {
  return pair(`${a.nodeId}/${a.incarnation}`, `${b.nodeId}/${b.incarnation}`);
}

/**
 * Estimates the size of a frame on the wire for the limits of the network. Encoding the frame would slow down
 * simulations.
 */
function estimateBytes(frame: PeerFrame): number {
  return envelopeBytes + payloadBytes(frame);
}

function payloadBytes(frame: PeerFrame): number {
  switch (frame.kind) {
    case 'request':
    case 'response':
      return frame.body.byteLength;
    case 'snapshotChunk':
      return frame.data.byteLength;
    case 'raft': {
      const entries = frame.message.kind === 'appendRequest' ? frame.message.entries : [];
      return entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
    }
    case 'snapshotAck':
    case 'failure':
      return 0;
  }
}
