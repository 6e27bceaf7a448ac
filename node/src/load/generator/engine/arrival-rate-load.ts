import type { Load, Plan } from '../../plan/plan.ts';
import { planOf, type Schedule } from '../../plan/schedules.ts';
import { arrivalsBefore, arrivalTimeMs, evenly } from '../../schedule/arrivals.ts';
import { inFlightLimit } from '../in-flight.ts';
import { concurrencyByTable, concurrencyOf, loadWithChanges, termsAt } from '../../schedule/load-changes.ts';
import { inFlightShare, OwnArrivals } from '../../schedule/stripes.ts';
import type { GeneratorShare, ScheduleTable } from '../../schedule/types.ts';
import type { LoadRecorder } from './interval-recorder.ts';
import type { IterationStarter, LoadModelHost } from './iteration-starter.ts';
import type { LoadModel, Outlook, TimeLimits } from './load-model.ts';
import { LoadShedder } from './load-shedder.ts';

/**
 * An open load model. It decides each of this generator's arrivals once and in order: fired, dropped (too many in
 * flight, or the generator is overloaded) or not fired. If an arrival comes due before the horizon has passed it, this
 * generator never fires it, because a table that it does not know yet may give the arrival to another node. Only when
 * the horizon has passed the arrival do the tables show which node must account for it.
 */
export class ArrivalRateLoad implements LoadModel {
  isBehind = false;
  readonly usersNotStarted = 0;
  readonly #shedder = new LoadShedder();
  readonly #plan: Plan;
  readonly #schedule: Schedule;
  readonly #share: GeneratorShare;
  readonly #starter: IterationStarter;
  readonly #recorder: LoadRecorder;
  #tables: readonly ScheduleTable[] = [];
  /** The load with the changes from the tables. */
  #load: Load;
  /** A second that is busier by chance is no rise, and needs no further connections. */
  #evenLoad: Load;
  #own: OwnArrivals;
  /** All arrivals below this index are decided or belong to other generators. */
  #index = 0;
  #decidedMs = 0;
  /** Undecided arrivals planned up to this time may no longer be fired. */
  #missedUntilMs: number;
  /** The maximum number of iterations in flight under the current table, and the time until which it applies. */
  #maxInFlight = 0;
  #maxInFlightUntilMs = -Infinity;

  /** Arrivals planned up to `joinedMs` are too late to fire. */
  constructor({ context: { plan, share }, schedule, starter, recorder }: LoadModelHost, joinedMs: number) {
    this.#plan = planOf(plan, schedule);
    this.#schedule = schedule;
    this.#share = share;
    this.#starter = starter;
    this.#recorder = recorder;
    this.#load = schedule.load;
    this.#evenLoad = evenly(this.#load);
    this.#own = this.#ownArrivals();
    this.#missedUntilMs = joinedMs;
  }

  get maxInFlight(): number {
    return this.#maxInFlight;
  }

  setTables(tables: readonly ScheduleTable[]): void {
    // If a hand-over arrives late, skip the inherited arrivals that are past. The node counts them as not fired.
    this.#index = Math.max(this.#index, arrivalsBefore(this.#load, this.#decidedMs));
    this.#tables = tables;
    this.#load = loadWithChanges(this.#schedule.load, tables);
    this.#evenLoad = evenly(this.#load);
    this.#own = this.#ownArrivals();
    this.#maxInFlightUntilMs = -Infinity;
  }

  pump(runMs: number, limits: TimeLimits): number {
    const decidedMs = this.#decide(runMs, limits);
    this.#decidedMs = Math.min(decidedMs, limits.endMs);
    return decidedMs;
  }

