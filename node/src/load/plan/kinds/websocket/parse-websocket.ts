import * as z from 'zod';
import { planLimits } from '../../limits.ts';
import { type RawStep, automaticMessages } from '../../raw-steps.ts';
import { at, type PlacedValue } from '../../raw-values.ts';
import { checkedText, expression, duration } from '../../schema/fields.ts';
import { pathProblem } from '../../values/addresses.ts';
import { isHeaderName } from '../../values/headers.ts';
import { buildTarget } from '../request/build.ts';
import { requestFindings, requestTemplates } from '../request/rules.ts';
import { requestSchema } from '../request/schema.ts';
import { request } from '../request/parse-request.ts';
import type { StepSyntax } from '../step-syntax.ts';
import type { WebSocketStep } from './websocket-step.ts';
import { buildMessage, messageFindings, messageKeys, messageTemplates } from '../message/parse-message.ts';
import { onMessageSchema } from '../../schema/metrics.ts';

const { headers, queryParams } = requestSchema.shape;

/** Returns the URL of the request that opens a WebSocket. */
const asHttpUrl = (path: string): string => path.replace(/^ws(?=s?:\/\/)/i, 'http');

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
        checkedText({ title: 'a name', description: 'One subprotocol.' }, (name) =>
          isHeaderName(name) ? null : "is not the name of a subprotocol; use letters, digits and !#$%&'*+-.^_`|~",
        ),
      )
      .min(1)
      .max(planLimits.itemsPerList)
      .meta({ title: 'a list of names', description: 'Offered to the server.', mask: 'value' })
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

const messagesOf = ({ step, path }: RawStep): readonly PlacedValue[] =>
  automaticMessages(at(step, 'websocket'), [...path, 'websocket']);

export const websocket: StepSyntax<z.output<z.ZodObject<typeof webSocketKeys>>, WebSocketStep> = {
  ...request,
  otherKeys: ['extract', 'assertions', 'timeout', 'steps'],
  conditions: (raw) =>
    messagesOf(raw).map(({ value, path }) => ({ value: at(value, 'when'), path: [...path, 'when'] })),
  findings: (raw, _scope, generalHeaders) => [
    ...requestFindings(at(raw.step, 'websocket'), [...raw.path, 'websocket'], generalHeaders),
    ...messagesOf(raw).flatMap(messageFindings),
  ],
  templates: (value, path) => [
    ...requestTemplates(value, path),
    ...automaticMessages(value, path).flatMap(messageTemplates),
  ],
  build(input, place) {
    const { subprotocols, reply = [], heartbeat, onClose, ...target } = input.websocket!;
    const path = [...place.path, 'websocket'];
    const replies = reply.map((each, index) => ({
      ...buildMessage(each, [...path, 'reply', index], place),
      when: each.when,
    }));
    return {
      kind: 'websocket',
      ...buildTarget({ ...target, path: asHttpUrl(target.path) }, path, place.document),
      ...(subprotocols && { subprotocols }),
      ...(replies.length > 0 && { replies }),
      ...(heartbeat && {
        heartbeat: { ...buildMessage(heartbeat, [...path, 'heartbeat'], place), everyMs: heartbeat.every },
      }),
      ...(onClose && { onClose }),
    };
  },
};
