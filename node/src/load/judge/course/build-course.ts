import { sumBy } from '../../../lib/sum.ts';
import { hardestHit } from './attribution.ts';
import { courseOf } from './course.ts';
import { overlap, type TimeSpan } from '../../result/rates.ts';
import { during, secondsOf, sharedSeconds, total, widened } from './division.ts';
import { type Course, type Episode, gravestFirst, harmOf, idOf, isStall, slowMsOf, type Subject } from './episode.ts';
import { episodesOf } from './find-episodes.ts';
import { inOrderOfTelling } from './order.ts';
import { findingOf, reportedEpisode } from './sentences.ts';
import { episodesToTell } from './told.ts';
import { responseFindings } from '../responses/sentences.ts';
import { withFindings } from '../../result/findings.ts';
import type { Outage, ResponseChange, RunReport, Stall } from '../../result/schema/report.ts';

/** A stall is timed by when its requests were sent, and an outage by whole seconds without a response. */
const marginMs = 2_000;
/** Keeps a result small. The episodes that have a sentence are always listed. */
const maxEpisodesListed = 30;

/** Returns what happened to the target. `findOutages` gets the stalls of all regions together. */
export function buildCourse(
  subjects: readonly Subject[],
  findOutages: (stalls: readonly TimeSpan[]) => readonly Outage[],
): Course {
  const found = courseOf(subjects);
  const stallsOf = (id: string): readonly Episode[] =>
    subjects
      .filter((each) => idOf(each) === id)
      .flatMap(episodesOf)
      .filter(isStall);
  const ofRun = stallsOf('run').filter((stall) => found.some((each) => isStall(each) && overlap(each, stall)));
  const outages = findOutages(ofRun);
  const episodes = found.flatMap((episode) => {
    const near = outages.filter((outage) => outage.kind !== 'lost' && overlap(widened(outage, marginMs), episode));
    if (!isStall(episode) || near.every(({ kind }) => kind === 'failed'))
      return sumBy(near, (outage) => sharedSeconds(outage, episode)) > secondsOf(episode) / 2 ? [] : [episode];
    // Around an outage, only a region that was served can tell whether the target stalled as well.
    const witness = near[0]!.served.find((region) => near.every(({ served }) => served.includes(region)));
    return stallsOf(`region:${witness}`).flatMap((own) =>
      overlap(own, episode) ? { ...own, subject: subjects[0]! } : [],
    );
  });
  return { subjects, episodes, outages };
}

/** Adds the episodes, the stalls, the outages and the sentences about the target. */
export function withCourse(report: RunReport, { subjects, episodes, outages }: Course): RunReport {
  // The mildest slowdowns show only in the server's timings.
  const slowdowns = (report.slowdowns ?? []).filter((each) => !episodes.some((episode) => overlap(episode, each)));
  const chosen = episodesToTell(episodes, subjects, [...outages.filter(({ kind }) => kind !== 'lost'), ...slowdowns]);
  const gravest = new Set([...gravestFirst(episodes).slice(0, maxEpisodesListed), ...chosen].map(({ worst }) => worst));
  const listed = episodes.filter(({ worst }) => gravest.has(worst));
  const stalls = joined(episodes.filter(isStall), subjects);
  const told = chosen.map((episode) => findingOf(episode, report));
  const { responseChanges = [] } = report;
  const countOf = (change: ResponseChange): number => changedResponses(change, subjects);
  for (const finding of responseFindings(responseChanges, report, subjects[0]?.endMs ?? 0, countOf)) {
    const next = told.findIndex(({ fromMs = 0, figures }) => (figures['firstFromMs'] ?? fromMs) > finding.fromMs!);
    told.splice(next < 0 ? told.length : next, 0, finding);
  }
  return {
    ...withFindings(report, 'target', inOrderOfTelling(told)),
    ...(listed.length > 0 && { episodes: listed.map(reportedEpisode) }),
    ...(stalls.length > 0 && { stalls }),
    ...(outages.length > 0 && { outages }),
  };
}

function changedResponses(change: ResponseChange, subjects: readonly Subject[]): number {
  // The only step of a plan has the timeline of the run.
  const own = subjects.find((each) => idOf(each) === `step:${change.scenario}/${change.step}`) ?? subjects[0];
  return change.share * sumBy(change.times ?? [change], (time) => total(during(own?.points ?? [], time), 'succeeded'));
}

/** Users may be too few for a stall of their step, but only once can it be chance that they all waited in it. */
function stepOfAll(stalls: readonly Episode[], subjects: readonly Subject[]): Subject | undefined {
  const stepOf = (stall: Episode): Subject | undefined =>
    stall.subject.kind === 'step' ? stall.subject : hardestHit(stall, subjects);
  const step = stalls.length > 1 && stalls[0]!.subject.isClosed ? stepOf(stalls[0]!) : undefined;
  return step && stalls.every((each) => stepOf(each) === step) ? step : undefined;
}

/** Steps that hang at the same time share a stall, so that the lengths of the stalls can be added up. */
function joined(episodes: readonly Episode[], subjects: readonly Subject[]): readonly Stall[] {
  const step = stepOfAll(episodes, subjects);
  const groups: Episode[][] = [];
  for (const episode of episodes.toSorted((one, other) => one.fromMs - other.fromMs)) {
    if (groups.at(-1)?.some(({ toMs }) => episode.fromMs <= toMs)) groups.at(-1)!.push(episode);
    else groups.push([episode]);
  }
  return groups.map((group) => {
    const isOfOne = group.every(({ subject }) => subject === group[0]!.subject);
    const subject = step ?? (isOfOne ? group[0] : group.find(({ isFirst }) => isFirst))?.subject;
    return {
      fromMs: group[0]!.fromMs,
      toMs: Math.max(...group.map(({ toMs }) => toMs)),
      longestWaitMs: Math.max(...group.map(slowMsOf)),
      spoiledRequests: Number(sumBy(group, harmOf).toFixed(3)),
      ...(subject && subject.kind !== 'run' && { subject: idOf(subject), ...(!isOfOne && { hasSpread: true }) }),
    };
  });
}
