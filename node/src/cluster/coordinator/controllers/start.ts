import { formatDurationMs } from '../../../lib/text/units.ts';
import { regionsNamedIn } from '../../../load/plan/schedules.ts';
import { readingTimeMs } from '../../../load/running.ts';
import { agentOfKey } from '../../state/by-agent.ts';
import { mayStart } from '../../state/reducer/setup-teardown.ts';
import type { Run } from '../../state/state.ts';
import { maxAgents, readyAgents, type Controller, type LeaderContext } from '../context.ts';
import { goneAfterMs, startLeadMs } from '../timings.ts';
import type { WhyNotFiring } from './interval-collector.ts';
import type { MonitoringController } from './monitoring.ts';

/** Schedules the start once all agents are ready, and marks the run as running when that time comes. */
export class StartController implements Controller {
  readonly #context: LeaderContext;
  readonly #whyNotFiring: (key: string) => WhyNotFiring | null;
  readonly #monitoring: Pick<MonitoringController, 'sourceClockOf'>;
  /** The run that lacks an agent without which it cannot start, and since when. */
  #waiting = { runId: '', sinceMs: 0 };
  /** The run that this leader has taken over from an earlier one, and when. */
  readonly #inherited: { readonly runId: string | undefined; readonly atMs: number };

  constructor(
    context: LeaderContext,
    whyNotFiring: (key: string) => WhyNotFiring | null,
    monitoring: Pick<MonitoringController, 'sourceClockOf'>,
  ) {
    this.#monitoring = monitoring;
    this.#whyNotFiring = whyNotFiring;
    this.#context = context;
    this.#inherited = { runId: context.state().run?.id, atMs: context.clock.nowMs() };
  }

  async reconcile(run: Run): Promise<void> {
    // Exclusive, so that no start is scheduled while `stopAsLeader` is aborting the run as one that never began.
    if (run.phase.name === 'ready') await this.#context.exclusively(() => this.#schedule(run.id));
    const runMs = this.#context.runMs(run.id);
    if (run.phase.name === 'scheduled' && runMs !== null && runMs >= 0) {
      await this.#context.propose({ kind: 'markRunning', runId: run.id });
    }
  }

  async #schedule(runId: string): Promise<void> {
    const { clock, horizonLengthMs, log, presence, propose, self, slowestRoundTripMs, term, unixMs } = this.#context;
    const { run } = this.#context.state();
    if (run?.id !== runId || run.phase.name !== 'ready' || !mayStart(run)) return;
    const leadMs = startLeadMs(slowestRoundTripMs());
    // Nodes that are shutting down, as the earlier leader may be, need a moment to tell the new one.
    if (runId === this.#inherited.runId && clock.nowMs() < this.#inherited.atMs + leadMs) return;
    // Leave out agents that are gone. Otherwise the stripe of an agent that died after its acknowledgement would be
    // lost up to the first horizon.
    const present = readyAgents(run).filter((key) => presence.downForMs(key) <= goneAfterMs);
    const staying = present.filter((key) => this.#whyNotFiring(key) !== 'shuttingDown');
    // If all nodes are shutting down, the run ends or resumes as it would a moment after its start.
    const slots = (staying.length > 0 ? staying : present).slice(0, maxAgents(run));
    const covered = new Set(slots.map((key) => agentOfKey(run, key).region));
    const regions = regionsNamedIn(run.plan).filter((name) => !covered.has(name));
    if (slots.length === 0 || regions.length > 0) return this.#waitForAgents(run, regions);
    const source = this.#monitoring.sourceClockOf(run);
    if (source === null) return;
    const leaderMs = clock.nowMs() + leadMs;
    log.info({ run: run.id, inMs: leadMs, nodes: slots.length }, 'scheduling the start of the run');
    await propose({
      kind: 'scheduleStart',
      runId: run.id,
      start: { leader: self.node, term, leaderMs },
      startedAtUnixMs: Math.round(unixMs() + leadMs),
      ...(source.offsetMs !== undefined && { sourceStartUnixMs: Math.round(leaderMs + source.offsetMs) }),
      slots,
      horizonMs: Math.min(run.plan.durationMs, horizonLengthMs),
    });
  }

  /** Gives a node that the run cannot do without the time to come back and prepare, and then aborts the run. */
  async #waitForAgents({ id: runId, plan }: Run, regions: readonly string[]): Promise<void> {
    const { clock, configTimeoutMs, log, members, propose } = this.#context;
    const limitMs = configTimeoutMs + readingTimeMs(plan);
    if (this.#waiting.runId !== runId) {
      this.#waiting = { runId, sinceMs: clock.nowMs() };
      log.warn({ run: runId, regions, limitMs }, 'delaying the start until a node that the run needs is back');
    }
    if (clock.nowMs() - this.#waiting.sinceMs < limitMs) return;
    const limit = formatDurationMs(Math.round(limitMs));
    const causes = regions.map((name) => {
      const node = members().find(({ region }) => region === name)?.node;
      return node === undefined
        ? `region ${name} lost its last node before the start, and none was back within ${limit}`
        : `node ${node} of region ${name} is connected, but was not prepared within ${limit}`;
    });
    const remedy = 'check the logs of the nodes, or raise CLUSTER_CONFIG_TIMEOUT_SECS, then submit the plan again';
    const reason = causes.length === 0 ? 'no prepared node is left' : [...causes, remedy].join('; ');
    log.error({ run: runId, reason }, 'aborting the run');
    await propose({ kind: 'abortRun', runId, reason });
  }
}
