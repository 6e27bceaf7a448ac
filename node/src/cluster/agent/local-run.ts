import { brakeLeadMs, gracefulStopMsOf } from '../../load/plan/limits.ts';
import type { Generators, GeneratorsListener, SharedValues } from '../../load/running.ts';
import { awaitsVisits } from '../../load/schedule/visits.ts';
import { byAgent } from '../state/by-agent.ts';
import { isStopped } from '../state/reducer/transitions.ts';
import { agentKey, type Run, type StartQuality } from '../state/state.ts';
import { BlockRequester } from './block-requester.ts';
import { BrakedIntervals } from './braked-intervals.ts';
import type { AgentContext } from './context.ts';
import { IntervalSender } from './interval-sender.ts';
import { maxUnsentBytes } from './outbox.ts';
import { RunPreparation } from './run-preparation.ts';
import { RunTimeSync } from './run-time-sync.ts';
import { HookRunner } from './setup-teardown.ts';
import { UnsentIntervalSaver } from './unsent-interval-saver.ts';
import { VisitReporter } from './visit-reporter.ts';

/**
 * The longest time for which a node keeps sending load once it begins to shut down. The leader commits the hand-over
 * meanwhile, which takes three round trips.
 */
const lastLoadMs = 3_000;
/** The run clocks of an agent and its generators differ by far less than this. */
const promiseMarginMs = 250;
/**
 * How long iterations in flight may take after `lastLoadMs`. Of the ten seconds that supervisors usually allow, this
 * leaves three for reporting and for leaving the cluster.
 */
const endingGraceMs = 4_000;
/** Smaller corrections of the start are not sent to the generators, whose timers are less precise than this. */
const minSlewMs = 0.1;

/**
 * Carries out this node's part of one run. `reconcile` compares the replicated run with what has been done here and
 * takes the next steps, so it does not matter if it misses some states in between.
 */
export class LocalRun {
  readonly runId: string;
  readonly #context: AgentContext;
  readonly runTime: RunTimeSync;
  readonly #sender: IntervalSender;
  readonly #intervals: BrakedIntervals;
  readonly #unsentSaver: UnsentIntervalSaver;
  readonly #preparation: RunPreparation;
  readonly #hooks: HookRunner;
  /** They connect the relay of the generators to the log, from the start on. */
  #links: readonly (BlockRequester | VisitReporter)[] | null = null;
  #startedWithMs: number | null = null;
  #clockErrorMs = 0;
  /** How late the last generator started. */
  #startedLateMs: number | null = null;
  #tablesGiven = 0;
  #horizonGivenMs = 0;
  #isHeld = false;
  /** The run time from which the generators have been told to start nothing. */
  #drainAtMs = Infinity;
  #deadlineMs = Infinity;
  /** Set while the process is shutting down: the time on this machine's clock at which its load ends. */
  #lastLoadAtMs: number | null = null;
  #hasLoweredHorizon = false;
  #isClosed = false;

  constructor(context: AgentContext, runId: string) {
    this.runId = runId;
    this.#context = context;
    this.runTime = new RunTimeSync(context, runId);
    this.#sender = new IntervalSender(context, runId);
    this.#intervals = new BrakedIntervals(context.self, (interval) => this.#sender.add(interval));
    this.#unsentSaver = new UnsentIntervalSaver(context, runId, this.#sender.outbox);
    this.#preparation = new RunPreparation(context, this.#listener());
    this.#hooks = new HookRunner(context);
  }

  get setupValues(): SharedValues | null {
    return this.#hooks.values;
  }

