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
import type { MeasuredRegion } from '../../../node/src/load/judge/thresholds/windows.ts';
import { SparseHistogram } from '../../../node/src/load/measure/histogram/sparse-histogram.ts';
import type { Interval, StepMeasurements } from '../../../node/src/load/measure/measurements.ts';
import { noUsage } from '../../../node/src/load/measure/usage.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import { schedulesOf } from '../../../node/src/load/plan/schedules.ts';
import { newestRules } from '../../../node/src/load/result/compat/counting-rules.ts';
import type { Case } from './cases.ts';

/** After this time, another node takes over the load of a lost node. */
export const horizonMs = 4_000;

export interface SimulatedNode {
  readonly region: string;
  readonly lostAtMs: number;
  readonly recorder: IntervalRecorder;
  readonly open: Set<{ readonly step: StepMeasurements; readonly plannedMs: number }>;
  counts: NodeCounts;
}

interface Moment {
  readonly nowMs: number;
  /** How late the generators read responses. */
  readonly readDelayMs: number;
}

interface Progress {
  readonly reportedSeconds: number;
  readonly endMs: number;
  readonly ended: 'completed' | 'stopped' | null;
  /** The arrivals of each load so far. */
  readonly planned: readonly number[];
}

/** Counts what simulated nodes measure with tutti's own code, and makes the input of a report from it. */
export class Recording {
  readonly nodes: readonly SimulatedNode[];
  readonly #seed: number;
  readonly #plan: Plan;
  readonly #regions: readonly MeasuredRegion[];
  #series = copySeries(emptySeries);

  constructor(run: Pick<Case, 'seed' | 'regions' | 'lostAtMs'>, plan: Plan, now: () => Moment) {
    this.#seed = run.seed;
    this.#plan = plan;
    this.#regions = [...new Set(run.regions)].sort().map((region) => createRegion(region, this.#plan));
    this.nodes = run.regions.map((region, at) => ({
      region,
      lostAtMs: at === 0 ? (run.lostAtMs ?? Infinity) : Infinity,
      recorder: new IntervalRecorder(
        this.#plan,
        (interval) => this.#count(this.nodes[at]!, interval, now()),
        null,
        () => {},
      ),
      open: new Set(),
      counts: noIntervals,
    }));
  }

  #count(node: SimulatedNode, recorded: Interval, { nowMs, readDelayMs }: Moment): void {
    for (const { step, plannedMs } of node.open)
      if (nowMs - plannedMs > 1_000) (step.longWaitsUs ??= new SparseHistogram()).record((nowMs - plannedMs) * 1_000);
    const loopDelayUs = Math.round(readDelayMs * 1_000);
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

  input({ reportedSeconds, endMs, ended, planned }: Progress): ReportInput {
    const isOver = ended !== null;
    const { timeline, firedPerSecond, endedPerSecond } = this.#series;
    const nodes = this.nodes.map(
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
        id: `run-${this.#seed}`,
        planHash: 'hash',
        submission: null,
        state: isOver ? 'finished' : 'running',
        ended,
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
          planned: isClosed ? null : planned[index]!,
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
