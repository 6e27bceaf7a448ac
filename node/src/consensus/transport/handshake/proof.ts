import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Hello, Welcome } from '../codec/frames.ts';

/** The number of random bytes that each side contributes, so that no proof can be used twice. */
export const nonceBytes = 32;

export type HandshakeSide = 'dialler' | 'acceptor';

/**
 * Returns the proof that `side` knows the secret. It is an HMAC-SHA256 over the side, both nonces, and everything that
 * both sides have said except their timings and formats, so it is valid only for this handshake. Without a secret, the
 * proof is empty. It authenticates the opening of the stream, not the frames that follow: on a network where others can
 * change packets, use TLS.
 */
export function makeProof(secret: string | null, side: HandshakeSide, hello: Hello, welcome: Welcome): Uint8Array {
  if (secret === null) return new Uint8Array();
  const transcript = [side, ...transcriptOf(hello), hello.address, hello.expectedId, ...transcriptOf(welcome)];
  // The JSON of a flat array keeps the boundaries between the texts, so different transcripts never produce the same
  // bytes.
  return createHmac('sha256', secret).update(JSON.stringify(transcript)).digest();
}

export function isProofValid(
  mac: Uint8Array,
  secret: string | null,
  side: HandshakeSide,
  hello: Hello,
  welcome: Welcome,
): boolean {
  const expected = makeProof(secret, side, hello, welcome);
  // The length is not secret. The contents are compared in constant time.
  return mac.length === expected.length && timingSafeEqual(mac, expected);
}

function transcriptOf({ protocolVersion, identity, nonce }: Hello | Welcome): readonly (string | number | null)[] {
  const { nodeId, incarnation, session, clusterId, listedSize, region, apiAddress, electionPriority } = identity;
  const { listedHash = null } = identity;
  const fields = [
    nodeId,
    incarnation,
    session,
    clusterId,
    listedSize,
    listedHash,
    region,
    apiAddress,
    electionPriority,
  ];
  return [protocolVersion, ...fields, ...(identity.isLearner ? ['learner'] : []), Buffer.from(nonce).toString('hex')];
}
