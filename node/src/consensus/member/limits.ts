import type { RaftLimits } from '../raft/core.ts';
import { queueLimitBytes } from '../storage/wal/layout.ts';
import { maxRequestBytes } from './requests/request-client.ts';
import { chunkBytes, type SnapshotPolicy } from './snapshots/policy.ts';

type Bounds<Name extends string> = Readonly<Record<Name, readonly [least: number, most: number]>>;

/**
 * An entry too large for a frame would be appended and then block the log forever. Entries travel in frames as requests
 * do, and may have reached the leader in a request, so both share one limit.
 */
const maxFramedBytes = maxRequestBytes;

/**
 * A disk queue beyond `queueLimitBytes` counts as a stopped disk and ends the member. A member may have queued data as
 * a follower, then as a leader, then as a follower again; a quarter for each leaves room for all three.
 */
const maxQueuedBytes = queueLimitBytes / 4;

const limitBounds: Bounds<keyof RaftLimits> = {
  maxAppendBytes: [1, maxFramedBytes],
  maxProposalBytes: [1, maxFramedBytes],
  maxInflightBytes: [1, maxQueuedBytes],
  maxUncommittedBytes: [1, maxQueuedBytes],
  maxTrailingBytes: [0, Infinity],
};

const policyBounds: Bounds<keyof SnapshotPolicy> = {
  intervalMs: [1, Infinity],
  entries: [1, Infinity],
  logBytes: [1, Infinity],
  // One chunk a second: a transfer that stalls for longer starts over.
  maxBytesPerSecond: [chunkBytes, Infinity],
};

/** Returns why a cluster cannot work with these limits, or null. */
export function limitsProblem(limits: RaftLimits): string | null {
  return problemOf('limits', limits, limitBounds);
}

/** Returns why snapshots would not be taken or would never arrive under this policy, or null. */
export function policyProblem(policy: SnapshotPolicy): string | null {
  return problemOf('snapshots', policy, policyBounds);
}

function problemOf<Name extends string>(
  option: string,
  values: Readonly<Record<Name, number>>,
  bounds: Bounds<Name>,
): string | null {
  for (const name of Object.keys(bounds) as Name[]) {
    const [least, most] = bounds[name];
    const value = values[name];
    if (value >= least && value <= most) continue;
    const upTo = most === Infinity ? 'Infinity (no limit)' : most;
    return `${option}: ${name} is ${value}, but must be from ${least} to ${upTo}`;
  }
  return null;
}
