/**
 * For tutti's own ways of discovery: finding nodes, and deciding who joins and leaves. Unlike index.ts, this is not
 * published.
 */

// A node probes the addresses that it has found. The leader applies a policy to admit, promote and remove members.
export { apiServerDiscovery } from './discovery/api-server.ts';
export { announcedRole } from './discovery/discovered-cluster.ts';
export { type Identify, type LocatedNode, locateNodes, type NodeInfo } from './discovery/membership/address-prober.ts';
export {
  certainAfterMs,
  changeable,
  isVoteDue,
  type Situation,
  wantedAdmissions,
} from './discovery/membership/admissions.ts';
export {
  type MembershipPolicy,
  MembershipReconciler,
  type PolicyEvents,
} from './discovery/membership/membership-reconciler.ts';
export { PresenceTimer } from './discovery/membership/presence-timer.ts';
export { otherAddresses, survey } from './discovery/membership/survey.ts';
export { NodeList } from './discovery/node-list.ts';

// A policy needs to know which nodes are members, may vote, or were removed.
export { wasRemoved, wasRemovedWhileAway } from './raft/membership/removed-members.ts';
export { boundIncarnation, mayBeVoter, memberIds } from './raft/state/membership.ts';
export { majority } from './raft/state/quorum.ts';
