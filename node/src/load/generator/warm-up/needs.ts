import { leastMemoryBytes } from '../../../lib/process/container.ts';
import { peakOf, rateOf, spanOf, weightedMean } from '../../plan/estimates.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import { planOf, schedulesOf, type Schedule } from '../../plan/schedules.ts';
import { largestShareAmong } from '../connection-needs.ts';
import { exercisesOfStep, readerKinds } from './exercises.ts';

/** Up to this rate of one generator, the gaps between arrivals leave time for code that runs for the first time. */
const coldUpToPerSecond = 100;
/** Above it, the warm-up does the work of this much of the load, until V8's quick compilers have seen the code. */
const rehearsedMs = 100;
const minIterations = 10;
const quickIterations = 300;
/**
 * From this rate on, a core has no time to spare for V8's optimizing compiler, which takes a third of it for a second.
 * Each further arrival a second adds an iteration, until that compiler has run too.
 */
const busyFromPerSecond = 5_000;
const maxIterations = 5_000;
/** Users wait for their responses, so they need less. But thousands of them start in one burst, which cold code delays. */
const maxRateOfUsers = 7_000;
const assumedPerUserPerSecond = 10;

/** A costly reader takes about as long as this many plain iterations. */
const iterationsPerCostlyReading = 10;
const maxCostlyReadings = 200;
const maxCheapReadings = 50;
/** The optimizing compiler needs another second. */
const limitsMs = { quick: 1_700, optimizing: 2_700 };

/** How much one generator rehearses before a run. */
export interface WarmUpNeeds {
  /** How long the warm-up may delay the start. */
  readonly withinMs: number;
  readonly iterations: number;
  /** How many documents each kind of reader reads, depending on whether the kind is costly. */
  readonly costlyReadings: number;
  readonly cheapReadings: number;
  /** Whether the reading thread may start before any response has shown that it is needed. */
  readonly hasRoomForThread: boolean;
}

/** Returns what one of the `generators` of a machine needs for a plan. They share `memoryBytes` with their node. */
export function warmUpNeeds(plan: Plan, generators: number, nodes: number, memoryBytes = Infinity): WarmUpNeeds {
  const peak = (amountOf: (schedule: Schedule, share: number) => number): number =>
    peakOf(
      schedulesOf(plan).map((schedule) => ({
        ...spanOf(plan, schedule),
        amount: amountOf(schedule, largestShareAmong(nodes)(schedule) / generators),
      })),
    );
  const perSecond = peak(iterationsPerSecond);
  const costlyPerSecond = peak((schedule, share) => costlyReadingsPerSecond(plan, schedule) * share);
  const quick = quickIterationsFor(Math.max(perSecond, costlyPerSecond * iterationsPerCostlyReading));
  const optimizing = Math.max(0, perSecond - busyFromPerSecond);
  return {
    withinMs: optimizing > 0 ? limitsMs.optimizing : limitsMs.quick,
    // The nodes of a cluster must start together, and cold code delays a first request by 10 ms or more.
    iterations: Math.ceil(Math.min(maxIterations, Math.max(quick + optimizing, nodes > 1 ? minIterations : 0))),
    costlyReadings: Math.min(maxCostlyReadings, 2 * quick),
    cheapReadings: Math.min(maxCheapReadings, quick),
    // The thread takes nearly as much as an idle generator, which must keep its room to grow.
    hasRoomForThread: memoryBytes >= leastMemoryBytes.node + 3 * generators * leastMemoryBytes.generator,
  };
}

const quickIterationsFor = (perSecond: number): number =>
  perSecond <= coldUpToPerSecond ? 0 : Math.min(quickIterations, Math.ceil((perSecond * rehearsedMs) / 1_000));

function iterationsPerSecond(schedule: Schedule, share: number): number {
  const rate = rateOf(schedule);
  if (rate !== null) return rate * share;
  return Math.min(maxRateOfUsers, (schedule.workers ?? 0) * assumedPerUserPerSecond * share);
}

/** A user reads one response at a time, however many steps it has, so it counts once. */
function costlyReadingsPerSecond(plan: Plan, schedule: Schedule): number {
  const perIteration = weightedMean(planOf(plan, schedule), ({ steps }) => steps.filter(hasCostlyReader).length);
  const rate = rateOf(schedule);
  return rate === null ? (schedule.workers ?? 0) * Math.min(1, perIteration) : rate * perIteration;
}

const hasCostlyReader = (step: Step): boolean => exercisesOfStep(step).some(({ kind }) => readerKinds[kind].isCostly);
