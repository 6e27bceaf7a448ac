import type { Timings } from './types.ts';

/**
 * How many heartbeats an election timeout must span. With two, a single lost heartbeat can make a follower ask for
 * votes, but the others still hear the leader and refuse them.
 */
export const minHeartbeatsPerElection = 2;

/** A vote takes two round trips and a write on each side; the rest is for queues. etcd gives the same advice. */
const roundTripsPerElection = 10;
/** Queues do not grow with distance, so beyond this timeout, half as many round trips leave enough room for them. */
const ampleTimeoutMs = 1_600;

/** Below this, clock resolution and the disk matter more than the network, so `lan` is the minimum. */
const minRungMs = 5;
/** Allows election timeouts of up to 6.4 seconds. An even slower network is broken. */
const maxRungMs = 640;

/**
 * Rounds a round trip up to a power of two times 5 ms. Nodes that measure nearly the same thus choose identical
 * timings, and small fluctuations change nothing. By the triangle inequality, two voters that have measured all their
 * peers are at most one step apart.
 */
export function rungOf(roundTripMs: number): number {
  let rungMs = minRungMs;
  while (rungMs < roundTripMs && rungMs < maxRungMs) rungMs *= 2;
  return rungMs;
}

/**
 * Returns the timings that `auto` uses for a round trip of `rungMs`, never below those of `lan`. All use the heartbeat
 * interval of `lan`: a member that has measured only near peers, because the far ones are down, would give up on a
 * leader that sends heartbeats less often.
 */
export function timingsForRung(rungMs: number): Timings {
  const fullMs = roundTripsPerElection * rungMs;
  const electionTimeoutMinMs = Math.max(150, Math.min(fullMs, ampleTimeoutMs), fullMs / 2);
  return {
    heartbeatMs: 50,
    electionTimeoutMinMs,
    electionTimeoutMaxMs: 2 * electionTimeoutMinMs,
    fastElectionStepMs: rungMs,
  };
}

/**
 * Returns `custom` timings. `electionTimeoutMs` is the shortest election timeout; the longest is twice as long if it is
 * not given. The rest follows as in `lan`.
 */
export function customTimings(
  heartbeatMs: number,
  electionTimeoutMs: number,
  electionTimeoutMaxMs: number = 2 * electionTimeoutMs,
): Timings {
  return {
    heartbeatMs,
    electionTimeoutMinMs: electionTimeoutMs,
    electionTimeoutMaxMs,
    fastElectionStepMs: Math.max(minRungMs, Math.round(electionTimeoutMs / 30)),
  };
}

/** Returns why no cluster could keep a leader with these timings, or null. */
export function timingsProblem(timings: Timings): string | null {
  // Callers may pass a name such as `lan`, which is valid only in the settings of the program.
  if (typeof timings !== 'object') {
    return `unknown timings "${String(timings)}": use timingProfiles.lan or .wan, customTimings(...) or 'auto'`;
  }
  const { heartbeatMs, electionTimeoutMinMs, electionTimeoutMaxMs, fastElectionStepMs } = timings;
  if (![heartbeatMs, electionTimeoutMinMs, electionTimeoutMaxMs, fastElectionStepMs].every((ms) => ms > 0)) {
    return 'all timings must be above 0 ms';
  }
  if (electionTimeoutMinMs < minHeartbeatsPerElection * heartbeatMs) {
    return (
      `an election timeout of ${electionTimeoutMinMs} ms is less than ${minHeartbeatsPerElection} heartbeats of ` +
      `${heartbeatMs} ms: followers would ask for votes while the leader is alive`
    );
  }
  if (electionTimeoutMaxMs <= electionTimeoutMinMs) {
    return `the longest election timeout (${electionTimeoutMaxMs} ms) must be above the shortest (${electionTimeoutMinMs} ms); otherwise, votes split`;
  }
  return null;
}
