import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { systemClock, type Clock } from '../../../lib/clock.ts';
import { copyBytes } from '../../../lib/copy-bytes.ts';
import { shuttingDown, TuttiError } from '../../../lib/errors.ts';
import type { Consensus, StateMachine } from '../consensus.ts';
import { piecesOf } from '../snapshots/pieces.ts';
import { decodeEnvelope, encodeOpen, keyOf, nonceBytes } from './envelope.ts';
import { commitByLeader, maxForwarded, sessionMethod, leaderSubscription } from './forwarding.ts';
import { Semaphore } from './semaphore.ts';
import { MemberEnd, type SharedSubscription } from './shared-subscription.ts';
import { PendingBytes, Session } from './session.ts';
import { defaultSessionLimits, SessionTable, type SessionLimits, type SessionOutcome } from './table.ts';
import { maxPartsInPiece, splitSnapshot, tableInPieces, type DecodedSession, type ResultForm } from './table-format.ts';
import { TurnLimiter } from './turn-limiter.ts';

export interface SessionOptions {
  /**
   * How long to try a command before it ends with whatever is known by then. Default: 10 s, longer than any election.
   */
  readonly timeoutMs?: number;
  readonly clock?: Clock;
  /** Returns random bytes, which identify the opening of a session. Default: the random source of the system. */
  readonly random?: (count: number) => Uint8Array;
}

/**
 * Wraps a state machine so that no command takes effect twice, however often it is sent. Open the member with this
 * instead of your own state machine, then `open` a session on any member. Commands without a session are applied every
 * time they occur in the log, so sessions can be added to existing data.
 */
export class Sessions<Result> implements StateMachine<SessionOutcome<Result>> {
  readonly #machine: StateMachine<Result>;
  readonly #table = new SessionTable<Result>();
  readonly #limits: SessionLimits;
  readonly #pendingBytes = new PendingBytes();
  readonly #semaphore = new Semaphore(maxForwarded);
  #turnLimiter: TurnLimiter | null = null;
  /** Either both are present or neither is, as in every state machine. */
  readonly snapshot?: () => Iterable<Uint8Array>;
  readonly restore?: (snapshot: Uint8Array) => Promise<void>;
  /** Null until `serve` is called. */
  #memberEnd: MemberEnd | null = null;
  #leaderEvents: SharedSubscription | null = null;
  readonly #waiting = new Map<string, (outcome: SessionOutcome<Result>) => void>();

  /**
   * With `form`, snapshots contain the session table and then the machine's own snapshot. Without it no snapshots are
   * taken and the whole log is kept.
   */
  constructor(
    machine: StateMachine<Result>,
    limits: SessionLimits = defaultSessionLimits,
    form: ResultForm<Result> | null = null,
  ) {
    this.#machine = machine;
    this.#limits = limits;
    for (const [name, limit] of Object.entries(limits)) {
      if (!(limit >= 1))
        throw new TuttiError('SETTINGS_INVALID', `sessions: ${name} is ${String(limit)}, but must be at least 1`);
    }
    if (form === null) return;
    if (machine.snapshot === undefined || machine.restore === undefined) {
      throw new TuttiError(
        'SETTINGS_INVALID',
        'a result format is only useful for snapshots, which this state machine does not support',
      );
    }
    this.snapshot = () => this.#snapshot(form);
    this.restore = (snapshot) => this.#restore(snapshot, form);
  }

