import { agentKey } from '../state/state.ts';
import { standbyOf, type StandbyOrder } from '../state/standby.ts';
import { backoffMs, sharedServiceBackoff } from '../../lib/async/backoff.ts';
import { withoutData } from '../../load/plan/found-rows.ts';
import { plainGet } from '../../load/plan/steps.ts';
import type { Plan } from '../../load/plan/plan.ts';
import { type Generators, seedOf } from '../../load/running.ts';
import type { AgentContext } from './context.ts';

/**
 * How far ahead generators may send standby load. If this process is paused or loses its leader, the load pauses after
 * this time, because a stop might not reach this node.
 */
const horizonLengthMs = 3_000;
const extendEveryMs = 1_000;

type Context = Pick<
  AgentContext,
  | 'consensus'
  | 'self'
  | 'state'
  | 'isBraked'
  | 'createGenerators'
  | 'passedValues'
  | 'prepareTimeoutMs'
  | 'clock'
  | 'log'
>;

/** The generators that send this node's share, for one run. */
interface Sending {
  readonly runId: string;
  readonly generators: Generators;
  /** Null until the generators are ready. */
  startMs: number | null;
}

/** Sends this node's share of the standby load, if the replicated state says that there is any. */
export class StandbyLoad {
  readonly #context: Context;
  readonly #unsubscribe: () => void;
  #sending: Sending | null = null;
  #closing: Promise<void> = Promise.resolve();
  #failures = 0;
  #retryAtMs = -Infinity;
  #cancelTimer: () => void = () => undefined;
  #isScheduled = false;
  #isClosed = false;

  constructor(context: Context) {
    this.#context = context;
    this.#unsubscribe = context.consensus.subscribe(() => this.scheduleReconcile());
    this.scheduleReconcile();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#unsubscribe();
    this.#cancelTimer();
    this.#stop();
    await this.#closing;
  }

  scheduleReconcile(): void {
    if (this.#isScheduled || this.#isClosed) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      if (!this.#isClosed) this.#reconcile();
    });
  }

  #reconcile(): void {
    const { clock, self, state } = this.#context;
    const { run } = state();
    const order = standbyOf(run);
    const isWanted = order?.slots.includes(agentKey(self)) === true && !this.#context.isBraked(run!.id);
    if (!isWanted || this.#sending?.runId !== run!.id) this.#stop();
    this.#cancelTimer();
    if (!isWanted) return;
    if (this.#sending === null && clock.nowMs() >= this.#retryAtMs) this.#start(run!.id, run!.plan, order);
    this.#extendHorizon();
    this.#cancelTimer = clock.at(clock.nowMs() + extendEveryMs, () => this.scheduleReconcile());
  }

  #start(runId: string, plan: Plan, order: StandbyOrder): void {
    const { clock, createGenerators, log, prepareTimeoutMs, self } = this.#context;
    const job = {
      plan: standbyPlan(plan, order),
      passed: this.#context.passedValues.of(runId),
      seed: seedOf(runId),
      slot: agentKey(self),
      prepareTimeoutMs,
      openWithinMs: 0,
    };
    const generators = createGenerators(job, {
      onStarted: () => undefined,
      // The report of the run is complete, and standby load appears in no report.
      onInterval: () => undefined,
      onFault: (why) => {
        log.warn({ run: runId, why }, 'a generator of the standby load failed');
        if (generators.aliveCount() === 0) this.#fail(sending);
      },
    });
    const sending: Sending = { runId, generators, startMs: null };
    this.#sending = sending;
    void generators.prepare().then((outcome) => {
      if (this.#sending !== sending) return;
      if (!outcome.ok) {
        log.warn(
          { run: runId, step: outcome.step, why: outcome.message },
          'could not start the standby load; retrying',
        );
        return this.#fail(sending);
      }
      const { ratePerSecond } = order;
      log.info({ run: runId, ratePerSecond }, 'sending standby load until the next plan or a stop');
      this.#failures = 0;
      sending.startMs = clock.nowMs();
      generators.setTables([{ fromMs: 0, slots: order.slots }]);
      this.#extendHorizon();
      generators.start(sending.startMs);
    });
  }

  #extendHorizon(): void {
    const { clock, consensus } = this.#context;
    if (this.#sending?.startMs == null || consensus.status().leaderId === null) return;
    this.#sending.generators.setHorizon(clock.nowMs() - this.#sending.startMs + horizonLengthMs);
  }

  #fail(sending: Sending): void {
    if (this.#sending !== sending) return;
    this.#retryAtMs = this.#context.clock.nowMs() + backoffMs(++this.#failures, () => 0, sharedServiceBackoff);
    this.#stop();
  }

  #stop(): void {
    if (this.#sending === null) return;
    const { generators, runId } = this.#sending;
    this.#sending = null;
    this.#closing = Promise.all([this.#closing, generators.close()]).then(
      () => undefined,
      (why: unknown) => this.#context.log.error({ run: runId, why }, 'generators did not shut down cleanly'),
    );
  }
}

/** Returns a plan without an end that requests the base URL at the standby rate. */
function standbyPlan(plan: Plan, { ratePerSecond, workers }: StandbyOrder): Plan {
  const name = 'standby';
  // In a base URL, only `${env.*}` and `${secret.*}` are variables, so escape every other `${`.
  const path = plan.baseUrl.replaceAll(/\$\{(?!(?:env|secret)\.)/g, () => '$${');
  const { auth, ...rest } = withoutData(plan);
  // Drop `auth` if it uses variables of the setup or of an iteration, because these ended with the run.
  const keepsAuth = auth !== undefined && !/\$\{(?!(?:env|secret)\.)/.test(JSON.stringify(auth));
  return {
    ...rest,
    ...(keepsAuth && { auth }),
    durationMs: Infinity,
    workers,
    load: { model: 'rps', ratePerSecond },
    scenarios: [{ name, weight: 1, steps: [plainGet(name, path)] }],
  };
}
