import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import { orNull } from '../../lib/or-null.ts';
import { afterEnd, type HostHealth, type Patience } from './decide.ts';

export interface SupervisorOptions {
  readonly patience: Patience;
  readonly clock: Clock;
  readonly unixMs: () => number;
  readonly random: () => number;
  readonly log: Log;
}

/** How a node ended. */
export interface End {
  /** Null if a signal ended the node, or if the code is unknown. */
  readonly exitCode: number | null;
  /** The exit code or the signal, followed by the last log line if the node failed. */
  readonly why: string;
}

/** The last attempt to run a host. `problem` says why the host is not running. */
type Attempt = HostHealth & { readonly problem: string | null };

export const retryMs = 5_000;
const notStarted = { isRunning: false, startedMs: 0, failures: 0, dueMs: 0, problem: null };

/** Runs a provider's turns (rounds of starting and replacing hosts) one at a time, and counts hosts' failures. */
export class Supervisor {
  readonly attempts = new Map<string, Attempt>();
  /** Resolves when the turns so far have ended. */
  turns: Promise<void> = Promise.resolve();
  readonly #closing = new AbortController();
  readonly closed: AbortSignal = this.#closing.signal;
  readonly #options: SupervisorOptions;
  readonly #turn: () => Promise<number>;
  #cancelNext: () => void = () => undefined;

  /** `turn` resolves with the time of the next turn. If it rejects, it is retried. */
  constructor(options: SupervisorOptions, turn: () => Promise<number>) {
    this.#options = options;
    this.#turn = turn;
  }

  takeTurn(): void {
    const { clock, log } = this.#options;
    this.turns = this.turns.then(async () => {
      if (this.#closing.signal.aborted) return;
      const nextMs = await this.#turn().catch((thrown: unknown) => {
        log.error({}, `cannot start or replace hosts; retrying: ${TuttiError.from(thrown).message}`);
        return clock.nowMs() + retryMs;
      });
      this.#cancelNext();
      if (!this.closed.aborted) this.#cancelNext = clock.at(nextMs, () => this.takeTurn());
    });
  }

  /** Resolves when the last turn has ended. */
  close(): Promise<void> {
    this.#closing.abort();
    this.#cancelNext();
    return this.turns;
  }

  attemptOf(id: string): Attempt {
    return this.attempts.get(id) ?? { id, ...notStarted };
  }

  /** Converts the time of a start (ISO 8601) to the clock of this process. Null means now. */
  startedMs(startedAt: string | null): number {
    const { clock, unixMs } = this.#options;
    return clock.nowMs() - (startedAt === null ? 0 : Math.max(0, unixMs() - Date.parse(startedAt)));
  }

  running(id: string, startedMs: number): void {
    this.attempts.set(id, { ...this.attemptOf(id), isRunning: true, startedMs, dueMs: Infinity, problem: null });
  }

  /** Records that a host has exited, and when to restart it. Logs the exit only if the host is still wanted. */
  ended(id: string, startedMs: number, { exitCode, why }: End, isWanted: boolean): void {
    const { clock, random, patience, log } = this.#options;
    const nowMs = clock.nowMs();
    const next = afterEnd({ ...this.attemptOf(id), startedMs }, { exitCode, nowMs, random }, patience);
    this.attempts.set(id, { id, isRunning: false, startedMs, ...next, problem: why });
    if (!isWanted) return;
    const again = `starting it again in ${((next.dueMs - nowMs) / 1_000).toFixed(1)} s`;
    if (next.failures === 0) log.info({ host: id }, `restarting ${id}, as the cluster requested`);
    else log.warn({ host: id }, `${id} has ended: ${why}; ${again}`);
  }

  logReplacement(id: string, directory?: string): void {
    const { problem, failures } = this.attemptOf(id);
    this.#options.log.error(
      { host: id },
      `${id} has failed ${failures} times in a row, so a new host takes its place (${problem ?? ''}); ` +
        `its disk stays${directory === undefined ? '' : ` in ${directory}`} until all others have been running for a while`,
    );
  }
}

const longestMessage = 300;

/** Returns the last line of a log, or its `msg` field if the line is JSON. Returns '' for an empty log. */
export function lastMessage(log: string): string {
  const line = log.trimEnd().split('\n').at(-1) ?? '';
  return (messageIn(line) ?? line).slice(0, longestMessage);
}

function messageIn(line: string): string | null {
  // A line that is not JSON is the message itself.
  const message = orNull(() => (JSON.parse(line) as { readonly msg?: unknown }).msg);
  return typeof message === 'string' ? message : null;
}
