import type { StepWords } from './kind.ts';
import { requestWords } from './request.ts';
import type { Features } from '../../result/schema/report.ts';

/**
 * What the code of a plan costs. These counters belong to no step, so the first scenario carries them. Their key is the
 * position in `functions` of the code, and the next key stands for the top level of its modules.
 */
export const code = {
  counters: ['calls', 'lateCalls', 'codeBusyUs', 'uncaughtErrors'] as const,
  features: (): Features => ({}),
};

export const callWords: StepWords = {
  ...requestWords,
  noun: 'call',
  succeeded: 'returned',
  unanswered: 'did not return',
  untimed: 'failed without a time',
  errors: {
    ...requestWords.errors,
    timeout_error: 'the function did not return within the timeout',
    assertion_failed: 'the result did not meet an assertion of the plan',
    template_error: 'the function was not called because a variable or an expression had no usable value',
  },
};
