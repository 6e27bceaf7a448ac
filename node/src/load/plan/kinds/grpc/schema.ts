import * as z from 'zod';
import { planLimits } from '../../limits.ts';
import { checkedText, expression, jsonValue } from '../../schema/fields.ts';
import { pathProblem } from '../../../syntax/values/addresses.ts';
import { filePath, requestSchema } from '../request/schema.ts';
import { onMessageSchema } from '../../schema/metrics.ts';
import { rpcOf } from './grpc-step.ts';

const metadata = (description: string): typeof requestSchema.shape.headers =>
  requestSchema.shape.headers
    .unwrap()
    .meta({ title: 'a mapping of names to values', description, mask: 'header' })
    .optional();

const grpcSchema = z
  .strictObject({
    proto: filePath(
      'The .proto file, relative to the plan. It travels with the plan, as do the files that it imports. Without it, tutti asks the server for the definitions (reflection).',
      'shop.proto',
    ).optional(),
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
      (text) => (/^[\w.]+\/\w+$/.test(rpcOf(text)) ? null : 'is not a method; write package.Service/Method'),
    ),
    message: jsonValue('The request, in the JSON form of its type. Texts in it are templates.').optional(),
    metadata: metadata('Sent with the call, like `headers`.'),
    reflectMetadata: metadata('Sent only with the reflection requests before the run, in addition to `metadata`.'),
    until: expression('Leaves a stream of the server once this holds for a `message`.').optional(),
    onMessage: onMessageSchema.optional(),
  })
  .meta({
    title: 'a mapping with a method',
    description: 'A gRPC call. With `steps`, it stays open while they send and receive its messages.',
  });

export const grpcKeys = { grpc: grpcSchema.optional() };
