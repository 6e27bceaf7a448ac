import { hasLastingUsers } from '../../../plan/flow.ts';
import type { Schedule } from '../../../plan/schedules.ts';
import { isOpenEnded, type ScenarioDealer } from '../../../schedule/choose-scenario.ts';
import { hash } from '../../../schedule/hash.ts';
import { concurrencyOf, termsAt } from '../../../schedule/load-changes.ts';
import { RowCursor, type UserShare } from '../../../schedule/row-cursor.ts';
import type { RowSource } from '../../../schedule/row-sources.ts';
import { countBelow, residuesOf } from '../../../schedule/stripes.ts';
import type { ScheduleTable } from '../../../schedule/types.ts';
import type { EngineContext } from '../load-model.ts';
import { ExclusiveCursor } from './exclusive-cursor.ts';
import { fixedRowsPerIteration, rowNeedsOf, type RowNeeds } from './row-needs.ts';

/** An iteration and its user, by their numbers within their load. */
export interface IterationOfUser {
  readonly iteration: number;
  readonly user: number;
}

/** Returns the position of an iteration's row, which may be beyond the last row. Call it once for each iteration. */
type Positions = (start: IterationOfUser, scenario: number) => number;

/** Says which row is the next one in a load, without a counter that the generators would have to share. */
export class RowOrder {
  readonly #context: EngineContext;
  readonly #schedule: Schedule;
  readonly #dealer: ScenarioDealer;
  readonly #needs: ReadonlyMap<number, RowNeeds>;
  /**
   * False if the numbers of the iterations already use the rows well: no row repeats, or each user has exactly one. It
   * holds for all sources of the load, like `#lapLength`, so that their rows stay aligned.
   */
  readonly #spreads: boolean;
  readonly #lapLength: number;
  readonly #aligned: readonly RowSource[];
  readonly #exclusive: ExclusiveCursor[] = [];
  /** For each source whose rows stay with the users under a rate, their positions. */
  readonly #kept: Map<number, number>[] = [];
  #tables: readonly ScheduleTable[] = [];
  #share: UserShare = { own: { period: 1, own: [0] }, users: 1 };
  #shareUntilMs = -Infinity;

