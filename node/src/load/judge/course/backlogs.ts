import { getOrAdd } from '../../../lib/collections.ts';
import { overlap, type TimeSpan } from '../../result/rates.ts';
import { during, halvesOf, rateOf, timeOf, total } from './division.ts';
import { type Course, isBrief, isFailure, isStall, minResponses, reachOf, slowMsOf, type Subject } from './episode.ts';
import { drainedAtMs, type Growth, growthIn, queuesIn } from './open-work.ts';
import { meanMs, type Points, quickMs } from './points.ts';
import { maxSpread, pointsBefore, usualMeanMs } from './throughput.ts';
import { mayBeChance, passedByItself } from './chance.ts';

/** A time in which open work grew, and when it was gone again. */
interface Rise extends TimeSpan {
  readonly drainedMs: number;
  /** Whether random arrivals can cause such a queue in a target that has room for their rate. */
  readonly mayBeChance?: boolean;
}

/** Even a backlog that may be chance rules out good news, but only a certain one is told. */
export interface Backlog extends Rise {
  readonly subject: Subject;
  readonly isCertain: boolean;
  /** Whether many requests piled up and waited long, even if too briefly to be certain of an overload. */
  readonly isLarge?: boolean;
}

/** The load after a queue is measured for this much longer, because any queue drains in a brief lull. */
const settlingMs = 5_000;

/** Lists the overloads and stalls of a run, and then every queue that any of its timelines shows. */
export function backlogsIn({ episodes, subjects }: Course): readonly Backlog[] {
  const delays = episodes.filter((each) => !isFailure(each));
  const told = delays
    .filter((each) => isStall(each) || each.code === 'target_overloaded')
    .map((each): Backlog => {
      const { fromMs, toMs, subject, worst } = each;
      // Requests that never get a response stay open after their stall.
      const drainedMs = isStall(each) && total(worst, 'unanswered') > 0 ? toMs + slowMsOf(each) : reachOf(each).toMs;
      return { fromMs, toMs, drainedMs, subject, isCertain: true };
    });
  const others = subjects.flatMap((subject) =>
    risesOf(subject).flatMap(({ growth, longFromMs, ...rise }): Backlog[] => {
      const slow = delays.filter(
        (each) =>
          overlap(each, rise) &&
          !isBrief(each.worst) &&
          each.subject.steps.some((step) => subject.steps.includes(step)),
      );
      // A small queue that the target worked off under at least the same load was chance.
      const [grown, drained] = [rise, { fromMs: rise.toMs, toMs: rise.drainedMs + settlingMs }].map((time) =>
        rateOf(during(subject.points, time), 'jobs'),
      );
      const isWorkedOff = rise.drainedMs + settlingMs < subject.endMs && drained! >= grown!;
      // The open work of several steps also changes with their mix, so their own timelines must decide.
      if (
        growth !== 'clear' &&
        slow.length === 0 &&
        (isWorkedOff || (growth === 'possible' && subject.steps.length > 1))
      )
        return [];
      // An overload is dated by the load that exceeds the throughput, which is more exact than its first waits.
      const fromMs = Math.max(
        rise.fromMs,
        slow[0]?.code === 'target_overloaded' ? Math.min(longFromMs, slow[0].fromMs) : 0,
      );
      const named = slow.find((each) => each.subject.loads.length <= subject.loads.length)?.subject ?? subject;
      return [
        {
          ...rise,
          fromMs,
          subject: named,
          isCertain: growth === 'clear' || (growth === 'possible' && slow.length > 0 && !subject.isClosed),
        },
      ];
    }),
  );
  return [...told, ...others];
}

/** A queue counts from when requests take this many times longer. Before that, it may be an accident of counting. */
const minWaitFactor = 1.3;
/** With waits this long, a queue has begun whatever the rates say. */
const longWaitFactor = 3;
/** The mean of a sound step lies below the middle of the range of its times. */
const maxMeanFactor = maxSpread / 2;

type Found = Rise & { readonly growth: Growth; readonly longFromMs: number; readonly isLarge: boolean };

const known = new WeakMap<Subject, readonly Found[]>();

/** Returns the queues of one timeline. The result is kept, like that of `episodesOf`. */
export const risesOf = (subject: Subject): readonly Found[] =>
  getOrAdd(known, subject, () => {
    const whole = subject.points.filter(({ isPartial }) => !isPartial);
    return queuesIn(whole, ({ timeouts }) => timeouts).flatMap(({ points, growth }) => {
      // In an unfair queue, the first requests wait longest, so only the quick ones show the usual time.
      const usualMs = Math.min(
        usualMeanMs(pointsBefore(points, whole)),
        subject.steps.length > 1 ? Infinity : maxMeanFactor * quickMs(points),
      );
      const isSlow = (some: Points): boolean => meanMs(some) > minWaitFactor * usualMs;
      const longFromMs = points.find((point) => meanMs([point]) > longWaitFactor * usualMs)?.fromMs ?? Infinity;
      const drainedMs = drainedAtMs(points, [...whole, ...subject.afterLoad]);
      const rise = {
        ...timeOf(points),
        longFromMs,
        mayBeChance: subject.isRandom && (mayBeChance(points) || passedByItself(points, drainedMs, subject)),
        isLarge: longFromMs < Infinity && growthIn(points) > minResponses,
        drainedMs,
      };
      // The times do not confirm it, but they lack the requests that failed in the end.
      if (!halvesOf(points).some(isSlow)) return growth === 'clear' ? [{ ...rise, growth: 'fading' as const }] : [];
      return [{ ...rise, fromMs: points.find((point) => isSlow([point]))!.fromMs, growth }];
    });
  });
