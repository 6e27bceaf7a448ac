import { randomBytes } from 'node:crypto';
import { issueCertificate } from '../../../../node/src/lib/net/certificates.ts';
import type { Secrets } from '../../google/secrets.ts';
import type { Authorities } from './authorities.ts';

const nodeDays = 365;

export interface NodeSecret {
  readonly id: string;
  /** Null if the address of the node changes. */
  readonly internalIp: string | null;
  /** The full name of the secret. */
  readonly secret: string;
}

export interface UploadOptions {
  readonly nodes: readonly NodeSecret[];
  readonly authorities: Authorities;
  /** The full name of the secret with the API token. */
  readonly tokenSecret: string;
  /** Whether to replace an existing token. */
  readonly isNewToken: boolean;
  readonly secrets: Secrets;
  readonly progress: (line: string) => void;
}

/**
 * Creates a key and a certificate for each node, uploads them and returns the names of the new secret versions. The
 * keys exist only in memory. An existing API token stays, since clients use it.
 */
export async function uploadKeys(options: UploadOptions): Promise<readonly string[]> {
  const { nodes, authorities, tokenSecret, isNewToken, secrets, progress } = options;
  const versions: string[] = [];
  const add = async (secret: string, text: string, what: string): Promise<void> => {
    const version = await secrets.addVersion(secret, text);
    versions.push(version);
    progress(`${what}: ${version}`);
  };
  for (const { id, internalIp, secret } of nodes) {
    const names = [`DNS:${id}`, ...(internalIp === null ? [] : [`IP:${internalIp}`])];
    const { key, certificate } = issueCertificate(authorities.signing, names, nodeDays);
    await add(secret, JSON.stringify({ certificate, key, ca: authorities.trusted }), `keys of ${id}`);
  }
  if (isNewToken || !(await secrets.hasVersion(tokenSecret)))
    await add(tokenSecret, randomBytes(32).toString('base64url'), 'API token');
  return versions;
}
