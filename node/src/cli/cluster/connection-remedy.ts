const unknownAuthority =
  'its certificate is from an authority that is not trusted here: name the file with that authority’s certificate with --ca or TUTTI_CA_FILE';

/** What to do about a failed connection to a node, by the code of the error. */
const remedies: Readonly<Record<string, string>> = {
  SELF_SIGNED_CERT_IN_CHAIN: unknownAuthority,
  DEPTH_ZERO_SELF_SIGNED_CERT: unknownAuthority,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: unknownAuthority,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: unknownAuthority,
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate is for another address: use one that is in its subjectAltName',
  CERT_HAS_EXPIRED: 'renew its certificate (API_TLS_CERT_FILE), and compare the clocks of both machines',
};

/** OpenSSL's words for an answer that is not TLS. */
const isNotTls = /wrong version number|packet length too long/i;

/** Returns the remedy to append to the message about this error, or an empty text if none is known. */
export function connectionRemedy({ code = '', message }: NodeJS.ErrnoException, isSecure: boolean): string {
  if (isNotTls.test(message)) return '; it does not speak HTTPS: write its address with http://';
  // A server that expects TLS ends a connection that begins with anything else.
  if (code === 'ECONNRESET' && !isSecure) return '; if it speaks HTTPS, write its address with https://';
  const remedy = remedies[code];
  return remedy === undefined ? '' : `; ${remedy}`;
}
