import { generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto';

/** The files for mutual TLS, in PEM, under the names that node:tls gives them. */
export interface ClusterKeys {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

const tags = { integer: 2, bits: 3, octets: 4, utf8: 12, utcTime: 23, time: 24, sequence: 48, set: 49 } as const;
const contextTags = { dnsName: 0x82, version: 0xa0, extensions: 0xa3 } as const;

/** Encodes a value of less than 64 KiB in DER. */
function der(tag: number, ...parts: readonly (Buffer | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const { length } = content;
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Buffer.of(tag, ...size), content]);
}

const sequence = (...parts: readonly Buffer[]): Buffer => der(tags.sequence, ...parts);
const hex = (digits: string): Buffer => Buffer.from(digits, 'hex');

const commonName = hex('0603550403');
const subjectAltName = hex('0603551d11');
const basicConstraints = hex('0603551d13');
const ecdsaWithSha256 = sequence(hex('06082a8648ce3d040302'));
const derTrue = hex('0101ff');
/** The keys end with the Job, so no date limits them, and no clock has to be right. */
const validity = sequence(der(tags.utcTime, '200101000000Z'), der(tags.time, '99991231235959Z'));

const nameOf = (text: string): Buffer => sequence(der(tags.set, sequence(commonName, der(tags.utf8, text))));

/**
 * Creates an authority, and one certificate for all these DNS names (RFC 5280), since the pods of a Job share their
 * Secret. The authority's key is dropped. Node.js can sign but not write a certificate, and users may have no openssl.
 */
export function createClusterKeys(names: readonly string[]): ClusterKeys {
  const authority = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const nodes = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const issuer = nameOf('tutti authority');
  const issue = (serial: number, subject: Buffer, key: KeyObject, extension: Buffer): string => {
    const signed = sequence(
      der(contextTags.version, der(tags.integer, Buffer.of(2))),
      der(tags.integer, Buffer.of(serial)),
      ecdsaWithSha256,
      issuer,
      validity,
      subject,
      key.export({ type: 'spki', format: 'der' }),
      der(contextTags.extensions, sequence(extension)),
    );
    const signature = der(tags.bits, Buffer.of(0), sign('sha256', signed, authority.privateKey));
    return new X509Certificate(sequence(signed, ecdsaWithSha256, signature)).toString();
  };
  const dnsNames = sequence(...names.map((name) => der(contextTags.dnsName, name)));
  return {
    ca: issue(1, issuer, authority.publicKey, sequence(basicConstraints, derTrue, der(tags.octets, sequence(derTrue)))),
    cert: issue(2, nameOf('tutti'), nodes.publicKey, sequence(subjectAltName, der(tags.octets, dnsNames))),
    key: nodes.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}
