import { invariant } from '../../../lib/invariant.ts';
import type { Schedule } from '../../plan/schedules.ts';
import { firstCountFrom, iterationNumber } from '../../schedule/iteration-number.ts';
import { isWithin, type Residues } from '../../schedule/stripes.ts';
import type { ScheduleTable } from '../../schedule/types.ts';
import { Queue } from '../queue.ts';
import type { LoadRecorder } from './interval-recorder.ts';
import type { IterationStarter, LoadModelHost } from './iteration-starter.ts';
import type { EngineContext, LoadModel, TimeLimits } from './load-model.ts';
import type { IterationStock } from './stock/iteration-stock.ts';
import { TimerHeap } from '../timer-heap.ts';
import { UserRoster } from './user-roster.ts';

/** The size of the queue of new users. The rest are created later, so that a million users do not delay the start. */
const maxNewUsers = 2_000;

interface User {
  readonly user: number;
  /** Counts the user's iterations. Null while another generator may still be running this user. */
  iterations: number | null;
  /** Whether it is in an iteration or in its `onStop`. */
  isBusy: boolean;
  isOwn: boolean;
  /** Whether it has begun here and has not left since. */
  isActive: boolean;
  /** Whether another generator waits for the end of its visit here. */
  isAwaited: boolean;
  /** When it moved here, for as long as its visit elsewhere may go on. */
  movedAtMs: number | null;
  /** The end of its pacing, or of the time that a failed iteration saved. */
  notBeforeMs: number;
  /**
   * The run time at which the user's next iteration is due. If it starts later because of the horizon, the user was
   * held back.
   */
  dueMs: number;
}

const newUser: User = {
  user: 0,
  iterations: null,
  isBusy: false,
  isOwn: false,
  isActive: false,
  isAwaited: false,
  movedAtMs: null,
  notBeforeMs: 0,
  dueMs: 0,
};

/**
 * A closed load model: each virtual user starts its next iteration when the previous one has ended, but only before the
 * horizon. Tables assign the users, and the plan may change their number. A user that moves to another node, or is no
 * longer needed, finishes its iteration here. With a fixed number of iterations, users also wait while the stock is
 * empty.
 */
export class VirtualUserLoad implements LoadModel {
  readonly #schedule: Schedule;
  readonly #context: EngineContext;
  readonly #starter: IterationStarter;
  readonly #recorder: LoadRecorder;
  readonly #joinedMs: number;
  readonly #stock: IterationStock | null;
  readonly #roster: UserRoster;
  /** The current and former users of this generator. */
  readonly #users = new Map<number, User>();
  /** Users in `#ready` have finished an iteration. Users in `#new` have not started their first one here. */
  readonly #ready = new Queue<User>();
  readonly #new = new Queue<User>();
  readonly #pausing = new TimerHeap<User>();
  /** The users that wait for the end of their visit elsewhere, or for iterations of their own. */
  readonly #waiting = new Set<User>();
  /** Whether the load has ended, or its iterations are used up. */
  #isOver = false;
  /** Up to this run time, the generator had more new users than it could start. */
  #backloggedUntilMs = -Infinity;
  #isHeld = false;

