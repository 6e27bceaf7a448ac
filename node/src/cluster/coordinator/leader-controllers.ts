import { TuttiError } from '../../lib/errors.ts';
import { isOver } from '../state/reducer/transitions.ts';
import type { Run } from '../state/state.ts';
import type { Controller, LeaderContext } from './context.ts';
import { ChainController } from './controllers/chains.ts';
import { FinishController, RequestLimitController, ThresholdController } from './controllers/finish.ts';
import { HandOverController } from './controllers/hand-over.ts';
import { HorizonController } from './controllers/horizon.ts';
import { IntervalCollector, type WhyNotFiring } from './controllers/interval-collector.ts';
import { IntervalController, StepController } from './controllers/intervals.ts';
import { MonitoringController } from './controllers/monitoring.ts';
import { OutdatedRunController } from './controllers/outdated-run.ts';
import { PrepareController } from './controllers/prepare.ts';
import { HookController } from './controllers/setup-teardown.ts';
import { StartController } from './controllers/start.ts';
import { VisitController } from './controllers/visits.ts';
import { SilenceWatch } from './silence-watch.ts';
import { reconcileIntervalMs } from './timings.ts';
import { WorkSlices } from './work-slices.ts';

type NamedController = { readonly name: string; readonly controller: Controller; isBusy: boolean };

/**
 * The controllers that a leader runs during its term. Each compares the replicated state with what it observes. They
 * keep nothing that the next leader would need.
 */
export class LeaderControllers {
  readonly context: LeaderContext;
  readonly collector = new IntervalCollector();
  /** Runs the work that grows with the number of nodes in short slices. */
  readonly slices: WorkSlices;
  readonly #controllers: readonly NamedController[];
  readonly #monitoring: MonitoringController;
  readonly #onBug: (error: unknown) => void;
  #isOpen = true;
  #isScheduled = false;
  #cancelTimer: (() => void) | null = null;

  /** `onBug` is called with an error that no controller expects. The process must then end. */
  constructor(context: LeaderContext, onBug: (error: unknown) => void) {
    this.context = context;
    this.slices = new WorkSlices(context.clock);
    this.#onBug = onBug;
    const whyNotFiring = (key: string): WhyNotFiring | null => this.collector.whyNotFiring(key);
    const silence = new SilenceWatch(context, (key) => this.collector.lastHeardMs(key));
    const hooks = new HookController(context, whyNotFiring);
    const monitoring = (this.#monitoring = new MonitoringController(context, () => this.scheduleReconcile()));
    const onceChecked = (controller: Controller): Controller => ({
      reconcile: (run) =>
        run.phase.name !== 'ready' || monitoring.allows(run) ? controller.reconcile(run) : undefined,
    });
    this.#controllers = Object.entries({
      outdated: new OutdatedRunController(context),
      prepare: new PrepareController(context),
      monitoring,
      hooks: onceChecked(hooks),
      start: onceChecked(new StartController(context, whyNotFiring, monitoring)),
      handOver: new HandOverController(context, this.collector),
      horizon: new HorizonController(context, whyNotFiring),
      visits: new VisitController(context),
      intervals: new IntervalController(context, this.collector, this.slices),
      steps: new StepController(context),
      thresholds: new ThresholdController(context),
      requestLimit: new RequestLimitController(context),
      chains: new ChainController(context, silence, whyNotFiring),
      finish: new FinishController(context, silence, (run) => hooks.begin(run, 'teardown'), monitoring),
    }).map(([name, controller]) => ({ name, controller, isBusy: false }));
    this.scheduleReconcile();
  }

  /** Call this when the replicated state or an observation has changed. */
  scheduleReconcile(): void {
    if (this.#isScheduled || !this.#isOpen) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#reconcileAll();
    });
  }

  close(): void {
    this.#isOpen = false;
    this.#monitoring.close();
    this.#cancelTimer?.();
  }

  #reconcileAll(): void {
    if (!this.#isOpen) return;
    const { run } = this.context.state();
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    if (run === null || isOver(run.phase)) return this.#monitoring.close();
    this.collector.forRun(run.id);
    for (const each of this.#controllers) if (!each.isBusy) void this.#reconcile(each, run);
    const { clock } = this.context;
    this.#cancelTimer = clock.at(clock.nowMs() + reconcileIntervalMs, () => this.scheduleReconcile());
  }

  async #reconcile(each: NamedController, run: Run): Promise<void> {
    each.isBusy = true;
    try {
      await each.controller.reconcile(run);
    } catch (thrown) {
      this.#handleError(each.name, thrown);
    } finally {
      each.isBusy = false;
    }
  }

  #handleError(controller: string, thrown: unknown): void {
    const { code, message, isRetryable } = TuttiError.from(thrown);
    if (isRetryable || code === 'OUTCOME_UNKNOWN') {
      // Whether or not the proposal took effect, the next attempt starts from the state at that time.
      this.context.log.debug({ controller, code, why: message }, 'proposal failed; retrying');
      return;
    }
    this.#onBug(thrown);
  }
}
