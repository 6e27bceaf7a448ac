import { TuttiError } from '../../lib/errors.ts';
import { thresholdToStopAt } from '../judge/thresholds/judge.ts';
import { addToWindows, createWindows, type MeasuredRegion } from '../judge/thresholds/windows.ts';
import { intervalFromJson } from '../measure/encoding/encoding.ts';
import { zeroCounts, type EncodedInterval, type LoadCounts } from '../measure/measurements.ts';
import {
  accountedIn,
  addCounts,
  addMeasurements,
  createMeasurements,
  loadsAfter,
  loadsOf,
  sumOfKnown,
  sumOfLoads,
} from '../measure/merge.ts';
import { withUsage, type UsageSoFar } from '../measure/node-usage.ts';
import { emptyTimeline, withSecond } from '../measure/timeline/timeline.ts';
import type { Plan } from '../plan/plan.ts';
import { countsByLoad, loadTimes, schedulesOf, type Schedule } from '../plan/schedules.ts';
import type { ReportInput, ReportNode } from '../aggregate/build-report.ts';
import type { Hook } from '../aggregate/setup-teardown.ts';
import { stopEvent } from '../aggregate/live-run.ts';
import type { RunProgress } from '../result/progress.ts';
import type { HookReport, RunEvent } from '../result/schema/report.ts';
import { progressOf, reportInputOf, type RunTally } from '../aggregate/tally.ts';
import { termsAt } from '../schedule/load-changes.ts';
import { plannedIterations } from '../schedule/pools.ts';
import { changedLoads, describeChange, maxLoadChanges, type LoadChange } from '../schedule/requested-change.ts';
import { latestTerms, planWithChanges, termFields } from '../schedule/schedule-tables.ts';
import type { LoadTerms, StripeTable } from '../schedule/types.ts';
import { StandalonePools } from './standalone-pools.ts';
import { newestRules } from '../result/compat/counting-rules.ts';

/** The status of a standalone run. In a cluster, the phase of the run contains the same information. */
export interface RunStatus {
  readonly state: 'preparing' | 'running' | 'draining' | 'finished' | 'aborted';
  readonly ended: string | null;
  /** The end of the plan, or the stop. No arrival is planned at or after it. */
  readonly endMs: number;
  /** The run time at which iterations in flight are abandoned. Present from the state `draining` on. */
  readonly deadlineMs?: number;
  /** The position of the threshold that stopped the run. */
  readonly stoppedBy?: number;
}

/** The name of the only node of a standalone run. */
export const standaloneNode = 'standalone';

/** Collects the measurements of a standalone run, and provides them as a report and as progress. */
export class StandaloneResult {
  /** Whether every generator failed before the load had ended. */
  hasFailed = false;
  startedAtUnixMs: number | null = null;
  /** The hooks that have begun. */
  readonly hooks: Partial<Record<Hook, HookReport>> = {};
  /** The plan, including any changes to its duration and rate. */
  #plan: Plan;
  #tables: readonly StripeTable[];
  #timeline = emptyTimeline;
  readonly #loadEvents: RunEvent[] = [];
  readonly #runInfo: { readonly id: string; readonly planHash: string };
  readonly #measurements;
  readonly #windows;
  readonly #counts = zeroCounts();
  readonly #firedPerSecond: number[] = [];
  readonly #endedPerSecond: number[] = [];
  #startedLateMs: number | null = null;
  #usage: UsageSoFar | undefined;
  #inFlight = 0;
  #lastInterval = -1;
  #intervals = 0;
  #isFinal = false;
  #loads: readonly LoadCounts[];
  readonly pools: StandalonePools;

  constructor(plan: Plan, runInfo: { readonly id: string; readonly planHash: string }) {
    this.#plan = plan;
    this.#tables = [{ fromMs: 0, slots: [standaloneNode] }];
    this.#runInfo = runInfo;
    this.pools = new StandalonePools(plan);
    this.#loads = schedulesOf(plan).map(() => sumOfLoads([]));
    this.#measurements = createMeasurements(plan);
    this.#windows = createWindows(plan);
  }

  get tables(): readonly StripeTable[] {
    return this.#tables;
  }

