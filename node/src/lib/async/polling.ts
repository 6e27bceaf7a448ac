import { type Backoff, backoffMs } from './backoff.ts';
import type { RetryTiming } from '../clock.ts';
import { TuttiError } from '../errors.ts';

export interface PollingOptions<Result> extends RetryTiming {
  readonly request: (signal: AbortSignal) => Promise<Result>;
  /** Returns how many milliseconds after the start of this request the next one is due. */
  readonly onAnswer: (result: Result) => number;
  /** Called after each failed request. The pause before the next request begins at this call. */
  readonly onFailure: (error: TuttiError) => void;
  readonly backoff: Backoff;
  /** Returns whether a failure makes the next pause longer. By default, every failure does. */
  readonly isOutage?: (error: TuttiError) => boolean;
  /** The shortest pause after a failure, even if `backoff` gives a shorter one. */
  readonly minPauseMs?: number;
}

/**
 * Repeats a request until the returned function is called, which aborts the current request. After that, no callback is
 * called. The pause grows with each consecutive failure.
 */
export function startPolling<Result>(options: PollingOptions<Result>): () => void {
  const { clock, onAnswer, onFailure, random, backoff, minPauseMs = 0 } = options;
  const ended = new AbortController();
  const { signal } = ended;
  let failures = 0;
  let cancelNext: () => void = () => undefined;
  const next = (atMs: number): void => {
    // The callback may have stopped the polling.
    if (!signal.aborted) cancelNext = clock.at(atMs, poll);
  };
  const failed = (error: TuttiError): void => {
    failures = options.isOutage?.(error) === false ? 1 : failures + 1;
    const fromMs = clock.nowMs();
    onFailure(error);
    next(fromMs + Math.max(minPauseMs, backoffMs(failures, random, backoff)));
  };
  function poll(): void {
    const startedMs = clock.nowMs();
    options.request(signal).then(
      (result) => {
        if (signal.aborted) return;
        failures = 0;
        next(startedMs + onAnswer(result));
      },
      (thrown: unknown) => {
        if (!signal.aborted) failed(TuttiError.from(thrown));
      },
    );
  }
  poll();
  return () => {
    ended.abort();
    cancelNext();
  };
}
