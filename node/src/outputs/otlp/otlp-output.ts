import { type Clock, sleepUntil, waitUntil } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import { buildReport, type ReportInput } from '../../load/aggregate/build-report.ts';
import type { ObservedRun, Output, RunOutput } from '../../load/running.ts';
import type { Metric } from '../../report/metrics/metrics-page.ts';
import { runMetrics } from '../../report/metrics/run-metrics.ts';
import type { OtlpSettings } from '../../settings/outputs.ts';
import type { Push, PushFailure } from './collector.ts';
import { requestsOf } from './messages.ts';

/** How often an output that has nothing to push checks again. */
const checkEveryMs = 250;
/** No later push makes up for the last one, so it is retried. All its requests together may take two timeouts. */
const lastPush = { attempts: 3, pauseMs: 500, timeouts: 2 };

interface Limits {
  readonly pointsPerRequest: number;
  /** The least distance between the timestamps of a series. */
  readonly spacingMs: number;
  /** The least time between the end of a push and the next push. */
  readonly pauseMs: number;
}

/** Building a request of this size takes a few milliseconds, on the thread that sends the leader's heartbeats. */
const commonLimits: Limits = { pointsPerRequest: 500, spacingMs: 1, pauseMs: 0 };
/** Google takes one point of a series in 5 seconds, which may refer to its timestamp or to its arrival. */
const googleLimits: Limits = { pointsPerRequest: 200, spacingMs: 5_000, pauseMs: 5_100 };

/** These attributes differ between the nodes, so a new leader would begin new series that count everything again. */
const namesMachine =
  /^(host|os|process|container|faas|k8s\.(pod|node|container|replicaset))\.|^cloud\.(region|availability_zone|resource_id)$/;

export interface OtlpOptions {
  readonly settings: OtlpSettings;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Pushes the totals of a run since its start. Every value, attribute and timestamp follows from the measurements alone.
 * So a new leader continues the same series, and a push that is repeated or arrives late changes nothing.
 * OpenTelemetry's SDK is not used, because these metrics are already aggregated.
 */
export function otlpOutput(options: OtlpOptions, push: Push): Output {
  return (run) => new OtlpPusher(run, push, options);
}

class OtlpPusher implements RunOutput {
  readonly #run: ObservedRun;
  readonly #push: Push;
  readonly #options: OtlpOptions;
  readonly #limits: Limits;
  readonly #closing = new AbortController();
  readonly #pushing: Promise<void>;
  /** The latest timestamp that this node or an earlier leader may have used, as a run time. */
  #usedMs = -1;
  /** When the pause after the latest push ends. */
  #pausedUntilMs = -Infinity;
  /** The latest failure that had a Retry-After, and when that time ends. */
  #throttle: { readonly failure: PushFailure; readonly untilMs: number } | null = null;
  #hasWarned = false;
  #problems: readonly string[] = [];

  constructor(run: ObservedRun, push: Push, options: OtlpOptions) {
    this.#run = run;
    this.#push = push;
    this.#options = options;
    this.#limits = options.settings.isGoogle ? googleLimits : commonLimits;
    this.#pushing = this.#pushRegularly().catch((error: unknown) => this.#logBug(error));
  }

  async close(): Promise<void> {
    // A leader that shuts down may lose its role while the push in progress is being cancelled.
    const isReporter = this.#run.isReporter();
    this.#closing.abort();
    await this.#pushing;
    if (isReporter) await this.#pushLast().catch((error: unknown) => this.#logBug(error));
  }

  problems(): readonly string[] {
    return this.#problems;
  }

