import { overdueLimitUs, type Threshold } from '../../../plan/thresholds.ts';
import type { StepMeasurements } from '../../../measure/measurements.ts';
import { addOverdue, stragglersOf } from '../../../measure/merge.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';

/** Records slow requests for thresholds, which would otherwise see them only in the second in which they end. */
export class ThresholdWatch {
  readonly #limitsUs: readonly number[];
  /** The start of the run, and each `from` and `to`, in ascending order. */
  readonly #edgesMs: readonly number[];
  readonly #windows: readonly { readonly fromMs: number; readonly toMs: number }[];
  readonly #runMs: (atMs: number) => number;

  /** `runMs` converts an instant on the monotonic clock to run time. */
  constructor(thresholds: readonly Threshold[], runMs: (atMs: number) => number) {
    const parts = thresholds.flatMap((each) => [
      each,
      ...(each.regionLimits ?? []).map(([, limit]) => ({ ...each, limit })),
    ]);
    this.#limitsUs = [...new Set(parts.flatMap((each) => overdueLimitUs(each) ?? []))];
    this.#windows = thresholds.flatMap(({ fromMs = 0, toMs }) => (toMs === undefined ? [] : [{ fromMs, toMs }]));
    this.#edgesMs = [0, ...this.#windows.flatMap(({ fromMs, toMs }) => [fromMs, toMs])].sort((a, b) => a - b);
    this.#runMs = runMs;
  }

  /** Returns the extra measurements for a request that outlasted a threshold's time window, or null if it did not. */
  stragglers({ measured, plannedMs }: StepContext, nowMs: number): StepMeasurements | null {
    if (this.#windows.length === 0) return null;
    const [startMs, endMs] = [Math.round(this.#runMs(plannedMs)), Math.round(this.#runMs(nowMs))];
    if (!this.#windows.some(({ fromMs, toMs }) => fromMs <= startMs && startMs < toMs && toMs <= endMs)) return null;
    return stragglersOf(measured, this.#edgesMs.findLast((edgeMs) => edgeMs <= startMs)! / 1_000);
  }

  /** Counts a request as overdue for each limit between `earlierUs` and `waitedUs`. */
  noteWait(context: StepContext, earlierUs: number, waitedUs: number, nowMs: number): void {
    for (const limitUs of this.#limitsUs) {
      if (limitUs < earlierUs || limitUs >= waitedUs) continue;
      addOverdue(context.measured, limitUs, 1);
      const stragglers = this.stragglers(context, nowMs);
      if (stragglers !== null) addOverdue(stragglers, limitUs, 1);
    }
  }
}
