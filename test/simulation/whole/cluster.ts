import { TuttiError } from '../../../node/src/lib/errors.ts';
import { createRaft } from '../../../node/src/consensus/raft/raft.ts';
import { MemoryNetwork } from '../../support/memory-network/memory-network.ts';
import type { StoredSnapshot } from '../../../node/src/consensus/storage/snapshot-store.ts';
import type { SimulatedDisk } from '../../unit/consensus/storage/disk/simulated-disk.ts';
import { World } from '../cluster-run/world.ts';
import type { CreateCore } from '../world/node.ts';
import { CoreChecks } from './core-checks.ts';
import { DiskChecks } from './disk-checks.ts';
import { drawWholeFaults, noFrameFaults } from './faults.ts';
import type { WholeFaults } from './faults.ts';
import { createSessions } from './machine.ts';
import type { CreateSessions } from './machine.ts';
import { MemberDisks } from './member-disks.ts';
import { MemberProcess } from './process.ts';

/** What a client was told about one command. */
export interface Outcome {
  readonly command: string;
  readonly kind: 'acknowledged' | 'refused' | 'unknown';
}

/** Refusals mean that the command never takes effect. After any other error it may or may not. */
const refusals: readonly string[] = ['NOT_LEADER', 'BUSY', 'SHUTTING_DOWN'];

/**
 * Errors of the simulated disk itself. Any other error that a member reports as a failed disk is a bug in that member.
 */
const diskFaults: readonly unknown[] = ['EIO', 'ENOSPC'];

const replacedWithinMs = 100;

/** Members as in production, except for the clock, the network and the disk below them. */
export class WholeCluster {
  readonly world: World;
  readonly network: MemoryNetwork;
  readonly ids: readonly string[];
  readonly processes = new Map<string, MemberProcess>();
  readonly outcomes: Outcome[] = [];
  readonly pending = new Pending();
  /** Frames that are sent twice. No transport does this, but a member may then do what it has refused before. */
  readonly repeatedRequests: Buffer[] = [];
  readonly cores: CoreChecks;
  readonly faults: WholeFaults;
  /** Failures of any kind. */
  readonly failures: string[] = [];
  /** Connections deliver all frames in order, and disks answer in time. */
  isHealed = false;
  readonly counts = {
    deaths: 0,
    powerCuts: 0,
    diskErrors: 0,
    roomAgain: 0,
    faultyFrames: 0,
    clockJumps: 0,
    reads: 0,
    sessions: 0,
    copies: 0,
    expired: 0,
    promises: 0,
    commits: 0,
    segments: 0,
    installs: 0,
    equalSnapshots: 0,
    changes: 0,
    transfers: 0,
    snapshots: 0,
    replacedDisks: 0,
  };
  /** For the one command in progress, what had been acknowledged when it began. */
  readonly #acknowledged: string[] = [];
  readonly #disks: ReadonlyMap<string, MemberDisks>;
  readonly #diskChecks: DiskChecks;
  /** By the last entry that each covers. */
  readonly #snapshots = new Map<number, { readonly id: string; readonly checksum: number }>();
  readonly #createSessions: CreateSessions;
  #sessions = 0;
  #commands = 0;

