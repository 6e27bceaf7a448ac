import { countExtra, recordExtra } from '../../../measure/extras.ts';
import type { StepMeasurements } from '../../../measure/measurements.ts';
import { noteFirstEvent } from './first-events.ts';

/** Counts the events of one stream, and records the time to the first and the gaps between them. */
export class EventTimes {
  /** The time to the first timed event. Null until there is one. */
  firstEventMs: number | null = null;
  readonly #measured: StepMeasurements;
  #plannedMs: number;
  #hasEvents = false;
  /** When the latest timed event arrived. */
  #latestMs: number | null = null;

  constructor({ measured, plannedMs }: { readonly measured: StepMeasurements; readonly plannedMs: number }) {
    this.#measured = measured;
    this.#plannedMs = plannedMs;
  }

  /** `isTimed` is false for an event that does not meet `where`. */
  record(nowMs: number, isTimed = true): void {
    countExtra(this.#measured, 'events');
    if (!this.#hasEvents) noteFirstEvent(this.#measured, this.#plannedMs, nowMs);
    this.#hasEvents = true;
    if (!isTimed) return;
    this.firstEventMs ??= nowMs - this.#plannedMs;
    const name = this.#latestMs === null ? 'firstEvent' : 'eventGap';
    recordExtra(this.#measured, name, (nowMs - (this.#latestMs ?? this.#plannedMs)) * 1000);
    this.#latestMs = nowMs;
  }

  /** Begins a new response, because the client has sent a message. Its think time is then part of no gap. */
  restart(plannedMs: number): void {
    this.#plannedMs = plannedMs;
    this.#latestMs = null;
  }

  /** Records how long the stream has waited, if it ends without a timed event. */
  recordMissing(nowMs: number): void {
    if (this.#latestMs === null) recordExtra(this.#measured, 'noFirstEvent', (nowMs - this.#plannedMs) * 1000);
  }
}
