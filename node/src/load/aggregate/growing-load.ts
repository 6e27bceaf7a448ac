import { sum } from '../../lib/sum.ts';
import { rateOf } from '../plan/estimates.ts';
import type { Plan } from '../plan/plan.ts';
import type { TimeSpan } from '../result/rates.ts';
import { periodOf } from './periods.ts';
import type { ReportedLoad, ReportInput } from './report-input.ts';
import type { Period, RunReport } from '../result/schema/report.ts';
import type { Timelines } from '../judge/capacity/rule.ts';
import { during, rateOf as rateIn, secondsOf } from '../judge/course/division.ts';
import { surplusOf } from './expected-arrivals.ts';

export interface Activity extends TimeSpan {
  readonly started: number;
  readonly users: number;
  /** How many of the started iterations were due to chance. */
  readonly surplus: number;
}

/** The part of a run whose rate is judged: the one load that grew, or else the whole run. */
export interface GrowingLoad extends TimeSpan {
  /** Present if the plan has other loads. */
  readonly name?: string;
  readonly isClosed: boolean;
  readonly activity: readonly Activity[];
  /** Not in order, and periods of different scenarios overlap. */
  readonly requests: readonly Period[];
}

/** Returns null if no load grew, either as planned or by a change during the run. */
export function growingLoadOf(input: ReportInput, { timeline = [] }: Timelines): GrowingLoad | null {
  const { loadChanges, loads = [], plan, run, users } = input;
  const { load, workers = null } = plan;
  const changesOf = (name: string): readonly Change[] =>
    loadChanges.filter((each) => loads.length === 1 || each.load === name);
  const growing = loads.filter(({ schedule }) => grows(schedule, changesOf(schedule.name)));
  if (growing.length === 1) return partOf(input, growing[0]!, timeline);
  const hasGrown = loads.length > 0 ? growing.length > 0 : load !== undefined && grows({ load, workers }, loadChanges);
  if (!hasGrown) return null;
  const parts = loads.map((each) => partOf(input, each, timeline));
  const activity = timeline.map(({ fromMs, toMs, started, dropped, inFlight }) => {
    const time = { fromMs, toMs };
    // The periods of several loads may be wider than those of the run.
    const ofLoads = parts.map((part) => (rateIn(during(part.activity, time), 'surplus') || 0) * secondsOf(time));
    const surplus = parts.length > 0 ? sum(ofLoads) : surplusOf(input, 0, time, started + dropped);
    return { ...time, started, users: inFlight, surplus };
  });
  return {
    fromMs: 0,
    toMs: run.durationMs,
    isClosed: loads.length === 0 && users !== null,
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
