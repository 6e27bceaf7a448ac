import { readGeneratorCode } from '../../generator/module-code.ts';
import type { FromGenerator, ToGenerator } from '../../generator/messages.ts';
import type { HookResult } from '../../generator/single-iteration.ts';
import type { SharedValues } from '../../generator/supplies.ts';
import type { StripeTable } from '../../schedule/types.ts';
import type { Clock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { invariant } from '../../../lib/invariant.ts';
import type { EncodedInterval } from '../../measure/measurements.ts';
import type { Plan } from '../../plan/plan.ts';
import { secretsIn, withBaseUrl, type SecretValues } from '../../plan/secrets.ts';
import { RunSecrets } from '../../secrets/run-secrets.ts';
import type { ReadSecrets } from '../read-secrets.ts';
import { IntervalMerger } from './interval-merger.ts';
import { IterationDispenser } from './iteration-dispenser.ts';
import { NodeTokens, type TokenSettings } from '../node-tokens.ts';
import { HookCall } from './hook-call.ts';
import type { Hook } from '../../result/build/setup-teardown.ts';
import { GeneratorLauncher, type GeneratorLauncherOptions } from './generator-launcher.ts';
import type { GeneratorProcess } from './generator-process.ts';
import type { CreateGenerators, Generators, GeneratorsJob, GeneratorsListener, PrepareOutcome } from './generators.ts';
import { StallDetector, stallCheckMs } from './stall-detector.ts';
import { StripeAccounting } from './stripe-accounting.ts';

export interface GeneratorPoolOptions extends GeneratorLauncherOptions, TokenSettings {
  readonly count: number;
  /** The addresses of this machine from which generators connect. If there are none, the system chooses. */
  readonly sourceAddresses?: readonly string[];
  readonly allowMetadataAddresses?: boolean;
  readonly clock: Clock;
  /** Not needed for plans that read nothing from this machine. */
  readonly readSecrets?: ReadSecrets;
  /** Without one, the pool reads the code of the generators now, and starts them when a run is prepared. */
  readonly launcher?: GeneratorLauncher;
  /** A generator is killed after this many checks without an interval that was due. Tests use fewer. */
  readonly maxSilentChecks?: number;
}

/** Returns a function that creates the generators of one run, as child processes. */
export function createGeneratorPool(options: GeneratorPoolOptions): CreateGenerators {
  const launcher = options.launcher ?? new GeneratorLauncher(options, readGeneratorCode());
  return (job, listener) => new GeneratorPool(options, launcher, job, listener);
}

const defaultOpenWithinMs = 5_000;
const noSecrets: SecretValues = {};
const endedEarly = 'the run ended while it was being prepared';

class GeneratorPool implements Generators {
  readonly iterations: IterationDispenser | undefined;
  readonly #options: GeneratorPoolOptions;
  readonly #launcher: GeneratorLauncher;
  readonly #job: GeneratorsJob;
  readonly #listener: GeneratorsListener;
  readonly #accounting: StripeAccounting;
  readonly #merger: IntervalMerger;
  readonly #processes: GeneratorProcess[] = [];
  readonly #prepared = new Set<number>();
  #settlePrepare: ((outcome: PrepareOutcome) => void) | null = null;
  #confirmation: { readonly awaited: Set<number>; readonly onConfirmed: () => void } | null = null;
  #once: HookCall | null = null;
  /** Runs the teardown if none of the other generators can. */
  #replacement: GeneratorPool | null = null;
  #tokens: NodeTokens | null = null;
  #startMs = 0;
  #horizonMs = 0;
  #stallDetector: StallDetector | null = null;
  #cancelCheck: () => void = () => undefined;
  #closed = false;
  /** The plan with the address of the target, and what else it reads from this machine. */
  #plan: Plan;
  #secrets: SecretValues = noSecrets;
  #values: SharedValues = [];

  constructor(
    options: GeneratorPoolOptions,
    launcher: GeneratorLauncher,
    job: GeneratorsJob,
    listener: GeneratorsListener,
  ) {
    this.#options = options;
    this.#launcher = launcher;
    this.#job = job;
    this.#plan = job.plan;
    this.#listener = listener;
    this.#accounting = new StripeAccounting({ plan: job.plan, slot: job.slot, generators: options.count });
    if (job.plan.load.iterations !== undefined) {
      this.iterations = new IterationDispenser(job.plan, options.count, {
        send: (index, blocks, undealt) => this.#processes[index]!.send({ kind: 'iterations', blocks, undealt }),
        onRequest: () => listener.onIterations?.(),
      });
    }
    this.#merger = new IntervalMerger(job.plan, this.#accounting, options.count, this.iterations);
  }

  async prepare(): Promise<PrepareOutcome> {
    const problem = secretsIn(this.#job.plan).length === 0 ? null : await this.#readSecrets();
    if (problem !== null) return problem;
    const { clock, count } = this.#options;
    const { prepareTimeoutMs } = this.#job;
    const outcome = await new Promise<PrepareOutcome>((resolve) => {
      const cancel = clock.at(clock.nowMs() + prepareTimeoutMs, () => {
        const missing = count - this.#prepared.size;
        const message = `${missing} of ${count} generators were not ready within ${prepareTimeoutMs} ms`;
        this.#settlePrepare?.({ ok: false, step: 'prepare', message });
      });
      this.#settlePrepare = (settled) => {
        cancel();
        this.#settlePrepare = null;
        resolve(settled);
      };
      for (let index = 0; index < count; index++) this.#spawn(index);
      this.#launcher.closeSpares();
    });
    if (!outcome.ok) await this.close();
    return outcome;
  }

  /** Returns why the run cannot be prepared, or null. */
  async #readSecrets(): Promise<PrepareOutcome | null> {
    const { readSecrets } = this.#options;
    const step = 'read secrets';
    try {
      invariant(readSecrets !== undefined, 'the plan reads secrets, but nothing supplies them');
      this.#secrets = await readSecrets(this.#job.plan);
    } catch (error) {
      return { ok: false, step, message: TuttiError.from(error).message };
    }
    const plan = withBaseUrl(this.#job.plan, this.#secrets);
    if (!plan.ok) return { ok: false, step, message: plan.message };
    this.#plan = plan.value;
    return this.#closed ? { ok: false, step: 'prepare', message: endedEarly } : null;
  }

  runHook(part: Hook): Promise<HookResult> {
    // After the load, a generator that has not finished is stuck.
    const isIdle = (index: number): boolean => this.#stallDetector === null || this.#merger.isFinished(index);
    const generator = this.#processes.find((each, index) => each.isAlive && isIdle(index));
    if (generator === undefined) return this.#runOnNewGenerator(part);
    this.#once = new HookCall(generator, part, this.#options.clock);
    return this.#once.result;
  }

  async #runOnNewGenerator(part: Hook): Promise<HookResult> {
    if (this.#closed) return { ok: false, message: 'no generator is left to run it' };
    const listener = {
      ...this.#listener,
      onFault: (why: string) => this.#options.log.error({ why }, `the generator of the ${part} failed`),
    };
    const job = { ...this.#job, openWithinMs: 0 };
    const pool = (this.#replacement = new GeneratorPool({ ...this.#options, count: 1 }, this.#launcher, job, listener));
    const outcome = await pool.prepare();
    if (!outcome.ok) return { ok: false, message: `no generator could be started for it: ${outcome.message}` };
    pool.setValues(this.#values);
    return pool.runHook(part);
  }

  setValues(values: SharedValues): void {
    this.#values = values;
    this.#broadcast({ kind: 'values', values });
  }

  /** Masks the message of an error that a generator has thrown. */
  #masked(message: string): string {
    const known = new RunSecrets(this.#plan, this.#secrets);
    known.share(this.#values);
    return known.mask.text(message);
  }

  aliveCount(): number {
    return this.#processes.filter((each) => each.isAlive).length;
  }

  start(startMs: number): void {
    this.#startMs = startMs;
    this.#broadcast({ kind: 'start', startMs, orderedMs: this.#options.clock.nowMs() });
    if (this.#stallDetector !== null) return;
    const { clock, count, maxSilentChecks } = this.#options;
    this.#stallDetector = new StallDetector(
      count,
      Math.max(0, Math.floor((clock.nowMs() - startMs) / 1_000)),
      maxSilentChecks,
    );
    this.#scheduleCheck();
  }

  setTables(tables: readonly StripeTable[]): void {
    this.#accounting.setTables(tables);
    this.#broadcast({ kind: 'tables', tables });
  }

  setHorizon(horizonMs: number): void {
    this.#horizonMs = horizonMs;
    this.#accounting.setHorizon(horizonMs);
    this.#broadcast({ kind: 'horizon', horizonMs });
  }

  drain(atMs: number, deadlineMs: number): void {
    this.#accounting.drain(atMs);
    this.#broadcast({ kind: 'drain', atMs, deadlineMs });
  }

  confirm(onConfirmed: () => void): void {
    const awaited = new Set(this.#processes.flatMap((each, index) => (each.isAlive ? [index] : [])));
    this.#confirmation = { awaited, onConfirmed };
    this.#broadcast({ kind: 'confirm' });
    if (awaited.size === 0) onConfirmed();
  }

  #confirmedBy(index: number): void {
    const confirmation = this.#confirmation;
    if (confirmation?.awaited.delete(index) === true && confirmation.awaited.size === 0) confirmation.onConfirmed();
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#tokens?.close();
    this.#cancelCheck();
    this.#settlePrepare?.({ ok: false, step: 'prepare', message: endedEarly });
    await Promise.all([...this.#processes.map((each) => each.close()), this.#replacement?.close()]);
  }

  #spawn(index: number): void {
    const child = this.#launcher.launch({
      onMessage: (message) => this.#onMessage(index, message),
      onExit: (reason) => this.#onGone(index, child.command, reason),
    });
    this.#processes[index] = child;
    const share = { node: this.#job.slot, index, of: this.#options.count };
    const secrets = this.#secrets === noSecrets ? {} : { secrets: this.#secrets };
    const { seed, nodes = 1, openWithinMs = defaultOpenWithinMs } = this.#job;
    const { sourceAddresses = [], allowMetadataAddresses = false } = this.#options;
    child.send({
      kind: 'prepare',
      plan: this.#plan,
      ...secrets,
      seed,
      share,
      nodes,
      sourceAddresses,
      allowMetadataAddresses,
      openWithinMs,
    });
  }

  #onMessage(index: number, message: FromGenerator): void {
    if (this.#closed) return;
    switch (message.kind) {
      case 'prepared': {
        const { pid } = this.#processes[index]!;
        if (pid !== undefined) this.#launcher.priority.check(pid);
        if (message.cold !== null) {
          this.#options.log.warn(
            { why: message.cold },
            'a generator could not warm up; its first requests will be late',
          );
        }
        // The generators of a machine have the same limits, so one warning is enough.
        if (index === 0 && message.warning !== undefined) this.#options.log.warn({}, message.warning);
        this.#prepared.add(index);
        if (this.#prepared.size === this.#options.count) {
          this.#settlePrepare?.({ ok: true, generators: this.#options.count });
        }
        return;
      }
      case 'prepareFailed':
        this.#settlePrepare?.({ ok: false, step: message.step, message: this.#masked(message.message) });
        return;
      case 'started':
        this.#listener.onStarted(message.lateMs);
        return;
      case 'cut':
        this.#stallDetector?.received(index, message.cut.number);
        this.#emit(this.#merger.add(index, message.cut));
        return;
      case 'supply':
        this.iterations!.note(index, message.report);
        return;
      case 'hookResult':
        this.#once!.answered(message.result);
        return;
      case 'needToken':
        void (this.#tokens ??= new NodeTokens(this.#plan, this.#options))
          .get(message.request, message.refused)
          .then((result) => this.#processes[index]!.send({ kind: 'token', id: message.id, result }));
        return;
      case 'confirmed':
        this.#confirmedBy(index);
        return;
      case 'fault':
        this.#listener.onFault(`generator ${index + 1} of ${this.#options.count}: ${this.#masked(message.message)}`);
    }
  }

  #onGone(index: number, command: readonly string[], reason: string): void {
    this.#once?.exited(this.#processes[index]!, this.#closed ? null : reason);
    if (this.#settlePrepare === null) this.iterations?.died(index);
    if (this.#closed) return;
    if (this.#settlePrepare !== null) {
      if (this.#launcher.priority.failed(command, reason)) this.#spawn(index);
      else this.#settlePrepare({ ok: false, step: 'spawn generators', message: reason });
      return;
    }
    this.#confirmedBy(index);
    const intervals = this.#merger.died(index);
    if (!this.#merger.isFinished(index)) {
      this.#listener.onFault(`generator ${index + 1} of ${this.#options.count} ended unexpectedly (${reason})`);
    }
    this.#emit(intervals);
  }

  #scheduleCheck(): void {
    const { clock } = this.#options;
    this.#cancelCheck = clock.at(clock.nowMs() + stallCheckMs, () => {
      this.#killStalled(Math.min(clock.nowMs() - this.#startMs, this.#horizonMs));
      this.#scheduleCheck();
    });
  }

  /**
   * Kills generators that hang: the others' intervals wait for theirs, and no other generator sends their share of the
   * load. Once a generator is dead, its share is accounted for.
   */
  #killStalled(settledMs: number): void {
    for (const index of this.#stallDetector!.check(settledMs)) {
      const generator = this.#processes[index]!;
      if (!generator.isAlive || this.#merger.isFinished(index)) continue;
      this.#listener.onFault(
        `generator ${index + 1} of ${this.#options.count} has stopped sending measurements; killing it`,
      );
      generator.kill();
    }
  }

  #emit(intervals: readonly EncodedInterval[]): void {
    for (const interval of intervals) this.#listener.onInterval(interval);
  }

  #broadcast(message: ToGenerator): void {
    for (const child of this.#processes) child.send(message);
  }
}
