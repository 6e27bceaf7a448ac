import { sum, sumBy } from '../../../node/src/lib/sum.ts';
import {
  copySeries,
  countInterval,
  emptySeries,
  extendSeries,
  noIntervals,
  type NodeCounts,
} from '../../../node/src/load/aggregate/counting.ts';
import { addToRegion, createRegion } from '../../../node/src/load/aggregate/regions.ts';
import type { ReportInput } from '../../../node/src/load/aggregate/report-input.ts';
import { reportInputOf } from '../../../node/src/load/aggregate/tally.ts';
import { IntervalRecorder } from '../../../node/src/load/generator/engine/interval-recorder.ts';
import { TimerHeap } from '../../../node/src/load/generator/timer-heap.ts';
import type { MeasuredRegion } from '../../../node/src/load/judge/thresholds/windows.ts';
import { createTimes } from '../../../node/src/load/measure/answer-times.ts';
import { tally } from '../../../node/src/load/measure/during-load.ts';
import { SparseHistogram } from '../../../node/src/load/measure/histogram/sparse-histogram.ts';
import type { Interval, StepMeasurements } from '../../../node/src/load/measure/measurements.ts';
import { recordAnswer } from '../../../node/src/load/measure/statuses.ts';
import { noUsage } from '../../../node/src/load/measure/usage.ts';
import { gracefulStopMsOf } from '../../../node/src/load/plan/graceful-stop.ts';
import { parsePlan } from '../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import { schedulesOf } from '../../../node/src/load/plan/schedules.ts';
import { newestRules } from '../../../node/src/load/result/compat/counting-rules.ts';
import { arrivalsBefore, arrivalTimeMs } from '../../../node/src/load/schedule/arrivals.ts';
import { Random } from '../world/random.ts';
import type { Case } from './cases.ts';

/** After this time, another node takes over the load of a lost node. */
const horizonMs = 4_000;

/** How the generators behave. */
export interface Sending extends Pick<
  Case,
  'seed' | 'users' | 'maxInFlight' | 'thinkMs' | 'regions' | 'lostAtMs' | 'late'
> {
  /** The share of the users that are active at a run time. */
  readonly shareAt: (ms: number) => number;
  /** Whether arrivals are independent of each other. Their total stays exact. */
  readonly isBursty?: boolean;
}

/** Takes a request, and responds at most once. A null status means that the client's timeout has passed. */
export type Serve = (
  request: { readonly scenario: number; readonly position: number; readonly region: string },
  respond: (status: number | null) => void,
) => void;

export class Clock extends TimerHeap<() => void> {
  nowMs = 0;

  after(ms: number, action: () => void): void {
    this.add(this.nowMs + ms, action);
  }

  advanceTo(ms: number): void {
    while ((this.nowMs = Math.min(this.earliestMs, ms)) < ms) this.takeDue(this.nowMs)!();
  }
}

/** Returns the plan with these keys, and throws if it is invalid. */
export function parsed(keys: object): Plan {
  const result = parsePlan(JSON.stringify(keys));
  if (!result.ok) throw new Error(JSON.stringify(result.problems));
  return result.plan;
}

interface SimulatedNode {
  readonly region: string;
  readonly lostAtMs: number;
  readonly recorder: IntervalRecorder;
  readonly open: Set<{ readonly step: StepMeasurements; readonly plannedMs: number }>;
  counts: NodeCounts;
}

/** Runs a plan in virtual time, from the clock's present, and records it with tutti's own code. */
export class Simulation {
  readonly #run: Sending;
  readonly #plan: Plan;
  readonly #serve: Serve;
  readonly #clock: Clock;
  readonly #startMs: number;
  readonly #random: Random;
  readonly #nodes: readonly SimulatedNode[];
  readonly #regions: readonly MeasuredRegion[];
  readonly #planned = [0, 0];
  /** How many iterations each scenario of the shared load has left in this round. */
  #cards: number[] = [];
  #series = copySeries(emptySeries);
  #loadEndMs: number;
  #ended: 'completed' | 'stopped' = 'completed';
  #second = 0;
  #isOver = false;

