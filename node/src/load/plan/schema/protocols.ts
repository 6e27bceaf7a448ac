import * as z from 'zod';
import { asHttpUrl, pathProblem } from '../values/addresses.ts';
import { isHeaderName } from '../values/headers.ts';
import { planLimits } from '../limits.ts';
import { checkedText, expression, jsonValue, plainText } from './fields.ts';
import { filePath, requestSchema } from '../kinds/request/schema.ts';

const { headers, queryParams } = requestSchema.shape;

export const streamSchema = z
  .strictObject({
    format: z
      .enum(['sse', 'lines'])
      .meta({ title: 'sse or lines', description: 'Server-sent events, or one event in each line.', mask: 'prose' }),
    until: expression(
      'Leaves the stream once this holds for an `event`. Without it, it is read to its end.',
    ).optional(),
  })
  .meta({ title: 'a mapping with format', description: 'Reads the response to `request` as a stream of events.' });

export const websocketSchema = z
  .strictObject({
    path: checkedText(
      {
        title: 'text such as "/live"',
        description: 'Joined to `baseUrl`, or a complete URL (ws:// or wss://). Template.',
        mask: 'url',
      },
      (text) => pathProblem(asHttpUrl(text)),
    ),
    queryParams,
    headers,
    subprotocols: z
      .array(
        checkedText({ title: 'a name', description: 'One subprotocol.' }, (name) =>
          isHeaderName(name) ? null : 'is not the name of a subprotocol; use letters, digits, . and -',
        ),
      )
      .min(1)
      .max(planLimits.itemsPerList)
      .meta({ title: 'a list of names', description: 'Offered to the server.', mask: 'value' })
      .optional(),
  })
  .meta({ title: 'a mapping with path', description: 'Opens a WebSocket for the `steps` of this step.' });

export const sendSchema = z
  .strictObject({
    text: plainText('text', 'A text message. Template.', 'body').optional(),
    json: jsonValue('Instead of `text`: a value that is sent as JSON. Names and texts in it are templates.').optional(),
    base64: plainText('text', 'Instead of `text`: a binary message, written in base64. Template.', 'value').optional(),
    file: filePath('Instead of `text`: a file, relative to the plan, that is sent as a binary message.').optional(),
  })
  .meta({ title: 'a mapping with text, json, base64 or file', description: 'Sends a message on the WebSocket.' });

export const receiveSchema = z
  .strictObject({
    until: expression('Skips messages until this holds for a `message`. Without it, the next one is taken.').optional(),
  })
  .meta({ title: 'a mapping', description: 'Waits for a message on the WebSocket. Timed from the last `send`.' });

export const grpcSchema = z
  .strictObject({
    proto: filePath(
      'The .proto file, relative to the plan. It travels with the plan, as do the files that it imports.',
    ),
    importPaths: z
      .array(filePath('One folder.'))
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
        description: 'The server, if it is not that of `baseUrl`. Template.',
        mask: 'url',
      },
      (text) => (/^(?:https?:\/\/|\$\{)/i.test(text) ? pathProblem(text) : 'does not start with http:// or https://'),
    ).optional(),
    method: checkedText(
      { title: 'text such as "shop.Catalog/Get"', description: 'The service and its method.', mask: 'prose' },
      (text) => (/^[\w.]+\/\w+$/.test(text) ? null : 'is not a method; write package.Service/Method'),
    ),
    message: jsonValue('The request, in the JSON form of its type. Texts in it are templates.').optional(),
    metadata: headers
      .unwrap()
      .meta({
        title: 'a mapping of names to values',
        description: 'Sent with the call, like `headers`.',
        mask: 'header',
      })
      .optional(),
    until: expression('Leaves a stream of the server once this holds for a `message`.').optional(),
  })
  .meta({
    title: 'a mapping with proto and method',
    description: 'A gRPC call: unary, or with a stream of the server.',
  });
