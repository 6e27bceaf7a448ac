import { sumBy } from '../../../lib/sum.ts';
import { measuredExcess, thresholdToStopAt } from '../../../load/live-thresholds.ts';
import { gracefulStopMsOf, stoppedGraceMs } from '../../../load/plan/limits.ts';
import { countsByLoad, loadTimes, schedulesOf } from '../../../load/plan/schedules.ts';
import { describeThreshold } from '../../../load/plan/thresholds.ts';
import { mayEndEarly } from '../../../load/schedule/pools.ts';
import { assignedNow, byAgent, everAssigned } from '../../state/by-agent.ts';
import { busyHolders, loadEndMs } from '../../state/reducer/pools.ts';
import { awaitsTeardown } from '../../state/reducer/setup-teardown.ts';
import { shortensDrain } from '../../state/reducer/transitions.ts';
import { agentKey, type DrainOrder, type Run } from '../../state/state.ts';
import type { Controller, LeaderContext } from '../context.ts';
import type { MonitoringController } from './monitoring.ts';
import type { SilenceWatch } from '../silence-watch.ts';
import { finishAfterDeadlineMs, silentAfterMs, stuckAfterMs } from '../timings.ts';

/**
 * Ends the load at the end of the plan or of its iterations. Once every agent's last interval has arrived or can no
 * longer be expected, it begins the teardown, waits for the target's metrics, and then ends the run.
 */
export class FinishController implements Controller {
  readonly #context: LeaderContext;
  readonly #silence: SilenceWatch;
  readonly #beginTeardown: (run: Run) => Promise<void>;
  readonly #monitoring: Pick<MonitoringController, 'readingsOf'>;
  /** How many intervals from before the deadline are counted, and since when. */
  #counted = { intervals: 0, sinceMs: -Infinity };

  constructor(
    context: LeaderContext,
    silence: SilenceWatch,
    beginTeardown: (run: Run) => Promise<void>,
    monitoring: Pick<MonitoringController, 'readingsOf'>,
  ) {
    this.#monitoring = monitoring;
    this.#context = context;
    this.#beginTeardown = beginTeardown;
    this.#silence = silence;
  }

