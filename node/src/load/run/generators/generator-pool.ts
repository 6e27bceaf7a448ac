import type { RoleWait } from '../../../lib/async/new-role.ts';
import { ownContainer } from '../../../lib/process/container.ts';
import { describeLimit } from '../../../lib/process/machine-limits.ts';
import { sourceStack } from '../../../lib/process/source-stack.ts';
import { withDetail } from '../../../lib/text/with-detail.ts';
import type { FromGenerator, ToGenerator } from '../../generator/messages.ts';
import { readGeneratorCode } from '../../generator/module-code.ts';
import type { SharedValues } from '../../generator/run-context.ts';
import type { HookResult } from '../../generator/single-iteration.ts';
import type { EncodedInterval } from '../../measure/measurements.ts';
import type { Hook } from '../../aggregate/setup-teardown.ts';
import type { StripeTable } from '../../schedule/types.ts';
import { throttlingMeter } from '../container-fit.ts';
import { NodeTokens } from '../node-tokens.ts';
import { GeneratorLauncher, type GeneratorLauncherOptions } from './generator-launcher.ts';
import type { GeneratorProcess } from './generator-process.ts';
import type { CreateGenerators, Generators, GeneratorsJob, GeneratorsListener, PrepareOutcome } from './generators.ts';
import { HookCall } from './hook-call.ts';
import { IntervalMerger } from './interval-merger.ts';
import { MessageQueue } from './message-queue.ts';
import { Preparation, type PreparationOptions } from './preparation.ts';
import { Relay } from './relay.ts';
import { maskMessage } from './resolved-plan.ts';
import { StallDetector } from './stall-detector.ts';
import { StripeAccounting } from './stripe-accounting.ts';
import { findsRows, withFoundRows } from '../../plan/found-rows.ts';

export interface GeneratorPoolOptions extends GeneratorLauncherOptions, PreparationOptions {
  /** Without a launcher, the pool reads the code of the generators now, and starts them when a run is prepared. */
  readonly launcher?: GeneratorLauncher;
  /** A generator is killed after this many checks in which its next interval was overdue. Tests use fewer. */
  readonly maxSilentChecks?: number;
  /** For how long after the pool was created a run waits for the role that its token needs. */
  readonly googleRoleWaitSecs?: number;
}

type StartedOptions = GeneratorPoolOptions & Pick<RoleWait, 'roleDueMs'>;

/** Returns a function that creates the generators of one run, as child processes. */
export function createGeneratorPool(options: GeneratorPoolOptions): CreateGenerators {
  const launcher = options.launcher ?? new GeneratorLauncher(options, readGeneratorCode());
  const roleDueMs = options.clock.nowMs() + 1_000 * (options.googleRoleWaitSecs ?? 0);
  return (job, listener) => new GeneratorPool({ ...options, roleDueMs }, launcher, job, listener);
}

class GeneratorPool implements Generators {
  readonly relay: Relay;
  readonly #options: StartedOptions;
  readonly #launcher: GeneratorLauncher;
  readonly #job: GeneratorsJob;
  readonly #listener: GeneratorsListener;
  readonly #accounting: StripeAccounting;
  readonly #merger: IntervalMerger;
  readonly #messages: MessageQueue;
  readonly #withThrottling = throttlingMeter(ownContainer());
  readonly #processes: GeneratorProcess[] = [];
  readonly #preparation: Preparation;
  #confirmation: { readonly awaited: Set<number>; readonly onConfirmed: () => void } | null = null;
  #hookCall: HookCall | null = null;
  /** Runs the teardown if none of the other generators can. */
  #replacement: GeneratorPool | null = null;
  #tokens: NodeTokens | null = null;
  #startMs = 0;
  #horizonMs = 0;
  #stallDetector: StallDetector | null = null;
  #cancelCheck: () => void = () => undefined;
  #closed = false;
  #values: SharedValues = [];

