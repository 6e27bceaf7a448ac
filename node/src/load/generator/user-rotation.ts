import { TimerHeap } from './timer-heap.ts';

/** A user may be this many turns ahead of its share. If all idle users are, the others need help to keep up. */
const maxLead = 2;
/** A user makes up for at most this many turns, so that one that hung and now fails does not take the load. */
const maxLag = 10;
/** A share is this much more than an even one, so that a rare long iteration needs no further user. */
const tolerance = 1.02;
/** Fewer users are too small a sample of the target's instances and of the accounts. */
const fewUsers = 16;
/** A single failure may be chance, and says nothing about its user. */
const minFailuresInARow = 2;
/** Users are spare if a round takes this long, plus twice the longest recent iteration. */
const spareAfterMs = 2_000;
/** The longest iteration is forgotten in this many times its length. */
const fadingFactor = 4;

interface Member<User> {
  readonly user: User;
  /** The round in which its next turn is due. */
  due: number;
  startedMs: number;
  startedRound: number;
  failuresInARow: number;
}

/**
 * Gives the returning users of one scenario like shares of the iterations of a rate. The idle user that has had the
 * fewest turns goes next. Taking the one that has been idle longest would not do, because a quick user is idle sooner.
 *
 * For example, at 6 iterations a second, one user needs 1.3 s and another fails at once. The second soon leads, so new
 * users join until there are 8, and a round lasts as long as a sound iteration.
 */
export class UserRotation<User> {
  readonly #idle = new TimerHeap<Member<User>>();
  readonly #busy = new Map<User, Member<User>>();
  /** Left over from a burst, the latest last. Turns for them would let the connections and sessions of all go cold. */
  readonly #spare: Member<User>[] = [];
  #round = 0;
  /** When the longest recent iteration will be forgotten. */
  #fadedAtMs = -Infinity;

  /** The number of users that are not in an iteration. */
  get free(): number {
    return this.#idle.size + this.#spare.length;
  }

  /** Returns whether the shares would be more alike if a new user took the next iteration, and there is room for it. */
  wantsUser(maxUsers: number): boolean {
    return this.#spare.length === 0 && this.#active < maxUsers && this.#needsHelp;
  }

  /** Begins the turn of a user that is `free`. */
  take(nowMs: number): User {
    const longestMs = Math.max(0, this.#fadedAtMs - nowMs) / fadingFactor;
    while (this.#active > fewUsers && this.#roundMs(nowMs) > spareAfterMs + 2 * longestMs)
      this.#spare.push(this.#idle.takeDue(Infinity)!);
    const spare = this.#needsHelp ? this.#spare.pop() : undefined;
    if (spare !== undefined) spare.due = this.#round;
    const member = spare ?? this.#idle.takeDue(Infinity)!;
    this.#begin(member, nowMs);
    return member.user;
  }

  /** Begins the turn of a new user. */
  add(user: User, nowMs: number): void {
    this.#begin({ user, due: this.#round, startedMs: nowMs, startedRound: this.#round, failuresInARow: 0 }, nowMs);
  }

  /** Ends the turn of a user. */
  giveBack(user: User, nowMs: number, hasFailed: boolean): void {
    const member = this.#busy.get(user)!;
    this.#busy.delete(user);
    member.failuresInARow = hasFailed ? member.failuresInARow + 1 : 0;
    this.#fadedAtMs = Math.max(this.#fadedAtMs, nowMs + fadingFactor * (nowMs - member.startedMs));
    this.#idle.add(member.due, member);
  }

  /** Ends the turn of a user that does not return. */
  remove(user: User): void {
    this.#busy.delete(user);
  }

  /** Removes this many of the `free` users, the spare ones first, and returns them. */
  removeFree(count: number): readonly User[] {
    const members = this.#spare.splice(0, count);
    while (members.length < count) members.push(this.#idle.takeDue(Infinity)!);
    return members.map(({ user }) => user);
  }

  get #active(): number {
    return this.#idle.size + this.#busy.size;
  }

  get #needsHelp(): boolean {
    const next = this.#idle.first;
    if (next === undefined || next.due > this.#round + maxLead) return true;
    // A user that fails at once is never busy, so it would otherwise stay the only one.
    return next.failuresInARow >= minFailuresInARow && this.#active < fewUsers;
  }

  /**
   * Returns how long a round has taken for the next user. Its whole wait would single out the quick and the failing users,
   * who sit out several rounds after a lead, and so would the time since the end of its iteration.
   */
  #roundMs(nowMs: number): number {
    const next = this.#idle.first;
    return next === undefined ? 0 : (nowMs - next.startedMs) / Math.max(1, this.#round - next.startedRound);
  }

  #begin(member: Member<User>, nowMs: number): void {
    this.#busy.set(member.user, member);
    member.startedMs = nowMs;
    member.startedRound = this.#round;
    member.due = Math.min(Math.max(member.due, this.#round - maxLag), this.#round + maxLead) + 1;
    this.#round += tolerance / this.#active;
  }
}
