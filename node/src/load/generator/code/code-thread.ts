import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { deferred } from '../../../lib/async/deferred.ts';
import { monotonicMs } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { visibleText } from '../../../lib/escape/terminal.ts';
import { requireCodeAllowed } from '../code-permission.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RunSecrets } from '../../secrets/run-secrets.ts';
import type { TrafficMask } from '../../secrets/traffic-mask.ts';
import {
  type CallOutcome,
  type CallRequest,
  type FromThread,
  functionName,
  heartbeatMs,
  loadTimeoutMs,
  type PlanCode,
  slots,
  type ThreadData,
  type ToThread,
} from './thread-messages.ts';

export interface CodeOptions {
  /** The setting PLAN_ALLOW_CODE of this machine. */
  readonly isAllowed: boolean;
  readonly secrets: RunSecrets;
  /** The `process.env` of the code. */
  readonly environment: NodeJS.ProcessEnv;
  /** Receives each line that the code prints, without its secrets. */
  readonly print: (line: string) => void;
}

export interface CallListener {
  /** `atMs` is when the call ended. A busy generator learns of that later, which is not the fault of the code. */
  onEnd(outcome: CallOutcome, atMs: number): void;
  record(metric: string, value: unknown): void;
  mask(): TrafficMask;
}

/** What a function has done since the last call of `takeUsage`. */
export interface FunctionUsage {
  busyMs: number;
  uncaughtErrors: number;
}

/** A restart costs all users their state, so a function may block the thread this much longer than its timeout. */
const restartGraceMs = 2_000;

/**
 * Runs the code of a plan on a thread of its own, so that it cannot delay the timing of a response, and can be stopped
 * (docs/adr/0134-code-runs-on-its-own-thread.md). Nothing else in tutti runs that code.
 */
export class CodeThread {
  readonly #code: PlanCode;
  readonly #metrics: readonly string[];
  readonly #options: CodeOptions;
  readonly #listeners = new Map<number, CallListener>();
  readonly #unsent: ToThread['calls'][number][] = [];
  readonly #endedStateIds: number[] = [];
  /** Resolves with why the code could not be loaded at first, or with null. */
  readonly #loaded = deferred<string | null>();
  #worker: Worker | null = null;
  #watchdog: NodeJS.Timeout | undefined;
  #isLoading = false;
  #status: Float64Array = new Float64Array();
  #countedMs: number[] = [];
  #usage: FunctionUsage[] = [];
  #lastId = 0;

  /** Loads the code of a plan. Rejects with NOT_SET_UP if code is not allowed, and with PLAN_INVALID if loading fails. */
  static async load(plan: Plan, options: CodeOptions): Promise<CodeThread> {
    requireCodeAllowed(plan, options.isAllowed, 'this machine');
    const thread = new CodeThread(plan, options);
    thread.#start();
    const problem = await thread.#loaded.promise;
    if (problem !== null) throw new TuttiError('PLAN_INVALID', visibleText(options.secrets.mask.excerpt(problem)));
    thread.takeUsage();
    return thread;
  }

  private constructor({ code, metrics = [] }: Plan, options: CodeOptions) {
    this.#code = code!;
    this.#metrics = metrics.map(({ name }) => name);
    this.#options = options;
    this.takeUsage();
  }

