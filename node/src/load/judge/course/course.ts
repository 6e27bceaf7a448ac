// Joins what the timelines of the run, its loads, steps and regions show into one list of episodes
// (docs/adr/0154-the-course-of-a-run.md).
//
// For example, a plan has the steps "search" and "home", and runs in eu and us. From 0:20 to 0:30, "search" takes
// 900 ms instead of 40 ms.
//
// 1. `episodesOf` searches each timeline alone. It finds `target_slow` in "search", and a slow tail or a slow median in
//    the run, in eu and in us, since half of their requests are searches. "home" shows nothing.
// 2. `isChangeOfMix` drops an episode if each step kept its speed, and only the slow ones were called more often. Here
//    "search" did change, so all four stay.
// 3. `isOfParts` drops the episodes of the run and of both regions, because one of their steps explains them.
// 4. `withoutRepeats` does the opposite if all parts suffer alike: had "home" been slow too, only the run would stay.
//
// One episode is left. told.ts chooses it for a sentence, and sentences.ts makes the finding "from 0:20 to 0:30, only in
// the step "search", p50 was 900 ms instead of 40 ms; then the target recovered".
import { groupBy } from '../../../lib/collections.ts';
import { type Episode, gravestFirst, isStall, periodMsOf, type Subject } from './episode.ts';
import { episodesOf } from './find-episodes.ts';
import { addsTo, isAlike, isChangeOfMix, isCovered, isOfParts, maxStepsNamed } from './attribution.ts';
import { afterFirst, brokeFirst, isBlendWith } from './first-step.ts';

/** Bounds the work if a thousand steps show the same trouble. */
const maxCandidates = 400;

/** The parts to which the trouble of each kind of subject may be confined. */
const narrower = {
  run: ['load', 'region', 'step'],
  load: ['region', 'step'],
  region: ['load', 'step'],
  step: ['region'],
} as const;
const widths = ['run', 'load', 'region', 'step'];
const widthOf = ({ subject }: Episode): number => widths.indexOf(subject.kind);

/**
 * Returns what happened to the target, in the order in which it began. Trouble that several timelines show is listed
 * once.
 */
export function courseOf(subjects: readonly Subject[]): readonly Episode[] {
  const byKind = groupBy(subjects, ({ kind }) => kind);
  const partsOf = ({ subject }: Episode, kind: Subject['kind']): readonly Subject[] =>
    (byKind.get(kind) ?? []).filter(({ loads }) => kind === 'region' || subject.loads.includes(loads[0]!));
  const found = gravestFirst(subjects.flatMap(episodesOf))
    .filter((each, at) => at < maxCandidates || each.subject.kind === 'run')
    .filter((each) => !isChangeOfMix(each, partsOf(each, 'step')) && !isChangeOfMix(each, partsOf(each, 'region')))
    .map((each, _, all) => (brokeFirst(each, all, byKind.get('step') ?? []) ? { ...each, isFirst: true } : each));
  // An episode gives way only to one that has stayed, or else neither would be told.
  const placed = found
    .filter((each) => !narrower[each.subject.kind].some((kind) => isOfParts(each, partsOf(each, kind), found)))
    .filter((each, _, all) => !all.some((other) => isBlendWith(each, other) || shareQueue(each, other)))
    .map((each, _, all) => afterFirst(each, all));
  // The run shows the trouble of a step too, and may date it a period earlier.
  const startMsOf = (each: Episode): number => each.fromMs - (each.isFirst ? periodMsOf(each) : 0);
  return withoutRepeats(placed).toSorted(
    (one, other) => startMsOf(one) - startMsOf(other) || widthOf(other) - widthOf(one),
  );
}

/** Regions that wait in one queue each get a part of its throughput, which says nothing about them. */
const shareQueue = (one: Episode, other: Episode): boolean =>
  one.subject !== other.subject &&
  isAlike(one, other) &&
  [one, other].every(({ code, subject }) => code === 'target_overloaded' && subject.kind === 'region');

/** Leaves out what a wider part already shows, or enough other steps. The gravest episodes must come first. */
function withoutRepeats(episodes: readonly Episode[]): readonly Episode[] {
  const kept: Episode[] = [];
  const alike = (episode: Episode): readonly Episode[] =>
    kept.filter((each) => each.subject !== episode.subject && isAlike(each, episode));
  const repeats = (episode: Episode, others: readonly Episode[]): boolean =>
    others.some((each) => !addsTo(episode, each)) && isCovered(episode, others);
  for (const episode of episodes.toSorted((one, other) => widthOf(one) - widthOf(other))) {
    // The step that broke first is news, unless it is the only step of a load.
    const others = alike(episode).filter(
      ({ subject }) => !episode.isFirst || (subject.kind === 'load' && subject.steps.length === 1),
    );
    const wider = others.filter(
      (each) => widthOf(each) < widthOf(episode) && each.subject.steps.includes(episode.subject.steps[0]!),
    );
    if (repeats(episode, wider)) continue;
    const peers = others.filter(({ subject }) => subject.kind === 'step');
    if (new Set(peers.map(({ subject }) => subject)).size < maxStepsNamed || !repeats(episode, others))
      kept.push(episode);
    else kept[kept.indexOf(peers.at(-1)!)] = { ...peers.at(-1)!, isShared: true };
  }
  // The long queue of one step looks like a stall among all requests.
  const queuesAround = (stall: Episode): readonly Episode[] => alike(stall).filter((each) => !isStall(each));
  return kept.filter((each) => !isStall(each) || each.isSilent || each.isFirst || !repeats(each, queuesAround(each)));
}
