import type { HostsState } from '../../../cluster/state/state.ts';
import type { MemberChange, PeerStatus } from '../../../consensus/index.ts';
import { changeable, type Situation, wantedAdmissions } from '../../../consensus/joining.ts';

/** How long a member whose host is gone must be away before it is removed. A reconnection takes less time. */
const hostGoneAfterMs = 3_000;

export interface KnownHosts {
  /** The hosts that should be running, as host:port; null if the api-server has not responded recently. */
  readonly hosts: readonly string[] | null;
  readonly restarting: HostsState['restarting'];
}

/**
 * Returns the membership changes that the leader should make. New nodes are admitted as with any other discovery. A
 * node that is to be restarted gives up its vote first and gets it back when its new process has caught up. A member
 * whose host is gone for good is removed.
 */
export function changesByHosts(situation: Situation, { hosts, restarting }: KnownHosts): readonly MemberChange[] {
  const membership = changeable(situation.status);
  if (membership === null) return [];
  const sessionOf = (id: string): string | undefined =>
    situation.peers.find((peer) => idOf(peer) === id && peer.state === 'connected')?.identity?.session;
  const mustRestart = (id: string): boolean => restarting?.node === id && restarting.session === sessionOf(id);
  const admissions = wantedAdmissions(situation).filter(({ kind, id }) => kind !== 'promote' || !mustRestart(id));
  const voters = membership.voters.map(({ id }) => id);
  const others = voters.filter((id) => id !== situation.status.nodeId);
  const demoted = others.filter(mustRestart).map((id): MemberChange => ({ kind: 'demote', id }));
  const isGone = (id: string): boolean => {
    const address = situation.peers.find((peer) => idOf(peer) === id)?.address;
    const isListed = address === undefined || hosts === null || hosts.includes(address);
    return !isListed && (situation.awayMs.get(id) ?? 0) >= hostGoneAfterMs;
  };
  const gone = [...others, ...membership.learners].filter(isGone).map((id): MemberChange => ({ kind: 'remove', id }));
  return [...gone, ...demoted, ...admissions];
}

function idOf({ identity, expectedId }: PeerStatus): string | null {
  return identity?.nodeId ?? expectedId;
}
