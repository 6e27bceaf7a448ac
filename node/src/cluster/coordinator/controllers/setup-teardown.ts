import type { Hook } from '../../../load/aggregate/setup-teardown.ts';
import { stoppedGraceMs } from '../../../load/plan/limits.ts';
import { agentKey, type AgentRef, type HookOutcome, type Run } from '../../state/state.ts';
import type { Controller, LeaderContext } from '../context.ts';
import { silentAfterMs } from '../timings.ts';
import type { WhyNotFiring } from './interval-collector.ts';

/**
 * Chooses the agents that run the setup and the teardown, and marks the hook as failed if its agent is lost. It never
 * chooses a second agent, because the first may already have sent requests (ADR 130).
 */
export class HookController implements Controller {
  readonly #context: LeaderContext;
  readonly #whyNotFiring: (key: string) => WhyNotFiring | null;
  readonly #leadingSinceMs: number;
  #waitingFor = '';
  #waitingSinceMs = 0;

  constructor(context: LeaderContext, whyNotFiring: (key: string) => WhyNotFiring | null) {
    this.#context = context;
    this.#whyNotFiring = whyNotFiring;
    this.#leadingSinceMs = context.clock.nowMs();
  }

  async reconcile(run: Run): Promise<void> {
    const { abortReason, phase, plan, setup, teardown } = run;
    if (setup !== undefined && setup.outcome === undefined) {
      if (abortReason === undefined || this.#waitedMs(run, 'the stop') < stoppedGraceMs)
        return this.#watch(run, 'setup');
      return this.#end(run, 'setup', { state: 'failed', reason: 'the run was stopped' });
    }
    if (teardown !== undefined && teardown.outcome === undefined) return this.#watch(run, 'teardown');
    if (abortReason !== undefined) return this.begin(run, 'teardown');
    if (phase.name === 'ready' && plan.setup !== undefined) return this.begin(run, 'setup');
  }

  /** Assigns the hook to an agent, unless it has already begun. Skips the hook if no agent is available for a while. */
  async begin(run: Run, part: Hook): Promise<void> {
    if (run[part] !== undefined) return;
    const agent = this.#choose(run);
    if (agent !== undefined) {
      this.#context.log.info({ run: run.id, peer: agent.node }, `beginning the ${part}`);
      await this.#context.propose({ kind: 'beginOnce', runId: run.id, part, agent });
    } else if (this.#waitedMs(run, part) >= silentAfterMs)
      await this.#end(run, part, { state: 'skipped', reason: 'no prepared node is left' });
  }

  /**
   * Chooses the agent for a hook. After a successful setup, every candidate has the setup's values. The leader's own
   * agent comes first, because it is certainly alive. An agent whose generators have died comes last, because it has to
   * start a new generator.
   */
  #choose({ acknowledgements, setup }: Run): AgentRef | undefined {
    const { presence, self } = this.#context;
    const prepared = acknowledgements.filter(({ outcome }) => outcome.ok).map(({ agent }) => agent);
    const staying = [...prepared, ...(setup?.agent === undefined ? [] : [setup.agent])].filter(
      (agent) => presence.downForMs(agentKey(agent)) === 0 && this.#whyNotFiring(agentKey(agent)) !== 'shuttingDown',
    );
    const able = staying.filter((agent) => this.#whyNotFiring(agentKey(agent)) === null);
    return able.find((agent) => agentKey(agent) === agentKey(self)) ?? able[0] ?? staying[0];
  }

  async #watch(run: Run, part: Hook): Promise<void> {
    const { clock, presence } = this.#context;
    const agent = run[part]!.agent!;
    // An agent that was never connected to this leader may still connect.
    if (Math.min(presence.downForMs(agentKey(agent)), clock.nowMs() - this.#leadingSinceMs) < silentAfterMs) return;
    const reason = `node ${agent.node} was lost while it ran the ${part}, which is never run twice`;
    await this.#end(run, part, { state: 'failed', reason });
  }

  async #end(run: Run, part: Hook, outcome: HookOutcome): Promise<void> {
    this.#context.log.error({ run: run.id, ...outcome }, `giving up on the ${part}`);
    await this.#context.propose({ kind: 'endOnce', runId: run.id, part, outcome });
  }

  #waitedMs(run: Run, what: string): number {
    const nowMs = this.#context.clock.nowMs();
    if (this.#waitingFor !== `${run.id} ${what}`)
      [this.#waitingFor, this.#waitingSinceMs] = [`${run.id} ${what}`, nowMs];
    return nowMs - this.#waitingSinceMs;
  }
}
