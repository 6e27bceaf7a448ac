import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { mayNameFiles } from '../plan/files/named-files.ts';
import type { NamedFile } from '../plan/files/plan-files.ts';
import type { Plan, PlanParseResult } from '../plan/plan.ts';
import { type CheckPlan, planOrThrow } from './check-plan.ts';
import { planHash } from './plan-hash.ts';
import type { PlanAnswer, PlanQuestion } from './plan-worker.ts';

/** Far above what the largest plans need, even on a busy machine. */
const timeoutMs = 20_000;
const maxMemoryMb = 512;

export interface PlanCheckerOptions {
  readonly clock: Clock;
  /** The module that the thread runs. Tests replace it. */
  readonly entry?: URL;
}

/**
 * Parses plans on a thread of its own. Parsing a large plan takes hundreds of milliseconds, and on the main thread the
 * leader would send no heartbeats during that time. Texts are parsed one after the other, and the same text only once in
 * a row.
 */
export class PlanChecker {
  readonly #options: PlanCheckerOptions;
  #worker: Worker;
  #last: { readonly hash: string; readonly result: Promise<PlanParseResult> } | null = null;
  /** Settles when the thread is free. */
  #free: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** Starts the thread at once, because `npm ci` may replace its code later. */
  constructor(options: PlanCheckerOptions) {
    this.#options = options;
    this.#worker = this.#start();
  }

  readonly check: CheckPlan = async (planText, fileName, files): Promise<Plan> => {
    const hash = planHash(planText, files);
    if (this.#last?.hash !== hash) {
      const question = { planText, ...(files !== undefined && { files }) };
      const result = this.#inTurn(question) as Promise<PlanParseResult>;
      this.#last = { hash, result };
      result.catch(() => {
        if (this.#last?.hash === hash) this.#last = null;
      });
    }
    return planOrThrow(await this.#last.result, fileName);
  };

  /** Lists the files that a plan names. Rejects with PLAN_INVALID if that takes too long. */
  readonly filesNamedIn = async (planText: string): Promise<readonly NamedFile[]> =>
    mayNameFiles(planText) ? ((await this.#inTurn({ planText, isList: true })) as readonly NamedFile[]) : [];

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#worker.terminate();
  }

  #inTurn(question: PlanQuestion): Promise<PlanAnswer> {
    const answer = this.#free.then(() => this.#ask(question));
    this.#free = answer.catch(() => undefined);
    return answer;
  }

  #restart(): void {
    if (!this.#isClosed) this.#worker = this.#start();
  }

  #start(): Worker {
    const entry = this.#options.entry ?? new URL(`plan-worker${extname(import.meta.url)}`, import.meta.url);
    const worker = new Worker(entry, { resourceLimits: { maxOldGenerationSizeMb: maxMemoryMb } });
    // The thread must not keep a process alive that has failed to start.
    worker.unref();
    // Each check reports the failure itself.
    worker.on('error', () => undefined);
    return worker;
  }

  /** Rejects with PLAN_INVALID if the thread fails or runs out of memory or time, and then starts another one. */
  async #ask(question: PlanQuestion): Promise<PlanAnswer> {
    if (this.#isClosed) throw new TuttiError('SHUTTING_DOWN', 'this node is shutting down');
    const { clock } = this.#options;
    // A thread that has ended between two checks would never answer, nor report its end again.
    if (this.#worker.threadId === -1) this.#restart();
    const worker = this.#worker;
    let cancel = (): void => undefined;
    worker.ref();
    try {
      return await new Promise<PlanAnswer>((resolve, reject) => {
        worker.once('message', resolve);
        worker.once('error', (error: Error) => {
          const isTooLarge = 'code' in error && error.code === 'ERR_WORKER_OUT_OF_MEMORY';
          reject(notChecked(error.message, isTooLarge ? makeItShorter : reportIt, error));
        });
        worker.once('exit', () => reject(notChecked('the thread that checks plans has ended', reportIt)));
        cancel = clock.at(clock.nowMs() + timeoutMs, () =>
          reject(notChecked(`it took longer than ${timeoutMs / 1000} s`, makeItShorter)),
        );
        worker.postMessage(question);
      });
    } catch (error) {
      await worker.terminate();
      this.#restart();
      throw error;
    } finally {
      cancel();
      worker.removeAllListeners('message').removeAllListeners('exit');
      worker.unref();
    }
  }
}

const makeItShorter = 'make it shorter';
const reportIt = 'this is a bug in tutti; please report it';

function notChecked(why: string, remedy: string, cause?: unknown): TuttiError {
  return new TuttiError('PLAN_INVALID', `the plan could not be checked: ${why}; ${remedy}`, { cause });
}
