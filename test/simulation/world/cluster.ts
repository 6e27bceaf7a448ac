import type { LeaseOptions, RaftInput } from '../../../node/src/consensus/raft/core.ts';
import { isOfCluster } from '../../../node/src/consensus/member/peers/unknown-peers.ts';
import { carriesPromise } from '../../../node/src/consensus/raft/state/effects.ts';
import { memberIds } from '../../../node/src/consensus/raft/state/membership.ts';
import type { Message } from '../../../node/src/consensus/raft/messages.ts';
import { SafetyChecks } from '../checks/checks.ts';
import type { FaultPlan } from '../faults/faults.ts';
import { SimulatedNetwork } from './network.ts';
import type { CreateCore, NodeObserver, NodeWorld } from './node.ts';
import { SimulatedNode } from './node.ts';
import { Random } from './random.ts';
import { Scheduler } from './scheduler.ts';
import { describeStep, type Trace } from './trace.ts';

/**
 * A whole cluster in one process, determined by one seed. Writing a trace takes a quarter of the time, so it is
 * optional.
 */
export class SimulatedCluster {
  readonly scheduler = new Scheduler();
  readonly network: SimulatedNetwork;
  readonly nodes: SimulatedNode[];
  readonly checks: SafetyChecks;
  readonly plan: FaultPlan;
  maxSyncMs: number;
  syncStall: number;
  onElection: (node: SimulatedNode) => void = () => undefined;
  /** Called when a node starts to ask whether it could win. */
  onCampaign: (node: SimulatedNode) => void = () => undefined;
  /** Called when a vote or an acknowledgement leaves a node. */
  onPromise: (node: SimulatedNode, message: Message) => void = () => undefined;
  /** Called when a process has ended by itself because its node was removed. */
  onRemoved: (node: SimulatedNode) => void = () => undefined;
  steps = 0;
  readonly #endRandom: Random;
  readonly #clockRandom: Random;
  readonly #linked = new Set<string>();
  /** The incarnation with which each node last exchanged a handshake, by direction. */
  readonly #handshakes = new Map<string, string>();
  readonly #trace: Trace | null;
  #proposals = 0;
  #reads = 0;

