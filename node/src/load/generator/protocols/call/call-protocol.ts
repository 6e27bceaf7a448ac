import { monotonicMs } from '../../../../lib/clock.ts';
import { invariant } from '../../../../lib/invariant.ts';
import { countExtra, type HasExtras } from '../../../measure/extras.ts';
import { lateAboveMs } from '../../../measure/usage.ts';
import { maxValueLength, type Value } from '../../../syntax/expression/values.ts';
import type { Call, CallStep } from '../../../plan/steps.ts';
import type { CodeThread } from '../../code/code-thread.ts';
import type { CallOutcome } from '../../code/thread-messages.ts';
import type { Protocol, StartCall, StartStep, StepContext, StepNeeds } from '../../scenario/step-protocol.ts';
import { evaluateBetweenSteps } from '../../scenario/values/expressions.ts';
import { JsonTemplate } from '../../scenario/values/json-template.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import { ExamplePicker } from '../request/example-picker.ts';
import { ThresholdWatch } from '../request/threshold-watch.ts';
import { longWaitMs } from '../request/timed-step.ts';
import { MeasuredCall } from './measured-call.ts';

export const createProtocol = (parts: ProtocolParts): Protocol => new CallProtocol(parts);

/** What happens when a call ends. A call with a row has `measured`, and any other has `giveUp`. */
interface Caller {
  onEnd(outcome: CallOutcome, nowMs: number): void;
  readonly measured?: MeasuredCall;
  giveUp?(nowMs: number): void;
}

/** Runs the calls of functions, with or without a row. The thread of the code enforces their timeouts. */
class CallProtocol implements Protocol {
  readonly nextDeadlineMs = Infinity;
  readonly waitingSinceMs = Infinity;
  readonly shortage = null;
  readonly #parts: ProtocolParts;
  readonly #thread: CodeThread;
  readonly #watch: ThresholdWatch | null;
  readonly #open = new Map<number, { readonly caller: Caller; readonly position: number; readonly sinceMs: number }>();
  #totals: HasExtras = {};

  constructor(parts: ProtocolParts) {
    invariant(parts.code !== undefined, 'the code of the plan has not been loaded');
    this.#parts = parts;
    this.#thread = parts.code;
    this.#watch = parts.examples && new ThresholdWatch(parts.plan.thresholds ?? [], parts.examples.runMs);
  }

  countInto(totals: HasExtras): void {
    this.#totals = totals;
  }

  compile({ call }: CallStep, _checker: unknown, _extractor: unknown, needs: StepNeeds): StartStep {
    const { examples, transcript } = this.#parts;
    const picker = examples && new ExamplePicker(examples);
    const render = compileInput(call);
    const start = this.#compileStart(call, needs.timeoutMs, needs.body);
    return (context, nowMs) => {
      const input = render(context);
      if (input === null) return context.end('template_error', context.variables.problem, nowMs);
      transcript?.(context, { direction: 'sent', title: `call ${call.function}`, body: input.text });
      context.recorder?.request({ path: input.text, headers: [], body: null });
      const measured = new MeasuredCall(context, this.#watch, picker);
      const onEnd = (outcome: CallOutcome, endedMs: number): void => {
        if ('value' in outcome && (needs.body || call.as !== undefined))
          transcript?.(context, { direction: 'received', title: 'result', body: outcome.value.text });
        measured.end(outcome, endedMs);
      };
      start(context, input, { onEnd, measured });
    };
  }

  compileCall(call: Call, timeoutMs: number): StartCall {
    const render = compileInput(call);
    const start = this.#compileStart(call, timeoutMs, false);
    return (context, onEnd, onGivenUp) => {
      const input = render(context);
      if (input === null) return false;
      start(context, input, {
        onEnd: (outcome, nowMs) => onEnd('reason' in outcome ? outcome.reason : null, outcome.waitedMs, nowMs),
        giveUp: (nowMs) => onGivenUp(`${call.function} had not returned when the run ended`, nowMs),
      });
      return true;
    };
  }

  #compileStart(
    call: Call,
    timeoutMs: number,
    needsBody: boolean,
  ): (context: StepContext, input: Value, caller: Caller) => void {
    const position = this.#parts.plan.code!.functions.indexOf(call.function);
    const wantsResult = needsBody || call.as !== undefined;
    return (context, input, caller) => {
      const { user, state, variables } = context;
      const stateId = (state.ofCode ??= this.#thread.createState()).id;
      // The mask learns the credentials in `with` as it learns those in a request.
      context.sent = { path: input.text, headers: [], body: null };
      const onEnd = (outcome: CallOutcome, atMs: number): void => {
        this.#forget(id, outcome.waitedMs, atMs);
        if ('value' in outcome) {
          const value = input.isSecret ? variables.asSecret(outcome.value) : outcome.value;
          if (call.as !== undefined) variables.update(call.as, value);
        }
        caller.onEnd(outcome, monotonicMs());
      };
      const sinceMs = monotonicMs();
      const id = this.#thread.call(
        { function: position, timeoutMs, wantsResult, input, user, iteration: variables.iteration, stateId },
        { onEnd, record: (metric, value) => context.metricSink().record(metric, value), mask: () => context.mask() },
      );
      this.#open.set(id, { caller, position, sinceMs });
    };
  }

  #forget(id: number, waitedMs: number, nowMs: number): void {
    const { position, sinceMs } = this.#open.get(id)!;
    this.#open.delete(id);
    countExtra(this.#totals, 'calls', 1, position);
    if (nowMs - sinceMs - waitedMs > lateAboveMs) countExtra(this.#totals, 'lateCalls', 1, position);
  }

  expire(): void {}

  noteLongWaits(atMs: number): void {
    this.#countUsage();
    for (const [id, { caller, sinceMs }] of this.#open) {
      const waitedMs = this.#thread.waitedMs(id, sinceMs, atMs);
      if (caller.measured === undefined || waitedMs < longWaitMs) continue;
      caller.measured.sentAtMs = atMs - waitedMs;
      caller.measured.noteWait(atMs);
    }
  }

  close(loadEndMs: number): void {
    const nowMs = monotonicMs();
    this.#countUsage();
    for (const [id, { caller, sinceMs }] of this.#open) {
      const waitedMs = this.#thread.waitedMs(id, sinceMs, nowMs);
      this.#thread.abandon(id);
      this.#forget(id, waitedMs, nowMs);
      if (sinceMs <= Math.min(loadEndMs, nowMs - longWaitMs)) caller.giveUp?.(nowMs);
      if (caller.measured === undefined) continue;
      caller.measured.sentAtMs = nowMs - waitedMs;
      caller.measured.giveUp(loadEndMs, nowMs);
    }
  }

  #countUsage(): void {
    this.#thread.takeUsage().forEach(({ busyMs, uncaughtErrors }, position) => {
      countExtra(this.#totals, 'codeBusyUs', Math.round(busyMs * 1_000), position);
      countExtra(this.#totals, 'uncaughtErrors', uncaughtErrors, position);
    });
  }
}

/** The compiled function returns null if `with` cannot be built, and `Variables.problem` then says why. */
function compileInput(call: Call): (context: StepContext) => Value | null {
  const template = new JsonTemplate(call.with);
  return ({ variables }) => {
    const reads = variables.secretReads;
    const text = evaluateBetweenSteps(() => template.render(variables, maxValueLength), variables);
    return text === null ? null : { text, isJson: true, ...(reads !== variables.secretReads && { isSecret: true }) };
  };
}
