import { sumBy } from '../../lib/sum.ts';
import { isServerTiming } from '../plan/metrics.ts';
import type { TimeSpan } from '../result/rates.ts';
import type { Period, RunReport, Slowdown } from '../result/schema/report.ts';
import {
  outside,
  secondsIn,
  sharedSeconds,
  timeOf as spanOf,
  unusualStretches,
  during as periodsDuring,
} from './course/division.ts';
import { minStandardErrors } from './course/shares.ts';
import { type Episode, isFailure, minResponses, reachOf } from './course/episode.ts';
import { measuredSteps, stepsOf } from '../figures/steps.ts';

// Explains the episodes of a run by the server's timings. It compares means, because they add up and percentiles do
// not.

/**
 * A mean is slow if it exceeds the usual one by both of these. Timings lack the noise of the network, so less will do
 * than for an episode.
 */
const minRatio = 1.5;
const minRiseMs = 5;
/** A single slow period is an outlier. */
const minPeriods = 2;
/** Keeps the result of a plan with a thousand steps small. */
const maxSlowdowns = 10;
/** Another load is named if it ran for most of the slow time, and for little of the usual time. */
const coincident = { slow: 0.6, usual: 0.3 };

type Periods = readonly Period[];

const countIn = (periods: Periods): number => sumBy(periods, ({ response }) => response.count);
/** Returns the total time of a period's responses, or of one timing in them. */
type TimeOf = (period: Period) => number;
const responseTime: TimeOf = ({ response }) => response.mean * response.count;
/** A response without the timing counts as 0, so a timing that only slow responses have can explain them. */
const timingTime =
  (name: string): TimeOf =>
  ({ metrics }) =>
    metrics?.[name]?.sum ?? 0;
const meanIn = (periods: Periods, timeOf: TimeOf): number => sumBy(periods, timeOf) / countIn(periods);
const slowFrom = (usualMs: number): number => Math.max(usualMs * minRatio, usualMs + minRiseMs);

type Stretch = TimeSpan & Readonly<Record<'slow' | 'usual', Periods>>;
type Explained = Stretch & Pick<Slowdown, 'usualMs' | 'slowMs' | 'timing'> & { readonly costMs: number };

const costliestFirst = <Each extends { readonly costMs: number }>(all: readonly Each[]): readonly Each[] =>
  all.toSorted((one, other) => other.costMs - one.costMs);

/** Returns each step's worst slowdown of which a server timing explains more than half. The costliest comes first. */
export function slowdownsOf(
  report: Pick<RunReport, 'scenarios' | 'timeline' | 'loads'>,
  episodes: readonly Episode[],
): Pick<RunReport, 'slowdowns'> {
  const ofOnlyStep = stepsOf(report).length === 1 ? report.timeline : undefined;
  const found = measuredSteps(report).flatMap(({ scenario, name: step, metrics = [], timeline = ofOnlyStep ?? [] }) => {
    const names = metrics.map(({ name }) => name).filter(isServerTiming);
    const periods = timeline.filter(({ response }) => response.count > 0);
    if (names.length === 0) return [];
    const own = episodes.filter(
      (each) => !isFailure(each) && each.subject.steps.some((it) => it.scenario === scenario && it.name === step),
    );
    const usual = outside(periods, own.map(reachOf));
    const worstOf = (stretches: readonly Stretch[]): Explained | undefined =>
      costliestFirst(stretches.flatMap((stretch) => explain(stretch, names) ?? []))[0];
    const worst =
      worstOf(
        own.map(({ fromMs, toMs }, at) => ({ fromMs, toMs, usual, slow: periodsDuring(periods, reachOf(own[at]!)) })),
      ) ??
      // A timing also shows what is too mild for an episode, or what a larger delay in the network or a generator
      // hides.
      worstOf(names.flatMap((name) => slowStretch(periods, timingTime(name)) ?? []));
    return worst ? [{ scenario, step, ...worst }] : [];
  });
  const slowdowns = costliestFirst(found)
    .slice(0, maxSlowdowns)
    .map(({ slow, usual, costMs: _costMs, ...figures }): Slowdown => {
      const others = (report.loads ?? []).filter(({ scenarios }) => !scenarios.includes(figures.scenario));
      const during = others.filter(
        (load) => shareIn(slow, load) > coincident.slow && shareIn(usual, load) < coincident.usual,
      );
      return { ...figures, during: during.map(({ name }) => name) };
    });
  return slowdowns.length === 0 ? {} : { slowdowns };
}

