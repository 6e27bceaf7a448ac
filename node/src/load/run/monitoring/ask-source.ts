import { type Clock, waitUntil } from '../../../lib/clock.ts';
import { unlessAborted } from '../../../lib/async/deferred.ts';
import { waitForRole } from '../../../lib/async/new-role.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { Reading } from '../../measure/metrics/readings.ts';
import type { MetricQuery, Monitoring } from '../../plan/monitoring.ts';
import { noSeriesAdvice, withZeros } from './place-samples.ts';
import { partsOf } from './promql.ts';
import { hurried, type MetricSource, QueryFailure } from './query-range.ts';
import { askFor, readMetric, unmatchedIn } from './read-metric.ts';
import { type MeasuredTime, sourceOffsetMs, TimeOfLoad } from './time-of-load.ts';

// When to ask a source, and for how long to keep asking: once before the load, and after it until its end has arrived.

export interface Asking {
  readonly source: MetricSource;
  readonly monitoring: Monitoring;
  readonly clock: Clock;
  readonly unixMs: () => number;
  /** Until this time of the clock, Google may refuse a role because it is new. */
  readonly roleDueMs: number;
}

const isGoogle = ({ monitoring }: Asking): boolean => monitoring.googleProject !== undefined;

const lacksRole = (asking: Asking, thrown: unknown): boolean =>
  isGoogle(asking) && thrown instanceof QueryFailure && thrown.kind === 'forbidden';

const retryEveryMs = 1_000;
const maxAttempts = 4;
/** A request that has failed this slowly is not repeated, because nobody sees what the run is waiting for. */
const slowFailureMs = 10_000;
/** Prometheus answers 503 until it has read its log, and Compose starts it together with the nodes. */
const startingMs = 60_000;

const interrupted = (): QueryFailure => new QueryFailure('the wait for its values was ended');

/** Repeats a request while its failure may pass: a few times, or until `patientUntilMs`. Rejects with the last failure. */
async function patiently<Result>(
  { clock }: Asking,
  request: () => Promise<Result>,
  signal: AbortSignal,
  patientUntilMs = 0,
): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    const beganMs = clock.nowMs();
    try {
      return await unlessAborted(request(), signal, interrupted);
    } catch (error) {
      if (!(error instanceof QueryFailure) || error.kind !== 'transient') throw error;
      const mayPass =
        (attempt < maxAttempts && clock.nowMs() - beganMs < slowFailureMs) || clock.nowMs() < patientUntilMs;
      if (!mayPass) throw error;
      if (!(await waitUntil(clock, clock.nowMs() + retryEveryMs, signal))) throw interrupted();
    }
  }
}

/** Asks each query once. Rejects with a `QueryFailure` that names the metric if the source refuses one. */
export async function checkQueries(asking: Asking, warn: (text: string) => void, signal: AbortSignal): Promise<void> {
  const { source, monitoring, clock, unixMs } = asking;
  const patientUntilMs = clock.nowMs() + startingMs;
  const roleWait = { ...asking, onWaiting: warn };
  for (const { name, query, zeroWith } of monitoring.queries) {
    const atMs = unixMs() - (isGoogle(asking) ? monitoring.delayMs : 0);
    const request = (): ReturnType<typeof askFor> =>
      askFor(source, query, { startMs: atMs, endMs: atMs, stepMs: 60_000 }, signal);
    const awaitStart = (error: unknown): ReturnType<typeof askFor> => {
      if (!(error instanceof QueryFailure) || error.status !== 503 || isGoogle(asking)) throw error;
      warn(`${error.message}; it may be starting, so tutti keeps asking for a minute`);
      return patiently(asking, request, signal, patientUntilMs);
    };
    const ask = (): ReturnType<typeof askFor> => patiently(asking, request, signal);
    const { series } = await waitForRole(ask, (thrown) => lacksRole(asking, thrown), roleWait, signal)
      .catch(awaitStart)
      .catch((error: unknown) => {
        throw error instanceof QueryFailure
          ? new QueryFailure(`the metric ${name} cannot be read: ${error.message}`)
          : error;
      });
    if (series.length === 0 && zeroWith === undefined)
      warn(
        `the metric ${name} has no series yet; unless the service is at zero, ${noSeriesAdvice(partsOf(query).shortestWindowMs)}`,
      );
    const unmatched = series.length > 0 && !isGoogle(asking) && (await unmatchedIn(source, query, atMs, signal));
    if (unmatched)
      warn(
        `in the metric ${name}, no series matches ${unmatched} yet; unless it exists only after its first event, check its names`,
      );
  }
}

/** Returns what to add to the clock to get the time of the source, if it tells. Rejects with a `QueryFailure`. */
export const askTime = (asking: Asking, signal: AbortSignal): Promise<number | undefined> =>
  patiently(asking, () => sourceOffsetMs(asking, signal), signal);

/** Prometheus refuses more than 11,000 steps. */
const maxSteps = 10_000;
/** The time for the last requests. Each gets half of what is left, so one that hangs leaves time for the next. */
const afterDelayMs = 30_000;
/** A stop should not take long, but the charts of a long run are worth a moment. */
const afterStopMs = 4_000;
/** A source that fails just when the delay is over gets a few more attempts. */
const lastAttemptsMs = 3_000;

