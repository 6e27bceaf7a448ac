import { gunzipSync, inflateSync } from 'node:zlib';
import type { NamespaceBase, Type } from 'protobufjs';
import { clip } from '../../../../lib/text/clip.ts';
import { LimitExceeded, spendWork, withWorkLimit } from '../../../../lib/work-limit.ts';
import { messageToJson } from '../../../syntax/protobuf/json-mapping.ts';
import { nameOf, protobuf } from '../../../syntax/protobuf/protobuf.ts';
import { keptBodyBytes } from '../../response.ts';
import type { Frame } from './framing.ts';

/** An empty message takes two bytes on the wire, but has all its fields in memory, so work is counted by field. */

const subject = 'a gRPC message';
/** The fields of all messages that have been decoded, whether they were set or not. */
let decodedFields = 0;
/** The work units that converting one field to JSON costs. */
const fieldUnits = 20;
/** The content of an Any is decoded only during the conversion, so its fields are charged as they are decoded. */
let isConverting = false;

/** Makes the decoders of all types count their work. */
export function countDecoding(namespace: NamespaceBase): void {
  for (const each of namespace.nestedArray) if (each instanceof protobuf().Namespace) countDecoding(each);
  if (!(namespace instanceof protobuf().Type)) return;
  const type = namespace;
  const setup = type.setup.bind(type);
  // The library generates a decoder in `setup`, when a type is first used.
  type.setup = (): Type => {
    const decode = setup().decode.bind(type);
    // The library would join these names anew for each value that it converts from or to JSON.
    for (const each of [type, ...type.fieldsArray]) Object.defineProperty(each, 'fullName', { value: each.fullName });
    const { length } = type.fieldsArray;
    const units = 16 * (1 + type.fieldsArray.filter(({ map, repeated }) => map || repeated).length);
    type.decode = (...parameters) => {
      spendWork(isConverting ? units + length * fieldUnits : units, subject);
      decodedFields += length;
      return decode(...parameters);
    };
    return type;
  };
}

/** Returns a function that gives the message as JSON. Both throw if they fail, or if they reach the work limit. */
export function decodeMessage(type: Type, bytes: Uint8Array): () => unknown {
  spendWork(bytes.length, subject);
  const before = decodedFields;
  const message = type.decode(bytes);
  const fields = decodedFields - before;
  return () => {
    spendWork(fields * fieldUnits, subject);
    isConverting = true;
    try {
      return messageToJson(type, message);
    } finally {
      isConverting = false;
    }
  };
}

export interface MessageJson {
  /** Empty if there is a problem. */
  readonly text: string;
  /** What `text` was written from, which saves parsing it. */
  readonly value?: unknown;
  /** Describes a message that has no JSON, such as "a message of more than 10 MiB". */
  readonly problem: string | null;
}

export interface DecodedMessage {
  /** Converts the message at the first call. Never throws. */
  toJson(): MessageJson;
}

const decompressors = new Map([
  ['gzip', gunzipSync],
  ['deflate', inflateSync],
]);

/** The value of `grpc-accept-encoding`. A server that follows the protocol compresses only with these. */
export const acceptedEncodings = ['identity', ...decompressors.keys()].join(',');

const withoutJson = (problem: string): DecodedMessage => ({ toJson: () => ({ text: '', problem }) });
const tooLarge = withoutJson(`a message of more than ${keptBodyBytes / 1024 ** 2} MiB`);

/**
 * Decompresses and decodes a message. `encoding` is the response's `grpc-encoding`. Never throws; returns a text that
 * says how the message breaks the protocol. A message that is too large breaks nothing, but has no JSON.
 */
export function decodeFrame(type: Type, frame: Frame, encoding: string | undefined): DecodedMessage | string {
  const bytes = frame.isCompressed ? decompress(frame.bytes, encoding) : frame.bytes;
  if (bytes === null) return tooLarge;
  if (typeof bytes === 'string') return bytes;
  try {
    const convert = withWorkLimit(() => decodeMessage(type, bytes));
    let json: MessageJson | undefined;
    return { toJson: () => (json ??= jsonOf(convert)) };
  } catch (error) {
    if (error instanceof LimitExceeded) return withoutJson(whyNoJson(error));
    return `the target sent a message that is not a ${nameOf(type)}; check the .proto file`;
  }
}

/** Returns the bytes, null if they are too many, or how the message breaks the protocol. */
export function decompress(bytes: Buffer | null, encoding = 'identity'): Buffer | null | string {
  const decompressor = decompressors.get(encoding);
  if (decompressor === undefined) return 'the target compressed a message, but not with gzip or deflate';
  try {
    return bytes && decompressor(bytes, { maxOutputLength: keptBodyBytes });
  } catch (error) {
    const isTooLarge = (error as { code?: unknown }).code === 'ERR_BUFFER_TOO_LARGE';
    return isTooLarge ? null : `the target sent a message with broken ${encoding}`;
  }
}

function jsonOf(convert: () => unknown): MessageJson {
  try {
    const value = withWorkLimit(convert);
    return { text: JSON.stringify(value), value, problem: null };
  } catch (error) {
    return { text: '', problem: whyNoJson(error as Error) };
  }
}

const whyNoJson = ({ message }: Error): string => `a message that cannot be converted to JSON: ${clip(message, 200)}`;
