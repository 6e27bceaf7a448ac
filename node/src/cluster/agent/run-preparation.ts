import { agentMethods, encodeAcknowledge } from '../state/agent-messages.ts';
import { byAgent } from '../state/by-agent.ts';
import { agentKey, type Run } from '../state/state.ts';
import { backoffMs, sharedServiceBackoff } from '../../lib/async/backoff.ts';
import { IdleTimeout } from '../../lib/async/idle-timeout.ts';
import { noticeIntervalMs } from '../state/transfer-notices.ts';
import { announceTransfer } from './announce-transfer.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { AgentContext, ProvidedFiles } from './context.ts';
import type { ValuesState } from './setup-teardown.ts';
import type { LargeFile } from '../../load/plan/plan.ts';
import {
  type Generators,
  type GeneratorsListener,
  type PrepareOutcome,
  readingTimeMs,
  seedOf,
} from '../../load/running.ts';
import { withEstimatedStarts } from '../../load/schedule/chains.ts';

/**
 * The leader commits an acknowledgement within a round trip or two. After this time, the acknowledgement counts as lost
 * and is sent again.
 */
const acknowledgeAgainAfterMs = 500;
const acknowledgeTimeoutMs = 2_000;
const withoutValues: PrepareOutcome = {
  ok: false,
  step: 'get the values of the setup',
  message: 'no node that has them can be reached, and a setup never runs twice',
};
const withoutPassedValues: PrepareOutcome = {
  ok: false,
  step: 'get the values of --pass-env',
  message: 'no node that has them can be reached, and they are never stored',
};

/**
 * Prepares the generators for a run and reports the outcome to the leader. After a failure, it tries again when the
 * leader starts another attempt. Once the other nodes are running, it tries again after a pause and reports only a
 * success.
 */
export class RunPreparation {
  readonly #context: AgentContext;
  readonly #listener: GeneratorsListener;
  /** The generators of the latest attempt. */
  generators: Generators | null = null;
  /** The large files of the plan. Later attempts use them again. */
  #files: ProvidedFiles | null = null;
  #reading: AbortController | null = null;
  #isUnderWay = false;
  #sinceMs = 0;
  #outcome: PrepareOutcome | null = null;
  /** The leader's attempt to which the outcome belongs. */
  #attempt = 0;
  #failures = 0;
  #retryAtMs = 0;
  #isAcknowledging = false;
  #acknowledgedAtMs = -Infinity;
  #isClosed = false;

  constructor(context: AgentContext, listener: GeneratorsListener) {
    this.#context = context;
    this.#listener = listener;
  }

  get isReady(): boolean {
    return this.#outcome?.ok === true;
  }

