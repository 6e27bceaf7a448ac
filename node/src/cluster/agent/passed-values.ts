import { TuttiError } from '../../lib/errors.ts';
import type { SecretValues } from '../../load/plan/secrets.ts';
import { agentMethods, decodePassedValues, decodeRunQuestion, encodePassedValues } from '../state/agent-messages.ts';
import { isOver } from '../state/reducer/transitions.ts';
import { standbyOf } from '../state/standby.ts';
import { askPeers } from './ask-peers.ts';
import type { AgentContext, PassedValues } from './context.ts';

/** Leaves the leader time to commit the run before the node that forwarded the plan asks again. */
const shareTimeoutMs = 1_500;
/** How long values wait for their run to appear in the log. It never does if the cluster refuses the plan. */
const unclaimedMs = 60_000;

type Context = Pick<AgentContext, 'consensus' | 'state' | 'clock' | 'log'>;

/** What a store holds, with the methods by which nodes ask each other for it and send it. */
const kinds = {
  passed: { what: 'the values of --pass-env', ask: agentMethods.passedValues, keep: agentMethods.keepPassedValues },
  digestKey: { what: 'the key for digests', ask: agentMethods.digestKey, keep: agentMethods.keepDigestKey },
} as const;

/** Keeps secret values in memory until their run has ended, and gives them to other nodes (ADR 130 and 137). */
export class PassedValueStore implements PassedValues {
  readonly #context: Context;
  readonly #kind: (typeof kinds)[keyof typeof kinds];
  readonly #unsubscribe: () => void;
  readonly #unclaimed = new Map<string, { readonly values: SecretValues; readonly cancelExpiry: () => void }>();
  #current: { readonly runId: string; readonly values: SecretValues } | null = null;

  constructor(context: Context, kind: keyof typeof kinds = 'passed') {
    this.#kind = kinds[kind];
    this.#context = context;
    const { consensus } = context;
    consensus.handle(this.#kind.keep, async (body) => {
      const { runId, values } = await Promise.resolve(body).then(decodePassedValues);
      this.#keep(runId, values);
      return new Uint8Array();
    });
    consensus.handle(this.#kind.ask, async (body) => {
      const { runId } = await Promise.resolve(body).then(decodeRunQuestion);
      const values = this.of(runId);
      if (values === undefined) throw new TuttiError('RUN_NOT_FOUND', `this node does not have the values of ${runId}`);
      return encodePassedValues({ runId, values });
    });
    this.#unsubscribe = consensus.subscribe(() => this.#reconcile());
  }

  of(runId: string): SecretValues | undefined {
    return (this.#current?.runId === runId ? this.#current : this.#unclaimed.get(runId))?.values;
  }

  async fetch(runId: string): Promise<void> {
    const first = this.#context.consensus.status().leaderId;
    const question = { runId, method: this.#kind.ask, decode: decodePassedValues, first };
    const answer = await askPeers(this.#context, question);
    if (answer !== null) this.#keep(runId, answer.values);
  }

  /**
   * Keeps the values of a run that is about to be proposed, and sends them to the peers. Rejects with BUSY if no peer
   * confirms, because the values would then die with this node. A peer that misses them fetches them later.
   */
  async share(runId: string, values: SecretValues, peers: readonly string[]): Promise<void> {
    this.#keep(runId, values);
    const body = encodePassedValues({ runId, values });
    const answers = await Promise.allSettled(
      peers.map((peer) => this.#context.consensus.request(peer, this.#kind.keep, body, shareTimeoutMs)),
    );
    if (peers.length > 0 && answers.every(({ status }) => status === 'rejected'))
      throw new TuttiError('BUSY', `no other node has confirmed ${this.#kind.what}; check ${peers.join(', ')}`);
  }

  close(): void {
    this.#unsubscribe();
    this.#current = null;
    for (const runId of this.#unclaimed.keys()) this.#dropUnclaimed(runId);
  }

  #keep(runId: string, values: SecretValues): void {
    const { clock } = this.#context;
    this.#dropUnclaimed(runId);
    const cancelExpiry = clock.at(clock.nowMs() + unclaimedMs, () => this.#unclaimed.delete(runId));
    this.#unclaimed.set(runId, { values, cancelExpiry });
    this.#reconcile();
  }

  #dropUnclaimed(runId: string): void {
    this.#unclaimed.get(runId)?.cancelExpiry();
    this.#unclaimed.delete(runId);
  }

  #reconcile(): void {
    const { run } = this.#context.state();
    if (run === null) return;
    const values = this.of(run.id);
    const isNeeded = values !== undefined && (!isOver(run.phase) || standbyOf(run) !== null);
    this.#current = isNeeded ? { runId: run.id, values } : null;
    this.#dropUnclaimed(run.id);
  }
}
