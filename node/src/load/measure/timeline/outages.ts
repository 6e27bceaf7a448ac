import { sum, sumBy } from '../../../lib/sum.ts';
import { overlap } from '../../result/rates.ts';
import type { Outage } from '../../result/schema/report.ts';
import { countOf } from '../histogram/log-histogram.ts';
import type { Series, Span } from './timeline.ts';

type Time = Pick<Outage, 'fromMs' | 'toMs'>;

export interface RegionSeries {
  readonly region: string;
  readonly series: Series;
  /** The positions of the scenarios that the region ran. Only regions that share a scenario can be compared. */
  readonly scenarios: readonly number[];
  /** The usual response time of its slowest step. */
  readonly usualMs: number;
  /** Whether its generators lacked processor time. Their pauses look like short outages. */
  readonly wasSaturated: boolean;
  /** The time for which none of its nodes has delivered measurements. */
  readonly lost: Time | null;
}

/** Anything shorter or smaller may be a lost packet, or a single hung request. */
const minLengthMs = 2_000;
const minRequests = 3;
/** Requests must have waited this many times longer than usual, and than those of the other regions took. */
const minTimesSlower = 3;
/** A target that fails some requests of all regions at random also fails several of one region in a row. */
const maxChance = 1e-6;
/** This many spans on each side show whether hung requests are common at that time. */
const nearbySpans = 20;

const errorsIn = ({ errors }: Span): number => sum(Object.values(errors));
const succeededIn = (span: Span): number => span.requests + (span.notBuilt ?? 0) - errorsIn(span) + (span.events ?? 0);
/** Leaves out the failures for which the plan or the generating machine is to blame. */
const failedIn = (span: Span): number =>
  errorsIn(span) - (span.errors.template_error ?? 0) - (span.errors.local_error ?? 0);
const responsesIn = ({ responseUs }: Span): number => countOf(responseUs);
const timeOf = ({ from, to }: Span): Time => ({ fromMs: from * 1_000, toMs: to * 1_000 });
const hungAfter = (span?: Span): number => (span?.longWaitsUs ? countOf(span.longWaitsUs) : 0);

/** Searches by halves, because a node builds a report every second, and may then look up each span of each region. */
function during(series: Series, { fromMs, toMs }: Time): Series {
  let [first, end] = [0, series.length];
  while (first < end) {
    const middle = (first + end) >> 1;
    if (series[middle]!.to * 1_000 > fromMs) end = middle;
    else first = middle + 1;
  }
  while (end < series.length && series[end]!.from * 1_000 < toMs) end++;
  return series.slice(first, end);
}

function failedShareOf(spans: Series): number {
  const failed = sumBy(spans, failedIn) + hungAfter(spans.at(-1));
  return failed / Math.max(1, failed + sumBy(spans, succeededIn));
}

/**
 * Finds the times up to `endMs` in which a region failed while the target served others. `stalls` are those of all
 * regions together: whatever would count as a stall of the target is unusual enough for an outage.
 */
export function outagesOf(regions: readonly RegionSeries[], stalls: readonly Time[], endMs: number): readonly Outage[] {
  const outages = regions.flatMap((own) => {
    const { region, scenarios, lost } = own;
    const others = regions.filter((other) => other !== own && other.scenarios.some((at) => scenarios.includes(at)));
    const failures = downTimes(own.series, others, endMs).flatMap((time) => {
      const isStall = stalls.some((stall) => overlap(stall, time));
      if ((!isStall || own.wasSaturated) && time.toMs - time.fromMs < minLengthMs) return [];
      return compare(own, others, time, isStall) ?? [];
    });
    if (lost === null) return failures;
    const served = regions.filter((other) => other !== own && isServed(other, lost)).map((other) => other.region);
    return [...failures, { region, ...lost, kind: 'lost' as const, served }];
  });
  return outages.filter(({ served }) => served.length > 0).sort((one, other) => one.fromMs - other.fromMs);
}

