import { sum } from '../../lib/sum.ts';
import { rateOf } from '../plan/estimates.ts';
import type { Plan } from '../plan/plan.ts';
import { loadPeriodOf, periodOf } from './periods.ts';
import { mergeSpans } from '../measure/timeline/timeline.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import type { GrowingLoad, Ramp, Timelines } from '../judge/index.ts';
import type { ReportedLoad, ReportInput } from './report-input.ts';
import type { Period, RunReport } from '../result/schema/report.ts';
import { during, rateOf as rateIn, secondsOf } from '../judge/course/index.ts';
import { surplusOf } from './expected-arrivals.ts';

/** Returns what the judge needs to find the highest sustained rate, or null unless the run has ended and its load grew. */
export function rampOf(input: ReportInput, timelines: Timelines, thresholds: Ramp['thresholds']): Ramp | null {
  const { loads = [], plan, run, settled, timeline } = input;
  // Requests that got no response are the sign of overload.
  const load = settled && rulesOf(run).timesUnanswered ? growingLoadOf(input, timelines) : null;
  if (load === null) return null;
  const timed = loads.map(({ schedule }) => ({
    schedule,
    periods: (timeline.loads?.[schedule.index] ?? []).map(loadPeriodOf),
  }));
  const periodOfSteps: Ramp['periodOf'] = (isChosen, { fromMs, toMs }) => {
    const series = isChosen.includes(false) ? timeline.steps.filter((_, at) => isChosen[at]) : [timeline.run];
    const spans = series.flatMap((each) => each.filter(({ from, to }) => from * 1_000 >= fromMs && to * 1_000 <= toMs));
    return spans.length === 0 ? null : periodOf(mergeSpans(spans));
  };
  return { plan, run, load, loads: loads.length > 1 ? timed : [], thresholds, periodOf: periodOfSteps };
}

/** Returns null if no load grew, either as planned or by a change during the run. */
function growingLoadOf(input: ReportInput, { timeline = [] }: Timelines): GrowingLoad | null {
  const { loadChanges, loads = [], plan, run } = input;
  const { load, workers = null } = plan;
  const changesOf = (name: string): readonly Change[] =>
    loadChanges.filter((each) => loads.length === 1 || each.load === name);
  const growing = loads.filter(({ schedule }) => grows(schedule, changesOf(schedule.name)));
  if (growing.length === 1) return partOf(input, growing[0]!, timeline);
  const hasGrown = loads.length > 0 ? growing.length > 0 : load !== undefined && grows({ load, workers }, loadChanges);
  if (!hasGrown) return null;
  const parts = loads.map((each) => partOf(input, each, timeline));
  const activity = timeline.map(({ fromMs, toMs, started, dropped, inFlight, users = inFlight }) => {
    const time = { fromMs, toMs };
    // The periods of several loads may be wider than those of the run.
    const ofLoads = parts.map((part) => (rateIn(during(part.activity, time), 'surplus') || 0) * secondsOf(time));
    const surplus = parts.length > 0 ? sum(ofLoads) : surplusOf(input, 0, time, started + dropped);
    return { ...time, started, users, surplus };
  });
  return {
    fromMs: 0,
    toMs: run.durationMs,
    isClosed: loads.length === 0 && input.users !== null,
    activity,
    requests: timeline,
  };
}

type Change = Pick<RunReport['loadChanges'][number], 'ratePerSecond' | 'workers'>;

function grows(planned: Pick<Plan, 'load' | 'workers'>, changes: readonly Change[]): boolean {
  if (planned.load.curve?.model === 'timestamps') return false;
  const values = [
    ...(planned.load.curve?.points.map(({ value }) => value) ?? [rateOf(planned) ?? planned.workers ?? 0]),
    ...changes.map((change) => change.ratePerSecond ?? change.workers ?? 0),
  ];
  return values.some((value, at) => at > 0 && value > values[at - 1]!);
}

function partOf(input: ReportInput, { schedule, fromMs, toMs }: ReportedLoad, ofRun: readonly Period[]): GrowingLoad {
  const { timeline } = input;
  const { index, isClosed, name } = schedule;
  const activity = (timeline.loads?.[index] ?? []).map(({ from, to, started, dropped, users }) => ({
    fromMs: from * 1_000,
    toMs: to * 1_000,
    started,
    users: users / (to - from),
    surplus: surplusOf(input, index, { fromMs: from * 1_000, toMs: to * 1_000 }, started + dropped),
  }));
  const { scenarios } = timeline;
  const requests = scenarios ? schedule.scenarios.flatMap((at) => scenarios[at]!.map(periodOf)) : ofRun;
  return { ...(scenarios && { name }), fromMs, toMs, isClosed, activity, requests };
}
