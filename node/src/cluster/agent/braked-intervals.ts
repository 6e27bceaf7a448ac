import type { EncodedInterval, LoadCounts } from '../../load/measure/measurements.ts';
import { accountedIn, loadsAfter, loadsOf } from '../../load/measure/merge.ts';
import { schedulesOf } from '../../load/plan/schedules.ts';
import { heldStripes } from '../state/reducer/held-stripes.ts';
import { plannedEndMs } from '../state/reducer/settle.ts';
import { isStopped } from '../state/reducer/transitions.ts';
import { agentKey, type AgentRef, type Run } from '../state/state.ts';
import { idleInterval } from '../../load/running.ts';

type AgentInterval = EncodedInterval & { readonly brakedAtMs?: number };

/**
 * Ends the accounting of an agent at its brake (ADR 133). The generators end at once, but the agent learns its last
 * stripes only when the stop is committed. So the agent itself adds the final interval then.
 */
export class BrakedIntervals {
  /** The run time of the brake. Until it is set, intervals pass unchanged. */
  brakedAtMs: number | null = null;
  readonly #self: AgentRef;
  readonly #send: (interval: AgentInterval) => void;
  #totals: readonly LoadCounts[] | undefined;
  /** The number of the next interval, from the end of the generators until the final interval has been added. */
  #next: number | null = null;

  constructor(self: AgentRef, send: (interval: AgentInterval) => void) {
    this.#self = self;
    this.#send = send;
  }

  /** Takes an interval of the generators. */
  add(interval: EncodedInterval): void {
    const { brakedAtMs } = this;
    this.#totals = loadsAfter(this.#totals, loadsOf(interval));
    if (brakedAtMs === null) return this.#send(interval);
    if (interval.final) this.#next = interval.number + 1;
    this.#send({ ...interval, final: false, brakedAtMs });
  }

  /** Adds the final interval when it is due. It counts the arrivals that no generator knew of as not fired. */
  reconcile(run: Run): void {
    if (this.#next === null || run.phase.name !== 'draining') return;
    const endMs = Math.min(plannedEndMs(run), isStopped(run.phase) ? this.brakedAtMs! : Infinity);
    const notFired = schedulesOf(run.plan).map((schedule) => {
      const owned = heldStripes(run, schedule, endMs).get(agentKey(this.#self))?.arrivals ?? 0;
      return Math.max(0, owned - accountedIn(this.#totals![schedule.index]!.books));
    });
    const last = Math.max(this.#next, isStopped(run.phase) ? Math.ceil(endMs / 1_000) - 1 : 0);
    for (let number = this.#next; number < last; number++) this.#send(this.#idleInterval(run, number, []));
    this.#send({ ...this.#idleInterval(run, last, notFired), final: true });
    this.#next = null;
  }

  #idleInterval({ plan }: Run, number: number, notFired: readonly number[]): AgentInterval {
    return { ...idleInterval(plan, number, this.#totals!, notFired), brakedAtMs: this.brakedAtMs! };
  }
}
