/**
 * A generator counts as overloaded once it has been behind for `patienceMs` and is still behind by `maxBehindMs`.
 * Shorter delays pass by themselves: a pause, a short stall of the target, or V8 compiling code.
 */
const patienceMs = 2_000;
const maxBehindMs = 500;
/** The overload is over once nothing has been dropped for this long. */
const recoveryMs = 1_000;
/** Work that has waited no longer than this is on time. */
export const onTimeMs = 10;
/** Each time the backlog grows by this much, half as many arrivals are admitted. */
const halvingMs = 100;

/**
 * Keeps a generator at its capacity when the plan asks for more. For a while, arrivals are only delayed. If the
 * generator does not catch up, it drops just enough arrivals to send the rest on time. All times are run times.
 */
export class LoadShedder {
  #behindSinceMs = Infinity;
  #overloadedUntilMs = -Infinity;
  #nowMs = 0;
  #credit = 0;

  /** Call it before each round of decisions. `behindMs` is how long the work that the last round left has waited. */
  observe(runMs: number, behindMs: number): void {
    this.#nowMs = runMs;
    this.#behindSinceMs = behindMs > onTimeMs ? Math.min(this.#behindSinceMs, runMs) : Infinity;
    if (runMs - this.#behindSinceMs >= patienceMs && behindMs >= maxBehindMs) this.dropped();
  }

  /** Returns whether arrivals should stay in the schedule for now, where waiting costs no memory. */
  holdsBack(backlogMs: number): boolean {
    return !this.#isOverloaded && backlogMs > halvingMs;
  }

  /** Returns the time before which arrivals are too late to be fired. */
  tooLateBeforeMs(runMs: number): number {
    return this.#isOverloaded ? runMs - onTimeMs : -Infinity;
  }

  /**
   * Decides on one arrival. The share that is admitted falls gradually with the backlog, because the backlog reacts
   * only one response time later, so a hard limit would make the load swing between all and nothing.
   */
  admits(backlogMs: number): boolean {
    if (backlogMs <= onTimeMs || !this.#isOverloaded) return true;
    this.#credit += 2 ** ((onTimeMs - backlogMs) / halvingMs);
    const isAdmitted = this.#credit >= 1;
    if (isAdmitted) this.#credit--;
    else this.dropped();
    return isAdmitted;
  }

  dropped(): void {
    this.#overloadedUntilMs = this.#nowMs + recoveryMs;
  }

  get #isOverloaded(): boolean {
    return this.#nowMs < this.#overloadedUntilMs;
  }
}
