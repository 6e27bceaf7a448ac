import { getOrAdd } from '../../lib/collections.ts';
import { sumBy } from '../../lib/sum.ts';
import type { Schedule } from '../plan/schedules.ts';
import { commonTimes, type TimeSpan } from '../result/rates.ts';
import { arrivalsBefore } from '../schedule/arrivals.ts';
import { usersUnder } from '../schedule/load-changes.ts';
import { agentKey, countInSlot, partsOf, rankIn } from '../schedule/stripes.ts';
import type { LoadTerms, ScheduleTable } from '../schedule/types.ts';
import type { ReportedLoad, ReportNode } from './report-input.ts';
import type { TermsFrom } from './stages/planned-stages.ts';

/** Users on a curve are counted this often under each table. A loss of a few seconds is then exact to a tenth of one. */
const curveSamples = 100;

type Owner = ReportNode | readonly ReportNode[];

interface Period extends TimeSpan {
  readonly table: ScheduleTable;
  readonly terms: LoadTerms;
}

/** Says how many of the first `count` arrivals or users belong to an owner. */
type Counter = (count: number) => number;

/** What an owner has under one table, and its amounts so far by their times. */
interface Holding {
  readonly ownOf: Counter;
  readonly amounts: Map<string, number>;
}

/**
 * Says how much of a load was planned for certain times and nodes: a number of arrivals, or for users the sum of their
 * milliseconds. It remembers its results, because the windows of a plan overlap, and a leader must not pause for long.
 */
export class PlannedAmounts {
  readonly #schedule: Schedule;
  readonly #periods: readonly Period[];
  readonly #arrivals = new Map<number, number>();
  readonly #holdings = new Map<Owner | undefined, Map<ScheduleTable, Holding>>();

  /** `history` has an element for each of the load's tables. */
  constructor(load: ReportedLoad, tables: readonly ScheduleTable[], history: readonly TermsFrom[]) {
    const periods = tables.map((table, at) => ({ ...history[at]!, toMs: tables[at + 1]?.fromMs ?? Infinity, table }));
    this.#schedule = load.schedule;
    this.#periods = commonTimes(periods, [load]);
  }

  /** Returns the amount that the tables gave to a node, to several, or to any. The times must be in order and apart. */
  within(times: readonly TimeSpan[], owner?: Owner): number {
    const holdings = getOrAdd(this.#holdings, owner, () => new Map<ScheduleTable, Holding>());
    return sumBy(commonTimes(this.#periods, times), (period) => {
      const { table, fromMs, toMs } = period;
      const { ownOf, amounts } = getOrAdd(holdings, table, () => ({
        ownOf: counterOf(table, owner),
        amounts: new Map<string, number>(),
      }));
      if (this.#schedule.isClosed) return getOrAdd(amounts, `${fromMs} ${toMs}`, () => userMsIn(period, ownOf));
      return ownOf(this.#arrivalsBefore(toMs)) - ownOf(this.#arrivalsBefore(fromMs));
    });
  }

  #arrivalsBefore(ms: number): number {
    return getOrAdd(this.#arrivals, ms, () => arrivalsBefore(this.#schedule.load, ms));
  }
}

function userMsIn({ fromMs, toMs, terms }: Period, ownOf: Counter): number {
  const length = terms.curve === undefined ? 1 : curveSamples;
  const stepMs = (toMs - fromMs) / length;
  let users = 0;
  for (let step = 0; step < length; step++) users += ownOf(usersUnder(terms, fromMs + (step + 0.5) * stepMs));
  return stepMs * users;
}

function counterOf(table: ScheduleTable, owner: Owner | undefined): Counter {
  if (owner === undefined) return (count) => count;
  const keys = new Set([owner].flat().map(agentKey));
  const parts = partsOf(table)
    .map((part) => ({ part, own: [...part.slots.keys()].filter((at) => keys.has(part.slots[at]!)) }))
    .filter(({ own }) => own.length > 0);
  return (count) =>
    sumBy(parts, ({ part, own }) => {
      const rank = rankIn(part, count);
      return sumBy(own, (at) => countInSlot(rank, at, part.slots.length));
    });
}
