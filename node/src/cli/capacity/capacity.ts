import { TuttiError } from '../../lib/errors.ts';
import { visibleJson } from '../../lib/escape/json.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { type ExitCode, exitCodes } from '../../lib/exit-codes.ts';
import { onStopRequest } from '../../lib/process/stop-requests.ts';
import { parseDurationMs } from '../../lib/text/units.ts';
import type { Capacity, SearchLimits } from '../../load/comparisons.ts';
import {
  describeLoads,
  notesOn,
  type PlanOverrides,
  skippedMonitoringOf,
  thinkTimeMs,
  withRaisedLoad,
} from '../../load/editing.ts';
import { planLimits } from '../../load/plan/limits.ts';
import type { Plan } from '../../load/plan/plan.ts';
import { planOf } from '../../load/plan/schedules.ts';
import { renderCapacityHtml, renderCapacityMarkdown, renderCapacityText } from '../../report/capacity/render.ts';
import { planNotes } from '../../report/capacity/words.ts';
import { formatOfName } from '../../report/formats.ts';
import { clientOf, type ClusterOptions, variable } from '../cluster/connect.ts';
import { type PassEnvOptions, readPassedEnv } from '../plan/pass-env.ts';
import { checkTargets, forEachTarget } from '../results/out/write-reports.ts';
import { printJson, printNote, textOptionsFor } from '../output.ts';
import { loadPlanOrUrl } from '../plan/plan-file.ts';
import { progressLine, type ProgressLine } from '../terminal/progress-line.ts';
import { type BaselineOptions, withBaseline } from '../results/baseline-option.ts';
import { deliver } from '../results/deliver.ts';
import { runSearch } from './run-search.ts';
import { clusterRunner, type LocalOptions, localRunner } from './runners.ts';
import { systemClock, waitUntil } from '../../lib/clock.ts';

export interface CapacityOptions
  extends
    ClusterOptions,
    LocalOptions,
    PassEnvOptions,
    BaselineOptions,
    Omit<PlanOverrides, 'rate' | 'users' | 'iterations'> {
  readonly max: number;
  readonly min?: number;
  readonly load?: string;
  readonly cluster?: true;
}

const defaultDurationMs = 20_000;
/** A trend needs four seconds after the warm-up. */
const minDurationMs = 5_000;
const highestDefaultMin = 10;

const exitCodeOfOutcome: Readonly<Record<Capacity['outcome'], ExitCode>> = {
  found: exitCodes.ok,
  max: exitCodes.ok,
  none: exitCodes.thresholdsFailed,
  stopped: exitCodes.stopped,
  generators: exitCodes.generatorLimited,
  workers: exitCodes.generatorLimited,
  lost: exitCodes.nodesLost,
  notRecovered: exitCodes.aborted,
  unstable: exitCodes.aborted,
  aborted: exitCodes.aborted,
};

/** Runs `tutti capacity`. */
export async function capacity(file: string, options: CapacityOptions): Promise<void> {
  const { generators, json, out = [] } = options;
  const isCluster =
    (options.cluster ?? options.node ?? options.tokenFile ?? options.trustNetwork ?? options.ca) !== undefined;
  if (isCluster && generators !== undefined)
    throw invalid('--generators is for this machine; the nodes of a cluster have the setting GENERATORS');
  if (isCluster && options.allowCode)
    throw invalid('--allow-code is for this machine; the nodes of a cluster have the setting PLAN_ALLOW_CODE');
  if (isCluster && (options.metricsAddr ?? 'none') !== 'none')
    throw invalid('--metrics-addr is for this machine; the nodes of a cluster serve /metrics themselves');
  const unknown = out.find((name) => !/\.(html?|md|json)$/i.test(name));
  if (unknown !== undefined)
    throw invalid(`--out: ${visibleText(unknown)} must end in .html, .md or .json; --json prints JSON`);
  // Here, --duration is the time for each rate, and not that of the plan. --arrivals also applies to a load
  // with users, which the search turns into a rate.
  const { duration: _, arrivals, ...overrides } = options;
  const given = await loadPlanOrUrl(file, overrides);
  const passedEnv = readPassedEnv(options, given.plan, given.credentials);
  const use = { history: isCluster ? 'cluster' : 'machine', connection: options, takesOnlyLimits: true } as const;
  const searched = await withRaisedLoad(await withBaseline(given, options, use), options.load);
  const loaded = { ...searched, arrivals };
  const limits = limitsOf(options, planOf(loaded.plan, loaded.raised));
  const run = isCluster ? clusterRunner(clientOf(options), passedEnv) : localRunner(options, passedEnv);
  await checkTargets(out);
  if (!isCluster && variable('TUTTI_NODES') !== null)
    printNote('note: the load comes from this machine; to use TUTTI_NODES, add --cluster');
  const notes = [...planNotes({ ...describeLoads(loaded), ...skippedMonitoringOf(loaded.plan) }), ...notesOn(loaded)];
  for (const note of notes) printNote(`note: ${visibleText(note)}`);

  const stop = new AbortController();
  const { signal } = stop;
  let line: ProgressLine | undefined;
  onStopRequest({
    stop: () => {
      line?.say('stopping: waiting for requests in flight (repeat to stop immediately and discard the result)');
      stop.abort();
    },
    giveUp: () => {
      line?.end();
      process.exit(exitCodes.stopped);
    },
  });
  const pause = (ms: number): Promise<boolean> => waitUntil(systemClock, systemClock.nowMs() + ms, signal);
  const result = await runSearch(loaded, limits, { run, pause, signal, newLine: () => (line = progressLine(options)) });

  const print = async (): Promise<void> => {
    if (json) printJson(result, true);
    else console.log(`\n${renderCapacityText(result, textOptionsFor(process.stdout))}`);
    await forEachTarget(out, 'OUTPUT_FAILED', async (target, name) => {
      await target.write(fileOf(result, name));
      printNote(`result written to ${name}`);
    });
  };
  await deliver(result, print, { out });
  process.exitCode = exitCodeOfOutcome[result.outcome];
}

const invalid = (message: string): TuttiError => new TuttiError('SETTINGS_INVALID', message);

/** Throws SETTINGS_INVALID. */
export function limitsOf(
  { max, min, duration }: Pick<CapacityOptions, 'max' | 'min' | 'duration'>,
  plan: Plan,
): SearchLimits {
  const tenth = Math.max(planLimits.ratePerSecondMin, Number((max / 10).toPrecision(3)));
  const minPerSecond = min ?? Math.min(highestDefaultMin, tenth);
  if (minPerSecond > max) throw invalid(`--min ${minPerSecond} is above --max ${max}; swap them`);
  const parsed = duration === undefined ? null : parseDurationMs(duration);
  const durationMs = parsed?.ok === true ? Math.round(parsed.value) : defaultDurationMs + thinkTimeMs(plan);
  if (durationMs < minDurationMs)
    throw invalid('--duration is too short to tell whether the target keeps up; use 5s or more');
  return { minPerSecond, maxPerSecond: max, durationMs };
}

function fileOf(result: Capacity, name: string): string {
  const format = formatOfName(name);
  if (format === 'html') return renderCapacityHtml(result);
  return format === 'md' ? renderCapacityMarkdown(result) : `${visibleJson(JSON.stringify(result, null, 2))}\n`;
}
