import type { Consensus, ConsensusStatus } from '../../consensus/index.ts';
import type { Clock } from '../../lib/clock.ts';

/**
 * Returns the listed members that cannot take part in a run yet, because they are not connected or not admitted. A
 * member whose id is unknown is named by its address.
 */
export function missingMembers(consensus: Pick<Consensus<unknown>, 'peers' | 'status'>): readonly string[] {
  const members = new Set(memberNames(consensus.status()));
  return consensus
    .peers()
    .filter(({ identity, state }) => state !== 'connected' || identity === null || !members.has(identity.nodeId))
    .map(({ address, expectedId, identity }) => identity?.nodeId ?? expectedId ?? address);
}

/** Returns the names of all voters and learners. Both generate load. */
export function memberNames({ membership }: Pick<ConsensusStatus, 'membership'>): readonly string[] {
  return [...(membership?.voters.map(({ id }) => id) ?? []), ...(membership?.learners ?? [])];
}

/**
 * Calls back once with the missing members: as soon as there are none, or else at `untilMs`. The returned function
 * cancels the call.
 */
export function whenAllConnected(
  consensus: Pick<Consensus<unknown>, 'peers' | 'status' | 'subscribe'>,
  clock: Clock,
  untilMs: number,
  callback: (missing: readonly string[]) => void,
): () => void {
  const isComplete = (): boolean => missingMembers(consensus).length === 0;
  if (isComplete()) {
    callback([]);
    return () => undefined;
  }
  const giveUp = (): void => {
    cancel();
    unsubscribe();
  };
  const end = (): void => {
    giveUp();
    callback(missingMembers(consensus));
  };
  const cancel = clock.at(untilMs, end);
  const unsubscribe = consensus.subscribe(() => {
    if (isComplete()) end();
  });
  return giveUp;
}
