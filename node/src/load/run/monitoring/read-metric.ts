import { groupBy } from '../../../lib/collections.ts';
import { clip } from '../../../lib/text/clip.ts';
import { formatCount } from '../../../lib/text/format-number.ts';
import { type MetricQuery, monitoringLimits } from '../../plan/monitoring.ts';
import { maskQuery } from '../../secrets/mask-query.ts';
import { lookbackMs, silenceQuery } from './find-gaps.ts';
import { type Answers, readingFrom, type SampleTimes } from './place-samples.ts';
import { partsOf } from './promql.ts';
import {
  type AnsweredSeries,
  hurried,
  type MetricSource,
  QueryFailure,
  queryRange,
  type QueryRange,
} from './query-range.ts';

/** Each selector costs two further requests. */
const maxSelectors = 5;

const shifted =
  'its query reads another time than the load, because each selector has an offset or @; remove that from one';

interface QueriedRun {
  /** By the clock of the server. */
  readonly startUnixMs: number;
  readonly durationMs: number;
  /** How often the source is assumed to take samples, if it does not tell their times. */
  readonly sampleMs: number;
  readonly range: QueryRange;
  readonly isPrometheus?: boolean;
}

/** Evaluates a metric's query. Rejects with a `QueryFailure`, also if it gives too many series at one time. */
export const askFor: typeof queryRange = async (...request) => {
  const answer = await queryRange(...request);
  const all = answer.series.filter(({ values }) => values.size > 0);
  const series = all.length > monitoringLimits.series ? byRank(all) : all;
  if (series.length <= monitoringLimits.series) return { ...answer, series };
  throw new QueryFailure(
    `its query gives ${formatCount(series.length)} series, and at most ${monitoringLimits.series} are allowed; aggregate them, as with sum by (job) (...)`,
  );
};

/** The members of `topk` change, so that a run has more series than any of its moments. */
function byRank(series: readonly AnsweredSeries[]): readonly AnsweredSeries[] {
  const ranks: Map<number, number>[] = [];
  const points = series.flatMap(({ values }) => [...values]).sort(([a, one], [b, other]) => a - b || other - one);
  for (const [ms, own] of groupBy(points, ([stepMs]) => stepMs))
    own.forEach(([, value], at) => (ranks[at] ??= new Map()).set(ms, value));
  return ranks.map((values, at) => ({ labels: { rank: String(at + 1) }, values }));
}

/** A warning is not worth a long wait. */
const warningWithinMs = 3_000;

/** Returns a selector that matches nothing, if the query would hide that. A failure of the source counts as none. */
export async function unmatchedIn(
  source: MetricSource,
  query: string,
  atMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { selectors, mayLackSeries } = partsOf(query);
  const [quick, range] = [hurried(source, () => warningWithinMs), { startMs: atMs, endMs: atMs, stepMs: 60_000 }];
  try {
    for (const each of mayLackSeries ? selectors.slice(0, maxSelectors) : [])
      if ((await queryRange(quick, `count(${each})`, range, signal)).series.length === 0)
        return clip(maskQuery(each), 120);
  } catch (error) {
    if (!(error instanceof QueryFailure)) throw error;
  }
  return undefined;
}

