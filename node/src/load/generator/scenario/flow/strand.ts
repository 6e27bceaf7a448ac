import type { ResourceQueue, Scope } from '../step-protocol.ts';
import { evaluateBetweenSteps } from '../values/expressions.ts';
import type { Action, ActionOf, CompiledStep } from './actions.ts';
import { BlockRunner } from './block-runner.ts';
import { type Fork, runBranches, runRounds } from './branches.ts';
import type { EffectHost } from './effects.ts';
import { hasActionsLeft } from './frame.ts';
import type { IterationState } from './iteration-state.ts';
import type { Failure } from './observer.ts';
import { beginGroup, countCutList, endGroup } from './recording.ts';
import { runResources } from './resources.ts';
import { skippedThinkMs } from './think-time.ts';

/** After this many actions without a wait, an iteration lets the generator do its other work. */
const maxActionsInARow = 64;
/** An iteration yields sooner if its actions are slow, so that many long evaluations cannot block the generator. */
const maxMsInARow = 500;

/**
 * Runs actions one after the other. An iteration has one strand, and one more for each branch of a `parallel`. An action
 * that ends at once returns to the loop in `#run`, so the stack does not grow with the rounds of a loop.
 */
export class Strand extends BlockRunner implements EffectHost {
  readonly #onEnd: (nowMs: number) => void;
  #status: 'waiting' | 'running' | 'ready' | 'ended' = 'ended';
  #nowMs = 0;

  constructor(iteration: IterationState, onEnd: (nowMs: number) => void) {
    super(iteration);
    this.#onEnd = onEnd;
  }

  /** May be called again once the strand has ended, even from `onEnd`. */
  begin(actions: readonly Action[], plannedMs: number, nowMs: number): void {
    this.frame.actions = actions;
    this.frame.next = 0;
    this.plannedMs = plannedMs;
    this.pausedMs = 0;
    this.failure = this.cutShort = null;
    this.skippedMs = 0;
    this.#run(nowMs);
  }

  resume(nowMs: number): void {
    this.iteration.progress.actionsInARow = 0;
    this.#run(nowMs);
  }

  /** `onStart` and `finally` may go on until the deadline, because the clean-up depends on them. */
  isOutOfTime(nowMs: number): boolean {
    const { timeLeft } = this.iteration.host;
    if (timeLeft === null || this.plannedMs <= timeLeft.stepsUntilMs) return false;
    const { flowKey } = this.iteration.progress;
    if (flowKey === 'onStop' || this.failure !== null || this.cutShort !== null) return false;
    if (!this.#hasActionsLeft) return this.plannedMs > nowMs;
    return flowKey === 'flow' || this.plannedMs > timeLeft.deadlineMs;
  }

  get #hasActionsLeft(): boolean {
    return this.step !== null || hasActionsLeft(this.frame);
  }

