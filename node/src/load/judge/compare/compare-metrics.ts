import { sum } from '../../../lib/sum.ts';
import { isServerTiming, type MetricType } from '../../plan/metrics.ts';
import type { MetricReport, RunReport } from '../../result/schema/report.ts';
import { maskQuery } from '../../secrets/mask-query.ts';
import { type Both, type Change, type ComparedMetric, largeRise } from './comparison.ts';
import {
  type Estimate,
  judgementOf,
  minHalfWidth,
  minPairs,
  minBeyond,
  driftAllowance,
  minChangeMs,
  minChangeInShare,
} from './judge-change.ts';
import { criticalT, standardError } from './statistics.ts';
import { isPooled, wholeOf } from '../../figures/gauges.ts';
import { isRecordedUnmeasured } from '../../figures/undiluted.ts';

type Statistic = ComparedMetric['statistic'];
type Batch = NonNullable<MetricReport['batches']>[number];

export interface MetricEstimate extends Estimate {
  readonly figure: Omit<ComparedMetric, keyof Change>;
  /** Whether the figure can make the comparison better or worse. */
  readonly decides: boolean;
}

const statistics = new Map<MetricType, readonly Statistic[]>([
  ['share', ['share']],
  ['count', ['perSecond']],
  ['time', ['p50', 'p95']],
  ['value', ['p50', 'p95']],
  ['gauge', ['mean']],
]);

/** Estimates the changes of the metrics that both runs have with the same type and query. */
export function estimateMetrics(runs: Both<RunReport>): readonly MetricEstimate[] {
  const drift = minHalfWidth({ before: runs.before.run, after: runs.after.run });
  return (runs.after.metrics ?? []).flatMap((after) => {
    const { name, type } = after;
    const before = runs.before.metrics?.find((each) => each.name === name && each.type === type);
    if (before === undefined || hasOtherQuery(runs, after)) return [];
    // Each series is compared by itself, as thresholds judge it.
    if (isPooled(before, runs.before) || isPooled(after, runs.after)) return [];
    // A gap may hide the very values that differ.
    const hasGap = (wholeOf(before, runs.before).missing ?? wholeOf(after, runs.after).missing) !== undefined;
    // Nobody has asked for a server timing without a threshold, so it must not fail a pipeline.
    const better = after.better ?? (type === 'time' && !isServerTiming(name) ? 'lower' : undefined);
    // A result of an earlier release may include its warm-up, and lack the figures without it.
    const canLeaveOut = (side: keyof Both<unknown>, { onlyMeasured }: MetricReport): boolean =>
      onlyMeasured !== undefined || !isRecordedUnmeasured(runs[side], name);
    const compared =
      canLeaveOut('before', before) && canLeaveOut('after', after)
        ? { before: { ...before, ...before.onlyMeasured }, after: { ...after, ...after.onlyMeasured } }
        : { before, after };
    return (statistics.get(type) ?? []).map((statistic) => ({
      figure: { name, type, statistic, ...(!hasGap && isMinor(runs.after, compared) && { isMinor: true }) },
      decides: better !== undefined,
      ...estimate(compared, statistic, better, drift),
      ...(hasGap && { judge: null }),
    }));
  });
}

function isMinor(run: RunReport, { before, after }: Both<MetricReport>): boolean {
  const { name, query } = wholeOf(after, run);
  if (query === undefined || run.thresholds?.some(({ condition }) => condition?.metric === name)) return false;
  return before.mean === after.mean || Math.abs(after.mean - before.mean) < largeRise.ratio * Math.abs(before.mean);
}

/** Another query may measure something else, or in another unit. */
function hasOtherQuery({ before, after }: Both<RunReport>, metric: MetricReport): boolean {
  const { name, query } = wholeOf(metric, after);
  return (
    before.metrics?.some((each) => each.name === name && maskQuery(each.query ?? '') !== maskQuery(query ?? '')) ??
    false
  );
}

/** Names the metrics whose query has changed, in a sentence without a full stop. Empty if there are none. */
export function changedQueryNotes(runs: Both<RunReport>): readonly string[] {
  const changed = (runs.after.metrics ?? []).filter((each) => each.seriesOf === undefined && hasOtherQuery(runs, each));
  const names = changed.map(({ name }) => name).join(', ');
  return changed.length === 0 ? [] : [`metrics that are not compared, because their query differs: ${names}`];
}

function estimate(
  metrics: Both<MetricReport>,
  statistic: Statistic,
  better: MetricReport['better'],
  drift: number,
): Estimate {
  const isShare = statistic === 'share';
  const valueOf = (metric: MetricReport): number | null =>
    metric.count === 0 ? null : (metric[isShare ? 'mean' : statistic] ?? null);
  const [before, after] = [valueOf(metrics.before), valueOf(metrics.after)];
  const unknown = { before, after, change: null, interval: null, judgement: null };
  if (before === null || after === null) return { unjudged: unknown, judge: null };
  const [difference, scale] = [after - before, isShare ? 1 : Math.abs(before)];
  const unjudged = { ...unknown, change: scale === 0 ? null : difference / scale };
  const pairs = pairsOf(metrics);
  const beyond = Math.min(metrics.before.count, metrics.after.count) / (statistic === 'p95' ? 20 : 2);
  if (pairs.length < minPairs || beyond < minBeyond) return { unjudged, judge: null };
  const judge = (risk: number): Change => {
    const ofBatches = driftAllowance * standardError(pairs, (batches) => figureOf(batches, statistic));
    const error = Math.max(ofBatches, isShare ? binomialError(metrics) : 0);
    const halfWidth = Math.max(criticalT(pairs.length - 1, risk) * error, isShare ? 0 : drift * scale);
    const [low, high] = [difference - halfWidth, difference + halfWidth];
    const matters = Math.abs(difference) >= (minChanges[metrics.after.type] ?? 0);
    const judgement = matters ? judgementOf(better === 'lower' ? [low, high] : [-high, -low]) : 'unclear';
    return { ...unjudged, interval: scale === 0 ? null : [low / scale, high / scale], ...(better && { judgement }) };
  };
  return { unjudged, judge };
}

const minChanges: Partial<Record<MetricType, number>> = {
  time: minChangeMs,
  share: minChangeInShare,
};

const binomialError = ({ before, after }: Both<MetricReport>): number =>
  Math.sqrt(sum([before, after].map(({ mean, count }) => (mean * (1 - mean)) / count)));

function pairsOf({ before, after }: Both<MetricReport>): readonly (readonly [Batch, Batch])[] {
  return (before.batches ?? []).flatMap((batch, at) => {
    const other = after.batches?.[at];
    return other !== undefined && batch.count > 0 && other.count > 0 ? [[batch, other] as const] : [];
  });
}

/** The mean of the batches' percentiles is no percentile, but it varies about as much, and only its noise is used. */
function figureOf(batches: readonly Batch[], statistic: Statistic): number {
  const total = (key: keyof Batch): number => sum(batches.map((batch) => batch[key] ?? 0));
  if (statistic === 'p50' || statistic === 'p95') return total(statistic) / batches.length;
  return total('sum') / (statistic === 'perSecond' ? total('durationMs') / 1_000 : total('count'));
}
