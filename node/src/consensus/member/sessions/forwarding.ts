import type { Clock } from '../../../lib/clock.ts';
import { shuttingDown, TuttiError } from '../../../lib/errors.ts';
import type { NodeId } from '../../raft/types.ts';
import type { Consensus } from '../consensus.ts';
import { mayChangeReachableLeader, reachableLeader } from '../leadership/known-leader.ts';
import { maxOutstandingRequests } from '../requests/request-client.ts';
import type { Semaphore } from './semaphore.ts';
import { SharedSubscription, type MemberEnd } from './shared-subscription.ts';
import type { TurnLimiter } from './turn-limiter.ts';

/**
 * The method by which a member asks the leader to propose the bytes of a command. The answer is empty, because the
 * result arrives through the log.
 */
export const sessionMethod = 'consensus.session';

/**
 * How many commands a member forwards to the leader at once. The leader has room for the commands of seven members and
 * their retries.
 */
export const maxForwarded = maxOutstandingRequests / 2;

/**
 * Pause before the next attempt if the leader refuses or cannot be reached. If no leader is known, the next attempt
 * waits for one.
 */
const pauseMs = 10;
/**
 * The pause doubles up to this value while the leader is busy or has too much queued, because many retries would keep
 * it overloaded.
 */
const longestPauseMs = 320;
/** How long to wait for a leader that hangs while its connection stays open, before turning to a newer leader. */
const attemptMs = 1_000;
/**
 * Assumed minimum speed to the leader (1 Mbit/s). All commands in flight are given time to arrive at this speed before
 * one is sent again, so that a large command does not queue up behind itself.
 */
const slowestBytesPerSecond = 128 * 1024;

export interface ForwardedCommand<Outcome> {
  readonly consensus: Consensus<unknown>;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly bytes: Uint8Array;
  /** Shared by everything that this member forwards. */
  readonly semaphore: Semaphore;
  readonly turnLimiter: TurnLimiter;
  /** Reports the end of this member. */
  readonly memberEnd: MemberEnd;
  /** What `leaderSubscription` returned for this member. */
  readonly leaderEvents: SharedSubscription;
  /** Resolves when the bytes are applied on this member, whichever attempt committed them. */
  readonly applied: Promise<Outcome>;
}

/** Returns a subscription that reports when there is a leader to ask. */
export function leaderSubscription(consensus: Consensus<unknown>): SharedSubscription {
  return new SharedSubscription(consensus, mayChangeReachableLeader, () => reachableLeader(consensus) !== null);
}

/**
 * Codes that show that the leader is overloaded. PEER_UNREACHABLE is one of them: only a connected leader is asked, so
 * the code means that too much is queued.
 */
const overloadCodes: readonly string[] = ['BUSY', 'PEER_UNREACHABLE'];

/** Codes of attempts that certainly appended nothing. */
const notAppendedCodes: readonly string[] = [
  'NOT_LEADER',
  'NO_LEADER',
  'BUSY',
  'SHUTTING_DOWN',
  'PEER_UNREACHABLE',
  'TOO_LARGE',
  'NOT_SET_UP',
];

/**
 * Asks the current leader to commit the bytes, and resolves once they are applied here. So a follower takes the result
 * from its own state, and sees its own writes. Retries until the time is up or this member ends.
 */
export async function commitByLeader<Outcome>(forwarded: ForwardedCommand<Outcome>): Promise<Outcome> {
  const untilMs = forwarded.clock.nowMs() + forwarded.timeoutMs;
  // Waits before allocating anything, because thousands of calls in one turn would block this member for as long as
  // that takes.
  const turn = forwarded.turnLimiter.next();
  if (turn !== null) await turn;
  const attempts = new CommitAttempts(forwarded, untilMs);
  try {
    return await Promise.race([forwarded.applied, attempts.run()]);
  } finally {
    attempts.end();
  }
}

class CommitAttempts {
  readonly #options: ForwardedCommand<unknown>;
  readonly #untilMs: number;
  readonly #unsubscribe: () => void;
  /** Ends the current pause, or the next one. */
  #wake: () => void = () => undefined;
  #pauseMs = pauseMs;
  /** Outcome of the last attempt that had time for an answer; null if the command is committed. */
  #answer: TuttiError | null | undefined;
  #isUnderWay = false;
  #mayHaveHappened = false;
  #isOver = false;

