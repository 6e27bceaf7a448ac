import type { Consensus } from '../../../node/src/consensus/member/consensus.ts';
import type { Sessions } from '../../../node/src/consensus/member/sessions/sessions.ts';
import { openAround } from '../../../node/src/consensus/member/open-consensus.ts';
import type { SnapshotPolicy } from '../../../node/src/consensus/member/snapshots/policy.ts';
import { silentLog } from '../../../node/src/lib/log.ts';
import type { RaftLimits } from '../../../node/src/consensus/raft/core.ts';
import { timingProfiles } from '../../../node/src/consensus/raft/types.ts';
import { createFileSnapshotStore } from '../../../node/src/consensus/storage/snapshot/file-snapshot-store.ts';
import type {
  SnapshotDraft,
  SnapshotStore,
  StoredSnapshot,
} from '../../../node/src/consensus/storage/snapshot-store.ts';
import { createWalStore } from '../../../node/src/consensus/storage/wal/wal-store.ts';
import type { MemoryNetwork } from '../../support/memory-network/memory-network.ts';
import type { PeerFrame, Transport } from '../../../node/src/consensus/transport/transport.ts';
import type { SimulatedDisk } from '../../unit/consensus/storage/disk/simulated-disk.ts';
import { MachineClock, type World } from '../cluster-run/world.ts';
import type { CoreChecks } from './core-checks.ts';
import type { FrameFaults } from './faults.ts';
import { withFrameFaults } from './faulty-transport.ts';
import { AppliedList, countingCopies } from './machine.ts';
import type { Applied, CreateSessions } from './machine.ts';

/** Small, so that a few hundred commands span several files: most things that can go wrong do so at their borders. */
const segmentBytes = 8 * 1024;

/** The drift of clocks that no lease depends on. */
const usualDriftPpm = 100;

/** Frequent, because members that were away need one. */
const policy: SnapshotPolicy = { intervalMs: 300, entries: 10, logBytes: 8 * 1024, maxBytesPerSecond: 2 * 1024 * 1024 };

export interface ProcessParts {
  readonly world: World;
  readonly network: MemoryNetwork;
  readonly id: string;
  readonly listedSize: number;
  readonly disk: SimulatedDisk;
  readonly limits: RaftLimits;
  /** Null opens the member without leases. */
  readonly leaseDriftPpm: number | null;
  readonly incarnation: string;
  /** The member founds nothing, and waits to be added. */
  readonly joins: boolean;
  readonly session: string;
  readonly createSessions: CreateSessions;
  readonly cores: CoreChecks;
  /** Called with an error after which the member cannot continue. */
  readonly onFatal: (error: unknown) => void;
  /** Called when a snapshot from another member has moved it forward. */
  readonly onInstalled: () => void;
  /** Called when the log repeats a session command that this life has already seen. */
  readonly onCopy: () => void;
  /** Receives the warnings of its log store. */
  readonly onWarning: (message: string) => void;
  readonly frameFaults: () => FrameFaults;
  readonly onFrameFault: () => void;
  readonly onRepeated: (frame: PeerFrame) => void;
  readonly onSend: (frame: PeerFrame) => void;
  /** Called when a snapshot is durable here, its own or another's. */
  readonly onSnapshot: (stored: StoredSnapshot) => void;
}

/** One life of a member: host, write-ahead log and core as in production, on a simulated disk and network. */
export class MemberProcess {
  readonly parts: ProcessParts;
  readonly machine = new AppliedList();
  readonly sessions: Sessions<number>;
  consensus: Consensus<Applied> | null = null;
  clock: MachineClock | null = null;
  isAlive = true;
  #transport: Transport | null = null;

  constructor(parts: ProcessParts) {
    this.parts = parts;
    this.sessions = parts.createSessions(this.machine, parts.id);
  }

  async boot(): Promise<void> {
    const { world, network, id, listedSize, disk, session, incarnation, joins } = this.parts;
    const { onFatal, onInstalled, onWarning, onCopy, leaseDriftPpm } = this.parts;
    const { random } = world;
    const driftPpm = leaseDriftPpm ?? usualDriftPpm;
    const clock = new MachineClock(world, random.between(0, 1e6), random.between(-driftPpm, driftPpm));
    clock.gate = (callback) => this.#ifAlive(callback);
    this.clock = clock;
    const bytes = (count: number): Uint8Array => Uint8Array.from({ length: count }, () => random.next() * 256);
    const log = { ...silentLog, warn: (_: object, message: string) => onWarning(message) };
    const store = createWalStore({
      directory: '/wal',
      nodeId: id,
      incarnation,
      disk,
      segmentBytes: segmentBytes,
      random: bytes,
      clock,
      log,
    });
    const consensus = await openAround<Applied>((core) => this.parts.cores.createCore(core, () => this.isAlive), {
      self: { nodeId: id, incarnation, session, region: 'r', apiAddress: '' },
      listedSize,
      joins,
      store,
      stateMachine: countingCopies(this.sessions, onCopy),
      clock,
      log: silentLog,
      snapshots: {
        store: reporting(
          createFileSnapshotStore({ directory: '/snapshots', disk, random: bytes }),
          this.parts.onSnapshot,
        ),
        policy,
      },
      lease: leaseDriftPpm === null ? null : { maxClockDriftPpm: leaseDriftPpm },
      timings: timingProfiles.lan,
      limits: this.parts.limits,
      proposedClusterId: `founded-by-${session}`,
      transport: (self) => (this.#transport = this.#faulty(network.transport(self))),
      random: () => random.next(),
      defer: (callback) => void world.after(0, () => this.#ifAlive(callback)),
    });
    if (!this.isAlive) {
      this.die();
      return;
    }
    this.consensus = consensus;
    this.sessions.serve(consensus);
    consensus.subscribe((event) => {
      if (event.kind === 'fatal') onFatal(event.error);
      if (event.kind === 'raft' && event.event.kind === 'snapshotInstalled' && !event.event.isStale) onInstalled();
    });
  }

  /** Stops the member; the others see its connections end. The content of its disk is handled elsewhere. */
  die(): void {
    this.isAlive = false;
    this.consensus = null;
    void this.#transport?.close();
  }

  #faulty(transport: Transport): Transport {
    const { world, frameFaults: faults, onFrameFault: onFault, onRepeated, onSend } = this.parts;
    // A dead member may still get answers from its disk and reply, but nobody hears it.
    const sent = (frame: PeerFrame): void => this.#ifAlive(() => onSend(frame));
    return withFrameFaults(transport, { world, faults, onFault, onRepeated, onSend: sent });
  }

  #ifAlive(callback: () => void): void {
    if (this.isAlive) callback();
  }
}

/** Reports each snapshot that gets its final name. */
function reporting(store: SnapshotStore, onStored: (stored: StoredSnapshot) => void): SnapshotStore {
  const begin = store.begin.bind(store);
  const beginReporting = async (fileBytes?: number): Promise<SnapshotDraft> => {
    const draft = await begin(fileBytes);
    const commit = draft.commit.bind(draft);
    const commitReporting = async (): Promise<StoredSnapshot> => {
      const stored = await commit();
      onStored(stored);
      return stored;
    };
    return Object.assign(draft, { commit: commitReporting });
  };
  return Object.assign(store, { begin: beginReporting });
}
