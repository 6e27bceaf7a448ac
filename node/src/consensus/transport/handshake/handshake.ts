import { isPlainText } from '../../../lib/text/names.ts';
import type { NodeId } from '../../raft/types.ts';
import { type Hello, protocolVersion, type Welcome, type WireFrame } from '../codec/frames.ts';
import { type CertificateNames, findCertificateMismatch } from '../tls/certificate-names.ts';
import type { PeerIdentity } from '../transport.ts';
import {
  findAddressDifference,
  findListMismatch,
  findMismatch,
  findTimingConflict,
  type HandshakeFacts,
  isWellFormed,
} from './identity-check.ts';
import { runsOldRelease } from './versions.ts';

/** The time limit for a handshake. Over the slowest path, a handshake takes a tenth of this. */
export const handshakeTimeoutMs = 3_000;

/** Our own messages contain at most six names, so a longer message does not come from tutti. */
const maxReasonLength = 2_000;

/** How old nodes refuse our hello. The second wording is that of 0.1.0. */
const refusalOfOldNode = /sent an (invalid identity|identity that is not one)$/;

export interface ProvenPeer {
  readonly peer: PeerIdentity;
  /** A configuration problem that does not prevent the connection, for the operator. Both sides report it. */
  readonly notice: string | null;
}

/** What to do after a frame of the handshake. */
export type HandshakeStep =
  | { readonly kind: 'send'; readonly frame: WireFrame }
  /** The peer has proven its identity. An acceptor then sends `frame` to admit it. */
  | ({ readonly kind: 'proven'; readonly frame: WireFrame | null } & ProvenPeer)
  /** If `tell` is true, send the reason to the peer, which does not know it yet. */
  | { readonly kind: 'refused'; readonly reason: string; readonly tell: boolean };

export interface HandshakeSettings {
  readonly self: PeerIdentity;
  /** host:port of this node in its own list. */
  readonly selfAddress: string;
}

/** Looks up other nodes in this node's own list. */
export interface PeerDirectory {
  /** The id listed for an address, or null. If several nodes share the address, `claimed` wins if it is among them. */
  idAt(address: string, claimed: NodeId): NodeId | null;
  /** The addresses at which a node may be: one, or several if the list contains no ids. */
  addressesOf(id: NodeId): readonly string[];
  /** The ids listed for an IP address, whatever the port. */
  idsOnHost(host: string): readonly NodeId[];
}

const emptyDirectory: PeerDirectory = { idAt: () => null, addressesOf: () => [], idsOnHost: () => [] };

interface Handshake {
  receive(frame: WireFrame): HandshakeStep;
}

/** The side that opens the stream and sends `hello` first. */
export class DiallerHandshake implements Handshake {
  readonly hello: Hello;
  readonly #settings: HandshakeSettings;
  readonly #peerAddress: string;
  readonly #certificateNames: () => CertificateNames | null;
  #welcome: Welcome | null = null;

  /** `certificateNames` is called once the peer has answered. It returns null for a connection without TLS. */
  constructor(
    settings: HandshakeSettings,
    peerAddress: string,
    expectedId: NodeId | null,
    certificateNames: () => CertificateNames | null = () => null,
  ) {
    this.#settings = settings;
    this.#peerAddress = peerAddress;
    this.#certificateNames = certificateNames;
    this.hello = {
      kind: 'hello',
      protocolVersion: protocolVersion,
      identity: settings.self,
      address: settings.selfAddress,
      expectedId,
    };
  }

