import { countOf } from '../../load/schedule/fixed-iterations.ts';
import type { IterationDispenser } from '../../load/run/generators/iteration-dispenser.ts';
import { agentMethods, encodeIterations, type IterationsMessage } from '../state/agent-messages.ts';
import { byAgent } from '../state/by-agent.ts';
import { iterationsOf } from '../state/reducer/iterations.ts';
import { agentKey, type Run } from '../state/state.ts';
import type { AgentContext } from './context.ts';
import { LeaderMessenger } from './leader-messenger.ts';

/** Requests and gives back this node's blocks of a fixed number of iterations, with one request at a time (ADR 131). */
export class IterationRequester {
  readonly #context: AgentContext;
  readonly #messenger: LeaderMessenger;
  #pending: IterationsMessage | null = null;

  constructor(context: AgentContext) {
    this.#context = context;
    this.#messenger = new LeaderMessenger(context, agentMethods.iterations);
  }

  get isWaiting(): boolean {
    return this.#pending !== null;
  }

  reconcile(run: Run, dispenser: IterationDispenser): void {
    const { self } = this.#context;
    const { holders, undealt } = iterationsOf(run);
    const own = byAgent(holders).get(agentKey(self));
    const isAnswered = own !== undefined && own.number === this.#pending?.number;
    if (isAnswered) this.#pending = null;
    dispenser.receive(isAnswered ? own.dealt : [], countOf(undealt));
    if (this.#pending === null) {
      const request = dispenser.nextRequest();
      if (request === null) return;
      this.#pending = { runId: run.id, agent: self, number: (own?.number ?? 0) + 1, request };
    }
    const pending = this.#pending;
    this.#messenger.repeat(pending.number, () => encodeIterations(pending));
  }
}
