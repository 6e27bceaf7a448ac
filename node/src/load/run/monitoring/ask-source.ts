import { type Clock, waitUntil } from '../../../lib/clock.ts';
import { formatRunTime } from '../../../lib/text/format-number.ts';
import { unlessAborted } from '../../../lib/async/deferred.ts';
import type { Reading } from '../../measure/metrics/readings.ts';
import type { MetricQuery, Monitoring } from '../../plan/monitoring.ts';
import { noSeriesAdvice, withZeros } from './place-samples.ts';
import { partsOf } from './promql.ts';
import { type MetricSource, QueryFailure, serverTimeMs } from './query-range.ts';
import { askFor, readMetric } from './read-metric.ts';

// When to ask a source, and for how long to keep asking: once before the load, and after it until its end has arrived.

export interface Asking {
  readonly source: MetricSource;
  readonly monitoring: Monitoring;
  readonly clock: Clock;
  readonly unixMs: () => number;
  /** Until this time of the clock, Google may refuse a role because it is new. */
  readonly roleDueMs: number;
}

export interface MeasuredTime {
  readonly startUnixMs: number;
  readonly durationMs: number;
}

const isGoogle = ({ monitoring }: Asking): boolean => monitoring.googleProject !== undefined;

const retryEveryMs = { transient: 1_000, forbidden: 10_000 };
const maxAttempts = 4;
/** Prometheus answers 503 until it has read its log, and Compose starts it together with the nodes. */
const startingMs = 60_000;

const interrupted = (): QueryFailure => new QueryFailure('the wait for its values was ended');

/** Repeats a request while its failure may pass: a few times, or until `patientUntilMs`. Rejects with the last failure. */
async function patiently<Result>(
  asking: Asking,
  request: () => Promise<Result>,
  signal: AbortSignal,
  { patientUntilMs = 0, onForbidden = (_reason: string): void => {} } = {},
): Promise<Result> {
  const { clock, roleDueMs } = asking;
  for (let attempt = 1; ; attempt++) {
    try {
      return await unlessAborted(request(), signal, interrupted);
    } catch (error) {
      if (!(error instanceof QueryFailure) || error.kind === 'final') throw error;
      const isForbidden = error.kind === 'forbidden';
      const mayPass = isForbidden
        ? isGoogle(asking) && clock.nowMs() < roleDueMs
        : attempt < maxAttempts || clock.nowMs() < patientUntilMs;
      if (!mayPass) throw error;
      if (isForbidden && attempt === 1) onForbidden(error.message);
      if (!(await waitUntil(clock, clock.nowMs() + retryEveryMs[error.kind], signal))) throw interrupted();
    }
  }
}

/** Asks each query once. Rejects with a `QueryFailure` that names the metric if the source refuses one. */
export async function checkQueries(asking: Asking, warn: (text: string) => void, signal: AbortSignal): Promise<void> {
  const { source, monitoring, clock, unixMs } = asking;
  const patientUntilMs = clock.nowMs() + startingMs;
  const onForbidden = (reason: string): void => warn(`waiting for a new role to take effect: ${reason}`);
  for (const { name, query, zeroWith } of monitoring.queries) {
    const atMs = unixMs() - (isGoogle(asking) ? monitoring.delayMs : 0);
    const request = (): ReturnType<typeof askFor> =>
      askFor(source, query, { startMs: atMs, endMs: atMs, stepMs: 60_000 }, signal);
    const awaitStart = (error: unknown): ReturnType<typeof askFor> => {
      if (!(error instanceof QueryFailure) || error.status !== 503 || isGoogle(asking)) throw error;
      warn(`${error.message}; it may be starting, so tutti keeps asking for a minute`);
      return patiently(asking, request, signal, { patientUntilMs });
    };
    const { series } = await patiently(asking, request, signal, { onForbidden })
      .catch(awaitStart)
      .catch((error: unknown) => {
        throw error instanceof QueryFailure
          ? new QueryFailure(`the metric ${name} cannot be read: ${error.message}`)
          : error;
      });
    if (series.length === 0 && zeroWith === undefined)
      warn(
        `the metric ${name} has no series yet; unless the service is at zero, ${noSeriesAdvice(partsOf(query).windowMs)}`,
      );
  }
}

/** Prometheus refuses more than 11,000 steps. */
const maxSteps = 10_000;
/** A stop should not take long, but the charts of a long run are worth a moment. */
const afterStopMs = 2_000;
/** Clocks that differ by less are close enough for a timeline of seconds. */
const maxSkewMs = 2_000;

/**
 * Waits until the source has the end of the run, or its delay is over, and returns a reading for each query. A failure
 * of the source is part of the reading. After a `stop`, it returns what has arrived, and all readings are `missing`.
 */
