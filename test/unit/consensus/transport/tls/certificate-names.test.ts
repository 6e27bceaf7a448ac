import { X509Certificate } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { issueCertificate, makeAuthority } from '../../../../../node/src/lib/net/certificates.ts';
import {
  findCertificateMismatch,
  namesInCertificate,
  unknownCertificate,
} from '../../../../../node/src/consensus/transport/tls/certificate-names.ts';

const authority = makeAuthority('test', 1);
const namesOf = (...names: readonly string[]): ReturnType<typeof namesInCertificate> =>
  namesInCertificate(new X509Certificate(issueCertificate(authority, names, 1).certificate));

describe('certificate names', () => {
  it.each<[readonly string[], string, boolean]>([
    [['DNS:us-east1-1', 'IP:10.0.0.1'], 'us-east1-1', true],
    [['DNS:a', 'DNS:b'], 'b', true],
    [['DNS:a'], 'A', false],
    [['DNS:*.example'], 'b.example', false],
    [['DNS:a.example'], '.example', false],
    [['DNS:a.example'], 'a', false],
    [['IP:10.0.0.1'], '10.0.0.1', false],
    // This is the common name, which does not count.
    [['DNS:a'], 'tutti', false],
  ])('%j include "%s": %s', (names, id, expected) => {
    expect(namesOf(...names).include(id)).toBe(expected);
  });

  it('are reported with the remedy if they do not match; without TLS there is nothing to check', () => {
    expect(findCertificateMismatch(namesOf('DNS:a', 'IP:10.0.0.1'), 'b', 'node "b" at b:7000')).toMatch(
      /certificate of node "b" at b:7000 is for DNS:a, IP Address:10\.0\.0\.1, not for "b": .*DNS:b/,
    );
    expect(findCertificateMismatch(null, 'b', 'b')).toBeNull();
    expect(findCertificateMismatch(namesOf('DNS:b'), 'b', 'b')).toBeNull();
  });

  it('match no node if the certificate is not known', () => {
    expect(findCertificateMismatch(unknownCertificate, 'b', 'node "b"')).toMatch(/not for "b"/);
  });
});
