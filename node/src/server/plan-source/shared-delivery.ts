import { problemOfSource } from '../../cluster/state/reducer/submissions.ts';
import type { CommandResult } from '../../cluster/state/commands.ts';
import type { ClusterState } from '../../cluster/state/state.ts';
import type { Consensus } from '../../consensus/index.ts';
import type { LeaderContext } from '../../cluster/coordinator/context.ts';
import type { LeaderCall } from '../../cluster/coordinator/leader-calls.ts';
import { memberNames, missingMembers, whenAllConnected } from '../../cluster/coordinator/missing-members.ts';
import type { Reloaded } from '../../cluster/coordinator/run-service.ts';
import { type Clock, sleep } from '../../lib/clock.ts';
import { deferred } from '../../lib/async/deferred.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { NodeRuntime } from '../../cluster/node-runtime.ts';
import { type LeaderTask, whileLeading, type WhileLeading } from '../member/while-leading.ts';
import { publishProgress } from '../status/progress.ts';
import type { Saving } from '../status/start-saving.ts';
import type { PlanDelivery, DeliveryProblem } from './source.ts';
import { PlanSourceController, type PlanSourceControllerOptions } from './plan-source-controller.ts';

/** Long enough to read the source and for a new leader to wait for missing members. */
const reloadTimeoutMs = 10_000;
/** How long a leader waits for PLAN_MIN_NODES. Machines that were created together have booted by then. */
const enoughNodesWithinMs = 300_000;
/** How long a plan waits for the result of the last run to be saved, so that the records tell both in their order. */
const lastResultWithinMs = 10_000;

export interface SharedDeliveryOptions extends Omit<
  PlanSourceControllerOptions,
  'context' | 'clusterId' | 'journal' | 'untilComplete'
> {
  readonly saving: Pick<Saving, 'journal' | 'pendingResult'>;
  readonly consensus: Pick<Consensus<CommandResult>, 'subscribe' | 'peers' | 'status'>;
  readonly runtime: Pick<NodeRuntime, 'leading' | 'calls'>;
  readonly state: () => ClusterState;
  readonly clock: Clock;
  /**
   * How long a leader waits for missing members before it starts without them, and how long a node without a plan waits
   * before it logs a warning (CLUSTER_CONFIG_TIMEOUT_SECS).
   */
  readonly patienceMs: number;
  /** PLAN_MIN_NODES. */
  readonly minNodes: number;
}

/**
 * Delivers the plans of a source that all nodes share: the leader reads it, and the other nodes wait for the run (ADR
 * 90).
 */
export class SharedDelivery implements PlanDelivery {
  readonly #options: SharedDeliveryOptions;
  readonly #reload: LeaderCall<object, Reloaded>;
  readonly #unsubscribe: () => void;
  readonly #controllers: WhileLeading<PlanSourceController>;
  readonly #progress: WhileLeading<LeaderTask> | undefined;
  #cancelWait: (() => void) | null = null;

  constructor(options: SharedDeliveryOptions) {
    this.#options = options;
    this.#reload = {
      method: 'source.reload',
      forwardTimeoutMs: reloadTimeoutMs,
      local: () => this.#asLeader().reload(),
    };
    options.runtime.calls.register(this.#reload);
    this.#controllers = whileLeading(options, (context) => this.#controllerFor(context));
    const { writeProgress } = options.source;
    this.#progress =
      writeProgress && whileLeading(options, (context) => publishProgress(context, writeProgress, options.random));
    this.#unsubscribe = options.consensus.subscribe(() => this.#watchForPlan());
    this.#watchForPlan();
  }

  problem(): DeliveryProblem | null {
    const { source, state } = this.#options;
    const reason = problemOfSource(state(), source.kind);
    return reason === null ? null : { address: source.name, reason };
  }

  reload(signal?: AbortSignal): Promise<Reloaded> {
    return this.#options.runtime.calls.call(this.#reload, {}, signal);
  }

  close(): void {
    this.#unsubscribe();
    this.#controllers.close();
    this.#progress?.close();
    this.#cancelWait?.();
  }

  #controllerFor(context: LeaderContext): PlanSourceController {
    const { clock, consensus, patienceMs, saving } = this.#options;
    const sinceMs = clock.nowMs();
    let awaitedResult: Promise<void> | null = null;
    return new PlanSourceController({
      ...this.#options,
      context,
      journal: saving.journal()!,
      clusterId: () => consensus.status().membership?.clusterId ?? '',
      untilComplete: async () => {
        const lastResult = saving.pendingResult();
        if (lastResult !== null && lastResult !== awaitedResult)
          await Promise.race([lastResult, sleep(clock, lastResultWithinMs)]);
        awaitedResult = lastResult;
        await this.#untilEnoughNodes(sinceMs + enoughNodesWithinMs);
        await new Promise((resolve) => void whenAllConnected(consensus, clock, sinceMs + patienceMs, resolve));
      },
    });
  }

  /** Delays the first run of a cluster for nodes that are not members yet, and that nothing else would wait for. */
  async #untilEnoughNodes(untilMs: number): Promise<void> {
    const { clock, consensus, log, minNodes, state } = this.#options;
    const present = (): number => {
      const missing = missingMembers(consensus);
      return memberNames(consensus.status()).filter((name) => !missing.includes(name)).length;
    };
    if (minNodes === 1 || state().run !== null || present() >= minNodes) return;
    log.info({}, `the plan is waiting for ${minNodes} nodes (PLAN_MIN_NODES); ${present()} are connected`);
    const { promise, resolve } = deferred<null>();
    const cancel = clock.at(untilMs, () => resolve(null));
    const unsubscribe = consensus.subscribe(() => {
      if (present() >= minNodes) resolve(null);
    });
    await promise;
    cancel();
    unsubscribe();
    if (present() < minNodes) log.warn({}, `no longer waiting for ${minNodes} nodes; ${present()} are connected`);
  }

  #asLeader(): PlanSourceController {
    const controller = this.#controllers.current();
    if (controller === null) throw new TuttiError('NOT_LEADER', 'this node is not the leader');
    return controller;
  }

  /** If a follower gets no plan from its leader, it logs that once, with the reason if there is one. */
  #watchForPlan(): void {
    const { clock, consensus, patienceMs, state } = this.#options;
    const { leaderId, nodeId } = consensus.status();
    const isWaiting = leaderId !== null && leaderId !== nodeId && state().run === null && state().sources.length === 0;
    if (!isWaiting) {
      this.#cancelWait?.();
      this.#cancelWait = null;
      return;
    }
    this.#cancelWait ??= clock.at(clock.nowMs() + patienceMs, () => this.#warn());
  }

  #warn(): void {
    const { consensus, log, patienceMs, source, state } = this.#options;
    const leader = consensus.status().leaderId ?? '(none)';
    const why = problemOfSource(state(), source.kind) ?? 'the leader has given no reason';
    log.warn(
      { leader, source: source.name },
      `no plan from the leader ${leader} for ${Math.round(patienceMs / 1000)} s: ${why}`,
    );
  }
}
