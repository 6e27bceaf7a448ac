import { runsOldRelease } from '../handshake/versions.ts';
import type { TlsIdentity } from '../options.ts';

export const sameKeysRemedy = 'give all nodes the same CLUSTER_SECRET, or give all of them CLUSTER_TLS_CERT_FILE';

const unknownAuthority =
  /SELF_SIGNED|self-signed|UNABLE_TO|unable to (get|verify)|SIGNATURE_FAILURE|signature failure|INVALID_CA/i;

/**
 * Remedies for rejected certificates, by the error from OpenSSL or Node.js. That error is a code if this node accepted
 * the connection, and a sentence if it dialled.
 */
const remedies: readonly (readonly [RegExp, string])[] = [
  [
    /CERT_HAS_EXPIRED|has expired/i,
    'its certificate has expired: renew the one in its CLUSTER_TLS_CERT_FILE, and compare the clocks of both machines',
  ],
  [
    /explicit ECC parameters/,
    "a Mac's LibreSSL writes them by default: create the authority and the keys again with `-pkeyopt ec_param_enc:named_curve`",
  ],
  [/NOT_YET_VALID|not yet valid/i, 'its certificate is not valid yet: compare the clocks of both machines'],
  [
    /DID_NOT_RETURN_A_CERTIFICATE/i,
    'it sent no certificate: set its CLUSTER_TLS_CERT_FILE, CLUSTER_TLS_KEY_FILE and CLUSTER_TLS_CA_FILE',
  ],
  [
    /altname/i,
    'its certificate is for another address: issue one with the listed address in subjectAltName (IP:... or DNS:...)',
  ],
  [
    unknownAuthority,
    'its certificate is from an authority that our CLUSTER_TLS_CA_FILE does not contain: let one authority sign all certificates, or put both authorities into that file on every node',
  ],
  [/alert handshake failure/i, `it has no cluster secret and no certificate, or it ${runsOldRelease}`],
];

/** Describes a failed TLS handshake. A known cause and its remedy come before `reason`, which few people can read. */
export function tlsFailure(peer: string, reason: string, own: TlsIdentity): string {
  const cause =
    own.isFromSecret === true && unknownAuthority.test(reason)
      ? `the cluster secrets differ, unless it has its own certificate: ${sameKeysRemedy}`
      : remedies.find(([pattern]) => pattern.test(reason))?.[1];
  return `the TLS handshake with ${peer} failed: ${cause === undefined ? reason : `${cause} (${reason})`}`;
}

/** Returns whether the error of OpenSSL or Node.js is a TLS failure. Such a failure lasts until an operator acts. */
export function isTlsFailure(reason: string): boolean {
  return /\b(SSL|TLS|EPROTO|certificate|self-signed|altname)/i.test(reason);
}

/** Removes the thread id from an error of OpenSSL, which would make each attempt look like a new problem. */
export function stripThreadId(reason: string): string {
  return reason.replace(/\b[0-9A-F]{8,}:error:/g, '').trim();
}
