import type { Discovery } from '../../../consensus/index.ts';
import type { ErrorCode, TuttiError } from '../../../lib/errors.ts';

export interface StoredKey {
  /** Changes with every write. */
  readonly version: string;
  readonly text: string;
}

/**
 * Keys with conditional writes, in Consul's KV or in a bucket. All requests reject with `failureCode`, after which a
 * write may or may not have happened.
 */
export interface KeyStore {
  /** The name of the store in messages. */
  readonly name: string;
  readonly failureCode: ErrorCode;
  /** Resolves with null if there is no such key. */
  read(key: string, timeoutMs: number): Promise<StoredKey | null>;
  /** Writes the text if the key still has this version or, with null, does not exist. Resolves with true if so. */
  writeIf(key: string, text: string, version: string | null, timeoutMs: number): Promise<boolean>;
  deleteIf(key: string, version: string, timeoutMs: number): Promise<void>;
  /**
   * Reports the key's text (null if it does not exist) at first and after each change, until the returned function is
   * called.
   */
  watch(key: string, onText: (text: string | null) => void, onFailure: (error: TuttiError) => void): () => void;
}

/** A service through which nodes agree on their founders and find each other. */
export interface Registry {
  readonly store: KeyStore;
  readonly discovery: Omit<Discovery, 'getNodes'>;
  /** The key that holds the founders of the cluster. */
  readonly foundingKey: string;
  /** The key that says which process has this node's id. */
  readonly nameKey: string;
  /**
   * Whether the platform may replace a node at any time, even before it has stopped, with a node that has the same id
   * and an empty disk. The new node then waits for the id instead of exiting, and the founding names the disks of the
   * founders.
   */
  readonly replacesNodes: boolean;
}
