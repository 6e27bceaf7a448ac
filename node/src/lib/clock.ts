/**
 * The clock that is passed to everything that needs time. `nowMs` returns fractional milliseconds of the system's
 * monotonic clock (CLOCK_MONOTONIC). All processes of a machine share that clock, so a time may be sent to a child
 * process, but never to another machine (ARCHITECTURE.md, "Run time").
 */
export interface Clock {
  nowMs(): number;
  /** Calls back once when `atMs` is reached, and never for Infinity. The returned function cancels the call. */
  at(atMs: number, callback: () => void): () => void;
}

/** What a loop needs to time its retries: a clock, and randomness, so that clients do not all retry at once. */
export interface RetryTiming {
  readonly clock: Clock;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
}

// performance.now() takes 30 ns and hrtime.bigint() 100 ns. Both read CLOCK_MONOTONIC, so a constant offset converts
// one to the other.
const originMs = readOrigin();

/**
 * Reads both clocks at the same moment, because any time between the readings becomes an error between processes. The
 * first calls of a process take 1.1 to 4 ms and later ones 0.4 us, so the quickest of several readings is used.
 */
function readOrigin(): number {
  let narrowestMs = Infinity;
  let origin = 0;
  for (let reading = 0; reading < 20; reading += 1) {
    const beforeMs = performance.now();
    const monotonic = Number(process.hrtime.bigint()) / 1e6;
    const afterMs = performance.now();
    if (afterMs - beforeMs >= narrowestMs) continue;
    narrowestMs = afterMs - beforeMs;
    origin = monotonic - (beforeMs + afterMs) / 2;
  }
  return origin;
}

/** Returns the milliseconds of CLOCK_MONOTONIC, which are comparable between the processes of one machine. */
export function monotonicMs(): number {
  return originMs + performance.now();
}

/** One day. setTimeout fires after 1 ms if it is given Infinity or more than 2^31 ms. */
const longestTimerMs = 24 * 60 * 60 * 1000;

export const systemClock: Clock = {
  nowMs: monotonicMs,
  at(atMs, callback) {
    let timer: NodeJS.Timeout;
    const arm = (): void => {
      const leftMs = atMs - monotonicMs();
      timer = leftMs > longestTimerMs ? setTimeout(arm, longestTimerMs) : setTimeout(callback, Math.max(0, leftMs));
    };
    arm();
    return () => clearTimeout(timer);
  },
};

/** Resolves with true when the clock reaches `atMs`, or with false as soon as `signal` is aborted. */
export function waitUntil(clock: Clock, atMs: number, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return Promise.resolve(false);
  return new Promise((resolve) => {
    const end = (isReached: boolean): void => {
      cancel();
      signal.removeEventListener('abort', abort);
      resolve(isReached);
    };
    const abort = (): void => end(false);
    const cancel = clock.at(atMs, () => end(true));
    signal.addEventListener('abort', abort, { once: true });
  });
}

export const sleepUntil = (clock: Clock, atMs: number): Promise<void> =>
  new Promise((resolve) => void clock.at(atMs, resolve));

export const sleep = (clock: Clock, ms: number): Promise<void> => sleepUntil(clock, clock.nowMs() + ms);
