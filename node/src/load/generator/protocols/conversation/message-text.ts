import { isUtf8 } from 'node:buffer';
import type { TranscriptEntry } from '../protocol-parts.ts';

interface Payload {
  readonly data: Buffer;
  readonly isBinary: boolean;
}

/** Returns a message as assertions, extractions and conditions see it. One that is not UTF-8 is given in base64. */
export const textOf = ({ data, isBinary }: Payload): string =>
  data.toString(!isBinary || isUtf8(data) ? 'utf8' : 'base64');

export function entryOf(direction: TranscriptEntry['direction'], message: Payload): TranscriptEntry {
  const title = message.isBinary ? `binary message${isUtf8(message.data) ? '' : ', in base64'}` : 'message';
  return { direction, title, body: textOf(message) };
}
