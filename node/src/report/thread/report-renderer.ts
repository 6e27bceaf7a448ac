import { extname } from 'node:path';
import type { Clock } from '../../lib/clock.ts';
import { shuttingDown, TuttiError } from '../../lib/errors.ts';
import { JobThread, onceInARow } from '../../lib/async/job-thread.ts';
import type { DerivedFormat, ShownPlan } from '../formats.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { RenderJob } from './render-worker.ts';
import { jsonInSlices } from '../../load/saved-results.ts';

/** Far above what the largest reports need, even on a busy machine. */
const timeoutMs = 60_000;
/** Keeps the thread briefly, because people download several formats in a row and then nothing for hours. */
const idleMs = 30_000;

/** Renders reports and masks plans on a worker thread, which starts on demand and ends when it is idle. */
export class ReportRenderer {
  readonly #thread: JobThread<RenderJob, Uint8Array>;
  readonly #once = onceInARow<string>();

  constructor({ clock }: { readonly clock: Clock }) {
    const entry = new URL(`render-worker${extname(import.meta.url)}`, import.meta.url);
    this.#thread = new JobThread({ entry, clock, timeoutMs, idleMs, errors });
  }

  /** Returns the plan without its secrets. Rejects like `render`. */
  maskPlan(planText: string): Promise<string> {
    return this.#once(planText, async () => String(asBuffer(await this.#thread.ask(() => ({ planText })))));
  }

  /**
   * Rejects with OUTPUT_FAILED if the thread fails or runs out of memory or time, and with SHUTTING_DOWN after `close`.
   */
  async render(format: DerivedFormat, report: RunReport, plan?: ShownPlan): Promise<Buffer> {
    const bytes = await this.#thread.ask(async (moved) => {
      const json = await jsonInSlices(report);
      moved.push(json.buffer as ArrayBuffer);
      return { format, plan, json };
    });
    return asBuffer(bytes);
  }

  /** Like `render`, for a report that is given as JSON. */
  async renderJson(format: DerivedFormat, json: Uint8Array, plan: ShownPlan): Promise<Buffer> {
    return asBuffer(await this.#thread.ask(() => ({ format, plan, json })));
  }

  close(): Promise<void> {
    return this.#thread.close();
  }
}

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);

const errors = {
  timedOut: () => notRendered(`it took over ${timeoutMs / 1000} s`),
  threw: (error: Error) => notRendered(error.message, error),
  ended: (isClosed: boolean) => (isClosed ? shuttingDown() : notRendered('its thread has ended')),
};

function notRendered(why: string, cause?: unknown): TuttiError {
  return new TuttiError('OUTPUT_FAILED', `the report could not be rendered: ${why}; use the result in JSON`, { cause });
}
