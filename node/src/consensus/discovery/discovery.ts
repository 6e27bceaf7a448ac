import type { TuttiError } from '../../lib/errors.ts';
import type { Incarnation, NodeId } from '../raft/types.ts';

/** What a node announces about itself. */
export interface Registration {
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
  /** The host:port where the other members reach this node. */
  readonly address: string;
  /** `forming` until the node belongs to a cluster. */
  readonly role: 'forming' | 'follower' | 'leader';
  readonly region: string;
  /** The host:port of the node's HTTP API, or empty if it has none. */
  readonly apiAddress: string;
}

/**
 * Finds the addresses at which the nodes of a cluster may be. It only suggests them: the handshake shows which node is
 * at an address, and the log decides who is a member. So a list may be out of date, or contain dead addresses.
 */
export interface Discovery {
  /**
   * Announces a node until `unregister`. A member calls this again when its role changes, and after a rejection. Does
   * nothing if another system keeps the list.
   */
  register(node: Registration): Promise<void>;
  /** Withdraws the announcement. Also succeeds if there is none. */
  unregister(nodeId: NodeId): Promise<void>;
  /** Returns the host:port of each node, this one included. Rejects if the source does not answer. */
  getNodes(): Promise<readonly string[]>;
  /**
   * Reports the whole list soon after this call and after each change, until the returned function is called. It may
   * also report a list that has not changed. After a failure it keeps trying.
   */
  watch(onNodes: (addresses: readonly string[]) => void, onFailure: (error: TuttiError) => void): () => void;
}