  constructor(options: ForwardedCommand<unknown>, untilMs: number) {
    this.#options = options;
    this.#untilMs = untilMs;
    this.#unsubscribe = options.memberEnd.subscribe(() => {
      this.#mayHaveHappened ||= this.#isUnderWay;
      this.#wake();
    });
  }

  get #isStopped(): boolean {
    return this.#options.memberEnd.isOver;
  }

  /** Rejects when no further attempt can succeed. Otherwise runs until `end` is called. */
  async run(): Promise<never> {
    const { clock } = this.#options;
    while (!this.#isOver) {
      const error = await this.#attempt();
      this.#mayHaveHappened ||= error === null || !notAppendedCodes.includes(error.code);
      const isLast = this.#isStopped || clock.nowMs() >= this.#untilMs || error?.code === 'TOO_LARGE';
      if (isLast) throw this.#mayHaveHappened || error === null ? unknown(error) : error;
      const isCrowded = error !== null && overloadCodes.includes(error.code);
      this.#pauseMs = isCrowded ? Math.min(2 * this.#pauseMs, longestPauseMs) : pauseMs;
      // Once committed, the command only has to be applied here.
      await this.#pause(error === null ? this.#untilMs : Math.min(this.#untilMs, clock.nowMs() + this.#pauseMs));
    }
    return new Promise(() => undefined);
  }

  end(): void {
    this.#isOver = true;
    this.#unsubscribe();
    this.#wake();
  }

  /**
   * If the time runs out before or during this attempt, returns the outcome of the previous one, which says more than a
   * timeout would.
   */
  async #attempt(): Promise<TuttiError | null> {
    const isLate = (): boolean => this.#answer !== undefined && this.#options.clock.nowMs() >= this.#untilMs;
    if (isLate()) return this.#answer!;
    try {
      await this.#ask();
      return (this.#answer = null);
    } catch (thrown) {
      const error = TuttiError.from(thrown);
      if (error.code === 'TIMEOUT' && isLate()) {
        this.#mayHaveHappened = true;
        return this.#answer!;
      }
      return (this.#answer = error);
    } finally {
      this.#isUnderWay = false;
    }
  }

  async #ask(): Promise<void> {
    const { consensus, semaphore } = this.#options;
    if (reachableLeader(consensus) === null) await this.#waitForLeader();
    const onTurn = (): void => this.#wake();
    if (!semaphore.enter(onTurn)) await this.#waitForTurn(onTurn);
    try {
      // The leader may have changed while this command was queued.
      const leaderId = reachableLeader(consensus);
      if (leaderId === null) throw this.#isStopped ? shuttingDown() : noLeader(this.#options.timeoutMs);
      await this.#request(leaderId);
    } finally {
      semaphore.leave();
    }
  }

  async #waitForLeader(): Promise<void> {
    const { leaderEvents, turnLimiter } = this.#options;
    const unsubscribe = leaderEvents.subscribe(() => this.#wake());
    await this.#pause(this.#untilMs);
    unsubscribe();
    await turnLimiter.next();
  }

  async #waitForTurn(onTurn: () => void): Promise<void> {
    const { semaphore, turnLimiter, timeoutMs } = this.#options;
    await this.#pause(this.#untilMs);
    if (semaphore.cancel(onTurn)) throw this.#isStopped ? shuttingDown() : stillQueued(timeoutMs);
    // Hundreds of commands may leave the queue in one turn.
    await turnLimiter.next();
  }

  async #request(leaderId: NodeId): Promise<void> {
    if (this.#isOver) return;
    const { consensus, bytes, clock, semaphore, timeoutMs: allMs } = this.#options;
    // The command may have been queued until now.
    if (clock.nowMs() >= this.#untilMs) throw stillQueued(allMs);
    this.#isUnderWay = true;
    semaphore.bytesInFlight += bytes.byteLength;
    try {
      const transferMs = Math.round((1_000 * semaphore.bytesInFlight) / slowestBytesPerSecond);
      const timeoutMs = Math.max(1, Math.min(attemptMs + transferMs, this.#untilMs - clock.nowMs()));
      const asked = consensus.request(leaderId, sessionMethod, bytes, timeoutMs);
      // There may be thousands of small commands, so they skip the check for a new leader and its timer.
      await (transferMs < attemptMs / 4 ? asked : this.#unlessReplaced(leaderId, asked));
    } finally {
      semaphore.bytesInFlight -= bytes.byteLength;
    }
  }

  /**
   * Awaits a leader's answer, and checks every `attemptMs` whether another leader can be asked instead. If so, rejects
   * with TIMEOUT and ignores any later answer.
   */
  async #unlessReplaced(leaderId: NodeId, asked: Promise<unknown>): Promise<unknown> {
    const { consensus, clock } = this.#options;
    const isReplaced = (): boolean => this.#isOver || ![null, leaderId].includes(reachableLeader(consensus));
    const left = (): TuttiError => new TuttiError('TIMEOUT', `"${leaderId}" did not answer, and no longer leads`);
    let cancel: () => void = () => undefined;
    const replaced = new Promise<never>((_, reject) => {
      const wait = (): void => void (cancel = clock.at(clock.nowMs() + attemptMs, look));
      const look = (): void => (isReplaced() ? reject(left()) : wait());
      wait();
    });
    try {
      return await Promise.race([asked, replaced]);
    } finally {
      cancel();
    }
  }

  #pause(untilMs: number): Promise<void> {
    if (this.#isStopped || this.#isOver) return Promise.resolve();
    return new Promise((resolve) => {
      const cancel = this.#options.clock.at(untilMs, resolve);
      this.#wake = () => {
        cancel();
        resolve();
      };
    });
  }
}

/**
 * Returns the error for a wait that found no leader. The message does not say that nothing happened, because an earlier
 * attempt may have been committed.
 */
function noLeader(timeoutMs: number): TuttiError {
  return new TuttiError('NO_LEADER', `no leader could be reached within ${Math.round(timeoutMs)} ms`);
}

function stillQueued(timeoutMs: number): TuttiError {
  const rule = `this member forwards at most ${maxForwarded} commands at a time`;
  return new TuttiError('BUSY', `${rule}, and this one was still queued after ${Math.round(timeoutMs)} ms`);
}

function unknown(cause: TuttiError | null): TuttiError {
  const why = cause === null ? 'it is committed, but was not applied here in time' : cause.message;
  const reason = cause?.reason === 'noQuorum' ? cause.reason : null;
  return new TuttiError('OUTCOME_UNKNOWN', `the command takes effect once or never: ${why}`, { cause, reason });
}
