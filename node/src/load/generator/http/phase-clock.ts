import { phases, type Phase } from '../../measure/phases.ts';

/** The position of each phase in `phases`. */
export const phase = Object.fromEntries(phases.map((name, at) => [name, at])) as Readonly<Record<Phase, number>>;

const none = -1;

/** Adds up the time that a request spends in each phase, including redirects and resends. */
export class PhaseClock {
  /** The time of each phase. Negative for phases that the request did not go through. */
  readonly ms = new Float64Array(phases.length).fill(none);
  /** Negative while the clock is stopped. */
  current = none;
  #sinceMs = 0;

  reset(): void {
    for (let at = 0; at < this.ms.length; at++) this.ms[at] = none;
    this.current = none;
  }

  enter(next: number, nowMs: number): void {
    const { current, ms } = this;
    if (current !== none) ms[current] = Math.max(0, ms[current]!) + Math.max(0, nowMs - this.#sinceMs);
    this.current = next;
    this.#sinceMs = nowMs;
  }

  /** Returns the time of a phase, and resets the phase as if the request had not gone through it. */
  take(which: number): number {
    const ms = this.ms[which]!;
    this.ms[which] = none;
    return ms;
  }

  /** The time that the request has spent on an open connection. */
  get connectedMs(): number {
    const { ms } = this;
    return Math.max(0, ms[phase.send]!) + Math.max(0, ms[phase.firstByte]!) + Math.max(0, ms[phase.download]!);
  }

  stop(nowMs: number): void {
    this.enter(none, nowMs);
  }
}
