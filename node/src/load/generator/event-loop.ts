import { monotonicMs, systemClock, type Clock } from '../../lib/clock.ts';

/**
 * How long one kind of work may keep the event loop before responses are read again. A response is timed when it is
 * read, so this bounds how much of the generator's own time can pass for the target's.
 */
export const sliceMs = 1;

/** The event loop of a generator. Tests simulate it. A timer that is already due runs once the sockets have been read. */
export interface EventLoop extends Clock {
  /** The time so far in which the loop was not waiting for events. */
  busyMs(): number;
  /** The processor time of the process so far. */
  cpuMs(): number;
}

export const systemLoop: EventLoop = {
  nowMs: monotonicMs,
  at(atMs, callback) {
    // Even a timer of 0 ms would leave the processor idle for a millisecond.
    if (atMs > monotonicMs()) return systemClock.at(atMs, callback);
    const immediate = setImmediate(callback);
    return () => clearImmediate(immediate);
  },
  busyMs: () => performance.now() - performance.nodeTiming.idleTime,
  cpuMs() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000;
  },
};