/** What one attempt has found out about a metric. */
interface Attempt {
  readonly reading: Reading;
  /** Whether the values are those of the load, and not a failure. */
  readonly isAnswered: boolean;
  /** Until how long after the delay another attempt is worthwhile, or null if none is. */
  readonly againWithinMs: number | null;
}

/**
 * Waits until the source has the end of the run, or its delay is over, and returns a reading for each query. A failure
 * of the source is part of the reading. After a `stop`, it returns what has arrived, and open readings are `missing`.
 */
export async function readQueries(asking: Asking, run: MeasuredTime, stop: AbortSignal): Promise<readonly Reading[]> {
  const { clock, monitoring } = asking;
  const time = new TimeOfLoad(asking, run);
  const dueMs = Math.max(clock.nowMs(), Math.min(clock.nowMs(), time.endMs) + monitoring.delayMs);
  // Google shows its series one by one, so a sample from after the load does not prove that all have arrived.
  if (isGoogle(asking)) await waitUntil(clock, dueMs, stop);

  const isStopped = (): boolean => stop.aborted;
  const follow = async (query: MetricQuery): Promise<Attempt> => {
    let last: Attempt | undefined;
    while (!isStopped()) {
      const beganMs = clock.nowMs();
      last = await attempt(endingAt(asking, dueMs + afterDelayMs), query, time, stop, last);
      if (isStopped()) break;
      // An answer may be as old as its request, but a failure is as new as its end.
      const knownMs = last.isAnswered ? beganMs : clock.nowMs();
      if (last.againWithinMs === null || knownMs >= dueMs + last.againWithinMs) return last;
      // Large answers are asked for less often.
      const pauseMs = last.isAnswered ? Math.max(1_000, 5 * (clock.nowMs() - beganMs)) : retryEveryMs;
      await waitUntil(clock, Math.min(dueMs + last.againWithinMs, clock.nowMs() + pauseMs), stop);
    }
    const never = new AbortController().signal;
    last = await attempt(endingAt(asking, clock.nowMs() + afterStopMs), query, time, never, last);
    return { ...last, reading: { ...last.reading, missing: interrupted().message }, isAnswered: false };
  };
  // No metric waits for another, whose query may hang.
  const attempts = await Promise.all(monitoring.queries.map(follow));
  return monitoring.queries.map(({ zeroWith }, at) => {
    const { reading, isAnswered } = attempts[at]!;
    const other = attempts.find((each) => each.reading.name === zeroWith);
    return other !== undefined && isAnswered ? withZeros(reading, other.reading) : reading;
  });
}

/** Never rejects. A failure keeps the values of the `earlier` attempt for the charts. */
async function attempt(
  asking: Asking,
  query: MetricQuery,
  time: TimeOfLoad,
  signal: AbortSignal,
  earlier: Attempt | undefined,
): Promise<Attempt> {
  const { name } = query;
  try {
    const { isWhole, ...reading } = await readMetric(asking.source, query, timesOf(asking, time), signal);
    // Only a check after the values shows that no clock was set before they were read.
    const { missing, notes, isSettled } = await time.check(asking.source, signal);
    if (missing !== undefined)
      return { reading: { name, series: [], missing }, isAnswered: false, againWithinMs: isSettled ? null : 0 };
    return {
      reading: notes.length === 0 ? reading : { ...reading, notes: [...(reading.notes ?? []), ...notes] },
      isAnswered: true,
      againWithinMs: isWhole && isSettled ? null : 0,
    };
  } catch (error) {
    const missing = error instanceof Error ? error.message : TuttiError.from(error).message;
    const kind = error instanceof QueryFailure ? error.kind : 'final';
    const isNewRole = lacksRole(asking, error) && asking.clock.nowMs() < asking.roleDueMs;
    return {
      reading: { series: [], ...earlier?.reading, name, missing },
      isAnswered: false,
      againWithinMs: kind === 'transient' || isNewRole ? lastAttemptsMs : null,
    };
  }
}

/** Lets no request take more than half of the time that is left until `endMs`. */
const endingAt = (asking: Asking, endMs: number): Asking => ({
  ...asking,
  source: hurried(asking.source, () => Math.max(0, endMs - asking.clock.nowMs()) / 2),
});

function timesOf(asking: Asking, { startUnixMs, durationMs, nowUnixMs }: TimeOfLoad): Parameters<typeof readMetric>[2] {
  const [minStepMs, sampleMs] = isGoogle(asking) ? [10_000, 60_000] : [1_000, 15_000];
  // A node that takes over long after the load needs no more of the time since then.
  const endMs = Math.min(nowUnixMs, startUnixMs + durationMs + asking.monitoring.delayMs + sampleMs);
  const stepMs = minStepMs * Math.max(1, Math.ceil((endMs - startUnixMs) / maxSteps / minStepMs));
  const startMs = stepMs * Math.floor(Math.min(startUnixMs, endMs) / stepMs);
  return { startUnixMs, durationMs, sampleMs, isPrometheus: !isGoogle(asking), range: { startMs, endMs, stepMs } };
}
