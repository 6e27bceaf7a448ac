import { iterationFlowOf, nodesOf, rowsIn, wholeFlowOf } from '../../plan/flow.ts';
import type { Assertion, NameValue, Scenario } from '../../plan/plan.ts';
import { bodyFields, responseFieldsIn } from '../../syntax/expression-text.ts';
import { sentFields } from '../../plan/steps.ts';
import { hasVariableMethod, isRead } from '../../syntax/values/methods.ts';
import type { StepResponses } from '../../result/schema/report.ts';
import { maskPath } from '../../secrets/mask-path.ts';

/** What the plan says about the responses that a step may get. */
export interface WrittenStep extends Omit<StepResponses, 'bins'> {
  /** The masked path that it asks for, without an origin. Null if the path has variables. */
  readonly path: string | null;
  /** Whether its URL, its body and the headers that choose a page have no variables. */
  readonly isFixed: boolean;
  /** False for a step of `onStart` or `onStop`. */
  readonly isOfIteration: boolean;
}

/**
 * Describes each step of a scenario. A step that is no plain HTTP request gets null. Only a run shows whether a step
 * whose method has variables is a submission.
 */
export function writtenStepsOf(scenario: Scenario): readonly (WrittenStep | null)[] {
  // A step that is repeated until something is ready expects several kinds of response, and the plan tells them apart.
  const polls = nodesOf(wholeFlowOf(scenario)).flatMap((node) =>
    node.type === 'repeat' && node.until !== null ? rowsIn(node.steps) : [],
  );
  const ofIteration = rowsIn(iterationFlowOf(scenario));
  return scenario.steps.map((step, row) => {
    if (step.kind !== 'request' || step.stream !== undefined) return null;
    const checks = step.assertions.flatMap(checksOf);
    const checked = polls.includes(row) || checks.includes('body') ? 'body' : checks[0];
    const path = step.path.split('?', 1)[0]!.replace(/^(?:https?:\/\/[^/]*)?\/*/i, '/');
    const varying = sentFields(step).filter(({ placeholders }) => placeholders.length > 0);
    return {
      ...(checked && { checked }),
      ...(!isRead(step) && !hasVariableMethod(step) && { isSubmission: true }),
      path: path.includes('${') ? null : maskPath(path),
      isFixed:
        step.bodyBytes === null && varying.every(({ place }) => place === 'header') && !choosesByHeader(step.headers),
      isOfIteration: ofIteration.includes(row),
    };
  });
}

/** With another value in one of these headers, a sound target gives another page. */
const choosingHeader =
  /^(?:accept(?:-encoding)?|user-agent|(?:x-forwarded-)?host|prefer|soapaction|x-amz-target)$|tenant|method|fields/i;

const choosesByHeader = (headers: readonly NameValue[]): boolean =>
  headers.some(({ name, value }) => choosingHeader.test(name) && value.includes('${'));

function checksOf(assertion: Assertion): readonly NonNullable<StepResponses['checked']>[] {
  switch (assertion.type) {
    case 'statusCode':
    case 'responseTime':
    case 'headerExists':
      return [];
    case 'bodyContains':
    case 'bodyMatches':
    case 'jsonPath':
    case 'xpath':
      return ['body'];
    case 'expression':
      return responseFieldsIn(assertion.expect).flatMap((field) => {
        if (field === 'bodyBytes' || bodyFields.includes(field)) return 'body';
        return field === 'path' || field === 'url' ? 'address' : [];
      });
  }
}