  constructor(seed: number, size: number, sessions = createSessions, createCore: CreateCore = createRaft) {
    this.#createSessions = sessions;
    const create: CreateCore = (options) => {
      this.#diskChecks.found(options);
      return createCore(options);
    };
    this.cores = new CoreChecks(create, (entry, membership) => this.#diskChecks.committed(entry, membership));
    this.world = new World(seed);
    this.faults = drawWholeFaults(seed);
    const { random } = this.world;
    const clock = {
      nowMs: () => this.world.nowMs,
      at: (atMs: number, run: () => void) => this.world.after(atMs - this.world.nowMs, run),
    };
    this.network = new MemoryNetwork({ clock, delayMs: () => random.between(0.1, this.faults.maxDelayMs) });
    this.ids = Array.from({ length: size }, (_, at) => `n${at}`);
    const disks = this.ids.map((id) => new MemberDisks(id, (disk) => this.#prepare(disk)));
    this.#disks = new Map(disks.map((each) => [each.id, each]));
    this.#diskChecks = new DiskChecks(disks, this.cores.leaders, this);
  }

  get alive(): MemberProcess[] {
    return [...this.processes.values()].filter((each) => each.isAlive && each.consensus !== null);
  }

  disk(id: string): SimulatedDisk {
    return this.#disks.get(id)!.disk.simulated;
  }

  async boot(id: string): Promise<void> {
    if (this.processes.get(id)?.isAlive === true) return;
    const { world, network } = this;
    const disks = this.#disks.get(id)!;
    const { incarnation, joins } = disks;
    const process: MemberProcess = new MemberProcess({
      world,
      network,
      id,
      listedSize: this.ids.length,
      session: `s${++this.#sessions}`,
      disk: disks.disk.simulated,
      incarnation,
      joins,
      limits: this.faults.limits,
      leaseDriftPpm: this.faults.leaseDriftPpm,
      frameFaults: () => (this.isHealed ? noFrameFaults : this.faults.frames),
      onFrameFault: () => (this.counts.faultyFrames += 1),
      onRepeated: (frame) => frame.kind === 'request' && this.repeatedRequests.push(Buffer.from(frame.body)),
      onSend: (frame) => frame.kind === 'raft' && this.#diskChecks.sending(disks, frame.message),
      onSnapshot: (stored) => this.#checkSnapshot(id, stored),
      createSessions: this.#createSessions,
      cores: this.cores,
      onFatal: (error) => this.#fatal(process, error),
      onInstalled: () => (this.counts.installs += 1),
      onCopy: () => (this.counts.copies += 1),
      onWarning: (message) => (this.counts.roomAgain += message === 'the disk has free space again' ? 1 : 0),
    });
    this.processes.set(id, process);
    try {
      await process.boot();
    } catch (error) {
      this.#fatal(process, error);
    }
  }

  /** Simulates SIGKILL: written data stays, synced or not. */
  kill(id: string): void {
    this.#end(id, (disk) => disk.afterKill());
  }

  /** Unsynced data is lost, or survives sector by sector in any order. */
  cutPower(id: string): void {
    this.counts.powerCuts += 1;
    const { random } = this.world;
    this.#end(id, (disk) => disk.afterPowerCut(() => random.next()));
  }

  jumpClock(id: string, byMs: number): void {
    const process = this.processes.get(id);
    if (process?.isAlive !== true || process.clock === null) return;
    this.counts.clockJumps += 1;
    process.clock.jump(byMs);
  }

  /** Replaces the disk of a removed member, which starts with an empty one after a while and waits to be added. */
  replaceDisk(id: string): void {
    this.kill(id);
    this.counts.replacedDisks += 1;
    this.#disks.get(id)!.replace();
    this.world.after(replacedWithinMs, () => void this.boot(id));
  }

  /** Proposes one command to any member, and records the answer. */
  propose(): void {
    const { consensus, parts } = this.world.random.pick(this.alive);
    const command = `${parts.id}-${++this.#commands}-${'x'.repeat(this.world.random.between(1, 400))}`;
    const process = this.processes.get(parts.id)!;
    const isHeard = (): boolean => process.isAlive;
    this.pending.watch('a proposal', consensus, consensus!.propose(Buffer.from(command))).then(
      () => {
        if (isHeard()) this.acknowledge(command);
        else this.told(command, 'unknown');
      },
      (error: unknown) => {
        const { code } = TuttiError.from(error);
        this.told(command, isHeard() && refusals.includes(code) ? 'refused' : 'unknown');
      },
    );
  }

  /**
   * Checks that a read sees everything that any member acknowledged before it began. A third of the reads use a lease,
   * if there are any.
   */
  read(): void {
    const { random } = this.world;
    const process = random.pick(this.alive);
    const byLease = this.faults.leaseDriftPpm !== null && random.chance(1 / 3);
    const before = this.#acknowledged.length;
    const consistency = byLease ? 'lease' : 'linearizable';
    const asked = process.consensus!.read(() => new Set(process.machine.applied), { consistency });
    this.pending.watch('a read', process.consensus, asked).then(
      (seen) => {
        if (!process.isAlive) return;
        this.counts.reads += 1;
        const missing = this.#acknowledged.slice(0, before).find((command) => !seen.has(command));
        if (missing !== undefined) this.failures.push(`a read on ${process.parts.id} misses ${missing.slice(0, 12)}`);
      },
      (error: unknown) => {
        if (!(error instanceof TuttiError)) this.failures.push(`a read failed with ${String(error)}`);
      },
    );
  }

  get acknowledged(): readonly string[] {
    return this.#acknowledged;
  }

  acknowledge(command: string): void {
    this.#acknowledged.push(command);
    this.told(command, 'acknowledged');
  }

  told(command: string, kind: Outcome['kind']): void {
    this.outcomes.push({ command, kind });
  }

  /** Ends a member that cannot continue, as its program would. Only a failed disk or its removal are valid reasons. */
  #fatal(process: MemberProcess, thrown: unknown): void {
    if (!process.isAlive) return;
    const error = TuttiError.from(thrown);
    const { id, disk } = process.parts;
    if (!disk.hasPower) return this.cutPower(id);
    const { code } = (error.cause ?? {}) as NodeJS.ErrnoException;
    if (error.code === 'DISK_FAILED' && diskFaults.includes(code)) this.counts.diskErrors += 1;
    else if (error.code !== 'REMOVED') this.failures.push(`${id}: ${error.code}: ${error.message}`);
    this.kill(id);
  }

  /** Checks that all snapshots for one position in the log are the same file, byte for byte. */
  #checkSnapshot(id: string, { metadata: { index }, checksum }: StoredSnapshot): void {
    const known = this.#snapshots.get(index) ?? { id, checksum };
    this.#snapshots.set(index, known);
    if (known.checksum !== checksum)
      this.failures.push(`the snapshots of entry ${index} on ${known.id} and ${id} differ`);
    else if (known.id !== id) this.counts.equalSnapshots += 1;
  }

  #end(id: string, next: (disk: SimulatedDisk) => SimulatedDisk): void {
    const process = this.processes.get(id);
    if (process?.isAlive !== true) return;
    this.counts.deaths += 1;
    process.die();
    this.counts.segments = Math.max(this.counts.segments, this.disk(id).names().length);
    this.#disks.get(id)!.end(next);
    this.#diskChecks.check();
  }

