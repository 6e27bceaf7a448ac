import { sumBy } from '../../../lib/sum.ts';
import type { Plan, Scenario } from '../../plan/plan.ts';
import { schedulesOf } from '../../plan/schedules.ts';
import { drawScenario, isOpenEnded } from '../choose-scenario.ts';
import { hash } from '../hash.ts';
import { concurrencyOf, termsAt } from '../load-changes.ts';
import { keepsRows } from '../row-sources.ts';
import type { StripeTable } from '../types.ts';

// How runs choose rows before version 4 of the rules. A node must do exactly this while an older one takes part.

/** An iteration and its user, by their numbers within their load. */
export interface IterationOfUser {
  readonly iteration: number;
  readonly user: number;
}

/** Chooses the data row for each iteration of a scenario. All nodes make the same choice without communicating. */
export interface RowChooser {
  setTables(tables: readonly StripeTable[]): void;
  /**
   * Returns the row for an iteration that starts at run time `runMs`, or null if no row is left for it. Call it once
   * for each iteration of this generator.
   */
  choose(start: IterationOfUser, runMs: number): number | null;
}

/** Returns a chooser for each scenario, or null for scenarios without data. */
export function rowChoosers(plan: Plan, seed: number): readonly (RowChooser | null)[] {
  const ranks = new ScenarioRanks(plan, seed, false);
  const unique = new Map<number, RowChooser>();
  return plan.scenarios.map((scenario, index) => {
    const { data } = scenario;
    if (data === undefined) return null;
    if (data.strategy === 'unique') {
      // Scenarios with the same file share its rows.
      const chooser = unique.get(data.table) ?? uniqueRows(plan, seed, data.table);
      unique.set(data.table, chooser);
      return chooser;
    }
    const { rowCount } = plan.tables![data.table]!;
    const keepsRow = keepsRows(plan, scenario);
    if (data.strategy === 'random')
      return numbered(({ iteration, user }) => hash(seed ^ (index + 1), keepsRow ? user : iteration) % rowCount);
    return numbered(({ iteration, user }) => {
      if (keepsRow) return user % rowCount;
      return (isOpenEnded(schedulesOf(plan)[0]!) ? iteration : ranks.of([index], iteration, Infinity)) % rowCount;
    });
  });
}

/**
 * Returns whether users take turns with unique rows. All nodes must then know a stripe table before it takes effect, or
 * two iterations would get the same row.
 */
export function sharesOutRows(plan: Plan): boolean {
  const isUnique = (scenario: Scenario): boolean => scenario.data?.strategy === 'unique' && !keepsRows(plan, scenario);
  return isOpenEnded(schedulesOf(plan)[0]!) && plan.scenarios.some(isUnique);
}

function uniqueRows(plan: Plan, seed: number, table: number): RowChooser {
  const { rowCount } = plan.tables![table]!;
  const sharing = [...plan.scenarios.keys()].filter((index) => {
    const { data } = plan.scenarios[index]!;
    return data?.strategy === 'unique' && data.table === table;
  });
  const orNone = (row: number): number | null => (row < rowCount ? row : null);
  if (sharing.some((index) => keepsRows(plan, plan.scenarios[index]!))) return numbered(({ user }) => orNone(user));
  if (isOpenEnded(schedulesOf(plan)[0]!)) return new StripedRows(plan, rowCount);
  const ranks = new ScenarioRanks(plan, seed, true);
  return numbered(({ iteration }) => orNone(ranks.of(sharing, iteration, rowCount)));
}

/** Finds the row from the number of the iteration or the user, which is the same on every node. */
const numbered = (choose: RowChooser['choose']): RowChooser => ({ choose, setTables: () => undefined });

/**
 * Counting an arrival takes some 40 ns, and a node may join after billions of them. So counting restarts after this
 * many arrivals, from an estimate based on the weights.
 */
const maxCounted = 2 ** 20;

/** Counts the arrivals of each scenario, so that a scenario that gets one arrival in ten still uses every row. */
class ScenarioRanks {
  readonly #plan: Plan;
  readonly #seed: number;
  readonly #isExact: boolean;
  #counts: number[];
  #counted = 0;

