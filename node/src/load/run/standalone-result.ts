import { TuttiError } from '../../lib/errors.ts';
import { arrivalsBefore } from '../schedule/arrivals.ts';
import { blocksToDeal, countOf, joinBlocks, splitBlocks, type Block } from '../schedule/fixed-iterations.ts';
import { loadWithChanges, termsAt } from '../schedule/load-changes.ts';
import { changedTerms, describeChange, maxLoadChanges, type LoadChange } from '../schedule/requested-change.ts';
import type { LoadTerms, StripeTable } from '../schedule/types.ts';
import type { Plan } from '../plan/plan.ts';
import type { ReportInput, ReportNode } from '../result/build/build-report.ts';
import { addCounts, addMeasurements, createMeasurements } from '../measure/merge.ts';
import { intervalFromJson } from '../measure/encoding/encoding.ts';
import { zeroCounts, type EncodedInterval } from '../measure/measurements.ts';
import { withUsage, type UsageSoFar } from '../measure/node-usage.ts';
import type { RunProgress } from '../result/progress.ts';
import { stopEvent } from '../result/live-run.ts';
import type { HookReport, RunEvent } from '../result/schema/report.ts';
import { emptyTimeline, withSecond } from '../measure/timeline/timeline.ts';
import { thresholdToStopAt } from '../judge/thresholds/judge.ts';
import { addToWindows, createWindows, type MeasuredRegion } from '../judge/thresholds/windows.ts';
import type { IterationDispenser } from './generators/iteration-dispenser.ts';
import type { Hook } from '../result/build/setup-teardown.ts';
import { progressOf, reportInputOf, type RunTally } from '../result/tally.ts';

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
  /** With a fixed number of iterations, the iterations that no generator holds. */
  #undealt: readonly Block[];

  constructor(plan: Plan, runInfo: { readonly id: string; readonly planHash: string }) {
    this.#plan = plan;
    // `isLast` affects only how the rows of unique data are divided, and `changeLoad` refuses such plans.
    this.#tables = [{ fromMs: 0, slots: [standaloneNode], isLast: true }];
    this.#runInfo = runInfo;
    this.#undealt = blocksToDeal(plan.load);
    this.#measurements = createMeasurements(plan);
    this.#windows = createWindows(plan);
  }

  get tables(): readonly StripeTable[] {
    return this.#tables;
  }

  /** The load, including the changes so far. */
  get load(): Plan['load'] {
    return this.#plan.load;
  }

  get terms(): LoadTerms {
    return termsAt(this.#plan, this.#tables, this.#tables.length - 1);
  }

  /** Adds a stripe table with the new load. Throws PLAN_INVALID if this run does not allow the change. */
  changeLoad(change: LoadChange, fromMs: number): void {
    const plan = this.#plan;
    const terms = changedTerms(this.terms, change, fromMs);
    const text = describeChange(this.terms, terms);
    if (text === null) return;
    const hasUniqueRows = plan.scenarios.some(({ data }) => data?.strategy === 'unique');
    if (plan.load.model === 'concurrent' && plan.load.iterations === undefined && hasUniqueRows)
      throw new TuttiError(
        'PLAN_INVALID',
        'the load cannot change: the rows of unique data are already divided among the users',
      );
    if (this.#tables.length > maxLoadChanges)
      throw new TuttiError('PLAN_INVALID', `the load has already changed ${maxLoadChanges} times, the maximum`);
    this.#tables = [...this.#tables, { fromMs, slots: [standaloneNode], terms }];
    this.#plan = { ...plan, durationMs: terms.durationMs, load: loadWithChanges(plan.load, this.#tables) };
    this.#loadEvents.push({ atMs: fromMs, kind: 'loadChanged', text });
  }

  /** Deals iterations to the generators. Returns the run time at which the last iteration ended, or null until then. */
  deal(dispenser: IterationDispenser): number | null {
    const request = dispenser.nextRequest();
    if (request === null) return null;
    const { head, rest } = splitBlocks(joinBlocks(this.#undealt, request.returned), request.wanted);
    this.#undealt = rest;
    dispenser.receive(head, countOf(rest));
    return request.isIdle && head.length + rest.length === 0 ? request.lastEndMs : null;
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
    const { books, inFlight, measurements, number: second } = interval;
    const iterations = { started: books.fired, dropped: books.dropped, inFlight };
    this.#timeline = withSecond(this.#timeline, { second, region: 'local', measurements, iterations });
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
    return thresholdToStopAt(this.#plan, this.#regions(), (this.#lastInterval + 1) * 1_000);
  }

  #regions(): readonly MeasuredRegion[] {
    const windows = this.#windows;
    return [{ region: 'local', measurements: this.#measurements, ...(windows && { windows }) }];
  }

  #tally({ state, ended, stoppedBy }: RunStatus): RunTally {
    return {
      ...this.#runInfo,
      submission: null,
      state,
      ended: state === 'finished' || state === 'aborted' ? ended : null,
      plan: this.#plan,
      rules: 3,
      startedAtUnixMs: this.startedAtUnixMs,
      tables: this.#tables,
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
    const measuredMs = Math.min(endMs, this.#firedPerSecond.length * 1_000);
    return reportInputOf(this.#tally(status), state === 'finished' && this.#isFinal ? endMs : measuredMs, {
      isStandalone: true,
      neverBegan: state === 'aborted',
      nodesFiring: null,
      planned: this.#planned(state, endMs),
      nodes: [this.#node(state, endMs)],
      missing: [],
      withoutMajority: [],
      stripeChanges: this.#loadEvents.map(({ atMs, text }) => ({ fromMs: atMs, reason: text })),
      firedPerSecond: this.#firedPerSecond,
      endedPerSecond: this.#endedPerSecond,
      events: [...this.#loadEvents, ...(wasStopped ? [stopEvent(this.#plan, endMs, stoppedBy)] : [])],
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
    const draining = { remainingMs: Math.max(0, deadlineMs - elapsedMs), nodes: [] };
    return { ...progress, reason: ended, ...(state === 'draining' && { draining }) };
  }

  #planned(state: RunStatus['state'], endMs: number): number | null {
    const { durationMs, load } = this.#plan;
    // If the generators fail, all remaining iterations of a fixed number count as lost, however long they would have
    // taken.
    if (load.iterations !== undefined && this.hasFailed)
      return load.model === 'rps' ? arrivalsBefore(load, durationMs) : load.iterations;
    if (load.model === 'rps') return arrivalsBefore(load, endMs);
    if (load.iterations === undefined) return null;
    return load.iterations - (state === 'finished' ? countOf(this.#undealt) : 0);
  }

  /**
   * Describes this machine as the only node. If a finished run has no final interval, its generators have died, and the
   * remaining arrivals count as lost.
   */
  #node(state: RunStatus['state'], endMs: number): ReportNode {
    const isLost = state === 'finished' && !this.#isFinal;
    const { fired, dropped, notFired, lost } = this.#counts;
    const planned = this.#planned(state, endMs);
    const arrivals = planned === null ? null : Math.max(0, planned - fired - dropped - notFired - lost);
    const fromMs = Math.min(endMs, (this.#lastInterval + 1) * 1_000);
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
    };
  }
}
