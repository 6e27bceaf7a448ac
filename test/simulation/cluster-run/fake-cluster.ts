import type { CommandResult } from '../../../node/src/cluster/state/commands.ts';
import { FakeConsensus } from './fake-consensus.ts';
import { SimulatedDisk } from './simulated-disk.ts';
import type { MachineClock, World } from './world.ts';

/** The longest silence before a peer counts as down, and before a cut-off leader steps down (check-quorum). */
const silenceMs = 300;

export interface LogEntry {
  readonly term: number;
  readonly data: Uint8Array;
  readonly settle: {
    resolve(value: { index: number; result: CommandResult }): void;
    reject(error: Error): void;
  } | null;
  readonly proposer: FakeConsensus | null;
}

/**
 * A replicated log without Raft: one ordered list, with delays and changing leaders. It keeps the promises of the real
 * consensus and nothing more: entries are ordered and applied once per start, proposals of a deposed leader have an
 * unknown outcome, a new leader knows everything committed, and an old one believes for a while that it still leads.
 */
export class FakeCluster {
  readonly world: World;
  readonly nodes = new Map<string, FakeConsensus>();
  readonly log: LogEntry[] = [];
  readonly listed: string[];
  committed = 0;
  /** The longest time from a proposal to its commit. */
  maxCommitMs = 15;
  /** What distance adds to the way of each request, answer and committed entry. */
  distanceMs = 0;
  /** The newest format that a node announces, if it is an older one. */
  readonly formats = new Map<string, number>();
  /** What each election takes longer, as with wan timings. */
  electionDelayMs = 0;
  /** Delete the entry of a node that is down to give it an empty log and history. */
  readonly disks = new Map<string, SimulatedDisk>();
  /** The region of a node, if it is not the default. */
  readonly regions = new Map<string, string>();
  term = 1;
  leader: FakeConsensus | null = null;
  readonly #cutOff = new Set<string>();
  readonly #size: number;
  #isElecting = false;
  /** The length of the log when the leader was cut off. Whatever it appends after that is only on its own disk. */
  #sharedLength: number | null = null;

  constructor(world: World, size: number) {
    this.world = world;
    this.#size = size;
    this.listed = Array.from({ length: size }, (_, index) => `n${index}`);
  }

  diskOf(id: string): SimulatedDisk {
    if (!this.disks.has(id)) this.disks.set(id, new SimulatedDisk());
    return this.disks.get(id)!;
  }

