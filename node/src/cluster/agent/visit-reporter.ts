import type { Relay } from '../../load/running.ts';
import { agentMethods, encodeVisits, type VisitsMessage } from '../state/agent-messages.ts';
import { plannedEndMs } from '../state/reducer/settle.ts';
import { visitsOf, visitsOfAgent } from '../state/reducer/visits.ts';
import type { Run } from '../state/state.ts';
import type { AgentContext } from './context.ts';
import { LeaderMessenger } from './leader-messenger.ts';

/** Each report makes every node pass on all visits, so the pause between two reports grows with their number. */
const pauseMsPerVisit = 0.01;

/** Tells the cluster which users have not left this node yet, and tells the generators the same of all nodes (ADR 132). */
export class VisitReporter {
  readonly #context: AgentContext;
  readonly #relay: Relay;
  readonly #messenger: LeaderMessenger;
  #pending: VisitsMessage | null = null;
  #reportedAtMs = -Infinity;

  constructor(context: AgentContext, relay: Relay) {
    this.#context = context;
    this.#relay = relay;
    this.#messenger = new LeaderMessenger(context, agentMethods.visits);
  }

  get isSettled(): boolean {
    return this.#pending === null && !this.#relay.hasVisits;
  }

  reconcile(run: Run, runMs: number): void {
    const { self } = this.#context;
    const { all } = visitsOf(run);
    this.#relay.receiveVisits(all);
    const { number } = visitsOfAgent(run, self);
    if (number === this.#pending?.number) this.#pending = null;
    const isDue = runMs >= this.#reportedAtMs + all.users.length * pauseMsPerVisit;
    if (this.#pending === null && this.#relay.hasVisits && isDue) {
      this.#reportedAtMs = runMs;
      this.#pending = { runId: run.id, agent: self, number: number + 1, report: this.#relay.nextVisits() };
    }
    // No user starts after the end, so nobody needs the report.
    if (runMs >= plannedEndMs(run)) this.#pending = null;
    const pending = this.#pending;
    if (pending !== null) this.#messenger.repeat(pending.number, () => encodeVisits(pending));
  }
}
