import { clip } from '../../../../lib/text/clip.ts';
import { parseExactMs } from '../../../../lib/text/units.ts';
import type { Segment } from '../../../measure/during-load.ts';
import { metricOf, type HasExtras } from '../../../measure/extras.ts';
import { Boxed, numberOf } from '../../../syntax/expression/types.ts';
import { planLimits } from '../../../plan/limits.ts';
import type { MetricType } from '../../../plan/metrics.ts';
import type { TrafficMask } from '../../../secrets/traffic-mask.ts';

/** What `tutti try` shows of a metric: its value, or why there is none. */
export interface RecordedValue {
  readonly name: string;
  readonly type: MetricType;
  readonly value: number | string;
}

export interface SinkParts {
  readonly types: ReadonlyMap<string, MetricType>;
  /** The step or the scenario that gets the values. */
  readonly into: HasExtras;
  readonly runMs: () => number;
  readonly segment: () => Segment;
  readonly mask: () => TrafficMask;
  readonly show: ((recorded: RecordedValue) => void) | null;
}

/** Takes the values that one step, or a scenario between its steps, records for the plan's metrics. */
export class MetricSink {
  readonly #parts: SinkParts;

  constructor(parts: SinkParts) {
    this.#parts = parts;
  }

  /**
   * Records a value of CEL or of JavaScript. Ignores null, and counts a value that does not fit the type as not
   * recorded. Throws if the plan has no such metric.
   */
  record(name: string, given: unknown): void {
    const { types, into, runMs, segment, show } = this.#parts;
    const type = types.get(name);
    if (type === undefined) throw new Error(`the plan has no metric "${clip(name)}"; declare it under "metrics"`);
    if (given === null) return;
    const value = toNumber(type, given);
    if (!fits(type, value)) return this.fail(name, `its value is not ${expected[type]}`);
    if (Math.abs(value) > planLimits.metricValue) return this.fail(name, 'its value has more than 15 digits');
    // JSON has no -0, so a replica would differ from its snapshot.
    metricOf(into, name).record(type, value || 0, type === 'gauge' ? runMs() : 0, type === 'count' ? segment() : null);
    show?.({ name, type, value });
  }

  /** Counts a value that could not be computed. `reason` is not masked yet. */
  fail(name: string, reason: string): void {
    const { types, into, runMs, mask, show } = this.#parts;
    const masked = (): string => clip(mask().excerpt(reason), 300);
    metricOf(into, name).fail(runMs(), masked);
    show?.({ name, type: types.get(name)!, value: masked() });
  }
}

const expected: Readonly<Record<MetricType, string>> = {
  share: 'true or false',
  count: 'a number of 0 or more',
  time: 'a duration, or milliseconds, of 0 or more',
  value: 'a number',
  gauge: 'a number',
};

const fits = (type: MetricType, value: number): boolean =>
  Number.isFinite(value) && (value >= 0 || type === 'value' || type === 'gauge');

/** Returns NaN for a value of another kind. Headers and extractions are text, so text may spell a number. */
function toNumber(type: MetricType, given: unknown): number {
  if (typeof given === 'boolean') return type === 'share' || type === 'count' ? Number(given) : NaN;
  if (type === 'share') return NaN;
  if (typeof given === 'number') return given;
  if (given instanceof Boxed && given.type === 'duration') return type === 'time' ? Number(given.value) / 1e6 : NaN;
  if (typeof given !== 'string') return Number(numberOf(given) ?? NaN);
  if (given.length > 100 || given.trim() === '') return NaN;
  const duration = type === 'time' && Number.isNaN(Number(given)) ? parseExactMs(given) : null;
  return duration?.ok === true ? duration.value : Number(given);
}
