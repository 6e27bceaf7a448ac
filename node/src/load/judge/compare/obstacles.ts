import type { IterationReport, LoadReport, RunReport } from '../../result/schema/report.ts';
import { formatCounted, formatRate, formatRunTime } from '../../../lib/text/format-number.ts';
import { flawsOf, hasCode, isLimitedByTarget } from '../blame.ts';
import { actualLoadText, runTimeText } from '../../figures/run.ts';
import { verdictText } from '../findings/verdict-text.ts';
import type { Both } from './comparison.ts';
import { differencesOfRules } from '../../result/compat/notes.ts';
import { loadWords } from '../../figures/names.ts';
import { patternIn } from '../../plan/describe-load.ts';

export const runNames = { before: 'the first run', after: 'the second run' } as const;
export const sides = ['before', 'after'] as const;

/** Equal loads can differ slightly, because arrivals are whole numbers and a stop can fall between two of them. */
const loadTolerance = 0.02;

/** Returns why two runs do not describe the same test, as sentences without a full stop. */
export function obstaclesOf(runs: Both<RunReport>): readonly string[] {
  const doubts = sides.flatMap((side) => {
    const doubt = doubtAbout(runs[side]);
    return doubt === null ? [] : [`${runNames[side]} ${doubt}`];
  });
  const difference = loadDifference(runs);
  return [...doubts, ...(difference === null ? [] : [`the load differs: ${difference}`])];
}

/**
 * Returns whether the times of both runs describe the target, apart from delays of the generators, and `slower` had no
 * more load than `other`. The load then cannot be the reason that it was slower.
 */
export function hadNoMoreLoad(slower: RunReport, other: RunReport): boolean {
  if (!describesTarget(slower) || !describesTarget(other)) return false;
  const isSamePlan = loadDifference({ before: other, after: slower }) === null;
  if (isSamePlan && other.verdict.kind === 'valid') return true;
  // A rate with bursts is neither more nor less load than one with other bursts, or none.
  if ((slower.run.arrivals ?? 'even') !== (other.run.arrivals ?? 'even')) return false;
  if (patternIn(slower.run.load) !== patternIn(other.run.load)) return false;
  // One of several loads may have grown while their sum fell.
  if (!isSamePlan && [slower, other].some(({ loads = [] }) => loads.length > 1)) return false;
  const isNoMore = (of: (report: RunReport) => number): boolean => of(slower) <= of(other) * (1 + loadTolerance);
  if (!isNoMore(({ books, run }) => books.fired / run.durationMs)) return false;
  // A target that gets too much load starts fewer iterations, so the offered load counts as well.
  const offered = ({ books, run }: RunReport): MeanLoad => meanLoad(books, run.durationMs);
  return (
    isSamePlan ||
    (offered(slower)?.unit === offered(other)?.unit &&
      isNoMore((each) => offered(each)?.amount ?? NaN) &&
      isNoMore(peakLoad))
  );
}

/** Returns the most users or the highest offered rate, or NaN if the result has no timeline. */
function peakLoad({ books, timeline = [] }: RunReport): number {
  const loads = timeline.map(({ started, dropped, inFlight, users = inFlight, fromMs, toMs }) =>
    books.plannedUserMs === null ? (started + dropped) / (toMs - fromMs) : users,
  );
  return loads.length === 0 ? NaN : Math.max(...loads);
}

function describesTarget(report: RunReport): boolean {
  const { run, verdict, regions, outages } = report;
  if (run.ended === null || run.state === 'aborted') return false;
  if (verdict.kind === 'valid') return true;
  // If a nearby region loses load, the times of the distant ones weigh more.
  const isUnanswered = hasCode('iterations_unanswered');
  const hasLostLoad = flawsOf(report).some((flaw) => flaw.effect === 'missing' && !isUnanswered(flaw));
  return outages === undefined && !(hasLostLoad && regions.length > 1);
}

/** Says why a run did not send its planned load, as a phrase to follow "the first run". Returns null if it did. */
export function doubtAbout(report: RunReport): string | null {
  const { run, verdict } = report;
  if (run.ended === null) return 'had not ended when its result was saved';
  if (run.incomplete) return `is incomplete, and covers only ${runTimeText(run)}`;
  if (isLimitedByTarget(report)) return 'sent less load than planned, because the target was too slow';
  if (verdict.kind !== 'valid') return `is not valid (${verdict.kind}): ${verdictText(report).meaning}`;
  return run.state === 'aborted' ? `was aborted: ${run.ended}` : null;
}

