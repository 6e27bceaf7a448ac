import { TuttiError } from '../../lib/errors.ts';
import { sumOfKnown } from '../../lib/sum.ts';
import {
  copySeries,
  countInterval,
  emptySeries,
  extendSeries,
  hasFinishedLoad,
  noIntervals,
} from '../aggregate/counting.ts';
import { addToRegion, createRegion, mergeRegions } from '../aggregate/regions.ts';
import { type MeasuredRegion, thresholdToStopAfter, thresholdToStopAt } from '../judge/thresholds/index.ts';
import { withConnectWaits, type ConnectWaits } from '../measure/connect-waits.ts';
import { intervalFromJson } from '../measure/encoding/encoding.ts';
import type { EncodedInterval, LoadCounts } from '../measure/measurements.ts';
import { accountedIn, loadsOf, sumOfLoads } from '../measure/merge.ts';
import type { Plan } from '../plan/plan.ts';
import { countsByLoad, loadTimes, schedulesOf, type Schedule } from '../plan/schedules.ts';
import type { ReportInput, ReportNode } from '../aggregate/build-report.ts';
import type { Hook } from '../aggregate/setup-teardown.ts';
import { stopEvent } from '../aggregate/live-run.ts';
import type { RunProgress } from '../result/progress.ts';
import type { HookReport, RunEvent } from '../result/schema/report.ts';
import { progressOf, reportInputOf, type RunTally } from '../aggregate/tally.ts';
import { measuredExcess } from '../judge/index.ts';
import { awaitedLoads } from '../schedule/chains.ts';
import { termsAt } from '../schedule/load-changes.ts';
import { plannedIterations } from '../schedule/pools.ts';
import { changedLoads, describeChange, maxLoadChanges, type LoadChange } from '../schedule/requested-change.ts';
import { latestTerms, planWithChanges, termFields } from '../schedule/schedule-tables.ts';
import type { LoadEnd, LoadTerms, StripeTable } from '../schedule/types.ts';
import { StandalonePools } from './standalone-pools.ts';
import { newestRules } from '../result/compat/counting-rules.ts';
import { withRowCounts } from '../plan/found-rows.ts';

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
  /** Why the run will count as aborted once its load has drained. */
  readonly abortReason?: string;
  /** Set for a result that ends where its measurements end, although the run went on. */
  readonly incomplete?: true;
}

/** The name of the only node of a standalone run. */
export const standaloneNode = 'standalone';

/** Collects the measurements of a standalone run, and provides them as a report and as progress. */
export class StandaloneResult {
  /** Whether every generator failed before the load had ended. */
  hasFailed = false;
  startedAtUnixMs: number | null = null;
  readings: ReportInput['readings'];
  /** The hooks that have begun. */
  readonly hooks: Partial<Record<Hook, HookReport>> = {};
  /** The plan, including any changes to its duration, rates and starts. */
  #plan: Plan;
  #tables: readonly StripeTable[];
  readonly #loadEvents: RunEvent[] = [];
  readonly #runInfo: { readonly id: string; readonly planHash: string };
  readonly #region: MeasuredRegion;
  #counts = noIntervals;
  #connectWaits: ConnectWaits | undefined;
  #series = copySeries(emptySeries);
  #startedLateMs: number | null = null;
  pools: StandalonePools;

  constructor(plan: Plan, runInfo: { readonly id: string; readonly planHash: string }) {
    this.#tables = [{ fromMs: 0, slots: [standaloneNode] }];
    this.#plan = planWithChanges(plan, this.#tables);
    this.#runInfo = runInfo;
    this.pools = new StandalonePools(plan);
    this.#region = createRegion('local', plan);
  }

