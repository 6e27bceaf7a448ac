import { sum } from '../../lib/sum.ts';
import { type Bins, binStartMs, type Period } from '../../load/result/schema/report.ts';

/** Computes the points, ticks and labels of the charts. The x values are run times in seconds. */

/** Only the periods of the whole run have a histogram. */
export type ChartedPeriod = Period & { readonly histogram?: Bins };

/** Returns a point in the middle of each period. Each gap gets a point without a period, so that lines break there. */
export function pointsOf<Of extends Period>(timeline: readonly Of[]): readonly { x: number; period: Of | null }[] {
  return timeline.flatMap((period, index) => {
    const point = { x: (period.fromMs + period.toMs) / 2_000, period };
    const endedMs = timeline[index - 1]?.toMs ?? period.fromMs;
    return endedMs < period.fromMs ? [{ x: (endedMs + period.fromMs) / 2_000, period: null }, point] : [point];
  });
}

/** Returns the position of a response time on the logarithmic scale of the histogram bins. */
export const binOf = (ms: number): number => 4 * Math.log2(Math.max(1, ms * 1_000));

/** Returns an axis range that covers these bins with a margin, and spans at least a factor of 16 in time. */
export function binRange(bins: readonly number[]): [from: number, to: number] {
  if (bins.length === 0) return [binOf(1), binOf(100)];
  const [from, to] = [Math.min(...bins), Math.max(...bins)];
  const room = Math.max(1, (16 - (to - from)) / 2);
  return [from - room, to + room];
}

/** Returns where a histogram starts and ends on the scale of bins, or nothing if the histogram is empty. */
export const edgesOf = ({ first, counts }: Bins): number[] =>
  counts.length === 0 ? [] : [first, first + counts.length];

/** Returns the positions of round times, such as 10 ms, on the scale of bins. It aims for at most `most` ticks. */
export function binTicks(from: number, to: number, most: number): number[] {
  const ticksOf = (factors: readonly number[], step: number): number[] =>
    Array.from({ length: 12 }, (_, power) => factors.map((factor) => 4 * Math.log2(factor * 10 ** (power * step))))
      .flat()
      .filter((bin) => bin >= from && bin <= to);
  return (
    [ticksOf([1, 2, 5], 1), ticksOf([1, 3], 1), ticksOf([1], 1)].find(({ length }) => length <= most) ?? ticksOf([1], 2)
  );
}

/** Formats a round number for an axis: 0.5, 200, 1.5k, 2M. */
export function shortCount(count: number): string {
  const [factor, suffix] = count >= 1e6 ? [1e6, 'M'] : count >= 1e3 ? [1e3, 'k'] : [1, ''];
  return `${Number((count / factor).toPrecision(4))}${suffix}`;
}

/**
 * Returns the times around which responses cluster, the shortest first. Two clusters are separate if the counts between
 * them fall below a quarter of the lower peak. A cluster must hold at least 3 % of the responses. If more than three
 * clusters remain, a cluster must also reach a third of the highest peak.
 */
export function humpsMs({ first, counts }: Bins): readonly number[] {
  const humps: { bin: number; peak: number; count: number }[] = [];
  let valley = 0;
  counts.forEach((count, index) => {
    let hump = humps.at(-1);
    if (hump === undefined || valley < Math.min(hump.peak, count) / 4)
      humps.push((hump = { bin: 0, peak: 0, count: 0 }));
    hump.count += count;
    valley = count > hump.peak ? count : Math.min(valley, count);
    if (count > hump.peak) Object.assign(hump, { bin: first + index, peak: count });
  });
  const total = sum(counts);
  const large = humps.filter(({ count }) => count > 0 && count >= total * 0.03);
  const minPeak = large.length > 3 ? Math.max(...counts) / 3 : 0;
  return large.filter(({ peak }) => peak >= minPeak).map(({ bin }) => binStartMs(bin + 0.5));
}

/** The line of an event at `x`, and the `width` of its label, in pixels. */
interface Mark {
  readonly x: number;
  readonly width: number;
  readonly tone: string;
}

/**
 * Returns the marks whose labels have room, each with the left edge of its label. A label goes to the right of its line
 * if possible, or else to the left. Marks with the tone "bad" are placed first.
 */
export function placeLabels<Of extends Mark>(marks: readonly Of[], chartWidth: number): (Of & { left: number })[] {
  const placed: (Of & { left: number })[] = [];
  for (const mark of marks.toSorted((one, other) => Number(other.tone === 'bad') - Number(one.tone === 'bad'))) {
    const isFree = (from: number, to = from + mark.width): boolean =>
      from >= 0 && to <= chartWidth && placed.every(({ left, width }) => to <= left || from >= left + width);
    const left = [mark.x, mark.x - mark.width].find((from) => isFree(from));
    if (left !== undefined) placed.push({ ...mark, left });
  }
  return placed;
}

/** Formats an instant in the language and the time zone of the browser. */
export const dateText = (at: string): string =>
  new Date(at).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' });
