import type { Plan } from '../../../plan/plan.ts';
import type { Schedule } from '../../../plan/schedules.ts';
import { type ScenarioDealer } from '../../../schedule/choose-scenario.ts';
import { hash } from '../../../schedule/hash.ts';
import { reservedRows, type RowSource } from '../../../schedule/row-sources.ts';
import type { ScheduleTable } from '../../../schedule/types.ts';
import type { EngineContext } from '../load-model.ts';
import { type IterationStart, type NextRow, noRowYet } from '../../scenario/runner-interface.ts';
import type { RowStock } from '../stock/row-stock.ts';
import { type IterationOfUser, RowOrder } from './row-order.ts';
import { startsWithRow } from '../../../plan/steps.ts';

/** Returns the row for an iteration that has already had `taken` rows of the set. */
type NthRow = (start: IterationOfUser, taken: number) => number;

/** How the iterations of one load get their rows from one source. */
interface Feed {
  /**
   * Returns the row, null if none is left, or undefined if it must come from `stock`. Without a stock, each call may
   * move on to the next row.
   */
  readonly rowOf: (start: IterationOfUser, scenario: number) => number | null | undefined;
  /** Present for a set with `nextRow` and without a stock. */
  readonly nthRow?: NthRow | undefined;
  readonly stock?: RowStock | undefined;
  /** The rows that users have taken from the stock. Absent if each iteration takes a new row. */
  readonly held?: Map<number, number> | undefined;
}

/** Chooses the rows of test data for the iterations of one load. */
export class RowPicker {
  /** For each scenario of the load that has data: its `dataFile` if any, and then its sets. */
  readonly #feeds = new Map<number, readonly Feed[]>();
  readonly #withNextRow = new Set<number>();
  /** The scenarios whose `dataFile` has no row left. */
  readonly #usedUp = new Set<number>();
  readonly #round: EngineContext['round'];
  readonly #onWaited: (ms: number) => void;
  readonly #plan: Plan;
  readonly #order: RowOrder;

