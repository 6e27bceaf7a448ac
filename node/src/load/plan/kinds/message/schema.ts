import * as z from 'zod';
import { expression, jsonValue, plainText } from '../../schema/fields.ts';
import { filePath } from '../request/schema.ts';

/** The keys that spell a message, in `send` and wherever else a plan has one. */
export const messageKeys = {
  text: plainText('text', 'A text message. Template.', 'body').optional(),
  json: jsonValue('Instead of `text`: a value that is sent as JSON. Names and texts in it are templates.').optional(),
  base64: plainText('text', 'Instead of `text`: a binary message, written in base64. Template.', 'value').optional(),
  file: filePath('Instead of `text`: a file, relative to the plan, that is sent as a binary message.').optional(),
};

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
