import { jsonOf } from '../../build/values.ts';
import { isGrpcStatus } from '../expected-status.ts';
import { buildHeaders } from '../request/build.ts';
import { headerViolations } from '../request/rules.ts';
import { receivingKeys, type StepSyntax, withStepsViolations } from '../step-syntax.ts';
import { type GrpcStep, rpcOf } from './grpc-step.ts';
import { refuseKey } from '../../draft/steps.ts';

export const grpc: StepSyntax<GrpcStep> = {
  otherKeys: [...receivingKeys, 'cache', 'steps'],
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
  build(input, { path, document, data }) {
    const { url = '', proto, method, metadata, reflectMetadata, message, until } = input.grpc!;
    return {
      kind: 'grpc',
      url: url.trim().replace(/\/+$/, ''),
      rpc: rpcOf(method),
      ...buildHeaders(metadata, [...path, 'grpc', 'metadata'], document),
      message: jsonOf(message ?? {}, [...path, 'grpc', 'message'], document),
      proto: data.protos.positionOf(input.grpc),
      reflection: proto ? undefined : buildHeaders(reflectMetadata, [...path, 'grpc', 'reflectMetadata'], document),
      until,
      hasSteps: input.steps && true,
    };
  },
};
