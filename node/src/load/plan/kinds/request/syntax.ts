import type * as z from 'zod';
import { at } from '../../raw-values.ts';
import { isGrpcStatus } from '../../values/statuses.ts';
import { receivingKeys, type StepSyntax } from '../syntax.ts';
import { buildBody, buildTarget } from './build.ts';
import { requestFindings, requestTemplates } from './rules.ts';
import { requestSchema, streamSchema } from './schema.ts';
import type { RequestStep } from './step.ts';

export const requestKeys = { request: requestSchema.optional(), stream: streamSchema.optional() };

type Input = z.output<z.ZodObject<typeof requestKeys>> & { readonly followRedirects: boolean };

export const request: StepSyntax<Input, RequestStep> = {
  otherKeys: [...receivingKeys, 'stream', 'followRedirects', 'cache'],
  until: ['stream', 'event'],
  findings: ({ step, path }, _position, generalHeaders) =>
    requestFindings(at(step, 'request'), [...path, 'request'], generalHeaders),
  statusProblem: (expected) => (isGrpcStatus(expected) ? 'is a gRPC status; write a number such as 200' : null),
  templates: requestTemplates,
  build({ request: input, stream, followRedirects }, place) {
    const path = [...place.path, 'request'];
    return {
      kind: 'request',
      method: input!.method,
      ...buildTarget(input!, path, place.document),
      ...buildBody(input!, path, place),
      ...(!followRedirects && { followRedirects }),
      ...(stream && { stream: stream.format }),
      ...(stream?.until !== undefined && { until: stream.until }),
    };
  },
};
