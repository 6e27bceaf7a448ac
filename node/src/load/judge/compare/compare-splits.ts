import { groupBy } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import { formatMs, formatShare } from '../../../lib/text/format-number.ts';
import { stepWords } from '../../figures/names.ts';
import { hitsIn, valueWords } from '../../figures/split-rows.ts';
import { isKeyedByScenario } from '../../figures/step-keys.ts';
import { measuredSteps, type NamedStep } from '../../figures/steps.ts';
import type { RunReport, SplitReport, SplitRowReport } from '../../result/schema/report.ts';
import { type Both, both, type WorseValue } from './comparison.ts';

// A row of a split has no batches that would show its drift, so only a large change counts, and never for the outcome.

/** A change must be this many standard errors large, because a comparison may have thousands of rows. */
const minErrors = 4;
const minRequests = 10;
/** Instances drift apart by themselves, so a value that does not stand out in its own run needs the larger factor. */
const slower = { ifStandsOut: 1.5, otherwise: 2, mean: 1.25, ms: 5 };
const failing = { factor: 1.5, share: 0.02 };
const minFallOfHits = 0.1;
/** The others have "stayed" if they changed by no more than this share. */
const sameWithin = 0.1;
const maxNotes = 3;

interface StepRows extends Both<readonly SplitRowReport[]> {
  readonly steps: Both<NamedStep>;
}

/** A value in one step. If the first run did not have it, `before` is the whole step. */
interface Pair extends Both<SplitRowReport> {
  readonly value: string;
}

type Found = WorseValue & { readonly text: string };

/** Finds the values of splits that got worse while the others did not, and the caches that have fewer hits. */
export function compareSplits(runs: Both<RunReport>): { values: readonly WorseValue[]; notes: readonly string[] } {
  const splits = (runs.before.splits && runs.after.splits) ?? [];
  const isCache = ({ kind }: SplitReport): boolean => kind === 'cache';
  const found = splits.flatMap((split) => (isCache(split) ? [] : worseValues(split, runs)));
  return {
    values: found.map(({ text: _text, ...value }) => value),
    notes: [
      ...found.slice(0, maxNotes).map(({ text }) => text),
      ...(found.length > maxNotes ? [`${found.length} values got worse in all; --json lists them`] : []),
      ...splits.filter(isCache).flatMap((split) => fewerHits(split, runs)),
    ],
  };
}

const sameSplit = ({ splits }: RunReport, { name, header }: SplitReport): SplitReport | undefined =>
  splits?.find((each) => each.name === name && each.header === header);

/** Returns the rows of the steps that both runs have. Steps that share a name cannot be told apart, and are left out. */
function rowsByStep(split: SplitReport, runs: Both<RunReport>): readonly StepRows[] {
  const isByScenario = isKeyedByScenario(runs.before, runs.after);
  const keyOf = (scenario: string, name: string): string => JSON.stringify([isByScenario && scenario, name]);
  const byKey = both((side) => groupBy(measuredSteps(runs[side]), ({ scenario, name }) => keyOf(scenario, name)));
  return [...byKey.after.keys()].flatMap((key) => {
    if (byKey.before.get(key)?.length !== 1 || byKey.after.get(key)!.length !== 1) return [];
    const steps = both((side) => byKey[side].get(key)![0]!);
    const rowsOf = (side: keyof Both<unknown>): readonly SplitRowReport[] =>
      sameSplit(runs[side], split)?.steps.find(
        ({ scenario, step }) => scenario === steps[side].scenario && step === steps[side].name,
      )?.rows ?? [];
    return { steps, ...both(rowsOf) };
  });
}

/** The number of a masked value says nothing about which value it is in another run. */
const isMasked = (value: string): boolean => /\*\*\*| #\d+$/.test(value);