  async #pushRegularly(): Promise<void> {
    const { clock, settings } = this.#options;
    const { signal } = this.#closing;
    let nextMs = clock.nowMs() + checkEveryMs;
    while (await waitUntil(clock, nextMs, signal)) {
      nextMs = clock.nowMs() + checkEveryMs;
      const input = this.#run.input();
      // The leader may be a second ahead of this replica.
      if (!this.#run.isReporter()) this.#usedMs = this.#timestampOf(input) + 1_000;
      // The final totals are left to the last push, because Google refuses them a second time.
      if (input.settled || !this.#isNew(input)) continue;
      this.#usedMs = this.#timestampOf(input);
      nextMs = clock.nowMs() + settings.intervalMs;
      const failure = await this.#send(input, (request) => this.#attempt(request, signal));
      this.#pausedUntilMs = clock.nowMs() + this.#limits.pauseMs;
      nextMs = Math.max(nextMs, this.#pausedUntilMs, this.#throttle?.untilMs ?? 0);
      if (signal.aborted) return;
      if (failure !== null && !this.#hasWarned)
        this.#warn(failure, 'the run continues, and the next push that succeeds catches up');
    }
  }

  async #pushLast(): Promise<void> {
    const { clock, settings } = this.#options;
    const input = this.#run.input();
    // A new leader cannot know whether the old one has pushed the final totals, so it pushes them again.
    if (input.settled) this.#usedMs = -1;
    if (!this.#isNew(input)) return;
    if (this.#pausedUntilMs > clock.nowMs()) await sleepUntil(clock, this.#pausedUntilMs);
    const limit = new AbortController();
    const deadlineMs = clock.nowMs() + lastPush.timeouts * settings.timeoutMs;
    const cancel = clock.at(deadlineMs, () => limit.abort());
    const failure = await this.#send(input, (request) => this.#retry(request, deadlineMs, limit.signal)).finally(
      cancel,
    );
    const consequence =
      'this was the last push, so the collector may lack the end of the run; use the totals of the report';
    if (failure !== null) this.#problems = [this.#warn(failure, consequence)];
  }

  /** Repeats only the request that failed, because Google refuses the points that it already has. */
  async #retry(request: object, deadlineMs: number, signal: AbortSignal): Promise<PushFailure | null> {
    const { clock } = this.#options;
    for (let attempt = 1; ; attempt++) {
      const throttle = this.#throttle;
      if (throttle !== null && throttle.untilMs >= deadlineMs)
        return {
          ...throttle.failure,
          why: `${throttle.failure.why}; to wait longer, raise OTEL_EXPORTER_OTLP_TIMEOUT`,
        };
      if (throttle !== null && throttle.untilMs > clock.nowMs()) await sleepUntil(clock, throttle.untilMs);
      const failure = await this.#attempt(request, signal);
      if (failure?.kind !== 'transient' || attempt === lastPush.attempts) return failure;
      if (!(await waitUntil(clock, clock.nowMs() + lastPush.pauseMs, signal))) return failure;
    }
  }

  async #attempt(request: object, signal: AbortSignal): Promise<PushFailure | null> {
    const failure = await this.#push(request, signal);
    if (failure?.retryAfterMs !== undefined)
      this.#throttle = { failure, untilMs: this.#options.clock.nowMs() + failure.retryAfterMs };
    return failure;
  }

  /** Returns whether the load has begun and has a new timestamp. Receivers refuse a second value for the same one. */
  #isNew(input: ReportInput): boolean {
    const hasBegun = input.run.startedAt !== null && input.run.state !== 'scheduled' && !input.neverBegan;
    return hasBegun && this.#timestampOf(input) >= this.#usedMs + this.#limits.spacingMs;
  }

  /** Returns the run time that the measurements reach. The final totals come as soon after all others as they may. */
  #timestampOf({ nodes, settled }: ReportInput): number {
    const seconds = nodes.reduce((most, { lastInterval }) => Math.max(most, lastInterval + 1), 0);
    return seconds * 1_000 + (settled ? this.#limits.spacingMs : 0);
  }

  async #send(
    input: ReportInput,
    deliver: (request: object) => Promise<PushFailure | null>,
  ): Promise<PushFailure | null> {
    const shared = Object.entries(this.#options.settings.resource).filter(([name]) => !namesMachine.test(name));
    const startUnixMs = Date.parse(input.run.startedAt!);
    const requests = requestsOf(runMetrics(buildReport(input), input).filter(isPushed), {
      resource: { ...Object.fromEntries(shared), 'service.instance.id': this.#run.id },
      startUnixMs,
      unixMs: startUnixMs + this.#timestampOf(input),
      histograms: this.#options.settings.histograms,
      pointsPerRequest: this.#limits.pointsPerRequest,
    });
    let rejection: PushFailure | null = null;
    for (const request of requests) {
      const failure = await deliver(request);
      // A collector that refuses some points may still accept those of the next request.
      if (failure?.kind === 'rejected') rejection ??= failure;
      else if (failure !== null) return failure;
    }
    return rejection;
  }

  /** Logs the warning, and returns it. */
  #warn({ why }: PushFailure, consequence: string): string {
    const { log, settings } = this.#options;
    this.#hasWarned = true;
    // The rest of the URL may hold a secret.
    const warning = `could not push metrics to ${settings.url.origin} (${why}); ${consequence}`;
    log.warn({ run: this.#run.id }, warning);
    return warning;
  }

  #logBug(error: unknown): void {
    this.#options.log.error({ run: this.#run.id, err: error }, `stopped pushing metrics: ${String(error)}`);
  }
}

/** Leaves out an old second name, and the times at the quantiles of the whole run, which the histograms replace. */
const isPushed = ({ name, labelNames }: Metric): boolean =>
  name !== 'tutti_request_errors_by_category' && !(labelNames.includes('quantile') && name.endsWith('_seconds'));
