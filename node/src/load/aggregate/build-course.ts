import { sumBy } from '../../lib/sum.ts';
import { courseOf } from '../judge/course/course.ts';
import { overlap, secondsOf, sharedSeconds, widened } from '../judge/course/division.ts';
import { type Episode, harmOf, idOf, isStall, slowMsOf, type Subject } from '../judge/course/episode.ts';
import { episodesOf } from '../judge/course/find-episodes.ts';
import { findingOf, reportedEpisode } from '../judge/course/sentences.ts';
import { incidentsOf } from '../judge/course/told.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import { withFindings } from '../result/findings.ts';
import type { Outage, RunReport, Stall } from '../result/schema/report.ts';
import { outagesIn } from './build-outages.ts';
import { subjectsOf } from './course-subjects.ts';
import type { ReportInput } from './report-input.ts';

/** The one account of a run. Its sentences, stalls, slowdowns, stages and held rate all follow from it. */
export interface Course {
  readonly subjects: readonly Subject[];
  /** In the order in which they began. Trouble that is an outage of a region is not among them. */
  readonly episodes: readonly Episode[];
  readonly outages: readonly Outage[];
}

/** A stall is timed by when its requests were sent, and an outage by whole seconds without a response. */
const marginMs = 2_000;
/** Keeps a result small. The episodes that have a sentence are always listed. */
const maxEpisodesListed = 30;

/** Returns what happened to the target before the second `until`. */
export function buildCourse(input: ReportInput, report: Pick<RunReport, 'scenarios'>, until: number): Course {
  if (!rulesOf(input.run).hasDetails) return { subjects: [], episodes: [], outages: [] };
  const subjects = input.subjects ?? [...subjectsOf(input, report, until)];
  const found = courseOf(subjects);
  const stallsOf = (id: string): readonly Episode[] =>
    subjects
      .filter((each) => idOf(each) === id)
      .flatMap(episodesOf)
      .filter(isStall);
  const ofRun = stallsOf('run').filter((stall) => found.some((each) => isStall(each) && overlap(each, stall)));
  const outages = outagesIn(input, ofRun, until);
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
  return { subjects, episodes: episodes.sort((one, other) => one.fromMs - other.fromMs), outages };
}

/** Adds the episodes, the stalls, the outages and the sentences about the target. */
export function withCourse(report: RunReport, { subjects, episodes, outages }: Course): RunReport {
  // The mildest slowdowns show only in the server's timings.
  const slowdowns = (report.slowdowns ?? []).filter((each) => !episodes.some((episode) => overlap(episode, each)));
  const incidents = incidentsOf(episodes, subjects, [...outages.filter(({ kind }) => kind !== 'lost'), ...slowdowns]);
  const leastHarm = episodes.map(harmOf).sort((one, other) => other - one)[maxEpisodesListed] ?? -1;
  const listed = episodes.filter(
    (each) => harmOf(each) > leastHarm || incidents.some(({ worst }) => worst === each.worst),
  );
  const stalls = joined(episodes.filter(isStall));
  return {
    ...withFindings(
      report,
      'target',
      incidents.map((incident) => findingOf(incident, report)),
    ),
    ...(listed.length > 0 && { episodes: listed.map(reportedEpisode) }),
    ...(stalls.length > 0 && { stalls }),
    ...(outages.length > 0 && { outages }),
  };
}

/** Steps that hang at the same time share a stall, so that the lengths of the stalls can be added up. */
function joined(episodes: readonly Episode[]): readonly Stall[] {
  const stalls: Stall[] = [];
  for (const episode of episodes) {
    const own = {
      fromMs: episode.fromMs,
      toMs: episode.toMs,
      longestWaitMs: slowMsOf(episode),
      subject: idOf(episode.subject),
    };
    const last = own.fromMs <= (stalls.at(-1)?.toMs ?? -1) ? stalls.pop()! : own;
    stalls.push({
      fromMs: last.fromMs,
      toMs: Math.max(last.toMs, own.toMs),
      longestWaitMs: Math.max(last.longestWaitMs, own.longestWaitMs),
      ...(last.subject === own.subject && own.subject !== 'run' && { subject: own.subject }),
    });
  }
  return stalls;
}
