import { newestFormat } from '../../../node/src/cluster/state/formats.ts';
import type { CommandResult } from '../../../node/src/cluster/state/commands.ts';
import type { ReplicatedState } from '../../../node/src/cluster/replicated-state.ts';
import type {
  Consensus,
  ConsensusEvent,
  ConsensusStatus,
  ObservedEvent,
  RequestHandler,
} from '../../../node/src/consensus/member/consensus.ts';
import { Applier } from '../../../node/src/consensus/member/driver/applier.ts';
import { initialMembership } from '../../../node/src/consensus/raft/state/membership.ts';
import { timingProfiles } from '../../../node/src/consensus/raft/types.ts';
import type { PeerStatus } from '../../../node/src/consensus/transport/transport.ts';
import type { Clock } from '../../../node/src/lib/clock.ts';
import { copyBytes } from '../../../node/src/lib/copy-bytes.ts';
import { observed } from '../../support/observed.ts';

const term = 1;
/** A round trip to a majority and its disks. */
const commitMs = 2;

type Used = Pick<
  Consensus<CommandResult>,
  'status' | 'propose' | 'request' | 'handle' | 'subscribe' | 'peers' | 'clockOffset'
>;

/**
 * Leads a cluster whose other members are always connected and commit every entry after the same time. Applies entries
 * as a real member does.
 */
export class LeaderConsensus implements Used {
  readonly #clock: Clock;
  readonly #applier: Applier<CommandResult>;
  readonly #waiting = new Map<number, (result: CommandResult) => void>();
  readonly #peers: readonly PeerStatus[];
  readonly #status: Omit<ConsensusStatus, 'lastIndex' | 'commitIndex' | 'appliedIndex'>;
  readonly #handlers = new Map<string, RequestHandler>();
  readonly #listeners = new Set<(event: ObservedEvent) => void>();
  #lastIndex = 0;
  logBytes = 0;

  constructor(ids: readonly string[], replicated: ReplicatedState, clock: Clock) {
    this.#clock = clock;
    this.#applier = new Applier({
      stateMachine: replicated.stateMachine,
      clock,
      defer: setImmediate,
      restoredIndex: 0,
      recoveredIndex: 0,
      hooks: {
        onEntry: ({ index }, result) => {
          this.#waiting.get(index)!(result!.value);
          this.#waiting.delete(index);
        },
        onSlice: (index) => this.#emit({ kind: 'applied', index }),
        onFailed: (error) => {
          throw error;
        },
      },
    });
    const voters = ids.map((id) => ({ id, incarnation: id }));
    this.#status = {
      nodeId: ids[0]!,
      incarnation: ids[0]!,
      role: 'leader',
      term,
      leaderId: ids[0]!,
      snapshotIndex: 0,
      membershipIndex: 0,
      listedSize: ids.length,
      timings: timingProfiles.lan,
      leading: true,
      problems: [],
      membership: initialMembership({ clusterId: 'bench', voters, unmet: 0 }),
    };
    this.#peers = ids.slice(1).map((id) => ({
      address: `${id}:7400`,
      expectedId: id,
      state: 'connected',
      problem: null,
      lastHeardMs: 0,
      identity: {
        nodeId: id,
        incarnation: id,
        session: sessionOf(id),
        readableFormat: newestFormat,
        clusterId: 'bench',
        listedSize: ids.length,
        region: regionOf(id),
        apiAddress: '',
        electionPriority: 0,
        isLearner: false,
      },
    }));
  }

  status(): ConsensusStatus {
    const { appliedIndex, committedIndex } = this.#applier;
    return { ...this.#status, lastIndex: this.#lastIndex, commitIndex: committedIndex, appliedIndex };
  }

  propose(command: Uint8Array): Promise<{ readonly index: number; readonly result: CommandResult }> {
    const data = copyBytes(command);
    const index = ++this.#lastIndex;
    this.logBytes += data.length;
    this.#clock.at(this.#clock.nowMs() + commitMs, () => {
      this.#applier.add([{ index, term, kind: 'command', data }]);
      this.#applier.run();
    });
    return new Promise((resolve) => this.#waiting.set(index, (result) => resolve({ index, result })));
  }

  /** Every request in this benchmark is for the leader. */
  request(_to: string, method: string, body: Uint8Array): Promise<Uint8Array> {
    return this.#handlers.get(method)!(body, this.#status.nodeId);
  }

  handle(method: string, handler: RequestHandler): void {
    this.#handlers.set(method, handler);
  }

  subscribe(listener: (event: ObservedEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  peers(): readonly PeerStatus[] {
    return this.#peers;
  }

  clockOffset(): { readonly offsetMs: number; readonly errorMs: number; readonly roundTripMs: number } {
    return { offsetMs: 0, errorMs: 0.1, roundTripMs: 0.2 };
  }

  #emit(event: ConsensusEvent): void {
    for (const listener of this.#listeners) listener(observed(event));
  }
}

export const sessionOf = (id: string): string => `session-of-${id}`;
const regions = ['europe-west1', 'us-central1', 'asia-east1'];
export const regionOf = (id: string): string => regions[Number(id.slice(id.lastIndexOf('-') + 1)) % regions.length]!;
