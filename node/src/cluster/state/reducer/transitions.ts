import { rulesOf } from '../../../load/result/compat/counting-rules.ts';
import type { DrainOrder, LostSpan, Run, RunPhase, StartInstant } from '../state.ts';

/** An event that moves a run to its next phase. Only commands cause events, because the reducer has no clock. */
export type PhaseEvent =
  | { readonly kind: 'everyoneAcknowledged' }
  | { readonly kind: 'setupSucceeded' }
  | { readonly kind: 'startScheduled'; readonly start: StartInstant }
  | { readonly kind: 'startReached' }
  | { readonly kind: 'drainOrdered'; readonly stop: DrainOrder }
  | { readonly kind: 'settled'; readonly lostSpans: readonly LostSpan[] }
  | {
      readonly kind: 'aborted';
      readonly reason: string;
      readonly endMs: number;
      readonly lostSpans: readonly LostSpan[];
    };

/**
 * The state machine of a run: preparing → ready → scheduled → running → draining → finished. Any phase but the last can
 * also lead to `aborted`, and after its setup, a run prepares once more. Returns null if the event does not apply in
 * this phase.
 */
export function transition(phase: RunPhase, event: PhaseEvent): RunPhase | null {
  switch (event.kind) {
    case 'everyoneAcknowledged':
      return phase.name === 'preparing' ? { name: 'ready' } : null;
    case 'setupSucceeded':
      return phase.name === 'ready' ? { name: 'preparing' } : null;
    case 'startScheduled':
      return phase.name === 'ready' ? { name: 'scheduled', start: event.start } : null;
    case 'startReached':
      return phase.name === 'scheduled' ? { name: 'running', start: phase.start } : null;
    case 'drainOrdered':
      return phase.name === 'running' ? { name: 'draining', start: phase.start, stop: event.stop } : null;
    case 'settled':
      if (phase.name !== 'draining') return null;
      return { name: 'finished', start: phase.start, stop: phase.stop, lostSpans: event.lostSpans };
    case 'aborted':
      if (isOver(phase)) return null;
      return { name: 'aborted', reason: event.reason, endMs: event.endMs, lostSpans: event.lostSpans };
  }
}

/** Returns whether the order gives a draining run an earlier deadline. */
export function shortensDrain({ phase }: Run, { deadlineMs }: DrainOrder): boolean {
  return phase.name === 'draining' && deadlineMs < phase.stop.deadlineMs;
}

/** Returns whether the log shows that a user or a threshold has stopped the load. */
export function isStopped(phase: RunPhase): boolean {
  return 'stop' in phase && phase.stop.reason === 'stopped' && phase.stop.abortReason === undefined;
}

/** Returns whether a release before 0.10.0 began the run. Such a run keeps its result, but sends no more load. */
export const isOutdated = (run: Pick<Run, 'rules'>): boolean => !rulesOf(run).canBeSent;

/** Returns whether the run has ended. Such a run accepts no more commands. */
export function isOver(phase: RunPhase): boolean {
  return phase.name === 'finished' || phase.name === 'aborted';
}
