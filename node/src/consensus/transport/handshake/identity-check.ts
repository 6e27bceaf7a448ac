import { createHash } from 'node:crypto';
import { isPlainText } from '../../../lib/text/names.ts';
import { minHeartbeatsPerElection } from '../../raft/timings.ts';
import type { NodeId } from '../../raft/types.ts';
import { areDifferentAddresses } from '../addresses.ts';
import type { Hello } from '../codec/frames.ts';
import type { PeerIdentity } from '../transport.ts';
import { findVersionMismatch, upgradeRemedy } from './versions.ts';

/** What one side of a handshake knows: both identities, and what each node's list says about the other. */
export interface HandshakeFacts {
  readonly self: PeerIdentity;
  /** host:port of this node in its own list. */
  readonly selfAddress: string;
  readonly peer: PeerIdentity;
  /** host:port of the peer: for a dialler as dialled, for an acceptor as the peer claims. */
  readonly peerAddress: string;
  readonly peerProtocolVersion: number;
  /** The id that our list has for the peer's address; null if it has none, or does not contain the address. */
  readonly expectedPeerId: NodeId | null;
  /** The id that the peer's list has for this node; null if it has none. */
  readonly expectedSelfId: NodeId | null;
}

const listRemedy = 'give both the same list, and each node the id that it has there';

/**
 * Returns why these two nodes may not connect, or null. The message contains the values of both sides and the remedy,
 * and is the same on both, so that either log is enough. This check keeps out nodes of other clusters and restored
 * clones (M13 in test/raft-scenarios.md).
 */
export function findMismatch(facts: HandshakeFacts): string | null {
  const { self, peer, peerAddress, selfAddress } = facts;
  const us = `node "${self.nodeId}" at ${selfAddress}`;
  const them = `node "${peer.nodeId}" at ${peerAddress}`;
  const otherVersion = findVersionMismatch(us, them, facts.peerProtocolVersion);
  if (otherVersion !== null) return otherVersion;
  if (peer.session === self.session)
    return `${peerAddress} and ${selfAddress} are the same process ("${self.nodeId}"): list each node once`;
  if (peer.nodeId === self.nodeId) {
    return `two processes call themselves "${self.nodeId}": one at ${selfAddress}, one at ${peerAddress}; give each its own id`;
  }
  if (self.clusterId !== null && peer.clusterId !== null && self.clusterId !== peer.clusterId) {
    return (
      `${us} belongs to cluster ${self.clusterId}, ${them} to cluster ${peer.clusterId}: list only nodes of one cluster. If one of them ` +
      'was recovered after the other cluster had lost its majority, empty the data directory of the other node'
    );
  }
  if (facts.expectedPeerId !== null && facts.expectedPeerId !== peer.nodeId) {
    return `${us} lists ${peerAddress} as "${facts.expectedPeerId}", but the node there calls itself "${peer.nodeId}": ${listRemedy}`;
  }
  if (facts.expectedSelfId !== null && facts.expectedSelfId !== self.nodeId) {
    return `${them} lists ${selfAddress} as "${facts.expectedSelfId}", but the node there calls itself "${self.nodeId}": ${listRemedy}`;
  }
  if (self.listedSize !== peer.listedSize) {
    return `${us} lists ${self.listedSize} members, ${them} ${peer.listedSize}: ${listRemedy}`;
  }
  const tooOld = cannotRead(peer, self) ? them : cannotRead(self, peer) ? us : null;
  return tooOld === null ? null : `${tooOld} runs a version that is too old for this cluster: ${upgradeRemedy}`;
}

/** Returns whether the log of `other` may hold entries that `reader` cannot read. */
function cannotRead(reader: PeerIdentity, other: PeerIdentity): boolean {
  return (other.neededFormat ?? 0) > (reader.readableFormat ?? 0);
}

/**
 * Returns a message if both lists have the same length but different ids, and null otherwise. Lists that do not name
 * all members are not compared. Neither are those of two members of one cluster: its log decides who the members are,
 * and an operator may be changing the lists one node at a time. Only the acceptor calls this, after `findMismatch`,
 * whose messages are more specific.
 */
export function findListMismatch({ self, peer, selfAddress, peerAddress }: HandshakeFacts): string | null {
  if (self.clusterId !== null && peer.clusterId !== null) return null;
  if (self.listedHash == null || peer.listedHash == null || self.listedHash === peer.listedHash) return null;
  const [us, them] = [`node "${self.nodeId}" at ${selfAddress}`, `node "${peer.nodeId}" at ${peerAddress}`];
  return `${us} and ${them} list ${self.listedSize} members each, but with different ids: ${listRemedy}`;
}

/**
 * Returns a notice if a dialler's own list has a different address for it than ours, and null if the addresses agree or
 * cannot be compared. A difference is no reason to refuse the dialler: it has reached us and proven its identity, and
 * we may reach it through a proxy or a port mapping.
 */
export function findAddressDifference(self: PeerIdentity, hello: Hello, listedAt: readonly string[]): string | null {
  if (listedAt.length === 0 || !listedAt.every((address) => areDifferentAddresses(address, hello.address))) return null;
  const { nodeId } = hello.identity;
  return (
    `node "${nodeId}" is at ${hello.address} according to its own CLUSTER_NODES, but at ${listedAt.join(' or ')} according to that of node ` +
    `"${self.nodeId}": give both the same list, even behind a proxy or port mapping, because only CLUSTER_BIND_ADDR decides where a node listens`
  );
}

/**
 * Returns a notice if the peer, as leader, would send heartbeats too rarely for this node's election timeout, so that
 * this node would keep starting elections. Returns null if not, or if the timings of either node are not fixed. For the
 * opposite case, the peer returns the notice on the stream that we dial.
 */
export function findTimingConflict(self: PeerIdentity, peer: PeerIdentity): string | null {
  if (self.timings == null || peer.timings == null) return null;
  const { electionTimeoutMinMs } = self.timings;
  const { heartbeatMs } = peer.timings;
  if (electionTimeoutMinMs >= minHeartbeatsPerElection * heartbeatMs) return null;
  return (
    `when node "${peer.nodeId}" leads, it sends a heartbeat every ${heartbeatMs} ms, but node "${self.nodeId}" may start an election ` +
    `${electionTimeoutMinMs} ms after the last one: give both the same CLUSTER_TIMINGS`
  );
}

/** Returns whether all texts of an identity are present and printable. Call this before using any of them. */
export function isWellFormed(identity: PeerIdentity): boolean {
  const required = [identity.nodeId, identity.incarnation, identity.session];
  const texts = [
    ...required,
    identity.clusterId ?? '',
    identity.listedHash ?? '',
    identity.region,
    identity.apiAddress,
  ];
  return required.every((text) => text !== '') && texts.every((text) => isPlainText(text));
}

/**
 * Returns a hash that differs between lists of equal length with different ids, whatever their order. Returns null if
 * the list does not name all members.
 */
export function hashListedIds(ids: readonly NodeId[], size: number): string | null {
  if (ids.length !== size) return null;
  return createHash('sha256')
    .update(JSON.stringify([...ids].sort()))
    .digest('hex');
}
