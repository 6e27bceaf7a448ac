import {
  type Electorate,
  electorateOf,
  hasMajority,
  majority,
  voterSetSize,
  votersOf,
} from '../../raft/state/quorum.ts';
import { diskStatus } from '../../raft/membership/incarnations.ts';
import type { Member } from '../../raft/types.ts';
import type { PeerIdentity, PeerProblem, PeerStatus } from '../../transport/transport.ts';
import { isAnswering } from './unconnected-peer.ts';
import type { ConsensusStatus } from '../consensus.ts';

type Node = Pick<PeerIdentity, 'nodeId' | 'incarnation'>;

/**
 * Returns why no leader is known and none can be elected from here, or null. The reason is that too few voters are
 * connected and still have the disk that the log names; during a membership change, too few of either set. If a peer
 * answers but is not connected, the others may well have a leader, so the message then suggests no remedy: what
 * separates the two nodes is reported as a problem of its own. A listed member that no leader has met counts towards
 * the size of the majority but cannot vote, even if it is connected (ADR 11). `joins` means that this node founds no
 * cluster.
 */
export function missingMajority(
  status: Pick<ConsensusStatus, 'nodeId' | 'incarnation' | 'leaderId' | 'membership' | 'listedSize'>,
  peers: readonly PeerStatus[],
  joins: boolean,
): PeerProblem | null {
  const { nodeId, incarnation, leaderId, membership } = status;
  if (leaderId !== null) return null;
  if (membership === null) return missingFounders(status, peers, joins);
  const connected: readonly Node[] = [
    { nodeId, incarnation },
    ...peers.flatMap(({ state, identity }) => (state === 'connected' && identity !== null ? [identity] : [])),
  ];
  const isConnected = (voter: Member): boolean =>
    connected.some((node) => node.nodeId === voter.id && node.incarnation === voter.incarnation);
  const electorate = electorateOf(membership);
  if (hasMajority(electorate, isConnected)) return null;
  const voters = votersOf(electorate);
  const able = voters.filter(isConnected).map(({ id }) => id);
  const must = mustVote(electorate);
  // A voter that responds with a new, empty disk cannot know of a leader either.
  const hasLostDisk = ({ identity: peer }: PeerStatus): boolean =>
    peer?.clusterId === null &&
    diskStatus(membership, { id: peer.nodeId, incarnation: peer.incarnation }, null) === 'replaced';
  const answering = peers.filter((peer) => isAnswering(peer) && !hasLostDisk(peer));
  if (answering.length > 0) return cannotTell(must, able, answering);
  const missing = voters.filter((voter) => !isConnected(voter)).map(({ id }) => id);
  const { unmet } = membership;
  const can = able.length === 0 ? 'no connected member can' : `only ${quoted(able)} can`;
  const noQuorum = `no leader can be elected: ${must}, but ${can}; not connected: ${quoted(missing)}`;
  const sentences = [
    noQuorum,
    ...(unmet === 0 ? [] : [`listed members that cannot vote until a leader has met them: ${unmet}`]),
    'start enough of them again, each with its own data directory',
    'if their data is lost for good, make a new cluster from what is left (`tutti recover`): see "A lost majority" in docs/reference/operation.md, or for a program of your own, docs/consensus/README.md',
  ];
  return { address: addressesOf(missing, peers), reason: sentences.join('; '), noQuorum };
}

/** Like `missingMajority`, for a node that knows of no cluster yet. The others may have founded one without it. */
function missingFounders(
  { nodeId, listedSize }: Pick<ConsensusStatus, 'nodeId' | 'listedSize'>,
  peers: readonly PeerStatus[],
  joins: boolean,
): PeerProblem | null {
  const needed = joins ? 2 : majority(listedSize);
  const nameOf = ({ identity, expectedId, address }: PeerStatus): string => identity?.nodeId ?? expectedId ?? address;
  const there = [nodeId, ...peers.filter(({ state }) => state === 'connected').map(nameOf)];
  if (there.length >= needed) return null;
  const away = peers.filter(({ state }) => state !== 'connected');
  const refusing = away.filter((peer) => isAnswering(peer)).map(nameOf);
  // A refusal because of a replaced disk already contains the remedy.
  const isReplaced = away.some(({ isDiskReplaced }) => isDiskReplaced);
  const remedy =
    joins && !isReplaced
      ? 'if they have a leader, call `addNode` for this node there; if not, their own problems say what to do'
      : 'see the problem at its address, or the reason in the list of members';
  const sentences = [
    `no cluster is known yet: ${joins ? 'this node is waiting to be added to one' : `${needed} of ${listedSize} founders must connect`}; connected so far: ${quoted(there)}`,
    ...(away.length === 0 ? [] : [`not connected: ${quoted(away.map(nameOf))}`]),
    refusing.length > 0
      ? `${quoted(refusing)} answers but does not admit this node: ${remedy}`
      : 'start them, or fix what separates them, such as a wrong address or secret',
  ];
  return { address: away.map(({ address }) => address).join(', '), reason: sentences.join('; ') };
}

/** Says how many members must vote; during a membership change, a majority of each set. */
function mustVote(electorate: Electorate): string {
  const [after, before] = electorate.map((set) => `${majority(voterSetSize(set))} of ${voterSetSize(set)} members`);
  if (before === undefined) return `${after!} must vote`;
  const [idsAfter, idsBefore] = electorate.map(({ voters }) => quoted(voters.map(({ id }) => id)));
  return `${after!} (${idsAfter!}) and ${before} (${idsBefore!}) must vote, because a membership change is in progress`;
}

function cannotTell(must: string, able: readonly string[], answering: readonly PeerStatus[]): PeerProblem {
  const address = answering.map((peer) => peer.address).join(', ');
  const sentences = [
    `cannot tell whether there is a leader: ${must}, but ${able.length === 0 ? 'none' : `only ${quoted(able)}`} is connected`,
    `a node answers at ${address} but is not connected: see the problem at that address, or the reason in the list of members`,
  ];
  return { address, reason: sentences.join('; ') };
}

function addressesOf(ids: readonly string[], peers: readonly PeerStatus[]): string {
  const addressOf = (id: string): string =>
    peers.find(({ identity, expectedId }) => (identity?.nodeId ?? expectedId) === id)?.address ?? id;
  return ids.map(addressOf).join(', ');
}

function quoted(ids: readonly string[]): string {
  return ids.map((id) => `"${id}"`).join(', ');
}
