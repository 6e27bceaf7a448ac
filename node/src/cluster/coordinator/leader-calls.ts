import type { CommandResult } from '../state/commands.ts';
import type { Consensus } from '../../consensus/index.ts';
import { keepAlive } from '../../lib/async/idle-timeout.ts';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError, type ErrorCode } from '../../lib/errors.ts';
import { noticeIntervalMs } from '../state/transfer-notices.ts';
import type { LeaderContext } from './context.ts';

/** Long enough for several elections and a retry, but not too long for a user at a terminal. */
const serviceDeadlineMs = 10_000;
/**
 * A healthy leader answers, or says that it is still working. After this much silence, the call is sent again, possibly
 * to a new leader.
 */
const forwardTimeoutMs = 3_000;
/** Retries even without an event on this node, because the change may have happened on the leader. */
const retryIntervalMs = 250;

/** A call that only the leader can carry out. It must be idempotent, because it is retried after a failure. */
export interface LeaderCall<Request extends object, Answer> {
  readonly method: string;
  /** How long to wait for the leader before the call is sent again. By default, enough for a commit. */
  readonly forwardTimeoutMs?: number;
  readonly local: (leader: LeaderContext, request: Request) => Promise<Answer> | Answer;
  /** Replaces the error of a forwarded call. `leader` is the node that was asked, which may have stepped down since. */
  readonly mapError?: (error: TuttiError, leader: string) => TuttiError;
}

interface LeaderCallsOptions {
  readonly consensus: Consensus<CommandResult>;
  /** Returns the leader's context while this node is the leader, else null. */
  readonly leading: () => LeaderContext | null;
  readonly clock: Clock;
}

export const createLeaderCalls = (options: LeaderCallsOptions): LeaderCalls => new LeaderCalls(options);

/**
 * Lets any node make calls that only the leader can carry out. The leader runs them locally; other nodes forward them
 * over the cluster's streams.
 */
export class LeaderCalls {
  readonly #options: LeaderCallsOptions;

  constructor(options: LeaderCallsOptions) {
    this.#options = options;
  }

  /** Serves calls of this kind from other nodes. Every node must register each kind once. */
  register<Request extends object, Answer>(call: LeaderCall<Request, Answer>): void {
    const { clock, consensus } = this.#options;
    consensus.handle(call.method, async (body, _from, keepWaiting) => {
      const request = await Promise.resolve(body).then(fromJson);
      const leader = this.#options.leading();
      if (leader === null) throw new TuttiError('NOT_LEADER', 'this node is not the leader');
      // The request comes from the same code on an authenticated peer. Each call checks what it stores.
      const answer = Promise.resolve(call.local(leader, request as Request));
      const notify = (): void => {
        if (this.#options.leading() !== null) keepWaiting?.();
      };
      return toJson(await keepAlive(clock, noticeIntervalMs, notify, answer));
    });
  }

  /** Carries out the call on the leader. Retries for ten seconds, then rejects with NO_LEADER and the last failure. */
  async call<Request extends object, Answer>(
    call: LeaderCall<Request, Answer>,
    request: Request,
    signal?: AbortSignal,
  ): Promise<Answer> {
    const { clock } = this.#options;
    let deadlineMs = clock.nowMs() + serviceDeadlineMs;
    let last: TuttiError | null = null;
    while (clock.nowMs() < deadlineMs) {
      if (signal?.aborted === true)
        throw new TuttiError('TIMEOUT', `${call.method}: client disconnected; request cancelled`);
      try {
        const answer = await this.#tryOnce(call, request, deadlineMs);
        if (answer !== null) return answer.value;
      } catch (thrown) {
        // Only a large transfer takes this long, and it deserves the same retries as any other call.
        if (last === null && clock.nowMs() > deadlineMs + retryIntervalMs)
          deadlineMs = clock.nowMs() + serviceDeadlineMs;
        last = TuttiError.from(thrown);
        if (!mayRetry(last)) throw last;
      }
      await this.#waitForChange(deadlineMs);
    }
    const why = last === null ? 'there is no leader' : last.message;
    throw new TuttiError('NO_LEADER', `no leader answered within ${serviceDeadlineMs} ms: ${why}`);
  }

  async #tryOnce<Request extends object, Answer>(
    call: LeaderCall<Request, Answer>,
    request: Request,
    deadlineMs: number,
  ): Promise<{ readonly value: Answer } | null> {
    const { clock, consensus, leading } = this.#options;
    const leader = leading();
    if (leader !== null) return { value: await call.local(leader, request) };
    const { leaderId, nodeId } = consensus.status();
    if (leaderId === null || leaderId === nodeId) return null;
    const timeoutMs = Math.min(call.forwardTimeoutMs ?? forwardTimeoutMs, deadlineMs - clock.nowMs());
    const body = await consensus.request(leaderId, call.method, toJson(request), timeoutMs).catch((thrown: unknown) => {
      throw call.mapError?.(TuttiError.from(thrown), leaderId) ?? thrown;
    });
    return { value: fromJson(body) as Answer };
  }

  /**
   * Waits for the next event in the cluster, but not for long. Rejects with SHUTTING_DOWN once this node has left the
   * cluster.
   */
  #waitForChange(deadlineMs: number): Promise<void> {
    const { clock, consensus } = this.#options;
    return new Promise((resolve, reject) => {
      const done = (): void => {
        cancel();
        unsubscribe();
        resolve();
      };
      const cancel = clock.at(Math.min(deadlineMs, clock.nowMs() + retryIntervalMs), done);
      const unsubscribe = consensus.subscribe((event) => {
        if (event.kind === 'applied') return;
        if (event.kind === 'stopped') {
          reject(new TuttiError('SHUTTING_DOWN', `this node no longer takes part in the cluster: ${event.reason}`));
        }
        done();
      });
    });
  }
}

/**
 * Retryable errors that the caller must deal with: a run or an upgrade may take an hour, and plan sources have a
 * backoff of their own.
 */
const leftToCaller: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'RUN_IN_PROGRESS',
  'STALE_COMMAND',
  'UPGRADE_NEEDED',
  'SOURCE_FAILED',
  'CONSUL_FAILED',
  'GCS_FAILED',
]);

function mayRetry({ code, isRetryable }: TuttiError): boolean {
  return !leftToCaller.has(code) && (isRetryable || code === 'OUTCOME_UNKNOWN');
}

const toJson = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));
const fromJson = (body: Uint8Array): unknown => JSON.parse(new TextDecoder().decode(body));