  apply(data: Uint8Array, at: { readonly index: number; readonly term: number }): SessionOutcome<Result> {
    const envelope = decodeEnvelope(data);
    // Proposed by `propose`, or before the state machine had sessions; existing data may consist of such commands.
    if (envelope === null) return { kind: 'done', result: this.#machine.apply(copyBytes(data), at) };
    if (envelope.kind === 'open') {
      this.#table.open(at.index, envelope.limits);
      return this.#settle(keyOf(envelope), { kind: 'opened', session: at.index });
    }
    const { session, sequence, firstPending, command } = envelope;
    // The envelope shifts the command in memory. Copy the command, so that it is aligned as it would be without a
    // session.
    const apply = (): Result => this.#machine.apply(copyBytes(command), at);
    const reply = this.#table.run(session, sequence, firstPending, apply);
    return this.#settle(keyOf(envelope), reply);
  }

  /**
   * Lets other members send the commands of their sessions here while this one leads. Call it in the turn in which the
   * member was opened.
   */
  serve(consensus: Consensus<unknown>): void {
    this.#memberEnd = new MemberEnd(consensus);
    this.#leaderEvents = leaderSubscription(consensus);
    const proposed = new Map<string, Promise<unknown>>();
    const propose = (body: Uint8Array): Promise<unknown> => {
      const envelope = decodeEnvelope(body);
      if (envelope === null) return consensus.propose(body);
      const key = keyOf(envelope);
      // A commit may take longer than an attempt. The next attempt then waits for the same proposal instead of adding a
      // copy to the log.
      const pending = proposed.get(key) ?? consensus.propose(body).finally(() => proposed.delete(key));
      proposed.set(key, pending);
      return pending;
    };
    consensus.handle(sessionMethod, async (body) => {
      await propose(body);
      return new Uint8Array(0);
    });
  }

  /**
   * Opens a session on this member, which need not lead. Rejects with NO_LEADER, BUSY, TIMEOUT and the like, and with
   * NOT_SET_UP if a member does not `serve`. Trying again does no harm.
   */
  async open(consensus: Consensus<unknown>, options: SessionOptions = {}): Promise<Session<Result>> {
    // Checked here because otherwise the mistake would show only once this member leads, and then on the other members.
    const [memberEnd, leaderEvents] = [this.#memberEnd, this.#leaderEvents];
    if (memberEnd === null || leaderEvents === null)
      throw new TuttiError('NOT_SET_UP', 'call `serve(member)` first, in the turn in which the member was opened', {
        reason: 'notStarted',
      });
    const { clock = systemClock, timeoutMs = 10_000, random = randomBytes } = options;
    const semaphore = this.#semaphore;
    const turnLimiter = (this.#turnLimiter ??= new TurnLimiter(clock));
    const nonce = Buffer.from(random(nonceBytes)).toString('hex');
    const send = (key: string, bytes: Uint8Array): Promise<SessionOutcome<Result>> => {
      const applied = new Promise<SessionOutcome<Result>>((resolve) => this.#waiting.set(key, resolve));
      const committed = commitByLeader({
        consensus,
        clock,
        timeoutMs,
        bytes,
        semaphore,
        turnLimiter,
        memberEnd,
        leaderEvents,
        applied,
      });
      return committed.finally(() => this.#waiting.delete(key));
    };
    const opened = await send(nonce, encodeOpen(nonce, this.#limits)).catch((thrown: unknown) => {
      const error = TuttiError.from(thrown);
      if (error.code !== 'OUTCOME_UNKNOWN') throw error;
      throw memberEnd.isOver ? shuttingDown() : notOpened(timeoutMs, error.cause);
    });
    if (opened.kind !== 'opened') throw new Error('unexpected answer to the opening of a session');
    const defer = (callback: () => void): void => void clock.at(clock.nowMs(), callback);
    return new Session(opened.session, this.#limits.maxPending, this.#pendingBytes, send, defer);
  }

  /**
   * Reads the table and the machine's first piece in the turn in which the first piece is requested, so that they
   * match.
   */
  *#snapshot(form: ResultForm<Result>): Iterable<Uint8Array> {
    const sessions = this.#table.all();
    const pieces = piecesOf(this.#machine.snapshot!());
    try {
      yield* tableInPieces(sessions, form);
      yield* pieces;
    } finally {
      pieces.close();
    }
  }

  async #restore(snapshot: Uint8Array, form: ResultForm<Result>): Promise<void> {
    const { sessions: kept, state } = splitSnapshot(snapshot, form);
    const sessions = await inTurns(kept);
    await this.#machine.restore!(state);
    this.#table.replace(sessions);
    // Pending commands that the snapshot covers are never applied here, so take their answers from its session table.
    for (const key of this.#waiting.keys()) {
      const [session, sequence] = key.split('/').map(Number);
      const reply = sequence === undefined ? null : this.#table.replyTo(session!, sequence);
      if (reply !== null) this.#settle(key, reply);
    }
  }

  #settle(key: string, outcome: SessionOutcome<Result>): SessionOutcome<Result> {
    this.#waiting.get(key)?.(outcome);
    return outcome;
  }
}

/**
 * Decodes the sessions over several turns. For millions of results this takes seconds, and a member that stays silent
 * for so long counts as lost.
 */
async function inTurns<Result>(kept: Iterable<DecodedSession<Result>>): Promise<readonly DecodedSession<Result>[]> {
  const sessions: DecodedSession<Result>[] = [];
  let parts = 0;
  for (const session of kept) {
    sessions.push(session);
    parts += 1 + session.replies.size;
    if (parts < maxPartsInPiece) continue;
    parts = 0;
    await nextTurn();
  }
  return sessions;
}

/** The session may have been opened without the client's knowledge. An unused session expires. */
function notOpened(timeoutMs: number, cause: unknown): TuttiError {
  const why = cause instanceof Error ? `: ${cause.message}` : '';
  return new TuttiError('TIMEOUT', `no session was opened within ${Math.round(timeoutMs)} ms${why}`, { cause });
}
