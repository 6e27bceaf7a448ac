import * as z from 'zod';
import { planLimits } from '../../limits.ts';
import type { Finding } from '../../problems.ts';
import { atKey, type RawStep } from '../../raw-steps.ts';
import { at, listAt, textsIn } from '../../raw-values.ts';
import { checkedText, expression, jsonValue, plainText } from '../../schema/fields.ts';
import { pathProblem } from '../../values/addresses.ts';
import { isHeaderName } from '../../values/headers.ts';
import { buildBody, buildTarget } from '../request/build.ts';
import { requestFindings } from '../request/rules.ts';
import { filePath, requestSchema } from '../request/schema.ts';
import { request } from '../request/syntax.ts';
import { receivingKeys, type ScopePosition, type StepSyntax } from '../syntax.ts';
import type { ReceiveStep, SendStep, WebSocketStep } from './step.ts';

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
          isHeaderName(name) ? null : 'is not the name of a subprotocol; use letters, digits, . and -',
        ),
      )
      .min(1)
      .max(planLimits.itemsPerList)
      .meta({ title: 'a list of names', description: 'Offered to the server.', mask: 'value' })
      .optional(),
  })
  .meta({ title: 'a mapping with path', description: 'Opens a WebSocket for the `steps` of this step.' });

const sendSchema = z
  .strictObject({
    text: plainText('text', 'A text message. Template.', 'body').optional(),
    json: jsonValue('Instead of `text`: a value that is sent as JSON. Names and texts in it are templates.').optional(),
    base64: plainText('text', 'Instead of `text`: a binary message, written in base64. Template.', 'value').optional(),
    file: filePath('Instead of `text`: a file, relative to the plan, that is sent as a binary message.').optional(),
  })
  .meta({ title: 'a mapping with text, json, base64 or file', description: 'Sends a message on the WebSocket.' });

const receiveSchema = z
  .strictObject({
    until: expression('Skips messages until this holds for a `message`. Without it, the next one is taken.').optional(),
  })
  .meta({ title: 'a mapping', description: 'Waits for a message on the WebSocket. Timed from the last `send`.' });

export const webSocketKeys = {
  websocket: websocketSchema.optional(),
  send: sendSchema.optional(),
  receive: receiveSchema
    .nullable()
    .meta({ ...receiveSchema.meta() })
    .optional(),
};

type Input = z.output<z.ZodObject<typeof webSocketKeys>>;

const nested = 'is inside another WebSocket; open them one after the other, or in the branches of "parallel"';

export const websocket: StepSyntax<Input, WebSocketStep> = {
  ...request,
  otherKeys: ['extract', 'assertions', 'timeout', 'steps'],
  findings: (raw, position, generalHeaders) => [
    ...(position === 'outside' ? [] : [atKey(raw, 'websocket', nested)]),
    ...requestFindings(at(raw.step, 'websocket'), [...raw.path, 'websocket'], generalHeaders),
  ],
  build(input, { path, document }) {
    const { subprotocols, ...target } = input.websocket!;
    return {
      kind: 'websocket',
      ...buildTarget({ ...target, path: asHttpUrl(target.path) }, [...path, 'websocket'], document),
      ...(subprotocols && { subprotocols }),
    };
  },
};

function positionFindings(raw: RawStep, key: string, position: ScopePosition): readonly Finding[] {
  if (position === 'inside') return [];
  const message =
    position === 'outside'
      ? 'needs an open WebSocket; put it into the "steps" of a step with "websocket"'
      : 'cannot run in "parallel", because the messages of a WebSocket have one order; move it out';
  return [atKey(raw, key, message)];
}

export const send: StepSyntax<Input, SendStep> = {
  otherKeys: ['onFailure'],
  findings(raw, position) {
    const value = at(raw.step, 'send');
    const given = Object.keys(sendSchema.shape).filter((key) => at(value, key) !== undefined);
    const isAmbiguous = typeof value === 'object' && value !== null && given.length !== 1;
    return [
      ...positionFindings(raw, 'send', position),
      ...(isAmbiguous ? [atKey(raw, 'send', 'needs exactly one of text, json, base64 and file')] : []),
    ];
  },
  statusProblem: () => null,
  templates: (value, path) =>
    ['text', 'json', 'base64'].flatMap((key) => textsIn(at(value, key), [...path, key], key === 'json')),
  build(input, place) {
    const { text, json, base64, file } = input.send!;
    return {
      kind: 'send',
      ...buildBody({ body: text ?? base64, json, bodyFile: file }, [...place.path, 'send'], place),
      ...((base64 ?? file) !== undefined && { binary: true }),
    };
  },
};

const needsResponse =
  'cannot be checked, because a message has no status and no headers; move it to the step with "websocket"';

export const receive: StepSyntax<Input, ReceiveStep> = {
  otherKeys: receivingKeys,
  until: ['receive', 'message'],
  findings: (raw, position) => [
    ...positionFindings(raw, 'receive', position),
    ...listAt(raw.step, 'assertions').flatMap((assertion, index) =>
      ['statusCode', 'headerExists'].includes(at(assertion, 'type') as string)
        ? [{ path: [...raw.path, 'assertions', index], message: needsResponse }]
        : [],
    ),
  ],
  statusProblem: () => null,
  templates: () => [],
  build: ({ receive: input }) => ({ kind: 'receive', ...(input?.until !== undefined && { until: input.until }) }),
};
