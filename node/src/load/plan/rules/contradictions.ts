import { isSameNumber } from '../../syntax/values/numbers.ts';
import type { Violation, Path } from '../problems.ts';
import { canBothAccept, describeStatus } from '../kinds/expected-status.ts';
import { type StepDraft, type AssertionDraft, isOneOf } from '../draft/draft.ts';

/** Finds assertions of a step that no response can meet, so that the step would always fail. `path` leads to the step. */
export function contradictions(step: StepDraft, path: Path): readonly Violation[] {
  return (step.assertions ?? []).flatMap((assertion, index, all): readonly Violation[] => {
    if (assertion.not === true) return [];
    if (
      step.request?.method === 'HEAD' &&
      isOneOf(assertion.type, ['jsonPath', 'xpath', 'bodyContains', 'bodyMatches'])
    ) {
      const message = 'cannot hold, because the response to HEAD has no body; use GET, or remove the assertion';
      return [{ path: [...path, 'assertions', index], message }];
    }
    const earlier = all.slice(0, index).findIndex((each) => remedyFor(each, assertion) !== null);
    if (earlier === -1) return [];
    const message = `cannot hold together with assertion ${earlier + 1} of this step; ${remedyFor(all[earlier]!, assertion)!}`;
    return [{ path: [...path, 'assertions', index, 'expected'], message }];
  });
}

const pathOf = ({ path, jsonPath, xpath }: AssertionDraft): AssertionDraft['path'] => path ?? jsonPath ?? xpath;

/** Returns what to do if two assertions contradict each other, or null if both can hold. */
function remedyFor(one: AssertionDraft, other: AssertionDraft): string | null {
  if (one.type !== other.type || one.not === true) return null;
  if (one.type === 'jsonPath' || one.type === 'xpath')
    return pathOf(one) === pathOf(other) && !canBothEqual(one.expected, other.expected) ? 'remove one' : null;
  if (one.type !== 'statusCode' || other.type !== 'statusCode') return null;
  if ((one.logged ?? other.logged) !== undefined) return null;
  if (one.expected == null || other.expected == null || canBothAccept(one.expected, other.expected)) return null;
  const accepted = `${describeStatus(one.expected)}, ${describeStatus(other.expected)}`;
  return `to accept either status, write a single assertion with expected: [${accepted}]`;
}

function canBothEqual(one: unknown, other: unknown): boolean {
  if (!isConstant(one) || !isConstant(other) || String(one) === String(other)) return true;
  // Compare as JavaScript numbers, because the document does not keep all digits of an unquoted number.
  if (typeof one === 'number' || typeof other === 'number') return Number(one) === Number(other);
  return isSameNumber(String(one), String(other));
}

const isConstant = (expected: unknown): expected is string | number | boolean =>
  ['string', 'number', 'boolean'].includes(typeof expected) && !/^\*$|\$\{/.test(String(expected));

/** Returns whether the `min` of a think time or a pacing is longer than its `max`. */
export const isReversed = (pause: StepDraft['thinkTime']): boolean =>
  typeof pause === 'object' && (pause?.min ?? 0) > (pause?.max ?? Infinity);
