import { countExtra, metricOf, metricsOf } from '../../../measure/extras.ts';
import { byName, limitTimings, timingLimitOf } from '../../../measure/metrics/series.ts';
import { planLimits } from '../../../plan/limits.ts';
import { isTimingName, serverTimingPrefix } from '../../../plan/metrics.ts';
import type { Plan } from '../../../plan/plan.ts';
import type { StepContext } from '../step-protocol.ts';
import type { Response } from '../../response.ts';

const headerName = 'server-timing';

const quoted = /"((?:[^"\\]|\\.?)*)"?/g;
const duration = /;\s*dur\s*=([^;]*)/i;
const maxKnownNames = 2_000;

/**
 * Returns the milliseconds of each name in Server-Timing headers. Entries of the same name are added up, and entries
 * without a valid duration are skipped.
 */
export function parseServerTimings(headers: readonly string[]): ReadonlyMap<string, number> {
  const timings = new Map<string, number>();
  for (const header of headers) {
    // A description may contain commas and semicolons, and a duration may be in quotes too.
    const plain = header.includes('"')
      ? header.replace(quoted, (_, text: string) => text.replace(/[,;]/g, '_'))
      : header;
    for (const entry of plain.split(',')) {
      const ms = Number.parseFloat(duration.exec(entry)?.[1] ?? '');
      if (!(ms >= 0 && ms <= planLimits.durationMs)) continue;
      const name = entry.slice(0, entry.indexOf(';')).trim();
      timings.set(name, (timings.get(name) ?? 0) + ms);
    }
  }
  return timings;
}

/** Records the Server-Timing headers that the steps of a plan receive. */
export class ServerTimings {
  readonly needsBody = false;
  readonly neededHeaders = [headerName];
  readonly #limit: number;
  readonly #judged: ReadonlySet<string>;
  /** The metric for each name that is known to be valid and to contain no secret. */
  readonly #known = new Map<string, string>();

  constructor({ scenarios, thresholds = [], baselineThresholds = [] }: Plan) {
    this.#limit = timingLimitOf(scenarios);
    this.#judged = new Set([...thresholds, ...baselineThresholds].map(({ metric }) => metric));
  }

  record(context: Pick<StepContext, 'measured' | 'mask'>, response: Pick<Response, 'headers'>): void {
    const headers = response.headers(headerName);
    if (headers.length === 0) return;
    const { measured } = context;
    for (const [name, ms] of parseServerTimings(headers)) {
      const metric = this.#known.get(name) ?? serverTimingPrefix + name;
      const values = metricsOf(measured).get(metric);
      if (values !== undefined) values.record('time', ms);
      else if (this.#judged.has(metric) || (this.#hasRoom(context, metric) && this.#mayShow(context, name))) {
        const added = metricOf(measured, metric);
        added.isOptional = !this.#judged.has(metric);
        added.record('time', ms);
        limitTimings(measured, this.#limit);
      } else countExtra(measured, 'timingsLeftOut');
    }
  }

  /** Saves the cost of a new series that `limitTimings` would remove at once. */
  #hasRoom({ measured }: Pick<StepContext, 'measured'>, metric: string): boolean {
    let earlier = 0;
    for (const [name, { isOptional }] of metricsOf(measured)) if (isOptional && byName(name, metric) < 0) earlier++;
    return earlier < this.#limit;
  }

  #mayShow(context: Pick<StepContext, 'mask'>, name: string): boolean {
    if (this.#known.has(name)) return true;
    if (!isTimingName(name) || context.mask().excerpt(name) !== name) return false;
    if (this.#known.size === maxKnownNames) this.#known.clear();
    this.#known.set(name, serverTimingPrefix + name);
    return true;
  }
}
