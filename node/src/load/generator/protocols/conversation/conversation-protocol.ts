import type { Step } from '../../../plan/plan.ts';
import { systemLoop } from '../../event-loop.ts';
import { LinkedList } from '../../http/linked-list.ts';
import type { Extractor } from '../../scenario/response/extractor.ts';
import type { ResponseChecker } from '../../scenario/response/response-checker.ts';
import type { Protocol, StartStep, StepNeeds } from '../../scenario/step-protocol.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import { ExamplePicker } from '../request/example-picker.ts';
import { ThresholdWatch } from '../request/threshold-watch.ts';
import { longWaitMs } from '../request/timed-step.ts';
import type { MessageWait, WaitOptions } from './message-wait.ts';

/**
 * The base of a protocol whose steps wait in conversations. The waits need no timers, because steps with the same timeout
 * expire oldest first. At the end of the run, it also ends all conversations.
 */
export abstract class ConversationProtocol implements Protocol {
  readonly shortage = null;
  protected readonly parts: ProtocolParts;
  readonly #lists = new Map<number, LinkedList<MessageWait>>();
  readonly #watch: ThresholdWatch | null;
  #checkedAtMs = -Infinity;

  constructor(parts: ProtocolParts) {
    this.parts = parts;
    this.#watch = parts.examples && new ThresholdWatch(parts.plan.thresholds ?? [], parts.examples.runMs);
  }

  abstract compile(step: Step, checker: ResponseChecker, extractor: Extractor, needs: StepNeeds): StartStep;

  get waitingSinceMs(): number {
    return Infinity;
  }

  /** Returns the options for the waits of one step. */
  protected optionsFor(timeoutMs: number): WaitOptions {
    if (!this.#lists.has(timeoutMs)) this.#lists.set(timeoutMs, new LinkedList());
    const { examples } = this.parts;
    return {
      timeoutMs,
      list: this.#lists.get(timeoutMs)!,
      watch: this.#watch,
      picker: examples && new ExamplePicker(examples),
    };
  }

  get nextDeadlineMs(): number {
    let earliestMs = Infinity;
    for (const { first } of this.#lists.values()) earliestMs = Math.min(earliestMs, first?.deadlineMs ?? Infinity);
    return earliestMs;
  }

  /** Fails a step only on the second call after its deadline, so that a message that arrived in time is read first. */
  expire(nowMs: number): void {
    const dueMs = this.#checkedAtMs;
    this.#checkedAtMs = nowMs;
    for (const list of this.#lists.values()) {
      for (let wait = list.first; wait !== null && wait.deadlineMs <= dueMs; wait = list.first) {
        if (wait.conversation.unparsedSinceMs <= wait.deadlineMs) break;
        wait.timeOut(nowMs);
      }
    }
  }

  noteLongWaits(atMs: number): void {
    for (const wait of this.#all()) if (wait.sentAtMs <= atMs - longWaitMs) wait.noteWait(atMs);
  }

  close(loadEndMs: number): void {
    const nowMs = (this.parts.platform.loop ?? systemLoop).nowMs();
    for (const wait of this.#all()) wait.giveUp(loadEndMs, nowMs);
    this.#lists.clear();
    for (const conversation of this.parts.conversations.open) conversation.abandon();
  }

  *#all(): Iterable<MessageWait> {
    for (const { first } of this.#lists.values()) for (let wait = first; wait !== null; wait = wait.next) yield wait;
  }
}
