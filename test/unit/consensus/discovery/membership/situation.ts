import type { LocatedNode } from '../../../../../node/src/server/discovery/founding.ts';
import type { Situation } from '../../../../../node/src/consensus/discovery/membership/admissions.ts';
import { initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import type { Membership } from '../../../../../node/src/consensus/raft/types.ts';
import type { PeerStatus } from '../../../../../node/src/consensus/transport/transport.ts';
import { peer } from '../../member/test-doubles.ts';

export const members = (voters: readonly string[], learners: readonly string[] = []): Membership => ({
  ...initialMembership({ clusterId: 'x', voters: voters.map((id) => ({ id, incarnation: `${id}1` })), unmet: 0 }),
  learners,
});

export const newcomer = (nodeId: string, more: Partial<LocatedNode> = {}): LocatedNode => ({
  nodeId,
  incarnation: `${nodeId}1`,
  session: 's',
  clusterId: null,
  isLearner: false,
  address: `${nodeId}:7000`,
  ...more,
});
export const connected = (nodeId: string): PeerStatus => ({
  address: `${nodeId}:7000`,
  expectedId: nodeId,
  state: 'connected',
  problem: null,
  lastHeardMs: 0,
  identity: { ...peer(nodeId, 's'), incarnation: `${nodeId}1`, clusterId: 'x' },
});
export const situation = (membership: Membership | null, more: Partial<Situation> = {}): Situation => ({
  status: { leading: true, membership, nodeId: 'a' },
  isLearner: false,
  peers: [connected('b'), connected('c')],
  located: [],
  answeringMs: new Map(),
  awayMs: new Map(),
  waitingMs: new Map(),
  ...more,
});