  /** Takes the rows that the setup has found. Call it before the start. */
  setRowCounts(counts: readonly number[]): void {
    this.#plan = withRowCounts(this.#plan, counts);
    this.pools = new StandalonePools(this.#plan);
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
    if (this.#loadEvents.length >= maxLoadChanges)
      throw new TuttiError('PLAN_INVALID', `the load has already changed ${maxLoadChanges} times, the maximum`);
    this.#tables = [...this.#tables, { fromMs, slots: [standaloneNode], ...termFields(terms) }];
    this.#plan = planWithChanges(plan, this.#tables);
    this.#loadEvents.push({ atMs: fromMs, kind: 'loadChanged', text });
  }

  /** Adds a stripe table for each awaited load that has now ended. Returns whether there was any. */
  endLoads(fromMs: number, times: Omit<LoadEnd, 'load'>): boolean {
    const added = this.#finishedLoads().map(({ index }) => ({
      fromMs,
      slots: [standaloneNode],
      ended: { load: index, ...times },
    }));
    if (added.length === 0) return false;
    this.#tables = [...this.#tables, ...added];
    this.#plan = planWithChanges(this.#plan, this.#tables);
    return true;
  }

  /** Records how late a generator started. The report shows the largest value. */
  started(lateMs: number): void {
    this.#startedLateMs = Math.max(this.#startedLateMs ?? 0, lateMs);
  }

  add(encoded: EncodedInterval): void {
    const interval = intervalFromJson(encoded);
    const { number, measurements } = interval;
    this.#counts = countInterval(this.#counts, interval);
    const intervals = [interval];
    this.#connectWaits = withConnectWaits(this.#connectWaits, intervals);
    this.#series = extendSeries(this.#series, this.#plan, intervals, [{ region: 'local', measurements, intervals }]);
    addToRegion(this.#region, this.#plan, number, measurements);
  }

  /** Returns the position of a failed threshold that should stop the run, or null. */
  thresholdToStopAt(): number | null {
    const [plan, regions, measuredMs] = [this.#plan, [this.#region], (this.#counts.lastInterval + 1) * 1_000];
    const endOf = (schedule: Schedule): number => this.pools.endMs(schedule);
    return (
      thresholdToStopAt(plan, regions, measuredMs, loadTimes(plan, endOf)) ??
      thresholdToStopAfter(this.#finishedLoads(), { plan, regions, tables: this.#tables }, measuredMs, endOf)
    );
  }

  /** Returns why the run must end because it sends more than its `auth` allows, or null. */
  measuredExcess(): string | null {
    return measuredExcess(this.#plan, this.#series.timeline, this.#counts.lastInterval + 1);
  }

  /** Lists the loads that have finished, and for which other loads are still waiting. */
  #finishedLoads(): readonly Schedule[] {
    return awaitedLoads(this.#plan, this.#tables).filter((each) =>
      hasFinishedLoad(this.#counts, each.index, this.pools.endMs(each)),
    );
  }

  #countsOf({ index }: Schedule): LoadCounts {
    return loadsOf(this.#counts)[index] ?? sumOfLoads([]);
  }

  #tally({ state, ended, endMs, stoppedBy, incomplete }: RunStatus): RunTally {
    return {
      ...this.#runInfo,
      submission: null,
      state,
      ended: state === 'finished' || state === 'aborted' ? ended : null,
      ...(incomplete && { incomplete }),
      plan: this.#plan,
      rules: newestRules,
      startedAtUnixMs: this.startedAtUnixMs,
      tables: this.#tables.filter(({ fromMs }) => fromMs <= endMs),
      hooks: this.hooks,
      stoppedBy,
      readings: this.readings,
      // This must be a new list each time, because summaries are cached by it and the region changes in place.
      regions: [this.#region],
      timeline: this.#series.timeline,
      reportedSeconds: this.#counts.lastInterval + 1,
    };
  }

  reportInput(status: RunStatus): ReportInput {
    const { state, ended, endMs, stoppedBy } = status;
    const wasStopped = ended === 'stopped' && state !== 'aborted';
    const changes = this.#loadEvents.filter(({ atMs }) => atMs <= endMs);
    const measuredMs = Math.min(endMs, this.#series.firedPerSecond.length * 1_000);
    return reportInputOf(
      this.#tally(status),
      (state === 'finished' || status.abortReason !== undefined) && this.#counts.final ? endMs : measuredMs,
      {
        isStandalone: true,
        connectWaits: this.#connectWaits,
        neverBegan: state === 'aborted' && !status.incomplete && status.abortReason === undefined,
        nodesFiring: null,
        loads: schedulesOf(this.#plan).map((each) => ({
          planned: this.#planned(each, status),
          endMs: this.pools.endMs(each),
        })),
        nodes: [this.#node(status)],
        missing: [],
        withoutMajority: [],
        stripeChanges: changes.map(({ atMs, text }) => ({ fromMs: atMs, reason: text })),
        firedPerSecond: this.#series.firedPerSecond,
        endedPerSecond: this.#series.endedPerSecond,
        events: [...changes, ...(wasStopped ? [stopEvent(this.#plan, endMs, stoppedBy)] : [])],
      },
    );
  }

  /** Like `reportInput`, but later intervals do not change the input. */
  copiedInput(status: RunStatus): ReportInput {
    const { firedPerSecond, endedPerSecond } = copySeries(this.#series);
    return {
      ...this.reportInput(status),
      regions: mergeRegions([this.#region], [createRegion(this.#region.region, this.#plan)]),
      firedPerSecond,
      endedPerSecond,
    };
  }

  /** Returns a copied input for the result that the run leaves if it is killed now. */
  partialInput(status: RunStatus): ReportInput {
    const endMs = Math.min(status.endMs, this.#series.firedPerSecond.length * 1_000);
    const ended = 'tutti run was killed, or could not save the rest';
    return this.copiedInput({ ...status, state: 'aborted', ended, endMs, incomplete: true });
  }

  progress(status: RunStatus, elapsedMs: number): RunProgress {
    const { state, ended, endMs, deadlineMs = 0 } = status;
    const [lastInterval, inStripes] = [this.#counts.lastInterval, state === 'running'];
    const progress = progressOf(this.#tally(status), [this.#counts], {
      elapsedMs,
      durationMs: endMs,
      iterationsPerSecond: this.#series.firedPerSecond[Math.min(lastInterval, Math.ceil(endMs / 1_000) - 1)] ?? 0,
      nodesFiring: inStripes ? 1 : 0,
      nodes: [{ node: standaloneNode, region: 'local', acknowledged: state !== 'preparing', lastInterval, inStripes }],
    });
    // Draining can begin a moment before the load ends, and the graceful stop must not look longer than the plan says.
    const draining = { remainingMs: Math.max(0, deadlineMs - Math.max(endMs, elapsedMs)), nodes: [] };
    return { ...progress, reason: ended, ...(state === 'draining' && { draining }) };
  }

  #planned(schedule: Schedule, { state, ended, endMs, incomplete }: RunStatus): number | null {
    // An arrival near the end of a second may be counted in the next interval, which an incomplete result lacks.
    if (incomplete)
      return plannedIterations(schedule, endMs, 0) === null ? null : accountedIn(this.#countsOf(schedule).books);
    // If the generators fail, all remaining iterations of a fixed number count as lost, however long they would have
    // taken.
    if (schedule.load.iterations !== undefined && this.hasFailed) return plannedIterations(schedule, schedule.endMs, 0);
    const planned = plannedIterations(schedule, endMs, state === 'finished' ? this.pools.undealt(schedule) : 0);
    if (planned === null || schedule.isClosed || ended !== 'stopped') return planned;
    // A generator that reads the stop late has started a few more arrivals.
    return Math.max(planned, accountedIn(this.#countsOf(schedule).books));
  }

  /**
   * Describes this machine as the only node. If a finished run has no final interval, its generators have died, and the
   * remaining arrivals count as lost.
   */
  #node(status: RunStatus): ReportNode {
    const { state, endMs } = status;
    const { intervals, lastInterval, final, books, usage, inFlight } = this.#counts;
    const isLost = state === 'finished' && !final;
    const fromMs = Math.min(endMs, (lastInterval + 1) * 1_000);
    const loads = schedulesOf(this.#plan).map((schedule) => {
      const [counts, planned] = [this.#countsOf(schedule), this.#planned(schedule, status)];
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
      intervals,
      lastInterval,
      state: final ? 'finished' : isLost ? 'lost' : state === 'aborted' ? 'aborted' : 'running',
      lost: isLost ? { fromMs, toMs: endMs, arrivals } : null,
      clockErrorMs: 0,
      startedLateMs: this.#startedLateMs,
      books,
      ...(usage && { usage }),
      inFlight,
      ...(countsByLoad(this.#plan) && { loads }),
    };
  }
}
