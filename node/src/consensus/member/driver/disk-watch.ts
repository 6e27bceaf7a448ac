import type { Clock } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import type { RaftCore } from '../../raft/core.ts';
import type { Timings } from '../../raft/types.ts';
import { LogThrottle } from '../../../lib/log-throttle.ts';

/**
 * How often to check, during a write, whether timers still fire on time. Even if a check is late, this much of its time
 * counts against the disk. A write needs the process to run only a few times, so a write that outlasts many checks is
 * stuck.
 */
const probeMs = 20;
/** Timers are late by up to this much on any machine. */
const usualLatenessMs = 2;

export interface DiskWatchOptions {
  readonly core: Pick<RaftCore, 'status'>;
  readonly timings: () => Timings;
  readonly clock: Clock;
  readonly log: Log;
  /** When the oldest pending write was handed to the store; null if nothing is pending. */
  readonly oldestSinceMs: () => number | null;
  /** Called when the disk has not responded for too long, and when it responds again. */
  readonly onStalled: (isStalled: boolean) => void;
}

/**
 * Finds out why a write takes too long: because of the disk, or because this process does not get to run. In the latter
 * case its timers are late too. That time is not the disk's, since the process could neither start the write nor notice
 * its end.
 */
export class DiskWatch {
  readonly #options: DiskWatchOptions;
  readonly #throttle: LogThrottle;
  /** When the disk last completed a write. */
  #answeredMs = -Infinity;
  /** When the next check of the timers is due; null if none is planned. */
  #probeDueMs: number | null = null;
  #cancelProbe: (() => void) | null = null;
  /** By how much the checks were late since the disk last answered. */
  #lateMs = 0;
  #isStalled = false;
  #isStopped = false;

  constructor(options: DiskWatchOptions) {
    this.#options = options;
    this.#throttle = new LogThrottle(options.clock);
  }

  /** Call this when a write was handed to the store. */
  began(nowMs: number): void {
    if (this.#probeDueMs === null && !this.#isStopped) this.#planProbe(nowMs);
  }

  /** Call this when the disk has completed a write. */
  answered(nowMs: number): void {
    this.#answeredMs = nowMs;
    this.#lateMs = 0;
  }

  /** Reports and logs if the disk does not respond, or responds again. */
  check(nowMs: number): void {
    const { core, log, onStalled, timings } = this.#options;
    const sinceMs = this.#waitsSinceMs();
    const waitedMs = sinceMs === null ? 0 : nowMs - sinceMs;
    // This cheap check comes first because it usually settles the question. Below, a disk that is known to be slow gets
    // more time.
    if (waitedMs <= timings().electionTimeoutMaxMs && !this.#isStalled) return;
    const { diskTimeoutMs, role, term } = core.status();
    const timersLateMs = this.#lateMs + this.#overdueMs(nowMs);
    const fields = { term, role, waitedMs, timersLateMs };
    const isStalled = waitedMs - timersLateMs > diskTimeoutMs;
    if (!isStalled && waitedMs > diskTimeoutMs) this.#logBusy(fields);
    if (isStalled === this.#isStalled) return;
    this.#isStalled = isStalled;
    if (isStalled) log.error(fields, 'the disk is not responding: this node will not lead until it does');
    else log.warn(fields, 'the disk is responding again');
    onStalled(isStalled);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelProbe?.();
  }

  #logBusy(fields: { readonly waitedMs: number; readonly timersLateMs: number }): void {
    const repeated = this.#throttle.record('busy');
    if (repeated === null) return;
    const [waited, late] = [fields.waitedMs, fields.timersLateMs].map(Math.round);
    this.#options.log.warn(
      fields,
      `this machine is too busy: a write has taken ${waited} ms so far, and for ${late} ms of them this process did not ` +
        `get to run. Give it more processor time and memory, or choose slower timings${repeated.ending}`,
    );
  }

  /** When the wait for the disk's next answer began; null if nothing is pending. */
  #waitsSinceMs(): number | null {
    const sinceMs = this.#options.oldestSinceMs();
    return sinceMs === null ? null : Math.max(sinceMs, this.#answeredMs);
  }

  /** By how much the planned check is late already. Only time in which a write was pending counts. */
  #overdueMs(nowMs: number): number {
    const sinceMs = this.#waitsSinceMs();
    if (this.#probeDueMs === null || sinceMs === null) return 0;
    const overdueMs = nowMs - Math.max(this.#probeDueMs, sinceMs);
    return overdueMs > usualLatenessMs ? overdueMs : 0;
  }

  #planProbe(nowMs: number): void {
    this.#probeDueMs = nowMs + probeMs;
    this.#cancelProbe = this.#options.clock.at(this.#probeDueMs, () => this.#probe());
  }

  #probe(): void {
    const nowMs = this.#options.clock.nowMs();
    this.#lateMs += this.#overdueMs(nowMs);
    this.#probeDueMs = null;
    if (this.#options.oldestSinceMs() !== null) this.#planProbe(nowMs);
  }
}
