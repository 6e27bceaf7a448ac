import type { Step } from '../../../plan/plan.ts';
import type { Action, Repeat } from '../compile.ts';
import type { Random } from '../values/random.ts';

export function drawThinkMs(thinkTime: Step['thinkTime'], random: Random): number {
  return thinkTime === null ? 0 : thinkTime.minMs + random() * Math.max(0, thinkTime.maxMs - thinkTime.minMs);
}

/**
 * Estimates how long a user would have paused in actions that a failure skips. A condition counts with its slower
 * branch, and a loop of unknown length with one round.
 */
export function skippedThinkMs(actions: readonly Action[], random: Random): number {
  let ms = 0;
  for (const action of actions) ms += thinkMsOf(action, random);
  return ms;
}

function thinkMsOf(action: Action, random: Random): number {
  switch (action.type) {
    case 'step':
      return drawThinkMs(action.thinkTime, random) + skippedThinkMs(action.inner ?? [], random);
    case 'pause':
      return drawThinkMs(action.thinkTime, random);
    case 'set':
      return 0;
    case 'if':
      return Math.max(skippedThinkMs(action.inner, random), skippedThinkMs(action.otherwise, random));
    case 'repeat':
      return skippedThinkMs(action.inner, random) + laterRoundsMs(action, 1, random);
    case 'forEach':
    case 'group':
      return skippedThinkMs(action.inner, random);
    case 'parallel':
      return Math.max(0, ...action.inner.map((branch) => thinkMsOf(branch, random)));
  }
}

/** Returns the pauses of the rounds that are certain to follow `round`. */
export function laterRoundsMs(
  loop: Repeat & { readonly inner: readonly Action[] },
  round: number,
  random: Random,
): number {
  return loop.until === null ? (loop.max - round) * (loop.everyMs + skippedThinkMs(loop.inner, random)) : 0;
}
