import type { RunProgress } from '../../result/progress.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { formatCount, formatCounted } from '../../../lib/text/format-number.ts';
import { loadWords } from '../figures/names.ts';

// Describes the setup, the teardown and a fixed number of iterations in words.

/** Returns why the target may not have been cleaned up, or null. */
export function teardownFailure({ teardown }: RunReport): string | null {
  if (teardown?.state !== 'failed' && teardown?.state !== 'skipped') return null;
  const { state, reason } = teardown;
  return `the teardown ${state === 'failed' ? 'failed' : 'did not run'}${reason === undefined ? '' : `: ${reason}`}`;
}

/** Says that its duration or its last stage ended a load before all its iterations were due. Returns null otherwise. */
export function cappedIterations({ run, books, loads = [] }: RunReport): string | null {
  if (run.ended !== 'completed') return null;
  const capped = (what: string, due: number | null, all = 0): readonly string[] =>
    due === null || due >= all ? [] : [`${what} reached its planned end after ${iterationsText(due, all)}`];
  const texts =
    loads.length > 1
      ? loads.flatMap((load) => capped(loadWords(load.scenarios), load.books.planned, load.plannedIterations))
      : capped('the run', books.planned, run.plannedIterations);
  return texts.join('; ') || null;
}

/** Returns, for example, "120 of 500 iterations". */
export const iterationsText = (count: number, planned: number): string =>
  `${formatCount(count)} of ${formatCounted(planned, 'iteration')}`;

/** Says what a run does before or after its load, or returns null. */
export function stageText({ stage, openedConnections, metricsDueInMs }: RunProgress): string | null {
  if (metricsDueInMs === 0) return "reading the target's metrics";
  if (metricsDueInMs !== undefined)
    return `waiting for the target's metrics, at most ${Math.ceil(metricsDueInMs / 1_000)} s more`;
  if (openedConnections !== undefined) return `opening connections: ${formatCount(openedConnections)} so far`;
  return stage ? `running the ${stage}` : null;
}
