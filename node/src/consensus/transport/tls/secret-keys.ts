// Turns the cluster's secret into keys for mutual TLS (ADR 167).
import { createPrivateKey, scryptSync } from 'node:crypto';
import { issueCertificate, type KeyAndCertificate, makeAuthority } from '../../../lib/net/certificates.ts';
import type { NodeId } from '../../raft/types.ts';
import type { PeerTransportOptions, TlsSource } from '../options.ts';

// Nodes connect only if they agree on the name and the cost, so neither can change between releases.
const authorityName = 'tutti cluster secret';
/** Anyone who sees a certificate can test guesses of the secret, so each guess takes 32 MiB and about 0.1 s. */
const cost = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 * 1024 };
const seedBytes = 32;
/** What precedes the seed of an Ed25519 key in PKCS #8 (RFC 8410 section 7). */
const beforeSeed = Buffer.from('302e020100300506032b657004220420', 'hex');

/** A node needs keys in several places, and pays for the slow function only once. */
let latest: { readonly secret: string; readonly authority: KeyAndCertificate } | null = null;

/**
 * Returns the keys with which this node connects: its own, or else new ones from the authority that follows from the
 * secret, or null if it has neither. The first call with a secret blocks for about 0.2 s.
 */
export function keysFor(nodeId: NodeId, { secret, tls }: PeerTransportOptions['security']): TlsSource | null {
  if (tls !== null || secret === null) return tls;
  if (latest?.secret !== secret) latest = { secret, authority: deriveAuthority(secret) };
  const { key, certificate } = issueCertificate(latest.authority, [`DNS:${nodeId}`], Infinity);
  const identity = { key, cert: certificate, ca: latest.authority.certificate, anyAddress: true, isFromSecret: true };
  return () => identity;
}

function deriveAuthority(secret: string): KeyAndCertificate {
  const seed = scryptSync(secret, authorityName, seedBytes, cost);
  const key = createPrivateKey({ key: Buffer.concat([beforeSeed, seed]), format: 'der', type: 'pkcs8' });
  return makeAuthority(authorityName, Infinity, key);
}
