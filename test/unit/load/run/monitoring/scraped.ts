import type { Clock } from '../../../../../node/src/lib/clock.ts';
import type { Monitoring } from '../../../../../node/src/load/plan/monitoring.ts';
import type { Asking } from '../../../../../node/src/load/run/monitoring/ask-source.ts';
import type { MetricSource } from '../../../../../node/src/load/run/monitoring/query-range.ts';

export const startUnixMs = 1_800_000_000_123;

/** One series of the metric `x`. Times count from the start of the run. */
export interface Target {
  readonly everyMs: number;
  readonly offsetMs: number;
  readonly valueAt: (ms: number) => number;
  /** A scrape that fails ends the series, unless the source has no markers for that. */
  readonly isUp?: (ms: number) => boolean;
}

export interface Scene {
  readonly targets: readonly Target[];
  readonly durationMs: number;
  readonly monitoring?: Partial<Monitoring>;
  /** How long a sample takes to become visible. */
  readonly lagMs?: number;
  readonly skewMs?: number;
  readonly hasNoMarkers?: boolean;
  /** Answers in place of the server, unless it returns undefined. */
  readonly intercept?: (query: string, nowMs: number) => { status: number; body: string } | undefined;
}

const lookbackMs = 300_000;

/**
 * A Prometheus as its manual describes it, on a clock that jumps to each timer. It knows the queries `x`, `sum(x)` and
 * those for their times and their failed scrapes. The clock stands at the end of the load.
 */
export function scraped(scene: Scene): Asking & { readonly asked: string[] } {
  const { targets, durationMs, lagMs = 0, skewMs = 0 } = scene;
  let nowMs = durationMs;
  const clock: Clock = {
    nowMs: () => nowMs,
    at(atMs, callback) {
      const timer = setImmediate(() => ((nowMs = Math.max(nowMs, atMs)), callback()));
      return () => clearImmediate(timer);
    },
  };
  const zeroMs = startUnixMs + skewMs;
  const sampleOf = ({ everyMs, offsetMs, isUp = () => true }: Target, stepMs: number): number | null => {
    let atMs = offsetMs + everyMs * Math.floor((Math.min(stepMs, nowMs - lagMs) - offsetMs) / everyMs);
    while (scene.hasNoMarkers && !isUp(atMs) && atMs > stepMs - lookbackMs) atMs -= everyMs;
    return isUp(atMs) && atMs > stepMs - lookbackMs ? atMs : null;
  };
  const failedScrapes = (stepsMs: readonly number[]): readonly object[] =>
    targets.flatMap(({ isUp = () => true, ...target }, at) => {
      const values = stepsMs.flatMap((stepMs) => {
        const atMs = sampleOf(target, stepMs - zeroMs)!;
        return isUp(atMs) ? [] : [[stepMs / 1_000, String((zeroMs + atMs) / 1_000)]];
      });
      return values.length === 0 ? [] : { metric: { instance: `t${at}`, job: 'a' }, values };
    });
  function evaluate(query: string, stepsMs: readonly number[]): readonly object[] {
    if (query.startsWith('timestamp(up)')) return scene.hasNoMarkers ? [] : failedScrapes(stepsMs);
    // Another target is always up.
    if (query.includes('up == 1')) return [{ values: stepsMs.map((ms) => [ms / 1_000, String(ms / 1_000 - 0.5)]) }];
    const isTooNarrow = targets.some(({ everyMs }) => everyMs >= 1_000 * Number(/\[(\d+)s\]/.exec(query)?.[1]));
    if (!/\bx\b/.test(query) || isTooNarrow) return [];
    const edge = /^(min|max) by/.exec(query)?.[1] as 'min' | 'max' | undefined;
    const isSplit = query === 'x' || query.includes('by (instance)');
    return (isSplit ? targets.map((each) => [each]) : [targets]).flatMap((group, at) => {
      const values = stepsMs.flatMap((stepMs) => {
        const samples = group.flatMap((each) => {
          const atMs = sampleOf(each, stepMs - zeroMs);
          return atMs === null ? [] : edge ? (zeroMs + atMs) / 1_000 : each.valueAt(atMs);
        });
        const value = edge ? Math[edge](...samples) : samples.reduce((all, each) => all + each, 0);
        return samples.length === 0 ? [] : [[stepMs / 1_000, String(value).replace('Infinity', '+Inf')]];
      });
      return values.length === 0 ? [] : { metric: isSplit ? { instance: `t${at}` } : {}, values };
    });
  }
  const asked: string[] = [];
  const source: MetricSource = {
    name: 'the source',
    accessRemedy: 'grant the role',
    mask: (text) => text,
    close: () => {},
    async get(path) {
      await Promise.resolve();
      const { query = '', ...range } = Object.fromEntries(new URLSearchParams(path.split('?')[1]));
      asked.push(query);
      const [startMs = 0, endMs = 0, stepMs = 1] = [range.start, range.end, range.step].map((secs) =>
        Math.round(1_000 * Number(secs)),
      );
      const steps = Array.from(
        { length: Math.floor((endMs - startMs) / stepMs) + 1 },
        (_, at) => startMs + at * stepMs,
      );
      if (steps.length > 11_000) return { status: 400, body: '{"error":"exceeded maximum resolution"}' };
      const data =
        query === 'time()'
          ? { resultType: 'scalar', result: [(zeroMs + nowMs) / 1_000, '0'] }
          : { resultType: 'matrix', result: evaluate(query, steps) };
      return scene.intercept?.(query, nowMs) ?? { status: 200, body: JSON.stringify({ status: 'success', data }) };
    },
  };
  const monitoring = { delayMs: 75_000, queries: [{ name: 'x', query: 'sum(x)' }], ...scene.monitoring };
  return { source, monitoring, clock, unixMs: () => startUnixMs + nowMs, roleDueMs: 0, asked };
}
