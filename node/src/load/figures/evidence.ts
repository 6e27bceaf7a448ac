import type { ErrorCategory } from '../measure/measurements.ts';
import type { AssertionFailure, RequestExample, StepReport } from '../result/schema/report.ts';

/** What a line may say about some failures. Its detail and its example never come from two responses. */
export interface Evidence {
  /** What the name of the cause does not say, such as the assertion. May be empty. */
  readonly detail: string;
  readonly example?: RequestExample | undefined;
  readonly assertion?: AssertionFailure | undefined;
}

export const statusOfExample = ({ grpcStatus, status }: RequestExample): string => String(grpcStatus ?? status);

/**
 * Describes a step's failures of one category by one of their `examples`. `isWhole` says that these failures are all of the
 * category, so that the step's own reason belongs to one of them.
 */
export function evidenceOf(
  step: StepReport,
  category: ErrorCategory,
  examples: readonly RequestExample[],
  isWhole: boolean,
): Evidence {
  const failures = category === 'assertion_failed' ? (step.assertions.failures ?? []) : [];
  const byCount = failures.toSorted((one, other) => other.failed - one.failed);
  const reason = (isWhole && step.errorReasons?.[category]) || '';
  // The examples of earlier releases have no findings of their own, and a region has no examples.
  if (!step.examples?.some(({ sentAt }) => sentAt !== undefined)) {
    const [assertion] = byCount;
    return { detail: assertion ? detailOf(assertion, assertion.example) : reason, example: examples[0], assertion };
  }
  // A response that fails by its status also counts for the assertions that it fails.
  const others = step.failed - (step.errors[category] ?? 0);
  for (const assertion of byCount) {
    for (const example of examples) {
      const found = example.assertions?.find(({ number }) => number === assertion.number)?.found;
      if (found !== undefined) return { detail: detailOf(assertion, found), example, assertion };
    }
    if (assertion.failed > others)
      return { detail: detailOf(assertion, others === 0 ? assertion.example : ''), assertion };
  }
  const example = examples.find((each) => each.reason !== undefined);
  if (example !== undefined) return { detail: example.reason!, example };
  return reason === '' ? { detail: '', example: examples[0] } : { detail: reason };
}

const detailOf = ({ expected }: AssertionFailure, found: string): string =>
  `expected: ${expected}${found === '' ? '' : `; found: ${found}`}`;
