import {
  agentMethods,
  decodeRunQuestion,
  encodeRunTimeAnswer,
  encodeSetupValues,
  type RunTimeAnswer,
} from '../state/agent-messages.ts';
import { agentKey, type Run } from '../state/state.ts';
import { mayPrepareAgain } from '../state/reducer/horizon.ts';
import { isOutdated, isOver } from '../state/reducer/transitions.ts';
import { deferred } from '../../lib/async/deferred.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { AgentContext } from './context.ts';
import { LocalRun } from './local-run.ts';

/** How often the agent checks for due retries. It reacts to changes in the state at once. */
const reconcileIntervalMs = 250;

/**
 * How long a node that is shutting down waits for the cluster to take over its stripe and count its last measurements.
 * Its iterations may use the first seven seconds, and supervisors usually kill the process after ten.
 */
const handOverTimeoutMs = 8_500;

/** Carries out this node's part of a run. Every node has an agent, including the leader. */
export class Agent {
  readonly #context: AgentContext;
  readonly #unsubscribe: () => void;
  readonly #closing = new Set<Promise<void>>();
  #local: LocalRun | null = null;
  /** The terms in which this process was the leader. */
  readonly #ledTerms = new Set<number>();
  #isScheduled = false;
  #isClosed = false;
  /** Set while the process is shutting down. */
  #onDone: (() => void) | null = null;
  #isEnding = false;
  /** Whether the consensus has failed, so that this node can no longer report anything. */
  #isFatal = false;
  #cancelTimer: (() => void) | null = null;

  constructor(options: Omit<AgentContext, 'scheduleReconcile' | 'hasLed'>) {
    this.#context = {
      ...options,
      hasLed: (term) => this.#ledTerms.has(term),
      scheduleReconcile: () => this.scheduleReconcile(),
    };
    options.consensus.handle(agentMethods.runTime, (body) => this.#answerRunTime(body));
    options.consensus.handle(agentMethods.setupValues, (body) => this.#answerSetupValues(body));
    this.#unsubscribe = options.consensus.subscribe((event) => {
      if (event.kind === 'leadershipGained') this.#ledTerms.add(event.term);
      if (event.kind === 'fatal') this.#isFatal = true;
      this.scheduleReconcile();
    });
    this.scheduleReconcile();
  }

  /** Returns the run time, or null while this node does not know it or takes no part in the run. */
  runMs(runId: string): number | null {
    if (this.#local?.runId !== runId) return null;
    return this.#local.runTime.clock?.runMs(this.#context.clock.nowMs()) ?? null;
  }

  /**
   * Prepares for shutdown: gives up the agent's stripe, sends load until other nodes take over, and reports the last
   * measurements. Resolves when the cluster has counted them, or after a few seconds.
   */
  async end(): Promise<void> {
    this.#isEnding = true;
    if (this.#local?.end() !== true || this.#isFatal) return;
    const { clock, log } = this.#context;
    const { runId } = this.#local;
    log.info({ run: runId }, 'shutting down: handing over this node’s load');
    const { promise, resolve } = deferred<undefined>();
    const cancel = clock.at(clock.nowMs() + handOverTimeoutMs, () => {
      log.warn({ run: runId }, 'shutting down before the cluster has counted all measurements of this node');
      resolve(undefined);
    });
    this.#onDone = () => resolve(undefined);
    this.scheduleReconcile();
    await promise;
    cancel();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#unsubscribe();
    this.#cancelTimer?.();
    this.#closeLocalRun();
    await Promise.all(this.#closing);
  }

  /** Reconciles once for all changes that are made in one go, so that a long replay counts as one change. */
  scheduleReconcile(): void {
    if (this.#isScheduled || this.#isClosed) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      if (!this.#isClosed) this.#reconcile();
    });
  }

  #reconcile(): void {
    const { run } = this.#context.state();
    if (run === null || isOver(run.phase) || this.#local?.runId !== run.id) this.#closeLocalRun();
    if (run !== null && !isOver(run.phase)) {
      if (this.#local === null && !this.#isEnding && this.#shouldTakePart(run))
        this.#local = new LocalRun(this.#context, run.id);
      this.#local?.reconcile(run);
    }
    if (run === null || this.#isFatal || this.#local?.isDone(run) !== false) this.#onDone?.();
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    if (this.#local === null) return;
    const { clock } = this.#context;
    this.#cancelTimer = clock.at(clock.nowMs() + reconcileIntervalMs, () => this.scheduleReconcile());
  }

  /**
   * Returns whether this agent should take part in the run, either because the run expects it or by joining late. An
   * agent may join late only if it knows a leader and its replica is up to date.
   */
  #shouldTakePart(run: Run): boolean {
    const { consensus, resumeWithinMs, self, unixMs } = this.#context;
    if (isOutdated(run)) return false;
    if (run.phase.name === 'preparing' || run.phase.name === 'ready') {
      const expected = new Set(run.expected.map(agentKey));
      if (expected.has(agentKey(self))) return true;
      // A cluster that comes back days later must not start the run that it was preparing.
      const hasSurvivor = consensus
        .peers()
        .some(
          ({ identity }) => identity && expected.has(agentKey({ node: identity.nodeId, session: identity.session })),
        );
      if (!hasSurvivor && !mayPrepareAgain(run, unixMs(), resumeWithinMs)) return false;
    }
    const { leaderId, appliedIndex, commitIndex } = consensus.status();
    return run.phase.name !== 'draining' && leaderId !== null && appliedIndex === commitIndex;
  }

  #closeLocalRun(): void {
    if (this.#local === null) return;
    const { runId } = this.#local;
    const closing: Promise<void> = this.#local.close().then(
      () => void this.#closing.delete(closing),
      (thrown: unknown) => {
        this.#closing.delete(closing);
        const { message } = TuttiError.from(thrown);
        this.#context.log.error({ run: runId, why: message }, 'generators did not shut down cleanly');
      },
    );
    this.#closing.add(closing);
    this.#local = null;
  }

  async #answerSetupValues(body: Uint8Array): Promise<Uint8Array> {
    const { runId } = await Promise.resolve(body).then(decodeRunQuestion);
    const values = this.#local?.runId === runId ? this.#local.setupValues : null;
    if (values === null) throw new TuttiError('RUN_NOT_FOUND', `this node does not have the values of ${runId}`);
    return encodeSetupValues(values);
  }

  async #answerRunTime(body: Uint8Array): Promise<Uint8Array> {
    const { runId } = await Promise.resolve(body).then(decodeRunQuestion);
    const nowMs = this.#context.clock.nowMs();
    const runClock = this.#local?.runId === runId ? this.#local.runTime.clock : null;
    if (runClock === null) throw new TuttiError('RUN_NOT_FOUND', `this node does not know the run time of ${runId}`);
    const answer: RunTimeAnswer = { nowMs, runMs: runClock.runMs(nowMs), errorMs: runClock.errorMs(nowMs) };
    return encodeRunTimeAnswer(answer);
  }
}