  constructor(seed: number, plan: FaultPlan, createCore: CreateCore, trace: Trace | null) {
    this.plan = plan;
    this.#trace = trace;
    this.maxSyncMs = plan.maxSyncMs;
    this.syncStall = plan.syncStall;
    const diskRandom = new Random(seed, 'disk');
    const transferRandom = new Random(seed, 'snapshot transfers');
    this.#endRandom = new Random(seed, 'end');
    this.#clockRandom = new Random(seed, 'clocks');
    this.network = new SimulatedNetwork(plan.network, new Random(seed, 'network'), this.scheduler);
    const world: NodeWorld = {
      scheduler: this.scheduler,
      observer: this.#observer(),
      createCore,
      options: {
        listedIds: plan.namesFounders ? Array.from({ length: plan.size }, (_, at) => `n${at + 1}`) : [],
        listedSize: plan.size,
        timings: plan.timings,
        removeDeadAfterMs: plan.removeDeadAfterMs,
        limits: { ...plan.limits, maxTrailingBytes: plan.maxTrailingBytes },
        lease: leaseOf(plan),
      },
      snapshots: {
        transmit: (from, to, snapshot) => {
          const known = this.#handshakes.get(`${from}>${to}`);
          this.network.send({ from, to }, () => {
            const receiver = this.node(to);
            this.trace(`${to} receives a snapshot of ${snapshot.metadata.index} from ${from}`);
            if (receiver.incarnation === known) receiver.whenAwake(() => receiver.snapshots.receive(snapshot));
          });
        },
        transferMs: () => transferRandom.between(1, plan.maxTransferMs),
      },
      transmit: (message, fromIncarnation) => {
        const receiver = this.node(message.to);
        const known = this.#handshakes.get(`${message.from}>${message.to}`);
        const bring = (input: RaftInput) => (): void => {
          // In reality, a connection ends with the process at its other end. Here old messages still reach a restarted
          // process, which is harsher, but they reach another incarnation only after a handshake with it.
          if (receiver.incarnation === known) receiver.feed(input);
        };
        const isLong = message.kind === 'appendRequest' && message.entries.length > 0;
        const show = isLong ? bring({ kind: 'arriving', from: message.from }) : null;
        this.network.send(message, bring({ kind: 'message', message, fromIncarnation }), show);
      },
      syncMs: () => (diskRandom.chance(this.syncStall) ? 1_000 : diskRandom.between(0.05, this.maxSyncMs)),
    };
    this.nodes = Array.from({ length: plan.size + plan.spares }, (_, at) => {
      const id = `n${at + 1}`;
      const rate = 1 + (this.#clockRandom.between(-1, 1) * plan.clockDriftPpm) / 1e6;
      const self = { id, priority: plan.priorities[at] ?? 0, clockRate: rate, isSpare: at >= plan.size };
      return new SimulatedNode(self, world, new Random(seed, `node ${id}`));
    });
    this.checks = new SafetyChecks(this.nodes, plan.size, world.options.limits, world.options.timings);
  }

  node(id: string): SimulatedNode {
    return this.nodes.find((node) => node.id === id)!;
  }

  get leader(): SimulatedNode | undefined {
    const leaders = this.nodes.filter((node) => node.core?.status().role === 'leader');
    return leaders.sort((a, b) => b.core!.status().term - a.core!.status().term)[0];
  }

  /** Updates the connections. Both ends learn of a new one at once, and of a lost one at the next update. */
  refreshLinks(): void {
    for (const [at, a] of this.nodes.entries()) {
      for (const b of this.nodes.slice(at + 1)) this.#refreshLink(a, b);
    }
  }

  #refreshLink(a: SimulatedNode, b: SimulatedNode): void {
    const key = this.#linkOf(a, b);
    const isCut = this.network.isCut(a.id, b.id) || this.network.isCut(b.id, a.id);
    const wasOpen = this.#linked.has(key);
    // A removed node keeps its existing connection, over which it learns of its removal.
    const isOpen = a.isUp && b.isUp && !isCut && (wasOpen || (this.#letsIn(a, b) && this.#letsIn(b, a)));
    if (isOpen === wasOpen) return;
    // A paused process takes part in no handshake.
    if (isOpen && [a, b].some(({ pausedUntilMs }) => this.scheduler.nowMs < pausedUntilMs)) return;
    // Messages that arrived during a pause are handled first: what the process then sends is not for the peer of the
    // new handshake.
    if (isOpen) for (const end of [a, b]) end.whenAwake(() => undefined);
    if (isOpen) this.#linked.add(key);
    else this.#linked.delete(key);
    for (const [end, peer] of [
      [a, b],
      [b, a],
    ] as const) {
      const { id, incarnation, clusterId, priority } = peer;
      if (isOpen) this.#handshakes.set(`${end.id}>${id}`, incarnation);
      end.feed(isOpen ? { kind: 'peerUp', peer: { id, incarnation }, clusterId, priority } : { kind: 'peerDown', id });
    }
  }

  /**
   * Whether a node lets a peer connect: it must be in the list, added by the log, or at least belong to this cluster.
   */
  #letsIn(node: SimulatedNode, peer: SimulatedNode): boolean {
    const membership = node.core?.status().membership ?? null;
    if (!peer.isSpare || (membership !== null && memberIds(membership).includes(peer.id))) return true;
    const connected = this.nodes.filter((other) => this.#linked.has(this.#linkOf(node, other)));
    const told = connected.map(({ clusterId }) => clusterId);
    return isOfCluster(peer.clusterId, { told, logged: membership?.clusterId ?? null, joins: node.isSpare });
  }

  #linkOf(a: SimulatedNode, b: SimulatedNode): string {
    return a.id < b.id ? `${a.id}-${b.id}` : `${b.id}-${a.id}`;
  }

  /** A peer that was refused at its handshake tries again. */
  #refused(by: SimulatedNode, id: string): void {
    const other = this.node(id);
    if (this.plan.spares === 0 || !this.#linked.delete(this.#linkOf(by, other))) return;
    by.feed({ kind: 'peerDown', id });
    other.feed({ kind: 'peerDown', id: by.id });
  }

  crash(node: SimulatedNode): void {
    this.trace(`${node.id} crashes`);
    node.crash();
    for (const key of this.#linked) {
      if (!key.split('-').includes(node.id)) continue;
      this.#linked.delete(key);
      const other = this.node(key.split('-').find((id) => id !== node.id)!);
      other.feed({ kind: 'peerDown', id: node.id });
      if (this.plan.maxEndNewsMs === Infinity) continue;
      this.scheduler.in(this.#endRandom.between(0.1, this.plan.maxEndNewsMs), () => {
        if (!node.isUp) other.feed({ kind: 'peerEnded', id: node.id });
      });
    }
  }

