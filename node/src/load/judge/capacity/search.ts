import type { Conclusion, PlannedRun, SearchLimits, SearchRun } from './capacity.ts';

/** The search ends when the lowest rate that failed is within this factor of the highest that held. */
const precision = 1.05;
const probeMs = 3_000;
/** The pauses before the probes. These pauses and the probes together give the target about two minutes to recover. */
const probePausesMs = [0, 1_000, 2_000, 4_000, 8_000, 15_000, 30_000, 30_000];
const maxLostInARow = 3;
/** Doubling through all allowed rates and narrowing down takes fewer runs than this. */
const maxRuns = 50;
/** A failed rate is retried if this many runs in a row hold just below it, because it may have failed by chance. */
const heldBeforeRetry = 3;

/** A run that is too short to tell is doubled, up to this many times `--duration`. */
const maxLengthFactor = 8;
/** With this factor, all shorter runs at a rate together take less time than the last. */
const lengthFactor = 2;
/** Reaches any rate in a few runs, and sends at most twice what the target has held. */
const rateFactor = 2;

/** Returns the length of the longest run that a search may make. */
export const longestMsOf = ({ durationMs }: SearchLimits): number => durationMs * maxLengthFactor;

/** Rates have three digits, so that people can read and repeat them. */
const rounded = (rate: number): number => Number(rate.toPrecision(3));

/** Returns the next run of the search, or the conclusion if the search is over. Never exceeds the maximum rate. */
export function nextOf(limits: SearchLimits, runs: readonly SearchRun[]): PlannedRun | Conclusion {
  const { minPerSecond, maxPerSecond, durationMs } = limits;
  const search = (ratePerSecond: number): PlannedRun => ({ purpose: 'search', ratePerSecond, durationMs, pauseMs: 0 });
  const last = runs.at(-1);
  if (last === undefined) return search(minPerSecond);
  if (last.result === 'stopped' || last.result === 'aborted') return concluded(runs, last.result, last.reason);
  const { held, limit } = boundsOf(runs);
  const loads = runs.filter(({ purpose }) => purpose !== 'probe');
  const lastLoad = loads.at(-1)!;
  const lostInARow = loads.length - 1 - loads.findLastIndex(({ result }) => result !== 'lost');
  if (lostInARow >= maxLostInARow) return concluded(runs, 'lost', lastLoad.reason);
  const isFirstAt = ({ ratePerSecond }: SearchRun): boolean =>
    loads.filter((run) => run.ratePerSecond === ratePerSecond && run.result !== 'lost' && run.result !== 'unclear')
      .length === 1;
  // Repeat a lost run. Also repeat a generator-limited run once, because a brief pause of the machine can cause it.
  const isUnclear = lastLoad.result === 'unclear';
  const isRepeated =
    isUnclear || lastLoad.result === 'lost' || (lastLoad.result === 'generators' && isFirstAt(lastLoad));
  if (held === null && !isRepeated) return concluded(runs, outcomeAt(limit!, 'none'));
  const judged = loads.filter(({ result }) => result !== 'unclear');
  if (judged.length >= maxRuns) return concluded(runs, 'unstable');
  if (held !== null && last.result !== 'held') {
    const pauseMs = probePausesMs[runs.length - 1 - runs.lastIndexOf(lastLoad)];
    if (pauseMs === undefined) return concluded(runs, 'notRecovered', last.reason);
    return { purpose: 'probe', ratePerSecond: minPerSecond, durationMs: probeMs, pauseMs };
  }
  if (isRepeated || held === null)
    return {
      ...search(lastLoad.ratePerSecond),
      purpose: lastLoad.purpose,
      durationMs: lastLoad.durationMs * (isUnclear ? lengthFactor : 1),
    };
  const rate = held.ratePerSecond;
  if (limit === null && rate < maxPerSecond) return search(Math.min(maxPerSecond, rounded(rate * rateFactor)));
  if (limit !== null) {
    if (limit.ratePerSecond > rate * precision) return search(rounded(Math.sqrt(rate * limit.ratePerSecond)));
    const since = judged.slice(judged.indexOf(limit) + 1);
    if (isFirstAt(limit) && since.length >= heldBeforeRetry) return search(limit.ratePerSecond);
  }
  if (held.purpose !== 'confirm')
    return { ...search(rate), purpose: 'confirm', durationMs: Math.max(held.durationMs, durationMs * lengthFactor) };
  return concluded(runs, limit === null ? 'max' : outcomeAt(limit, 'found'));
}

/** Returns what is known after these runs, for a search that ends for this reason. */
export function concluded(
  runs: readonly SearchRun[],
  outcome: Conclusion['outcome'],
  reason: string | null = null,
): Conclusion {
  return { outcome, reason, ...boundsOf(runs) };
}

const outcomeAt = ({ result }: SearchRun, ifFailed: 'found' | 'none'): Conclusion['outcome'] =>
  result === 'generators' || result === 'workers' ? result : ifFailed;

/** Returns whether a run has shown something about its rate. */
export const isConclusive = ({ purpose, result }: SearchRun): boolean =>
  purpose !== 'probe' && !['lost', 'unclear', 'stopped', 'aborted'].includes(result);

/** Returns the last conclusive run at each rate, from the lowest rate to the highest. */
export function decisiveRuns(runs: readonly SearchRun[]): readonly SearchRun[] {
  const byRate = new Map(runs.filter(isConclusive).map((run) => [run.ratePerSecond, run]));
  return [...byRate.values()].sort((one, other) => one.ratePerSecond - other.ratePerSecond);
}

/** A run that failed, and the run with the lowest rate among those that held at least as much. */
export interface Disagreement {
  readonly failed: SearchRun;
  readonly held: SearchRun;
}

/** Lists the failures that another run contradicts, from the lowest rate to the highest. */
export function disagreementsIn(runs: readonly SearchRun[]): readonly Disagreement[] {
  const byRate = runs.filter(isConclusive).sort((one, other) => one.ratePerSecond - other.ratePerSecond);
  return byRate
    .filter(({ result }) => result === 'failed')
    .flatMap((failed) => {
      const held = byRate.find(
        ({ result, ratePerSecond }) => result === 'held' && ratePerSecond >= failed.ratePerSecond,
      );
      return held ? [{ failed, held }] : [];
    });
}

function boundsOf(runs: readonly SearchRun[]): Pick<Conclusion, 'held' | 'limit'> {
  const decisive = decisiveRuns(runs);
  const at = decisive.findIndex(({ result }) => result !== 'held');
  return at === -1
    ? { held: decisive.at(-1) ?? null, limit: null }
    : { held: decisive[at - 1] ?? null, limit: decisive[at]! };
}
