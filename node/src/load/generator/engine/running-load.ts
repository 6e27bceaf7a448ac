import { sumBy } from '../../../lib/sum.ts';
import type { Schedule } from '../../plan/schedules.ts';
import { recordedEnd, scheduleUnder } from '../../schedule/chains.ts';
import { concurrencyOf, termsAt } from '../../schedule/load-changes.ts';
import { iterationsPerUser, numberPoolsOf } from '../../schedule/pools.ts';
import type { RowSource } from '../../schedule/row-sources.ts';
import { tablesOf } from '../../schedule/schedule-tables.ts';
import { inFlightShare } from '../../schedule/stripes.ts';
import type { ScheduleTable, StripeTable } from '../../schedule/types.ts';
import { ArrivalRateLoad } from './arrival-rate-load.ts';
import type { LoadRecorder } from './interval-recorder.ts';
import { IterationStarter, type LoadModelHost } from './iteration-starter.ts';
import type { EngineContext, LoadModel, Outlook, TimeLimits } from './load-model.ts';
import { IterationStock } from './stock/iteration-stock.ts';
import { NumberStock } from './stock/number-stock.ts';
import { PerUserStock } from './stock/per-user-stock.ts';
import type { RowDemand, RowStock } from './stock/row-stock.ts';
import type { StockReport } from './stock/stock.ts';
import { VirtualUserLoad } from './virtual-user-load.ts';

/** A generator's share of one load: its model, and what the model needs to start iterations. */
export class RunningLoad implements LoadModelHost {
  readonly context: EngineContext;
  /** As in the plan, where the start of a load with `afterScenario` is only an estimate. */
  readonly schedule: Schedule;
  readonly starter: IterationStarter;
  readonly recorder: LoadRecorder;
  /** Null unless the load has a fixed number of iterations. */
  readonly stock: IterationStock | null;
  /** By the number of the pool. */
  readonly numberStocks = new Map<number, NumberStock>();
  /** Set by `setTables`. */
  model!: LoadModel;
  /** The limits of the run, with the end of this load. */
  limits: TimeLimits = { horizonMs: 0, endMs: 0, lastStartMs: 0 };
  /** The run time up to which everything is decided. */
  settledMs = -Infinity;
  /** When this load ends, unless the run ends first. */
  untilMs = Infinity;
  #tables: readonly ScheduleTable[] = [];
  /** The start for which the model was created. */
  #startMs: number | null = null;

  constructor(
    context: EngineContext,
    schedule: Schedule,
    recorder: LoadRecorder,
    reportOf: (pool: number) => (report: StockReport) => void,
  ) {
    this.context = context;
    this.schedule = schedule;
    this.recorder = recorder;
    const weightOf = (scenario: number): number => context.plan.scenarios[scenario]!.weight;
    const byScenario = new Map<number, NumberStock>();
    for (const { scenario, pool } of numberPoolsOf(context.plan, schedule)) {
      const part = weightOf(scenario) / sumBy(schedule.scenarios, weightOf);
      const stock = new NumberStock(schedule, context.share, part, reportOf(pool));
      this.numberStocks.set(pool, stock);
      byScenario.set(scenario, stock);
    }
    this.starter = new IterationStarter(this, byScenario);
    const Kind = iterationsPerUser(schedule) === null ? IterationStock : PerUserStock;
    this.stock =
      schedule.load.iterations === undefined ? null : new Kind(schedule, context.share, reportOf(schedule.index));
  }

  /** Whether users wait for iterations or numbers, so that `review` should ask for them at once. */
  get needsBlocks(): boolean {
    if (this.numberStocks.size === 0) return this.stock?.isEmpty === true;
    return [...this.numberStocks.values()].some((stock) => this.starter.waitingFor(stock) > 0);
  }