  /** When the last load ends, as far as that is known. */
  get endMs(): number {
    return Math.max(...schedulesOf(this.#plan).map((schedule) => this.pools.endMs(schedule)));
  }

  /** The terms of the first load. */
  get terms(): LoadTerms {
    return termsAt(this.#plan, this.#tables, this.#tables.length - 1);
  }

  /** Adds a stripe table with the new load. Throws PLAN_INVALID if this run does not allow the change. */
  changeLoad(change: LoadChange, fromMs: number): void {
    const plan = this.#plan;
    const before = latestTerms(plan, this.#tables);
    const terms = changedLoads(plan, before, change, fromMs);
    const text = describeChange(plan, before, terms);
    if (text === null) return;
    if (this.#tables.length > maxLoadChanges)
      throw new TuttiError('PLAN_INVALID', `the load has already changed ${maxLoadChanges} times, the maximum`);
    this.#tables = [...this.#tables, { fromMs, slots: [standaloneNode], ...termFields(terms) }];
    this.#plan = planWithChanges(plan, this.#tables);
    this.#loadEvents.push({ atMs: fromMs, kind: 'loadChanged', text });
  }

  /** Records how late a generator started. The report shows the largest value. */
  started(lateMs: number): void {
    this.#startedLateMs = Math.max(this.#startedLateMs ?? 0, lateMs);
  }

  add(encoded: EncodedInterval): void {
    const interval = intervalFromJson(encoded);
    addMeasurements(this.#measurements, interval.measurements);
    addToWindows(this.#windows, this.#plan, interval.number, interval.measurements);
    addCounts(this.#counts, interval.books);
    this.#loads = loadsAfter(this.#loads, loadsOf(interval));
    const { books, inFlight, loads, measurements, number: second } = interval;
    const iterations = { started: books.fired, dropped: books.dropped, inFlight };
    this.#timeline = withSecond(this.#timeline, {
      second,
      region: 'local',
      measurements,
      iterations,
      scenarios: this.#plan.scenarios,
      ...(loads && { loads }),
    });
    this.#usage = withUsage(this.#usage, interval.usage);
    this.#inFlight = interval.inFlight;
    this.#lastInterval = interval.number;
    this.#intervals++;
    this.#isFinal ||= interval.final;
    for (const series of [this.#firedPerSecond, this.#endedPerSecond]) {
      while (series.length <= interval.number) series.push(0);
    }
    this.#firedPerSecond[interval.number]! += interval.books.fired;
    this.#endedPerSecond[interval.number]! += interval.books.answered + interval.books.failed;
  }

  /** Returns the position of a failed threshold that should stop the run, or null. */
  thresholdToStopAt(): number | null {
    const loads = loadTimes(this.#plan, (schedule) => this.pools.endMs(schedule));
    return thresholdToStopAt(this.#plan, this.#regions(), (this.#lastInterval + 1) * 1_000, loads);
  }

  #regions(): readonly MeasuredRegion[] {
    const windows = this.#windows;
    return [{ region: 'local', measurements: this.#measurements, ...(windows && { windows }) }];
  }

  #tally({ state, ended, endMs, stoppedBy }: RunStatus): RunTally {
    return {
      ...this.#runInfo,
      submission: null,
      state,
      ended: state === 'finished' || state === 'aborted' ? ended : null,
      plan: this.#plan,
      rules: newestRules,
      startedAtUnixMs: this.startedAtUnixMs,
      tables: this.#tables.filter(({ fromMs }) => fromMs <= endMs),
      hooks: this.hooks,
      stoppedBy,
      regions: this.#regions(),
      timeline: this.#timeline,
      reportedSeconds: this.#lastInterval + 1,
    };
  }

  reportInput(status: RunStatus): ReportInput {
    const { state, ended, endMs, stoppedBy } = status;
    const wasStopped = ended === 'stopped' && state !== 'aborted';
    const changes = this.#loadEvents.filter(({ atMs }) => atMs <= endMs);
    const measuredMs = Math.min(endMs, this.#firedPerSecond.length * 1_000);
    return reportInputOf(this.#tally(status), state === 'finished' && this.#isFinal ? endMs : measuredMs, {
      isStandalone: true,
      neverBegan: state === 'aborted',
      nodesFiring: null,
      loads: schedulesOf(this.#plan).map((each) => ({
        planned: this.#planned(each, status),
        endMs: this.pools.endMs(each),
      })),
      nodes: [this.#node(status)],
      missing: [],
      withoutMajority: [],
      stripeChanges: changes.map(({ atMs, text }) => ({ fromMs: atMs, reason: text })),
      firedPerSecond: this.#firedPerSecond,
      endedPerSecond: this.#endedPerSecond,
      events: [...changes, ...(wasStopped ? [stopEvent(this.#plan, endMs, stoppedBy)] : [])],
    });
  }

  progress(status: RunStatus, elapsedMs: number): RunProgress {
    const { state, ended, endMs, deadlineMs = 0 } = status;
    const [lastInterval, inStripes] = [this.#lastInterval, state === 'running'];
    const progress = progressOf(this.#tally(status), [{ books: this.#counts, inFlight: this.#inFlight }], {
      elapsedMs,
      durationMs: endMs,
      iterationsPerSecond: this.#firedPerSecond[Math.min(lastInterval, Math.ceil(endMs / 1_000) - 1)] ?? 0,
      nodesFiring: inStripes ? 1 : 0,
      nodes: [{ node: standaloneNode, region: 'local', acknowledged: state !== 'preparing', lastInterval, inStripes }],
    });
    // Draining can begin a moment before the load ends, and the graceful stop must not look longer than the plan says.
    const draining = { remainingMs: Math.max(0, deadlineMs - Math.max(endMs, elapsedMs)), nodes: [] };
    return { ...progress, reason: ended, ...(state === 'draining' && { draining }) };
  }

  #planned(schedule: Schedule, { state, ended, endMs }: RunStatus): number | null {
    // If the generators fail, all remaining iterations of a fixed number count as lost, however long they would have
    // taken.
    if (schedule.load.iterations !== undefined && this.hasFailed) return plannedIterations(schedule, schedule.endMs, 0);
    const planned = plannedIterations(schedule, endMs, state === 'finished' ? this.pools.undealt(schedule) : 0);
    if (planned === null || schedule.isClosed || ended !== 'stopped') return planned;
    // A generator that reads the stop late has started a few more arrivals.
    return Math.max(planned, accountedIn(this.#loads[schedule.index]!.books));
  }

  /**
   * Describes this machine as the only node. If a finished run has no final interval, its generators have died, and the
   * remaining arrivals count as lost.
   */
  #node(status: RunStatus): ReportNode {
    const { state, endMs } = status;
    const isLost = state === 'finished' && !this.#isFinal;
    const fromMs = Math.min(endMs, (this.#lastInterval + 1) * 1_000);
    const loads = schedulesOf(this.#plan).map((schedule) => {
      const [counts, planned] = [this.#loads[schedule.index]!, this.#planned(schedule, status)];
      const arrivals = planned === null ? null : Math.max(0, planned - accountedIn(counts.books));
      const span = {
        fromMs: Math.max(fromMs, Math.min(endMs, schedule.startMs)),
        toMs: Math.min(endMs, schedule.endMs),
        arrivals,
      };
      return { ...counts, lost: isLost && span.toMs >= span.fromMs ? span : null };
    });
    const arrivals = sumOfKnown(loads.map(({ lost }) => lost?.arrivals ?? null));
    return {
      node: standaloneNode,
      session: this.#runInfo.id,
      region: 'local',
      intervals: this.#intervals,
      lastInterval: this.#lastInterval,
      state: this.#isFinal ? 'finished' : isLost ? 'lost' : state === 'aborted' ? 'aborted' : 'running',
      lost: isLost ? { fromMs, toMs: endMs, arrivals } : null,
      clockErrorMs: 0,
      startedLateMs: this.#startedLateMs,
      books: { ...this.#counts },
      ...(this.#usage && { usage: this.#usage }),
      inFlight: this.#inFlight,
      ...(countsByLoad(this.#plan) && { loads }),
    };
  }
}
