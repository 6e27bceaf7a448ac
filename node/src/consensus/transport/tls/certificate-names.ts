import type { X509Certificate } from 'node:crypto';
import { isPlainText } from '../../../lib/text/names.ts';
import type { NodeId } from '../../raft/types.ts';

/** A certificate may contain hundreds of names, and an unknown peer's must not flood the log. */
const maxTextLength = 500;

/** The names in the certificate that a node presented on a connection with mutual TLS. */
export interface CertificateNames {
  /** Whether the certificate belongs to the node with this id. */
  readonly include: (id: NodeId) => boolean;
  /** The names as text, for messages. */
  readonly text: string;
}

/** For a connection whose certificate is not known. It belongs to no node. */
export const unknownCertificate: CertificateNames = { include: () => false, text: 'an unknown name' };

/**
 * Reads only the names in subjectAltName, and compares them exactly: wildcards and the common name do not count (RFC
 * 9525).
 */
export function namesInCertificate(certificate: X509Certificate): CertificateNames {
  const names = certificate.subjectAltName ?? '';
  return {
    include: (id) => certificate.checkHost(id, { subject: 'never', wildcards: false }) === id,
    text: names !== '' && isPlainText(names, maxTextLength) ? names : 'a name that cannot be displayed',
  };
}

/**
 * Returns why a node with this certificate may not use this id, or null. Without this check, the key of one node would
 * be enough to vote as another. `names` is null on a connection without TLS; `node` is how messages refer to the node.
 */
export function findCertificateMismatch(names: CertificateNames | null, id: NodeId, node: string): string | null {
  if (names === null || names.include(id)) return null;
  return (
    `the certificate of ${node} is for ${names.text}, not for "${id}": give each node its own certificate, with its id as a DNS name ` +
    `in subjectAltName (DNS:${id})`
  );
}
