import { isUtf8 } from 'node:buffer';
import type { TranscriptEntry } from '../protocol-parts.ts';
import { Message } from '../../scenario/values/expressions.ts';
import { utf8InPieces } from '../../../syntax/expression/budget.ts';
import type { JsonTemplate } from '../../scenario/values/json-template.ts';
import { maxBodyLength, type Value, type Variables } from '../../scenario/values/variables.ts';

export interface Payload {
  readonly data: Buffer;
  readonly isBinary: boolean;
  /** The type and the id of a server-sent event. */
  readonly type?: string | undefined;
  readonly id?: string | undefined;
  /** Describes a received message that could not be read. Its `data` is empty. */
  readonly problem?: string | null;
}

/** A longer message becomes bytes at once, so that this work counts towards the limit of its template. */
const maxDeferredLength = 1_000_000;

/** A message from a JSON template. gRPC encodes its `values`, so the text becomes bytes only if `data` is read. */
export class JsonPayload implements Payload {
  readonly isBinary = false;
  readonly template: JsonTemplate;
  readonly values: readonly Value[];
  readonly #text: string;
  #data: Buffer | undefined;

  private constructor(template: JsonTemplate, values: readonly Value[], text: string) {
    this.template = template;
    this.values = values;
    this.#text = text;
  }

  /** Returns null if a value is missing. Call it within `variables.bounded`, unless the template is fixed. */
  static render(template: JsonTemplate, variables: Variables | null): Payload | null {
    const values: Value[] = [];
    const text = template.render(variables, maxBodyLength, values);
    if (text === null) return null;
    return text.length > maxDeferredLength
      ? { data: utf8InPieces(text), isBinary: false }
      : new JsonPayload(template, values, text);
  }

  get data(): Buffer {
    return (this.#data ??= Buffer.from(this.#text));
  }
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
