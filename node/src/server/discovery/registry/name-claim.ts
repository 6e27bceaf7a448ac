import { z } from 'zod';
import { TuttiError } from '../../../lib/errors.ts';
import type { Identify, LocatedNode } from '../founding.ts';
import { parseJson } from '../../../lib/text/parse-json.ts';
import type { KeyStore } from './registry.ts';

const timeoutMs = 5_000;
/** How often to ask whether the holder of a name is running. On a busy machine, it may miss a request. */
const maxQuestions = 3;
/** Several processes may claim the name at the same moment, and each of them is asked in turn. */
const maxRounds = 10;

const schema = z.object({ incarnation: z.string(), session: z.string(), address: z.string() });
type Claim = z.output<typeof schema>;

export interface ClaimOptions {
  readonly store: KeyStore;
  readonly key: string;
  readonly self: LocatedNode;
  readonly identify: Identify;
}

/**
 * Claims this node's id before the node registers, so that only one running process uses it. If another process has
 * claimed the id, asks at that process's address whether it is still running, and takes over the claim only if no node
 * with this id answers. Resolves with the address of a holder that is running, or with null once the id is claimed.
 * Rejects like the store; such a failure may be transient.
 */
export async function claimName({ store, key, self, identify }: ClaimOptions): Promise<string | null> {
  const { incarnation, session, address } = self;
  for (let round = 0; round < maxRounds; round += 1) {
    const value = await store.read(key, timeoutMs);
    const claim = value === null ? null : parseClaim(value.text);
    // An earlier write succeeded, but its response was lost.
    if (claim?.session === session) return null;
    if (claim !== null && (await isAlive(claim, self, identify))) return claim.address;
    const text = JSON.stringify({ incarnation, session, address });
    if (await store.writeIf(key, text, value?.version ?? null, timeoutMs)) return null;
  }
  throw new TuttiError(store.failureCode, `could not claim the name of this node: others keep writing ${key}`);
}

/** Deletes the claim if it still belongs to this process. Rejects like the store. */
export async function releaseName(options: Omit<ClaimOptions, 'identify'>, withinMs: number): Promise<void> {
  const { store, key, self } = options;
  const value = await store.read(key, withinMs);
  if (value === null || parseClaim(value.text)?.session !== self.session) return;
  await store.deleteIf(key, value.version, withinMs);
}

/** Returns null if the text is not a claim. Then no process holds the name. */
export const parseClaim = (text: string): Claim | null => parseJson(schema, text);

async function isAlive({ address }: Claim, self: LocatedNode, identify: Identify): Promise<boolean> {
  for (let question = 0; question < maxQuestions; question += 1) {
    const node = await identify(address);
    if (node !== null) return node.nodeId === self.nodeId && node.session !== self.session;
  }
  return false;
}

/** Returns the error for a node whose id a running process holds. */
export function nameTaken({ nodeId, address }: LocatedNode, holder: string): TuttiError {
  return new TuttiError(
    'SETTINGS_INVALID',
    `two processes call themselves "${nodeId}": one at ${holder}, and this one at ${address}, which started later and exits now; ` +
      'give each its own CLUSTER_NODE_ID and CLUSTER_DATA_DIR',
  );
}