  constructor(run: Sending, plan: Plan, clock: Clock, serve: Serve) {
    this.#run = run;
    this.#plan = plan;
    this.#clock = clock;
    this.#serve = serve;
    this.#startMs = clock.nowMs;
    this.#loadEndMs = plan.durationMs;
    this.#random = new Random(run.seed, 'users');
    this.#regions = [...new Set(run.regions)].sort().map((region) => createRegion(region, this.#plan));
    this.#nodes = run.regions.map((region, at) => ({
      region,
      lostAtMs: at === 0 ? (run.lostAtMs ?? Infinity) : Infinity,
      recorder: new IntervalRecorder(
        this.#plan,
        (interval) => this.#count(this.#nodes[at]!, interval),
        null,
        () => {},
      ),
      open: new Set(),
      counts: noIntervals,
    }));
    for (const { index, isClosed } of schedulesOf(this.#plan)) if (!isClosed) this.#arrive(index, 0);
    for (let user = 0; user < (run.users ?? 0); user++) this.#visit(user);
  }

  /** Continues until this second, or until the run is over. */
  until(lastSecond: number): ReportInput {
    while (this.#second < lastSecond && !this.#isOver) {
      const nowMs = ++this.#second * 1_000;
      this.#clock.advanceTo(this.#startMs + nowMs);
      const isIdle = this.#nodes.every(({ recorder }) => recorder.inFlight === 0);
      this.#isOver = nowMs >= this.#loadEndMs + (isIdle ? 0 : gracefulStopMsOf(this.#plan, this.#ended));
      for (const node of this.#nodes) {
        if (this.#isOver) this.#giveUp(node);
        node.recorder.closeUntil(Math.min(node.lostAtMs, nowMs));
      }
    }
    return this.#input(this.#second, this.#isOver);
  }

  /** Ends the load a second from now. */
  stop(): void {
    if (this.#nowMs + 1_000 >= this.#loadEndMs) return;
    this.#loadEndMs = this.#nowMs + 1_000;
    this.#ended = 'stopped';
  }

  get #nowMs(): number {
    return this.#clock.nowMs - this.#startMs;
  }

  #at(runMs: number, action: () => void): void {
    this.#clock.add(this.#startMs + runMs, () => this.#isOver || action());
  }

  /** Follows `TimedStep.giveUp`: short waits are left out, and only requests from the time of the load fail. */
  #giveUp({ open }: SimulatedNode): void {
    for (const { step, plannedMs } of open) {
      step.waiting--;
      if (this.#nowMs - plannedMs < 1_000) continue;
      (step.unanswered ??= createTimes()).responseUs.record((this.#nowMs - plannedMs) * 1_000);
      if (plannedMs > this.#loadEndMs) continue;
      step.requests++;
      countFailure(step, 0, null);
    }
    open.clear();
  }

  #ownerOf(number: number): SimulatedNode | null {
    const owners = this.#nodes.filter(({ lostAtMs }) => this.#nowMs < lostAtMs + horizonMs);
    const owner = owners[number % owners.length]!;
    return this.#nowMs < owner.lostAtMs ? owner : null;
  }

  /** `position` counts the arrivals of an even load. Those of a bursty load lie in between. */
  #arrive(load: number, position: number): void {
    const timeOf = (index: number): number => arrivalTimeMs(schedulesOf(this.#plan)[load]!.load, index);
    const [earlierMs, laterMs] = [timeOf(Math.floor(position)), timeOf(Math.ceil(position))];
    if (laterMs === Infinity) return;
    this.#at(earlierMs + (laterMs - earlierMs) * (position % 1), () => {
      if (this.#nowMs >= this.#loadEndMs) return;
      const node = this.#ownerOf(this.#planned[load]!++);
      const inFlight = sumBy(this.#nodes, ({ recorder }) => recorder.loads[0]!.inFlight);
      if (load === 0 && inFlight >= this.#run.maxInFlight) node?.recorder.loads[0]!.dropped(1);
      else if (node) this.#iterate(node, load, () => {});
      // The earliest of the arrivals that are left, if each comes at a random time.
      const [total, left] = [this.#totalOf(load), this.#totalOf(load) - this.#planned[load]!];
      if (!this.#run.isBursty) this.#arrive(load, position + 1);
      else if (left > 0)
        this.#arrive(load, position + (total - 1 - position) * (1 - this.#random.next() ** (1 / left)));
    });
  }

  #visit(user: number): void {
    const { shareAt, users } = this.#run;
    if (this.#nowMs >= this.#loadEndMs) return;
    const node = user <= Math.max(0, users! * shareAt(this.#nowMs) - 0.5) ? this.#ownerOf(user) : null;
    if (node === null) return this.#at(this.#nowMs + 250, () => this.#visit(user));
    node.recorder.loads[0]!.users++;
    this.#iterate(node, 0, () => {
      node.recorder.loads[0]!.users--;
      this.#visit(user);
    });
  }

  #totalOf(load: number): number {
    return arrivalsBefore(schedulesOf(this.#plan)[load]!.load, this.#plan.durationMs);
  }

  /** Keeps the weights exact, as tutti does: in each round of an even load, and over the whole of a bursty one. */
  #pickScenario(load: number): number {
    const { scenarios } = schedulesOf(this.#plan)[load]!;
    if (scenarios.length === 1) return scenarios[0]!;
    const weightOf = (at: number): number => this.#plan.scenarios[at]!.weight;
    if (sum(this.#cards) === 0) {
      const rounds = this.#run.isBursty ? Math.ceil(this.#totalOf(load) / sumBy(scenarios, weightOf)) : 1;
      this.#cards = scenarios.map((at) => weightOf(at) * rounds);
    }
    let left = this.#random.between(0, sum(this.#cards));
    const picked = this.#cards.findIndex((count) => (left -= count) < 0);
    this.#cards[picked]!--;
    return scenarios[picked]!;
  }

  #iterate(node: SimulatedNode, load: number, done: () => void): void {
    const picked = this.#pickScenario(load);
    const [scenario, startMs] = [node.recorder.measurements.scenarios[picked]!, this.#nowMs];
    node.recorder.loads[load]!.fired();
    tally(scenario, 0, 'begun');
    const next = (step: number, isOk: boolean): void => {
      if (isOk && step < scenario.steps.length && this.#nowMs < node.lostAtMs)
        return this.#request(node, picked, step, (hasSucceeded) =>
          this.#at(this.#nowMs + this.#run.thinkMs * this.#random.between(0.5, 1.5), () =>
            next(step + 1, hasSucceeded),
          ),
        );
      scenario[isOk ? 'succeeded' : 'failed']++;
      for (const key of ['ended', isOk ? 'succeeded' : 'failed'] as const) tally(scenario, 0, key);
      scenario.durationUs.record((this.#nowMs - startMs) * 1_000);
      node.recorder.loads[load]!.ended(isOk);
      done();
    };
    next(0, true);
  }

  #delayMs(isReading: boolean): number {
    const { late } = this.#run;
    return late?.isReading === isReading && late.fromMs < this.#nowMs && this.#nowMs <= late.toMs ? late.ms : 0.5;
  }

  #request(node: SimulatedNode, scenario: number, position: number, done: (hasSucceeded: boolean) => void): void {
    const request = { step: node.recorder.measurements.scenarios[scenario]!.steps[position]!, plannedMs: this.#nowMs };
    const { step, plannedMs } = request;
    const segment = plannedMs < this.#loadEndMs ? 0 : null;
    const afterDelay = (isReading: boolean, action: () => void): void =>
      this.#at(this.#nowMs + this.#delayMs(isReading) * this.#random.between(0.5, 1.5), action);
    const record = (sentMs: number, status: number | null): void => {
      const [responseUs, serviceUs] = [(this.#nowMs - plannedMs) * 1_000, (this.#nowMs - sentMs) * 1_000];
      if (status === null) (step.unanswered ??= createTimes()).responseUs.record(responseUs);
      else recordAnswer(step, status, status !== 200, responseUs, serviceUs);
      if (status === 200) tally(step, segment, 'succeeded');
      else countFailure(step, segment, status);
      tally(step, segment, 'ended');
      step.latenessUs.record(responseUs - serviceUs);
      step.requests++;
      step.waiting--;
      node.open.delete(request);
      done(status === 200);
    };
    afterDelay(false, () => {
      const sentMs = this.#nowMs;
      step.waiting++;
      node.open.add(request);
      tally(step, segment, 'begun');
      this.#serve({ scenario, position, region: node.region }, (status) =>
        afterDelay(true, () => record(sentMs, status)),
      );
    });
  }

  #count(node: SimulatedNode, recorded: Interval): void {
    for (const { step, plannedMs } of node.open)
      if (this.#nowMs - plannedMs > 1_000)
        (step.longWaitsUs ??= new SparseHistogram()).record((this.#nowMs - plannedMs) * 1_000);
    const loopDelayUs = Math.round(this.#delayMs(true) * 1_000);
    const usage = { ...noUsage, elapsedMs: 1_000, loopSamples: 1, loopDelayUs, maxLoopDelayUs: loopDelayUs };
    const [{ region }, { measurements, number }, intervals] = [node, recorded, [{ ...recorded, usage }]];
    node.counts = countInterval(node.counts, intervals[0]!);
    this.#series = extendSeries(this.#series, this.#plan, intervals, [{ region, measurements, intervals }]);
    addToRegion(
      this.#regions.find((each) => each.region === region)!,
      this.#plan,
      number,
      measurements,
    );
  }

  #input(reportedSeconds: number, isOver: boolean): ReportInput {
    const endMs = Math.min(reportedSeconds * 1_000, this.#loadEndMs);
    const { timeline, firedPerSecond, endedPerSecond } = this.#series;
    const nodes = this.#nodes.map(
      ({ region, lostAtMs, counts: { loads, ...counts } }, at): ReportInput['nodes'][number] => {
        const lost = lostAtMs < endMs ? { fromMs: lostAtMs, toMs: lostAtMs + horizonMs, arrivals: null } : null;
        const state = lost ? 'lost' : isOver ? 'finished' : 'running';
        const ofLoads = loads && { loads: loads.map((each) => ({ ...each, lost })) };
        return {
          ...counts,
          ...ofLoads,
          node: `n${at}`,
          session: 's',
          region,
          state,
          lost,
          clockErrorMs: 0,
          startedLateMs: 0,
        };
      },
    );
    return reportInputOf(
      {
        id: `run-${this.#run.seed}`,
        planHash: 'hash',
        submission: null,
        state: isOver ? 'finished' : 'running',
        ended: isOver ? this.#ended : null,
        plan: this.#plan,
        rules: newestRules,
        startedAtUnixMs: 0,
        tables: [{ fromMs: 0, slots: nodes.map(({ node }) => node) }],
        hooks: {},
        stoppedBy: undefined,
        // Reports cache their figures by the identity of this list.
        regions: [...this.#regions],
        timeline,
        reportedSeconds,
      },
      endMs,
      {
        neverBegan: false,
        nodesFiring: null,
        loads: schedulesOf(this.#plan).map(({ index, isClosed }) => ({
          planned: isClosed ? null : this.#planned[index]!,
          endMs,
        })),
        nodes,
        missing: [],
        withoutMajority: [],
        stripeChanges: [],
        firedPerSecond,
        endedPerSecond,
        events: [],
      },
    );
  }
}

function countFailure(step: StepMeasurements, segment: number | null, status: number | null): void {
  const error = status === null ? 'timeout_error' : status < 500 ? 'client_error' : 'server_error';
  step.errors.set(error, (step.errors.get(error) ?? 0) + 1);
  step.failed++;
  tally(step, segment, 'failed');
}
