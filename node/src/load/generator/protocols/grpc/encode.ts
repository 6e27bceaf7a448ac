import { LosslessNumber } from 'lossless-json';
import type { Type } from 'protobufjs';
import { orNull } from '../../../../lib/or-null.ts';
import { isStackOverflow, LimitExceeded } from '../../../../lib/work-limit.ts';
import { encodeMessage, isJsonObject, parseMessage } from '../../../syntax/protobuf/json-mapping.ts';
import { messageProblem } from '../../../plan/grpc-messages.ts';
import { encodeQuickly, type FixedParts } from '../../../syntax/protobuf/quick-encoding.ts';
import { isJsonScalar, jsonSpelling } from '../../../syntax/values/spelling.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { JsonTemplate } from '../../scenario/values/json-template.ts';
import type { Value } from '../../scenario/values/variables.ts';
import { JsonPayload, type Payload } from '../conversation/message-text.ts';
import { frameOf } from './framing.ts';

type Headers = Pick<HttpRequest, 'headers'>;

/** Returns the body of a call, or why the values of its variables do not fit. Throws if they are too large or too deep. */
export function encode(type: Type, text: Buffer, request: Headers): Buffer | string {
  let json: unknown;
  try {
    json = parseMessage(text.toString());
    return frameOf(encodeMessage(type, json), encodingOf(request));
  } catch (error) {
    if (error instanceof LimitExceeded || isStackOverflow(error)) throw error;
    // The library's message quotes the value, which may be a secret.
    return messageProblem(type, json);
  }
}

const encodingOf = ({ headers }: Headers): string | undefined =>
  headers.find(({ name }) => name.length === 13 && name.toLowerCase() === 'grpc-encoding')?.value.trim();

/**
 * Returns a function with the results of `encode`. It parses each template once, and puts the values of the variables
 * into that tree. Only a message that fails this way is read from its text.
 */
export function createEncoder(type: Type): (message: Payload, request: Headers) => Buffer | string {
  const trees = new Map<JsonTemplate, Fill | null>();
  const fixed: FixedParts = new Map();
  const fromValues = ({ template, values }: JsonPayload): Uint8Array | null => {
    let fill = trees.get(template);
    if (fill === undefined) trees.set(template, (fill = orNull(() => compileTree(template, fixed))));
    return fill && orNull(() => encodeQuickly(type, fill(values), fixed));
  };
  return (message, request) => {
    const bytes = message instanceof JsonPayload ? fromValues(message) : null;
    return bytes === null ? encode(type, message.data, request) : frameOf(bytes, encodingOf(request));
  };
}

/** Returns the JSON value of a template, given the value of each `${...}`. */
type Fill = (values: readonly Value[]) => unknown;

/** This noncharacter encloses the number of each `${...}` while a template is parsed. */
const mark = '\ufdd0';

/** Adds the parts without variables to `fixed`. Throws, as does its result, where only the text can say what is meant. */
function compileTree({ pieces }: JsonTemplate, fixed: FixedParts): Fill {
  const places: string[] = [];
  const marked = pieces.map((piece) => {
    if (typeof piece === 'string' && piece.includes(mark)) throw new Error('the template contains the mark');
    if (typeof piece === 'string') return piece;
    const slot = `${mark}${places.push(piece.place) - 1}${mark}`;
    return piece.place === 'inText' ? slot : `"${slot}"`;
  });

  function compileText(text: string): Fill {
    const parts = text.split(mark).map((part, at) => (at % 2 === 0 ? part : Number(part)));
    const first = parts[1] as number;
    if (places[first] !== 'inText') return (values) => jsonOf(values[first]!, places[first] === 'value');
    return (values) =>
      parts.reduce<string>((all, part) => all + (typeof part === 'string' ? part : values[part]!.text), '');
  }

  /** Returns null for a part without variables. Below a key with a variable, not even the type of a part is fixed. */
  function compile(json: unknown, hasFixedType: boolean): Fill | null {
    if (typeof json === 'string') return json.includes(mark) ? compileText(json) : null;
    if (!Array.isArray(json) && !isJsonObject(json)) return null;
    const entries = Object.entries(json).map(([key, value]: [string, unknown], at) => {
      const fillKey = compile(key, false);
      return { key, at, value, fillKey, fill: compile(value, hasFixedType && fillKey === null) };
    });
    const changing = entries.filter(({ fillKey, fill }) => (fillKey ?? fill) !== null);
    if (changing.length === 0) {
      if (hasFixedType) fixed.set(json, undefined);
      return null;
    }
    if (Array.isArray(json))
      return (values) => {
        const list: unknown[] = json.slice();
        for (const { at, fill } of changing) list[at] = fill!(values);
        return list;
      };
    return (values) => {
      const object: Record<string, unknown> = {};
      for (const { key, value, fillKey, fill } of entries) {
        const name = fillKey === null ? key : (fillKey(values) as string);
        if (name === '__proto__' || Object.hasOwn(object, name)) throw new Error('not an ordinary key');
        object[name] = fill === null ? value : fill(values);
      }
      return object;
    };
  }

  const tree = parsePart(marked.join(''));
  return compile(tree, true) ?? (() => tree);
}

/** Returns what `JsonTemplate` would write for a value, as `parseMessage` would read it. */
function jsonOf({ text, isJson }: Value, isUnquoted: boolean): unknown {
  if ((isJson || isUnquoted) && isJsonScalar(text))
    return /^[tfn]/.test(text) ? JSON.parse(text) : new LosslessNumber(text);
  return isJson ? parsePart(jsonSpelling(text)) : text;
}

function parsePart(text: string): unknown {
  // The two parsers of `parseMessage` differ on this key, and the whole text decides which of them reads it.
  if (text.includes('__proto__')) throw new Error('not an ordinary key');
  return parseMessage(text.toWellFormed());
}
