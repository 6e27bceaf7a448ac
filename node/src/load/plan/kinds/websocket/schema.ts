import * as z from 'zod';
import { planLimits } from '../../limits.ts';
import { checkedText, expression, duration } from '../../schema/fields.ts';
import { sampleText, scanTemplate } from '../../../syntax/template.ts';
import { pathProblem } from '../../../syntax/values/addresses.ts';
import { isHeaderName } from '../../../syntax/values/headers.ts';
import { requestSchema } from '../request/schema.ts';
import { messageKeys } from '../message/schema.ts';
import { onMessageSchema } from '../../schema/metrics.ts';

const { headers, queryParams } = requestSchema.shape;

/** Returns the URL of the request that opens a WebSocket. */
export const asHttpUrl = (path: string): string => path.replace(/^ws(?=s?:\/\/)/i, 'http');

const websocketSchema = z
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
        checkedText({ title: 'a name', description: 'One subprotocol. Template.' }, (name) =>
          isHeaderName(sampleText(scanTemplate(name).parts))
            ? null
            : "is not the name of a subprotocol; use letters, digits and !#$%&'*+-.^_`|~",
        ),
      )
      .min(1)
      .max(planLimits.itemsPerList)
      .meta({ title: 'a list of names', description: 'Offered to the server. Templates.', mask: 'value' })
      .optional(),
    reply: z
      .array(
        z
          .strictObject({ when: expression('The `message` to reply to.'), ...messageKeys })
          .meta({ title: 'a mapping with when, and text, json, base64 or file', description: 'One reply.' }),
      )
      .max(planLimits.itemsPerList)
      .meta({
        title: 'a list of replies',
        description:
          'Responds to messages such as pings at any time, even in think times. No `receive` gets these messages.',
      })
      .optional(),
    heartbeat: z
      .strictObject({
        every: duration('The time between two heartbeats.', { minMs: 10, maxMs: planLimits.thinkTimeMs }),
        ...messageKeys,
      })
      .meta({
        title: 'a mapping with every, and text, json, base64 or file',
        description: 'Sent for as long as the socket is open.',
      })
      .optional(),
    onMessage: onMessageSchema.optional(),
    onClose: z
      .enum(['fail', 'allow'])
      .meta({
        title: 'fail or allow',
        description:
          'Whether the step fails if the target closes the socket in the last think time. Default: by the close code and the subprotocol.',
        mask: 'prose',
      })
      .optional(),
  })
  .meta({ title: 'a mapping with path', description: 'Opens a WebSocket for the `steps` of this step.' });

export const webSocketKeys = { websocket: websocketSchema.optional() };
