import { awaitsVisits } from '../../../load/schedule/visits.ts';
import { tableAt } from '../../../load/schedule/stripes.ts';
import { agentOfKey } from '../../state/by-agent.ts';
import { plannedEndMs } from '../../state/reducer/settle.ts';
import { visitsOf } from '../../state/reducer/visits.ts';
import type { Run } from '../../state/state.ts';
import type { Controller, LeaderContext } from '../context.ts';
import { reconcileIntervalMs, stuckAfterMs, unreachableAfterMs } from '../timings.ts';

/** Lets users start on their new node if the old one cannot report that their visits have ended (ADR 132). */
export class VisitController implements Controller {
  readonly #context: LeaderContext;
  readonly #leadingSinceMs: number;

  constructor(context: LeaderContext) {
    this.#context = context;
    this.#leadingSinceMs = context.clock.nowMs();
  }

  async reconcile(run: Run): Promise<void> {
    const { clock, presence, propose, slowestRoundTripMs } = this.#context;
    const runMs = this.#context.runMs(run.id);
    if (!awaitsVisits(run.plan) || run.tables.length < 2 || runMs === null || runMs >= plannedEndMs(run)) return;
    // The node may still come back, so decide as late as possible: just in time for the table.
    const soonMs = runMs + 2 * (slowestRoundTripMs() + reconcileIntervalMs);
    const asOfMs = tableAt(run.tables, soonMs)?.fromMs ?? 0;
    const leadingMs = clock.nowMs() - this.#leadingSinceMs;
    const isGone = (key: string): boolean => presence.downForMs(key) >= unreachableAfterMs;
    const { owing, busy } = visitsOf(run);
    const silent = [...owing].filter(
      ([key, fromMs]) => fromMs <= asOfMs && (isGone(key) || Math.min(runMs - fromMs, leadingMs) > stuckAfterMs),
    );
    const keys = new Set([...silent.map(([key]) => key), ...busy.filter(isGone)]);
    if (keys.size > 0)
      await propose({
        kind: 'giveUpVisits',
        runId: run.id,
        agents: [...keys].map((key) => agentOfKey(run, key)),
        asOfMs,
      });
  }
}