  /** Users whose table took effect before `joinedMs` start at `joinedMs`. */
  constructor({ context, schedule, starter, recorder }: LoadModelHost, joinedMs: number, stock: IterationStock | null) {
    invariant(schedule.workers !== null, 'a closed load model needs a number of users');
    this.#schedule = schedule;
    this.#context = context;
    this.#starter = starter;
    this.#recorder = recorder;
    this.#joinedMs = joinedMs;
    this.#stock = stock;
    this.#roster = new UserRoster(schedule, context.share, {
      hasRoom: () => this.#new.length < maxNewUsers,
      add: (...added) => this.#add(...added),
      remove: (...removed) => this.#remove(...removed),
      reassign: (...assigned) => this.#reassign(...assigned),
      held: (ms) => recorder.held(ms),
    });
  }

  setTables(tables: readonly ScheduleTable[]): void {
    this.#roster.setTables(tables);
  }

  pump(runMs: number, limits: TimeLimits): number {
    // Beyond the horizon, a table that is still to come may change the number of users.
    this.#roster.advance(Math.min(runMs, limits.horizonMs, this.#schedule.load.untilMs ?? Infinity));
    for (let due = this.#pausing.takeDue(runMs); due !== null; due = this.#pausing.takeDue(runMs))
      this.#ready.push(due);
    const wasOver = this.#isOver;
    this.#isOver = runMs >= limits.endMs || this.#stock?.isUsedUp(runMs) === true;
    if (this.#isOver && !wasOver) for (const user of this.#users.values()) this.#dismiss(user);
    const wasHeld = this.#isHeld;
    this.#isHeld = runMs >= Math.min(limits.horizonMs, limits.endMs) || this.#isOutOfStock;
    if (!this.#isHeld) {
      // Users that the horizon held back are planned to start now, so that their wait does not count as lateness.
      if (wasHeld) for (const user of [...this.#ready, ...this.#new]) this.#release(user, runMs);
      this.#startReady(runMs);
      this.#startNew(runMs);
      this.#isHeld = this.#isOutOfStock;
      const waiting = this.#ready.first;
      if (waiting !== undefined && !this.#isHeld) return Math.min(runMs, waiting.dueMs);
    }
    return Math.min(runMs, limits.horizonMs >= limits.endMs ? Infinity : limits.horizonMs);
  }

  get #isOutOfStock(): boolean {
    return this.#stock?.isEmpty === true;
  }

  get isBehind(): boolean {
    return !this.#isHeld && this.#new.first !== undefined;
  }

  get usersNotStarted(): number {
    if (this.#isOutOfStock) return 0;
    if (this.#new.length === 0 || this.#backloggedUntilMs < this.#new.first!.dueMs) return 0;
    return this.#new.length + this.#roster.usersNotAdded;
  }

  nextDueMs(limits: TimeLimits): number {
    const readyMs = this.#isHeld ? Infinity : ((this.#ready.first ?? this.#new.first)?.dueMs ?? Infinity);
    const soonest = Math.min(this.#roster.nextChangeMs, this.#pausing.earliestMs, readyMs);
    return soonest < Math.min(limits.horizonMs, limits.endMs) ? soonest : Infinity;
  }

  iterationEnded(user: number, runMs: number, pauseMs: number, pacingMs: number): boolean {
    const ended = this.#users.get(user);
    invariant(ended?.isBusy === true, `user ${user} ended an iteration that it never started`);
    const pacedMs = ended.dueMs + pacingMs;
    if (pacingMs > 0 && pacedMs < runMs + pauseMs) this.#recorder.overran();
    ended.isBusy = false;
    ended.dueMs = ended.notBeforeMs = Math.max(runMs + pauseMs, pacedMs);
    const hasMore = this.#stock?.serves(user) !== false;
    if (ended.isOwn && !hasMore) this.#wait(ended);
    else if (ended.isOwn && ended.dueMs > runMs) this.#pausing.add(ended.dueMs, ended);
    else if (ended.isOwn) this.#ready.push(ended);
    if (!ended.isOwn || !hasMore || ended.isAwaited || this.#isOver) this.#dismiss(ended);
    return ended.isOwn && ended.dueMs <= runMs;
  }

  retryWaiting(runMs: number): void {
    for (const user of this.#waiting) this.#retry(user, runMs);
  }

  hasMoved(user: number): boolean {
    return this.#users.get(user)!.isAwaited;
  }

  handOver(): void {
    for (const user of this.#users.values()) if (user.iterations !== null) this.#letMove(user);
  }

  /** A closed model plans nothing ahead, so this only records who was held back until the end, and ends all visits. */
  settleRest(endMs: number): void {
    for (const user of [...this.#ready, ...this.#new]) if (user.isOwn) this.#addHeldTime(user, endMs);
    for (const user of this.#users.values()) if (user.isAwaited) this.#noteVisit(user, user.notBeforeMs);
  }

  /**
   * Users that become ready meanwhile (after a request that could not be built) wait for the next call, which prevents
   * an endless loop.
   */
  #startReady(runMs: number): void {
    for (let left = this.#ready.length; left > 0 && !this.#isOutOfStock; left--) {
      const user = this.#ready.shift()!;
      if (user.isOwn) this.#start(user, runMs);
      if (left > 1 && !this.#starter.hasTime) return;
    }
  }

  /**
   * No processor starts thousands of users in one instant, and a closed model has no schedule that they could miss. So
   * they start as fast as the generator can serve them, and their first iteration is planned for that time.
   */
  #startNew(runMs: number): void {
    for (
      let hasTime = true;
      hasTime && this.#new.length > 0 && this.#starter.acceptsUsers;
      hasTime = this.#starter.hasTime
    ) {
      if (this.#isOutOfStock) return;
      const user = this.#new.shift()!;
      this.#roster.addUsers(runMs);
      if (!user.isOwn) continue;
      const wasBacklogged = user.dueMs <= this.#backloggedUntilMs;
      if (user.dueMs < this.#joinedMs) this.#release(user, this.#joinedMs);
      if (wasBacklogged) user.dueMs = runMs;
      this.#start(user, runMs);
    }
    if (this.#new.length > 0) this.#backloggedUntilMs = runMs;
  }

  #firstCountFrom(user: number, fromMs: number): number {
    return firstCountFrom(fromMs, user, this.#schedule.workers!, this.#context.numbers.loads);
  }

  #addHeldTime(user: User, untilMs: number): void {
    // The time that a new user waits for the generator counts as the generator's saturation, not as time held back.
    const fromMs = Math.max(user.dueMs, this.#backloggedUntilMs);
    if (untilMs > fromMs && this.#stock?.wasHeldBack(untilMs - fromMs) !== false) this.#recorder.held(untilMs - fromMs);
  }

  #release(user: User, runMs: number): void {
    if (user.isOwn) this.#addHeldTime(user, runMs);
    user.dueMs = runMs;
  }

  #start(user: User, runMs: number): void {
    const freeAtMs = this.#freeAtMs(user);
    if (freeAtMs === Infinity) return this.#wait(user);
    user.movedAtMs = null;
    if (freeAtMs > runMs) return this.#pausing.add((user.dueMs = user.notBeforeMs = freeAtMs), user);
    const count = user.iterations!;
    // Wait if the user's iteration numbers are used up. Higher numbers are reserved for a node that takes the user
    // over.
    if (count >= this.#firstCountFrom(user.user, Math.floor(runMs) + 1)) return this.#ready.push(user);
    const plannedMs = user.dueMs;
    this.#recorder.reach(plannedMs);
    if (!user.isActive) this.#recorder.users++;
    user.isBusy = user.isActive = true;
    user.iterations = count + 1;
    const iteration =
      this.#stock?.take(user.user) ??
      iterationNumber(user.user, count, this.#schedule.workers!, this.#context.numbers.loads);
    this.#starter.fire({ iteration, user: user.user, plannedMs });
  }

  /** Returns when the user may start, or Infinity if it has to wait for an event. */
  #freeAtMs({ user, isBusy, movedAtMs, notBeforeMs }: User): number {
    if (isBusy || this.#stock?.serves(user) === false) return Infinity;
    const { moves, numbers } = this.#context;
    if (movedAtMs === null || moves === null) return notBeforeMs;
    return Math.max(notBeforeMs, moves.freeAtMs(numbers.user(this.#schedule.index, user), movedAtMs));
  }

  /** A waiting user is not due, so its wait counts neither as lateness nor as time held back. */
  #wait(user: User): void {
    user.dueMs = Infinity;
    this.#waiting.add(user);
  }

  #retry(user: User, runMs: number): void {
    if (this.#freeAtMs(user) === Infinity || !this.#waiting.delete(user)) return;
    user.dueMs = runMs;
    this.#new.push(user);
  }

  /** Lets a user leave, unless it is in an iteration. If it is needed again, it begins with `onStart`. */
  #dismiss(user: User): void {
    if (user.isBusy || !user.isActive) return;
    user.isBusy = true;
    user.isActive = false;
    this.#recorder.users--;
    this.#starter.dismiss(user.user, () => {
      // The user may have been added again meanwhile.
      const current = this.#users.get(user.user)!;
      current.isBusy = false;
      if (current.isAwaited) this.#noteVisit(current, current.notBeforeMs);
      this.#retry(current, this.#context.round.runMs);
    });
  }

  #reassign(own: Residues, users: number, atMs: number): void {
    for (const user of this.#users.values()) {
      const isAssigned = isWithin(own, user.user);
      if (!isAssigned || user.user >= users) this.#remove(user.user, atMs);
      if (isAssigned || user.iterations === null) continue;
      user.iterations = null;
      this.#letMove(user);
    }
  }

  #letMove(user: User): void {
    if (user.isBusy) this.#noteVisit(user, null);
    else if (user.notBeforeMs > this.#context.round.runMs) this.#noteVisit(user, user.notBeforeMs);
  }

  #noteVisit(user: User, freeAtMs: number | null): void {
    const { moves, numbers } = this.#context;
    user.isAwaited = freeAtMs === null;
    moves?.note(numbers.user(this.#schedule.index, user.user), freeAtMs);
  }

  #remove(number: number, atMs: number): void {
    const user = this.#users.get(number);
    if (user?.isOwn !== true) return;
    user.isOwn = false;
    this.#waiting.delete(user);
    if (!user.isBusy) this.#addHeldTime(user, atMs);
    this.#dismiss(user);
  }

  #add(number: number, atMs: number, movedAtMs: number | null): void {
    const known = this.#users.get(number);
    if (known?.isOwn === true) return;
    // The queues may still hold the old object of a user that is not in an iteration. They skip it, as it is not own.
    const user: User = known?.isActive === true ? known : { ...(known ?? newUser), user: number, dueMs: atMs };
    user.isOwn = true;
    if (user.iterations === null) {
      user.iterations = movedAtMs === null ? 0 : this.#firstCountFrom(number, atMs);
      user.movedAtMs = movedAtMs;
    }
    this.#users.set(number, user);
    if (user !== known) this.#new.push(user);
  }
}
