import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { baseFormat } from '../../cluster/state/formats.ts';
import type { Consensus, Membership, PeerIdentity } from '../../consensus/index.ts';
import { boundIncarnation, wasRemoved, wasRemovedWhileAway } from '../../consensus/joining.ts';
import type { Log } from '../../lib/log.ts';
import { TuttiError } from '../../lib/errors.ts';
import { replaceFileAsync } from '../../lib/files/replace-file.ts';

const fileName = 'member-formats.json';
const fileSchema = z.array(z.object({ id: z.string(), incarnation: z.string(), readableFormat: z.int() }));
type Announcement = z.infer<typeof fileSchema>[number];
type Observed = Pick<Consensus<unknown>, 'peers' | 'status' | 'subscribe'>;

/**
 * Remembers, across restarts, the log format that each member last announced. A node works without the
 * file: it then knows only the members that it has met since its start.
 */
export class MemberFormats {
  readonly #path: string;
  readonly #log: Log;
  #announcements: readonly Announcement[] = [];
  #savedText: string | null = null;
  #saving = Promise.resolve();
  #hasWarned = false;

  private constructor(path: string, log: Log) {
    this.#path = path;
    this.#log = log;
  }

  /** Reads the file. Never rejects: a file that cannot be read counts as empty, with a warning. */
  static async open(dataDirectory: string, log: Log): Promise<MemberFormats> {
    const formats = new MemberFormats(join(dataDirectory, fileName), log);
    try {
      const text = await readFile(formats.#path, 'utf8');
      formats.#announcements = fileSchema.parse(JSON.parse(text));
      formats.#savedText = text;
    } catch (error) {
      const { code = 'damaged' } = error as NodeJS.ErrnoException;
      if (code !== 'ENOENT')
        log.warn({}, `cannot read ${formats.#path} (${code}); the version of a member is unknown until it connects`);
    }
    return formats;
  }

  /** Records every peer that connects. The returned function stops this, and resolves once the file is written. */
  watch(consensus: Observed): () => Promise<void> {
    for (const { identity, state } of consensus.peers()) {
      if (identity !== null && state === 'connected') this.#record(identity, consensus);
    }
    const unsubscribe = consensus.subscribe((event) => {
      if (event.kind === 'peerUp') this.#record(event.peer, consensus);
    });
    return () => {
      unsubscribe();
      // A disk that was full may have space by now.
      return this.#hasWarned ? this.#queueSave() : this.#saving;
    };
  }

  /** Returns the format that the member last announced, or null if it announced none with the disk that it has now. */
  formatOf(id: string, membership: Membership | null): number | null {
    const found = this.#announcements.find((each) => each.id === id);
    return found !== undefined && membership !== null && isMember(found, membership) ? found.readableFormat : null;
  }

  #record({ nodeId: id, incarnation, readableFormat }: PeerIdentity, consensus: Observed): void {
    const { membership } = consensus.status();
    // Also keep the records of connected nodes, because a node connects before it becomes a member.
    const connected = consensus
      .peers()
      .flatMap(({ identity, state }) => (state === 'connected' ? identity?.nodeId : []));
    const others = this.#announcements.filter(
      (each) => each.id !== id && (membership === null || connected.includes(each.id) || isMember(each, membership)),
    );
    const announced = { id, incarnation, readableFormat: readableFormat ?? baseFormat };
    this.#announcements = [...others, announced].sort((one, other) => (one.id < other.id ? -1 : 1));
    void this.#queueSave();
  }

  #queueSave(): Promise<void> {
    this.#saving = this.#saving.then(() => this.#save());
    return this.#saving;
  }

  /** Writes in the background, because a slow disk must not delay the heartbeats. */
  async #save(): Promise<void> {
    const text = `${JSON.stringify(this.#announcements, null, 2)}\n`;
    if (text === this.#savedText) return;
    try {
      await replaceFileAsync(this.#path, text);
      this.#savedText = text;
    } catch (error) {
      this.#savedText = null;
      // Delete the old file. If a member has been downgraded, that file would claim a newer format than the member can
      // read.
      await Promise.allSettled([rm(this.#path)]);
      const { code = String(error) } = error as NodeJS.ErrnoException;
      const effect = 'after a restart, the version of a member is unknown until it connects';
      if (!this.#hasWarned) this.#log.warn({}, `cannot write ${this.#path} (${code}); ${effect}`);
      this.#hasWarned = true;
    }
  }
}

/** The membership always names a voter's disk, but names a learner's disk only after the learner is removed. */
function isMember(node: Announcement, membership: Membership): boolean {
  const bound = boundIncarnation(membership, node.id);
  if (bound !== null) return bound === node.incarnation;
  const isReplaced = wasRemoved(membership, node) || wasRemovedWhileAway(membership, node.id);
  return membership.learners.includes(node.id) && !isReplaced;
}

/**
 * Takes a snapshot as soon as the replicated state has a newer log format. A restarted node applies its log only once
 * there is a leader, but it reads the snapshot at once, so it can refuse a peer that is too old for the format. Returns
 * the function that stops this.
 */
export function snapshotOnNewFormat(
  consensus: Pick<Consensus<unknown>, 'subscribe' | 'snapshot'>,
  format: () => number,
  log: Log,
): () => void {
  let kept = format();
  return consensus.subscribe(
    () => {
      if (format() === kept) return;
      kept = format();
      consensus.snapshot().catch((thrown: unknown) => {
        log.debug(
          { format: kept, why: TuttiError.from(thrown).message },
          'could not take a snapshot for the new format; the next regular snapshot will record it',
        );
      });
    },
    ({ kind }) => kind === 'applied',
  );
}
