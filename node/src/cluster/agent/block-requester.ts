import type { Dispenser } from '../../load/running.ts';
import { agentMethods, encodeIterations, type IterationsMessage } from '../state/agent-messages.ts';
import { assignedNow, byAgent } from '../state/by-agent.ts';
import { poolOf } from '../state/reducer/pools.ts';
import { agentKey, type Run } from '../state/state.ts';
import type { AgentContext } from './context.ts';
import { LeaderMessenger } from './leader-messenger.ts';

/** Requests and gives back this node's blocks of one pool, with one request at a time (ADR 131). */
export class BlockRequester {
  readonly #context: AgentContext;
  readonly #pool: number;
  readonly #dispenser: Dispenser;
  readonly #messenger: LeaderMessenger;
  #pending: IterationsMessage | null = null;

  constructor(context: AgentContext, pool: number, dispenser: Dispenser) {
    this.#pool = pool;
    this.#dispenser = dispenser;
    this.#context = context;
    this.#messenger = new LeaderMessenger(context, agentMethods.iterations);
  }

  /** Whether the cluster has got back everything that this node does not use. */
  get isSettled(): boolean {
    return this.#pending === null && this.#dispenser.isSettled;
  }

  reconcile(run: Run): void {
    const { self } = this.#context;
    const [pool, dispenser] = [this.#pool, this.#dispenser];
    const { holders, undealt } = poolOf(run, pool);
    const own = byAgent(holders).get(agentKey(self));
    const isAnswered = own !== undefined && own.number === this.#pending?.number;
    if (isAnswered) this.#pending = null;
    const isShort = holders.some((each) => each.isShort && assignedNow(run).has(agentKey(each.agent)));
    dispenser.receive(isAnswered ? own.dealt : [], undealt, isShort);
    if (this.#pending === null) {
      const request = dispenser.nextRequest();
      if (request === null) return;
      this.#pending = {
        runId: run.id,
        agent: self,
        number: (own?.number ?? 0) + 1,
        ...(pool > 0 && { pool }),
        request,
      };
    }
    const pending = this.#pending;
    this.#messenger.repeat(pending.number, () => encodeIterations(pending));
  }
}