  /** Ends the process of a node that learns of its removal, as its program would. */
  #endRemoved(node: SimulatedNode): void {
    if (!node.isUp || !node.isTold) return;
    this.crash(node);
    this.onRemoved(node);
  }

  /**
   * Breaks the connection between two living nodes, and makes one of them believe that the other has ended, until it is
   * open again.
   */
  reportFalseEnd(witness: SimulatedNode, living: SimulatedNode): void {
    if (!this.#linked.delete(this.#linkOf(witness, living))) return;
    this.trace(`${witness.id} takes ${living.id} for ended`);
    living.feed({ kind: 'peerDown', id: witness.id });
    witness.feed({ kind: 'peerDown', id: living.id });
    witness.feed({ kind: 'peerEnded', id: living.id });
  }

  /** Proposes `count` commands at `node`, and returns whether it accepted them. */
  propose(node: SimulatedNode, count = 1): boolean {
    const data = Array.from({ length: count }, () => {
      this.#proposals += 1;
      return new TextEncoder().encode(`command ${this.#proposals}`);
    });
    return node.step({ kind: 'propose', data })?.proposal?.accepted ?? false;
  }

  /** Starts a read. The checks judge the answer, whenever it comes: it must see everything that is committed now. */
  read(node: SimulatedNode, byLease = false): void {
    if (!node.isUp) return;
    this.#reads += 1;
    this.checks.readBegins(this.#reads);
    node.feed({ kind: 'read', readId: this.#reads, byLease });
  }

  trace(line: string): void {
    this.#trace?.add(this.scheduler.nowMs, line);
  }

  recentTrace(): readonly string[] {
    return this.#trace?.recent() ?? [];
  }

  #observer(): NodeObserver {
    return {
      stepped: (node, input, before, effects) => {
        this.steps += 1;
        if (this.#trace !== null) this.trace(describeStep(node, input, effects));
        this.checks.stepped(node, input, before, effects);
        if (effects.events.some(({ kind }) => kind === 'electionWon')) this.onElection(node);
        for (const event of effects.events) {
          if (event.kind === 'roleChanged' && event.role === 'preCandidate') this.onCampaign(node);
          if (event.kind === 'peerRefused') this.scheduler.in(0, () => this.#refused(node, event.id));
          if (event.kind === 'removed') this.scheduler.in(0, () => this.#endRemoved(node));
        }
      },
      sending: (node, message) => {
        this.checks.sending(node, message);
        if (carriesPromise(message)) this.onPromise(node, message);
      },
      synced: (node) => this.checks.synced(node),
    };
  }
}

function leaseOf({ leaseDriftPpm }: FaultPlan): LeaseOptions | null {
  return leaseDriftPpm === null ? null : { maxClockDriftPpm: leaseDriftPpm };
}
