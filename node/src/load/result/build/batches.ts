import type { ComparisonBatch, RunReport } from '../schema/report.ts';
import { mergeHistograms } from '../../measure/histogram/log-histogram.ts';
import type { Series, Span, Timeline } from '../../measure/timeline/timeline.ts';

/** Fewer would estimate the noise too roughly, and shorter ones would be too much like their neighbours. */
const batchCount = 8;

type Figures = Pick<RunReport, 'totals' | 'scenarios'>;

/** Adds the batches of the run and of each step. */
export function withBatches({ totals, scenarios }: Figures, timeline: Timeline, durationMs: number): Figures {
  const withOwn = <Part extends object>(part: Part, series: Series = []): Part =>
    series.length === 0 || durationMs === 0 ? part : { ...part, batches: batchesOf(series, durationMs) };
  let position = 0;
  return {
    totals: withOwn(totals, timeline.run),
    scenarios: scenarios.map((scenario) => ({
      ...scenario,
      steps: scenario.steps.map((step) => withOwn(step, timeline.steps[position++])),
    })),
  };
}

/** A span belongs to the batch in which its middle lies, and what ended after the load to the last one. */
function batchesOf(series: Series, durationMs: number): readonly ComparisonBatch[] {
  const batchOf = ({ from, to }: Span): number =>
    Math.min(batchCount - 1, Math.floor(((from + to) * 500 * batchCount) / durationMs));
  return Array.from({ length: batchCount }, (_, batch) => {
    const spans = series.filter((span) => batchOf(span) === batch);
    const { first, counts } = mergeHistograms(
      spans.flatMap((span) => [span.responseUs, span.unansweredUs ?? []].flat()),
    );
    return {
      attempts: spans.reduce((sum, { requests, notBuilt = 0 }) => sum + requests + notBuilt, 0),
      failed: spans.flatMap(({ errors }) => Object.values(errors)).reduce((sum, count) => sum + count, 0),
      first,
      counts,
    };
  });
}
