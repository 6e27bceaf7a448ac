import type { Effects, RaftInput, RaftLimits } from '../../../node/src/consensus/raft/core.ts';
import { entryBytes } from '../../../node/src/consensus/raft/state/log.ts';
import type { AppendRequest } from '../../../node/src/consensus/raft/messages.ts';
import type { Entry } from '../../../node/src/consensus/raft/types.ts';
import type { Require } from './membership-checks.ts';
import type { SimulatedNode } from '../world/node.ts';

/** The node whose core is checked, and its log in memory, reconstructed from the effects. */
export type BoundedNode = Pick<SimulatedNode, 'id' | 'core' | 'mirror'>;

/**
 * For peers that are receiving a snapshot, a leader keeps at most this many usual trails, or as much as the snapshot's
 * file is long.
 */
const heldTrails = 4;

/**
 * Appends with entries that a leader has sent to one peer and that are neither acknowledged nor given up, oldest first.
 */
interface UnderWay {
  readonly term: number;
  readonly appends: { readonly lastIndex: number; readonly bytes: number }[];
}

/**
 * The maximum number of appends with entries in flight to one peer, whatever their size. If one is lost or overtaken,
 * all later ones are sent again, which once turned 400 entries into three million messages.
 */
const mostAppends = 64;

type SnapshotSaved = RaftInput & { readonly kind: 'snapshotSaved' };

const bytesOf = (entries: readonly Entry[]): number => entries.reduce((sum, entry) => sum + entryBytes(entry), 0);

/**
 * Checks that whatever waits or is kept stays within its limit in bytes, however many members are slow, cut off or
 * dead.
 */
export class BoundChecks {
  readonly #limits: RaftLimits;
  readonly #require: Require;
  /** By leader and peer. */
  readonly #underWay = new Map<string, UnderWay>();

  constructor(limits: RaftLimits, require: Require) {
    this.#limits = limits;
    this.#require = require;
  }

  stepped(node: BoundedNode, input: RaftInput, effects: Effects): void {
    this.#settle(node, input);
    for (const id of effects.sendSnapshots) this.#underWay.delete(`${node.id}>${id}`);
    for (const message of effects.sendNow) {
      if (message.kind === 'appendRequest' && message.entries.length > 0) this.#sent(message);
    }
    if (effects.proposal?.accepted === true) this.#checkUncommitted(node, effects.proposal.firstIndex);
    if (input.kind === 'snapshotSaved') this.#checkTrail(node, input);
  }

  #settle(node: BoundedNode, input: RaftInput): void {
    if (input.kind === 'peerUp') this.#underWay.delete(`${node.id}>${input.peer.id}`);
    if (input.kind === 'peerDown' || input.kind === 'snapshotEnded') this.#underWay.delete(`${node.id}>${input.id}`);
    if (input.kind !== 'message' || input.message.kind !== 'appendResponse') return;
    const { from, success, index } = input.message;
    const appends = this.#underWay.get(`${node.id}>${from}`)?.appends ?? [];
    // A refusal makes the leader start again from where the logs agree.
    while (appends.length > 0 && (!success || appends[0]!.lastIndex <= index)) appends.shift();
  }

  #sent({ from, to, term, prevLogIndex, entries }: AppendRequest): void {
    const { maxAppendBytes, maxInflightBytes } = this.#limits;
    const bytes = bytesOf(entries);
    const isBounded = entries.length === 1 || bytes <= maxAppendBytes;
    this.#require(isBounded, 'appends are bounded', `${from} sends ${bytes} bytes to ${to}`);
    const key = `${from}>${to}`;
    const before = this.#underWay.get(key);
    // An append that does not continue the last one starts again, and what was in flight is given up.
    const goesOn = before?.term === term && before.appends.at(-1)?.lastIndex === prevLogIndex;
    const appends = goesOn ? before.appends : [];
    const waiting = appends.reduce((sum, append) => sum + append.bytes, 0);
    this.#require(
      appends.length === 0 || waiting < maxInflightBytes,
      'windows are bounded',
      `${from} sends more to ${to}, which has not acknowledged ${waiting} bytes`,
    );
    this.#require(
      appends.length < mostAppends,
      'appends under way are bounded',
      `${from} has ${appends.length} under way to ${to}, and sends on`,
    );
    appends.push({ lastIndex: prevLogIndex + entries.length, bytes });
    this.#underWay.set(key, { term, appends });
  }

  /** Checks that a proposal larger than the whole limit is accepted only when nothing else is waiting. */
  #checkUncommitted({ id, core, mirror }: BoundedNode, firstIndex: number): void {
    const { term, commitIndex } = core!.status();
    const isProposed = ({ index, kind }: Entry): boolean => index <= firstIndex || kind === 'command';
    // A membership change may follow in the same step, as it is never held back.
    const waiting = mirror.entries.filter(
      (entry) => entry.index > commitIndex && entry.term === term && isProposed(entry),
    );
    const bytes = bytesOf(waiting);
    const isBounded = bytes <= this.#limits.maxUncommittedBytes || waiting[0]!.index === firstIndex;
    this.#require(isBounded, 'proposals are bounded', `${id} has ${bytes} bytes that are not committed`);
  }

  /** Checks how much of the log is kept although a snapshot covers it. */
  #checkTrail({ id, core, mirror }: BoundedNode, { snapshot: { index }, sent = [] }: SnapshotSaved): void {
    // An older snapshot that arrived after a newer one.
    if (index < core!.status().snapshotIndex) return;
    const bytes = bytesOf(mirror.entries.filter((entry) => entry.index <= index));
    const mostBytes = Math.max(heldTrails * this.#limits.maxTrailingBytes, ...sent.map(({ fileBytes }) => fileBytes));
    this.#require(bytes <= mostBytes, 'logs are bounded', `${id} keeps ${bytes} bytes before its snapshot of ${index}`);
  }
}
