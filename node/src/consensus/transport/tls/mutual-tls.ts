import { constants, X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import * as tls from 'node:tls';
import type { TlsIdentity } from '../options.ts';
import { type CertificateNames, namesInCertificate, unknownCertificate } from './certificate-names.ts';

/** All peers run tutti, so older versions of TLS are not needed. */
const minVersion = 'TLSv1.3';

/**
 * Returns the options for both ends of a connection with mutual TLS. Session resumption is disabled, so that each
 * connection's certificate is checked against the current authorities.
 */
export function mutualTls({ cert, key, ca }: TlsIdentity): tls.TlsOptions & tls.ConnectionOptions {
  const secureOptions = constants.SSL_OP_NO_TICKET;
  return { cert, key, ca, secureOptions, minVersion: minVersion, requestCert: true, rejectUnauthorized: true };
}

/** The dialler's side of one connection with mutual TLS. */
export class TlsClient {
  readonly identity: TlsIdentity;
  readonly #host: string;
  #peerNames: CertificateNames | null = null;

  /** `host` is the host as it was dialled. */
  constructor(identity: TlsIdentity, host: string) {
    this.identity = identity;
    this.#host = host;
  }

  /** Whether this side has accepted the peer's certificate, and the peer may reject ours. One with our secret does not. */
  get mayBeRejected(): boolean {
    return this.#peerNames !== null && this.identity.isFromSecret !== true;
  }

  get peerNames(): CertificateNames {
    return this.#peerNames ?? unknownCertificate;
  }

  /**
   * For `tls.connect`: requires a certificate for the address that was dialled, whatever server name the connection
   * requested. Node.js calls it after it has verified the authority and the dates. The handshake checks the id.
   */
  readonly checkServerIdentity = (_name: string, certificate: tls.PeerCertificate): Error | undefined => {
    const problem = this.identity.anyAddress === true ? undefined : tls.checkServerIdentity(this.#host, certificate);
    if (problem === undefined) this.#peerNames = namesInCertificate(new X509Certificate(certificate.raw));
    return problem;
  };
}

/** Parsing the keys takes longer than a handshake, and a node of a large cluster dials hundreds of peers. */
const contexts = new WeakMap<TlsIdentity, tls.SecureContext>();

/** Starts TLS on an open connection that this node has dialled. */
export function secure(
  socket: Socket,
  { identity, checkServerIdentity }: TlsClient,
  alpnProtocol: string,
): tls.TLSSocket {
  const options = mutualTls(identity);
  const secureContext = contexts.get(identity) ?? tls.createSecureContext(options);
  contexts.set(identity, secureContext);
  return tls.connect({ socket, ...options, secureContext, checkServerIdentity, ALPNProtocols: [alpnProtocol] });
}
