import { isPlainText } from '../../../lib/text/names.ts';
import type { NodeId } from '../../raft/types.ts';
import { type Admitted, type Hello, protocolVersion, type Welcome, type WireFrame } from '../codec/frames.ts';
import { type CertificateNames, findCertificateMismatch } from '../tls/certificate-names.ts';
import type { PeerIdentity } from '../transport.ts';
import {
  cannotRead,
  findAddressDifference,
  findListMismatch,
  findMismatch,
  findTimingConflict,
  type HandshakeFacts,
  isWellFormed,
} from './identity-check.ts';
import { isProofValid, makeProof, nonceBytes } from './proof.ts';

/** The time limit for a handshake. Over the slowest path, a handshake takes a tenth of this. */
export const handshakeTimeoutMs = 3_000;

/** Our own messages contain at most six names, so a longer message does not come from tutti. */
const maxReasonLength = 2_000;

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
  readonly secret: string | null;
  /** `nonceBytes` random bytes, new for each handshake. */
  readonly nonce: Uint8Array;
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

/**
 * The side that opens the stream and sends `hello` first. It also proves the secret first, so that an attacker who
 * connects gets no proof from the acceptor with which to guess a weak secret.
 */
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
      nonce: settings.nonce,
    };
  }

  receive(frame: WireFrame): HandshakeStep {
    if (frame.kind === 'refused') return refusedByPeer(frame.reason, this.#peerAddress);
    if (frame.kind === 'welcome' && this.#welcome === null) return this.#answerWelcome(frame);
    if (frame.kind === 'admitted' && this.#welcome !== null) return this.#checkAdmitted(this.#welcome, frame);
    return outOfOrder(frame, this.#peerAddress);
  }

  #answerWelcome(welcome: Welcome): HandshakeStep {
    if (!isValid(welcome)) return malformed(this.#peerAddress);
    this.#welcome = welcome;
    const { self, selfAddress, secret } = this.#settings;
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
    return { kind: 'send', frame: { kind: 'proof', mac: makeProof(secret, 'dialler', this.hello, welcome) } };
  }

  #checkAdmitted(welcome: Welcome, { mac, notice }: Admitted): HandshakeStep {
    const { self, secret } = this.#settings;
    if (!isProofValid(mac, secret, 'acceptor', this.hello, welcome)) {
      const them = `node "${welcome.identity.nodeId}" at ${this.#peerAddress}`;
      return { kind: 'refused', reason: secretMismatch(secret, mac, `node "${self.nodeId}"`, them), tell: true };
    }
    return { kind: 'proven', peer: welcome.identity, frame: null, notice: notice === null ? null : sanitize(notice) };
  }
}

/** The side that accepts the stream. */
export class AcceptorHandshake implements Handshake {
  readonly #settings: HandshakeSettings;
  readonly #remoteAddress: string;
  readonly #list: PeerDirectory;
  readonly #certificateNames: CertificateNames | null;
  #greeting: { readonly hello: Hello; readonly welcome: Welcome } | null = null;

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
    if (frame.kind === 'refused') return refusedByPeer(this.#ownReason() ?? frame.reason, this.#peerName());
    if (frame.kind === 'hello' && this.#greeting === null) return this.#answerHello(frame);
    if (frame.kind === 'proof' && this.#greeting !== null)
      return this.#checkProof(this.#greeting.hello, this.#greeting.welcome, frame.mac);
    return outOfOrder(frame, this.#peerName());
  }

  /** Returns this node's words for the refusal of a dialler that is too old, which does not know the remedy. */
  #ownReason(): string | null {
    const hello = this.#greeting?.hello;
    if (hello === undefined || !cannotRead(hello.identity, this.#settings.self)) return null;
    return findMismatch(this.#factsAbout(hello));
  }

  #answerHello(hello: Hello): HandshakeStep {
    if (!isValid(hello) || !isPlainText(hello.address)) return malformed(this.#remoteAddress);
    const { self, nonce } = this.#settings;
    const welcome: Welcome = { kind: 'welcome', protocolVersion: protocolVersion, identity: self, nonce };
    this.#greeting = { hello, welcome };
    const { nodeId } = hello.identity;
    const wrongCertificate = findCertificateMismatch(this.#certificateNames, nodeId, this.#peerName());
    if (wrongCertificate !== null) return { kind: 'refused', reason: wrongCertificate, tell: true };
    // Refuse a dialler of another version at once, because it may not understand the frames after the welcome.
    if (hello.protocolVersion === protocolVersion) return { kind: 'send', frame: welcome };
    return { kind: 'refused', reason: findMismatch(this.#factsAbout(hello)) ?? 'protocol version', tell: true };
  }

  // The proof is checked first, so that a peer without the secret learns nothing about this node's list and cluster
  // from a refusal.
  #checkProof(hello: Hello, welcome: Welcome, mac: Uint8Array): HandshakeStep {
    const { self, secret } = this.#settings;
    if (!isProofValid(mac, secret, 'dialler', hello, welcome)) {
      return {
        kind: 'refused',
        reason: secretMismatch(secret, mac, `node "${self.nodeId}"`, this.#peerName()),
        tell: true,
      };
    }
    const facts = this.#factsAbout(hello);
    const mismatch = findMismatch(facts) ?? findListMismatch(facts);
    if (mismatch !== null) return { kind: 'refused', reason: mismatch, tell: true };
    const notices = [
      findAddressDifference(self, hello, this.#list.addressesOf(hello.identity.nodeId)),
      findTimingConflict(self, hello.identity),
    ].filter((each) => each !== null);
    const notice = notices.length === 0 ? null : notices.join('; ');
    const frame: WireFrame = { kind: 'admitted', mac: makeProof(secret, 'acceptor', hello, welcome), notice };
    return { kind: 'proven', peer: hello.identity, frame, notice };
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
    if (this.#greeting === null) return this.#remoteAddress;
    const { identity, address } = this.#greeting.hello;
    return `node "${identity.nodeId}" at ${address} (connected from ${this.#remoteAddress})`;
  }
}

function isValid({ identity, nonce }: Hello | Welcome): boolean {
  return isWellFormed(identity) && nonce.length === nonceBytes;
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

/** Returns a message that says how the secrets differ, without revealing them. */
function secretMismatch(secret: string | null, mac: Uint8Array, us: string, them: string): string {
  if (secret === null) return `${them} has a cluster secret, but ${us} has none`;
  if (mac.length === 0) return `${us} requires the cluster secret, but ${them} has none`;
  return `the cluster secrets of ${us} and ${them} differ`;
}
