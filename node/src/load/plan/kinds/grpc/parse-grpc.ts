import { jsonOf } from '../../build/values.ts';
import { isGrpcStatus } from '../../values/statuses.ts';
import { buildHeaders } from '../request/build.ts';
import { headerViolations } from '../request/rules.ts';
import { receivingKeys, type StepSyntax, withStepsViolations } from '../step-syntax.ts';
import { type GrpcStep, rpcOf } from './grpc-step.ts';
import { textsAt } from '../../draft/draft.ts';
import { refuseKey } from '../../draft/steps.ts';

export const grpc: StepSyntax<GrpcStep> = {
  otherKeys: [...receivingKeys, 'cache', 'steps'],
  conditions: ({ step, path }) => textsAt(step.grpc, [...path, 'grpc'], ['until']),
  violations: (placed) => [
    ...(['metadata', 'reflectMetadata'] as const).flatMap((key) =>
      headerViolations(Object.entries(placed.step.grpc?.[key] ?? {}), [...placed.path, 'grpc', key]),
    ),
    ...(placed.step.grpc?.proto === undefined
      ? refuseKey(
          placed,
          ['grpc', 'importPaths'],
          'has no effect without "proto"; add "proto", or remove it to use reflection',
        )
      : refuseKey(placed, ['grpc', 'reflectMetadata'], 'has no effect with "proto"; remove one of them')),
    ...withStepsViolations(placed, 'grpc'),
  ],
  statusProblem: (expected) =>
    isGrpcStatus(expected) ? null : 'is an HTTP status; for gRPC, write a name such as OK or NOT_FOUND',
  templates: ({ step, path }) => [
    ...textsAt(step.grpc, [...path, 'grpc'], ['url', 'metadata', 'reflectMetadata']),
    ...textsAt(step.grpc, [...path, 'grpc'], ['message'], true),
  ],
  build(input, { path, document, data }) {
    const { url = '', proto, method, metadata, reflectMetadata, message, until } = input.grpc!;
    return {
      kind: 'grpc',
      url: url.trim().replace(/\/+$/, ''),
      rpc: rpcOf(method),
      ...buildHeaders(metadata, [...path, 'grpc', 'metadata'], document),
      message: jsonOf(message ?? {}, [...path, 'grpc', 'message'], document),
      proto: data.protos.positionOf(input.grpc),
      ...(proto === undefined && {
        reflection: buildHeaders(reflectMetadata, [...path, 'grpc', 'reflectMetadata'], document),
      }),
      ...(until !== undefined && { until }),
      ...(input.steps !== undefined && { hasSteps: true }),
    };
  },
};