  proceed(nowMs: number): void {
    if (this.failure === null && this.plannedMs > nowMs && !this.isOutOfTime(nowMs))
      return this.iteration.host.sleep(this, this.plannedMs);
    if (this.#status !== 'running') return this.resume(nowMs);
    this.#status = 'ready';
    this.#nowMs = nowMs;
  }

  endWait(sinceMs: number, onResumed: (nowMs: number) => void): void {
    const { host } = this.iteration;
    const resume = (nowMs: number): void => {
      this.leaveOut(sinceMs, nowMs);
      onResumed(nowMs);
    };
    host.sleep({ resume }, host.nowMs());
  }

  protected stepEnded(step: CompiledStep, failure: Failure | null, opened: Scope | null, nowMs: number): void {
    if (failure !== null) {
      const thinkMs = skippedThinkMs([step], this);
      if (!step.continuesOnFailure) return this.fail(failure, thinkMs, nowMs);
      this.iteration.progress.hasContinued = true;
      this.unsetExtracted(step);
      this.decided({ type: 'continued', row: step.row });
      return this.#pause(thinkMs, nowMs);
    }
    if (step.inner !== null) {
      this.enter(step, step.inner, nowMs);
      this.scope = opened;
    }
    this.#think(step, nowMs);
  }

  protected loadResources(queue: ResourceQueue, nowMs: number, onLoaded: (nowMs: number) => void): void {
    const join: Fork['join'] = ({ plannedMs, cutShort }, endedMs) => {
      this.plannedMs = plannedMs;
      if (cutShort === null) onLoaded(endedMs);
      else this.cut(true, endedMs);
    };
    runResources({ ...this.#fork(null, nowMs), join }, this.step!.resources!.step, queue, nowMs);
  }

  #run(nowMs: number): void {
    const { host } = this.iteration;
    this.#nowMs = nowMs;
    do {
      this.#status = 'running';
      const done = this.iteration.progress.actionsInARow++;
      if (done >= maxActionsInARow || (done > 0 && host.nowMs() - nowMs > maxMsInARow)) host.sleep(this, this.#nowMs);
      else this.#advance(this.#nowMs);
    } while (this.#is('ready'));
    if (this.#is('ended')) this.#onEnd(this.#nowMs);
    else this.#status = 'waiting';
  }

  /** Keeps the compiler from assuming that a call leaves the status as it is. */
  #is(status: 'ready' | 'ended'): boolean {
    return this.#status === status;
  }

  /** Runs the next action. Unless the strand ends, this leads to a call of `proceed`, now or later. */
  #advance(nowMs: number): void {
    if (this.isOutOfTime(nowMs)) return this.cut(this.#hasActionsLeft, nowMs);
    if (this.step !== null) return this.attempt(this.step, nowMs);
    const frame = this.frame;
    const action = this.failure === null ? frame.actions[frame.next] : undefined;
    if (action === undefined) {
      if (frame.outer === null) this.#status = 'ended';
      else this.endRound(frame, nowMs);
      return;
    }
    frame.next++;
    switch (action.type) {
      case 'step':
        return this.beginStep(action, nowMs);
      case 'pause':
        return this.#think(action, nowMs);
      case 'effect':
        return action.run(this, nowMs);
      case 'call':
        if (this.beginCall(action, (failure, atMs) => this.failBetweenSteps(failure, 0, atMs))) return;
        return this.#failToEvaluate(action, nowMs);
      case 'if': {
        const holds = evaluateBetweenSteps((variables) => action.condition.test(variables), this.variables);
        if (holds === null) return this.#failToEvaluate(action, nowMs);
        this.decided({ type: 'if', source: action.condition.source, holds });
        this.enter(action, holds ? action.inner : action.otherwise, nowMs);
        return this.proceed(nowMs);
      }
      case 'forEach': {
        const list = evaluateBetweenSteps(action.list, this.variables);
        if (list === null) return this.#failToEvaluate(action, nowMs);
        const elements = list.slice(0, action.max);
        const isCut = list.length > action.max;
        if (isCut) countCutList(this.iteration, action.row);
        this.decided({ type: 'forEach', source: action.source, rounds: elements.length, isCut });
        if (action.parallel > 1 && elements.length > 1) {
          this.decided({ type: 'parallel', branches: Math.min(action.parallel, elements.length) });
          return runRounds(this.#fork(null, nowMs), action, elements, nowMs);
        }
        if (elements.length > 0) this.setElement(action, this.enter(action, action.inner, nowMs, elements));
        return this.proceed(nowMs);
      }
      case 'repeat':
      case 'group':
        this.enter(action, action.inner, nowMs);
        return this.proceed(nowMs);
      case 'parallel':
        this.decided({ type: 'parallel', branches: action.inner.length });
        return runBranches(this.#fork(action.group, nowMs), action.inner, nowMs);
    }
  }

  #fork(group: number | null, nowMs: number): Fork {
    const { iteration, plannedMs } = this;
    const segment = beginGroup(iteration, group, plannedMs, nowMs);
    return {
      iteration,
      plannedMs,
      start: (state, actions, fromMs, atMs, onEnd) => {
        const branch: Strand = new Strand(state, (endedMs) => onEnd(branch, endedMs));
        branch.scope = this.scope;
        branch.begin(actions, fromMs, atMs);
      },
      join: (end, endedMs) => {
        this.plannedMs = end.plannedMs;
        this.pausedMs += end.plannedMs - end.activeMs;
        if (end.cutShort !== null && end.failure === null)
          return this.cut(end.cutShort === 'actions' || this.#hasActionsLeft, endedMs);
        endGroup(iteration, group, end.activeMs - plannedMs, segment, end.failure !== null);
        if (end.failure === null) this.proceed(endedMs);
        else this.fail(end.failure, end.skippedMs, endedMs);
      },
    };
  }

  #think({ row, thinkTime }: ActionOf<'step' | 'pause'>, nowMs: number): void {
    if (thinkTime === null) return this.proceed(nowMs);
    const ms = thinkTime.drawMs(this);
    if (ms === null)
      return this.failBetweenSteps(this.problemOf({ type: 'thinkTime', row }), thinkTime.fallbackMs, nowMs);
    if (thinkTime.isComputed) this.decided({ type: 'thinkTime', ms });
    this.#pause(ms, nowMs);
  }

  #pause(ms: number, nowMs: number): void {
    this.plannedMs += ms;
    this.pausedMs += ms;
    if (ms > 0) this.scope?.noteThinkTime(this.plannedMs);
    this.proceed(nowMs);
  }

  #failToEvaluate(action: ActionOf<'call' | 'if' | 'forEach'>, nowMs: number): void {
    this.failBetweenSteps(this.problemOf(action), skippedThinkMs([action], this), nowMs);
  }
}
