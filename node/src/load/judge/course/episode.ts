import type { TimeSpan } from '../../result/rates.ts';
import type { Outage } from '../../result/schema/report.ts';
import type { NamedStep } from '../../figures/steps.ts';
import type { CourseCode, CourseFigures } from './codes.ts';
import { during, secondsIn, secondsOf, total } from './division.ts';
import type { Share } from './shares.ts';
import { failedIn, meanMs, medianMs, type Points, quickMs, slowerThan } from './points.ts';

/** The whole run or a part of it, with its timeline while the load was on. */
export interface Subject {
  readonly kind: 'run' | 'load' | 'step' | 'region';
  readonly name: string;
  readonly steps: readonly NamedStep[];
  /** The positions of the loads that send its requests, and whether all of them have virtual users. */
  readonly loads: readonly number[];
  readonly isClosed: boolean;
  /** Whether chance decides how many iterations start in a second. */
  readonly isRandom: boolean;
  /** How many of its requests an iteration of these loads asks for. */
  readonly requestsPerIteration: number;
  /** The end of its load, or the present. */
  readonly endMs: number;
  readonly points: Points;
  /** The rest of the timeline, in which the last responses arrived. */
  readonly afterLoad: Points;
  readonly doubts: readonly Doubt[];
}

/** A time in which the responses of a step were something else. It proves no good news. */
export interface Doubt extends TimeSpan {
  /** The part of the subject's requests that got such responses. */
  readonly share: number;
}

/** A time in which the target behaved unusually, as one timeline shows it. */
export interface Episode<Code extends CourseCode = CourseCode> extends TimeSpan {
  readonly code: Code;
  readonly subject: Subject;
  readonly figures: CourseFigures;
  /** The points that show the trouble best, and those that they were compared with, if there are any. */
  readonly worst: Points;
  readonly usual: Points;
  /** When the backlog that it left was gone. */
  readonly drainedMs?: number;
  /**
   * Marks a stall in which hardly any response arrived. In another stall, some requests hung while the rest were
   * served.
   */
  readonly isSilent?: boolean;
  /** Whether its step was in trouble while the others were still well. */
  readonly isFirst?: boolean;
  /** Whether other steps had the same trouble, without an episode of their own in the list. */
  readonly isShared?: boolean;
  /** Whether the other parts of the same kind were seen to be well. Like the next two, it is set only for a sentence. */
  readonly isAlone?: boolean;
  /** Whether the trouble went on until the end of the load, or until now. */
  readonly isOpen?: boolean;
  /** The step that it slowed far more than the others. */
  readonly hardestHit?: Subject | undefined;
}

export type Episodes = readonly Episode[];

/** The one account of a run. Its sentences, stalls, slowdowns, stages and held rate all follow from it. */
export interface Course {
  readonly subjects: readonly Subject[];
  /** In the order in which they began. Trouble that is an outage of a region is not among them. */
  readonly episodes: readonly Episode[];
  readonly outages: readonly Outage[];
}

/** Work that yields whenever it could be paused. */
export type Passes<Result> = Generator<void, Result, void>;

/** Shorter trouble is told only if it recurs, or if requests hung or failed. */
export const minSeconds = 3;
/** Fewer responses have no median to speak of. */
export const minResponses = 10;
/** Up to this multiple of the usual time, a response is ordinary. */
export const ordinaryFactor = 2;
/** After a jump in its times, a target needs one response time to fill up, and another to show its new level. */
export const settlingWaits = 2;

export const isBrief = (points: Points): boolean => secondsIn(points) < minSeconds;
export const idOf = ({ kind, name }: Subject): string => (kind === 'run' ? 'run' : `${kind}:${name}`);
export const isFailure = ({ code }: Episode): boolean => code === 'target_failing' || code === 'target_capped';
export const isStall = ({ code }: Episode): boolean => code === 'target_stalled';
export const hasThroughput = ({ figures }: Episode): boolean => figures.servedPerSecond !== undefined;
export const slowMsOf = ({ figures }: Episode): number => figures.slowMs ?? figures.longestWaitMs!;
/** Includes the time in which the backlog drained. */
export const reachOf = ({ fromMs, toMs, drainedMs = toMs }: Episode): TimeSpan => ({ fromMs, toMs: drainedMs });
/** Returns how exact the times of an episode are. */
export const periodMsOf = ({ worst }: Episode): number => 1_000 * Math.max(...worst.map(secondsOf));

/** Returns whether no requests were served after an episode, apart from those of its last moment. */
export const lastsToEnd = ({ subject, toMs }: Episode): boolean =>
  subject.points.filter(({ fromMs, timed }) => fromMs >= toMs && timed > 0).length <= 1 &&
  subject.points.every(({ fromMs, failed, succeeded }) => fromMs < toMs || failed <= succeeded);

/** Returns how many times slower the target was than usual. */
export function slowdownOf(episode: Episode): number {
  const { figures, usual, subject } = episode;
  return slowMsOf(episode) / (figures.usualMs ?? (medianMs(usual) || quickMs(subject.points)));
}

/** Returns a function that counts the requests of any timeline that fared like those of the episode. */
export function victimsOf(episode: Episode): (points: Points) => Share {
  if (isFailure(episode)) return failedIn;
  const halfwayMs = slowMsOf(episode) / Math.sqrt(slowdownOf(episode));
  return (points) => slowerThan(points, halfwayMs);
}

/** A wait of this length loses a person as surely as a failure does. */
const uselessWaitMs = 10_000;

/** Estimates how many requests an episode has spoiled, to rank it among others. A shorter wait counts as a fraction. */
export function harmOf(episode: Episode): number {
  const { worst, usual, subject } = episode;
  const points = episode.drainedMs === undefined ? worst : during(subject.points, reachOf(episode));
  const { bad, count } = victimsOf(episode)(points);
  const addedMs = (meanMs(points) - (meanMs(usual) || quickMs(subject.points))) * count;
  const spoiled = isFailure(episode) ? bad : Math.min(bad, Math.max(0, addedMs) / uselessWaitMs);
  // Users send less while they wait, and more while they fail at once. Their usual pace says what they came for.
  const wanted = subject.isClosed ? (total(points, 'users') * total(usual, 'arrived')) / total(usual, 'users') : NaN;
  return ((spoiled * (wanted || count)) / count || 0) + total(worst, 'dropped');
}

export const gravestFirst = (episodes: readonly Episode[]): readonly Episode[] =>
  episodes
    .map((episode) => ({ episode, harm: harmOf(episode) }))
    .sort((one, other) => other.harm - one.harm)
    .map(({ episode }) => episode);

/** Returns the last stretch of ordinary points before a time, or the longest one if those before it are too short. */
export function beside(time: TimeSpan, ordinary: readonly Points[]): Points {
  const before = ordinary.findLast((each) => each[0]!.fromMs < time.fromMs && secondsIn(each) >= minSeconds);
  return before ?? ordinary.reduce((longest, each) => (each.length > longest.length ? each : longest), []);
}
