import { extname } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { visibleJson } from '../../lib/escape/json.ts';
import { JobThread, onceInARow, shuttingDown } from '../../lib/async/job-thread.ts';
import type { DerivedFormat, ShownPlan } from '../formats.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { RenderJob } from './render-worker.ts';

/** Far above what the largest reports need, even on a busy machine. */
const timeoutMs = 60_000;
/** People download several formats in a row, and then none for hours. */
const idleMs = 30_000;

/** Renders reports and masks plans on a thread of its own, which exists only while it is needed. */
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

  /** Rejects with OUTPUT_FAILED if the thread fails or runs out of memory or time, and with SHUTTING_DOWN after `close`. */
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

/** About a millisecond of work. */
const sliceLength = 30_000;
/** The lists that make a report large. Each of their elements is small, or consists of such lists. */
const longLists: ReadonlySet<string> = new Set([
  'scenarios',
  'regions',
  'steps',
  'nodes',
  'timeline',
  'events',
  'firedPerSecond',
  'endedPerSecond',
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