function worseValues(split: SplitReport, runs: Both<RunReport>): readonly Found[] {
  const earlier = sameSplit(runs.before, split)?.rows ?? [];
  const isIn = (rows: readonly SplitRowReport[], value = '***'): boolean =>
    !isMasked(value) && rows.some((row) => row.value === value);
  const steps = rowsByStep(split, runs).map(({ steps: whole, before, after }) => ({
    step: whole.after,
    pairs: after.flatMap((row): readonly Pair[] => {
      const { value } = row;
      const old = isIn(earlier, value) ? before.find((each) => each.value === value) : whole.before;
      return value === undefined || !old?.requests || !row.requests ? [] : [{ value, before: old, after: row }];
    }),
  }));
  /** A new value must stand out, and not in the place of one that has only lost its name. */
  const suspects = (how: SplitRowReport['standsOut']): readonly SplitRowReport[] => {
    const isOldTrouble = earlier.some((row) => row.standsOut === how && !isIn(split.rows, row.value));
    return split.rows.filter(({ value, standsOut }) => isIn(earlier, value) || (standsOut === how && !isOldTrouble));
  };
  const found = (value: string, figure: Found['figure'], { own, others }: Shift, where = ''): Found => {
    const format = figure === 'p50' ? formatMs : (share: number): string => formatShare(share, 1);
    const [from, to, othersFrom, othersTo] = [own.before, own.after, others.before, others.after].map(format);
    const unit = figure === 'p50' ? '(p50)' : 'failed requests';
    const isSame = Math.abs(others.after - others.before) <= sameWithin * others.before;
    const change = isIn(earlier, value)
      ? `went from ${from} to ${to} ${unit}${where}, where the others ${isSame ? 'stayed at' : `went from ${othersFrom} to`} ${othersTo}`
      : `had ${to} ${unit}${where}, where the others had ${othersTo} and the first run ${from}`;
    return { split: split.name, value, figure, ...own, others, text: `${valueWords(split, value)} ${change}` };
  };

  const all = steps.map(({ pairs }) => pairs);
  const failures = accused(suspects('failing'), all, failedShare, (row) => failsMore(row.value!, all));
  const slowSuspects = suspects('slow');
  const slowdowns = steps.flatMap(({ step, pairs }) => {
    // Errors may be quick or slow, so the times of a row with many say nothing about the target's speed.
    const timed = [pairs.filter(({ before, after }) => [before, after].every(hasFairTimes))];
    const shifts = accused(slowSuspects, timed, logOf('p50'), (row) => isSlower(row, timed));
    return shifts.map(([value, { own, others }]) => {
      const inMs = { own: both((side) => Math.exp(own[side])), others: both((side) => Math.exp(others[side])) };
      return { value, step, inMs, lostMs: (inMs.own.after - inMs.own.before) * step.requests };
    });
  });
  const worstFirst = groupBy(
    slowdowns.sort((one, other) => other.lostMs - one.lostMs),
    ({ value }) => value,
  );
  return [
    ...failures.map(([value, shift]) => found(value, 'failed', shift)),
    ...[...worstFirst].map(([value, [worst, ...more]]) => {
      const { step, inMs } = worst!;
      const where = measuredSteps(runs.after).length > 1 ? ` in ${stepWords(step, runs.after)}` : '';
      const { text, ...rest } = found(value, 'p50', inMs, where);
      const wider = more.length > 0 ? '; it got slower in other steps too' : '';
      return { ...rest, step: step.title, text: text + wider };
    }),
  ];
}

/** A figure of a row, and the variance that the figure has for a single request. */
interface Level {
  readonly of: (row: SplitRowReport) => number;
  readonly variance: (pair: Pair) => number;
}

const shareOf = ({ failed, requests }: SplitRowReport): number => Math.min(1, failed / requests);
const failedShare: Level = {
  of: shareOf,
  variance: ({ before, after }) => varianceOfShare((shareOf(before) + shareOf(after)) / 2),
};
const varianceOfShare = (share: number): number => share * (1 - share);

/** The logarithms from the minimum to p95 span about three standard deviations. */
const spreadOf = ({ response: { min, p95 } }: SplitRowReport): number => Math.log(p95 / Math.max(0.01, min)) / 3;
const logOf = (name: 'p50' | 'mean'): Level => ({
  of: ({ response }) => Math.log(Math.max(0.01, response[name])),
  variance: ({ before, after }) => Math.max(spreadOf(before), spreadOf(after)) ** 2,
});

const hasFairTimes = (row: SplitRowReport): boolean => row.response.count >= minRequests && shareOf(row) <= 0.1;

type Shift = Readonly<Record<'own' | 'others', Both<number>>>;

/**
 * Returns a figure of a value and of the others in both runs. All four weigh the steps by the value's requests in the
 * second run, so that another mix changes none of them. Null if no step has the value and others.
 */