/** Reads what a source has of a metric for a run so far. Rejects like `askFor`, but not for a query that tutti adds. */
export async function readMetric(
  source: MetricSource,
  { name, query }: MetricQuery,
  { range, isPrometheus, startUnixMs, ...run }: QueriedRun,
  signal: AbortSignal,
): Promise<ReturnType<typeof readingFrom>> {
  const parts = partsOf(query);
  const selectors = parts.selectors.length > maxSelectors ? [] : parts.selectors;
  const { stepMs } = range;
  const inRunTime = (series: readonly AnsweredSeries[], of: (value: number) => number): readonly AnsweredSeries[] =>
    series.map(({ labels, values }) => ({
      labels,
      values: new Map([...values].map(([ms, value]) => [ms - startUnixMs, of(value)])),
    }));
  // The time before the load shows the usual interval, and which series are new.
  const longer = { ...range, startMs: range.startMs - stepMs * Math.ceil(lookbackMs / stepMs) };
  let failure: QueryFailure | undefined;
  const askTimes = async (own: string, attempts = 3): Promise<readonly AnsweredSeries[] | undefined> => {
    try {
      if (failure !== undefined && failure.kind !== 'final') return undefined;
      const { series } = await queryRange(source, own, longer, signal);
      return inRunTime(series, (secs) => Math.round(secs * 1_000 - startUnixMs));
    } catch (error) {
      if (!(error instanceof QueryFailure)) throw error;
      if (error.kind === 'transient' && error.status !== undefined && attempts > 1) return askTimes(own, attempts - 1);
      failure = error;
      return undefined;
    }
  };
  const askEdges = async (labels: string, times: string): Promise<SampleTimes | undefined> => {
    const earlier = failure;
    const oldest = await askTimes(`min by (${labels}) (${times})`);
    // Older releases of VictoriaMetrics take such a name only without its quotes.
    if (oldest === undefined && failure?.kind === 'final' && labels.includes('"')) {
      failure = earlier;
      return askEdges(labels.replaceAll('"', ''), times);
    }
    const newest = oldest && (await askTimes(`max by (${labels}) (${times})`));
    return newest && (newest.length === 0 || newest.some(hasOwnTimes)) ? { oldest, newest } : undefined;
  };

  const first = await askFor(source, query, range, signal);
  const told: (SampleTimes | undefined)[] = [];
  // Like an aggregate, `topk` needs samples of all instances, whichever of them it shows.
  const grouping = parts.takesTurns ? '' : groupingOf(first.series);
  for (const each of selectors) told.push(await askEdges(grouping, `timestamp(${each})`));
  const times = told.every((each) => each !== undefined) ? told : [];
  const stepsMs = Array.from(
    { length: (range.endMs - range.startMs) / stepMs + 1 },
    (_, at) => range.startMs + at * stepMs - startUnixMs,
  );
  const isEverAbsent = ({ newest }: SampleTimes): boolean =>
    newest.length === 0 || newest.some(({ values }) => !stepsMs.every((ms) => values.has(ms)));
  // A large server takes long to tell the times of all its targets.
  const up = parts.jobMatcher ? `up{${parts.jobMatcher}}` : 'up';
  const scrapes =
    isPrometheus && (times.length === 0 || times.some(isEverAbsent))
      ? await askEdges('', `timestamp(${up}) and ${up} == 1`)
      : undefined;
  const silent =
    (isPrometheus && parts.selectors.length > 0 && (await askTimes(silenceQuery(parts.selectors, up)))) || [];
  const operands: Answers['operands'][number][] = [];
  for (const operand of times.length > 0 ? parts.operands : []) {
    const counts = await askTimes(`count(${operand.text})`);
    if (counts) operands.push({ ...operand, steps: new Set(counts[0]?.values.keys()) });
  }
  // Samples arrive between the requests. Values that are older than their times would hide the end of the run.
  const { series, warnings } = times.length > 0 || scrapes ? await askFor(source, query, range, signal) : first;
  const answers = { series: inRunTime(series, (value) => value), times, scrapes, silent, operands };
  const frame = { ...run, stepMs, lastStepMs: stepsMs.at(-1)!, windowMs: parts.windowMs };
  const reading = readingFrom(name, parts, answers, frame);
  // Apart from remarks on the query, Prometheus and its relatives warn if one of their stores has not answered.
  const partial = isPrometheus ? warnings.find((text) => !text.startsWith('PromQL ')) : undefined;
  const warned = (text: string | undefined): string | undefined => text && `${source.name} warns: ${text}`;
  const missing = parts.isShifted ? shifted : (reading.missing ?? warned(partial));
  const notes = [...(reading.notes ?? []), (partial ? undefined : warned(warnings[0])) ?? []].flat();
  const unchecked = failure
    ? `a query that tutti adds has failed: ${failure.message}`
    : times.length === 0 && 'tutti cannot learn the times of the samples behind this query';
  return {
    ...reading,
    // A failure that may pass is asked for again until the delay is over.
    isWhole: reading.isWhole && partial === undefined && (failure === undefined || failure.kind === 'final'),
    ...(missing !== undefined && { missing }),
    ...(unchecked && { unchecked }),
    ...(notes.length > 0 && { notes }),
  };
}

/** A name such as `pod.name` needs quotes, which a server without such names would refuse. */
const groupingOf = (series: readonly AnsweredSeries[]): string =>
  [...new Set(series.flatMap(({ labels }) => Object.keys(labels)))]
    .filter((label) => label !== '__name__')
    .map((label) => (/^[a-z_]\w*$/i.test(label) ? label : JSON.stringify(label)))
    .join(',');

/** Some servers give each step as the time of its sample. */
const hasOwnTimes = ({ values }: AnsweredSeries): boolean => [...values].some(([stepMs, atMs]) => atMs !== stepMs);
