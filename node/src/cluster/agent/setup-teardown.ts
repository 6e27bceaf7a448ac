import { type Hook, hooks } from '../../load/aggregate/setup-teardown.ts';
import { countRows, findsRows } from '../../load/plan/found-rows.ts';
import type { Generators, SharedValues } from '../../load/running.ts';
import { agentMethods, decodeSetupValues, encodeHookEnded } from '../state/agent-messages.ts';
import { agentKey, type HookOutcome, type Run } from '../state/state.ts';
import { askPeers } from './ask-peers.ts';
import type { AgentContext } from './context.ts';
import { LeaderMessenger } from './leader-messenger.ts';

const refetchAfterMs = 250;

/** Whether this node has the setup's values, is still fetching them, or could not get them from any node. */
export type ValuesState = 'ready' | 'awaited' | 'missing';

/**
 * Runs the setup or the teardown if the log names this agent for it, and gets the values of a setup that ran elsewhere.
 * The values never enter the log, and are discarded when the run ends (ADR 130).
 */
export class HookRunner {
  readonly #context: AgentContext;
  readonly #messenger: LeaderMessenger;
  /** The hooks that have started on this node. The outcome is null while they run. */
  readonly #outcomes = new Map<Hook, HookOutcome | null>();
  values: SharedValues | null = null;
  /** Set once the generators have received the values. */
  #generatorsWithValues: Generators | null = null;
  #isFetching = false;
  #firstFetchAtMs = Infinity;
  #lastFailedFetchAtMs = -Infinity;

  constructor(context: AgentContext) {
    this.#context = context;
    this.#messenger = new LeaderMessenger(context, agentMethods.onceEnded);
  }

  valuesState({ setup }: Run): ValuesState {
    if (setup?.outcome?.state !== 'succeeded' || this.#generatorsWithValues !== null) return 'ready';
    // The only node that has the values may be away for a moment.
    const failingMs = this.#lastFailedFetchAtMs - this.#firstFetchAtMs;
    return this.values !== null || failingMs < this.#context.prepareAttemptMs ? 'awaited' : 'missing';
  }

  /** Returns the hook that is assigned to this agent and has no outcome in the state yet, if any. */
  pendingHook(run: Run): Hook | undefined {
    const key = agentKey(this.#context.self);
    return hooks.find((hook) => {
      const { agent, outcome } = run[hook] ?? {};
      return agent !== undefined && agentKey(agent) === key && outcome === undefined;
    });
  }

  /** `generators` is null until they are prepared. */
  reconcile(run: Run, generators: Generators | null): void {
    if (run.setup?.outcome?.state === 'succeeded' && this.values === null) void this.#fetchValues(run);
    if (generators === null) return;
    if (this.values !== null && this.#generatorsWithValues !== generators) {
      this.#generatorsWithValues = generators;
      generators.setValues(this.values);
    }
    const hook = this.pendingHook(run);
    if (hook === undefined) return;
    const outcome = this.#outcomes.get(hook);
    if (outcome === undefined) void this.#run(run, hook, generators);
    else if (outcome !== null)
      this.#messenger.repeat(hook, () => encodeHookEnded({ runId: run.id, part: hook, outcome }));
  }

  async #run({ plan }: Run, hook: Hook, generators: Generators): Promise<void> {
    const { clock, scheduleReconcile } = this.#context;
    this.#outcomes.set(hook, null);
    const beganMs = clock.nowMs();
    const result = await generators.runHook(hook);
    const durationMs = Math.round(clock.nowMs() - beganMs);
    if (result.ok && hook === 'setup') this.values = result.values;
    const rows = result.ok && hook === 'setup' && findsRows(plan) && { rowCounts: countRows(plan, result.values) };
    this.#outcomes.set(
      hook,
      result.ok
        ? { state: 'succeeded', durationMs, ...rows }
        : {
            state: 'failed',
            durationMs,
            reason: result.message,
            ...(result.teardown && { teardown: result.teardown }),
          },
    );
    scheduleReconcile();
  }

  /** Asks the connected nodes in turn, beginning with the one that ran the setup. */
  async #fetchValues({ id: runId, setup }: Run): Promise<void> {
    const { clock, scheduleReconcile } = this.#context;
    if (this.#isFetching || clock.nowMs() < this.#lastFailedFetchAtMs + refetchAfterMs) return;
    this.#isFetching = true;
    this.#firstFetchAtMs = Math.min(this.#firstFetchAtMs, clock.nowMs());
    const first = setup!.agent?.node ?? null;
    const question = { runId, method: agentMethods.setupValues, decode: decodeSetupValues, first };
    this.values = (await askPeers(this.#context, question)) as SharedValues | null;
    this.#isFetching = false;
    if (this.values === null) this.#lastFailedFetchAtMs = clock.nowMs();
    scheduleReconcile();
  }
}
