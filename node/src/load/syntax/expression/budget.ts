import { getHeapStatistics } from 'node:v8';
import { checkWork, LimitExceeded, spendWork, withWorkLimit } from '../../../lib/work-limit.ts';

/** Why an expression or a template has no value, in words for the author of the plan. */
export class ExpressionFailure extends Error {
  readonly mayQuoteValues: boolean;

  constructor(message: string, mayQuoteValues = false) {
    super(message);
    this.mayQuoteValues = mayQuoteValues;
  }
}

/** Most evaluations cost less than this, and so never read the clock. */
const firstCheckAt = 10_000;
const checkEvery = 1_000_000;

/** The evaluation in progress. Evaluations never overlap. */
const budget = { isOpen: false, cost: 0, nextCheckAt: 0 };

/**
 * Runs an evaluation with a budget of its own, unless it is part of another evaluation. Throws ExpressionFailure if the
 * budget is spent, or if a value is too large or too deep for JavaScript.
 */
export function withBudget<Result>(evaluate: () => Result): Result {
  const isOutermost = !budget.isOpen;
  if (isOutermost) {
    budget.isOpen = true;
    budget.cost = 0;
    budget.nextCheckAt = firstCheckAt;
  }
  try {
    return withWorkLimit(evaluate);
  } catch (error) {
    if (error instanceof LimitExceeded) throw new ExpressionFailure(error.message);
    const isTooLarge = error instanceof RangeError || (error as { code?: unknown }).code === 'ERR_STRING_TOO_LONG';
    throw isTooLarge ? new ExpressionFailure('a value is too large or nested too deeply') : error;
  } finally {
    if (isOutermost) budget.isOpen = false;
  }
}

/**
 * Charges `cost` to the budget; call it before the work if possible. One unit is about a nanosecond in the best case,
 * and at most one allocated byte. Throws once the budget is spent.
 */
export function spend(cost: number): void {
  spendWork(cost / 8, 'it');
  if ((budget.cost += cost) > budget.nextCheckAt && budget.isOpen) check(cost);
}

function check(cost: number): void {
  checkWork('it');
  if (budget.cost > checkEvery) {
    // Values outlive their evaluation in the variables of many users, and V8 ends a process whose heap is full.
    const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
    if (usedBytes + cost / 2 > 0.75 * limitBytes) throw new LimitExceeded('the generator is short of memory');
  }
  budget.nextCheckAt = budget.cost + checkEvery;
}

const pieceLength = 65_536;

/** Cuts a text between code points, so that slow work can be counted and aborted between pieces. */
function* piecesOf(text: string): Generator<string> {
  for (let from = 0, to = 0; from < text.length; from = to) {
    to = from + pieceLength + ((text.codePointAt(from + pieceLength - 1) ?? 0) > 0xffff ? 1 : 0);
    yield text.slice(from, to);
  }
}

/** Applies a function that replaces single characters, such as an encoding. Throws once the budget is spent. */
export function convertInPieces(text: string, convert: (piece: string) => string): string {
  if (text.length < 1000) return convert(text);
  let converted = '';
  for (const piece of piecesOf(text)) {
    const result = convert(piece);
    spend(2 * piece.length + 20 * Math.abs(result.length - piece.length));
    converted += result;
  }
  return converted;
}

/** Encodes a text as UTF-8. Throws once the budget is spent. */
export function utf8InPieces(text: string): Buffer {
  if (text.length < 16 * pieceLength) return Buffer.from(text);
  const buffers = Array.from(piecesOf(text), (piece) => {
    const bytes = Buffer.from(piece);
    spend(bytes.length + 10 * (bytes.length - piece.length));
    return bytes;
  });
  return Buffer.concat(buffers);
}