  /** Starts a call, and returns its id. Unless it is abandoned, `onEnd` is called once, and never before this returns. */
  call(request: CallRequest, listener: CallListener): number {
    const id = ++this.#lastId;
    this.#listeners.set(id, listener);
    if (this.#worker === null) this.#start();
    if (this.#unsent.push([id, request]) === 1) queueMicrotask(this.#send);
    return id;
  }

  readonly #send = (): void => {
    const message: ToThread = { calls: this.#unsent.splice(0), endedStateIds: this.#endedStateIds.splice(0) };
    this.#worker?.postMessage(message);
  };

  abandon(id: number): void {
    this.#listeners.delete(id);
  }

  /** Creates the handle of the object that stays with a user. */
  createState(): { readonly id: number; release(): void } {
    const id = ++this.#lastId;
    return { id, release: () => void this.#endedStateIds.push(id) };
  }

  /** Returns how long a call that was made at `sinceMs` has waited for something other than code, at most. */
  waitedMs(id: number, sinceMs: number, nowMs: number): number {
    const hasStarted = id <= this.#status[slots.startedId]!;
    return hasStarted ? Math.max(0, Math.min(nowMs, this.#status[slots.runningSinceMs] || nowMs) - sinceMs) : 0;
  }

  /** Returns the usage of each function, followed by that of the modules' top level. */
  takeUsage(): readonly FunctionUsage[] {
    if (this.#worker !== null) this.#countBusyTime();
    const usage = this.#usage;
    this.#usage = Array.from({ length: this.#code.functions.length + 1 }, () => ({ busyMs: 0, uncaughtErrors: 0 }));
    return usage;
  }

  /** Ends the thread, with its connections and timers. */
  close(): void {
    clearInterval(this.#watchdog);
    void this.#worker?.terminate();
    this.#worker = null;
  }

  #start(): Worker {
    const status = new Float64Array(new SharedArrayBuffer(8 * (slots.busyMs + this.#usage.length)));
    status[slots.function] = this.#code.functions.length;
    const worker = new Worker(new URL(`thread/main${extname(import.meta.url)}`, import.meta.url), {
      workerData: { code: this.#code, metrics: this.#metrics, status } satisfies ThreadData,
      execArgv: ['--experimental-vm-modules', '--no-warnings'],
      env: this.#options.environment,
    });
    const ifCurrent =
      <Event>(handle: (event: Event) => void) =>
      (event: Event): void => {
        if (this.#worker === worker) handle(event);
      };
    worker.on(
      'message',
      ifCurrent((message: FromThread) => this.#receive(message)),
    );
    worker.on(
      'error',
      ifCurrent((error: unknown) => this.#fail(`ended its thread (${String(error)})`)),
    );
    worker.on(
      'exit',
      ifCurrent(() => this.#fail('ended its thread')),
    );
    [this.#worker, this.#status, this.#countedMs, this.#isLoading] = [worker, status, [], true];
    this.#watch(status);
    return worker;
  }

  /** Counts checks instead of time, so that a pause of the whole process does not look like a blocked thread. */
  #watch(status: Float64Array): void {
    let [heartbeat, silentMs] = [0, 0];
    this.#watchdog = setInterval(() => {
      if (this.#isLoading || status[slots.heartbeat] === heartbeat) silentMs += heartbeatMs;
      else [heartbeat, silentMs] = [status[slots.heartbeat]!, 0];
      if (this.#isLoading && silentMs > loadTimeoutMs) this.#fail(`did not load within ${loadTimeoutMs / 1_000} s`);
      else if (!this.#isLoading && silentMs > status[slots.timeoutMs]! + restartGraceMs)
        this.#fail('blocked its thread beyond its timeout, perhaps in an endless loop');
    }, heartbeatMs);
  }

  #receive(message: FromThread): void {
    const listener = 'id' in message ? this.#listeners.get(message.id) : undefined;
    switch (message.kind) {
      case 'loaded':
        this.#isLoading = false;
        this.#status[slots.heartbeat]!++;
        return this.#loaded.resolve(null);
      case 'loadFailed':
        return this.#stop(message.reason);
      case 'ended':
        for (const [id, outcome] of message.calls) this.#end(id, outcome, message.atMs);
        return;
      case 'record':
        return listener?.record(message.metric, message.value);
      case 'uncaught':
        this.#usage[message.function]!.uncaughtErrors++;
        return;
      case 'print': {
        const held = { variables: [{ name: 'with', ...message.input }], secrets: [], headers: [], sent: [] };
        const mask = listener?.mask() ?? this.#options.secrets.maskFor(held);
        for (const line of mask.excerpt(message.text).split('\n')) this.#options.print(visibleText(line));
      }
    }
  }

  #end(id: number, outcome: CallOutcome, atMs: number): void {
    const listener = this.#listeners.get(id);
    this.#listeners.delete(id);
    listener?.onEnd(outcome, atMs);
  }

  /** Blames the function that ran last. */
  #fail(deed: string): void {
    const reason = `${functionName(this.#code, this.#status[slots.function]!)} ${deed}`;
    if (this.#isLoading) return this.#stop(reason);
    const withEffect = `${reason}; the code is loaded again, without its state`;
    this.#options.print(visibleText(this.#options.secrets.mask.excerpt(withEffect)));
    this.#stop(withEffect);
  }

  /** Fails all calls. The next call starts a new thread. */
  #stop(reason: string): void {
    this.#countBusyTime();
    this.close();
    this.#loaded.resolve(reason);
    const failed = [...this.#listeners.keys()];
    for (const id of failed) this.#end(id, { reason, waitedMs: 0 }, monotonicMs());
  }

  #countBusyTime(): void {
    const status = this.#status;
    this.#usage.forEach((usage, at) => {
      const [nowMs, finishedMs] = [monotonicMs(), status[slots.busyMs + at]!];
      const runningMs = status[slots.function] === at ? nowMs - (status[slots.runningSinceMs] || nowMs) : 0;
      const countedMs = this.#countedMs[at] ?? 0;
      this.#countedMs[at] = Math.max(countedMs, finishedMs + runningMs);
      usage.busyMs += this.#countedMs[at] - countedMs;
    });
  }
}
