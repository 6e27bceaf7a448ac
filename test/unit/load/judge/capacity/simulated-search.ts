import { limitsOf } from '../../../../../node/src/cli/capacity/capacity.ts';
import type { LoadedPlan } from '../../../../../node/src/load/edit/loaded-plan.ts';
import { withRaisedLoad } from '../../../../../node/src/load/edit/raised-load.ts';
import { runSearch } from '../../../../../node/src/cli/capacity/run-search.ts';
import type { Runner } from '../../../../../node/src/cli/capacity/runners.ts';
import { progressLine } from '../../../../../node/src/cli/terminal/progress-line.ts';
import { checkPlanHere } from '../../../../../node/src/load/validate/check-plan.ts';
import type { Capacity } from '../../../../../node/src/load/judge/capacity/capacity.ts';
import { buildReport } from '../../../../../node/src/load/aggregate/build-report.ts';
import type { Reading } from '../../../../../node/src/load/measure/metrics/readings.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import type { LiveRun, RunProgress } from '../../../../../node/src/load/result/progress.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { Random } from '../../../../simulation/world/random.ts';
import { WorkerPool } from '../../../../support/worker-pool.ts';
import { runAgainst, type Site } from '../../generator/simulated-site.ts';

export const step = (path: string, more = ''): string =>
  `{ name: ${path}, request: { method: GET, path: /${path} }${more} }`;

/** Returns a plan with these top-level keys instead of the usual ones. */
export async function planWith(keys: Readonly<Record<string, string>> = {}): Promise<LoadedPlan> {
  const text = Object.entries({
    version: '"1.0"',
    config: '{ baseUrl: "https://127.0.0.1", duration: 1m }',
    load: '{ model: rps, target: 1 }',
    scenarios: `[{ name: shop, steps: [${step('search')}] }]`,
    ...keys,
  })
    .map(([key, value]) => `${key}: ${value}\n`)
    .join('');
  return { displayName: 'plan.yaml', text, plan: await checkPlanHere(text, 'plan.yaml') };
}

/** Serves /search with workers whose times vary by this share, and everything else at once. */
export function siteOf(workers: number, workMs: number, seed = 1, spread = 0.5): Site & { readonly pool: WorkerPool } {
  const random = new Random(seed, 'site').next;
  const pool = new WorkerPool(workers, () => workMs * (1 + spread * (2 * random() - 1)));
  return { pool, responseMs: (atMs, request) => (request.includes('/search') ? pool.serve(atMs) : 2) };
}

export interface SearchOptions {
  readonly max: number;
  readonly min?: number;
  readonly plan?: Readonly<Record<string, string>>;
  /** Answers the queries of a run that has `monitoring`. */
  readonly read?: (plan: Plan, endMs: number) => readonly Reading[];
  /** Gets the messages of the progress, and "running" each time that it shows a run. */
  readonly said?: string[];
  /** Changes the report of the run with this index. */
  readonly alter?: (report: RunReport, index: number) => RunReport;
}

/** Searches as the command does, in simulated time. The site keeps its queue from one run to the next. */
export async function searchAgainst(site: Site, options: SearchOptions): Promise<Capacity> {
  const loaded = await planWith(options.plan);
  let [startMs, index] = [0, 0];
  const run: Runner = ({ plan }, line, signal) => {
    const { answer, responseMs } = site;
    const shifted: Site = {
      ...site,
      responseMs: (atMs, request) => responseMs(startMs + atMs, request),
      ...(answer && { answer: (atMs, ...rest) => answer(startMs + atMs, ...rest) }),
    };
    const input = runAgainst(shifted, plan, (soFar) => {
      line.show({ state: 'running' } as RunProgress, () => ({ report: soFar }) as LiveRun);
      return signal.aborted;
    }).reportInput();
    const readings = plan.monitoring && options.read?.(plan, input.run.durationMs);
    const report = buildReport({ ...input, ...(readings && { readings }) });
    startMs += report.timeline!.at(-1)!.toMs;
    return Promise.resolve(options.alter?.(report, index++) ?? report);
  };
  return runSearch(await withRaisedLoad(loaded), limitsOf(options, loaded.plan), {
    run,
    pause: (ms) => Promise.resolve(void (startMs += ms)),
    newLine: () => ({
      ...progressLine({ quiet: true }),
      say: (sentence) => options.said?.push(sentence),
      show: ({ state }) => options.said?.push(state),
    }),
    signal: new AbortController().signal,
  });
}
