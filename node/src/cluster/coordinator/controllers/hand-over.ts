import { regionsNamedIn } from '../../../load/plan/schedules.ts';
import { agentOfKey } from '../../state/by-agent.ts';
import { shuttingDownText } from '../../state/events.ts';
import { canHandOver } from '../../state/reducer/horizon.ts';
import type { Run } from '../../state/state.ts';
import { assignedAgents, type Controller, type LeaderContext } from '../context.ts';
import type { IntervalCollector } from './interval-collector.ts';

/** When an agent shuts down before the horizon, picks another agent (its heir) to take over the rest of its stripe. */
export class HandOverController implements Controller {
  readonly #context: LeaderContext;
  readonly #collector: IntervalCollector;

  constructor(context: LeaderContext, collector: IntervalCollector) {
    this.#context = context;
    this.#collector = collector;
  }

  async reconcile(run: Run): Promise<void> {
    for (const { key, untilMs } of this.#collector.promises(run.id)) {
      // Start the hand-over no earlier than now, so that past arrivals count as lost by the node that leaves, not by
      // its heir.
      const fromMs = Math.max(untilMs, Math.ceil(this.#context.runMs(run.id) ?? Infinity));
      if (!canHandOver(run, key, fromMs)) continue;
      await this.#context.exclusively(() => this.#handOver(run.id, key, fromMs));
    }
  }

  async #handOver(runId: string, agent: string, fromMs: number): Promise<void> {
    const { log, propose, state } = this.#context;
    const { run } = state();
    const heir = run?.id === runId ? this.#heirOf(run, agent, fromMs) : undefined;
    if (run === null || heir === undefined) return;
    const { node } = agentOfKey(run, agent);
    await propose({ kind: 'handOver', runId, agent, heir, fromMs, reason: `${node} ${shuttingDownText}` });
    log.info({ run: runId, from: node, to: agentOfKey(run, heir).node, fromMs }, 'handed over the load of a node');
  }

  /** Prefers the agents that have inherited the fewest stripes, and among them an agent in the same region. */
  #heirOf(run: Run, leaving: string, fromMs: number): string | undefined {
    const { slots } = run.tables.findLast((table) => table.fromMs <= fromMs)!;
    const { region } = agentOfKey(run, leaving);
    // No agent elsewhere can take over the part of a region.
    const distance = regionsNamedIn(run.plan).includes(region) ? 2 * slots.length + 1 : 1;
    const burden = (key: string): number =>
      2 * slots.filter((slot) => slot === key).length + distance * Number(agentOfKey(run, key).region !== region);
    return assignedAgents(run)
      .filter((key) => this.#collector.whyNotFiring(key) === null && this.#context.presence.downForMs(key) === 0)
      .map((key) => ({ key, burden: burden(key) }))
      .sort((a, b) => a.burden - b.burden)[0]?.key;
  }
}
