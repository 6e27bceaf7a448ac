import { clip } from '../../lib/text/clip.ts';
import { formatDurationMs } from '../../lib/text/units.ts';
import type { Assertion } from './plan.ts';
import { describeStatus } from './kinds/expected-status.ts';

/** Says what an assertion of the plan expects, as in `$.status is "active"`. Variables appear by name. */
export function describeAssertion(assertion: Assertion): string {
  return assertion.not ? `not (${describeCheck(assertion)})` : describeCheck(assertion);
}

function describeCheck(assertion: Assertion): string {
  switch (assertion.type) {
    case 'statusCode':
      return `the status is ${describeStatus(assertion.expected)}${assertion.logged === undefined ? '' : ', or the logged 3xx or 4xx'}`;
    case 'responseTime':
      return `the response takes at most ${formatDurationMs(assertion.maxMs)}`;
    case 'jsonPath':
      return `${clip(assertion.path)} ${isOrExists(assertion.expected)}`;
    case 'xpath':
      return `${clip(assertion.path, 200)} ${assertion.expected === null ? 'matches' : isOrExists(assertion.expected)}`;
    case 'headerExists':
      return `the header ${clip(assertion.header)} ${isOrExists(assertion.expected ?? null)}`;
    case 'bodyContains':
      return `the body contains "${clip(assertion.text)}"`;
    case 'bodyMatches':
      return `the body matches ${clip(assertion.regex)}`;
    case 'expression':
      return clip(assertion.expect, 200);
  }
}

const isOrExists = (expected: string | null): string => (expected === null ? 'exists' : `is "${clip(expected)}"`);

/** Separates the found from the wanted value in the example of a failure. Stored examples are masked by it too. */
export const wantedSeparator = ' instead of "';