  /** Makes syncs take time, some of them longer than an election. */
  #prepare(disk: SimulatedDisk): void {
    const { world } = this;
    disk.syncGate = () =>
      new Promise((resolve) => {
        const tookMs =
          !this.isHealed && world.random.chance(this.faults.syncStall)
            ? world.random.between(100, 700)
            : world.random.between(0.05, this.faults.maxSyncMs);
        world.after(tookMs, resolve);
      });
    disk.onSynced = () => this.#diskChecks.check();
  }
}

type Consensus = MemberProcess['consensus'];

/** Calls that members have not answered yet. Each must end somehow, as a caller that waits forever learns nothing. */
class Pending {
  readonly #calls = new Set<{ readonly what: string; readonly consensus: Consensus }>();

  watch<Answer>(what: string, consensus: Consensus, answer: Promise<Answer>): Promise<Answer> {
    const call = { what, consensus };
    const end = (): void => void this.#calls.delete(call);
    this.#calls.add(call);
    answer.then(end, end);
    return answer;
  }

  /** Dead members answer nobody. */
  of(alive: readonly MemberProcess[]): string[] {
    return [...this.#calls].flatMap(({ what, consensus }) => {
      const process = alive.find((each) => each.consensus === consensus);
      return process === undefined ? [] : `${what} on ${process.parts.id}`;
    });
  }
}
