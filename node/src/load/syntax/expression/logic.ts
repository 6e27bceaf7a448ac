import { ExpressionFailure, spend } from './budget.ts';
import type { Frame, Run } from './frame.ts';
import { noOverload } from './operators.ts';
import { fromJson, keysOf, typeOf, type CelMap } from './types.ts';

// The conditions and loops of a compiled expression.

export function asBool(run: Run): Run<boolean> {
  return (frame) => {
    const value = run(frame);
    if (typeof value === 'boolean') return value;
    throw new ExpressionFailure(`a condition must be true or false, but has the type ${typeOf(value)}`);
  };
}

/** `&&`, `||`, `all` and `exists` ignore a failure if another operand decides. */
export function attempt(run: Run<boolean>, frame: Frame): boolean | ExpressionFailure {
  try {
    return run(frame);
  } catch (error) {
    if (!(error instanceof ExpressionFailure)) throw error;
    spend(5000);
    return error;
  }
}

const maxRounds = 100_000;

/** `slot` is the index of the loop variable in `Frame.locals`. */
export function compileLoop(name: string, range: Run, body: readonly Run[], slot: number): Run {
  const test = name === 'map' && body.length === 1 ? () => true : asBool(body[0]!);
  const itemsOf = (frame: Frame): readonly unknown[] => {
    const value = range(frame);
    if (Array.isArray(value)) return value;
    if (typeOf(value) !== 'map') throw noOverload(`.${name}`, [value]);
    return keysOf(value as CelMap);
  };
  const beginRound = (frame: Frame, item: unknown): void => {
    if (++frame.rounds > maxRounds) throw new ExpressionFailure(`its loops take more than ${maxRounds} rounds`);
    spend(1000);
    frame.locals[slot] = fromJson(item);
  };
  if (name === 'all' || name === 'exists') {
    const decisive = name === 'exists';
    return (frame) => {
      let failure: ExpressionFailure | null = null;
      for (const item of itemsOf(frame)) {
        beginRound(frame, item);
        const outcome = attempt(test, frame);
        if (outcome === decisive) return decisive;
        if (outcome instanceof ExpressionFailure) failure ??= outcome;
      }
      if (failure !== null) throw failure;
      return !decisive;
    };
  }
  const transform = name === 'map' ? body.at(-1)! : null;
  return (frame) => {
    const results: unknown[] = [];
    for (const item of itemsOf(frame)) {
      beginRound(frame, item);
      if (test(frame)) results.push(transform === null ? item : transform(frame));
    }
    return name === 'exists_one' ? results.length === 1 : results;
  };
}
