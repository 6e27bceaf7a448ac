import { type Capacity, type Disagreement, disagreementsIn, type SearchRun } from '../../load/comparisons.ts';
import type { Headline } from '../../load/judgement.ts';
import { loadWords } from '../../load/figures/names.ts';
import { ratesText, shortRate } from '../../load/figures/run.ts';
import { formatCount, formatCounted, formatRunTime, formatShare, shortTime } from '../../lib/text/format-number.ts';
import { shortName } from '../../load/plan/limits.ts';
import { whyLimited } from '../../load/plan/request-limit.ts';
import { type GaugedPart, partsOnPage } from '../tables/gauges.ts';
import { figure, type Table, tableOf, text, type Tone } from '../tables/table.ts';
import { formatTime } from '../content/figures.ts';

/** The texts about a capacity search that the terminal, HTML and Markdown share. The caller must escape them. */

export const titleOf = ({ planName, profile, target }: Capacity): string =>
  shortName(planName ?? target)! + (profile === undefined ? '' : ` (${profile})`);

const atRate = ({ ratePerSecond }: SearchRun): string => `at ${shortRate(ratePerSecond)}/s`;

/** Says which parts of the plan the search leaves out or treats differently. */
export const planNotes = (capacity: Pick<Capacity, 'loads' | 'skippedMonitoring'>): readonly string[] => [
  ...monitoringNotes(capacity),
  ...loadNotes(capacity),
];

function monitoringNotes({ skippedMonitoring: skipped }: Pick<Capacity, 'skippedMonitoring'>): readonly string[] {
  if (skipped === undefined) return [];
  return [
    `the search reads no metrics from monitoring, because each run would wait up to ${shortTime(skipped.delayMs)} for them, and no threshold needs them`,
  ];
}

/** Says which of several loads the search raises, and what it does with the others. */
function loadNotes({ loads }: Pick<Capacity, 'loads'>): readonly string[] {
  if (loads === undefined) return [];
  // A load is named after its scenarios, joined by commas.
  const nameOf = (name: string): string => loadWords(name.split(', '));
  return [
    `the search raises only ${nameOf(loads.raised)}; --load chooses another`,
    ...loads.background.map(({ name, load }) => `${nameOf(name)} runs in the background: ${load}`),
    ...loads.leftOut.map((name) => `${nameOf(name)} is left out, because the plan runs it at another time`),
  ];
}

/** Returns the result of the search in one sentence, with notes on what to do next. */
export function headlineOfCapacity(capacity: Capacity): Headline {
  const headline = outcomeOf(capacity);
  const [first, ...others] = disagreementsIn(capacity.runs);
  const notes = [...headline.notes, ...planNotes(capacity), ...(capacity.metricNotes ?? [])];
  if (first === undefined) return { ...headline, notes };
  const more = others.length === 0 ? '' : `; they also disagree about ${formatCounted(others.length, 'more failure')}`;
  const noted = { ...headline, notes: [disagreementText(first, capacity.runs) + more, ...notes] };
  // Near its limit, any target holds a rate only now and then. That spoils the answer only if a failure lies within it.
  const hasFailedWithin = first.failed.ratePerSecond <= (capacity.held?.ratePerSecond ?? 0);
  if (headline.tone !== 'good' || !hasFailedWithin) return noted;
  const doubt = `but it also failed ${atRate(first.failed)}`;
  return { ...noted, outcome: `${headline.outcome} in doubt`, tone: 'warning', reason: `${headline.reason}; ${doubt}` };
}

/** Probes of recovery say nothing about a rate, so one is listed only if the search ended with it. */
export const listedRuns = (runs: readonly SearchRun[]): readonly SearchRun[] =>
  runs.filter((run) => run.purpose !== 'probe' || run === runs.at(-1));

const numberOf = (run: SearchRun, runs: readonly SearchRun[]): string => formatCount(listedRuns(runs).indexOf(run) + 1);

function disagreementText({ failed, held }: Disagreement, runs: readonly SearchRun[]): string {
  const figures = (run: SearchRun): string => `${atRate(run)} with p95 ${formatTime(run.response, 'p95')}`;
  // The reason has the time already if a threshold on p95 failed.
  const hasTime = failed.reason?.includes(formatTime(failed.response, 'p95')) === true;
  return (
    `the runs disagree: run ${numberOf(failed, runs)} failed ${(hasTime ? atRate : figures)(failed)} (${failed.reason}), ` +
    `but run ${numberOf(held, runs)} passed ${figures(held)}`
  );
}