  /** `onWaited` hears how long a `nextRow` has waited for the leader to deal rows. */
  constructor(context: EngineContext, schedule: Schedule, dealer: ScenarioDealer, onWaited: (ms: number) => void) {
    const { plan, rowSources, rowStocks } = context;
    this.#plan = plan;
    this.#round = context.round;
    this.#onWaited = onWaited;
    const ordered = [...rowSources.files, ...rowSources.sets]
      .filter((source) => source !== null)
      .filter(
        ({ schedules, strategy, pool, isPerUser }) =>
          schedules.includes(schedule) && strategy !== 'random' && pool === null && !(isPerUser && schedule.isClosed),
      );
    this.#order = new RowOrder(context, schedule, dealer, ordered);
    const byId = new Map<number, Feed>();
    const feedOf = (source: RowSource): Feed => {
      if (byId.has(source.id)) return byId.get(source.id)!;
      const isPerUser = source.isPerUser && (schedule.isClosed || rowSources.sets.includes(source));
      const held = isPerUser && source.pool !== null ? new Map<number, number>() : undefined;
      const nthRow = nthRowsOf(context, schedule, source, this.#order);
      const numbered = nthRow
        ? (start: IterationOfUser) => nthRow(start, 0)
        : numberedRows(context, schedule, source, this.#order);
      const feed: Feed = {
        nthRow,
        rowOf: (start, scenario) => held?.get(start.user) ?? numbered(start, scenario),
        stock: rowStocks.get(source.pool ?? -1),
        held,
      };
      byId.set(source.id, feed);
      return feed;
    };
    for (const at of schedule.scenarios) {
      const sources = [
        rowSources.files[at] ?? [],
        (plan.scenarios[at]!.sets ?? []).map((set) => rowSources.sets[set]!),
      ].flat();
      const feedFor = (source: RowSource): Feed =>
        source.hasFurtherRows && !startsWithRow(plan, plan.scenarios[at]!, source.id - plan.scenarios.length)
          ? { ...feedOf(source), rowOf: () => noRowYet }
          : feedOf(source);
      if (sources.some(({ hasFurtherRows }) => hasFurtherRows)) this.#withNextRow.add(at);
      if (sources.length > 0) this.#feeds.set(at, sources.map(feedFor));
    }
  }

  setTables(tables: readonly ScheduleTable[]): void {
    this.#order.setTables(tables);
  }

  /** Returns the stock for which an iteration has to wait, or null if `pick` can be called. */
  awaited(scenario: number, start: IterationOfUser, runMs: number): RowStock | null {
    for (const { rowOf, stock } of this.#feeds.get(scenario) ?? noFeeds)
      if (stock?.size === 0 && rowOf(start, scenario) === undefined && stock.mustWait(scenario, runMs)) return stock;
    return null;
  }

  /** Lists the stocks from which `pick` would take a row. */
  stocksOf(scenario: number, start: IterationOfUser): readonly RowStock[] {
    return (this.#feeds.get(scenario) ?? noFeeds).flatMap(({ rowOf, stock }) =>
      stock !== undefined && rowOf(start, scenario) === undefined ? [stock] : [],
    );
  }

  /** Returns whether a new user would get its rows at once, and nobody else is waiting for them. */
  canSpare(scenario: number, start: IterationOfUser): boolean {
    return (
      !this.#usedUp.has(scenario) && this.stocksOf(scenario, start).every(({ size, isWanted }) => size > 0 && !isWanted)
    );
  }

  /** Returns the rows of an iteration, or null if its scenario has no data. */
  pick(scenario: number, start: IterationOfUser): Pick<IterationStart, 'row' | 'rows' | 'nextRow'> | null {
    const feeds = this.#feeds.get(scenario);
    if (feeds === undefined) return null;
    const { data, sets } = this.#plan.scenarios[scenario]!;
    const row = data === undefined ? undefined : takeRow(feeds[0]!, start, scenario);
    if (row === null) this.#usedUp.add(scenario);
    if (sets === undefined) return { row };
    const picked = {
      row,
      rows: (data === undefined ? feeds : feeds.slice(1)).map((feed) => takeRow(feed, start, scenario)),
    };
    if (!this.#withNextRow.has(scenario)) return picked;
    return { ...picked, nextRow: this.#furtherRows(scenario, start, picked.rows) };
  }

  #furtherRows(scenario: number, { iteration, user }: IterationOfUser, firstRows: readonly (number | null)[]): NextRow {
    const feeds = this.#feeds.get(scenario)!.slice(-firstRows.length);
    const taken = firstRows.map((row) => Number(row !== noRowYet));
    return (set, onLate) => {
      const { nthRow, stock } = feeds[set]!;
      if (stock === undefined) return nthRow!({ iteration, user }, taken[set]!++);
      const sinceMs = this.#round.runMs;
      if (!stock.mustWait(scenario, sinceMs)) return stock.take();
      stock.takeLater(scenario, (row) => {
        if (row !== null && !stock.isWanted) this.#onWaited(this.#round.runMs - sinceMs);
        onLate(row);
      });
      return undefined;
    };
  }

  /** Returns whether a user under a rate has got all the rows that it keeps. */
  isComplete(scenario: number, user: number): boolean {
    return (this.#feeds.get(scenario) ?? noFeeds).every(({ held }) => held?.has(user) !== false);
  }

  /** Returns whether the users of a scenario hold rows that are needed elsewhere. */
  holdsWantedRows(scenario: number): boolean {
    return (this.#feeds.get(scenario) ?? noFeeds).some(
      ({ held, stock }) => held !== undefined && stock!.isWantedFrom(scenario),
    );
  }

  /** Frees the rows that a user had only for its iteration. */
  iterationEnded(user: number): void {
    this.#order.iterationEnded(user);
  }

  /** Frees the rows of a user that has left. */
  release(user: number): void {
    this.#order.release(user);
    for (const feeds of this.#feeds.values()) {
      for (const { held, stock } of feeds) {
        const row = held?.get(user);
        if (held?.delete(user) === true) stock!.putBack(row!);
      }
    }
  }
}

const noFeeds: readonly Feed[] = [];

function takeRow({ rowOf, stock, held }: Feed, start: IterationOfUser, scenario: number): number | null {
  const numbered = rowOf(start, scenario);
  if (numbered !== undefined) return numbered;
  const row = stock!.take();
  if (row !== null) held?.set(start.user, row);
  return row;
}

function nthRowsOf(
  { seed, numbers }: Pick<EngineContext, 'seed' | 'numbers'>,
  { index }: Schedule,
  source: RowSource,
  order: RowOrder,
): NthRow | undefined {
  const { id, hasFurtherRows, rowCount, strategy } = source;
  if (!hasFurtherRows || strategy === 'unique') return undefined;
  if (strategy === 'random')
    return ({ iteration }, taken) => hash(hash(seed ^ (id + 1), numbers.iteration(index, iteration)), taken) % rowCount;
  const positionOf = order.positionsWithNextRow(source);
  return (start, taken) => positionOf(start, taken) % rowCount;
}

/** Finds the rows that a generator can choose without communicating. */
function numberedRows(
  { seed, numbers }: Pick<EngineContext, 'seed' | 'numbers'>,
  schedule: Schedule,
  source: RowSource,
  order: RowOrder,
): (start: IterationOfUser, scenario: number) => number | null | undefined {
  const { index, isClosed, workers } = schedule;
  const { id, isPerUser, pool, rowCount, strategy } = source;
  if (strategy === 'random')
    return ({ iteration, user }) =>
      hash(seed ^ (id + 1), numbers.iteration(index, isPerUser ? user : iteration)) % rowCount;
  const within = (row: number): number | null => (strategy !== 'unique' || row < rowCount ? row % rowCount : null);
  if (isPerUser && isClosed) {
    const first = reservedRows(source, index);
    // The rows after those of the planned users belong to other loads.
    return ({ user }) => (pool !== null && user >= workers! ? undefined : within(first + user));
  }
  if (pool !== null) return () => undefined;
  const positionOf = order.positionsIn(source);
  return (start, scenario) => within(positionOf(start, scenario));
}
