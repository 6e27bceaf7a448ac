import { rateOf, secondsIn, secondsOf, thirdsOf, timeOf, total } from './division.ts';
import { type Episode, minResponses, type Subject } from './episode.ts';
import { medianMs, type Point, type Points } from './points.ts';
import { minLevelSeconds, servedIn } from './throughput.ts';

/** The search for the number of users at which the throughput stops rising. */
const knee = {
  /** The bend is round, so the users between these multiples of the knee belong to neither side. */
  below: 0.85,
  above: 1.1,
  /** The estimate settles within this many rounds. */
  rounds: 8,
  /** Only a knee below this share of the most users shows a level beyond it. */
  maxShare: 0.8,
  /** Both halves of the level need a rate and a median. */
  minResponses: 40,
  /** Beyond the knee, times grow with the users, so half as many users again make them at least this much longer. */
  minSlowdown: 1.5,
  /** More users raise either the throughput or the times. A figure has followed them if it made this share of their rise. */
  followed: 0.5,
};

/** Returns an episode if the throughput rose with the users up to some number, and then only the times did. */
export function saturationIn(points: Points, subject: Subject): Episode | null {
  const usersOf = (point: Point): number => point.users / secondsOf(point);
  const active = points.filter(({ users, isPartial, isDelayed }) => users > 0 && !isDelayed && !isPartial);
  const mostUsers = Math.max(...active.map(usersOf));
  const between = (low: number, high: number): Points =>
    active.filter((point) => usersOf(point) > low && usersOf(point) <= high);
  const worst = between(knee.below * mostUsers, mostUsers);
  if (worst.length === 0) return null;
  // The knee is where the throughput of the first users, continued as a line, meets that of the most users.
  let users = mostUsers;
  let usual: Points = active;
  for (let round = 0; round < knee.rounds; round++) {
    const fewer = between(0, knee.below * users);
    if (total(fewer, 'timed') < minResponses) break;
    usual = fewer;
    users =
      (servedIn(between(Math.min(knee.above * users, knee.below * mostUsers), mostUsers)) * total(usual, 'users')) /
      total(usual, 'succeeded');
  }
  const beyond = between(users, mostUsers);
  const [fewer, more] = [between(users, (users + mostUsers) / 2), between((users + mostUsers) / 2, mostUsers)];
  if (
    !(users < knee.maxShare * mostUsers) ||
    secondsIn(beyond) < minLevelSeconds ||
    total(beyond, 'timed') < knee.minResponses
  )
    return null;
  const riseOf = (amount: 'users' | 'succeeded'): number => Math.log(rateOf(more, amount) / rateOf(fewer, amount));
  const isLevel = Math.abs(riseOf('succeeded')) < riseOf('users') * knee.followed;
  const isSlower =
    Math.log(medianMs(more) / medianMs(fewer)) > riseOf('users') * knee.followed &&
    medianMs(worst) > knee.minSlowdown * medianMs(usual) &&
    // A slow spell that passes under the same users is no limit.
    thirdsOf(worst).every((part) => medianMs(part) > Math.sqrt(knee.minSlowdown) * medianMs(usual));
  const isUnbroken = secondsIn(beyond) + minLevelSeconds > secondsOf(timeOf(beyond));
  if (!isLevel || !isSlower || !isUnbroken) return null;
  const times = { usualMs: medianMs(usual), slowMs: medianMs(worst) };
  const figures = {
    servedPerSecond: rateOf(beyond, 'succeeded'),
    users: Math.max(1, Math.round(users)),
    mostUsers: Math.round(mostUsers),
    ...times,
  };
  const before = usual.filter(({ toMs }) => toMs <= beyond[0]!.fromMs);
  return before.length === 0
    ? null
    : { code: 'target_saturated', subject, ...timeOf(beyond), worst, usual: before, figures };
}
