import { ClaimedClusterId } from '../../../node/src/consensus/member/membership/claimed-cluster-id.ts';
import type { Effects, RaftCore, RaftInput, RaftOptions, RaftStatus } from '../../../node/src/consensus/raft/core.ts';
import type { Message } from '../../../node/src/consensus/raft/messages.ts';
import { includesMember } from '../../../node/src/consensus/raft/state/membership.ts';
import type { Entry, Incarnation, NodeId } from '../../../node/src/consensus/raft/types.ts';
import { DurableState, SimulatedDisk } from './disk.ts';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimulatedSnapshot, SnapshotWorld } from './snapshots.ts';
import { SimulatedSnapshots } from './snapshots.ts';

export type CreateCore = (options: RaftOptions) => RaftCore;

export interface NodeObserver {
  /** Called after each step, before its effects leave the node. */
  stepped(node: SimulatedNode, input: RaftInput, before: RaftStatus, effects: Effects): void;
  sending(node: SimulatedNode, message: Message): void;
  /** Called when the written data is on the node's disk. */
  synced(node: SimulatedNode): void;
}

export interface NodeWorld {
  readonly scheduler: Scheduler;
  readonly observer: NodeObserver;
  readonly createCore: CreateCore;
  readonly options: Pick<
    RaftOptions,
    'listedSize' | 'listedIds' | 'timings' | 'limits' | 'removeDeadAfterMs' | 'lease'
  >;
  readonly snapshots: Pick<SnapshotWorld, 'transmit' | 'transferMs'>;
  transmit(message: Message, fromIncarnation: Incarnation): void;
  syncMs(): number;
}

export interface SimulatedSelf {
  readonly id: NodeId;
  readonly priority: number;
  readonly clockRate: number;
  readonly isSpare?: boolean;
}

/** Hosts one core on a simulated disk, and carries out its effects as consensus/member does with real ones. */
export class SimulatedNode {
  readonly id: NodeId;
  /** The node is in no list, so it knows that there is a cluster to join. */
  readonly isSpare: boolean;
  readonly priority: number;
  /** Seconds on its clock per second of simulated time. */
  readonly #clockRate: number;
  #clockAheadMs = 0;
  incarnation: Incarnation;
  disk = new SimulatedDisk();
  core: RaftCore | null = null;
  /** The content of the state machine: from a snapshot, and applied after it. */
  committed: Entry[] = [];
  /** The index up to which the core has handed out committed entries, or reported that a snapshot covers them. */
  handedOut = 0;
  /** The log in memory, reconstructed from the effects alone. */
  mirror = new DurableState();
  pausedUntilMs = 0;
  /** It has learned of its removal in this life. */
  isTold = false;
  /** It started with an empty disk, and no membership that it has seen since names it. */
  isNewcomer = false;
  readonly snapshots: SimulatedSnapshots;
  /** The content of disks that were wiped. Their old acknowledgements may still be on their way. */
  readonly wipedDisks: { readonly incarnation: Incarnation; readonly state: DurableState }[] = [];
  readonly #world: NodeWorld;
  readonly #random: Random;
  #claimed: ClaimedClusterId | null = null;
  #life = 0;
  #disks = 1;
  #held: { readonly ticket: number; readonly messages: readonly Message[] }[] = [];
  #lastTicket = 0;
  #tickPlannedMs = Infinity;
  /** What happened while the process was paused. */
  readonly #missed: (() => void)[] = [];

  constructor({ id, priority, clockRate, isSpare = false }: SimulatedSelf, world: NodeWorld, random: Random) {
    this.id = id;
    this.isSpare = isSpare;
    this.priority = priority;
    this.#clockRate = clockRate;
    this.incarnation = `${id}#0`;
    this.#world = world;
    this.#random = random;
    this.snapshots = new SimulatedSnapshots(this, {
      ...world.snapshots,
      at: (inMs, run) => this.#inThisLife(inMs, run),
    });
  }

  get isUp(): boolean {
    return this.core !== null;
  }

  /** Whether nothing is waiting for the disk. */
  get isSynced(): boolean {
    return this.disk.durableTicket >= this.#lastTicket;
  }

  /** The time on its own clock. */
  get clockMs(): number {
    return this.#world.scheduler.nowMs * this.#clockRate + this.#clockAheadMs;
  }

  /** The cluster id that it reports in handshakes (ADR 40). */
  get clusterId(): string | null {
    return this.#claimed?.value ?? null;
  }