function explain(stretch: Stretch, names: readonly string[]): Explained | null {
  const { slow, usual } = stretch;
  if ([slow, usual].some((each) => each.length < minPeriods || countIn(each) < minResponses)) return null;
  const meansOf = (timeOf: TimeOf): Pick<Slowdown, 'usualMs' | 'slowMs'> => ({
    usualMs: meanIn(usual, timeOf),
    slowMs: meanIn(slow, timeOf),
  });
  const { usualMs, slowMs } = meansOf(responseTime);
  // Two timings that each explain more than half overlap, as `total` and `db` do. The shorter one says more.
  const [timing] = names
    .map((name) => ({ name, ...meansOf(timingTime(name)) }))
    .filter((each) => each.slowMs - each.usualMs > (slowMs - usualMs) / 2)
    .sort((one, other) => one.slowMs - other.slowMs);
  if (timing === undefined || slowMs < slowFrom(usualMs)) return null;
  return { ...stretch, usualMs, slowMs, timing, costMs: (slowMs - usualMs) * countIn(slow) };
}

/** Returns the stretch of slow periods that cost the most time, and the periods to compare it with. */
function slowStretch(periods: Periods, timeOf: TimeOf): Stretch | null {
  if (periods.length < 2 * minPeriods) return null;
  const meanOf = (period: Period): number => timeOf(period) / period.response.count;
  const fastestFirst = periods.toSorted((one, other) => meanOf(one) - meanOf(other));
  const fastMs = meanIn(fastestFirst.slice(0, Math.ceil(periods.length / 4)), timeOf);
  const rough = costliestStretch(periods, timeOf, slowFrom(fastMs));
  if (rough.length === 0) return null;
  // Beside a severe slowdown, ordinary jitter must not count as its beginning.
  const limitMs = Math.max(slowFrom(fastMs), fastMs + (meanIn(rough, timeOf) - fastMs) / 4);
  const slow = costliestStretch(periods, timeOf, limitMs);
  const others = periods.toSpliced(periods.indexOf(slow[0]!), slow.length);
  const usual = others.filter((period) => meanOf(period) <= limitMs);
  // A step that is sometimes fast and sometimes slow, as with a cache, has slow stretches by chance.
  const othersMs = meanIn(others, timeOf);
  const variance = sumBy(others, (period) => period.response.count * (meanOf(period) - othersMs) ** 2) / others.length;
  const noiseMs = minStandardErrors * Math.sqrt(variance / countIn(slow));
  return meanIn(slow, timeOf) - othersMs > noiseMs ? { ...spanOf(slow), slow, usual } : null;
}

/** A single period below the limit does not end a stretch. */
function costliestStretch(periods: Periods, timeOf: TimeOf, limitMs: number): Periods {
  const costOf = (period: Period): number => timeOf(period) - limitMs * period.response.count;
  const stretches = unusualStretches(periods, (period) => Math.sign(costOf(period)), minPeriods - 0.5);
  return costliestFirst(stretches.map((slow) => ({ slow, costMs: sumBy(slow, costOf) })))[0]?.slow ?? [];
}

/** Returns the share of the periods' time that lies within the span. */
const shareIn = (periods: Periods, span: TimeSpan): number =>
  sumBy(periods, (period) => sharedSeconds(period, span)) / secondsIn(periods);
