import { type Segment, tally } from '../../measure/during-load.ts';
import { countExtra } from '../../measure/extras.ts';
import { Histogram } from '../../measure/histogram/histogram.ts';
import type { FlowKey } from '../../plan/plan.ts';
import type { TrafficMask } from '../../secrets/traffic-mask.ts';
import { type IterationStart, noRowYet } from './runner-interface.ts';
import type { FlowHost, IterationState, RunnableScenario } from './flow/iteration-state.ts';
import type { Failure } from './flow/observer.ts';
import { pauseBeforeGivingUpMs } from './values/pause.ts';
import { Strand } from './flow/strand.ts';
import { skippedThinkMs } from './flow/think-time.ts';
import type { ScenarioMemory, UserState } from './users/user-state.ts';
import { Variables } from './values/variables.ts';
import { RowReads } from './sent/scenario-recorder.ts';

export interface IterationOwner extends FlowHost {
  /** `pauseMs` is how long the user still has to wait. */
  finished(iteration: Iteration, failure: Failure | null, nowMs: number, pauseMs: number, pacingMs?: number): void;
}

/**
 * One iteration of a scenario. It is driven by callbacks instead of promises, and is reused for later iterations, to
 * save allocations. The first step is planned for the time of the arrival, and each later one for the end of the
 * previous step plus its think time.
 */
export class Iteration implements IterationState {
  readonly host: IterationOwner;
  readonly variables: Variables;
  user = 0;
  startedMs = 0;
  segment: Segment = null;
  readonly progress: IterationState['progress'] = {
    flowKey: 'flow',
    actionsInARow: 0,
    isUnanswered: false,
    hasContinued: false,
  };
  /** Whether it has left something out because its time ran out. */
  isCutShort = false;
  starts: IterationState['starts'] = null;
  nextRow: IterationState['nextRow'];
  scenario!: RunnableScenario;
  state!: UserState;
  readonly #strand: Strand;
  /** Null until it runs a scenario with data. */
  #rowReads: RowReads | null = null;
  #leftOutUntilMs = -Infinity;
  #memory: ScenarioMemory | null = null;
  /** The first failure, and the time that failures have saved. */
  #failure: Failure | null = null;
  #skippedMs = 0;
  /** How long the ended flows took without their think times, and when the current flow began. */
  #activeMs = 0;
  #flowBeganMs = 0;
  #onStopped: ((failure: Failure | null) => void) | null = null;

  constructor(host: IterationOwner) {
    this.host = host;
    this.variables = new Variables(host.sources);
    this.#strand = new Strand(this, (nowMs) => this.#flowEnded(nowMs));
  }

  /** Whether it runs `onStop`, which counts as no iteration. */
  get isStopping(): boolean {
    return this.#onStopped !== null;
  }

  begin(scenario: RunnableScenario, start: IterationStart, state: UserState, nowMs: number): void {
    const memory = this.#reset(scenario, start.user, state, start.plannedMs);
    this.segment = this.host.segmentOf(start.plannedMs, nowMs, scenario.index);
    tally(scenario.measured, this.segment, 'begun');
    const inScenario = scenario.hasScenarioIteration ? (start.scenarioIteration ?? start.iteration) : null;
    this.variables.begin(start.iteration, start.user, inScenario);
    const { recorder } = scenario;
    if (recorder?.sources.size) this.#rowReads ??= new RowReads();
    this.#rowReads?.begin(recorder, start.user);
    this.nextRow = start.nextRow;
    const noRow = this.#setRows(start);
    if (noRow !== null) return this.#endWithoutData(noRow, nowMs);
    this.#restoreUser();
    // Finding the user's session has read variables too, but that uses no row.
    this.variables.listener = this.#rowReads;
    const isNew = scenario.userVariables !== null && memory!.values === null;
    if (isNew) state.received = [];
    this.#run(isNew ? 'onStart' : 'flow', start.plannedMs, nowMs);
  }

  /** Runs `onStop` for a user that has started the scenario. */
  stop(scenario: RunnableScenario, user: number, state: UserState, onStopped: (failure: Failure | null) => void): void {
    const nowMs = this.host.nowMs();
    const memory = this.#reset(scenario, user, state, nowMs)!;
    this.#onStopped = onStopped;
    this.segment = null;
    this.variables.begin(memory.lastIteration, user, memory.lastScenarioIteration);
    this.#restoreUser();
    this.#run('onStop', nowMs, nowMs);
  }

  mask(): TrafficMask {
    return this.#strand.mask();
  }