function shiftOf(
  value: string,
  steps: readonly (readonly Pair[])[],
  { of, variance }: Level,
): (Shift & { readonly excess: number; readonly error: number }) | null {
  const requestsOf = (pairs: readonly Pair[]): number => sumBy(pairs, ({ after }) => after.requests);
  const cells = steps
    .map((pairs) => ({
      own: pairs.filter((pair) => pair.value === value),
      others: pairs.filter((pair) => pair.value !== value),
    }))
    .filter(({ own, others }) => own.length > 0 && others.length > 0);
  if (cells.length === 0) return null;
  const total = requestsOf(cells.flatMap(({ own }) => own));
  const sumOver = (who: keyof Shift, term: (pair: Pair, weight: number) => number): number =>
    sumBy(cells, (cell) => {
      const scale = requestsOf(cell.own) / total / requestsOf(cell[who]);
      return sumBy(cell[who], (pair) => term(pair, scale * pair.after.requests));
    });
  const levels = (who: keyof Shift): Both<number> =>
    both((side) => sumOver(who, (pair, weight) => weight * of(pair[side])));
  const noise = (pair: Pair, weight: number): number =>
    weight ** 2 * variance(pair) * (1 / pair.before.requests + 1 / pair.after.requests);
  const [own, others] = [levels('own'), levels('others')];
  const excess = own.after - own.before - Math.max(0, others.after - others.before);
  return { own, others, excess, error: Math.sqrt(sumOver('own', noise) + sumOver('others', noise)) };
}

/** Returns the suspects that got worse, each with its figures beside those of the values that did not. */
function accused(
  suspects: readonly SplitRowReport[],
  steps: readonly (readonly Pair[])[],
  level: Level,
  isWorse: (row: SplitRowReport) => boolean,
): readonly (readonly [value: string, shift: Shift])[] {
  const values = suspects.filter(isWorse).map(({ value }) => value!);
  return values.flatMap((value) => {
    const rest = steps.map((pairs) => pairs.filter((pair) => pair.value === value || !values.includes(pair.value)));
    const shift = shiftOf(value, rest, level);
    return shift === null ? [] : [[value, shift] as const];
  });
}

function failsMore(value: string, steps: readonly (readonly Pair[])[]): boolean {
  const shift = shiftOf(value, steps, failedShare);
  if (shift === null) return false;
  const { own, others, excess, error } = shift;
  const isLarge = own.after >= failing.factor * Math.max(own.before, others.after);
  return isLarge && excess >= Math.max(failing.share, minErrors * error);
}

/** The median of quick and slow requests may jump from one group to the other, so the mean must confirm it. */
function isSlower({ value, standsOut }: SplitRowReport, steps: readonly (readonly Pair[])[]): boolean {
  const grew = (name: 'p50' | 'mean', factor: number): boolean => {
    const shift = shiftOf(value!, steps, logOf(name));
    if (shift === null || Math.exp(shift.own.after) - Math.exp(shift.own.before) < slower.ms) return false;
    return shift.excess >= Math.max(Math.log(factor), minErrors * shift.error);
  };
  return grew('p50', standsOut === 'slow' ? slower.ifStandsOut : slower.otherwise) && grew('mean', slower.mean);
}

function fewerHits(split: SplitReport, runs: Both<RunReport>): readonly string[] {
  const steps = rowsByStep(split, runs)
    .map((rows) => both((side) => hitsIn(rows[side])))
    .filter(({ before, after }) => before.answers > 0 && after.answers > 0);
  const total = sumBy(steps, ({ after }) => after.answers);
  // Both shares have the second run's mix of steps.
  const weighted = (side: keyof Both<unknown>, of: (hits: number, answers: number, weight: number) => number): number =>
    sumBy(steps, (step) => of(step[side].hits, step[side].answers, step.after.answers / total));
  const { before, after } = both((side) => weighted(side, (hits, answers, weight) => (weight * hits) / answers));
  // A share of one half has the largest variance.
  const noise = both((side) => weighted(side, (_hits, answers, weight) => (weight ** 2 * 0.25) / answers));
  if (before - after < Math.max(minFallOfHits, minErrors * Math.sqrt(noise.before + noise.after))) return [];
  return [`the cache's hits (${split.name}) fell from ${formatShare(before, 1)} to ${formatShare(after, 1)}`];
}
