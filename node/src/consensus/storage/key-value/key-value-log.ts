import { TuttiError } from '../../../lib/errors.ts';
import { invariant } from '../../../lib/invariant.ts';
import { emptyHardState, type Entry, type Incarnation, type NodeId, type PersistBatch } from '../../raft/types.ts';
import { dataDirUnusable, diskFailed, logDamaged, logLostEntries, otherFormat } from '../disk/disk-errors.ts';
import type { LogStore, RecoveredLog } from '../log-store.ts';
import { maxBatchBytes, queueLimitBytes } from '../wal/layout.ts';
import { batchBytes } from '../wal/records.ts';
import { WriteQueue } from '../wal/write-queue.ts';
import { asDatabase, type Database, type KeyValueChange, type KeyValueStore } from './key-value-store.ts';
import {
  decodeEntry,
  decodeState,
  encodeEntry,
  encodeState,
  entriesEnd,
  entryKey,
  type LogState,
  stateKey,
} from './log-records.ts';
import { WriteCount } from './write-count.ts';

export interface KeyValueLogOptions {
  /** Belongs to this log from `open` to `close`, which open and close it too. */
  readonly store: KeyValueStore;
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
  /** Refuses to create a new log. Set it if this node had a log before, or the node would forget its promises. */
  readonly mustExist?: boolean;
}

/**
 * Creates a log in a key-value store. It combines all waiting write batches into one write to the store. While that
 * write becomes durable, the next group forms.
 */
export function createKeyValueLog(options: KeyValueLogOptions): LogStore {
  return new KeyValueLog(options);
}

/** Makes sure that a log exists at the first start of a node. Fails like `LogStore.open`. */
export async function ensureKeyValueLog(options: KeyValueLogOptions): Promise<void> {
  const log = new KeyValueLog(options);
  await log.open();
  await log.close();
}

/** Returns the owner of the log in this store. Opens the store and closes it again. Fails like `LogStore.open`. */
export async function readLogOwner(store: Database): Promise<Pick<LogState, 'nodeId' | 'incarnation'> | null> {
  try {
    await store.open();
    try {
      const value = await store.get(stateKey);
      return value === null ? null : checkedState(store.location, value);
    } finally {
      await store.close();
    }
  } catch (error) {
    throw dataDirUnusable(store.location, error);
  }
}

/** Throws LOG_DAMAGED, or DATA_DIR_UNUSABLE if the value has another format. */
function checkedState(location: string, value: Uint8Array): LogState {
  const state = decodeState(value);
  if (typeof state === 'string') throw recordDamaged(location, stateKey, state);
  if (typeof state === 'number') throw otherFormat(location, `its log has format version ${state}`);
  return state;
}

const recordDamaged = (location: string, key: string, what: string): TuttiError =>
  logDamaged(`${location}, key ${key}`, 0, what);

class KeyValueLog implements LogStore {
  readonly #options: Omit<KeyValueLogOptions, 'store'> & { readonly store: Database };
  readonly #queue = new WriteQueue();
  readonly #writeCount: WriteCount | null;
  /** The state of the log as the store holds it; null unless the log is open. */
  #state: LogState | null = null;
  #writing: Promise<void> | null = null;
  #failure: TuttiError | null = null;

  constructor(options: KeyValueLogOptions) {
    this.#options = { ...options, store: asDatabase(options.store) };
    const { writeCountFile } = this.#options.store;
    this.#writeCount = writeCountFile === undefined ? null : new WriteCount(writeCountFile, options.incarnation);
  }

  get location(): string {
    return this.#options.store.location;
  }

