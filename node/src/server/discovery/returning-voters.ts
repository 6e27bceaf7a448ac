import type { Consensus } from '../../consensus/member/consensus.ts';
import { systemClock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import { type Situation, wantedAdmissions } from '../../consensus/discovery/membership/admissions.ts';
import { MembershipReconciler } from '../../consensus/discovery/membership/membership-reconciler.ts';

/**
 * Gives a vote back to each member that had one until its disk was given up by `tutti recover`, once it has returned
 * with a new disk. With a static list nothing else would. Returns the function that stops this.
 */
export function promoteReturningVoters(consensus: Consensus<unknown>, ownAddress: string, log: Log): () => void {
  const decide = (situation: Situation): ReturnType<typeof wantedAdmissions> => {
    const removed = situation.status.membership?.removed ?? [];
    const isReturning = (id: string): boolean => removed.some((disk) => disk.id === id);
    return wantedAdmissions(situation).filter(({ kind, id }) => kind === 'promote' && isReturning(id));
  };
  const reconciler = new MembershipReconciler({
    consensus,
    ownAddress,
    isLearner: false,
    clock: systemClock,
    log,
    // The members of a static list find each other without a search.
    addresses: () => [],
    identify: () => Promise.resolve(null),
    createPolicy: () => ({ decide, onLocated: () => undefined, close: () => undefined }),
  });
  return () => reconciler.close();
}
