import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, createServer } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Authorities, openAuthorities } from '../../../../../infra/src/cloud/keys/authorities.ts';
import { tlsFailure } from '../../../../../node/src/consensus/transport/tls/failures.ts';
import { lastGoodKeys } from '../../../../../node/src/consensus/transport/tls/last-good-keys.ts';
import { mutualTls } from '../../../../../node/src/consensus/transport/tls/mutual-tls.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import {
  issueCertificate,
  type KeyAndCertificate,
  makeAuthority,
} from '../../../../../node/src/lib/net/certificates.ts';
import { openssl } from '../../../../cloud/provider/openssl.ts';

const names = ['DNS:a', 'DNS:a.example', 'IP:10.0.200.1'];
const ecKey = 'genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256';

/** Lets openssl check the certificate as that of a server and of a client. Throws with its reason. */
function verify(ca: string, { certificate }: KeyAndCertificate, ...options: readonly string[]): void {
  const checks = '-CAfile @ca -check_ss_sig -auth_level 2 -verify_hostname a.example -verify_ip 10.0.200.1'.split(' ');
  for (const purpose of ['sslserver', 'sslclient']) {
    const args = ['verify', ...checks, ...options, '-purpose', purpose, '@certificate'];
    expect(openssl(args, { ca, certificate })).toContain(': OK');
  }
}

/** Lets openssl create a key and a certificate, which is self-signed unless the options name an authority. */
function fromOpenssl(
  keyCommand: string,
  options: readonly string[] = [],
  files: Record<string, string> = {},
): KeyAndCertificate {
  const key = openssl(keyCommand.split(' '));
  const args = ['req', '-x509', '-key', '@key', '-subj', '/CN=tutti dev', ...options];
  return { key, certificate: openssl(args, { key, ...files }) };
}

function folderWith({ key, certificate }: KeyAndCertificate): string {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-authority-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'authority.pem'), key + certificate);
  return folder;
}

it.each([365, 20_000])('a certificate for %i days passes the strict checks of openssl until it expires', (days) => {
  const authority = makeAuthority('tutti ü', Infinity);
  const issued = issueCertificate(authority, names, days);
  const verifyOn = (day: number): void =>
    verify(authority.certificate, issued, '-x509_strict', '-attime', (Date.now() / 1000 + day * 86_400).toFixed(0));
  for (const day of [-0.01, 0, days - 0.1]) verifyOn(day);
  expect(() => verifyOn(-0.1)).toThrow('not yet valid');
  expect(() => verifyOn(days + 0.1)).toThrow('has expired');
  expect(new X509Certificate(issued.certificate).ca).toBe(false);
});

describe('an existing authority', () => {
  // Go writes the name as a PrintableString, and the provider may compute the key id in any way.
  const config = `[req]\nstring_mask=default\nx509_extensions=own\n[own]\nbasicConstraints=critical,CA:TRUE
keyUsage=critical,keyCertSign,cRLSign,digitalSignature\nsubjectKeyIdentifier=0123456789abcdef`;

  it.each([
    ['of tutti 0.5.0', ecKey, []],
    ["in the form of Pulumi's TLS provider", 'ecparam -name prime256v1 -genkey -noout', ['-config', '@config']],
    ['with an RSA key and a longer name', 'genrsa 2048', ['-subj', '/C=DE/O=shop/CN=load']],
    ['with an Ed25519 key', 'genpkey -algorithm ed25519', []],
    ['with an Ed25519 key that never expires', 'genpkey -algorithm ed25519', ['-days', '2900000']],
    ['with a P-384 key', 'genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-384', []],
    [
      'with a name in several string types',
      'genrsa 3072',
      ['-config', '@config', '-utf8', '-subj', '/DC=shop/O=Müller+OU=日本/CN=load/emailAddress=a@b.example'],
    ],
    ['without extensions', ecKey, ['-config', '/dev/null', '-subj', '/CN=old']],
  ])('%s signs, also while another replaces it', (_, keyCommand, options) => {
    const folder = folderWith(fromOpenssl(keyCommand, options, { config }));
    const steps = ([null, 'add', 'switch', 'drop'] as const).map((step) => openAuthorities(folder, 'tutti dev', step));
    const expectTrust = ({ trusted }: Authorities, { signing }: Authorities): void =>
      verify(trusted, issueCertificate(signing, names, 1));
    for (const [at, later] of steps.slice(1).entries()) {
      expectTrust(later, steps[at]!);
      expectTrust(steps[at]!, later);
    }
    expect(() => expectTrust(steps[3]!, steps[0]!)).toThrow('unable to get local issuer');
  });

  it('signs nothing with the wrong key, or for a name that cannot be encoded', () => {
    const authority = makeAuthority('one', 1);
    const { key } = makeAuthority('another', 1);
    expect(() => issueCertificate({ ...authority, key }, names, 1)).toThrow('does not belong');
    expect(() => issueCertificate(authority, ['IP:::1'], 1)).toThrow('nor an IPv4 address');
  });
});

it('explicit curve parameters are refused with the remedy, by a peer and by tutti cloud keys', async () => {
  const explicit = fromOpenssl(`${ecKey} -pkeyopt ec_param_enc:explicit`);
  expect(() => openAuthorities(folderWith(explicit), 'tutti', null)).toThrow(/authority\.pem has explicit curve/);

  const { key, certificate: cert } = issueCertificate(explicit, ['IP:127.0.0.1'], 1);
  const identity = { key, cert, ca: explicit.certificate };
  // A node without peers can work with these keys, so it still starts.
  expect(() => lastGoodKeys(() => identity, silentLog)).not.toThrow();
  const server = createServer(mutualTls(identity)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1', mutualTls(identity));
  const [error] = (await once(client, 'error')) as [Error];
  expect(tlsFailure('b', error.message, { cert: '', key: '', ca: '' })).toContain('ec_param_enc:named_curve');
});
