// Writes X.509 certificates (RFC 5280). Node.js can sign but not write them, and users may have no openssl.
import { createHash, createPrivateKey, generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto';
import { isIPv4 } from 'node:net';

/** A private key and its certificate, both in PEM. */
export interface KeyAndCertificate {
  readonly key: string;
  readonly certificate: string;
}

/** What a certificate takes from its authority: the private key in PEM, the name in DER, and the id of the key. */
interface Issuer {
  readonly key: string;
  readonly name: Buffer;
  readonly keyId: Buffer;
}

const tags = { integer: 2, bits: 3, octets: 4, utf8: 12, utcTime: 23, time: 24, sequence: 48, set: 49 } as const;
const contextTags = { keyId: 0x80, dnsName: 0x82, ipAddress: 0x87, version: 0xa0, extensions: 0xa3 } as const;

const hex = (digits: string): Buffer => Buffer.from(digits, 'hex');
const sequence = (...parts: readonly Buffer[]): Buffer => der(tags.sequence, ...parts);
const nameOf = (text: string): Buffer => sequence(der(tags.set, sequence(oids.commonName, der(tags.utf8, text))));
const extension = (oid: Buffer, value: Buffer): Buffer => sequence(oid, der(tags.octets, value));
const criticalExtension = (oid: Buffer, value: Buffer): Buffer => sequence(oid, derTrue, der(tags.octets, value));
const keyIdOf = (publicKey: Buffer): Buffer => createHash('sha256').update(publicKey).digest().subarray(0, 20);

const derTrue = hex('0101ff');
const certificateSigning = hex('03020204');
const oids = {
  commonName: hex('0603550403'),
  subjectKeyId: hex('0603551d0e'),
  keyUsage: hex('0603551d0f'),
  subjectAltName: hex('0603551d11'),
  basicConstraints: hex('0603551d13'),
  authorityKeyId: hex('0603551d23'),
  extendedKeyUsage: hex('0603551d25'),
  serverAuth: hex('06082b06010505070301'),
  clientAuth: hex('06082b06010505070302'),
};
/** By the type of the authority's key, since users may bring their own authority. */
const signatureAlgorithms: Readonly<Record<string, { readonly id: Buffer; readonly digest: string | null }>> = {
  ec: { id: sequence(hex('06082a8648ce3d040302')), digest: 'sha256' },
  rsa: { id: sequence(hex('06092a864886f70d01010b0500')), digest: 'sha256' },
  ed25519: { id: sequence(hex('06032b6570')), digest: null },
};

/** Creates a self-signed authority. If `days` is Infinity, no date limits it, so no clock has to be right. */
export function makeAuthority(name: string, days: number): KeyAndCertificate {
  return create(nameOf(name), null, days, [
    criticalExtension(oids.basicConstraints, sequence(derTrue)),
    criticalExtension(oids.keyUsage, certificateSigning),
  ]);
}

/**
 * Creates a key and a certificate for a TLS server or client with these names, such as "DNS:a" and "IP:10.0.0.1". Throws
 * for other kinds of names, and if the authority's key is of an unknown type or does not belong to its certificate.
 */
export function issueCertificate(
  authority: KeyAndCertificate,
  names: readonly string[],
  days: number,
): KeyAndCertificate {
  const issuer = issuerOf(authority);
  return create(nameOf('tutti'), issuer, days, [
    extension(oids.subjectAltName, sequence(...names.map(alternativeName))),
    extension(oids.extendedKeyUsage, sequence(oids.serverAuth, oids.clientAuth)),
    // While one authority replaces another of the same name, only this id tells them apart.
    extension(oids.authorityKeyId, sequence(der(contextTags.keyId, issuer.keyId))),
  ]);
}

/** Returns whether the key spells out its curve instead of naming it. Node.js refuses such a certificate in a chain. */
export function hasExplicitCurve({ publicKey }: X509Certificate): boolean {
  if (publicKey.asymmetricKeyType !== 'ec') return false;
  const [algorithm] = partsOf(publicKey.export({ type: 'spki', format: 'der' }));
  const [, curve] = partsOf(algorithm!);
  return curve![0] === tags.sequence;
}

/** Without an issuer, the new key signs its own certificate. */
function create(name: Buffer, issuer: Issuer | null, days: number, extensions: readonly Buffer[]): KeyAndCertificate {
  const { publicKey, privateKey: key } = generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'der' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const signer = issuer ?? { key, name };
  const algorithm = signatureAlgorithms[createPrivateKey(signer.key).asymmetricKeyType!];
  if (algorithm === undefined) throw new Error('the key of the authority must be an ECDSA, RSA or Ed25519 key');
  // The first byte keeps the number positive, and free of leading zeros.
  const serial = der(tags.integer, Buffer.of(1), randomBytes(16));
  const keyId = extension(oids.subjectKeyId, der(tags.octets, keyIdOf(publicKey)));
  const signed = sequence(
    der(contextTags.version, der(tags.integer, Buffer.of(2))),
    serial,
    algorithm.id,
    signer.name,
    validity(days),
    name,
    publicKey,
    der(contextTags.extensions, sequence(keyId, ...extensions)),
  );
  const signature = der(tags.bits, Buffer.of(0), sign(algorithm.digest, signed, signer.key));
  return { key, certificate: new X509Certificate(sequence(signed, algorithm.id, signature)).toString() };
}

/** Copies the name and the key id from the certificate, because each tool encodes and computes them in its own way. */
function issuerOf({ key, certificate }: KeyAndCertificate): Issuer {
  const parsed = new X509Certificate(certificate);
  if (!parsed.checkPrivateKey(createPrivateKey(key)))
    throw new Error('the key of the authority does not belong to its certificate');
  // A certificate of version 1 has neither a version nor extensions.
  const fields = partsOf(partsOf(parsed.raw)[0]!).filter(([tag]) => tag !== contextTags.version);
  const [name, publicKey, extensions] = fields.slice(4);
  const all = extensions === undefined ? [] : partsOf(contentOf(extensions)).map(partsOf);
  const keyId = all.find(([oid]) => oid!.equals(oids.subjectKeyId))?.at(-1);
  return { key, name: name!, keyId: keyId === undefined ? keyIdOf(publicKey!) : contentOf(contentOf(keyId)) };
}

function alternativeName(name: string): Buffer {
  const value = name.slice(name.indexOf(':') + 1);
  if (name.startsWith('DNS:')) return der(contextTags.dnsName, value);
  if (!isIPv4(value)) throw new Error(`"${name}" is neither a DNS name nor an IPv4 address`);
  return der(contextTags.ipAddress, Buffer.from(value.split('.').map(Number)));
}

/** A certificate begins an hour early, because this machine's clock may be ahead of the nodes' clocks. */
function validity(days: number): Buffer {
  if (days === Infinity) return sequence(der(tags.utcTime, '200101000000Z'), der(tags.time, '99991231235959Z'));
  const inHours = (hours: number): Buffer => {
    const digits = new Date(Date.now() + hours * 3_600_000).toISOString().replace(/[-T:]|\.\d+/g, '');
    return digits < '2050' ? der(tags.utcTime, digits.slice(2)) : der(tags.time, digits);
  };
  return sequence(inHours(-1), inHours(days * 24));
}

/** Encodes a value of less than 64 KiB in DER. */
function der(tag: number, ...parts: readonly (Buffer | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const { length } = content;
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Buffer.of(tag, ...size), content]);
}

/** Returns the content of the first DER value in these bytes, which Node.js has already checked. */
function contentOf(bytes: Buffer): Buffer {
  const sizeBytes = Math.max(0, bytes[1]! - 128);
  return bytes.subarray(2 + sizeBytes).subarray(0, sizeBytes === 0 ? bytes[1] : bytes.readUIntBE(2, sizeBytes));
}

/** Splits a DER sequence into its values. */
function partsOf(value: Buffer): readonly Buffer[] {
  const parts: Buffer[] = [];
  for (let rest = contentOf(value); rest.length > 0; rest = rest.subarray(parts.at(-1)!.length)) {
    const { byteOffset, length } = contentOf(rest);
    parts.push(rest.subarray(0, byteOffset - rest.byteOffset + length));
  }
  return parts;
}
