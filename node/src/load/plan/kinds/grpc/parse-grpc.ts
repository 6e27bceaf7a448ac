import * as z from 'zod';
import { jsonOf } from '../../build/values.ts';
import { planLimits } from '../../limits.ts';
import { at, entriesAt, textsIn } from '../../raw-values.ts';
import { checkedText, expression, jsonValue } from '../../schema/fields.ts';
import { pathProblem } from '../../values/addresses.ts';
import { isGrpcStatus } from '../../values/statuses.ts';
import { buildHeaders } from '../request/build.ts';
import { headerFindings } from '../request/rules.ts';
import { filePath, requestSchema } from '../request/schema.ts';
import { receivingKeys, type StepSyntax, placed, withStepsFindings } from '../step-syntax.ts';
import type { GrpcStep } from './grpc-step.ts';
import { onMessageSchema } from '../../schema/metrics.ts';

const grpcSchema = z
  .strictObject({
    proto: filePath(
      'The .proto file, relative to the plan. It travels with the plan, as do the files that it imports.',
      'shop.proto',
    ),
    importPaths: z
      .array(filePath('One folder.', 'protos'))
      .max(planLimits.itemsPerList)
      .meta({
        title: 'a list of folders',
        description: 'Where imports are looked for, relative to the plan.',
        mask: 'prose',
      })
      .optional(),
    url: checkedText(
      {
        title: 'a URL such as "https://api.example"',
        description: 'The server, if it differs from `baseUrl`. Template.',
        mask: 'url',
      },
      (text) => (/^(?:https?:\/\/|\$\{)/i.test(text) ? pathProblem(text) : 'does not start with http:// or https://'),
    ).optional(),
    method: checkedText(
      { title: 'text such as "shop.Catalog/Get"', description: 'The service and its method.', mask: 'prose' },
      (text) => (/^[\w.]+\/\w+$/.test(text) ? null : 'is not a method; write package.Service/Method'),
    ),
    message: jsonValue('The request, in the JSON form of its type. Texts in it are templates.').optional(),
    metadata: requestSchema.shape.headers
      .unwrap()
      .meta({
        title: 'a mapping of names to values',
        description: 'Sent with the call, like `headers`.',
        mask: 'header',
      })
      .optional(),
    until: expression('Leaves a stream of the server once this holds for a `message`.').optional(),
    onMessage: onMessageSchema.optional(),
  })
  .meta({
    title: 'a mapping with proto and method',
    description: 'A gRPC call. With `steps`, it stays open while they send and receive its messages.',
  });

export const grpcKeys = { grpc: grpcSchema.optional() };

export const grpc: StepSyntax<z.output<z.ZodObject<typeof grpcKeys>> & { readonly steps?: unknown }, GrpcStep> = {
  otherKeys: [...receivingKeys, 'cache', 'steps'],
  conditions: (raw) => [placed(raw, 'grpc', 'until')],
  findings: (raw) => [
    ...headerFindings(entriesAt(at(raw.step, 'grpc'), 'metadata'), [...raw.path, 'grpc', 'metadata']),
    ...withStepsFindings(raw, 'grpc'),
  ],
  statusProblem: (expected) =>
    isGrpcStatus(expected) ? null : 'is an HTTP status; for gRPC, write a name such as OK or NOT_FOUND',
  templates: (value, path) =>
    ['url', 'message', 'metadata'].flatMap((key) => textsIn(at(value, key), [...path, key], key === 'message')),
  build(input, { path, document, data }) {
    const { url = '', method, metadata, message, until } = input.grpc!;
    return {
      kind: 'grpc',
      url: url.trim().replace(/\/+$/, ''),
      rpc: method,
      ...buildHeaders(metadata, [...path, 'grpc', 'metadata'], document),
      message: jsonOf(message ?? {}, [...path, 'grpc', 'message'], document),
      proto: data.protos.positionOf(input.grpc!),
      ...(until !== undefined && { until }),
      ...(input.steps !== undefined && { hasSteps: true }),
    };
  },
};
