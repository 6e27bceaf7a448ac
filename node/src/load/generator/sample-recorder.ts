import { getOrAdd } from '../../lib/collections.ts';
import { csvLine, csvText } from '../../lib/escape/csv.ts';
import { clip } from '../../lib/text/clip.ts';
import type { ErrorCategory, Measurements, StepMeasurements } from '../measure/measurements.ts';
import { statusName } from '../measure/statuses.ts';
import type { Plan } from '../plan/plan.ts';
import { isDefaultSplit, kindOfSplit, type SplitKind, splitsOf } from '../plan/splits.ts';
import type { TrafficMask } from '../secrets/traffic-mask.ts';
import type { SampledAttempt, SampleWriter } from './scenario/step-protocol.ts';

/** Whole lines of CSV, without the header. */
export interface SampleBatch {
  readonly csv: Uint8Array;
  readonly rows: number;
  /** The URLs, reasons and values of splits that were left empty, because there was no time to mask them. */
  readonly emptyCells?: number;
}

const fixedColumns =
  'time,run_ms,run_id,node,scenario,step,user,method,url,status,error,reason,response_ms,service_ms,bytes_sent,bytes_received,trace_id';
/** The default splits of one kind share a column, since a target rarely sends several such headers. */
const defaultColumns: readonly SplitKind[] = ['address', 'instance', 'revision', 'cache'];

/** Returns the first line of the samples of a plan. */
export const samplesHeaderOf = ({ splits = [] }: Pick<Plan, 'splits'>): string =>
  `${[fixedColumns, ...defaultColumns, ...splits.map(({ name }) => `split_${name}`)].join(',')}\n`;

const batchLength = 64 * 1024;
const maxTextLength = 1_000;
const maxKnownValues = 10_000;
/** Masking costs more than a request, so after this many texts in a second it gets only this much processor time. */
const masking = { texts: 200, ms: 200 };

export interface SampleRecorderOptions {
  readonly runId: string;
  readonly node: string;
  readonly emit: (batch: SampleBatch) => void;
  readonly nowMs: () => number;
  /** The processor time so far, which unlike the clock stands still while other programs run. */
  readonly cpuMs: () => number;
  readonly unixMs: () => number;
  /** Converts an instant on the monotonic clock to run time. */
  readonly runMs: (atMs: number) => number;
}

/** The latest text of a column with its masked cell, because most steps repeat their URL and their reason. */
interface MaskedCell {
  text: string;
  cell: string;
}

interface StepCells {
  /** The cells from `run_id` to `step`. */
  readonly names: string;
  readonly url: MaskedCell;
  readonly reason: MaskedCell;
}

/** Formats a row for each request of a generator, and emits the rows in batches. */
export class SampleRecorder implements SampleWriter {
  readonly #options: SampleRecorderOptions;
  readonly #steps = new Map<StepMeasurements, StepCells>();
  /** The column of each split, by its name. */
  readonly #splitColumns: ReadonlyMap<string, number>;
  readonly #columnCount: number;
  /** The cells of the values of splits, by their text. */
  readonly #values = new Map<string, MaskedCell>();
  #csv = '';
  #rows = 0;
  #emptyCells = 0;
  /** The last method, escaped because it may begin with + or -. */
  #method = { text: '', cell: '' };
  /** The wall clock minus the monotonic clock. */
  #offsetMs: number;
  #second = { unix: NaN, text: '' };
  #masked = { untilMs: -Infinity, texts: 0, ms: 0 };

