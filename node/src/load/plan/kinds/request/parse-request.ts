import { isGrpcStatus } from '../expected-status.ts';
import { receivingKeys, type StepSyntax, withStepsViolations } from '../step-syntax.ts';
import { buildBody, buildTarget } from './build.ts';
import { requestViolations } from './rules.ts';
import type { RequestStep } from './request-step.ts';
import { type PlacedStep, refuseKey } from '../../draft/steps.ts';
import type { Violation } from '../../problems.ts';
import { isOneOf } from '../../draft/draft.ts';

const needsStream = 'cannot be combined with request, unless it has a "stream"; give each a step of its own';

export const request: StepSyntax<RequestStep> = {
  otherKeys: [...receivingKeys, 'stream', 'followRedirects', 'cache', 'steps'],
  violations: (placed, _scope, generalHeaders) => [
    ...requestViolations(placed.step.request, [...placed.path, 'request'], generalHeaders),
    ...resourceViolations(placed),
    ...(placed.step.stream === undefined
      ? refuseKey(placed, 'steps', needsStream)
      : [...withStepsViolations(placed, 'stream'), ...bodyViolations(placed)]),
  ],
  statusProblem: (expected) => (isGrpcStatus(expected) ? 'is a gRPC status; write a number such as 200' : null),
  build({ request: input, stream, followRedirects, steps }, place) {
    const path = [...place.path, 'request'];
    const { resources } = input!;
    return {
      kind: 'request',
      method: input!.method,
      ...buildTarget(input!, path, place.document),
      rawPath: input!.rawPath || undefined,
      ...buildBody(input!, path, place),
      followRedirects: followRedirects ? undefined : false,
      resources: resources === true ? { hosts: [] } : resources || undefined,
      stream: stream?.format,
      until: stream?.until,
      where: stream?.where,
      hasSteps: steps && true,
    };
  },
};

/**
 * Finds extractions and assertions that read the body of a step with inner steps. Such a step ends when the head of the
 * response arrives.
 */
function bodyViolations({ step, path }: PlacedStep): readonly Violation[] {
  if (step.steps === undefined) return [];
  const message = 'looks at the body, but the events go to the inner steps; move it to a step with "receive"';
  return (['extract', 'assertions'] as const).flatMap((list) =>
    (step[list] ?? []).flatMap((item, index) =>
      isOneOf(item.type, ['jsonPath', 'regex', 'css', 'xpath', 'bodyContains', 'bodyMatches'])
        ? [{ path: [...path, list, index], message }]
        : [],
    ),
  );
}

function resourceViolations(placed: PlacedStep): readonly Violation[] {
  const { request: input, stream } = placed.step;
  if (!input?.resources || (stream === undefined && input.method !== 'HEAD')) return [];
  const cause = stream === undefined ? 'the response to HEAD has no body' : 'this step reads a stream';
  return refuseKey(placed, ['request', 'resources'], `needs an HTML page, but ${cause}; remove it`);
}
