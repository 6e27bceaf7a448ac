import type { Measurements } from '../../measure/measurements.ts';
import { lateAboveMs } from '../../measure/usage.ts';

/** A shorter pause leaves most of a second's responses in that second. */
const minPauseMs = 250;
/** The requests that are sent after a pause take this long to be either answered or overdue. */
const recoveryMs = 1_000;

/**
 * Keeps tutti's own pauses from looking like stalls of the target. A generator pauses if it gets no processor, and its
 * load pauses at the horizon if the node does. The seconds of a pause lack their quick responses, so the few slow
 * requests that are always open would seem to be all that the target does. All times are run times.
 */
export class PauseWatch {
  #observedMs = Infinity;
  /** The latest span in which this process did not run. */
  #gap = { fromMs: 0, toMs: 0 };
  /** The pauses of the process and of the load that may still affect an interval, oldest first. */
  #pauses: { readonly fromMs: number; toMs: number }[] = [];

  /** Call it every few milliseconds. The load is held from `heldFromMs` on, which is normally in the future. */
  observe(runMs: number, heldFromMs: number): void {
    const beforeMs = Math.min(this.#observedMs, runMs);
    this.#observedMs = runMs;
    if (runMs - beforeMs > lateAboveMs) this.#gap = { fromMs: beforeMs, toMs: runMs };
    else if (runMs <= heldFromMs) return;
    const last = this.#pauses.at(-1);
    if (last?.toMs === beforeMs) last.toMs = runMs;
    else this.#pauses.push({ fromMs: beforeMs, toMs: runMs });
  }

  /** Returns the latest time, up to `runMs`, at which the responses that had arrived were read. */
  readUntilMs(runMs: number): number {
    const { fromMs, toMs } = this.#gap;
    return runMs > fromMs && runMs <= toMs ? fromMs : runMs;
  }

  /** Removes the signs of a stall from the interval that ends at `endMs`, if a pause has distorted it. */
  endInterval({ scenarios }: Measurements, endMs: number): void {
    this.#pauses = this.#pauses.filter(({ toMs }) => endMs < toMs + recoveryMs);
    if (!this.#pauses.some(({ fromMs, toMs }) => Math.min(toMs, endMs) - fromMs >= minPauseMs)) return;
    for (const step of scenarios.flatMap(({ steps }) => steps)) {
      step.longWaitsUs = null;
      step.excusedTimeouts = step.errors.get('timeout_error') ?? 0;
    }
  }
}
