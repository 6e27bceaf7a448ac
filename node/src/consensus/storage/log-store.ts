import type { TuttiError } from '../../lib/errors.ts';
import type { Entry, HardState, LogPosition, PersistBatch } from '../raft/types.ts';

/**
 * Stores the term, the vote and the entries. It has one writer, and batches become durable in the order in which they
 * are given.
 */
export interface LogStore {
  /** Where an operator finds the log. Messages name this location. */
  readonly location: string;
  /** Tells an operator how to delete the state of this node, if emptying its data directory does not do that. */
  readonly howToEmpty?: string;
  /**
   * Recovers everything durable. Fails with LOG_DAMAGED (naming file, offset and remedy) if the log is damaged before
   * its tail, and with DATA_DIR_UNUSABLE if the directory cannot be used or is in use by another process.
   */
  open(): Promise<RecoveredLog>;
  /**
   * Resolves once this batch, and each one before it, is on disk. Batches given while a sync is running share the next
   * one. Entries that the batch's base makes obsolete may then be deleted. While a batch waits for disk space, its base
   * and the truncation of entries about to be replaced may become durable before the rest. After a failed write or
   * sync, this and every later call reject with DISK_FAILED, and the process must end (scenario W5).
   */
  append(batch: PersistBatch): Promise<void>;
  /**
   * Reports a disk failure that no caller was waiting for, for example while a file is prepared in advance. Otherwise,
   * a leader without proposals would notice it only at the next one.
   */
  watch?(onFailed: (error: TuttiError) => void): void;
  /**
   * Reports that the disk has no space for more of the log, while there is still enough for a snapshot that lets older
   * entries be deleted.
   */
  watchRoom?(onShort: () => void): void;
  close(): Promise<void>;
}

export interface RecoveredLog {
  readonly hardState: HardState;
  /** The entry after which the log begins; index 0 of term 0 if nothing was ever removed. */
  readonly base: LogPosition;
  /** Contiguous, starting right after the base. */
  readonly entries: readonly Entry[];
}