  constructor(options: StartedOptions, launcher: GeneratorLauncher, job: GeneratorsJob, listener: GeneratorsListener) {
    this.#options = options;
    this.#launcher = launcher;
    this.#job = job;
    const send = (index: number, message: ToGenerator): void => this.#processes[index]!.send(message);
    this.#preparation = new Preparation(options, job, listener, send);
    this.#listener = listener;
    this.#accounting = new StripeAccounting({ plan: job.plan, slot: job.slot, generators: options.count });
    this.relay = new Relay(job.plan, options.count, send, () => listener.onRequest?.());
    this.#merger = new IntervalMerger(job.plan, this.#accounting, options.count, this.relay.dispensers);
    this.#messages = new MessageQueue(
      options.count,
      (index, message) => this.#onMessage(index, message),
      options.clock,
    );
  }

  async prepare(): Promise<PrepareOutcome> {
    const outcome = await this.#preparation.run(() => this.#spawnFrom(0));
    if (!outcome.ok && this.#processes.length > 0) await this.close();
    return outcome;
  }

  runHook(hook: Hook): Promise<HookResult> {
    // Before the load, every generator is idle. After the load, a generator that has not finished is stuck.
    const isIdle = (index: number): boolean => this.#stallDetector === null || this.#merger.isFinished(index);
    const generator = this.#processes.find((each, index) => each.isAlive && isIdle(index));
    if (generator === undefined) return this.#runHookOnNewGenerator(hook);
    this.#hookCall = new HookCall(generator, hook, this.#options.clock);
    return this.#hookCall.result;
  }

  async #runHookOnNewGenerator(hook: Hook): Promise<HookResult> {
    if (this.#closed) return { ok: false, message: 'no generator is left to run it' };
    const listener = {
      ...this.#listener,
      onFault: (why: string) => this.#options.log.error({ why }, `the generator of the ${hook} failed`),
    };
    const { protos } = this.#preparation.resolved.plan;
    const job = { ...this.#job, plan: { ...this.#job.plan, ...(protos && { protos }) }, openWithinMs: 0 };
    const pool = (this.#replacement = new GeneratorPool({ ...this.#options, count: 1 }, this.#launcher, job, listener));
    const outcome = await pool.prepare();
    if (!outcome.ok) return { ok: false, message: `no generator could be started for it: ${outcome.message}` };
    if (hook === 'teardown') pool.setValues(this.#values);
    return pool.runHook(hook);
  }

  setValues(values: SharedValues): void {
    this.#values = values;
    if (findsRows(this.#job.plan)) {
      const plan = withFoundRows(this.#job.plan, values);
      for (const each of [this.relay, this.#accounting, this.#merger]) each.setPlan(plan);
    }
    this.#broadcast({ kind: 'values', values });
  }

  aliveCount(): number {
    return this.#processes.filter((each) => each.isAlive).length;
  }

  start(startMs: number): void {
    this.#startMs = startMs;
    this.#broadcast({ kind: 'start', startMs, sentMs: this.#options.clock.nowMs() });
    if (this.#stallDetector !== null) return;
    const { clock, count, maxSilentChecks } = this.#options;
    const firstSecond = Math.max(0, Math.floor((clock.nowMs() - startMs) / 1_000));
    const settledMs = (): number => Math.min(clock.nowMs() - this.#startMs, this.#horizonMs);
    this.#stallDetector = new StallDetector(count, firstSecond, maxSilentChecks);
    this.#cancelCheck = this.#stallDetector.watch(clock, settledMs, (index) => this.#killStalled(index));
  }

  setTables(tables: readonly StripeTable[]): void {
    this.#accounting.setTables(tables);
    this.#broadcast({ kind: 'tables', tables });
    this.relay.setTables(tables, this.#job.slot);
  }

  setHorizon(horizonMs: number): void {
    this.#horizonMs = horizonMs;
    this.#accounting.setHorizon(horizonMs);
    this.#broadcast({ kind: 'horizon', horizonMs });
  }

  drain(atMs: number, deadlineMs: number, isStop = false): void {
    this.#accounting.drain(atMs);
    this.#broadcast({ kind: 'drain', atMs, deadlineMs, isStop });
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
    this.#preparation.cancel();
    await Promise.all([...this.#processes.map((each) => each.close()), this.#replacement?.close()]);
  }

  /** Starts one generator in each turn of the event loop, because each start blocks it for several milliseconds. */
  #spawnFrom(index: number): void {
    const { clock, count } = this.#options;
    try {
      if (this.#preparation.isWaiting) this.#spawn(index);
    } catch (thrown) {
      const message = describeLimit(thrown) ?? (thrown as Error).message;
      this.#preparation.settle({ ok: false, step: 'spawn generators', message });
    }
    if (this.#preparation.isWaiting && index + 1 < count) clock.at(clock.nowMs(), () => this.#spawnFrom(index + 1));
    else this.#launcher.closeSpares();
  }

  #spawn(index: number): void {
    this.#processes[index] = this.#launcher.launch({
      onMessage: (message) => this.#messages.push(index, message),
      onExit: (reason) => this.#onExit(index, reason),
      mask: (line) => this.#mask(line),
    });
    this.#preparation.launched(index);
  }

  #onMessage(index: number, message: FromGenerator): void {
    if (this.#closed) return;
    switch (message.kind) {
      case 'prepared': {
        const { pid } = this.#processes[index]!;
        if (pid !== undefined) this.#launcher.priority.check(pid);
        this.#preparation.prepared(index, message);
        return;
      }
      case 'reflected':
        this.#preparation.reflected(message);
        return;
      case 'opening':
        this.#preparation.opening(index, message);
        return;
      case 'prepareFailed':
        this.#preparation.settle({ ok: false, step: message.step, message: this.#mask(message.message) });
        return;
      case 'started':
        this.#listener.onStarted(message.lateMs);
        return;
      case 'cut': {
        const interval = JSON.parse(message.json) as EncodedInterval;
        this.#stallDetector?.received(index, interval.number);
        this.#emit(this.#merger.add(index, interval));
        return;
      }
      case 'samples':
        this.#job.samples!.onSamples(message.batch);
        return;
      case 'stockReport':
        this.relay.dispensers.get(message.pool)!.note(index, message.report);
        return;
      case 'visitReport':
        this.relay.noteVisits(index, message.report);
        return;
      case 'hookResult':
        this.#hookCall!.answered(message.result);
        return;
      case 'needToken':
        void (this.#tokens ??= this.#openTokens())
          .get(message.request, message.refused)
          .then((result) => this.#processes[index]!.send({ kind: 'token', id: message.id, result }));
        return;
      case 'confirmed':
        this.#confirmedBy(index);
        return;
      case 'fault':
        this.#listener.onFault(`${this.#nameOf(index)}: ${this.#mask(sourceStack(message.message))}`);
    }
  }

  #openTokens(): NodeTokens {
    const { clock, log, roleDueMs } = this.#options;
    const onWaiting: RoleWait['onWaiting'] = (warning, ended) => {
      log.warn({}, this.#mask(warning));
      this.#preparation.waitFor(ended);
    };
    return new NodeTokens(this.#preparation.resolved.plan, {
      ...this.#options,
      roleWait: { clock, roleDueMs, onWaiting },
    });
  }

  #onExit(index: number, reason: string): void {
    this.#messages.flush();
    this.#hookCall?.exited(this.#processes[index]!, this.#closed ? null : reason);
    if (!this.#preparation.isWaiting) this.relay.died(index, this.#closed || this.#merger.isFinished(index));
    if (this.#closed) return;
    if (this.#preparation.isWaiting) {
      if (this.#launcher.priority.failed(this.#processes[index]!, reason)) this.#spawn(index);
      else this.#preparation.settle({ ok: false, step: 'spawn generators', message: reason });
      return;
    }
    this.#confirmedBy(index);
    const intervals = this.#merger.died(index);
    if (!this.#merger.isFinished(index)) {
      this.#listener.onFault(withDetail(`${this.#nameOf(index)} ended unexpectedly`, reason));
    }
    this.#emit(intervals);
  }

  /**
   * Kills a generator that hangs: the intervals of the other generators wait for it, and nothing sends its share of the
   * load. Once it is dead, its share counts as lost.
   */
  #killStalled(index: number): void {
    const generator = this.#processes[index]!;
    if (!generator.isAlive || generator.isDebugged || this.#merger.isFinished(index)) return;
    this.#listener.onFault(`${this.#nameOf(index)} has stopped sending measurements; killing it`);
    generator.kill();
  }

  #mask(text: string): string {
    return maskMessage(text, this.#preparation.resolved, this.#values);
  }

  #nameOf(index: number): string {
    return `generator ${index + 1} of ${this.#options.count}`;
  }

  #emit(intervals: readonly EncodedInterval[]): void {
    for (const interval of intervals) this.#listener.onInterval(this.#withThrottling(interval));
  }

  #broadcast(message: ToGenerator): void {
    for (const child of this.#processes) child.send(message);
  }
}
