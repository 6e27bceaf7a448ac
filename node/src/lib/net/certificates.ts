// Makes X.509 certificates (RFC 5280), because users may have no openssl. A library writes them, and Node.js signs them.
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto';
import { isIPv4 } from 'node:net';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';

/** A private key and its certificate, both in PEM. */
export interface KeyAndCertificate {
  readonly key: string;
  readonly certificate: string;
}

/** By the type of the authority's key, since users may bring their own authority (RFC 5758, 4055 and 8410). */
const signatures: Readonly<Record<string, Partial<x509.AlgorithmIdentifier> & { readonly digest: string | null }>> = {
  ec: { algorithm: '1.2.840.10045.4.3.2', digest: 'sha256' },
  rsa: { algorithm: '1.2.840.113549.1.1.11', parameters: null, digest: 'sha256' },
  ed25519: { algorithm: '1.3.101.112', digest: null },
};
const commonName = '2.5.4.3';
const sequenceTag = 0x30;
const hourMs = 3_600_000;

/** Creates a self-signed authority. If `days` is Infinity, no date limits it, so no clock has to be right. */
export function makeAuthority(name: string, days: number, key: KeyObject = newKey()): KeyAndCertificate {
  return create(name, key, null, days, [
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: true }), true),
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.keyCertSign), true),
  ]);
}

/**
 * Creates a key and a certificate for a TLS server or client with these names, such as "DNS:a" and "IP:10.0.0.1". Throws
 * for other kinds of names, and if the authority's key is of an unknown type or does not belong to its certificate.
 */
export function issueCertificate(
  { key, certificate }: KeyAndCertificate,
  names: readonly string[],
  days: number,
): KeyAndCertificate {
  const parsed = new X509Certificate(certificate);
  if (!parsed.checkPrivateKey(createPrivateKey(key)))
    throw new Error('the key of the authority does not belong to its certificate');
  // The name and the key id come from the certificate, because each tool encodes and computes them in its own way.
  const { subject, subjectPublicKeyInfo, extensions } = AsnConvert.parse(parsed.raw, x509.Certificate).tbsCertificate;
  const ownId = extensions?.find(({ extnID }) => extnID === x509.id_ce_subjectKeyIdentifier)?.extnValue;
  const keyIdentifier = ownId ? AsnConvert.parse(ownId, x509.KeyIdentifier) : keyIdOf(subjectPublicKeyInfo);
  return create('tutti', newKey(), { key, subject }, days, [
    extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(names.map(alternativeName))),
    extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([x509.id_kp_serverAuth, x509.id_kp_clientAuth])),
    // While one authority replaces another of the same name, only this id tells them apart.
    extension(x509.id_ce_authorityKeyIdentifier, new x509.AuthorityKeyIdentifier({ keyIdentifier })),
  ]);
}

/** Returns whether the key spells out its curve instead of naming it. Node.js refuses such a certificate in a chain. */
export function hasExplicitCurve({ publicKey, raw }: X509Certificate): boolean {
  const { parameters } = AsnConvert.parse(raw, x509.Certificate).tbsCertificate.subjectPublicKeyInfo.algorithm;
  return publicKey.asymmetricKeyType === 'ec' && new Uint8Array(parameters!)[0] === sequenceTag;
}

function newKey(): KeyObject {
  const { privateKey } = generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  return createPrivateKey(privateKey);
}

/** Without an issuer, the key signs its own certificate. */
function create(
  name: string,
  privateKey: KeyObject,
  issuer: { readonly key: string; readonly subject: x509.Name } | null,
  days: number,
  extensions: readonly x509.Extension[],
): KeyAndCertificate {
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  const publicKey = createPublicKey(privateKey).export({ type: 'spki', format: 'der' });
  const subject = nameOf(name);
  const signer = issuer ?? { key, subject };
  const signature = signatures[createPrivateKey(signer.key).asymmetricKeyType!];
  if (signature === undefined) throw new Error('the key of the authority must be an ECDSA, RSA or Ed25519 key');
  const signatureAlgorithm = new x509.AlgorithmIdentifier(signature);
  const subjectPublicKeyInfo = AsnConvert.parse(publicKey, x509.SubjectPublicKeyInfo);
  const keyId = extension(x509.id_ce_subjectKeyIdentifier, keyIdOf(subjectPublicKeyInfo));
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // The first byte keeps the number positive, and free of leading zeros.
    serialNumber: Uint8Array.of(1, ...randomBytes(16)).buffer,
    signature: signatureAlgorithm,
    issuer: signer.subject,
    validity: validityOf(days),
    subject,
    subjectPublicKeyInfo,
    extensions: new x509.Extensions([keyId, ...extensions]),
  });
  const signatureValue = Uint8Array.from(sign(signature.digest, der(tbsCertificate), signer.key)).buffer;
  const signed = new x509.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue });
  return { key, certificate: new X509Certificate(der(signed)).toString() };
}

const der = (value: object): Buffer => Buffer.from(AsnConvert.serialize(value));

const extension = (extnID: string, value: object, critical = false): x509.Extension =>
  new x509.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });

const keyIdOf = (publicKey: x509.SubjectPublicKeyInfo): x509.KeyIdentifier =>
  new x509.KeyIdentifier(Uint8Array.from(createHash('sha256').update(der(publicKey)).digest().subarray(0, 20)).buffer);

function nameOf(utf8String: string): x509.Name {
  const part = new x509.AttributeTypeAndValue({ type: commonName, value: new x509.AttributeValue({ utf8String }) });
  return new x509.Name([new x509.RelativeDistinguishedName([part])]);
}

function alternativeName(name: string): x509.GeneralName {
  const value = name.slice(name.indexOf(':') + 1);
  if (name.startsWith('DNS:')) return new x509.GeneralName({ dNSName: value });
  if (!isIPv4(value)) throw new Error(`"${name}" is neither a DNS name nor an IPv4 address`);
  return new x509.GeneralName({ iPAddress: value });
}

/** A certificate begins an hour early, because this machine's clock may be ahead of the nodes' clocks. */
function validityOf(days: number): x509.Validity {
  const [from, to] =
    days === Infinity
      ? ['2020-01-01T00:00:00Z', '9999-12-31T23:59:59Z']
      : [Date.now() - hourMs, Date.now() + days * 24 * hourMs];
  return new x509.Validity({ notBefore: new Date(from), notAfter: new Date(to) });
}
