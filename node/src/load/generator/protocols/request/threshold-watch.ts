import { overdueLimitUs, type Threshold } from '../../../plan/thresholds.ts';
import type { StepMeasurements } from '../../../measure/measurements.ts';
import { addOverdue, stragglersOf } from '../../../measure/merge.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';

/** Records what thresholds must know of slow requests, and cannot tell from the second in which those end. */
export class ThresholdWatch {
  readonly #limitsUs: readonly number[];
  /** The start of the run, and each `from` and `to`, in ascending order. */
  readonly #edgesMs: readonly number[];
  readonly #windows: readonly { readonly fromMs: number; readonly toMs: number }[];
  readonly #runMs: (atMs: number) => number;

  /** `runMs` converts an instant on the monotonic clock to run time. */
  constructor(thresholds: readonly Threshold[], runMs: (atMs: number) => number) {
    this.#limitsUs = [...new Set(thresholds.flatMap((each) => overdueLimitUs(each) ?? []))];
    this.#windows = thresholds.flatMap(({ fromMs = 0, toMs }) => (toMs === undefined ? [] : [{ fromMs, toMs }]));
    this.#edgesMs = [0, ...this.#windows.flatMap(({ fromMs, toMs }) => [fromMs, toMs])].sort((a, b) => a - b);
    this.#runMs = runMs;
  }

  /** Returns where to count a request once more if a time window in which it began is over, and otherwise null. */
  stragglers({ measured, plannedMs }: StepContext, nowMs: number): StepMeasurements | null {
    if (this.#windows.length === 0) return null;
    const [startMs, endMs] = [Math.round(this.#runMs(plannedMs)), Math.round(this.#runMs(nowMs))];
    if (!this.#windows.some(({ fromMs, toMs }) => fromMs <= startMs && startMs < toMs && toMs <= endMs)) return null;
    return stragglersOf(measured, this.#edgesMs.findLast((edgeMs) => edgeMs <= startMs)! / 1_000);
  }

  /** Counts a request for each limit that its wait has passed since it was `earlierUs`. */
  noteWait(context: StepContext, earlierUs: number, waitedUs: number, nowMs: number): void {
    for (const limitUs of this.#limitsUs) {
      if (limitUs < earlierUs || limitUs >= waitedUs) continue;
      addOverdue(context.measured, limitUs, 1);
      const stragglers = this.stragglers(context, nowMs);
      if (stragglers !== null) addOverdue(stragglers, limitUs, 1);
    }
  }
}
