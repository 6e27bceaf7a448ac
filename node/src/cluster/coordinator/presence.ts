import { newestFormat } from '../state/formats.ts';
import { agentKey, type AgentRef } from '../state/state.ts';
import type { Consensus, ConsensusEvent } from '../../consensus/index.ts';
import type { Clock } from '../../lib/clock.ts';

type Peer = Extract<ConsensusEvent, { kind: 'peerUp' }>['peer'];

interface AgentLink {
  readonly agent: AgentRef;
  readonly readableFormat: number | null;
  readonly isUp: boolean;
  readonly sinceMs: number;
}

/**
 * Tracks which agents are connected to this node, and since when. Every node does this, so that a new leader knows at
 * once how long an agent has been gone. A node that restarts is a new agent.
 */
export class Presence {
  readonly #self: AgentRef;
  readonly #clock: Clock;
  /** By node. */
  readonly #links = new Map<string, AgentLink>();
  /** The same links, by agent key. */
  readonly #byKey = new Map<string, AgentLink>();
  readonly #unsubscribe: () => void;
  readonly #sinceMs: number;

  constructor(consensus: Pick<Consensus<unknown>, 'subscribe' | 'peers'>, self: AgentRef, clock: Clock) {
    this.#self = self;
    this.#clock = clock;
    this.#sinceMs = clock.nowMs();
    for (const { identity, state } of consensus.peers()) {
      if (identity !== null && state === 'connected') this.#keep(identity, true);
    }
    this.#unsubscribe = consensus.subscribe((event) => this.#note(event));
  }

  /** Returns all connected agents, including this node's own. */
  connected(): readonly AgentRef[] {
    return [this.#self, ...[...this.#links.values()].filter((link) => link.isUp).map((link) => link.agent)];
  }

  /** Returns how long the agent has been connected, or null if it is not connected. */
  upForMs(key: string): number | null {
    if (key === agentKey(this.#self)) return this.#clock.nowMs() - this.#sinceMs;
    const link = this.#byKey.get(key);
    return link?.isUp === true ? this.#clock.nowMs() - link.sinceMs : null;
  }

  /**
   * Returns how long the agent has been gone: 0 if it is connected, and Infinity if it never was or its node has
   * restarted.
   */
  downForMs(key: string): number {
    if (key === agentKey(this.#self)) return 0;
    const link = this.#byKey.get(key);
    if (link === undefined) return Infinity;
    return link.isUp ? 0 : this.#clock.nowMs() - link.sinceMs;
  }

  /**
   * Returns the newest log format that the node can read, even while it is down, or null if it has not been connected
   * since this node started.
   */
  readableFormat(node: string): number | null {
    return node === this.#self.node ? newestFormat : (this.#links.get(node)?.readableFormat ?? null);
  }

  /** Returns the agent with which a peer was last connected, or null if it never was. */
  lastAgentOf(node: string): AgentRef | null {
    return this.#links.get(node)?.agent ?? null;
  }

  close(): void {
    this.#unsubscribe();
  }

  #note(event: ConsensusEvent): void {
    if (event.kind !== 'peerUp' && event.kind !== 'peerDown') return;
    this.#keep(event.peer, event.kind === 'peerUp');
  }

  #keep({ nodeId: node, session, region, readableFormat }: Peer, isUp: boolean): void {
    const agent = { node, session, region };
    const link = { agent, readableFormat: readableFormat ?? null, isUp, sinceMs: this.#clock.nowMs() };
    const earlier = this.#links.get(node);
    if (earlier !== undefined) this.#byKey.delete(agentKey(earlier.agent));
    this.#links.set(node, link);
    this.#byKey.set(agentKey(agent), link);
  }
}
