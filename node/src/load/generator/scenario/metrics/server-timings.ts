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
const maxKnownNames = 500;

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

interface KnownName {
  readonly metric: string;
  readonly isJudged: boolean;
  /** Returns whether the name is valid and holds no secret. Only the first call is slow. */
  readonly mayShow: (context: Pick<StepContext, 'mask'>) => boolean;
}

/** Records the Server-Timing headers that the steps of a plan receive. */
export class ServerTimings {
  readonly needsBody = false;
  readonly neededHeaders = [headerName];
  readonly #limit: number;
  readonly #judged: ReadonlySet<string>;
  readonly #known = new Map<string, KnownName>();
  /** By step. A name that was beyond the limit once stays beyond it for the whole run, as do all later names. */
  readonly #firstLeftOut = new WeakMap<object, string | undefined>();

  constructor({ scenarios, thresholds = [], baselineThresholds = [] }: Plan) {
    this.#limit = timingLimitOf(scenarios);
    this.#judged = new Set([...thresholds, ...baselineThresholds].map(({ metric }) => metric));
  }

  record(context: Pick<StepContext, 'measured' | 'mask'>, response: Pick<Response, 'headers'>): void {
    const headers = response.headers(headerName);
    if (headers.length === 0) return;
    const { measured } = context;
    for (const [name, ms] of parseServerTimings(headers)) {
      const { metric, isJudged, mayShow } = this.#known.get(name) ?? this.#learn(name);
      const values = metricsOf(measured).get(metric);
      if (values !== undefined) values.record('time', ms);
      else if (isJudged || (this.#hasRoom(measured, metric) && mayShow(context))) {
        const added = metricOf(measured, metric);
        added.isOptional = !isJudged;
        added.record('time', ms);
        this.#firstLeftOut.set(measured, limitTimings(measured, this.#limit)[0] ?? this.#firstLeftOut.get(measured));
      } else countExtra(measured, 'timingsLeftOut');
    }
  }

  #hasRoom(step: object, metric: string): boolean {
    const first = this.#firstLeftOut.get(step);
    return first === undefined || byName(metric, first) < 0;
  }

  #learn(name: string): KnownName {
    const metric = serverTimingPrefix + name;
    let isHarmless: boolean | undefined;
    const known: KnownName = {
      metric,
      isJudged: this.#judged.has(metric),
      mayShow: (context) => (isHarmless ??= isTimingName(name) && context.mask().excerpt(name) === name),
    };
    if (this.#known.size === maxKnownNames) this.#known.clear();
    this.#known.set(name, known);
    return known;
  }
}