function outcomeOf({ outcome, reason, held, limit, maxRequestsPerSecond }: Capacity): Headline {
  const rates = held && ratesText(held.ratePerSecond, held.requestsPerSecond);
  const times = held && `with p95 ${formatTime(held.response, 'p95')} and p99 ${formatTime(held.response, 'p99')}`;
  const atLeast = rates === null ? 'no rate could be tested' : `the target sustains at least ${rates}, ${times}`;
  const failure = limit && `${atRate(limit)}, ${limit.reason}`;
  const known = [
    rates === null ? 'no rate has passed so far' : `${rates} passed, ${times}`,
    failure ?? 'no limit was found',
  ].join('; ');
  const unfinished = (word: string, ...notes: readonly string[]): Headline => ({
    outcome: word,
    tone: 'warning',
    reason: known,
    notes,
  });
  switch (outcome) {
    case 'found':
      return {
        outcome: 'Capacity',
        tone: 'good',
        reason: `the target sustains ${rates}, ${times}; ${failure}`,
        notes: [],
      };
    case 'max':
      return {
        outcome: 'Sustained',
        tone: 'good',
        reason: `the target sustains at least ${rates}, which is ${maxRequestsPerSecond === undefined ? '--max' : 'the most that the plan allows'}, ${times}`,
        notes: [
          maxRequestsPerSecond === undefined ? 'raise --max to find its limit' : whyLimited(maxRequestsPerSecond),
        ],
      };
    case 'none': {
      const remedy = 'check the plan with tutti try, lower --min, or raise --duration if one iteration takes long';
      return { outcome: 'Failed', tone: 'bad', reason: `even the lowest rate failed: ${failure}`, notes: [remedy] };
    }
    case 'generators':
      return {
        ...unfinished('Inconclusive', limit!.reason!, 'use more generators or machines'),
        reason: `${atLeast}; ${atRate(limit!)}, the generators were the limit`,
      };
    case 'workers':
      return {
        ...unfinished('Inconclusive', 'raise or remove load.maxInFlight or config.workers'),
        reason: `${atLeast}; ${atRate(limit!)}, the plan's limit on iterations in flight was reached`,
      };
    case 'notRecovered':
      return unfinished('Inconclusive', `the target did not recover from the overload: at the lowest rate, ${reason}`);
    case 'unstable':
      return unfinished('Inconclusive', 'the same rate passed in one run and failed in another; raise --duration');
    case 'lost':
      return unfinished('Inconclusive', `load or measurements were missing in three runs in a row: ${reason}`);
    case 'stopped':
      return unfinished('Stopped');
    case 'aborted':
      return unfinished('Aborted', reason!);
  }
}

const resultWords: Readonly<Record<SearchRun['result'], string>> = {
  held: 'passed',
  failed: 'failed',
  generators: 'generators too slow',
  workers: 'too few workers',
  lost: 'incomplete',
  unclear: 'too short to tell',
  stopped: 'stopped',
  aborted: 'aborted',
};

/** Says in a word or two how a run went. */
export function resultText({ purpose, result }: SearchRun): string {
  if (purpose === 'probe' && result === 'failed') return 'not recovered yet';
  if (purpose !== 'search' && result === 'held') return purpose === 'probe' ? 'recovered' : 'confirmed';
  return resultWords[result];
}

/** Returns a row for each listed run, in the order in which they were made. */
export function runTable({ runs }: Capacity): Table<SearchRun> {
  return tableOf('Runs', listedRuns(runs), [
    figure('Run', (run) => numberOf(run, runs)),
    figure('Iterations/s', (run) => shortRate(run.ratePerSecond)),
    figure('Requests/s', (run) => shortRate(run.requestsPerSecond)),
    ...(['p50', 'p95', 'p99'] as const).map((name) =>
      figure(name, (run: SearchRun) => formatTime(run.response, name), { id: name }),
    ),
    figure('Failed', (run) => formatShare(run.failedShare, 1)),
    figure('Time', (run) => formatRunTime(run.sentMs), { id: 'range' }),
    text('Result', resultText, { tone: toneOf }),
    // A terminal has no room for this column, and the progress has already said why each run failed.
    text('Why', (run) => run.reason ?? '', { minWidth: Infinity }),
  ]);
}

export const runGaugeTitle = 'Gauges by run';

/** Chooses the runs for one table of gauges, by rate. After the decisive ones come the first, whose rates lie far apart. */
export function gaugedRuns({ runs, held, limit }: Capacity, most = partsOnPage): readonly GaugedPart[] {
  const isDecisive = (run: SearchRun): number =>
    Number([held, limit].some((each) => each?.runId === run.runId && each.ratePerSecond === run.ratePerSecond));
  return runs
    .filter(({ gauges }) => gauges !== undefined)
    .sort((one, other) => isDecisive(other) - isDecisive(one))
    .slice(0, most)
    .sort((one, other) => one.ratePerSecond - other.ratePerSecond || runs.indexOf(one) - runs.indexOf(other))
    .map((run) => ({ heading: `${numberOf(run, runs)}: ${shortRate(run.ratePerSecond)}/s`, gauges: run.gauges! }));
}

export function toneOf({ result, purpose }: SearchRun): Tone {
  if (result === 'held') return purpose === 'confirm' ? 'good' : null;
  return result === 'failed' ? 'bad' : 'warning';
}

export function ruleNote({ thresholds, arrivals, runs }: Capacity): string {
  const own = thresholds.length === 0 ? '' : ` It must also meet ${thresholds.join('; ')}.`;
  const spacing =
    arrivals === 'random'
      ? 'Arrivals were random.'
      : 'Arrivals were even; --arrivals random adds the bursts of real users.';
  const probes = runs.length - listedRuns(runs).length;
  const folded = probes === 0 ? '' : ` Not listed: ${formatCounted(probes, 'check')} for recovery from an overload.`;
  return `A rate passes if few requests fail and the target keeps up with every step.${own} ${spacing}${folded}`;
}
