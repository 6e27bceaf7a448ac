import { isServerTiming } from '../plan/metrics.ts';
import type { TimeSpan } from '../result/rates.ts';
import type { Period, RunReport, Slowdown } from '../result/schema/report.ts';
import { stepsOf } from '../result/steps.ts';

// Finds the steps that slowed down for a reason that the server has timed. It compares means, because they add up and
// percentiles do not.

/** A period is slow if its mean exceeds that of the fastest quarter of the periods by both of these. */
const minRatio = 1.5;
const minRiseMs = 5;
/** Both the slow time and the usual time need this much evidence. */
const minPeriods = 2;
const minResponses = 10;
/** A step that is sometimes fast and sometimes slow, as with a cache, has slow stretches by chance. */
const minStandardErrors = 5;
const maxSlowdowns = 10;

type Periods = readonly Period[];

const sum = (periods: Periods, of: (period: Period) => number): number =>
  periods.reduce((all, period) => all + of(period), 0);
const countIn = (periods: Periods): number => sum(periods, ({ response }) => response.count);
const meanIn = (periods: Periods): number =>
  sum(periods, ({ response }) => response.mean * response.count) / countIn(periods);
/** A response without the timing counts as 0, so a timing that only slow responses have can explain them. */
const timingIn = (periods: Periods, name: string): number =>
  sum(periods, ({ metrics }) => metrics?.[name]?.sum ?? 0) / countIn(periods);

/** Returns the worst slowdown of each step, if a server timing explains more than half of it. The costliest is first. */
export function slowdownsOf(report: Pick<RunReport, 'scenarios' | 'timeline' | 'loads'>): Pick<RunReport, 'slowdowns'> {
  const steps = stepsOf(report);
  const found = steps.flatMap(({ scenario, name: step, measured, metrics = [], timeline }) => {
    const names = metrics.map(({ name }) => name).filter(isServerTiming);
    const periods = timeline ?? (steps.length === 1 ? report.timeline : undefined) ?? [];
    const stretch = measured === false || names.length === 0 ? null : slowStretch(periods);
    if (stretch === null) return [];
    const { slow, usual } = stretch;
    const [usualMs, slowMs] = [meanIn(usual), meanIn(slow)];
    // Two timings that each explain more than half overlap, as `total` and `db` do. The shorter one says more.
    const [timing] = names
      .map((name) => ({ name, usualMs: timingIn(usual, name), slowMs: timingIn(slow, name) }))
      .filter((each) => each.slowMs - each.usualMs > (slowMs - usualMs) / 2)
      .sort((one, other) => one.slowMs - other.slowMs);
    if (timing === undefined) return [];
    const during = (report.loads ?? [])
      .filter((load) => !load.scenarios.includes(scenario) && overlap(slow, load) > 0.6 && overlap(usual, load) < 0.3)
      .map(({ name }) => name);
    const span = { fromMs: slow[0]!.fromMs, toMs: slow.at(-1)!.toMs };
    const slowdown: Slowdown = { scenario, step, ...span, usualMs, slowMs, timing, during };
    return [{ slowdown, costMs: (slowMs - usualMs) * countIn(slow) }];
  });
  const worst = found.sort((one, other) => other.costMs - one.costMs).slice(0, maxSlowdowns);
  return worst.length === 0 ? {} : { slowdowns: worst.map(({ slowdown }) => slowdown) };
}

/** Returns the stretch of slow periods that cost the most time, and the periods to compare it with. */
function slowStretch(timeline: Periods): { readonly slow: Periods; readonly usual: Periods } | null {
  const periods = timeline.filter(({ response }) => response.count > 0);
  if (periods.length < 2 * minPeriods) return null;
  const fastestFirst = periods.toSorted((one, other) => one.response.mean - other.response.mean);
  const fastMs = meanIn(fastestFirst.slice(0, Math.ceil(periods.length / 4)));
  const leastMs = Math.max(fastMs * minRatio, fastMs + minRiseMs);
  const rough = costliestStretch(periods, leastMs);
  if (rough.length === 0) return null;
  // Beside a severe slowdown, ordinary jitter must not count as its beginning.
  const limitMs = Math.max(leastMs, fastMs + (meanIn(rough) - fastMs) / 4);
  const slow = costliestStretch(periods, limitMs);
  const others = periods.filter((period) => !slow.includes(period));
  const usual = others.filter(({ response }) => response.mean <= limitMs);
  if ([slow, usual].some((each) => each.length < minPeriods || countIn(each) < minResponses)) return null;
  const othersMs = meanIn(others);
  const variance = sum(others, ({ response }) => response.count * (response.mean - othersMs) ** 2) / others.length;
  return meanIn(slow) - othersMs > minStandardErrors * Math.sqrt(variance / countIn(slow)) ? { slow, usual } : null;
}

/** A single period below the limit does not end a stretch. */
function costliestStretch(periods: Periods, limitMs: number): Periods {
  const stretches: { from: number; to: number; costMs: number }[] = [];
  for (const [at, { response }] of periods.entries()) {
    const costMs = (response.mean - limitMs) * response.count;
    if (costMs <= 0) continue;
    const last = stretches.at(-1);
    if (last !== undefined && at - last.to <= 1) Object.assign(last, { to: at + 1, costMs: last.costMs + costMs });
    else stretches.push({ from: at, to: at + 1, costMs });
  }
  const [worst] = stretches.filter(({ from, to }) => to - from >= minPeriods).sort((a, b) => b.costMs - a.costMs);
  return worst ? periods.slice(worst.from, worst.to) : [];
}

/** Returns the share of the periods' time that lies within the span. */
const overlap = (periods: Periods, span: TimeSpan): number =>
  sum(periods, ({ fromMs, toMs }) => Math.max(0, Math.min(toMs, span.toMs) - Math.max(fromMs, span.fromMs))) /
  sum(periods, ({ fromMs, toMs }) => toMs - fromMs);
