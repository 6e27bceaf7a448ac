import { IdleTimeout, keepAlive } from '../../../lib/async/idle-timeout.ts';
import type { Clock } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import type { FromGenerator, ToGenerator } from '../../generator/messages.ts';
import { needsReflection } from '../../plan/steps.ts';
import { memoryProblem } from '../container-fit.ts';
import type { TokenSettings } from '../node-tokens.ts';
import { needsMachine, type ReadSecrets } from '../read-secrets.ts';
import type { GeneratorsJob, GeneratorsListener, PrepareOutcome } from './generators.ts';
import { resolvePlan, type ResolvedPlan } from './resolved-plan.ts';

export interface PreparationOptions extends TokenSettings {
  readonly count: number;
  /** A plan that would pass this limit is not prepared, because the kernel would kill the node with its generators. */
  readonly memoryLimitBytes?: number;
  readonly allowCode?: boolean;
  readonly clock: Clock;
  /** Not needed for plans that read nothing from this machine. */
  readonly readSecrets?: ReadSecrets;
  readonly log: Log;
}

type MessageOf<Kind> = Extract<FromGenerator, { kind: Kind }>;
type Send = (index: number, message: ToGenerator) => void;

const defaultOpenWithinMs = 10_000;
const endedEarly: PrepareOutcome = { ok: false, step: 'prepare', message: 'the run ended while it was being prepared' };

/** Checks that this machine can run a plan, sends the plan to each generator, and waits until all of them are ready. */
export class Preparation {
  readonly #options: PreparationOptions;
  readonly #job: GeneratorsJob;
  readonly #listener: GeneratorsListener;
  readonly #send: Send;
  readonly #launched = new Set<number>();
  readonly #prepared = new Set<number>();
  /** The connections that each generator has opened in advance. */
  readonly #opened = new Map<number, number>();
  #resolved: ResolvedPlan;
  #onSettled: ((outcome: PrepareOutcome) => void) | null = null;
  #timeout: IdleTimeout | null = null;
  #isCancelled = false;

  constructor(options: PreparationOptions, job: GeneratorsJob, listener: GeneratorsListener, send: Send) {
    this.#options = options;
    this.#job = job;
    this.#listener = listener;
    this.#send = send;
    this.#resolved = { plan: job.plan };
  }

  /** The plan, with the secrets and gRPC definitions that are known so far. */
  get resolved(): ResolvedPlan {
    return this.#resolved;
  }

  /** Whether the generators have been launched, and the outcome is still open. */
  get isWaiting(): boolean {
    return this.#onSettled !== null;
  }

  /** Calls `launchAll` unless a check fails. Resolves when all generators are ready, or with the step that failed. */
  async run(launchAll: () => void): Promise<PrepareOutcome> {
    const { clock, count, memoryLimitBytes = Infinity } = this.#options;
    const lackOfMemory = memoryProblem(memoryLimitBytes, count, this.#job.plan, this.#job.nodes);
    if (lackOfMemory !== null) return { ok: false, step: 'check memory', message: lackOfMemory };
    if (needsMachine(this.#job.plan)) {
      const resolved = await resolvePlan(this.#job.plan, this.#options.readSecrets, this.#job.passed);
      const step = this.#job.plan.code && !this.#options.allowCode ? 'load the code' : 'read secrets';
      if (typeof resolved === 'string') return { ok: false, step, message: resolved };
      this.#resolved = resolved;
      if (this.#isCancelled) return endedEarly;
    }
    const { prepareTimeoutMs } = this.#job;
    return new Promise<PrepareOutcome>((resolve) => {
      this.#timeout = new IdleTimeout(clock, prepareTimeoutMs, () => {
        const missing = count - this.#prepared.size;
        const message = `${missing} of ${count} generators were not ready within ${prepareTimeoutMs} ms (CLUSTER_CONFIG_TIMEOUT_SECS gives a node more time)`;
        this.settle({ ok: false, step: 'prepare', message });
      });
      this.#onSettled = (settled) => {
        this.#timeout?.cancel();
        this.#onSettled = null;
        resolve(settled);
      };
      launchAll();
    });
  }

  /** Gives the generators more time, until something that they need has `arrived`. That must have a limit of its own. */
  waitFor(arrived: Promise<unknown>): void {
    if (!this.isWaiting) return;
    const refresh = (): void => this.#timeout?.refresh();
    refresh();
    void keepAlive(this.#options.clock, this.#job.prepareTimeoutMs / 2, refresh, arrived).then(refresh);
    this.#listener.onDelay?.(arrived);
  }

  /** Ends the wait with this outcome. Does nothing if the wait is over. */
  settle(outcome: PrepareOutcome): void {
    this.#onSettled?.(outcome);
  }

  cancel(): void {
    this.#isCancelled = true;
    this.settle(endedEarly);
  }

  launched(index: number): void {
    this.#launched.add(index);
    // One generator asks for the gRPC definitions, and the others wait for its answer.
    if (index === 0 || !needsReflection(this.#resolved.plan)) this.#sendPlan(index);
  }

  reflected({ protos }: MessageOf<'reflected'>): void {
    this.#resolved = { ...this.#resolved, plan: { ...this.#resolved.plan, protos } };
    for (const index of this.#launched) this.#sendPlan(index);
  }

  opening(index: number, { connections }: MessageOf<'opening'>): void {
    this.#opened.set(index, connections);
    this.#listener.onOpening?.([...this.#opened.values()].reduce((sum, each) => sum + each));
  }

  prepared(index: number, message: MessageOf<'prepared'>): void {
    if (message.cold !== null) {
      this.#options.log.warn({ why: message.cold }, 'a generator could not warm up; its first requests will be late');
    }
    // The generators of a machine have the same limits, so one warning is enough.
    if (index === 0 && message.warning !== undefined) this.#options.log.warn({}, message.warning);
    this.#prepared.add(index);
    if (this.#prepared.size === this.#options.count) {
      this.settle({ ok: true, generators: this.#options.count });
    }
  }

  #sendPlan(index: number): void {
    const share = { node: this.#job.slot, index, of: this.#options.count };
    const { seed, digestKey, nodes = 1, openWithinMs = defaultOpenWithinMs, samples } = this.#job;
    const { sourceAddresses = [], allowMetadataAddresses = false, allowCode = false } = this.#options;
    this.#send(index, {
      kind: 'prepare',
      ...this.#resolved,
      sourceAddresses,
      allowMetadataAddresses,
      openWithinMs,
      ...(samples && { sampledRunId: samples.runId }),
      seed,
      digestKey,
      share,
      nodes,
      allowCode,
    });
  }
}
