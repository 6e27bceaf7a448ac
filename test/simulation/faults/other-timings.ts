import { unmeasuredTimings } from '../../../node/src/consensus/member/driver/auto-timings.ts';
import { customTimings, timingsForRung } from '../../../node/src/consensus/raft/timings.ts';
import { timingProfiles } from '../../../node/src/consensus/raft/types.ts';
import type { SimulatedCluster } from '../world/cluster.ts';
import type { FaultPlan } from './faults.ts';
import { Random } from '../world/random.ts';

/** One of this many seeds also runs with timings other than `lan`. */
const seedsPerTurn = 10;
const turnLength = 7;

/**
 * Returns the other timings for a seed whose turn it is, otherwise null. Each seed also runs with `lan`, with which the
 * known bugs and seeds were found.
 */
export function otherTimingsOf(seed: number): Partial<FaultPlan> | null {
  if (seed % seedsPerTurn !== turnLength) return null;
  const random = new Random(seed, 'timings');
  const custom = customTimings(random.between(20, 150), random.between(450, 1_500));
  const timings = random.pick([timingProfiles.wan, custom, unmeasuredTimings]);
  // Roughly as many elections and proposals as with `lan`.
  const { electionTimeoutMaxMs } = timings;
  const plan = { timings, chaosMs: 10 * electionTimeoutMaxMs, proposalMeanMs: electionTimeoutMaxMs / 15 };
  // A member with `auto` holds no leases (ADR 48).
  return timings === unmeasuredTimings
    ? { ...plan, retimeMeanMs: random.between(100, 2_000), leaseDriftPpm: null, clockDriftPpm: 0 }
    : plan;
}

/** With `auto`, the network has changed, and two nodes that measure it differ by at most one step (ADR 49). */
export function retime({ nodes }: SimulatedCluster, random: Random): void {
  const rungMs = random.pick([5, 10, 20, 40]);
  for (const node of nodes) node.feed({ kind: 'timings', timings: timingsForRung(random.pick([rungMs, 2 * rungMs])) });
}

/** Returns the first seeds whose turn it is. */
export function seedsWithOtherTimings(count: number): number[] {
  return Array.from({ length: count }, (_, turn) => turnLength + turn * seedsPerTurn);
}
