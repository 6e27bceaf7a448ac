import type { NamespaceBase, Type } from 'protobufjs';
import { spendWork } from '../../../../lib/work-limit.ts';
import { messageToJson } from '../../../plan/grpc/json-mapping.ts';
import { protobuf } from '../../../plan/grpc/protobuf.ts';

/** An empty message takes two bytes on the wire, but has all its fields in memory, so work is counted by field. */

const subject = 'a gRPC message';
/** The fields of all messages that have been decoded, whether they were set or not. */
let decodedFields = 0;

/** Makes the decoders of all types count their work. */
export function countDecoding(namespace: NamespaceBase): void {
  for (const each of namespace.nestedArray) if (each instanceof protobuf().Namespace) countDecoding(each);
  if (!(namespace instanceof protobuf().Type)) return;
  const type = namespace;
  const setup = type.setup.bind(type);
  // The library generates a decoder in `setup`, when a type is first used.
  type.setup = (): Type => {
    const decode = setup().decode.bind(type);
    const { length } = type.fieldsArray;
    const units = 16 * (1 + type.fieldsArray.filter(({ map, repeated }) => map || repeated).length);
    type.decode = (...parameters) => {
      spendWork(units, subject);
      decodedFields += length;
      return decode(...parameters);
    };
    return type;
  };
}

/** Returns a function that gives the message as JSON. Both throw if they fail, or if they reach the work limit. */
export function decodeMessage(type: Type, bytes: Uint8Array): () => string {
  spendWork(bytes.length, subject);
  const before = decodedFields;
  const message = type.decode(bytes);
  const fields = decodedFields - before;
  return () => {
    spendWork(fields * 20, subject);
    return messageToJson(type, message);
  };
}
