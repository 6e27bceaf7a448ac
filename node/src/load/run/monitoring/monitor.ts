import { type Clock, systemClock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { compacted, type Reading } from '../../measure/metrics/readings.ts';
import type { Plan } from '../../plan/plan.ts';
import type { SecretValues } from '../../plan/secrets.ts';
import type { Asking } from './ask-source.ts';
import type { SourceSettings } from './sources.ts';
import type { MeasuredTime } from './time-of-load.ts';

/** The settings of a machine that apply to the queries of plans. */
export interface MonitorSettings extends SourceSettings {
  readonly googleRoleWaitSecs?: number;
}

/** A plan with `monitoring`, and a way to get its secrets on this machine. */
export interface MonitoredPlan {
  readonly plan: Plan;
  readonly secrets: () => Promise<SecretValues>;
}

/** Reads the target's own metrics for the plans that run on this machine. */
export class Monitor {
  readonly #settings: MonitorSettings;
  readonly #clock: Clock;
  readonly #unixMs: () => number;
  readonly #roleDueMs: number;

  constructor(settings: MonitorSettings, clock: Clock = systemClock, unixMs: () => number = Date.now) {
    this.#settings = settings;
    this.#clock = clock;
    this.#unixMs = unixMs;
    this.#roleDueMs = clock.nowMs() + 1_000 * (settings.googleRoleWaitSecs ?? 0);
  }

  /** The projects whose metrics plans may read on this machine. */
  get googleProjects(): readonly string[] {
    return this.#settings.googleProjects ?? [];
  }

  /** Asks each query once. Returns why the plan must not run, or null. A query without series only gets a warning. */
  async check(monitored: MonitoredPlan, warn: (text: string) => void, signal: AbortSignal): Promise<string | null> {
    const { checkQueries } = await import('./ask-source.ts');
    return this.#asking<string | null>(
      monitored,
      (asking) => checkQueries(asking, warn, signal).then(() => null),
      (reason) => reason,
    );
  }

  /** Returns what to add to the clock to get the time of the source, if it tells. Ask just before the load. */
  async sourceOffsetMs(monitored: MonitoredPlan, signal: AbortSignal): Promise<number | undefined> {
    const { askTime } = await import('./ask-source.ts');
    return this.#asking(
      monitored,
      (asking) => askTime(asking, signal),
      () => undefined,
    );
  }

  /** Waits for the values of a run, until they have arrived or `stop` is aborted. A failure is part of the readings. */
  async read(monitored: MonitoredPlan, run: MeasuredTime, stop: AbortSignal): Promise<readonly Reading[]> {
    const { readQueries } = await import('./ask-source.ts');
    const { monitoring, thresholds = [] } = monitored.plan;
    const readings = await this.#asking(
      monitored,
      (asking) => readQueries(asking, run, stop),
      (missing) => monitoring!.queries.map(({ name }) => ({ name, series: [], missing })),
    );
    return compacted(readings, (name) =>
      thresholds.filter(({ metric }) => metric === name).flatMap(({ fromMs = 0, toMs = 0 }) => [fromMs, toMs]),
    );
  }

  /** Whatever goes wrong here must not cost the result of a run, or end a node. */
  async #asking<Result>(
    { plan, secrets }: MonitoredPlan,
    work: (asking: Asking) => Promise<Result>,
    onFailure: (reason: string) => Result,
  ): Promise<Result> {
    try {
      // Most plans never need these clients.
      const { openSource } = await import('./sources.ts');
      const source = openSource(plan, await secrets(), this.#settings);
      const times = { clock: this.#clock, unixMs: this.#unixMs, roleDueMs: this.#roleDueMs };
      return await work({ source, monitoring: plan.monitoring!, ...times }).finally(() => source.close());
    } catch (error) {
      return onFailure(error instanceof Error ? error.message : TuttiError.from(error).message);
    }
  }
}
