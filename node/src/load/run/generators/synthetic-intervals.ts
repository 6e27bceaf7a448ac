import { kindOf } from '../../measure/answer-times.ts';
import { intervalToJson } from '../../measure/encoding/encoding.ts';
import { SparseHistogram } from '../../measure/histogram/sparse-histogram.ts';
import { type EncodedInterval, type LoadCounts, zeroCounts } from '../../measure/measurements.ts';
import { createMeasurements, sumOfLoads } from '../../measure/merge.ts';
import { noUsage } from '../../measure/usage.ts';
import type { Plan } from '../../plan/plan.ts';
import { countsByLoad } from '../../plan/schedules.ts';
import { IntervalMerger } from './interval-merger.ts';
import { StripeAccounting } from './stripe-accounting.ts';

const samples = 200;

/** Returns an interval of a node whose generators have ended. `totals` and `notFired` are by load. */
export function idleInterval(
  plan: Plan,
  number: number,
  totals: readonly LoadCounts[],
  notFired: readonly number[],
): EncodedInterval {
  const loads = totals.map(({ inFlight }, at) => ({
    ...sumOfLoads([]),
    books: { ...zeroCounts(), notFired: notFired[at] ?? 0 },
    inFlight,
  }));
  const { books, inFlight } = sumOfLoads(loads);
  const measurements = createMeasurements(plan);
  return intervalToJson({ number, final: false, books, inFlight, ...(countsByLoad(plan) && { loads }), measurements });
}

/** Returns a function that makes up the intervals of a node, so that their code can be compiled before a run. */
export function sampleIntervals(plan: Plan, slot: string): (number: number) => readonly EncodedInterval[] {
  const merger = new IntervalMerger(plan, new StripeAccounting({ plan, slot, generators: 1 }), 1);
  return (number) => merger.add(0, sampleInterval(plan, number));
}

function sampleInterval(plan: Plan, number: number): EncodedInterval {
  const measurements = createMeasurements(plan);
  for (const { durationUs, steps } of measurements.scenarios) {
    for (let sample = 1; sample <= samples; sample++) {
      const us = sample ** 2;
      durationUs.record(us);
      for (const step of steps) {
        step.answers.record(step, kindOf(200, false), us, us);
        step.latenessUs.record(us);
        (step.phasesUs[0] ??= new SparseHistogram()).record(us);
      }
    }
  }
  return intervalToJson({ number, final: false, books: zeroCounts(), inFlight: 0, measurements, usage: noUsage });
}
