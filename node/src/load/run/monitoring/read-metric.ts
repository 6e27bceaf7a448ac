import { formatCount } from '../../../lib/text/format-number.ts';
import { type MetricQuery, monitoringLimits } from '../../plan/monitoring.ts';
import { failedScrapesIn, failedScrapesQuery } from './failed-scrapes.ts';
import { type QueriedRun, readingFrom, type SampleTimes } from './place-samples.ts';
import { partsOf } from './promql.ts';
import { type AnsweredSeries, type MetricSource, QueryFailure, queryRange, type QueryRange } from './query-range.ts';

/** Each selector costs two further requests. */
const maxSelectors = 5;

/** Evaluates a metric's query. Rejects with a `QueryFailure`, also if it gives too many series. */
export const askFor: typeof queryRange = async (...request) => {
  const answer = await queryRange(...request);
  const { length } = answer.series;
  if (length <= monitoringLimits.series) return answer;
  throw new QueryFailure(
    `its query gives ${formatCount(length)} series, and at most ${monitoringLimits.series} are allowed; aggregate them, as with sum by (job) (...)`,
  );
};

/** Reads what a source has of a metric for a run so far. Rejects like `askFor`. */
export async function readMetric(
  source: MetricSource,
  { name, query }: MetricQuery,
  { range, isPrometheus, ...run }: QueriedRun & { readonly range: QueryRange; readonly isPrometheus?: boolean },
  signal: AbortSignal,
): Promise<Omit<ReturnType<typeof readingFrom>, 'intervalMs'>> {
  const { selectors, windowMs } = partsOf(query);
  const ask = (): ReturnType<typeof askFor> => askFor(source, query, range, signal);
  const labels = groupingLabels((await ask()).series);
  const times = await sampleTimes(selectors.length > maxSelectors ? [] : selectors, async (edge, selector) => {
    const ofTimes = `${edge} by (${labels.join(',')}) (timestamp(${selector}))`;
    return (await queryRange(source, ofTimes, range, signal)).series;
  });
  // Samples arrive between the requests. Values that are older than their times would hide the end of the run.
  const { series, warnings } = await ask();
  const { intervalMs, ...reading } = readingFrom(name, { series, times, windowMs, stepMs: range.stepMs }, run);
  const failed =
    isPrometheus && selectors.length > 0
      ? await queryRange(source, failedScrapesQuery(selectors), range, signal).catch((error: unknown) => {
          if (isRefusal(error)) return null;
          throw error;
        })
      : null;
  const scrapes = failedScrapesIn(failed?.series ?? [], run, { stepMs: range.stepMs, intervalMs });
  // Apart from remarks on the query, Prometheus and its relatives warn if one of their stores has not answered.
  const partial = isPrometheus ? warnings.find((text) => !text.startsWith('PromQL ')) : undefined;
  const warned = (text: string | undefined): string | undefined => text && `${source.name} warns: ${text}`;
  const missing = scrapes.missing ?? reading.missing ?? warned(partial);
  const notes = [
    ...(reading.notes ?? []),
    scrapes.note ?? [],
    (partial ? undefined : warned(warnings[0])) ?? [],
  ].flat();
  const isWhole = reading.isWhole && partial === undefined;
  return { ...reading, isWhole, ...(missing !== undefined && { missing }), ...(notes.length > 0 && { notes }) };
}

const groupingLabels = (series: readonly AnsweredSeries[]): readonly string[] =>
  [...new Set(series.flatMap(({ labels }) => Object.keys(labels)))].filter((label) => /^[a-z]\w*$/i.test(label));

/** Returns no times if the server refuses to tell them. Prometheus does so for a selector of several metrics. */
async function sampleTimes(
  selectors: readonly string[],
  ask: (edge: 'max' | 'min', selector: string) => Promise<readonly AnsweredSeries[]>,
): Promise<readonly SampleTimes[]> {
  const times: SampleTimes[] = [];
  try {
    for (const each of selectors) {
      const oldest = await ask('min', each);
      times.push({ oldest, newest: await ask('max', each) });
    }
    return times;
  } catch (error) {
    if (isRefusal(error)) return [];
    throw error;
  }
}

/** Not every server understands the queries that tutti adds to those of the plan. */
const isRefusal = (error: unknown): boolean => error instanceof QueryFailure && error.kind === 'final';
