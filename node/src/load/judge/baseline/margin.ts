import { formatCount, shortTime } from '../../../lib/text/format-number.ts';
import { type BaselineThreshold, describeThreshold, isUpperLimit } from '../../plan/thresholds.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { type BaselineValue, baselineValue, limitFrom } from './values.ts';

/** The percentiles that a result keeps, with the place of each on the standard normal distribution. */
const ranks = [
  { statistic: 'p50', share: 0.5, z: 0 },
  { statistic: 'p90', share: 0.9, z: 1.282 },
  { statistic: 'p95', share: 0.95, z: 1.645 },
  { statistic: 'p99', share: 0.99, z: 2.326 },
  { statistic: 'p99.9', share: 0.999, z: 3.09 },
] as const;
/** A margin of this many standard errors fails about one sound run in fifty. */
const errorsInMargin = 2;

/** Returns the median of a threshold's figure over the results that have it, or else why the first one lacks it. */
export function typicalValue(threshold: BaselineThreshold, reports: readonly RunReport[]): BaselineValue | string {
  const all = reports.map((report) => baselineValue(threshold, report));
  const found = all.filter((each) => typeof each !== 'string').sort((one, other) => one.value - other.value);
  if (found.length === 0) return all[0]!;
  const [lower, upper] = [Math.floor((found.length - 1) / 2), Math.floor(found.length / 2)];
  return {
    ...found[lower]!,
    value: (found[lower]!.value + found[upper]!.value) / 2,
    isLowerBound: found.slice(0, upper + 1).some(({ isLowerBound }) => isLowerBound),
  };
}

/**
 * Warns of the percentile whose margin chance alone would exceed most often in a run of `durationMs`, or returns null if all
 * margins are wide enough. It reads only the baselines, so that a slow run cannot make its own failure look like chance.
 */
export function shortTestWarning(
  thresholds: readonly BaselineThreshold[],
  baselines: readonly RunReport[],
  durationMs: number,
): string | null {
  const [worst] = thresholds
    .flatMap((threshold) => needOf(threshold, baselines) ?? [])
    .sort((one, other) => other.neededMs - one.neededMs);
  if (worst === undefined || worst.neededMs <= durationMs) return null;
  const { threshold, neededMs, errorAt } = worst;
  const unitMs = neededMs > 60_000 ? 60_000 : 10_000;
  return (
    `the test is too short for the margin of ${describeThreshold(threshold)}: from run to run, chance alone moves that figure by about ` +
    `${formatCount(Math.round(errorAt(durationMs) * 100))} %; widen the margin, or let the test last ${shortTime(Math.ceil(neededMs / unitMs) * unitMs)}`
  );
}

interface Need {
  readonly threshold: BaselineThreshold;
  readonly neededMs: number;
  /** The standard error of the figure's logarithm in a run of this length. */
  readonly errorAt: (durationMs: number) => number;
}

function needOf(threshold: BaselineThreshold, baselines: readonly RunReport[]): Need | null {
  const typical = typicalValue(threshold, baselines);
  const errors = baselines.flatMap((report) => {
    const error = samplingError(threshold, report);
    return error === null ? [] : error * Math.sqrt(report.run.durationMs);
  });
  if (typeof typical === 'string' || errors.length === 0) return null;
  const margin = Math.log(limitFrom(threshold, typical.value) / typical.value) * (isUpperLimit(threshold) ? 1 : -1);
  // A threshold that asks for an improvement, or for no change at all, has no margin that a longer test would keep.
  const hasMargin = threshold.baseline.factor !== 1 || threshold.baseline.offset !== 0;
  if (!hasMargin || !(margin > 0)) return null;
  const error = errors.sort((one, other) => one - other)[Math.floor((errors.length - 1) / 2)]!;
  // The baseline varies too. The median of several runs varies about as much as the mean of two thirds of them.
  const withBaseline = error * Math.sqrt(1 + Math.min(1, 1.5 / errors.length));
  return {
    threshold,
    neededMs: ((errorsInMargin * withBaseline) / margin) ** 2,
    errorAt: (durationMs) => error / Math.sqrt(durationMs),
  };
}

/**
 * Estimates the standard error of a percentile's logarithm from the number of requests, and from how far away the
 * neighbouring percentiles lie. Returns null for any other figure.
 */
function samplingError(threshold: BaselineThreshold, report: RunReport): number | null {
  const at = ranks.findIndex(({ statistic }) => statistic === threshold.statistic);
  const own = baselineValue(threshold, report);
  if (at < 0 || typeof own === 'string' || own.count === undefined || own.isLowerBound || own.value <= 0) return null;
  const { share, z } = ranks[at]!;
  const fastest = { statistic: 'min', z: -Math.sqrt(2 * Math.log(own.count + 1)) } as const;
  const slopeTo = (neighbour: Pick<BaselineThreshold, 'statistic'> & { readonly z: number }): number => {
    const found = baselineValue({ ...threshold, statistic: neighbour.statistic }, report);
    if (typeof found === 'string' || found.value <= 0) return 0;
    // Equal percentiles would give -0 on one side, and then no harmonic mean.
    return Math.abs(Math.log(found.value / own.value) / (neighbour.z - z));
  };
  const below = slopeTo(ranks[at - 1] ?? fastest);
  // In a short run, the next percentile may be the very same request.
  const hasNext = at + 1 < ranks.length && own.count * (1 - share) >= 2;
  // With a group of quick and a group of slow requests, one neighbour is far away although the percentile is steady. The
  // harmonic mean therefore favours the nearer one.
  const slope = hasNext ? 2 / (1 / below + 1 / slopeTo(ranks[at + 1]!)) : below;
  const density = Math.exp(-(z ** 2) / 2) / Math.sqrt(2 * Math.PI);
  return (slope * Math.sqrt((share * (1 - share)) / own.count)) / density;
}