  prepare(run: Run): void {
    const { clock, digestKeys, passedValues, prepareAttemptMs } = this.#context;
    if (this.#isUnderWay) {
      // If the preparation takes so long that the leader begins another attempt, its outcome also counts for that
      // attempt.
      if (clock.nowMs() - this.#sinceMs >= prepareAttemptMs) this.#attempt = run.attempt;
      return;
    }
    if (run.phase.name === 'draining' || !this.#isDue(run)) return;
    this.#isUnderWay = true;
    this.#sinceMs = clock.nowMs();
    this.#attempt = run.attempt;
    this.#outcome = null;
    const lacking = [
      ...(this.#lacksPassedValues(run) ? [passedValues] : []),
      ...(digestKeys.of(run.id) === undefined ? [digestKeys] : []),
    ];
    if (lacking.length > 0) void Promise.all(lacking.map((store) => store.fetch(run.id))).then(() => this.#begin(run));
    else this.#begin(run);
  }

  #lacksPassedValues({ id, hasPassedValues }: Run): boolean {
    return hasPassedValues === true && this.#context.passedValues.of(id) === undefined;
  }

  #begin(run: Run): void {
    if (this.#isClosed) return;
    // The node's own variable of the same name must not take the place of a passed value.
    if (this.#lacksPassedValues(run)) return this.#settle(run.id, withoutPassedValues);
    const { prepareTimeoutMs } = this.#context;
    const { largeFiles } = run.plan;
    if (largeFiles === undefined || this.#files !== null) this.#prepareGenerators(run, prepareTimeoutMs);
    else void this.#prepareWithFiles(run, largeFiles);
  }

  async #prepareWithFiles(run: Run, largeFiles: readonly LargeFile[]): Promise<void> {
    const { clock, log, prepareTimeoutMs, provideFiles } = this.#context;
    const limitMs = prepareTimeoutMs + readingTimeMs(run.plan);
    let movedAtMs = clock.nowMs();
    const reading = (this.#reading = new AbortController());
    const timeout = new IdleTimeout(clock, limitMs, () => reading.abort());
    const onProgress = (): void => {
      movedAtMs = clock.nowMs();
      timeout.refresh();
    };
    log.info({ run: run.id, files: largeFiles.map(({ path }) => path) }, 'reading the large files of the plan');
    try {
      const files = provideFiles(largeFiles, reading.signal, onProgress).finally(() => timeout.cancel());
      this.#files = await announceTransfer(this.#context, files, () => clock.nowMs() - movedAtMs < noticeIntervalMs);
      if (this.#isClosed) return await this.#files.release();
    } catch (thrown) {
      const { message } = thrown as Error;
      if (!this.#isClosed) this.#settle(run.id, { ok: false, step: 'read large files', message });
      return;
    }
    this.#prepareGenerators(run, Math.max(1, Math.round(movedAtMs + limitMs - clock.nowMs())));
  }

  #prepareGenerators(run: Run, prepareTimeoutMs: number): void {
    const { createGenerators, prepareAttemptMs, self, warmUp } = this.#context;
    const onSamples = this.#context.onSamples?.();
    const job = {
      plan: {
        // All generators must divide the rows alike, whenever their nodes join. The tables give them the real starts.
        ...withEstimatedStarts(run.plan),
        ...(this.#files && { largeFiles: this.#files.largeFiles }),
      },
      passed: this.#context.passedValues.of(run.id),
      seed: seedOf(run.id),
      digestKey: this.#context.digestKeys.of(run.id)?.['key'],
      slot: agentKey(self),
      prepareTimeoutMs,
      nodes: Math.max(1, run.expected.length),
      openWithinMs: prepareAttemptMs / 2,
      ...(onSamples && { samples: { runId: run.id, onSamples } }),
    };
    this.generators = createGenerators(job, {
      ...this.#listener,
      onDelay: (ended) => void announceTransfer(this.#context, ended),
    });
    void Promise.all([this.generators.prepare(), warmUp(run.plan)]).then(([outcome]) => {
      // After `close`, the preparation is expected to fail, and nobody needs the outcome.
      if (!this.#isClosed) this.#settle(run.id, outcome);
    });
  }

  #isDue(run: Run): boolean {
    if (this.#outcome === null) return true;
    if (this.#outcome.ok) return false;
    return run.phase.name === 'preparing'
      ? this.#attempt < run.attempt
      : this.#context.clock.nowMs() >= this.#retryAtMs;
  }

  #settle(runId: string, outcome: PrepareOutcome): void {
    const { clock, log, scheduleReconcile } = this.#context;
    this.#isUnderWay = false;
    this.#outcome = outcome;
    if (outcome.ok) {
      log.info({ run: runId, generators: outcome.generators }, 'ready for the run');
    } else {
      this.#retryAtMs = clock.nowMs() + backoffMs(++this.#failures, () => 0, sharedServiceBackoff);
      const { message: why, step } = outcome;
      log.warn({ run: runId, step, why }, 'could not prepare the run; retrying until it ends');
    }
    scheduleReconcile();
  }

  /** Stops the generators, whether they are ready or not, and deletes the copies of large files. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#reading?.abort();
    await Promise.all([this.generators?.close(), this.#files?.release()]);
  }

  /** Reports the outcome to the leader. After a setup, success must wait until the generators have its values. */
  acknowledge(run: Run, values: ValuesState): void {
    const { clock, consensus, log, self } = this.#context;
    const leaderId = consensus.status().leaderId;
    if (this.#outcome === null || leaderId === null || this.#isAcknowledging || run.phase.name === 'draining') return;
    if (this.#outcome.ok ? values === 'awaited' : this.#attempt !== run.attempt) return;
    const outcome = this.#outcome.ok && values === 'missing' ? withoutValues : this.#outcome;
    const { ok } = outcome;
    if (!ok && run.phase.name !== 'preparing') return;
    const isKnown = byAgent(run.acknowledgements).get(agentKey(self))?.outcome.ok === ok;
    if (isKnown || clock.nowMs() - this.#acknowledgedAtMs < acknowledgeAgainAfterMs) return;
    const acknowledgement = { agent: self, attempt: run.attempt, outcome };
    this.#isAcknowledging = true;
    this.#acknowledgedAtMs = clock.nowMs();
    const body = encodeAcknowledge({ runId: run.id, acknowledgement });
    consensus
      .request(leaderId, agentMethods.acknowledge, body, acknowledgeTimeoutMs)
      .catch((thrown: unknown) => {
        const { code, message } = TuttiError.from(thrown);
        log.debug(
          { run: run.id, leader: leaderId, code, why: message },
          'the leader did not accept the acknowledgement; retrying',
        );
      })
      .finally(() => (this.#isAcknowledging = false));
  }
}
