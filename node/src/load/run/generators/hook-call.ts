import { withDetail } from '../../../lib/text/with-detail.ts';
import type { Clock } from '../../../lib/clock.ts';
import { deferred } from '../../../lib/async/deferred.ts';
import type { HookResult } from '../../generator/single-iteration.ts';
import type { GeneratorProcess } from './generator-process.ts';
import type { Hook } from '../../aggregate/setup-teardown.ts';

/** A teardown needs a time limit: unlike a setup, it cannot be stopped, and it blocks the next run. */
const maxTeardownMinutes = 10;
/** The values pass from node to node in one message, which is limited to 8 MiB. */
const maxValuesMiB = 4;

/** Asks a generator to run the setup or the teardown, and waits for the result. */
export class HookCall {
  readonly #generator: GeneratorProcess;
  readonly #hook: Hook;
  readonly #settled = deferred<HookResult>();
  readonly #cancelTimer: (() => void) | undefined;

  constructor(generator: GeneratorProcess, hook: Hook, clock: Clock) {
    this.#generator = generator;
    this.#hook = hook;
    generator.send({ kind: 'runHook', hook });
    if (hook === 'setup') return;
    this.#cancelTimer = clock.at(clock.nowMs() + maxTeardownMinutes * 60_000, () =>
      this.#fail(`it did not end within ${maxTeardownMinutes} minutes`),
    );
  }

  get result(): Promise<HookResult> {
    return this.#settled.promise;
  }

  answered(result: HookResult): void {
    if (
      result.ok &&
      this.#hook === 'setup' &&
      Buffer.byteLength(JSON.stringify(result.values)) > maxValuesMiB * 2 ** 20
    )
      return this.#fail(`its variables take more than ${maxValuesMiB} MiB; extract less, or use a dataFile`);
    this.#settle(result);
  }

  /** Call this when any generator has exited. `reason` is null if the pool closed the generator on purpose. */
  exited(generator: GeneratorProcess, reason: string | null): void {
    if (generator !== this.#generator) return;
    this.#fail(reason === null ? 'the run was stopped' : withDetail('its generator ended unexpectedly', reason));
  }

  #fail(message: string): void {
    this.#settle({ ok: false, message });
  }

  #settle(result: HookResult): void {
    this.#cancelTimer?.();
    this.#settled.resolve(result);
  }
}
