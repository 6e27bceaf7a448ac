import { groupBy } from '../../lib/collections.ts';
import { sumBy } from '../../lib/sum.ts';
import { slowest } from '../measure/histogram/log-histogram.ts';
import { SparseHistogram } from '../measure/histogram/sparse-histogram.ts';
import { responseOf } from '../measure/split-values.ts';
import { addRow, createRow, isSlower, type rowCounts, type SplitRow, type SplitRows } from '../measure/split-rows.ts';

// Finds the values of a split that stand out. Only pairs of requests can accuse a value, because they are of the same
// step, region and time. The rows then give the figures. test/simulation/splits scores the limits in this file.

/** The rows of one step in one region. */
export interface SplitCell {
  readonly step: { readonly scenario: string; readonly name: string };
  readonly region: string;
  readonly rows: SplitRows;
}

/** It has a `step` or a `region` if its figures are only of that. */
export interface Standout extends Partial<Omit<SplitCell, 'rows'>> {
  readonly id: number;
  readonly how: 'slow' | 'failing';
  /** Of all its pairs. */
  readonly score: Score;
  /** The steps that have those pairs. */
  readonly steps: ReadonlySet<string>;
  /** These two are without the hits of a cache. */
  readonly own: SplitRow;
  readonly others: SplitRow;
  /** Whether it also stands out beyond that step or region. */
  readonly isWider: boolean;
}

/** A cell as one value sees it. */
interface Cell extends SplitCell {
  readonly own: SplitRow;
  readonly others: () => SplitRow;
}

/** Of some pairs: in how many the value did worse, and in how many better. */
interface Score {
  readonly pairs: number;
  readonly worse: number;
  readonly better: number;
  /** The worse ones that only repeat a user. */
  readonly again: number;
}

interface Trouble {
  readonly how: Standout['how'];
  readonly counts: Readonly<Record<keyof Score, (typeof rowCounts)[number]>>;
  /** The share of the pairs by which the worse ones must outnumber the better ones. */
  readonly minLead: number;
  /** Pairs are not independent, so this tells the trouble from a streak of bad luck. */
  isLasting(cells: readonly Cell[]): boolean;
  /** Whether the figures show the trouble, and as large as it is within the cells. */
  shows(own: SplitRow, others: SplitRow, cells: readonly Cell[]): boolean;
}

const minFailureRatio = 2;
const failing: Trouble = {
  how: 'failing',
  counts: { pairs: 'pairs', worse: 'failedAlone', better: 'succeededAlone', again: 'failedAgain' },
  minLead: 0.02,
  isLasting: () => true,
  shows: (own, others) => own.failed * others.requests >= minFailureRatio * others.failed * own.requests,
};

/** The median of a quick and a slow step can be that of either, which would make any difference look huge. */
const maxExaggeration = 2;
/**
 * A queue that chance has formed, or a user with heavy data, leaves an instance some quick requests. So those must be
 * slower too, unless the medians are far apart.
 */
const minRatios = { quick: 1.7, orMedian: 15 };
const quickQuantile = 0.03;
const slow: Trouble = {
  how: 'slow',
  counts: { pairs: 'timed', worse: 'slower', better: 'quicker', again: 'slowerAgain' },
  minLead: 0.4,
  isLasting: (cells) =>
    ratioWithin(cells, quickQuantile) >= minRatios.quick || ratioWithin(cells, 0.5) >= minRatios.orMedian,
  shows(own, others, cells) {
    const [ms, usualMs] = [responseOf(own).p50, responseOf(others).p50];
    return isSlower(ms, usualMs) && ms / usualMs <= maxExaggeration * ratioWithin(cells, 0.5);
  },
};

/** Returns how many times as long a value takes at a quantile: the geometric mean over the cells, by their pairs. */
function ratioWithin(cells: readonly Cell[], quantile: number): number {
  // Errors are usually the quickest responses, and say nothing about speed.
  const logOf = ({ timesUs, failed, brokenUs }: SplitRow): number => {
    const errors = Math.max(0, failed - timesUs.unanswered - (brokenUs?.count ?? 0)) / timesUs.count;
    return Math.log(1 + timesUs.toHistogram().quantile(errors + (1 - errors) * quantile));
  };
  const timed = cells.filter(({ own }) => own.timed > 0);
  const logs = sumBy(timed, ({ own, others }) => own.timed * (logOf(own) - logOf(others())));
  return Math.exp(logs / sumBy(timed, ({ own }) => own.timed));
}

/** Among independent pairs, chance would accuse a value of one split in fewer runs than this. */
const maxChance = 0.005;
/** A user with heavy data or a locked account, who sticks to an instance, must not accuse it alone. A part has fewer users. */
const maxAgain = { ofAll: 0.7, ofPart: 0.15 };
const minWorseForFigures = 10;
const maxPerSplit = 3;
/** The share of a value's requests that may be in other steps or regions than those of the others, beyond chance. */
const maxOtherMix = 0.1;
const noRow = createRow('');

