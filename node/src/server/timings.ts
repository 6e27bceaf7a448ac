import { customTimings, timingsProblem } from '../consensus/raft/timings.ts';
import { timingProfiles, type Timings } from '../consensus/raft/types.ts';
import { TuttiError } from '../lib/errors.ts';
import type { Settings } from '../settings/schema.ts';

/**
 * Returns the timings that CLUSTER_TIMINGS selects. Throws SETTINGS_INVALID if no leader could keep its role with them.
 */
export function timingsOf({ timings, heartbeatMs, electionTimeoutMs }: Settings): Timings | 'auto' {
  if (timings === 'auto') return 'auto';
  if (timings !== 'custom') return timingProfiles[timings];
  // Settings that have `custom` without both values were refused earlier.
  const custom = customTimings(heartbeatMs ?? 0, electionTimeoutMs?.from ?? 0, electionTimeoutMs?.to ?? undefined);
  const problem = timingsProblem(custom);
  if (problem === null) return custom;
  throw new TuttiError('SETTINGS_INVALID', `CLUSTER_HEARTBEAT_MS, CLUSTER_ELECTION_TIMEOUT_MS: ${problem}`);
}
