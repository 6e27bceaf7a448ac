import { createHash } from 'node:crypto';
import type { Effects, RaftInput, RaftStatus } from '../../../node/src/consensus/raft/core.ts';
import type { SimulatedNode } from './node.ts';

/** How many lines a failure shows. */
const shownLines = 60;
/** In characters: many small updates cost more than the hashing itself. */
const hashedAtOnce = 65_536;

/** What happened in a simulated cluster, line by line: the end of it for people, and a hash of all of it. */
export class Trace {
  readonly #hash = createHash('sha256');
  #unhashed = '';
  readonly #recent: string[] = [];

  add(atMs: number, line: string): void {
    const stamped = `${atMs.toFixed(4)} ${line}`;
    this.#unhashed += stamped;
    if (this.#unhashed.length > hashedAtOnce) this.#hashLines();
    this.#recent.push(stamped);
    if (this.#recent.length > 2 * shownLines) this.#recent.splice(0, shownLines);
  }

  recent(): readonly string[] {
    return this.#recent.slice(-shownLines);
  }

  /** Returns the same hash for two runs of a seed, because nothing in the cluster depends on anything else. */
  hash(): string {
    this.#hashLines();
    return this.#hash.copy().digest('hex');
  }

  #hashLines(): void {
    this.#hash.update(this.#unhashed);
    this.#unhashed = '';
  }
}

/** Describes a step in one line. */
export function describeStep(node: SimulatedNode, input: RaftInput, effects: Effects): string {
  const status: RaftStatus = node.core!.status();
  const { persist, sendNow, sendAfterPersist, committed } = effects;
  const written =
    persist === null
      ? ''
      : ` writes ${persist.ticket}:${persist.truncateFrom ?? ''}+${persist.entries.length}` +
        (persist.base === null ? '' : ` behind ${persist.base.index}`);
  return (
    `${node.id} ${status.role} t${status.term} ${status.commitIndex}/${status.lastIndex} <- ${describeInput(input)}` +
    `${written} sends ${sendNow.length}+${sendAfterPersist.length} commits ${committed.length}`
  );
}

function describeInput(input: RaftInput): string {
  switch (input.kind) {
    case 'message': {
      const { entries, ...rest } = { entries: [], ...input.message };
      return `${Object.values(rest).join(' ')} [${entries.length}]`;
    }
    case 'persisted':
      return `persisted ${input.ticket}`;
    case 'arriving':
      return `arriving from ${input.from}`;
    case 'peerUp':
      return `peerUp ${input.peer.id}`;
    case 'peerDown':
    case 'peerEnded':
      return `${input.kind} ${input.id}`;
    case 'resign':
      return 'resign';
    case 'timings':
      return `timings ${input.timings.electionTimeoutMinMs}`;
    case 'read':
      return `read ${input.readId}${input.byLease === true ? ' by lease' : ''}`;
    case 'transfer':
      return `transfer ${input.to ?? 'to any'}`;
    case 'change':
      return `change ${input.changes.map(({ kind, id }) => `${kind} ${id}`).join()}`;
    case 'propose':
      return `propose ${input.data.length}`;
    case 'snapshotSaved':
    case 'snapshotInstalled':
      return `${input.kind} ${input.snapshot.index}@${input.snapshot.term}`;
    case 'snapshotEnded':
      return `snapshotEnded ${input.id}`;
    case 'replaying':
      return `replaying ${input.isReplaying}`;
    case 'tick':
      return 'tick';
  }
}