  receive(frame: WireFrame): HandshakeStep {
    if (frame.kind === 'refused') return this.#refusedFor(frame.reason);
    if (frame.kind === 'welcome' && this.#welcome === null) return this.#answerWelcome(frame);
    if (frame.kind !== 'admitted' || this.#welcome === null) return outOfOrder(frame, this.#peerAddress);
    const notice = frame.notice === null ? null : sanitize(frame.notice);
    return { kind: 'proven', peer: this.#welcome.identity, frame: null, notice };
  }

  /** Old nodes miss a field in our hello, and call it invalid before they compare the versions. */
  #refusedFor(reason: string): HandshakeStep {
    if (!refusalOfOldNode.test(reason) || !isValid(this.hello)) return refusedByPeer(reason, this.#peerAddress);
    return { kind: 'refused', reason: `the node at ${this.#peerAddress} ${runsOldRelease}`, tell: false };
  }

  #answerWelcome(welcome: Welcome): HandshakeStep {
    if (!isWellFormed(welcome.identity)) return malformed(this.#peerAddress);
    this.#welcome = welcome;
    const { self, selfAddress } = this.#settings;
    const { nodeId } = welcome.identity;
    const node = `node "${nodeId}" at ${this.#peerAddress}`;
    const wrongCertificate = findCertificateMismatch(this.#certificateNames(), nodeId, node);
    if (wrongCertificate !== null) return { kind: 'refused', reason: wrongCertificate, tell: true };
    const mismatch = findMismatch({
      self,
      selfAddress,
      peer: welcome.identity,
      peerAddress: this.#peerAddress,
      peerProtocolVersion: welcome.protocolVersion,
      expectedPeerId: this.hello.expectedId,
      expectedSelfId: null,
    });
    if (mismatch !== null) return { kind: 'refused', reason: mismatch, tell: true };
    return { kind: 'send', frame: { kind: 'confirm' } };
  }
}

/** The side that accepts the stream. */
export class AcceptorHandshake implements Handshake {
  readonly #settings: HandshakeSettings;
  readonly #remoteAddress: string;
  readonly #list: PeerDirectory;
  readonly #certificateNames: CertificateNames | null;
  #hello: Hello | null = null;

  /** `certificateNames` is null for a connection without TLS. */
  constructor(
    settings: HandshakeSettings,
    remoteAddress: string,
    list: PeerDirectory = emptyDirectory,
    certificateNames: CertificateNames | null = null,
  ) {
    this.#settings = settings;
    this.#remoteAddress = remoteAddress;
    this.#list = list;
    this.#certificateNames = certificateNames;
  }

  receive(frame: WireFrame): HandshakeStep {
    if (frame.kind === 'refused') return refusedByPeer(frame.reason, this.#peerName());
    if (frame.kind === 'hello' && this.#hello === null) return this.#answerHello(frame);
    if (frame.kind === 'confirm' && this.#hello !== null) return this.#admit(this.#hello);
    return outOfOrder(frame, this.#peerName());
  }

  #answerHello(hello: Hello): HandshakeStep {
    if (!isValid(hello)) return malformed(this.#remoteAddress);
    const welcome: Welcome = { kind: 'welcome', protocolVersion: protocolVersion, identity: this.#settings.self };
    this.#hello = hello;
    const { nodeId } = hello.identity;
    const wrongCertificate = findCertificateMismatch(this.#certificateNames, nodeId, this.#peerName());
    if (wrongCertificate !== null) return { kind: 'refused', reason: wrongCertificate, tell: true };
    // Refuse a dialler of another version at once, because it may not understand the frames after the welcome.
    if (hello.protocolVersion === protocolVersion) return { kind: 'send', frame: welcome };
    return { kind: 'refused', reason: findMismatch(this.#factsAbout(hello)) ?? 'protocol version', tell: true };
  }

  #admit(hello: Hello): HandshakeStep {
    const { self } = this.#settings;
    const facts = this.#factsAbout(hello);
    const mismatch = findMismatch(facts) ?? findListMismatch(facts);
    if (mismatch !== null) return { kind: 'refused', reason: mismatch, tell: true };
    const notices = [
      findAddressDifference(self, hello, this.#list.addressesOf(hello.identity.nodeId)),
      findTimingConflict(self, hello.identity),
    ].filter((each) => each !== null);
    const notice = notices.length === 0 ? null : notices.join('; ');
    return { kind: 'proven', peer: hello.identity, frame: { kind: 'admitted', notice }, notice };
  }

  #factsAbout(hello: Hello): HandshakeFacts {
    return {
      self: this.#settings.self,
      selfAddress: this.#settings.selfAddress,
      peer: hello.identity,
      peerAddress: hello.address,
      peerProtocolVersion: hello.protocolVersion,
      expectedPeerId: this.#isUnlistedMember(hello) ? null : this.#list.idAt(hello.address, hello.identity.nodeId),
      expectedSelfId: hello.expectedId,
    };
  }

  /**
   * Returns whether the dialler belongs to a founded cluster, which may be ours, and is not in our list. It may then
   * have taken over the address of a listed node that is gone. The transport decides later whether to admit it, as it
   * knows the added members.
   */
  #isUnlistedMember({ identity: { nodeId, clusterId } }: Hello): boolean {
    const own = this.#settings.self.clusterId;
    return clusterId !== null && (own === null || own === clusterId) && this.#list.addressesOf(nodeId).length === 0;
  }

  #peerName(): string {
    if (this.#hello === null) return this.#remoteAddress;
    const { identity, address } = this.#hello;
    return `node "${identity.nodeId}" at ${address} (connected from ${this.#remoteAddress})`;
  }
}

function isValid({ identity, address }: Hello): boolean {
  return isWellFormed(identity) && isPlainText(address);
}

function refusedByPeer(reason: string, peer: string): HandshakeStep {
  return { kind: 'refused', reason: `refused by ${peer}: ${sanitize(reason)}`, tell: false };
}

/** Returns a peer's message if it is safe to log and to show on a terminal. */
function sanitize(message: string): string {
  return isPlainText(message, maxReasonLength) ? message : '(unreadable text)';
}

function malformed(address: string): HandshakeStep {
  return { kind: 'refused', reason: `${address} sent an invalid identity`, tell: true };
}

function outOfOrder(frame: WireFrame, peer: string): HandshakeStep {
  return { kind: 'refused', reason: `${peer} sent a ${frame.kind} frame out of order in the handshake`, tell: true };
}
