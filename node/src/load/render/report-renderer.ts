import { extname } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { visibleJson } from '../../lib/escape/json.ts';
import type { DerivedFormat, ShownPlan } from '../results/formats/formats.ts';
import type { RunReport } from '../results/report.ts';
import type { RenderJob } from './render-worker.ts';

/** Far above what the largest reports need, even on a busy machine. */
const timeoutMs = 60_000;
const maxMemoryMb = 512;
/** People download several formats in a row, and then none for hours. */
const idleMs = 30_000;

/**
 * Renders reports and masks plans on a thread of its own, one job after the other. On the main thread, a leader would
 * send no heartbeats during that time. The thread exists only while it is needed.
 */
export class ReportRenderer {
  readonly #clock: Clock;
  #worker: Worker | null = null;
  #lastPlan: { readonly text: string; readonly masked: Promise<string> } | null = null;
  /** Settles when the thread is free. */
  #free: Promise<unknown> = Promise.resolve();
  #cancelIdle = (): void => undefined;
  #isClosed = false;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  /** Returns the plan without its secrets. Rejects like `render`. */
  maskPlan(text: string): Promise<string> {
    if (this.#lastPlan?.text !== text) {
      const masked = this.#inTurn(() => Promise.resolve({ planText: text })).then(String);
      this.#lastPlan = { text, masked };
      masked.catch(() => {
        if (this.#lastPlan?.masked === masked) this.#lastPlan = null;
      });
    }
    return this.#lastPlan.masked;
  }

  /** Rejects with OUTPUT_FAILED if the thread fails or runs out of memory or time, and with SHUTTING_DOWN after `close`. */
  render(format: DerivedFormat, report: RunReport, plan?: ShownPlan): Promise<Buffer> {
    return this.#inTurn(async () => ({ format, plan, json: await jsonInSlices(report) }));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#endThread();
  }

  #inTurn(prepare: () => Promise<RenderJob>): Promise<Buffer> {
    const answer = this.#free.then(prepare).then((job) => this.#ask(job));
    this.#free = answer.catch(() => undefined);
    return answer;
  }

  async #endThread(): Promise<void> {
    const worker = this.#worker;
    this.#worker = null;
    this.#cancelIdle();
    await worker?.terminate();
  }

  async #ask(job: RenderJob): Promise<Buffer> {
    const shuttingDown = new TuttiError('SHUTTING_DOWN', 'this node is shutting down');
    if (this.#isClosed) throw shuttingDown;
    this.#cancelIdle();
    const clock = this.#clock;
    const worker = (this.#worker ??= new Worker(new URL(`render-worker${extname(import.meta.url)}`, import.meta.url), {
      resourceLimits: { maxOldGenerationSizeMb: maxMemoryMb },
    }));
    let cancel = (): void => undefined;
    try {
      const bytes = await new Promise<Uint8Array>((resolve, reject) => {
        worker.removeAllListeners('message').removeAllListeners('error').removeAllListeners('exit');
        worker.once('message', resolve);
        worker.on('error', (error: Error) => reject(notRendered(error.message, error)));
        worker.once('exit', () => reject(this.#isClosed ? shuttingDown : notRendered('its thread has ended')));
        cancel = clock.at(clock.nowMs() + timeoutMs, () => reject(notRendered(`it took over ${timeoutMs / 1000} s`)));
        worker.postMessage(job, 'json' in job ? [job.json.buffer as ArrayBuffer] : []);
      });
      if (this.#worker === worker) this.#cancelIdle = clock.at(clock.nowMs() + idleMs, () => void this.#endThread());
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    } catch (error) {
      await this.#endThread();
      throw error;
    } finally {
      cancel();
    }
  }
}

function notRendered(why: string, cause?: unknown): TuttiError {
  return new TuttiError('OUTPUT_FAILED', `the report could not be rendered: ${why}; use the result in JSON`, { cause });
}

/** About a millisecond of work. */
const sliceLength = 30_000;
/** The lists that make a report large. Each of their elements is small, or consists of such lists. */
const longLists: ReadonlySet<string> = new Set([
  ...['scenarios', 'regions', 'steps', 'nodes'],
  ...['timeline', 'events', 'firedPerSecond', 'endedPerSecond'],
]);

/** Returns the report as indented JSON, in memory of its own. Lets other work run between the slices. */
export async function jsonInSlices(report: RunReport): Promise<Buffer> {
  const slices: Buffer[] = [];
  let text = '';
  for (const piece of piecesOf(report, '\n')) {
    text += piece;
    if (text.length < sliceLength) continue;
    slices.push(Buffer.from(visibleJson(text)));
    text = '';
    await nextTurn();
  }
  slices.push(Buffer.from(`${visibleJson(text)}\n`));
  const whole = Buffer.allocUnsafeSlow(slices.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const slice of slices) {
    at += slice.copy(whole, at);
    await nextTurn();
  }
  return whole;
}

/** Yields the text of `JSON.stringify(value, null, 2)` in pieces. `newLine` includes the indent of the value. */
function* piecesOf(value: object, newLine: string): Generator<string> {
  const json = (part: unknown, at: string): string => JSON.stringify(part, null, 2).replaceAll('\n', at);
  const entries = Object.entries(value).filter(([, part]) => part !== undefined) as [string, unknown][];
  const isLong = ([key, part]: [string, unknown]): boolean =>
    longLists.has(key) && Array.isArray(part) && part.length > 0;
  if (!entries.some(isLong)) {
    yield json(value, newLine);
    return;
  }
  for (const [index, [key, part]] of entries.entries()) {
    yield `${index === 0 ? '{' : ','}${newLine}  ${JSON.stringify(key)}: `;
    if (!isLong([key, part])) {
      yield json(part, `${newLine}  `);
      continue;
    }
    for (const [position, element] of (part as readonly (object | number)[]).entries()) {
      yield `${position === 0 ? '[' : ','}${newLine}    `;
      if (typeof element === 'number') yield JSON.stringify(element);
      else yield* piecesOf(element, `${newLine}    `);
    }
    yield `${newLine}  ]`;
  }
  yield `${newLine}}`;
}