/** Returns, for example, "50 iterations/s, then 80 iterations/s". Null if both runs had the same load. */
function loadDifference({ before, after }: Both<RunReport>): string | null {
  const [one, other] = [before.run.load, after.run.load];
  const isChanged = before.loadChanges.length + after.loadChanges.length > 0;
  // Changes can leave the average as it is, and a run that was only extended keeps its stages.
  const differs = one !== other || (isChanged && plannedCourse(before) !== plannedCourse(after));
  if (one !== undefined && other !== undefined && differs)
    return `${actualLoadText(before)!}, then ${actualLoadText(after)!}`;
  if (before.loads && after.loads) return differenceByLoad(before.loads, after.loads);
  return meanDifference(meanLoad(before.books, before.run.durationMs), meanLoad(after.books, after.run.durationMs));
}

const plannedCourse = ({ stages = [] }: RunReport): string =>
  JSON.stringify(stages.map(({ load, planned }) => [load, planned?.from, planned?.to]));

/** Pairs the loads by their scenarios, because two of them can change while their sum stays the same. */
function differenceByLoad(before: readonly LoadReport[], after: readonly LoadReport[]): string | null {
  const textOf = ({ load, afterMs }: LoadReport): string =>
    afterMs === 0 ? load : `${load} after ${formatRunTime(afterMs)}`;
  const meanOf = ({ books, fromMs, toMs }: LoadReport): MeanLoad => meanLoad(books, toMs - fromMs);
  for (const [at, one] of before.entries()) {
    // A scenario that was renamed keeps its position.
    const other = after.find(({ name }) => name === one.name) ?? after[at];
    if (other === undefined) return `only ${runNames.before} has ${loadWords(one.scenarios)}`;
    const difference =
      textOf(one) === textOf(other)
        ? meanDifference(meanOf(one), meanOf(other))
        : `${textOf(one)}, then ${textOf(other)}`;
    if (difference !== null) return `${loadWords(one.scenarios)} had ${difference}`;
  }
  return null;
}

type MeanLoad = { readonly amount: number; readonly step: number; readonly unit: string } | null;

/** The text of a load omits the shape of a curve and changes during the run, and it is optional. */
function meanDifference(first: MeanLoad, second: MeanLoad): string | null {
  if (first === null || second === null) return null;
  const tolerance = Math.max(first.amount * loadTolerance, first.step, second.step);
  if (first.unit === second.unit && Math.abs(first.amount - second.amount) <= tolerance) return null;
  return `on average ${[first, second].map(({ amount, unit }) => `${formatRate(amount)} ${unit}`).join(', then ')}`;
}

/** Returns the average load. `step` is how much one more iteration would raise it. */
function meanLoad(counts: IterationReport, durationMs: number): MeanLoad {
  if (durationMs === 0) return null;
  if (counts.plannedUserMs !== null) return { amount: counts.plannedUserMs / durationMs, step: 0, unit: 'users' };
  if (counts.planned === null) return null;
  return { amount: (counts.planned * 1_000) / durationMs, step: 1_000 / durationMs, unit: 'iterations/s' };
}

/** Returns the differences that leave two runs comparable, but may explain a change. */
export function circumstancesOf({ before, after }: Both<RunReport>): readonly string[] {
  const differing = (what: string, of: (report: RunReport) => string | undefined): string | false => {
    const [one, other] = [of(before), of(after)];
    return one !== undefined && other !== undefined && one !== other && `${what}: ${one}, then ${other}`;
  };
  return [
    before.run.id === after.run.id && 'both results are of the same run',
    differing('the target differs', ({ run }) => run.target),
    differing('the profile differs', ({ run }) => run.profile ?? 'none'),
    differing('the duration differs', ({ run }) =>
      run.plannedIterations ? formatCounted(run.plannedIterations, 'iteration') : formatRunTime(run.durationMs),
    ),
    differing('the regions differ', ({ regions }) => regions.map(({ region }) => region).join(' and ')),
    differing(
      'the weights of the regions differ',
      ({ loads = [] }) =>
        loads.flatMap(({ regions = [] }) => regions.map(({ name, weight }) => `${name} ${weight}`)).join(' and ') ||
        'none',
    ),
    ...differencesOfRules({ before, after }),
  ].filter((note) => note !== false);
}
