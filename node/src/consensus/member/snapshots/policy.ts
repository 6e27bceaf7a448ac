import { defaultSegmentBytes } from '../../storage/wal/layout.ts';

/** When to take snapshots, and how fast to send them. */
export interface SnapshotPolicy {
  /** How often to check whether `entries` have been applied, in milliseconds. */
  readonly intervalMs: number;
  /** How many entries must have been applied since the last snapshot for a new one to be worthwhile. */
  readonly entries: number;
  /** How many bytes of applied entries trigger a snapshot at once, without waiting for the interval. */
  readonly logBytes: number;
  /** Limit on all snapshots being sent, together. */
  readonly maxBytesPerSecond: number;
}

export const defaultSnapshotPolicy: SnapshotPolicy = {
  intervalMs: 5 * 60 * 1000,
  entries: 1_000,
  logBytes: 64 * 1024 * 1024,
  // A quarter of a gigabit link. This brings a member up to date in seconds, and leaves the rest of the link to other
  // traffic.
  maxBytesPerSecond: 32 * 1024 * 1024,
};

/**
 * Maximum log kept before a snapshot that low disk space forced. The log is deleted in whole segments, so if as much as
 * a segment were kept, nothing might be deleted.
 */
export const shortTrailBytes = defaultSegmentBytes / 4;

/** Larger snapshots are refused, because a snapshot is restored in one piece, in memory. */
export const maxSnapshotBytes = 1024 * 1024 * 1024;

/** At most about one heartbeat interval on any link that suits a cluster: 64 KiB take 50 ms at 10 Mbit/s. */
export const chunkBytes = 64 * 1024;

/** Limit on what is sent to one peer and not yet acknowledged; fills 100 Mbit/s for a third of a second. */
export const maxWindowBytes = 64 * chunkBytes;
