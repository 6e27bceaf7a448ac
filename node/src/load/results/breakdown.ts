import { isFailedKind } from './answer-times.ts';
import { Histogram, together } from './histogram.ts';
import type { StepMeasurements } from './measurements.ts';
import { percentiles } from './percentiles.ts';
import { phases } from './phases.ts';
import type { RunProgress } from './progress.ts';
import type { Breakdown, PhaseReport } from './report.ts';
import { percentilesOf } from './timeline/log-histogram.ts';

/** Returns the response times, with the waits of the requests that got no answer. Do not change the result. */
export function responseTimesOf({ responseUs, unanswered }: StepMeasurements): Histogram {
  return unanswered === null ? responseUs : together(responseUs, unanswered.responseUs);
}

/** Returns the response times that the progress of a run shows. */
export function responseProgress(
  steps: readonly StepMeasurements[],
): Pick<RunProgress, 'responseMsP50' | 'responseMsP99' | 'responseAtLeast'> {
  const [answeredUs, unansweredUs] = [new Histogram(), new Histogram()];
  for (const { responseUs, unanswered } of steps) {
    answeredUs.add(responseUs);
    if (unanswered !== null) unansweredUs.add(unanswered.responseUs);
  }
  const { count, p50, p99, atLeast } = percentiles(answeredUs, unansweredUs);
  if (count === 0) return { responseMsP50: null, responseMsP99: null };
  return { responseMsP50: p50, responseMsP99: p99, ...(atLeast && { responseAtLeast: atLeast }) };
}

/** Returns nothing for the measurements of a run with the first rules. */
export function breakdownOf(step: StepMeasurements): Breakdown {
  const { notBuilt, answers, unanswered, phasesUs, responseUs } = step;
  const failedUs = answers.of(step, isFailedKind).responseUs;
  const timed = responseUs.count + (unanswered?.responseUs.count ?? 0);
  const byPhase = phasesUs.flatMap((us, phase): [string, PhaseReport][] => {
    if (us === undefined) return [];
    const perRequest = Math.round(us.sum / timed) / 1_000;
    return [[phases[phase]!, { ...percentilesOf(us.toLogHistogram(), us.unanswered), perRequest }]];
  });
  return {
    ...(notBuilt > 0 && { notBuilt }),
    ...((failedUs.count > 0 || unanswered !== null) && {
      outcomes: {
        succeeded: percentiles(answers.of(step, (kind) => !isFailedKind(kind)).responseUs),
        failed: percentiles(failedUs, unanswered?.responseUs),
      },
    }),
    ...(byPhase.length > 0 && { phases: Object.fromEntries(byPhase) }),
  };
}