  constructor(plan: Plan, measurements: Measurements, options: SampleRecorderOptions) {
    this.#options = options;
    this.#offsetMs = options.unixMs() - options.nowMs();
    this.#columnCount = defaultColumns.length + (plan.splits?.length ?? 0);
    this.#splitColumns = new Map(
      splitsOf(plan).map((split, at) => [
        split.name,
        isDefaultSplit(split.name) ? defaultColumns.indexOf(kindOfSplit(split)!) : defaultColumns.length + at,
      ]),
    );
    for (const [index, scenario] of plan.scenarios.entries()) {
      for (const [row, { name }] of scenario.steps.entries()) {
        this.#steps.set(measurements.scenarios[index]!.steps[row]!, {
          names: csvLine([options.runId, options.node, scenario.name, name]),
          url: { text: '', cell: '' },
          reason: { text: '', cell: '' },
        });
      }
    }
  }

  write(attempt: SampledAttempt, failure: ErrorCategory | 'unanswered' | null, reason: string): void {
    const sample = attempt.sample!;
    const { plannedMs = attempt.plannedMs, request, status } = sample;
    const cells = this.#steps.get(attempt.measured)!;
    const when = `${this.#timeText(plannedMs)},${msText(this.#options.runMs(plannedMs))}`;
    const url = request && this.#maskedCell(cells.url, request.origin.id + request.path, attempt, maskUrl);
    const why = this.#maskedCell(cells.reason, reason, attempt, maskReason);
    const outcome = `${status === undefined ? '' : statusName(status)},${failure ?? ''},${why}`;
    const times = `${msText(sample.responseMs)},${msText(sample.serviceMs)}`;
    const bytes = `${sample.bytesSent ?? ''},${sample.bytesReceived ?? ''}`;
    if (request !== undefined && request.method !== this.#method.text)
      this.#method = { text: request.method, cell: csvText(request.method) };
    const sent = `${attempt.user},${request === undefined ? '' : this.#method.cell},${url ?? ''}`;
    this.#csv += `${when},${cells.names},${sent},${outcome},${times},${bytes},${sample.traceId ?? ''},${this.#splitCells(attempt)}\n`;
    this.#rows++;
    if (this.#csv.length >= batchLength) this.flush();
  }

  /** Emits the rows so far, if there are any. */
  flush(): void {
    const { emit, nowMs, unixMs } = this.#options;
    if (this.#rows > 0) emit({ csv: Buffer.from(this.#csv), rows: this.#rows, emptyCells: this.#emptyCells });
    this.#csv = '';
    this.#rows = 0;
    this.#emptyCells = 0;
    this.#offsetMs = unixMs() - nowMs();
  }

  #splitCells(attempt: SampledAttempt): string {
    const cells = new Array<string>(this.#columnCount).fill('');
    for (const { name, text, labelOf } of attempt.sample!.splits ?? []) {
      if (this.#values.size === maxKnownValues) this.#values.clear();
      const known = getOrAdd(this.#values, `${name} ${text}`, () => ({ text: '', cell: '' }));
      cells[this.#splitColumns.get(name)!] ||= this.#maskedCell(known, text, attempt, labelOf);
    }
    return cells.join(',');
  }

  #timeText(atMs: number): string {
    const unixMs = Math.round(atMs + this.#offsetMs);
    const unix = Math.floor(unixMs / 1_000);
    if (unix !== this.#second.unix) this.#second = { unix, text: new Date(unixMs).toISOString().slice(0, -4) };
    return `${this.#second.text}${String(unixMs % 1_000).padStart(3, '0')}Z`;
  }

  /** Returns an empty cell if masking has used up its share of this second. */
  #maskedCell(latest: MaskedCell, text: string, attempt: SampledAttempt, mask: typeof maskUrl): string {
    if (text === '') return '';
    if (text === latest.text) return latest.cell;
    const { nowMs, cpuMs } = this.#options;
    const beganMs = nowMs();
    if (beganMs >= this.#masked.untilMs) this.#masked = { untilMs: beganMs + 1_000, texts: 0, ms: 0 };
    if (this.#masked.texts++ >= masking.texts && this.#masked.ms >= masking.ms) {
      this.#emptyCells++;
      return '';
    }
    const usedMs = cpuMs();
    latest.text = text;
    latest.cell = csvText(clip(mask(attempt.mask(), text), maxTextLength));
    this.#masked.ms += cpuMs() - usedMs;
    return latest.cell;
  }
}

const maskUrl = (mask: TrafficMask, url: string): string => mask.excerpt(mask.sent(url));
const maskReason = (mask: TrafficMask, reason: string): string => mask.excerpt(reason);

/** Rounds to microseconds, and like a histogram counts a negative time as 0. */
const msText = (ms: number | undefined): string =>
  ms === undefined ? '' : String(Math.max(0, Math.round(ms * 1_000)) / 1_000);
