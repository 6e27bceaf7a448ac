import type * as z from 'zod';
import { at, listAt } from '../../raw-values.ts';
import { isGrpcStatus } from '../../values/statuses.ts';
import { receivingKeys, type StepSyntax, placed, withStepsFindings } from '../step-syntax.ts';
import { buildBody, buildTarget } from './build.ts';
import { requestFindings, requestTemplates } from './rules.ts';
import { requestSchema, streamSchema } from './schema.ts';
import type { RequestStep } from './request-step.ts';
import { atKey, type RawStep } from '../../raw-steps.ts';
import type { Finding } from '../../problems.ts';

export const requestKeys = { request: requestSchema.optional(), stream: streamSchema.optional() };

type Input = z.output<z.ZodObject<typeof requestKeys>> & {
  readonly followRedirects: boolean;
  readonly steps?: unknown;
};

export const request: StepSyntax<Input, RequestStep> = {
  otherKeys: [...receivingKeys, 'stream', 'followRedirects', 'cache', 'steps'],
  conditions: (raw) => [placed(raw, 'stream', 'until'), placed(raw, 'stream', 'where')],
  findings: (raw, _scope, generalHeaders) => [
    ...requestFindings(at(raw.step, 'request'), [...raw.path, 'request'], generalHeaders),
    ...(at(raw.step, 'stream') === undefined && at(raw.step, 'steps') !== undefined
      ? [atKey(raw, 'steps', 'cannot be combined with request, unless it has a "stream"; give each a step of its own')]
      : [...withStepsFindings(raw, 'stream'), ...bodyFindings(raw)]),
  ],
  statusProblem: (expected) => (isGrpcStatus(expected) ? 'is a gRPC status; write a number such as 200' : null),
  templates: requestTemplates,
  build({ request: input, stream, followRedirects, steps }, place) {
    const path = [...place.path, 'request'];
    return {
      kind: 'request',
      method: input!.method,
      ...buildTarget(input!, path, place.document),
      ...buildBody(input!, path, place),
      ...(!followRedirects && { followRedirects }),
      ...(stream && { stream: stream.format }),
      ...(stream?.until !== undefined && { until: stream.until }),
      ...(stream?.where !== undefined && { where: stream.where }),
      ...(steps !== undefined && { hasSteps: true }),
    };
  },
};

/**
 * Finds extractions and assertions that read the body of a step with inner steps. Such a step ends when the head of the
 * response arrives.
 */
function bodyFindings({ step, path }: RawStep): readonly Finding[] {
  if (at(step, 'steps') === undefined) return [];
  const message = 'looks at the body, but the events go to the inner steps; move it to a step with "receive"';
  return ['extract', 'assertions'].flatMap((list) =>
    listAt(step, list).flatMap((item, index) =>
      ['jsonPath', 'regex', 'css', 'xpath', 'bodyContains', 'bodyMatches'].includes(String(at(item, 'type')))
        ? [{ path: [...path, list, index], message }]
        : [],
    ),
  );
}