/** Returns the first few of these values that stand out. Each piece of the work yields about how many steps it is worth. */
export function* standoutsOf(
  ids: readonly number[],
  given: readonly SplitCell[],
): Generator<number, readonly Standout[]> {
  // The more places there are to look at, the more chance finds.
  const minProof = 2 * Math.log((ids.length * given.length) / maxChance);
  const found: Standout[] = [];
  const all = given.map((cell) => ({
    ...cell,
    rows: new Map([...cell.rows].map(([id, row]) => [id, withoutHits(row)])),
  }));
  for (const trouble of [failing, slow]) {
    const suspects = ids.map((id) => {
      const cells = all.map((cell) => cellOf(id, cell));
      return { id, cells, score: scoreOf(cells, trouble) };
    });
    for (const { id, cells, score } of suspects.sort(byProof)) {
      if (found.length === maxPerSplit || found.some((each) => each.id === id)) continue;
      const place = locate({ trouble, minProof, all: cells }, cells);
      if (place !== null) found.push({ id, how: trouble.how, score, steps: stepsIn(cells), ...place });
      yield cells.length / (place === null ? 50 : 1);
    }
  }
  return found;
}

/** A hit has the header of the instance that has filled the cache, and is among the quickest responses of its cell. */
function withoutHits(row: SplitRow): SplitRow {
  if (row.hits === 0) return row;
  const timesUs = SparseHistogram.of(slowest(row.timesUs.toLogHistogram(), Math.max(0, row.timesUs.count - row.hits)));
  timesUs.unanswered = Math.min(timesUs.count, row.timesUs.unanswered);
  return { ...row, requests: Math.max(row.failed, row.requests - row.hits), timesUs };
}

function cellOf(id: number, { step, region, rows }: SplitCell): Cell {
  let others: SplitRow | undefined;
  const own = rows.get(id) ?? noRow;
  return { step, region, rows, own, others: () => (others ??= sumOf([...rows.values()].filter((row) => row !== own))) };
}

interface Search {
  readonly trouble: Trouble;
  readonly minProof: number;
  readonly all: readonly Cell[];
}

/** Returns the widest part of the cells in which a value stands out and has fair figures, or null. */
function locate(
  search: Search,
  cells: readonly Cell[],
  isInProven = false,
  mayProve = true,
): Omit<Standout, 'id' | 'how' | 'score' | 'steps'> | null {
  const { trouble, minProof, all } = search;
  const leads = ({ pairs, worse, better }: Score, part = 1): boolean =>
    worse - better >= part * trouble.minLead * pairs;
  const proves = (score: Score): boolean =>
    leads(score) &&
    score.again <= maxAgain[cells === all ? 'ofAll' : 'ofPart'] * score.worse &&
    proofOf(score) >= minProof;
  const score = scoreOf(cells, trouble);
  const isProven =
    (isInProven && score.worse >= minWorseForFigures && leads(score)) ||
    (mayProve && proves(score) && trouble.isLasting(cells));
  // No part of so few pairs could prove anything.
  if (!isProven && score.worse < minProof) return null;
  const parts = (['step', 'region'] as const)
    .flatMap((key) => {
      const groups = [...groupBy(cells, (cell) => cell[key]).values()];
      return (groups.length > 1 ? groups : []).map((part) => ({ key, cells: part, score: scoreOf(part, trouble) }));
    })
    .sort(byProof);
  const isAllOfIt = (part: { score: Score }): boolean => !leads(without(score, part.score), 0.5);
  if (isProven && !parts.some(isAllOfIt)) {
    const [own, others] = [sumOf(cells.map((cell) => cell.own)), sumOf(cells.map((cell) => cell.others()))];
    if (hasSameMix(own, others, cells) && trouble.shows(own, others, cells))
      return { own, others, isWider: proves(without(scoreOf(all, trouble), score)) };
  }
  for (const part of parts) {
    // What the whole has shown without proof is not tried again in each part, because one would pass by luck.
    const found = locate(search, part.cells, isProven, cells === all && (!leads(score) || isAllOfIt(part)));
    if (found !== null) return { ...found, [part.key]: part.cells[0]![part.key] };
  }
  return null;
}

const stepsIn = (cells: readonly Cell[]): ReadonlySet<string> =>
  new Set(cells.flatMap(({ own, step }) => (own.pairs > 0 ? JSON.stringify(step) : [])));

const scoreOf = (cells: readonly Cell[], { counts }: Trouble): Score => ({
  pairs: sumBy(cells, ({ own }) => own[counts.pairs]),
  worse: sumBy(cells, ({ own }) => own[counts.worse]),
  better: sumBy(cells, ({ own }) => own[counts.better]),
  again: sumBy(cells, ({ own }) => own[counts.again]),
});

const without = (whole: Score, part: Score): Score => ({
  pairs: whole.pairs - part.pairs,
  worse: whole.worse - part.worse,
  better: whole.better - part.better,
  again: whole.again - part.again,
});

/** The sign test: the square of the standard deviations by which the worse pairs outnumber the better ones. */
const proofOf = ({ worse, better }: Score): number => (worse > better ? (worse - better) ** 2 / (worse + better) : 0);

const byProof = (one: { score: Score }, other: { score: Score }): number => proofOf(other.score) - proofOf(one.score);

function hasSameMix(own: SplitRow, others: SplitRow, cells: readonly Cell[]): boolean {
  const gaps = sumBy(cells, (cell) =>
    Math.abs(cell.own.requests / own.requests - cell.others().requests / others.requests),
  );
  const byChance = Math.sqrt((cells.length - 1) / Math.min(own.requests, others.requests));
  return gaps <= 2 * maxOtherMix + byChance;
}

function sumOf(rows: readonly SplitRow[]): SplitRow {
  const sum = createRow('');
  for (const row of rows) addRow(sum, row);
  return sum;
}