  async reconcile(run: Run): Promise<void> {
    const runMs = this.#context.runMs(run.id);
    const { durationMs } = run.plan;
    // A braked run must not end as completed while its stop is on the way to the log.
    if (run.phase.name === 'running' && this.#context.brakeOf(run.id) !== null) return;
    // After an election the horizon may still lag behind. It must reach the end first, so that generators account for
    // all arrivals.
    if (run.phase.name === 'running' && runMs !== null && runMs >= durationMs && run.horizonMs >= durationMs) {
      const deadlineMs = durationMs + gracefulStopMsOf(run.plan, 'completed');
      await beginDraining(this.#context, run.id, () => ({ reason: 'completed', atMs: durationMs, deadlineMs }));
    } else if (run.phase.name === 'running' && runMs !== null && mayEndEarly(run.plan)) {
      await this.#endWithIterations(run, runMs);
    }
    if (run.phase.name === 'draining') await this.#finish(run, run.phase.stop, runMs);
  }

  /** Ends the run before its duration once each load has ended or has used up its iterations. */
  async #endWithIterations(run: Run, runMs: number): Promise<void> {
    const { plan } = run;
    this.#silence.waitIn(run);
    const atMs = Math.max(
      ...schedulesOf(plan).map((each) => loadEndMs(run, each, (key) => this.#silence.isSilent(key, stuckAfterMs))),
    );
    // Generators account for their arrivals only up to the horizon.
    if (atMs > Math.min(runMs, run.horizonMs)) return;
    // Another load may still have iterations in flight, and users may still have to run their `onStop`.
    const mayBeBusy = countsByLoad(plan) || plan.scenarios.some(({ onStop }) => onStop !== undefined);
    const deadlineMs = runMs + (mayBeBusy ? gracefulStopMsOf(plan, 'completed') : stoppedGraceMs);
    await beginDraining(this.#context, run.id, () => ({ reason: 'completed', atMs, deadlineMs }));
  }

  async #finish(run: Run, stop: DrainOrder, runMs: number | null): Promise<void> {
    const { clock, log, propose } = this.#context;
    const sinceMs = this.#silence.waitIn(run);
    const progress = byAgent(run.agents);
    // An agent without a share must report too, or a short run would end before its region is known to be present.
    const reporting = new Set([...progress.keys(), ...everAssigned(run), ...run.expected.map(agentKey)]);
    const open = [...reporting].filter((key) => progress.get(key)?.final !== true);
    const countedAtMs = this.#lastCountedAtMs(run, stop);
    // A leader that has restarted since the load ended does not know the run time.
    const leastRunMs = runMs ?? run.horizonMovedAtMs + clock.nowMs() - sinceMs;
    // If the cluster had no majority for a long time, the deadline may have passed long before the run drains. Agents
    // still get time to send the intervals that they have kept.
    const isOverdue =
      leastRunMs > stop.deadlineMs + finishAfterDeadlineMs &&
      clock.nowMs() > Math.max(sinceMs, countedAtMs) + finishAfterDeadlineMs;
    const awaited = isOverdue
      ? []
      : [...open, ...schedulesOf(run.plan).flatMap((each) => busyHolders(run, each))].filter(
          (key) => !this.#silence.isSilent(key, silentAfterMs),
        );
    if (awaited.length > 0) return;
    if (awaitsTeardown(run)) {
      // A node that is cut off sends up to the horizon, and needs what the setup has created.
      const maySend =
        (runMs ?? Infinity) < stop.atMs && open.some((key) => progress.get(key)?.brakedAtMs === undefined);
      return maySend ? undefined : this.#beginTeardown(run);
    }
    const read = stop.abortReason === undefined ? this.#monitoring.readingsOf(run) : {};
    if (read === null) return;
    if (open.length > 0)
      log.warn({ run: run.id, agents: open }, 'finishing the run without the last intervals of some nodes');
    if (stop.abortReason === undefined) await propose({ kind: 'finishRun', runId: run.id, ...read });
    else await propose({ kind: 'abortRun', runId: run.id, reason: stop.abortReason });
  }

  /** Returns when the counting last advanced. Over slow paths, it may be far behind the run. */
  #lastCountedAtMs({ agents }: Run, { deadlineMs }: DrainOrder): number {
    const intervals = sumBy(agents, ({ lastInterval }) => Math.min(lastInterval + 1, deadlineMs / 1_000));
    if (intervals !== this.#counted.intervals) this.#counted = { intervals, sinceMs: this.#context.clock.nowMs() };
    return this.#counted.sinceMs;
  }
}

/**
 * Commits the stop of a braked run. The log ends the run at the current horizon, up to which agents may send if they
 * do not hear of the stop. Returns false if the run is not running.
 */
export function stopRun(context: LeaderContext, runId: string): Promise<boolean> {
  return beginDraining(context, runId, (run) => {
    const { durationMs } = run.plan;
    const atMs = Math.min(durationMs, run.horizonMs);
    const { atMs: stoppedAtMs, threshold } = context.brakeOf(runId) ?? {};
    // If the stop came after the planned end, as it may if there was no leader for a while, the run is complete.
    const isOver = atMs === durationMs && (stoppedAtMs ?? context.runMs(runId) ?? 0) >= durationMs;
    const deadlineMs = atMs + gracefulStopMsOf(run.plan, 'stopped');
    if (isOver) return { reason: 'completed', atMs, deadlineMs };
    return { reason: 'stopped', atMs, deadlineMs, ...(threshold !== undefined && { threshold }) };
  });
}

/** Shortens the graceful stop of a draining run, so that iterations get no more time than after a stop. */
export async function hastenEnd(context: LeaderContext, runId: string): Promise<void> {
  const { run } = context.state();
  if (run?.id !== runId || run.phase.name !== 'draining') return;
  const deadlineMs = Math.max(run.phase.stop.atMs, context.runMs(runId) ?? 0) + stoppedGraceMs;
  const stop = { ...run.phase.stop, deadlineMs };
  if (shortensDrain(run, stop)) await context.propose({ kind: 'beginDraining', runId, stop });
}

/** Orders the end of the load. Returns false if the run is not running. */
function beginDraining(context: LeaderContext, runId: string, orderFor: (run: Run) => DrainOrder): Promise<boolean> {
  return context.exclusively(async () => {
    const { run } = context.state();
    if (run?.id !== runId || run.phase.name !== 'running') return false;
    const stop = orderFor(run);
    context.log.info({ run: runId, ...stop }, 'ending the load');
    const result = await context.propose({ kind: 'beginDraining', runId, stop });
    return result.ok;
  });
}

/** Stops the run when it does not meet a threshold with `abortOnFail`. */
export class ThresholdController implements Controller {
  readonly #context: LeaderContext;
  #judgedMs = 0;
  #runId = '';

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  reconcile(run: Run): void {
    if (run.phase.name !== 'running' || run.plan.thresholds?.some(({ abortOnFail }) => abortOnFail) !== true) return;
    if (run.id !== this.#runId) [this.#runId, this.#judgedMs] = [run.id, 0];
    const measuredMs = reportedMs(run);
    // Judging takes a while with hundreds of steps, so it is done once for each second of the run.
    if (measuredMs <= this.#judgedMs || this.#context.brakeOf(run.id) !== null) return;
    this.#judgedMs = measuredMs;
    const failed = thresholdToStopAt(
      run.plan,
      run.regions,
      measuredMs,
      loadTimes(run.plan, (schedule) => loadEndMs(run, schedule)),
    );
    if (failed !== null) stopAtThreshold(this.#context, run, failed);
  }
}

/** Aborts the run when it sends more requests than its `auth` allows. */
export class RequestLimitController implements Controller {
  readonly #context: LeaderContext;
  #judged: Run['timeline'] | undefined;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  async reconcile(run: Run): Promise<void> {
    if (run.phase.name !== 'running' || run.timeline === this.#judged) return;
    this.#judged = run.timeline;
    const abortReason = measuredExcess(run.plan, run.timeline, reportedMs(run) / 1_000);
    if (abortReason === null || this.#context.brakeOf(run.id) !== null) return;
    await beginDraining(this.#context, run.id, ({ plan, horizonMs }) => {
      const atMs = Math.min(plan.durationMs, horizonMs);
      return { reason: 'stopped', atMs, deadlineMs: atMs + gracefulStopMsOf(plan, 'stopped'), abortReason };
    });
  }
}

/** Stops the run because of the threshold at the position `failed`. */
export function stopAtThreshold(context: LeaderContext, run: Run, failed: number): void {
  const threshold = describeThreshold(run.plan.thresholds![failed]!);
  context.log.warn({ run: run.id, threshold }, 'stopping the run, because a threshold failed');
  context.brake(run.id, failed);
}

/** Returns the run time up to which the measurements of all nodes with a share of the load have been counted. */
function reportedMs(run: Run): number {
  const progress = byAgent(run.agents);
  const seconds = [...assignedNow(run)].map((key) => (progress.get(key)?.lastInterval ?? -1) + 1);
  return seconds.length === 0 ? 0 : Math.min(...seconds) * 1_000;
}
