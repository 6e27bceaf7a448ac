import { silentLog } from '../../../../node/src/lib/log.ts';
import type { Consensus, ObservedEvent, StateMachine } from '../../../../node/src/consensus/member/consensus.ts';
import { openConsensus } from '../../../../node/src/consensus/member/open-consensus.ts';
import type { ConsensusOptions } from '../../../../node/src/consensus/member/options.ts';
import type { SnapshotPolicy } from '../../../../node/src/consensus/member/snapshots/policy.ts';
import { defaultRaftLimits } from '../../../../node/src/consensus/member/options.ts';
import { timingProfiles } from '../../../../node/src/consensus/raft/types.ts';
import { MemoryDisk, MemoryLogStore } from '../../../support/memory-stores/memory-log-store.ts';
import { MemorySnapshotStore } from '../../../support/memory-stores/memory-snapshot-store.ts';
import type { MemorySnapshotFiles } from '../../../support/memory-stores/memory-snapshot-store.ts';
import { MemoryNetwork } from '../../../support/memory-network/memory-network.ts';
import type { PeerFrame, Transport } from '../../../../node/src/consensus/transport/transport.ts';
import { ManualTime } from './manual-time.ts';
import { Recorder } from './test-doubles.ts';

export interface MemoryMember {
  readonly id: string;
  readonly consensus: Consensus<string>;
  readonly machine: Recorder;
  readonly events: ObservedEvent[];
}

type MemberOverrides = Partial<ConsensusOptions<string>> & {
  /** Wraps the recorder of each member. */
  readonly around?: (machine: Recorder, id: string) => StateMachine<string>;
  /** If set, members take and keep snapshots. */
  readonly policy?: SnapshotPolicy;
};

/**
 * Runs all members of a cluster in one process, with real cores on virtual time, and with disks and a network that the
 * test controls.
 */
export class MemoryCluster {
  readonly time = new ManualTime();
  readonly network = new MemoryNetwork({ clock: this.time.clock, delayMs: () => 1 });
  readonly members = new Map<string, MemoryMember>();
  /** What an fsync of this member's disk waits for or fails with; without an entry it succeeds at once. */
  readonly syncs = new Map<string, () => Promise<void>>();
  /** The same for the file of a snapshot; `syncs` applies if there is no entry. */
  readonly snapshotSyncs = new Map<string, () => Promise<void>>();
  /** Delays each turn that this member asks for, as if it were busy. */
  readonly busyMs = new Map<string, number>();
  /** If set, members take and keep snapshots, and keep no log before the latest one. */
  policy: SnapshotPolicy | null;
  /** Called for each frame that a member sends; false loses the frame. */
  onSend: (from: string, to: string, frame: PeerFrame) => boolean = () => true;
  readonly snapshotFiles = new Map<string, MemorySnapshotFiles>();
  readonly disks = new Map<string, MemoryDisk>();
  readonly #ids: readonly string[];
  #session = 0;
  #seed = 1;

  readonly #options: MemberOverrides;

  private constructor(options: MemberOverrides, ids: readonly string[]) {
    this.#options = options;
    this.#ids = ids;
    this.policy = options.policy ?? null;
  }

  static open(...ids: string[]): Promise<MemoryCluster> {
    return MemoryCluster.openWith({}, ...ids);
  }

  static async openWith(options: MemberOverrides, ...ids: string[]): Promise<MemoryCluster> {
    const cluster = new MemoryCluster(options, ids);
    for (const id of ids) await cluster.start(id);
    return cluster;
  }