  /** Creates the model at the first call. Load that was planned up to `joinedMs` is too late to start. */
  setTables(tables: readonly StripeTable[], joinedMs: number): void {
    const { context, starter, recorder, stock } = this;
    const schedule = scheduleUnder(context.plan, this.schedule, tables);
    // A load gets another start only while it waits, so the model that this replaces has started nothing.
    if (schedule.startMs !== this.#startMs) {
      const host = { context, schedule, starter, recorder };
      this.#startMs = schedule.startMs;
      this.model = schedule.isClosed ? new VirtualUserLoad(host, joinedMs, stock) : new ArrivalRateLoad(host, joinedMs);
      if (stock !== null) stock.schedule = schedule;
    }
    // A node that was cut off may come back with iterations of a load that has ended without it.
    this.untilMs = Math.min(schedule.load.untilMs ?? Infinity, recordedEnd(tables, schedule)?.atMs ?? Infinity);
    this.#tables = tablesOf(context.plan, schedule, tables);
    for (const each of [this.model, stock, starter]) each?.setTables(this.#tables);
  }

  setLimits({ horizonMs, endMs, lastStartMs }: TimeLimits): void {
    this.limits = { horizonMs, endMs: Math.min(endMs, this.untilMs), lastStartMs };
  }

  /** Starts what is due. */
  pump(): void {
    this.settledMs = this.model.pump(this.context.round.runMs, this.limits);
  }

  /** Does what can wait for a few milliseconds: it looks after waiting iterations, idle users and the stock. */
  review(): void {
    const { runMs } = this.context.round;
    const hasEnded = Math.min(runMs, this.settledMs) >= this.limits.endMs;
    this.starter.review(
      hasEnded || (!this.schedule.isClosed && this.settledMs > (this.stock?.lastArrivalMs ?? Infinity)),
    );
    for (const stock of this.numberStocks.values())
      stock.review(this.#tables, runMs, this.limits.endMs, this.starter.waitingFor(stock));
    if (runMs >= this.limits.endMs) this.stock?.close(this.recorder.inFlight);
    else this.stock?.review(runMs, this.settledMs, this.recorder.inFlight);
  }

  /** Returns whether the next iteration of the user is due now. */
  iterationEnded(user: number, succeeded: boolean | null, runMs: number, pauseMs: number, pacingMs: number): boolean {
    const within = this.context.numbers.userWithin(this.schedule.index, user);
    this.recorder.ended(succeeded);
    this.stock?.ended(runMs);
    this.starter.iterationEnded(within, succeeded === false, runMs);
    return this.model.iterationEnded(within, runMs, pauseMs, pacingMs);
  }

  outlook(seconds: number): Outlook {
    const { runMs } = this.context.round;
    const maxInFlight = runMs < this.limits.endMs ? this.recorder.inFlight : 0;
    return this.model.outlook?.(runMs, seconds, this.limits) ?? { rise: 0, maxInFlight };
  }

  /** Returns what this load needs of a pool of rows, now or within the next seconds. */
  demandFor({ isPerUser, hasFurtherRows }: RowSource, stock: RowStock): RowDemand {
    const { round, share } = this.context;
    const waiting = this.starter.waitingFor(stock);
    const isOver = round.runMs >= this.limits.endMs && !(hasFurtherRows && this.recorder.inFlight > 0);
    // The rows of planned virtual users do not come from the pool.
    if (isOver || (isPerUser && this.schedule.isClosed)) return { own: 0, all: 0, waiting };
    const positions = [0, restockAheadMs].map((ms) =>
      this.#tables.findLastIndex(({ fromMs }) => fromMs <= Math.max(0, round.runMs) + ms),
    );
    const all = concurrencyOf(termsAt(this.schedule, this.#tables, positions[1]!));
    const own = Math.max(...positions.map((at) => (at < 0 ? 0 : inFlightShare(all, this.#tables[at]!, share))));
    return { own, all, waiting };
  }
}

/** A generator gets its rows this long before it needs them. */
const restockAheadMs = 3_000;