  /** `isExact` means that no rank may occur twice, however long the count takes. */
  constructor(plan: Plan, seed: number, isExact: boolean) {
    this.#plan = plan;
    this.#seed = seed;
    this.#isExact = isExact;
    this.#counts = plan.scenarios.map(() => 0);
  }

  /**
   * Returns how many arrivals before this one run one of these scenarios, but may stop counting at `enough`. Counting
   * continues from the arrival of the previous call, and goes backwards for an iteration that was dealt again.
   */
  of(scenarios: readonly number[], arrival: number, enough: number): number {
    if (this.#counts.length === scenarios.length) return arrival;
    const from = arrival - (arrival % maxCounted);
    if (!this.#isExact && (this.#counted < from || this.#counted > from + maxCounted)) this.#beginAt(from);
    while (this.#counted > arrival) this.#counts[drawScenario(this.#plan, this.#seed, --this.#counted)]!--;
    let rank = 0;
    for (const scenario of scenarios) rank += this.#counts[scenario]!;
    for (; this.#counted < arrival && rank < enough; this.#counted++) {
      const scenario = drawScenario(this.#plan, this.#seed, this.#counted);
      this.#counts[scenario]!++;
      if (scenarios.includes(scenario)) rank++;
    }
    return rank;
  }

  #beginAt(arrival: number): void {
    const { scenarios } = this.#plan;
    const weights = sumBy(scenarios, ({ weight }) => weight);
    this.#counts = scenarios.map(({ weight }) => Math.floor((arrival * weight) / weights));
    this.#counted = arrival;
  }
}

/** The rows that are left when a stripe table takes effect, and how they are divided under it. */
interface Period {
  readonly fromMs: number;
  readonly firstRow: number;
  readonly users: number;
  readonly endMs: number;
}

/** The part of the remaining rows that is available at once. */
const availableAtOnce = 1 / 4;

/**
 * Gives each row to at most one iteration when the number of iterations is not known in advance. Under each stripe
 * table, the users take turns: with 3 users, user 0 gets rows 0, 3, 6 and so on. A user that moves to another node
 * needs unused rows, but nodes do not tell each other how many rows they used. So a quarter of the rows is available at
 * once, the rest becomes available over time, and the next table begins with the first row that was not available yet.
 */
class StripedRows implements RowChooser {
  readonly #plan: Plan;
  readonly #rowCount: number;
  #tables: readonly StripeTable[] = [];
  #period: Period | null = null;
  #periodIndex = -1;
  /** How many rows each user has taken in this period. */
  readonly #taken = new Map<number, number>();

  constructor(plan: Plan, rowCount: number) {
    this.#plan = plan;
    this.#rowCount = rowCount;
  }

  setTables(tables: readonly StripeTable[]): void {
    this.#tables = tables;
  }

  choose({ user }: IterationOfUser, runMs: number): number | null {
    while ((this.#tables[this.#periodIndex + 1]?.fromMs ?? Infinity) <= runMs) this.#beginPeriod();
    const period = this.#period;
    if (period === null) return null;
    const taken = this.#taken.get(user) ?? 0;
    const row = period.firstRow + taken * period.users + user;
    if (row >= this.#available(period, runMs)) return null;
    this.#taken.set(user, taken + 1);
    return row;
  }

  #beginPeriod(): void {
    const table = this.#tables[++this.#periodIndex]!;
    const terms = termsAt(this.#plan, this.#tables, this.#periodIndex);
    const before = this.#period;
    const isSameTime = before?.fromMs === table.fromMs;
    this.#period = {
      fromMs: table.fromMs,
      firstRow: before === null ? 0 : isSameTime ? before.firstRow : this.#available(before, table.fromMs),
      users: concurrencyOf(terms),
      endMs: terms.durationMs,
    };
    this.#taken.clear();
  }

  /** Returns the first row that is not available yet at a run time. Each user's first row is available at once. */
  #available({ endMs, firstRow, fromMs, users }: Period, runMs: number): number {
    const left = this.#rowCount - firstRow;
    const passed = Math.min(1, (runMs - fromMs) / Math.max(1, endMs - fromMs));
    const share = availableAtOnce + (1 - availableAtOnce) * passed;
    return firstRow + Math.min(left, Math.max(users, Math.floor(left * share)));
  }
}