  async start(id: string, machine = new Recorder()): Promise<MemoryMember> {
    const disk = this.disks.get(id) ?? new MemoryDisk();
    this.disks.set(id, disk);
    const consensus = await openConsensus<string>({
      self: {
        nodeId: id,
        incarnation: `disk-of-${id}`,
        session: `s${++this.#session}`,
        region: 'r',
        apiAddress: '',
        electionPriority: 0,
        isLearner: false,
      },
      listedSize: this.#ids.length,
      store: new MemoryLogStore({ disk, sync: () => this.syncs.get(id)?.() ?? Promise.resolve() }),
      transport: (self) => this.#tapped(id, this.network.transport(self)),
      ...this.#snapshotsOf(id),
      stateMachine: machine,
      timings: timingProfiles.lan,
      log: silentLog,
      limits: { ...defaultRaftLimits, maxTrailingBytes: 0 },
      clock: this.time.clock,
      defer: (callback) => this.#defer(id, callback),
      random: () => this.#random(),
      proposedClusterId: `founded-by-${id}`,
      ...this.#options,
      ...(this.#options.around === undefined ? {} : { stateMachine: this.#options.around(machine, id) }),
    });
    const events: ObservedEvent[] = [];
    consensus.subscribe((event) => events.push(event));
    const member = { id, consensus, machine, events };
    this.members.set(id, member);
    return member;
  }

  async stop(member: MemoryMember): Promise<void> {
    this.members.delete(member.id);
    await member.consensus.close();
  }

  isolate(id: string): void {
    for (const other of this.#ids) if (other !== id) this.network.disconnect(id, other);
  }

  rejoin(id: string): void {
    for (const other of this.#ids) if (other !== id) this.network.heal(id, other);
  }

  /** Makes the disks of these members hang until the returned function is called. */
  hang(...members: readonly MemoryMember[]): () => void {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    for (const { id } of members) this.syncs.set(id, () => promise);
    return () => resolve(undefined);
  }

  others(member: MemoryMember): MemoryMember[] {
    return [...this.members.values()].filter((other) => other !== member);
  }

  leader(among: readonly MemoryMember[] = [...this.members.values()]): Promise<MemoryMember> {
    return this.time.until('a leader', () => among.find(({ consensus }) => consensus.status().leading));
  }

  /** Advances virtual time until the promise settles, and resolves with its value or error. */
  async outcome(promise: Promise<unknown>): Promise<unknown> {
    let outcome: { readonly value: unknown } | null = null;
    promise.then(
      (value) => (outcome = { value }),
      (error: unknown) => (outcome = { value: error }),
    );
    return (await this.time.until('an outcome', () => outcome)).value;
  }

  propose(member: MemoryMember, text: string): Promise<unknown> {
    return this.outcome(member.consensus.propose(Buffer.from(text)));
  }

  async allApplied(texts: readonly string[]): Promise<void> {
    const wanted = texts.join();
    await this.time.until(`all to apply ${wanted}`, () =>
      [...this.members.values()].every(({ machine }) => machine.applied.join() === wanted),
    );
  }

  #defer(id: string, callback: () => void): void {
    const laterMs = this.busyMs.get(id);
    if (laterMs === undefined) this.time.defer(callback);
    else this.time.clock.at(this.time.nowMs + laterMs, callback);
  }

  #snapshotsOf(id: string): Pick<ConsensusOptions<string>, 'snapshots'> {
    if (this.policy === null) return {};
    const files = this.snapshotFiles.get(id) ?? [];
    this.snapshotFiles.set(id, files);
    return {
      snapshots: {
        store: new MemorySnapshotStore(
          files,
          () => (this.snapshotSyncs.get(id) ?? this.syncs.get(id))?.() ?? Promise.resolve(),
        ),
        policy: this.policy,
      },
    };
  }

  #tapped(id: string, transport: Transport): Transport {
    const send = transport.send.bind(transport);
    transport.send = (to, frame) => (this.onSend(id, to, frame) ? send(to, frame) : true);
    return transport;
  }

  // A linear congruential generator (Numerical Recipes), so that election timeouts differ but each run is the same.
  #random(): number {
    this.#seed = (Math.imul(this.#seed, 1_664_525) + 1_013_904_223) >>> 0;
    return this.#seed / 2 ** 32;
  }
}

export interface Trio extends Readonly<Record<'leader' | 'follower' | 'other', MemoryMember>> {
  readonly cluster: MemoryCluster;
}

/** Opens the members a, b and c, and waits until one of them leads. */
export async function openTrio(options: MemberOverrides = {}): Promise<Trio> {
  const cluster = await MemoryCluster.openWith(options, 'a', 'b', 'c');
  const leader = await cluster.leader();
  const [follower, other] = cluster.others(leader) as [MemoryMember, MemoryMember];
  return { cluster, leader, follower, other };
}