  /** Starts a process with a new session, the state of its snapshot if it has one, and the log to replay. */
  boot(id: string, session: string, clock: MachineClock): FakeConsensus {
    const node = new FakeConsensus(this, id, session, clock);
    const { leader, term } = this;
    // A leader that gets its majority back commits what it has appended meanwhile.
    if (leader?.isAlive && !this.hasQuorum(leader)) this.world.after(200, () => this.#commit(leader, term));
    this.nodes.set(id, node);
    for (const other of this.nodes.values()) if (other !== node) this.#meet(node, other);
    if (node.disk.snapshot === null) node.catchUp();
    this.elect();
    return node;
  }

  /** Simulates SIGKILL: nothing in progress arrives, and the peers see their connections reset. */
  kill(id: string): void {
    const node = this.nodes.get(id)!;
    node.isAlive = false;
    this.nodes.delete(id);
    this.#loses(node, () => this.world.random.between(1, 50));
  }

  /** Drops all packets in both directions, without telling anyone. */
  cutOff(id: string): void {
    this.#cutOff.add(id);
    const node = this.nodes.get(id)!;
    if (this.leader === node) this.#sharedLength = this.log.length;
    this.#loses(node, () => this.world.random.between(silenceMs / 2, silenceMs));
    for (const other of this.nodes.values()) {
      if (other !== node) this.world.after(this.world.random.between(silenceMs / 2, silenceMs), () => node.lost(other));
    }
    if (!node.status().leading) return;
    this.world.after(this.world.random.between(silenceMs / 2, silenceMs), () => {
      if (!this.#cutOff.has(id)) return;
      if (this.leader === node) this.leader = null;
      node.loseLeadership('no quorum');
    });
  }

  heal(id: string): void {
    this.#cutOff.delete(id);
    const node = this.nodes.get(id);
    if (node === undefined) return;
    if (this.leader === node) this.#sharedLength = null;
    if (node.status().leading && this.leader !== node) node.loseLeadership('a later term');
    for (const other of this.nodes.values()) if (other !== node) this.#meet(node, other);
    this.world.after(this.world.random.between(10, 100), () => node.catchUp());
    // A leader that was not replaced meanwhile sends its followers what they missed.
    this.world.after(this.world.random.between(10, 50), () => this.#commit(node, this.term));
    this.elect();
  }

  reachable(a: FakeConsensus, b: FakeConsensus): boolean {
    return a === b || (a.isAlive && b.isAlive && !this.#cutOff.has(a.id) && !this.#cutOff.has(b.id));
  }

  hasQuorum(of: FakeConsensus): boolean {
    return 2 * [...this.nodes.values()].filter((node) => this.reachable(of, node)).length > this.#size;
  }

  /** Appends at once, which determines the order. The commit follows a round trip later, if there is a majority. */
  propose(entry: LogEntry, by: FakeConsensus): void {
    if (this.leader !== by || !by.status().leading || entry.term !== this.term) return;
    const upTo = this.log.push(entry);
    this.world.after(this.world.random.between(1, this.maxCommitMs), () => this.#commit(by, entry.term, upTo));
  }

  #commit(by: FakeConsensus, term: number, upTo = this.log.length): void {
    if (this.leader !== by || this.term !== term || !this.hasQuorum(by) || !by.isAlive) return;
    this.committed = Math.max(this.committed, upTo);
    by.catchUp();
    for (const node of this.nodes.values()) {
      if (node === by) continue;
      const delayMs = this.world.random.between(1, this.world.random.chance(0.02) ? 400 : 20);
      this.world.after(this.distanceMs + delayMs, () => node.catchUp());
    }
  }

  /** Makes a healthy leader step down, as after a pause that was too long for its followers. */
  depose(): void {
    const old = this.leader;
    if (old === null) return;
    this.leader = null;
    old.loseLeadership('deposed');
    this.elect();
  }

  /** Makes the leader step down and win the next term. */
  reelect(): void {
    const leader = this.leader!;
    leader.loseLeadership('deposed');
    this.#crown(leader);
  }

  elect(): void {
    const isLed = (): boolean => this.leader !== null && this.leader.isAlive && this.hasQuorum(this.leader);
    if (this.#isElecting || isLed()) return;
    this.#isElecting = true;
    this.world.after(this.electionDelayMs + this.world.random.between(60, 600), () => {
      this.#isElecting = false;
      if (isLed()) return;
      const able = [...this.nodes.values()].filter((node) => !this.#cutOff.has(node.id) && this.hasQuorum(node));
      if (able.length === 0) return;
      this.#crown(this.world.random.pick(able));
    });
  }

  /** Uncommitted entries survive as far as the new leader's log reaches. */
  #crown(next: FakeConsensus): void {
    const reach = this.#sharedLength ?? this.log.length;
    const kept = Math.floor(this.world.random.between(this.committed, reach + 1));
    this.#sharedLength = null;
    this.log.splice(kept);
    this.term++;
    const old = this.leader;
    this.leader = next;
    if (old !== null && old !== next && old.isAlive && !this.#cutOff.has(old.id)) old.loseLeadership('a later term');
    // The entry of the leader's own term, which commits all earlier ones.
    this.log.push({ term: this.term, data: new Uint8Array(), settle: null, proposer: null });
    const { term } = this;
    for (const node of this.nodes.values()) {
      if (node !== next) this.world.after(this.world.random.between(1, 30), () => node.hearLeader(next, term));
    }
    next.hearLeader(next, term);
    this.world.after(this.world.random.between(2, 30), () => {
      this.#commit(next, term);
      next.lead(term);
    });
  }

  #meet(a: FakeConsensus, b: FakeConsensus): void {
    this.world.after(this.world.random.between(5, 200), () => {
      if (!this.reachable(a, b) || this.nodes.get(a.id) !== a || this.nodes.get(b.id) !== b) return;
      a.met(b);
      b.met(a);
      if (this.leader !== null) for (const node of [a, b]) node.hearLeader(this.leader, this.term);
    });
  }

  #loses(node: FakeConsensus, noticeMs: () => number): void {
    for (const other of this.nodes.values()) {
      if (other !== node) this.world.after(noticeMs(), () => other.lost(node));
    }
    if (this.leader === node) this.elect();
  }
}
