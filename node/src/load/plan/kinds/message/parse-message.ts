import * as z from 'zod';
import type { Finding, Path } from '../../problems.ts';
import { atKey, type RawStep } from '../../raw-steps.ts';
import { at, listAt, textsIn, type PlacedTemplate, type PlacedValue } from '../../raw-values.ts';
import { expression, jsonValue, plainText } from '../../schema/fields.ts';
import type { MessageSpec } from '../kind.ts';
import { buildBody } from '../request/build.ts';
import { filePath } from '../request/schema.ts';
import { bindingIn, placed, receivingKeys, type OpenScope, type StepPlace, type StepSyntax } from '../step-syntax.ts';
import type { ReceiveStep, SendStep } from './message-step.ts';

/** The keys that spell a message, in `send` and wherever else a plan has one. */
export const messageKeys = {
  text: plainText('text', 'A text message. Template.', 'body').optional(),
  json: jsonValue('Instead of `text`: a value that is sent as JSON. Names and texts in it are templates.').optional(),
  base64: plainText('text', 'Instead of `text`: a binary message, written in base64. Template.', 'value').optional(),
  file: filePath('Instead of `text`: a file, relative to the plan, that is sent as a binary message.').optional(),
};

export function messageFindings({ value, path }: PlacedValue): readonly Finding[] {
  const given = Object.keys(messageKeys).filter((key) => at(value, key) !== undefined);
  if (typeof value !== 'object' || value === null || given.length === 1) return [];
  return [{ path, at: 'key', message: 'needs exactly one of text, json, base64 and file' }];
}

export const messageTemplates = ({ value, path }: PlacedValue): readonly PlacedTemplate[] =>
  ['text', 'json', 'base64'].flatMap((key) => textsIn(at(value, key), [...path, key], key === 'json'));

export function buildMessage(
  { text, json, base64, file }: z.output<z.ZodObject<typeof messageKeys>>,
  path: Path,
  place: StepPlace,
): MessageSpec {
  return {
    ...buildBody({ body: text ?? base64, json, bodyFile: file }, path, place),
    ...((base64 ?? file) !== undefined && { binary: true }),
  };
}

const receiveSchema = z
  .strictObject({
    until: expression(
      'Skips messages until this holds for a `message`, or in a stream for an `event`. Without it, the next one is taken.',
    ).optional(),
    since: plainText(
      'the name of a step',
      'Times the message from the start of this earlier step.',
      'prose',
    ).optional(),
  })
  .meta({ title: 'a mapping', description: 'Waits for a message of the innermost open socket, stream or call.' });

export const messageStepKeys = {
  send: z
    .strictObject(messageKeys)
    .meta({
      title: 'a mapping with text, json, base64 or file',
      description: 'Sends a message on the innermost open socket or call.',
    })
    .optional(),
  receive: receiveSchema
    .nullable()
    .meta({ ...receiveSchema.meta() })
    .optional(),
};

type Input = z.output<z.ZodObject<typeof messageStepKeys>>;

function scopeFindings(raw: RawStep, key: 'send' | 'receive', scope: OpenScope | null): readonly Finding[] {
  const refuse = (message: string): readonly Finding[] => [atKey(raw, key, message)];
  if (scope === null)
    return refuse('needs an open socket, stream or gRPC call; put it into the "steps" of the step that opens one');
  if (scope.isBranch) return refuse('cannot run in "parallel", because messages have one order; move it out');
  const isOneWay = key === 'send' && bindingIn(scope.opener) === 'event';
  return isOneWay ? refuse('cannot send on a stream of events; write a "request" instead') : [];
}

export const send: StepSyntax<Input, SendStep> = {
  otherKeys: ['onFailure'],
  conditions: () => [],
  findings: (raw, scope) => [...scopeFindings(raw, 'send', scope), ...messageFindings(placed(raw, 'send'))],
  statusProblem: () => null,
  templates: (value, path) => messageTemplates({ value, path }),
  build: (input, place) => ({ kind: 'send', ...buildMessage(input.send!, [...place.path, 'send'], place) }),
};

const needsResponse =
  'cannot be checked, because a message has no status and no headers; move it to the step that opens the socket or stream';

export const receive: StepSyntax<Input, ReceiveStep> = {
  otherKeys: receivingKeys,
  conditions: (raw) => [placed(raw, 'receive', 'until')],
  findings: (raw, scope) => [
    ...scopeFindings(raw, 'receive', scope),
    ...listAt(raw.step, 'assertions').flatMap((assertion, index) =>
      ['statusCode', 'headerExists'].includes(at(assertion, 'type') as string)
        ? [{ path: [...raw.path, 'assertions', index], message: needsResponse }]
        : [],
    ),
  ],
  statusProblem: () => null,
  templates: () => [],
  build: ({ receive: input }, place) => ({
    kind: 'receive',
    ...(input?.until !== undefined && { until: input.until }),
    ...(input?.since !== undefined && { since: place.rowOf(input.since) }),
    ...(bindingIn(place.opener) === 'event' && { takesEvents: true }),
  }),
};