export async function readQueries(asking: Asking, run: MeasuredTime, stop: AbortSignal): Promise<readonly Reading[]> {
  const { clock, monitoring, unixMs } = asking;
  const dueMs =
    clock.nowMs() + Math.min(monitoring.delayMs, run.startUnixMs + run.durationMs + monitoring.delayMs - unixMs());
  // Google shows its series one by one, so a sample from after the load does not prove that all have arrived.
  if (isGoogle(asking)) await waitUntil(clock, dueMs, stop);
  const readings = new Map<string, Reading>();
  /** The metrics that the source has answered, unlike those that it has refused. */
  const answered = new Set<string>();
  const skewMs = stop.aborted || isGoogle(asking) ? 0 : await skewOf(asking, stop);

  /** Returns the queries to ask again. */
  const readEach = async (queries: readonly MetricQuery[], signal: AbortSignal): Promise<readonly MetricQuery[]> => {
    const open: MetricQuery[] = [];
    let outage: QueryFailure | undefined;
    for (const query of queries) {
      const { name } = query;
      try {
        // A source that is down need not be waited for once more for each metric.
        if (outage) throw outage;
        const request = (): ReturnType<typeof readMetric> =>
          readMetric(asking.source, query, timesOf(asking, run, skewMs), signal);
        const { isWhole, ...reading } = await patiently(asking, request, signal, { patientUntilMs: dueMs });
        readings.set(name, reading);
        answered.add(name);
        if (!isWhole) open.push(query);
      } catch (error) {
        if (!(error instanceof QueryFailure)) throw error;
        if (error.kind === 'transient') outage = error;
        readings.set(name, { series: [], ...readings.get(name), name, missing: error.message });
        answered.delete(name);
        if (signal.aborted) open.push(query);
      }
    }
    return open;
  };

  let open = monitoring.queries;
  for (let isLast = false; open.length > 0 && !isLast && !stop.aborted;) {
    const beganMs = clock.nowMs();
    isLast = beganMs >= dueMs;
    open = await readEach(open, stop);
    // Large answers are asked for less often.
    const pauseMs = Math.max(1_000, 5 * (clock.nowMs() - beganMs));
    if (open.length > 0) await waitUntil(clock, Math.min(dueMs, clock.nowMs() + pauseMs), stop);
  }
  if (stop.aborted) {
    const late = new AbortController();
    const cancel = clock.at(clock.nowMs() + afterStopMs, () => late.abort());
    await readEach(open, late.signal).finally(cancel);
    for (const { name } of open) readings.set(name, { ...readings.get(name)!, missing: interrupted().message });
  }
  const skewNote = `the clock of the source was ${formatRunTime(Math.abs(skewMs))} ${skewMs > 0 ? 'ahead' : 'behind'}, and its times are corrected`;
  return monitoring.queries.map(({ name, zeroWith }) => {
    const reading = readings.get(name)!;
    if (zeroWith !== undefined && answered.has(name)) return withZeros(reading, readings.get(zeroWith)!);
    return skewMs === 0 ? reading : { ...reading, notes: [...(reading.notes ?? []), skewNote] };
  });
}

function timesOf(asking: Asking, run: MeasuredTime, skewMs: number): Parameters<typeof readMetric>[2] {
  const [minStepMs, sampleMs] = isGoogle(asking) ? [10_000, 60_000] : [1_000, 15_000];
  const { durationMs } = run;
  const startUnixMs = run.startUnixMs + skewMs;
  // A node that takes over long after the load needs no more of the time since then.
  const endMs = Math.min(asking.unixMs() + skewMs, startUnixMs + durationMs + asking.monitoring.delayMs + sampleMs);
  const stepMs = minStepMs * Math.max(1, Math.ceil((endMs - startUnixMs) / maxSteps / minStepMs));
  const startMs = stepMs * Math.floor(Math.min(startUnixMs, endMs) / stepMs);
  return { startUnixMs, durationMs, sampleMs, isPrometheus: !isGoogle(asking), range: { startMs, endMs, stepMs } };
}

/** Returns by how much the clock of the source is ahead, or 0 if it is not clearly so, or does not tell. */
async function skewOf({ source, unixMs }: Asking, signal: AbortSignal): Promise<number> {
  const beforeMs = unixMs();
  // The queries that follow meet the same failure, and report it.
  const serverMs = await unlessAborted(serverTimeMs(source, signal), signal, interrupted).catch(() => null);
  const afterMs = unixMs();
  if (serverMs === null || (serverMs > beforeMs - maxSkewMs && serverMs < afterMs + maxSkewMs)) return 0;
  return Math.round(serverMs - (beforeMs + afterMs) / 2);
}
