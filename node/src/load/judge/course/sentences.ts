import { clockTime, formatCount, formatCounted, formatMs, formatShare } from '../../../lib/text/format-number.ts';
import type { Finding, ReportedEpisode, RunReport } from '../../result/schema/report.ts';
import { attemptNoun } from '../../figures/steps.ts';
import { everyWords, roundRate } from '../../figures/run.ts';
import { subjectWords } from '../../figures/names.ts';
import { during, rateOf, thirdsOf, total } from './division.ts';
import { type Episode, hasThroughput, idOf, lastsToEnd } from './episode.ts';
import { failureIn, statusOf } from './failures.ts';
import { medianMs, type Points } from './points.ts';
import type { FindingCode } from './codes.ts';
import { beganWithBurst } from './chance.ts';

/** Returns an episode as the result lists it. */
export function reportedEpisode(episode: Episode): ReportedEpisode {
  const { code, subject, fromMs, toMs } = episode;
  const status = statusOf(episode);
  const figures = Object.entries({ ...episode.figures, ...(status !== undefined && { status }) }).filter(([, value]) =>
    Number.isFinite(value),
  );
  const rounded = figures.map(([name, value]) => [name, Math.round(value * 1_000) / 1_000] as const);
  return { code, subject: idOf(subject), fromMs, toMs, figures: Object.fromEntries(rounded) };
}

/** Puts an episode into words. */
export function findingOf(exact: Episode<FindingCode>, report: RunReport): Finding {
  const { code, subject, figures, fromMs, toMs } = reportedEpisode(exact);
  const episode = { ...exact, figures };
  const part = subjectWords(subject, report);
  const where = part === null ? '' : `${episode.isAlone ? 'only ' : ''}in ${part}, `;
  const text = `${when(episode)}, ${where}${what(episode, attemptNoun(report))}${outcome(episode, report)}`;
  return { code, subject, effect: 'note', text, figures, fromMs, toMs };
}

function when(episode: Episode): string {
  const { fromMs, toMs } = episode;
  if (fromMs === 0) return lastsToEnd(episode) ? 'from the start' : `until ${clockTime(toMs)}`;
  return `from ${clockTime(fromMs)}${lastsToEnd(episode) ? '' : ` to ${clockTime(toMs)}`}`;
}

function what(episode: Episode<FindingCode>, noun: string): string {
  const { servedPerSecond = 0, failedShare = 0, usualMs = 0, slowMs = 0, users = 0, mostUsers = 0 } = episode.figures;
  const served = `${roundRate(servedPerSecond)} ${noun}${roundRate(servedPerSecond) === '1' ? '' : 's'} a second`;
  const { percentile = 50 } = episode.figures;
  const isLowerBound =
    !hasThroughput(episode) &&
    total(episode.worst, 'unanswered') > total(episode.worst, 'timed') * (1 - percentile / 100);
  const [usual, slow] = [formatMs(usualMs), `${isLowerBound ? 'at least ' : ''}${formatMs(slowMs)}`];
  switch (episode.code) {
    case 'target_overloaded':
      return `the target served ${served} ${offer(episode)}, and its queue grew until p95 reached ${slow}`;
    case 'target_saturated':
      return (
        `the target levelled off at ${served} with about ${formatCounted(users, 'user')}; ` +
        `with ${formatCount(mostUsers)}, p50 was ${slow} instead of ${usual}`
      );
    case 'target_capped':
      return `the target served ${served} ${offer(episode)}, and the others ${failed(episode)}`;
    case 'target_failing':
      return `${failedShare === 1 ? 'all' : `${formatShare(failedShare, 1)} of the`} ${noun}s ${failed(episode)}`;
    case 'target_slowing':
      return `p50 rose steadily from ${usual} to ${slow}${load(episode) ?? ' under the same load'}`;
    case 'target_slow_start':
      return `p50 was ${slow}, and later ${usual}`;
    case 'target_slow':
    case 'target_slow_tail':
      return `p${percentile} was ${slow} instead of ${usual}${beganWithBurst(episode) ? ', beginning with a burst of random arrivals' : (load(episode) ?? '')}`;
  }
}

/** A load counts as changed if it differs by this factor, and by this many standard errors of its arrivals. */
const loadChange = { factor: 1.15, standardErrors: 3 };

function hasChanged(one: Points, other: Points, amount: 'users' | 'offered'): boolean {
  const varianceOf = (points: Points): number => (1 + total(points, 'jobVariance')) / total(points, 'jobs') ** 2;
  const noise = amount === 'users' ? 0 : loadChange.standardErrors * Math.sqrt(varianceOf(one) + varianceOf(other));
  return Math.abs(Math.log(rateOf(other, amount) / rateOf(one, amount))) > Math.max(Math.log(loadChange.factor), noise);
}

function offer({ worst, figures }: Episode): string {
  const [first, ...later] = thirdsOf(worst);
  const isMean = later.some((part) => hasChanged(first!, part, 'offered'));
  return `of the ${roundRate(figures.offeredPerSecond!)} requested${isMean ? ' on average' : ''}`;
}

function failed({ worst, subject }: Episode): string {
  const { name, isOnly } = failureIn(worst, subject.steps);
  return `failed${isOnly ? '' : ', most often'} with ${name}`;
}

/** Says how the load differed between the usual and the slow time. Returns null if it was about the same. */
function load({ usual, worst, subject }: Episode): string | null {
  // The chart shows only the load of the whole run. And trouble that began with the run had no earlier load.
  if (subject.kind !== 'run' || !(usual[0] && usual[0].fromMs < worst[0]!.fromMs)) return '';
  const amount = rateOf(worst, 'users') > 0 ? 'users' : 'offered';
  const ratio = rateOf(worst, amount) / rateOf(usual, amount);
  if (Math.max(ratio, 1 / ratio) < loadChange.factor) return null;
  if (!hasChanged(usual, worst, amount)) return '';
  return `, under ${ratio > 1 ? 'more' : 'less'} load than before`;
}

function outcome(episode: Episode, report: RunReport): string {
  const { code, toMs, isShared, isOpen, hardestHit, figures } = episode;
  const { recoveredAtMs, occurrences, periodMs, firstFromMs = 0, lastToMs = 0 } = figures;
  const remarks = [
    hardestHit &&
      `${formatMs(medianMs(during(hardestHit.points, episode)))} in ${subjectWords(idOf(hardestHit), report)}`,
    occurrences &&
      `the worst of ${formatCount(occurrences)} such periods between ${clockTime(firstFromMs)} and ${clockTime(lastToMs)}${everyWords(periodMs)}`,
    isShared && 'other steps suffered too',
  ].filter(Boolean);
  const aside = remarks.length > 0 ? ` (${remarks.join('; ')})` : '';
  if (code === 'target_slow_start') return aside;
  if (recoveredAtMs !== undefined)
    return `${aside}; ${recoveredAtMs === toMs ? 'then the target recovered' : `the target had recovered by ${clockTime(recoveredAtMs)}`}`;
  // A limit or a drift is not expected to pass.
  if (!isOpen || hasThroughput(episode) || code === 'target_slowing') return aside;
  return `${aside}; the target ${report.run.ended === null ? 'has not recovered yet' : 'did not recover'}`;
}