  reconcile(run: Run): void {
    if (this.#isClosed) return;
    const { phase } = run;
    const start = 'start' in phase ? phase.start : null;
    if (start !== null) this.runTime.reconcile(start);
    // An agent that joins late first learns the run time from another node, then prepares.
    if (start === null || this.runTime.clock !== null) this.#preparation.prepare(run);
    const generators = this.#preparation.isReady ? this.#preparation.generators : null;
    this.#hooks.reconcile(run, generators);
    const values = this.#hooks.valuesState(run);
    this.#preparation.acknowledge(run, values);
    if (generators !== null && values === 'ready') this.#updateGenerators(run, generators);
    if (generators !== null && this.#startedWithMs !== null)
      for (const link of (this.#links ??= this.#linksTo(generators, run))) link.reconcile(run, this.#runMs());
    this.#intervals.reconcile(run);
    this.#report(run);
  }

  /**
   * Gives up this agent's stripe because the process is shutting down. Returns false if the agent is not prepared, and
   * so has nothing to hand over. A prepared agent may have a stripe that its replica does not show yet.
   */
  end(): boolean {
    if (!this.#preparation.isReady) {
      // An acknowledgement from now on would get it a stripe that nobody sends.
      this.#isClosed = true;
      return false;
    }
    this.#lastLoadAtMs ??= this.#context.clock.nowMs() + lastLoadMs;
    return true;
  }

  /** Returns whether the cluster has everything from this agent: its intervals, its unused stock, its teardown. */
  isDone(run: Run): boolean {
    // By the time its load would end, the leader knows that it must start without this agent. But the other agents may
    // still need the values of a setup.
    const sharesValues = run.phase.name === 'preparing' && this.setupValues !== null;
    if (!('start' in run.phase) && this.#hooks.pendingHook(run) === undefined && !sharesValues)
      return this.#context.clock.nowMs() >= (this.#lastLoadAtMs ?? Infinity);
    const isSettled = (this.#links ?? []).every((link) => link.isSettled);
    return this.#isFullyCounted(run) && isSettled && this.#hooks.pendingHook(run) === undefined;
  }

  #linksTo({ relay }: Generators, run: Run): readonly (BlockRequester | VisitReporter)[] {
    const requesters = [...relay.dispensers].map(
      ([pool, dispenser]) => new BlockRequester(this.#context, pool, dispenser),
    );
    return awaitsVisits(run.plan) ? [...requesters, new VisitReporter(this.#context, relay)] : requesters;
  }

  #isFullyCounted(run: Run): boolean {
    return byAgent(run.agents).get(agentKey(this.#context.self))?.final === true;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#preparation.close();
  }

  #listener(): GeneratorsListener {
    const { log, scheduleReconcile } = this.#context;
    return {
      onStarted: (lateMs) => (this.#startedLateMs = Math.max(this.#startedLateMs ?? 0, lateMs)),
      onInterval: (interval) => {
        const final = interval.final && !this.#unsentSaver.hasStoppedGenerators;
        this.#intervals.add({ ...interval, final });
        scheduleReconcile();
      },
      onRequest: scheduleReconcile,
      onFault: (message) => {
        log.error({ run: this.runId, why: message }, 'a generator failed; the others continue');
        scheduleReconcile();
      },
    };
  }

  /**
   * Passes changes of the run to the generators: stripe tables first, then the horizon, then the start, so that a
   * generator never sends load according to an outdated table.
   */
  #updateGenerators(run: Run, generators: Generators): void {
    const runClock = this.runTime.clock;
    if (runClock === null) return;
    const wasBraked = this.#intervals.brakedAtMs !== null;
    if (!wasBraked && run.tables.length > this.#tablesGiven) {
      this.#tablesGiven = run.tables.length;
      generators.setTables(run.tables);
    }
    // Once the run is draining, generators need the horizon to account for their remaining arrivals.
    const mayExtend = !wasBraked && (run.phase.name === 'draining' || !this.#holdsBackHorizon());
    if (run.horizonMs > this.#horizonGivenMs && mayExtend) {
      this.#horizonGivenMs = run.horizonMs;
      generators.setHorizon(run.horizonMs);
    }
    if (!wasBraked && (isStopped(run.phase) || this.#context.isBraked(run.id))) this.#brake(run, generators);
    const nowMs = this.#context.clock.nowMs();
    const startMs = runClock.startMs(nowMs);
    if (this.#startedWithMs === null) {
      this.#clockErrorMs = runClock.errorMs(nowMs);
      const { log } = this.#context;
      log.info({ run: this.runId, inMs: startMs - nowMs, clockErrorMs: this.#clockErrorMs }, 'starting the run');
    }
    if (this.#startedWithMs === null || Math.abs(startMs - this.#startedWithMs) >= minSlewMs) {
      this.#startedWithMs = startMs;
      generators.start(startMs);
    }
    const end = run.phase.name === 'draining' ? run.phase.stop : this.#ownEnd(run, runClock.runMs(nowMs));
    if (end !== null && this.#drainAtMs === Infinity) this.#drain(generators, end.atMs, end.deadlineMs);
    this.#lowerHorizon(generators);
    // A stop, or the shutdown of this node, shortens the graceful stop.
    const ownMs = this.#lastLoadAtMs === null ? Infinity : this.#lastLoadAtMs - startMs + endingGraceMs;
    const deadlineMs = Math.max(this.#drainAtMs, Math.min(end?.deadlineMs ?? Infinity, ownMs));
    if (deadlineMs < this.#deadlineMs - minSlewMs) this.#drain(generators, this.#drainAtMs, deadlineMs);
  }

  /** Ends the load now, and for good: the generators get no further table or horizon. */
  #brake(run: Run, generators: Generators): void {
    const isSending = this.#startedWithMs !== null && this.#runMs() < this.#horizonGivenMs;
    const brakedAtMs = Math.max(0, Math.floor(this.#runMs()) + (isSending ? brakeLeadMs : 0));
    this.#intervals.brakedAtMs = brakedAtMs;
    const deadlineMs = Math.min(this.#deadlineMs, brakedAtMs + gracefulStopMsOf(run.plan, 'stopped'));
    this.#drain(generators, Math.min(brakedAtMs, this.#horizonGivenMs, this.#drainAtMs), deadlineMs);
  }

  #drain(generators: Generators, atMs: number, deadlineMs: number): void {
    this.#drainAtMs = atMs;
    this.#deadlineMs = deadlineMs;
    generators.drain(atMs, deadlineMs, this.#intervals.brakedAtMs !== null);
  }

  /**
   * Ends the load before the cluster's horizon if the process cannot stay that long. The leader may give the remaining
   * load to other nodes only after every generator has confirmed the new end in time. Otherwise, a slow generator could
   * send the same arrivals.
   */
  #lowerHorizon(generators: Generators): void {
    if (this.#lastLoadAtMs === null || this.#hasLoweredHorizon) return;
    const leftMs = Math.max(0, this.#lastLoadAtMs - this.#context.clock.nowMs());
    const untilMs = Math.max(0, Math.ceil(this.#runMs() + leftMs));
    if (untilMs >= Math.min(this.#horizonGivenMs, this.#drainAtMs)) return;
    this.#hasLoweredHorizon = true;
    this.#drain(generators, untilMs, untilMs + endingGraceMs);
    generators.confirm(() => {
      if (this.#runMs() + promiseMarginMs < untilMs) this.#sender.promise(untilMs);
      this.#context.scheduleReconcile();
    });
  }

  #runMs(): number {
    return this.runTime.clock!.runMs(this.#context.clock.nowMs());
  }

  /**
   * Returns when this node's part in the run ends because it is shutting down, or null if no stripe table has given its
   * stripe to other nodes yet.
   */
  #ownEnd(run: Run, runMs: number): { readonly atMs: number; readonly deadlineMs: number } | null {
    if (this.#lastLoadAtMs === null) return null;
    const key = agentKey(this.#context.self);
    const last = run.tables.findLastIndex((table) => table.slots.includes(key));
    if (last === run.tables.length - 1) return null;
    const atMs = Math.max(runMs, last < 0 ? 0 : run.tables[last + 1]!.fromMs);
    const loadEndsMs = runMs + this.#lastLoadAtMs - this.#context.clock.nowMs();
    return { atMs, deadlineMs: Math.max(atMs, loadEndsMs + endingGraceMs) };
  }

  /**
   * Returns whether to hold back the horizon because too many intervals are uncounted. Generators then start no more
   * load and count it as `notFired`.
   */
  #holdsBackHorizon(): boolean {
    const { bytes } = this.#sender.outbox;
    if (!this.#isHeld && bytes >= maxUnsentBytes) {
      this.#isHeld = true;
      this.#context.log.error(
        { run: this.runId, unsentBytes: bytes, boundBytes: maxUnsentBytes },
        'pausing the load: the cluster is not accepting this node’s intervals, and the buffer for them is full',
      );
    } else if (this.#isHeld && bytes < maxUnsentBytes / 2) {
      this.#isHeld = false;
      this.#context.log.info(
        { run: this.runId, unsentBytes: bytes },
        'resuming the load: the cluster has accepted the intervals',
      );
    }
    return this.#isHeld;
  }

  /** Returns null until a generator has reported its start, which it does before it reports its first interval. */
  #startQuality(): StartQuality | null {
    if (this.#startedLateMs === null) return null;
    return { clockErrorMs: this.#clockErrorMs, startedLateMs: this.#startedLateMs };
  }

  #report(run: Run): void {
    const { self } = this.#context;
    const progress = byAgent(run.agents).get(agentKey(self));
    if (progress !== undefined) this.#sender.outbox.counted(progress.lastInterval);
    const { generators, isReady } = this.#preparation;
    const isEnding = this.#lastLoadAtMs !== null;
    if (isReady) this.#sender.reconcile(this.#startQuality(), generators?.aliveCount() ?? 0, isEnding);
    // The log does not advance during a teardown. The saver must not mistake that for a lost quorum.
    if (!this.#isFullyCounted(run))
      this.#unsentSaver.reconcile(run, this.runTime.clock, generators, Math.min(this.#horizonGivenMs, this.#drainAtMs));
  }
}
