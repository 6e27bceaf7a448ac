import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { messageOf } from '../../../lib/errors.ts';
import { Boxed } from '../../syntax/expression/types.ts';
import type { BackgroundJob } from '../scenario/reading/background-reader.ts';
import type { ReaderSource } from '../scenario/reading/read-response.ts';
import {
  applyChanges,
  copyVariables,
  covers,
  joinNeeds,
  type VariableNeeds,
  type VariablesCopy,
} from '../scenario/reading/variables-copy.ts';
import type { VariableSources } from '../scenario/values/variables.ts';
import { messagesVersion, type ReadingJob, type ReadingResult } from './thread-messages.ts';

/** A load that is behind holds its arrivals back, so a few pages that arrive together must not count as that. */
const patienceMs = 500;

type State = 'unused' | 'starting' | 'ready' | 'closed';

interface Posted {
  readonly job: BackgroundJob;
  readonly needs: VariableNeeds;
  readonly variables: VariablesCopy;
  readonly atMs: number;
}

/**
 * Reads costly responses on a thread of their own, so that the generator goes on sending and timing other requests. If
 * the thread cannot start or fails, the generator reads all responses itself again.
 */
export class ReadingThread {
  readonly #sources: VariableSources;
  readonly #nowMs: () => number;
  readonly #warn: (text: string) => void;
  readonly #steps = new Map<ReaderSource, { readonly id: number; needs: VariableNeeds }>();
  readonly #posted: Posted[] = [];
  #state: State = 'unused';
  #worker: Worker | null = null;
  #busySinceMs = 0;
  #earlierBusyMs = 0;

  constructor(sources: VariableSources, nowMs: () => number, warn: (text: string) => void) {
    this.#sources = sources;
    this.#nowMs = nowMs;
    this.#warn = warn;
  }

  get isReady(): boolean {
    return this.#state === 'ready';
  }

  waitingSinceMs(scenarios: readonly number[]): number {
    if (this.#posted.length < 2) return Infinity;
    return (this.#posted.find(({ job }) => scenarios.includes(job.scenario))?.atMs ?? Infinity) + patienceMs;
  }

  hasJobAbove(expectedUs: number): boolean {
    return this.#posted.some(({ job }) => job.expectedUs() > expectedUs);
  }

  /** The time so far in which the thread had work. */
  get busyMs(): number {
    return this.#earlierBusyMs + (this.#posted.length > 0 ? this.#nowMs() - this.#busySinceMs : 0);
  }

  /** The first call starts the thread, which takes jobs from then on. */
  prepare(): State {
    if (this.#state === 'unused') this.#start();
    return this.#state;
  }

  read(job: BackgroundJob): void {
    const { source, response, responseMs, chain } = job;
    const isNew = !this.#steps.has(source);
    if (isNew) this.#steps.set(source, { id: this.#steps.size, needs: { names: [], randomNumbers: 0 } });
    const { id: stepId, needs } = this.#steps.get(source)!;
    const variables = copyVariables(job.variables, this.#sources, needs);
    const atMs = this.#nowMs();
    if (this.#posted.length === 0) this.#busySinceMs = atMs;
    this.#posted.push({ job, needs, variables, atMs });
    const cookies = source.step.extract.flatMap((each) => (each.type === 'cookie' ? each.cookie : []));
    this.#worker!.postMessage({
      stepId,
      source: isNew ? source : null,
      response,
      responseMs,
      followsExtraction: job.followsExtraction,
      variables,
      cookies: new Map(cookies.map((name) => [name, chain.cookie(name)])),
      // An origin also holds connections, which cannot be copied.
      lastRequest: { origin: { id: chain.lastRequest.origin.id }, path: chain.lastRequest.path },
      receivedCookies: chain.receivedCookies.map(({ origin: { secure, host, authority }, ...received }) => ({
        ...received,
        origin: { secure, host, authority },
      })),
    } satisfies ReadingJob);
  }

  close(): void {
    this.#state = 'closed';
    void this.#worker?.terminate();
  }

  #start(): void {
    this.#state = 'starting';
    try {
      this.#worker = new Worker(new URL(`main${extname(import.meta.url)}`, import.meta.url), {
        workerData: messagesVersion,
        execArgv: ['--no-warnings'],
      });
    } catch (error) {
      return this.#fail(error);
    }
    this.#worker.on('error', (error) => this.#fail(error));
    this.#worker.on('message', (message: ReadingResult | 'ready') => {
      if (this.#state === 'closed') return;
      if (message === 'ready') this.#state = 'ready';
      else this.#finish(this.#takeFirst(), message);
    });
  }

  #takeFirst(): Posted {
    if (this.#posted.length === 1) this.#earlierBusyMs = this.busyMs;
    return this.#posted.shift()!;
  }

  #finish({ job, needs, variables }: Posted, result: ReadingResult): void {
    const { changes, recorded } = result;
    if (!covers(needs, changes.used)) {
      const step = this.#steps.get(job.source)!;
      step.needs = joinNeeds(step.needs, changes.used);
      job.variables.returnRandom(variables.random);
      return this.read(job);
    }
    applyChanges(job.variables, variables, changes);
    for (const each of recorded) {
      if ('reason' in each) job.sink!.fail(each.name, each.reason);
      else job.sink!.record(each.name, each.boxedAs ? new Boxed(each.boxedAs, each.value) : each.value);
    }
    job.onRead(result);
  }

  #fail(error: unknown): void {
    if (this.#state === 'closed') return;
    this.close();
    this.#warn(`large responses may now delay others, because the thread that reads them failed: ${messageOf(error)}`);
    while (this.#posted.length > 0) {
      const { job, variables } = this.#takeFirst();
      job.variables.returnRandom(variables.random);
      job.onRead(null);
    }
  }
}