  start(): void {
    this.#life += 1;
    this.isTold = false;
    this.#held = [];
    this.#lastTicket = 0;
    this.#tickPlannedMs = Infinity;
    const { hardState, snapshot, base, entries } = this.disk.durable;
    this.isNewcomer = snapshot === null && entries.length === 0;
    this.committed = [...(snapshot?.entries ?? [])];
    this.handedOut = this.committed.length;
    this.mirror = new DurableState();
    Object.assign(this.mirror, { hardState, snapshot, base, entries: [...entries] });
    this.core = this.#world.createCore({
      ...this.#world.options,
      self: { id: this.id, incarnation: this.incarnation },
      priority: this.priority,
      proposedClusterId: `cluster-of-${this.id}-${this.#life}`,
      random: this.#random.next,
      snapshot: snapshot?.metadata ?? null,
      hardState: { ...hardState, foundedElsewhere: hardState.foundedElsewhere || this.isSpare },
      base,
      entries: [...entries],
    });
    this.#claimed = new ClaimedClusterId(this.core, { snapshot: snapshot?.metadata ?? null, entries });
    this.step({ kind: 'tick' });
  }

  /** Moves its clock ahead at once, as on a virtual machine that was migrated. It never goes back. */
  jumpClock(byMs: number): void {
    this.#clockAheadMs += byMs;
    if (this.core !== null) this.#planTick();
  }

  crash(): void {
    this.core = null;
    this.#life += 1;
    this.disk.crash(this.#random);
    this.#world.observer.synced(this);
  }

  wipe(): void {
    this.wipedDisks.push({ incarnation: this.incarnation, state: this.disk.durable });
    this.replaceDisk();
  }

  /**
   * Gives an empty disk to a member that no log binds yet. The old disk's content has never counted, and does not from
   * here on.
   */
  replaceDisk(): void {
    this.disk = new SimulatedDisk();
    this.incarnation = `${this.id}#${this.#disks}`;
    this.#disks += 1;
  }

  /** Handles an event now or, if the process is paused, when it wakes up, but never in a later life. */
  feed(input: RaftInput): void {
    this.whenAwake(() => this.step(input));
  }

  /** Runs something now, or when the process wakes up, but never in a later life. */
  whenAwake(run: () => void): void {
    const life = this.#life;
    const { scheduler } = this.#world;
    if (scheduler.nowMs >= this.pausedUntilMs) {
      this.#wakeUp();
      return run();
    }
    this.#missed.push(() => {
      if (this.#life === life) run();
    });
    this.#planWakeUp();
  }

  #planWakeUp(): void {
    const { scheduler } = this.#world;
    scheduler.at(this.pausedUntilMs, () => {
      if (scheduler.nowMs >= this.pausedUntilMs) this.#wakeUp();
      else this.#planWakeUp();
    });
  }

  /** Keeps the order of arrival, even if the pause was cut short. */
  #wakeUp(): void {
    for (const run of this.#missed.splice(0)) run();
  }

  step(input: RaftInput): Effects | null {
    if (this.core === null) return null;
    const { observer } = this.#world;
    const before = this.core.status();
    if (this.isNewcomer && before.membership !== null) this.isNewcomer = !includesMember(before.membership, this);
    const effects = this.core.step(input, this.clockMs);
    if (effects.persist !== null) this.mirror.apply(effects.persist);
    observer.stepped(this, input, before, effects);
    this.#carryOut(effects);
    this.#planTick();
    return effects;
  }

  #carryOut(effects: Effects): void {
    if (effects.persist !== null) {
      this.disk.write(effects.persist);
      this.#lastTicket = effects.persist.ticket;
      this.#sync();
    }
    for (const message of effects.sendNow) this.#transmit(message);
    if (effects.sendAfterPersist.length > 0) {
      this.#held.push({ ticket: this.#lastTicket, messages: effects.sendAfterPersist });
      this.#release();
    }
    this.isTold ||= effects.events.some(({ kind }) => kind === 'removed');
    // Entries covered by an installed snapshot are not applied again (scenario S7).
    this.committed.push(...effects.committed.filter(({ index }) => index > this.committed.length));
    this.#claimed?.onCommitted(effects.committed);
    this.snapshots.send(this.id, effects.sendSnapshots);
    this.handedOut = effects.committed.at(-1)?.index ?? this.handedOut;
    const installed = effects.events.find((event) => event.kind === 'snapshotInstalled');
    if (installed === undefined || installed.isStale) return;
    this.handedOut = Math.max(this.handedOut, installed.index);
    this.#claimed?.onInstalled();
  }

  holdSnapshot(snapshot: SimulatedSnapshot): void {
    const { index } = snapshot.metadata;
    if (index > this.committed.length) this.committed = [...snapshot.entries];
    if (index > (this.mirror.snapshot?.metadata.index ?? 0)) this.mirror.snapshot = snapshot;
  }

  afterSync(run: () => void): void {
    this.#inThisLife(this.#world.syncMs(), run);
  }

  #inThisLife(inMs: number, run: () => void): void {
    const life = this.#life;
    this.#world.scheduler.in(inMs, () => {
      if (this.#life === life) this.whenAwake(run);
    });
  }

  #sync(): void {
    if (this.disk.beginSync() !== null) this.afterSync(() => this.#synced());
  }

  #synced(): void {
    const ticket = this.disk.endSync();
    this.#world.observer.synced(this);
    this.#release();
    this.#sync();
    this.step({ kind: 'persisted', ticket });
  }

  #release(): void {
    while (this.#held.length > 0 && this.#held[0]!.ticket <= this.disk.durableTicket) {
      for (const message of this.#held.shift()!.messages) this.#transmit(message);
    }
  }

  #transmit(message: Message): void {
    this.#world.observer.sending(this, message);
    this.#world.transmit(message, this.incarnation);
  }

  #planTick(): void {
    // Rounded up; otherwise the core would be asked slightly too early, again and again.
    const dueMs = (this.core!.deadlineMs() - this.#clockAheadMs) / this.#clockRate;
    const deadlineMs = this.#clockRate === 1 && this.#clockAheadMs === 0 ? dueMs : dueMs + 1e-6;
    if (deadlineMs === this.#tickPlannedMs || deadlineMs === Infinity) return;
    this.#tickPlannedMs = deadlineMs;
    const life = this.#life;
    this.#world.scheduler.at(deadlineMs, () => {
      if (this.#life === life && this.#tickPlannedMs === deadlineMs) {
        this.#tickPlannedMs = Infinity;
        this.feed({ kind: 'tick' });
      }
    });
  }
}