  #decide(runMs: number, limits: TimeLimits): number {
    const load = this.#load;
    const mayDecide = Math.min(limits.horizonMs, limits.endMs);
    const lagMs = this.isBehind ? runMs - this.nextDueMs(limits) : 0;
    this.#shedder.observe(runMs, Math.max(0, lagMs) + this.#starter.backlogMs);
    for (let isFirst = true; ; isFirst = false) {
      const index = this.#own.next(this.#index);
      const plannedMs = index === Infinity ? Infinity : arrivalTimeMs(load, index);
      this.isBehind = plannedMs <= runMs && plannedMs < mayDecide;
      if (!this.isBehind) break;
      const { backlogMs } = this.#starter;
      if (this.#shedder.holdsBack(backlogMs) || !(isFirst || this.#starter.hasTime)) return plannedMs;
      if (!this.#recorder.reach(plannedMs)) return plannedMs;
      this.#index = index + 1;
      const tooLateMs =
        runMs > limits.lastStartMs ? mayDecide : Math.min(this.#shedder.tooLateBeforeMs(runMs), mayDecide);
      if (plannedMs <= this.#missedUntilMs) this.#recorder.notFired(1);
      else if (plannedMs < tooLateMs) this.#shedUntil(index, plannedMs, tooLateMs);
      else if (this.#recorder.inFlight >= this.#maxInFlightAt(plannedMs)) this.#recorder.dropped(1);
      else if (!this.#shedder.admits(backlogMs)) this.#recorder.shed(1);
      else this.#starter.fire({ iteration: index, user: index, plannedMs });
    }
    if (runMs >= limits.horizonMs) this.#missedUntilMs = Math.max(this.#missedUntilMs, runMs);
    return Math.min(runMs, limits.horizonMs >= limits.endMs ? Infinity : limits.horizonMs);
  }

  nextDueMs(limits: TimeLimits): number {
    const index = this.#own.next(this.#index);
    const plannedMs = index === Infinity ? Infinity : arrivalTimeMs(this.#load, index);
    return plannedMs < limits.endMs ? plannedMs : Infinity;
  }

  outlook(runMs: number, seconds: number, { endMs }: TimeLimits): Outlook {
    const before = (second: number): number => arrivalsBefore(this.#evenLoad, Math.min(endMs, runMs + second * 1000));
    const startsIn = (second: number): number => this.#own.count(before(second), before(second + 1));
    const peak = Math.max(0, ...Array.from({ length: seconds }, (_, second) => startsIn(second)));
    // A load that begins later has no table yet.
    const maxInFlight = peak === 0 ? 0 : this.#inFlightShareAt(Math.max(runMs, this.#tables[0]!.fromMs));
    return { rise: Math.max(0, peak - startsIn(-1)), maxInFlight };
  }

  iterationEnded(): boolean {
    return false;
  }

  settleRest(endMs: number): void {
    const end = arrivalsBefore(this.#load, endMs);
    for (let index = this.#own.next(this.#index); index < end; index = this.#own.next(this.#index)) {
      this.#recorder.reach(arrivalTimeMs(this.#load, index));
      this.#index = index + 1;
      this.#recorder.notFired(1);
    }
  }

  /** Drops many arrivals in one step, because a plan may have more than a generator can even count one by one. */
  #shedUntil(index: number, plannedMs: number, untilMs: number): void {
    const secondEndsMs = (Math.floor(plannedMs / 1000) + 1) * 1000;
    this.#index = arrivalsBefore(this.#load, Math.min(untilMs, secondEndsMs));
    this.#recorder.shed(this.#own.count(index, this.#index));
    this.#shedder.dropped();
  }

  #maxInFlightAt(plannedMs: number): number {
    if (plannedMs >= this.#maxInFlightUntilMs) {
      this.#maxInFlight = this.#inFlightShareAt(plannedMs);
      this.#maxInFlightUntilMs = this.#tables.find(({ fromMs }) => fromMs > plannedMs)?.fromMs ?? Infinity;
    }
    return this.#maxInFlight;
  }

  #inFlightShareAt(runMs: number): number {
    const position = this.#tables.findLastIndex(({ fromMs }) => fromMs <= runMs);
    const terms = termsAt(this.#schedule, this.#tables, position);
    const limit = inFlightLimit(this.#plan, terms);
    return position < 0 ? 0 : inFlightShare(concurrencyOf(terms), this.#tables[position]!, this.#share, limit);
  }

  #ownArrivals(): OwnArrivals {
    const concurrency = concurrencyByTable(this.#schedule, this.#tables);
    return OwnArrivals.of({ load: this.#load, tables: this.#tables, share: this.#share, concurrency });
  }
}
