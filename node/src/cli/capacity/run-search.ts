import { TuttiError } from '../../lib/errors.ts';
import {
  allowedRates,
  type Capacity,
  concluded,
  type Conclusion,
  evidentOverload,
  judgeRun,
  longestMsOf,
  nextOf,
  type PlannedRun,
  type SearchLimits,
  type SearchRun,
} from '../../load/comparisons.ts';
import {
  arrivalsInSearch,
  describeLoads,
  planFor,
  type SearchedPlan,
  skippedMonitoringOf,
  warmUpMs,
} from '../../load/editing.ts';
import { shortRate } from '../../load/figures/run.ts';
import { InvalidPlanError } from '../../load/parsing.ts';
import { requestLimitOf } from '../../load/plan/request-limit.ts';
import { planOf } from '../../load/plan/schedules.ts';
import { describeThreshold, type Threshold } from '../../load/plan/thresholds.ts';
import { resultText } from '../../report/capacity/words.ts';
import { metricProblems } from '../../report/tables/metrics.ts';
import type { Overload, RunReport } from '../../load/result/schema/report.ts';
import { queryWindowMs } from '../../load/running.ts';
import { PlanValueMask } from '../../load/secrets/plan-value-mask.ts';
import type { ProgressLine } from '../terminal/progress-line.ts';
import { hasEnded } from '../terminal/progress-text.ts';
import type { Runner } from './runners.ts';
import { shortTime } from '../../lib/text/format-number.ts';
import { formatTime } from '../../report/content/figures.ts';

export interface SearchEffects {
  readonly run: Runner;
  /** Returns the display for one run. */
  readonly newLine: () => ProgressLine;
  /** Resolves early if `signal` is aborted. */
  readonly pause: (ms: number) => Promise<unknown>;
  /** Stops the current run, and with it the search. */
  readonly signal: AbortSignal;
}

/** Runs a search. Rejects if the first run cannot start. A later error ends the search with the results so far. */
export async function runSearch(loaded: SearchedPlan, limits: SearchLimits, effects: SearchEffects): Promise<Capacity> {
  const runs: SearchRun[] = [];
  const heldReports: RunReport[] = [];
  const fromMs = warmUpMs(planOf(loaded.plan, loaded.raised), limits.durationMs);
  const accounts = (loaded.plan.sets ?? [])
    .filter(({ per, strategy }) => per === 'user' && strategy === 'unique')
    .map(({ name }) => name);
  const windowsMs = new Map<string, number>();
  for (const { name, query } of loaded.plan.monitoring?.queries ?? []) windowsMs.set(name, await queryWindowMs(query));
  let thresholds: readonly Threshold[] | undefined;
  let metricNotes: readonly string[] | undefined;
  const resultOf = (conclusion: Conclusion): Capacity => ({
    schema: 'tutti.capacity/1',
    planName: loaded.plan.metadata.name,
    target: new PlanValueMask().url(loaded.plan.baseUrl),
    ...(loaded.plan.profile !== undefined && { profile: loaded.plan.profile }),
    arrivals: arrivalsInSearch(loaded, loaded.raised),
    ...describeLoads(loaded),
    ...conclusion,
    ...allowedRates(limits, loaded, runs),
    thresholds: (thresholds ?? []).map(describeThreshold),
    ...skippedMonitoringOf(loaded.plan),
    ...(metricNotes?.[0] !== undefined && { metricNotes }),
    runs,
  });
  const runAndJudge = async (planned: PlannedRun, line: ProgressLine): Promise<SearchRun> => {
    const plan = await planFor(loaded, planned, { number: runs.length + 1, fromMs, windowsMs });
    thresholds ??= plan.plan.thresholds ?? [];
    const usual = runs.find(({ result }) => result === 'held');
    const criteria = {
      raised: loaded.raised.index,
      thresholds,
      warmUpMs: fromMs,
      longestMs: longestMsOf(limits),
      usual,
      heldReports,
      accounts,
      maxRequestsPerSecond: requestLimitOf(plan.plan),
    };
    // A probe shows only progress that is erased afterwards.
    const isShown = planned.purpose !== 'probe' || line.drawsCharts;
    const overloaded = new AbortController();
    let overload: Overload | null = null;
    const show: ProgressLine['show'] = (progress, live) => {
      const current = live?.() ?? null;
      if (isShown && !hasEnded(progress)) line.show(progress, () => current);
      if (current === null || progress.state !== 'running') return;
      overload ??= evidentOverload(current.report, criteria);
      if (overload !== null) overloaded.abort();
    };
    const signal = AbortSignal.any([effects.signal, overloaded.signal]);
    const report = await effects.run(plan, { ...line, usesLive: true, show }, signal);
    metricNotes ??= metricProblems(report);
    const judged = judgeRun(planned, report, criteria, overload);
    if (judged.result === 'held') heldReports.push(report);
    return judged;
  };
  for (;;) {
    const next = nextOf(allowedRates(limits, loaded, runs), runs);
    if ('outcome' in next) return resultOf(next);
    await effects.pause(next.pauseMs);
    if (effects.signal.aborted) return resultOf(concluded(runs, 'stopped'));
    const line = effects.newLine();
    try {
      const sentence = announcementOf(next, runs);
      if (sentence !== null) line.say(sentence);
      const run = await runAndJudge(next, line);
      runs.push(run);
      const reason = run.reason === null ? '' : `: ${run.reason}`;
      if (run.purpose !== 'probe') line.say(`  ${resultText(run)}${reason} (p95 ${formatTime(run.response, 'p95')})`);
    } catch (thrown) {
      const { code, message } = TuttiError.from(thrown);
      if (runs.length === 0 || code === 'INTERNAL') throw thrown;
      // A plan is refused at a higher rate if its rows would run out, but earlier runs have sent load.
      const reason = thrown instanceof InvalidPlanError ? thrown.problems[0]!.message : message;
      return resultOf(concluded(runs, 'aborted', reason.replaceAll(/\s*\n\s*/g, ' ')));
    } finally {
      line.end();
    }
  }
}

/** Probes of recovery say nothing about a rate, so only the second in a row gets a line, which explains the wait. */
function announcementOf({ purpose, ratePerSecond, durationMs }: PlannedRun, runs: readonly SearchRun[]): string | null {
  if (purpose !== 'probe')
    return `${verbs[purpose]} ${shortRate(ratePerSecond)} iterations/s for ${shortTime(durationMs)}`;
  const isSecond = runs.at(-1)?.purpose === 'probe' && runs.at(-2)?.purpose !== 'probe';
  return isSecond ? 'waiting for the target to recover' : null;
}

const verbs = { search: 'trying', confirm: 'confirming' } as const;