  /** Parallel steps can wait at the same time, so overlapping waits are subtracted only once. */
  leaveOut(fromMs: number, toMs: number): void {
    this.startedMs += Math.max(0, toMs - Math.max(fromMs, this.#leftOutUntilMs));
    this.#leftOutUntilMs = Math.max(this.#leftOutUntilMs, toMs);
  }

  #reset(scenario: RunnableScenario, user: number, state: UserState, plannedMs: number): ScenarioMemory | null {
    this.user = user;
    this.scenario = scenario;
    this.state = state;
    this.startedMs = plannedMs;
    this.progress.actionsInARow = this.#skippedMs = this.#activeMs = 0;
    this.isCutShort = this.progress.hasContinued = false;
    this.starts = this.#failure = this.#onStopped = null;
    return (this.#memory = state.memoryOf(scenario));
  }

  /** Returns why a row is lacking, or null. */
  #setRows(start: IterationStart): string | null {
    const { data, hasCache, isClosedModel } = this.scenario;
    if (data.file !== null) {
      // In an open model, a returning user keeps the row that it logged in with.
      const row = hasCache && !isClosedModel ? (this.#memory!.row ??= start.row ?? null) : start.row;
      if (row == null) return data.file.noRow;
      data.file.setRow(row, this.variables);
      this.#rowReads?.setRow(data.file, row);
    }
    for (let at = 0; at < data.sets.length; at++) {
      const set = data.sets[at]!;
      const row = start.rows?.[at];
      if (row == null) return set.noRow;
      if (row === noRowYet) continue;
      set.setRow(row, this.variables);
      this.#rowReads?.setRow(set, row);
      this.host.observer?.decided({ type: 'row', set: set.name, row, names: set.variables }, this.variables);
    }
    return null;
  }

  #endWithoutData(reason: string, nowMs: number): void {
    countExtra(this.scenario.measured, 'withoutRow');
    const resume = (atMs: number): void => {
      this.#fail(reason, atMs);
      this.#skipSteps(atMs);
    };
    if (this.scenario.isClosedModel) this.host.sleep({ resume }, nowMs + pauseBeforeGivingUpMs);
    else resume(nowMs);
  }

  #restoreUser(): void {
    const values = this.#memory?.values;
    if (values) for (const [name, value] of values) this.variables.assign(name, value);
    this.state.enter(this.scenario, this.#memory, this.variables);
  }

  #saveUser(): void {
    const memory = this.#memory;
    if (!memory?.values) return;
    memory.lastIteration = this.variables.iteration;
    memory.lastScenarioIteration = this.variables.scenarioIteration;
    for (const name of this.scenario.userVariables!) {
      const value = this.variables.changes.get(name);
      if (value !== undefined) memory.values.set(name, value);
    }
  }

  #run(key: FlowKey, plannedMs: number, nowMs: number): void {
    const actions = this.scenario[key];
    this.progress.flowKey = key;
    this.#flowBeganMs = plannedMs;
    if (actions.length > 0) this.host.observer?.decided({ type: 'flow', key }, this.variables);
    this.#strand.begin(actions, plannedMs, nowMs);
  }

  #flowEnded(nowMs: number): void {
    const { failure, skippedMs, plannedMs, cutShort } = this.#strand;
    if (this.#onStopped !== null) return this.#onStopped(failure);
    this.#failure ??= failure;
    this.#skippedMs += skippedMs;
    this.#activeMs += this.#strand.activeMs - this.#flowBeganMs;
    if (cutShort !== null) this.isCutShort = true;
    if (this.progress.flowKey === 'onStart') return this.#onStartEnded(plannedMs, nowMs);
    if (this.progress.flowKey === 'flow' && this.scenario.finally.length > 0)
      return this.#run('finally', plannedMs, nowMs);
    this.#saveUser();
    this.#finish(nowMs);
  }

  #onStartEnded(plannedMs: number, nowMs: number): void {
    const memory = this.#memory!;
    const received = this.state.received!;
    this.state.received = null;
    if (this.#failure !== null) {
      // A site may not show its login form again to a user that is half logged in.
      if (received.length > 0) memory.session!.clear();
      return this.#skipSteps(nowMs);
    }
    if (this.#strand.cutShort === 'actions') return this.#finish(nowMs);
    memory.values = new Map();
    if (this.scenario.hasNewVisitors) memory.startCookies = received;
    if (!this.isCutShort) return this.#run('flow', plannedMs, nowMs);
    this.#saveUser();
    this.#finish(nowMs);
  }

  /** Fails the iteration for a reason that belongs to no step. */
  #fail(reason: string, nowMs: number): void {
    this.#failure = { row: 0, category: 'template_error', reason };
    this.#strand.report(this.#failure, nowMs);
  }

  #skipSteps(nowMs: number): void {
    this.#skippedMs += skippedThinkMs([...this.scenario.flow, ...this.scenario.finally], this.#strand);
    this.#finish(nowMs);
  }

  #finish(nowMs: number): void {
    const { measured, pacing, isClosedModel, usualTime } = this.scenario;
    const pacingMs = pacing?.drawMs(this.#strand);
    if (this.isCutShort && this.#failure === null) {
      measured.cutShort++;
      return this.host.finished(this, null, nowMs, 0, pacingMs ?? pacing?.fallbackMs);
    }
    if (pacingMs === null && this.#failure === null) this.#fail(`pacing: ${this.variables.problem}`, nowMs);
    this.scenario.recorder?.ended(this.variables, this.host.sources.shared);
    const failure = this.#failure;
    const durationUs = (nowMs - this.startedMs) * 1000;
    measured.durationUs.record(durationUs);
    tally(measured, this.segment, 'ended');
    tally(measured, this.segment, failure === null ? 'succeeded' : 'failed');
    if (failure === null) measured.succeeded++;
    else {
      measured.failed++;
      const step = measured.steps[failure.row];
      if (step !== undefined) (step.failedIterationsUs ??= new Histogram()).record(durationUs);
    }
    if (failure === null && !this.progress.hasContinued) usualTime?.add(this.#activeMs);
    else this.#skippedMs += usualTime?.savedMs(this.#activeMs) ?? 0;
    // A virtual user still waits for the time that a failure saves, or it would send more load than the sound users.
    this.host.finished(this, failure, nowMs, isClosedModel ? this.#skippedMs : 0, pacingMs ?? pacing?.fallbackMs);
  }
}
