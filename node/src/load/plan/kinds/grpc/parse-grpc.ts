import { jsonOf } from '../../build/values.ts';
import { isGrpcStatus } from '../../values/statuses.ts';
import { buildHeaders } from '../request/build.ts';
import { headerFindings } from '../request/rules.ts';
import { receivingKeys, type StepSyntax, withStepsFindings } from '../step-syntax.ts';
import type { GrpcStep } from './grpc-step.ts';
import { textsAt } from '../../draft/draft.ts';

export const grpc: StepSyntax<GrpcStep> = {
  otherKeys: [...receivingKeys, 'cache', 'steps'],
  conditions: ({ step, path }) => textsAt(step.grpc, [...path, 'grpc'], ['until']),
  findings: (placed) => [
    ...headerFindings(Object.entries(placed.step.grpc?.metadata ?? {}), [...placed.path, 'grpc', 'metadata']),
    ...withStepsFindings(placed, 'grpc'),
  ],
  statusProblem: (expected) =>
    isGrpcStatus(expected) ? null : 'is an HTTP status; for gRPC, write a name such as OK or NOT_FOUND',
  templates: ({ step, path }) => [
    ...textsAt(step.grpc, [...path, 'grpc'], ['url', 'metadata']),
    ...textsAt(step.grpc, [...path, 'grpc'], ['message'], true),
  ],
  build(input, { path, document, data }) {
    const { url = '', method, metadata, message, until } = input.grpc!;
    return {
      kind: 'grpc',
      url: url.trim().replace(/\/+$/, ''),
      rpc: method,
      ...buildHeaders(metadata, [...path, 'grpc', 'metadata'], document),
      message: jsonOf(message ?? {}, [...path, 'grpc', 'message'], document),
      proto: data.protos.positionOf(input.grpc),
      ...(until !== undefined && { until }),
      ...(input.steps !== undefined && { hasSteps: true }),
    };
  },
};