  /** `sources` are those of the load whose rows are taken in order, and come from no pool. */
  constructor(context: EngineContext, schedule: Schedule, dealer: ScenarioDealer, sources: readonly RowSource[]) {
    this.#context = context;
    this.#schedule = schedule;
    this.#dealer = dealer;
    this.#needs = new Map(sources.map((source) => [source.id, rowNeedsOf(context.plan, source, schedule)]));
    this.#aligned = sources.filter(({ hasFurtherRows }) => !hasFurtherRows);
    this.#lapLength = Math.max(...this.#aligned.map(({ rowCount }) => rowCount));
    this.#spreads = this.#aligned.some(
      (source) =>
        this.#needs.get(source.id)!.mayRepeat &&
        this.#takersInEachIteration(source).length > 0 &&
        !(isOpenEnded(schedule) && source.rowCount === schedule.workers),
    );
  }

  setTables(tables: readonly ScheduleTable[]): void {
    this.#tables = tables;
    this.#shareUntilMs = -Infinity;
  }

  iterationEnded(user: number): void {
    for (const cursor of this.#exclusive) cursor.release(user);
  }

  /** Forgets a user that has left. */
  release(user: number): void {
    for (const kept of this.#kept) kept.delete(user);
  }

  /** Call it once for each source. */
  positionsIn(source: RowSource): Positions {
    const { first, onStart } = this.#needs.get(source.id)!;
    const ofUsers = this.#ofUsersUnderRate(source);
    if (ofUsers !== null) return (start, scenario) => first + ofUsers(start, scenario);
    const [ofStarts, ofIterations] = [this.#ofStarts(), this.#ofIterations(source)];
    return (start, scenario) => first + (onStart.includes(scenario) ? ofStarts : ofIterations)(start, scenario);
  }

  /**
   * Like `positionsIn`, for a set with `nextRow`. `taken` counts the rows that the iteration has had. If all iterations
   * take the same number, each has a block of consecutive rows.
   */
  positionsWithNextRow(source: RowSource): (start: IterationOfUser, taken: number) => number {
    const { first } = this.#needs.get(source.id)!;
    const each = fixedRowsPerIteration(this.#context.plan, source, this.#schedule);
    if (each === null || isOpenEnded(this.#schedule)) {
      const next = this.#cursor(source.rowCount);
      return () => first + next();
    }
    const rankOf = this.#dealer.turnsAmong(source.scenarios);
    return ({ iteration, user }, taken) => first + (rankOf(iteration, user) % source.rowCount) * each + taken;
  }

  #takersInEachIteration({ id, scenarios }: RowSource): readonly number[] {
    const { onStart } = this.#needs.get(id)!;
    return this.#schedule.scenarios.filter((at) => scenarios.includes(at) && !onStart.includes(at));
  }

  #ofIterations(source: RowSource): Positions {
    if (this.#spreads && isOpenEnded(this.#schedule)) return this.#ofFreeRows(source);
    const takers = this.#takersInEachIteration(source);
    const rankOf = this.#spreads ? this.#dealer.turnsAmong(takers) : this.#dealer.ranksAmong(takers);
    // Before version 5 of the rules, a user under a rate has the row of its first iteration, whose number it bears.
    return ({ iteration, user }) => rankOf(source.isPerUser ? user : iteration, user);
  }

  /** Gives no two users the same row at a time, if there are enough rows. */
  #ofFreeRows(source: RowSource): Positions {
    const length = this.#exclusiveLength(source);
    const nextShared = this.#cursor();
    let cursor: ExclusiveCursor | undefined;
    return ({ user }) => {
      if (cursor === undefined) {
        cursor = new ExclusiveCursor(length, this.#firstRow(this.#lapLength));
        this.#exclusive.push(cursor);
      }
      return cursor.take(user, this.#currentShare()) ?? nextShared();
    };
  }

  /**
   * Sets such as 2 shops, 8 accounts and 40 orders stay aligned only if they skip together. So they all follow the
   * shortest that has a row for each user: users with different accounts also have different orders.
   */
  #exclusiveLength(source: RowSource): number {
    const readersOf = (each: RowSource): string => this.#takersInEachIteration(each).join();
    const lengths = this.#aligned
      .filter((each) => each.rowCount >= this.#schedule.workers! && readersOf(each) === readersOf(source))
      .map(({ rowCount }) => rowCount)
      .sort((one, other) => one - other);
    const multiple = lengths.find((length) => length % source.rowCount === 0);
    return multiple === undefined ? source.rowCount : lengths.find((length) => multiple % length === 0)!;
  }

  /** Moves on only when a user starts. The other iterations get a row too, but do not read it. */
  #ofStarts(): Positions {
    const { numbers, runner } = this.#context;
    const { index, isClosed, workers } = this.#schedule;
    const next = this.#cursor();
    const startsOfUser = new Map<number, number>();
    let position = 0;
    return ({ user }, scenario) => {
      if (runner.isNewUser?.(scenario, numbers.user(index, user)) === false) return position;
      if (!isClosed) return (position = next());
      const starts = startsOfUser.get(user) ?? 0;
      startsOfUser.set(user, starts + 1);
      return (position = starts * workers! + user);
    };
  }

  /** Returns null unless the users of a rate keep their rows: with `per: user`, or with a `dataFile` and a cached step. */
  #ofUsersUnderRate({ id, isPerUser, strategy }: RowSource): Positions | null {
    const { plan } = this.#context;
    const ownerOfFile = plan.scenarios[id];
    const isKept = ownerOfFile?.steps.some(({ cacheMs }) => cacheMs !== undefined) ?? isPerUser;
    if (!isKept || strategy === 'unique') return null;
    // Only the runner knows such users, so it keeps their rows itself.
    if (ownerOfFile !== undefined && !hasLastingUsers(plan, ownerOfFile)) return this.#ofStarts();
    const next = this.#cursor();
    const kept = new Map<number, number>();
    this.#kept.push(kept);
    return ({ user }) => {
      if (!kept.has(user)) kept.set(user, next());
      return kept.get(user)!;
    };
  }

  #cursor(lapLength = this.#lapLength): () => number {
    let cursor: RowCursor | undefined;
    return () => (cursor ??= new RowCursor(lapLength, this.#firstRow(lapLength))).next(this.#currentShare());
  }

  /** A node that joins does not know how far the others have come, only that they have used the first rows. */
  #firstRow(lapLength: number): number {
    const { seed, share } = this.#context;
    const joined = this.#tables.findIndex(({ slots }) => slots.includes(share.node));
    return joined <= 0 ? 0 : hash(seed, joined) % lapLength;
  }

  #currentShare(): UserShare {
    const { round, share } = this.#context;
    if (round.runMs < this.#shareUntilMs) return this.#share;
    const position = Math.max(
      0,
      this.#tables.findLastIndex(({ fromMs }) => fromMs <= round.runMs),
    );
    this.#shareUntilMs = this.#tables[position + 1]?.fromMs ?? Infinity;
    const users = concurrencyOf(termsAt(this.#schedule, this.#tables, position));
    const own = residuesOf(this.#tables[position]!, share, users);
    // An iteration that has waited may start after the generator has given up all its users.
    if (countBelow(own, users) > 0) this.#share = { own, users };
    return this.#share;
  }
}