/** Returns the part of a span in which requests were made and nearly none succeeded, or null. */
function downIn(span: Span): Time | null {
  const { stall, waiting, errors } = span;
  if (failedIn(span) + waiting > 0 && succeededIn(span) * 10 <= failedIn(span)) return timeOf(span);
  if (stall === undefined) return null;
  // The stall of merged seconds also covers the time between two separate hung requests.
  const lengthMs = stall.toMs - stall.fromMs;
  const isUnbroken = stall.longestWaitMs * 2 >= lengthMs || (errors.timeout_error ?? 0) * 1_000 >= lengthMs;
  return isUnbroken ? { fromMs: stall.fromMs, toMs: stall.toMs } : null;
}

/** At a low rate, a second without a success is normal, so this takes a failure or a long wait as well. */
const isInTrouble = (span: Span): boolean =>
  downIn(span) !== null && (failedIn(span) > 0 || (span.longWaitsUs ?? span.stall) !== undefined);

/** Joins the spans in which a region is down. An idle span does not end such a time, but trouble in all regions does. */
function downTimes(series: Series, others: readonly RegionSeries[], endMs: number): readonly Time[] {
  const times: Time[] = [];
  let isOpen = false;
  for (const span of series) {
    const down = downIn(span);
    if (down === null) isOpen &&= succeededIn(span) === 0;
    else if (others.every((other) => during(other.series, down).every(isInTrouble))) isOpen = false;
    else {
      const goesOn = isOpen && down.fromMs <= timeOf(span).fromMs;
      times.push({ fromMs: goesOn ? times.pop()!.fromMs : down.fromMs, toMs: Math.min(down.toMs, endMs) });
      isOpen = down.toMs + minLengthMs > timeOf(span).toMs;
    }
  }
  return times.filter(({ fromMs, toMs }) => toMs > fromMs);
}

function isServed({ series, lost }: RegionSeries, time: Time): boolean {
  const spans = during(series, time);
  const isLostToo = lost !== null && lost.fromMs < (time.fromMs + time.toMs) / 2;
  return !isLostToo && sumBy(spans, succeededIn) >= minRequests && spans.filter(isInTrouble).length * 4 <= spans.length;
}

/** Describes a time in which a region was down, and names the others that fared clearly better. Null if it was normal. */
function compare(own: RegionSeries, others: readonly RegionSeries[], time: Time, isStall: boolean): Outage | null {
  const spans = during(own.series, time);
  const most = (of: (span: Span) => number): number => Math.max(0, ...spans.map(of));
  const failed = sumBy(spans, failedIn);
  const hungBefore = hungAfter(own.series.findLast((span) => timeOf(span).toMs <= time.fromMs));
  const affected = failed + most(({ waiting, from, to }) => waiting / (to - from)) - hungBefore;
  const waitMs = most(({ stall, longWaitsUs }) => stall?.longestWaitMs ?? (longWaitsUs?.max ?? 0) / 1_000);
  const exceeds = (ms: number): boolean => failed >= minRequests || waitMs > ms * minTimesSlower;
  if (affected < minRequests || !(isStall || exceeds(own.usualMs))) return null;
  const isGuessed = spans.every((span) => span.stall && succeededIn(span) > 0);
  const reachMs = nearbySpans * 1_000 * most(({ from, to }) => to - from);
  const served = others.filter((other) => {
    const theirs = during(other.series, time);
    const meanMs = sumBy(theirs, ({ responseUs }) => responseUs.sum) / Math.max(1, sumBy(theirs, responsesIn)) / 1_000;
    const chance = Math.max(failedShareOf(theirs), failedShareOf(other.series)) ** affected;
    // A wide span shows only that some requests hung. That is no outage if it keeps happening to the other region too.
    const around = during(other.series, { fromMs: time.fromMs - reachMs, toMs: time.toMs + reachMs });
    if (isGuessed && around.filter(({ stall }) => stall).length >= minRequests) return false;
    return isServed(other, time) && exceeds(meanMs) && chance < maxChance;
  });
  const failedResponses = sumBy(spans, responsesIn) - sumBy(spans, succeededIn);
  const kind = failedResponses * 2 > affected ? 'failed' : 'unanswered';
  return { region: own.region, ...time, kind, served: served.map(({ region }) => region) };
}
