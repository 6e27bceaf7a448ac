import { isUtf8 } from 'node:buffer';
import type { TranscriptEntry } from '../protocol-parts.ts';
import { Message } from '../../scenario/values/expressions.ts';

export interface Payload {
  readonly data: Buffer;
  readonly isBinary: boolean;
  /** The type and the id of a server-sent event. */
  readonly type?: string | undefined;
  readonly id?: string | undefined;
  /** Describes a received message that could not be read. Its `data` is empty. */
  readonly problem?: string | null;
}

/** Returns a message as assertions, extractions and conditions see it. One that is not UTF-8 is given in base64. */
export const textOf = ({ data, isBinary }: Payload): string =>
  data.toString(!isBinary || isUtf8(data) ? 'utf8' : 'base64');

/** Returns a message as conditions see it. */
export const subjectOf = (message: Payload): Message =>
  new Message(textOf(message), message.type, message.id, message.data);

export function entryOf(direction: TranscriptEntry['direction'], message: Payload, noun = 'message'): TranscriptEntry {
  const title = message.isBinary ? `binary ${noun}${isUtf8(message.data) ? '' : ', in base64'}` : noun;
  return { direction, title, body: textOf(message), ...(message.type !== undefined && { eventType: message.type }) };
}