  async open(): Promise<RecoveredLog> {
    invariant(this.#state === null, 'a log is opened once');
    const { store } = this.#options;
    try {
      await store.open();
    } catch (error) {
      throw dataDirUnusable(this.location, error);
    }
    try {
      const found = await this.#readState();
      await this.#checkWrites(found?.writes ?? 0);
      const state = found ?? (await this.#create());
      const entries = await this.#readEntries(state);
      const log = { hardState: state.hardState, base: state.base, entries };
      this.#queue.recovered(log);
      this.#state = state;
      return log;
    } catch (error) {
      await this.#closeFiles();
      throw dataDirUnusable(this.location, error);
    }
  }

  watch(onFailed: (error: TuttiError) => void): void {
    this.#options.store.watch?.((error) => onFailed(this.#fail(error)));
  }

  append(batch: PersistBatch): Promise<void> {
    if (this.#failure) return Promise.reject(this.#failure);
    if (this.#state === null) return Promise.reject(new TuttiError('SHUTTING_DOWN', 'the log is not open'));
    const bytes = batchBytes(batch);
    if (bytes > maxBatchBytes) {
      const message = `a batch of ${bytes} bytes is too large; the maximum is ${maxBatchBytes}`;
      return Promise.reject(new TuttiError('TOO_LARGE', message));
    }
    if (this.#queue.heldBytes + bytes > queueLimitBytes) {
      const held = Math.round(this.#queue.heldBytes / 2 ** 20);
      return Promise.reject(this.#fail(new Error(`${held} MiB are waiting for one write`)));
    }
    const written = this.#queue.add(batch, bytes);
    this.#writing ??= this.#writeAll();
    return written;
  }

  async close(): Promise<void> {
    const isOpen = this.#state !== null;
    await this.#writing;
    this.#state = null;
    if (isOpen) await this.#closeFiles();
  }

  async #closeFiles(): Promise<void> {
    await Promise.all([this.#writeCount?.close(), this.#options.store.close()]);
  }

  /** Runs while anything is queued. It never rejects; each waiting caller gets its own result. */
  async #writeAll(): Promise<void> {
    // Lets this turn of the event loop finish first, so that its remaining appends join the group.
    await Promise.resolve();
    while (!this.#queue.isEmpty && !this.#failure) {
      const group = this.#queue.takeGroup(Infinity);
      invariant(this.#state !== null, 'a log that is written to is open');
      const { state, changes } = changesOf(
        this.#state,
        group.map(({ batch }) => batch),
      );
      try {
        await this.#options.store.batch(changes);
        await this.#writeCount?.record(state.writes);
        this.#state = state;
        this.#queue.written(group);
        for (const { resolve } of group) resolve();
      } catch (error) {
        const failure = this.#fail(error);
        for (const { reject } of group) reject(failure);
      }
    }
    this.#writing = null;
  }

  async #readState(): Promise<LogState | null> {
    const { store, nodeId, incarnation, mustExist = false } = this.#options;
    const value = await store.get(stateKey);
    if (value === null) {
      for await (const [key] of store.range(entryKey(0), entriesEnd))
        throw this.#damaged(stateKey, `it is missing, but ${key} is there`);
      if (mustExist) throw this.#damaged(stateKey, 'it is missing');
      return null;
    }
    const state = checkedState(this.location, value);
    if (state.nodeId === nodeId && state.incarnation === incarnation) return state;
    throw new TuttiError(
      'DATA_DIR_UNUSABLE',
      `${this.location} has the log of node "${state.nodeId}" (incarnation ${state.incarnation}), not of "${nodeId}" ` +
        `(incarnation ${incarnation}): give each node its own`,
    );
  }

  async #checkWrites(found: number): Promise<void> {
    const acknowledged = (await this.#writeCount?.open()) ?? 0;
    if (found >= acknowledged) return;
    throw logLostEntries(this.location, `the database has only ${found} of its ${acknowledged} writes`);
  }

  async #create(): Promise<LogState> {
    const { store, nodeId, incarnation } = this.#options;
    const base = { index: 0, term: 0 };
    const state = { nodeId, incarnation, hardState: emptyHardState, base, lastIndex: 0, writes: 0 };
    await store.set(stateKey, encodeState(state));
    return state;
  }

  async #readEntries({ base, lastIndex }: LogState): Promise<Entry[]> {
    const entries: Entry[] = [];
    for await (const [key, value] of this.#options.store.range(entryKey(0), entriesEnd)) {
      const index = base.index + entries.length + 1;
      if (key !== entryKey(index)) throw this.#damaged(entryKey(index), `it is missing; the next one is ${key}`);
      const entry = decodeEntry(index, value);
      if (typeof entry === 'string') throw this.#damaged(key, entry);
      entries.push(entry);
    }
    const found = base.index + entries.length;
    if (found !== lastIndex) throw this.#damaged(entryKey(found + 1), `the log ends at ${found}, not at ${lastIndex}`);
    return entries;
  }

  #damaged(key: string, what: string): TuttiError {
    return recordDamaged(this.location, key, what);
  }

  /** Keeps the first failure, which every caller gets from now on. */
  #fail(thrown: unknown): TuttiError {
    this.#failure ??= diskFailed(this.location, thrown);
    this.#queue.fail(this.#failure);
    return this.#failure;
  }
}

/** Returns what changes in the store when these batches become durable together. */
function changesOf(
  before: LogState,
  batches: readonly PersistBatch[],
): { readonly state: LogState; readonly changes: readonly KeyValueChange[] } {
  const changes = new Map<string, Uint8Array | null>();
  const remove = (from: number, to: number): void => {
    for (let index = from; index <= to; index += 1) changes.set(entryKey(index), null);
  };
  let { hardState, base, lastIndex } = before;
  for (const batch of batches) {
    hardState = batch.hardState ?? hardState;
    if (batch.truncateFrom !== null) {
      remove(Math.max(batch.truncateFrom, base.index + 1), lastIndex);
      lastIndex = Math.min(lastIndex, batch.truncateFrom - 1);
    }
    if (batch.base !== null) {
      remove(base.index + 1, Math.min(batch.base.index, lastIndex));
      base = batch.base;
      lastIndex = Math.max(lastIndex, base.index);
    }
    for (const entry of batch.entries) changes.set(entryKey(entry.index), encodeEntry(entry));
    lastIndex = batch.entries.at(-1)?.index ?? lastIndex;
  }
  const state = { ...before, hardState, base, lastIndex, writes: before.writes + 1 };
  return { state, changes: [[stateKey, encodeState(state)], ...changes] };
}
