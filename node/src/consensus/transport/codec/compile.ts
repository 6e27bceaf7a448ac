import protobuf from 'protobufjs';
import { invariant } from '../../../lib/invariant.ts';
import { InvalidFrameError, type ProtobufReader } from './reader.ts';
import { type ProtobufWriter, requireCount } from './writer.ts';

/** Writes the fields of a message, beginning with the last one. */
export type Encode = (writer: ProtobufWriter, message: object) => void;
/** Reads a message that ends at position `end`. The properties in the `head` of `compileDecode` can refer to `ends`. */
export type Decode = (reader: ProtobufReader, end: number, ends: object) => object;

const enumPrefix = 'ENTRY_KIND_';

/** Protobuf wire types. */
const varint = 0;
const fixed64 = 1;
const delimited = 2;

/**
 * For each scalar type, the name of the method of both reader and writer, and as `zero` the value of a field that was
 * not sent.
 */
const scalars: Readonly<Record<string, { readonly method: string; readonly wireType: number; readonly zero: string }>> =
  {
    uint64: { method: 'varint', wireType: varint, zero: '0' },
    uint32: { method: 'varint', wireType: varint, zero: '0' },
    double: { method: 'double', wireType: fixed64, zero: '0' },
    string: { method: 'string', wireType: delimited, zero: "''" },
    bytes: { method: 'bytes', wireType: delimited, zero: 'Buffer.alloc(0)' },
  };

const encoders = new Map<protobuf.Type, Encode>();
const decoders = new Map<protobuf.Type, Decode>();

/**
 * Compiles a message type of the contract to a function with one line of JavaScript for each field. So each object gets
 * its final shape at once, and each property access has a constant name. The encoder of protobufjs needs a second pass
 * that converts 64-bit numbers, enums and bytes, and takes two to four times as long for a frame.
 */
export function compileEncode(type: protobuf.Type): Encode {
  const known = encoders.get(type);
  if (known !== undefined) return known;
  const helpers = new Helpers();
  const lines = type.fieldsArray.toReversed().map((field) => encodeField(type, field, helpers));
  const encode = helpers.make('writer, message', lines.join('\n')) as Encode;
  encoders.set(type, encode);
  return encode;
}

/**
 * Compiles the function that decodes a message type. `head` is the source text of properties that come first in each
 * decoded object.
 */
export function compileDecode(type: protobuf.Type, head = ''): Decode {
  const known = decoders.get(type);
  if (known !== undefined) return known;
  const helpers = new Helpers();
  const fields = type.fieldsArray;
  const text = `
    ${fields.map((field) => `let ${field.name} = ${defaultValue(field)};`).join('\n')}
    while (reader.at < end) {
      const tag = reader.varint();
      switch (tag) {
        ${fields.map((field) => `case ${tagOf(field)}: ${decodeField(field, helpers)} break;`).join('\n')}
        default: reader.skip(tag);
      }
    }
    if (reader.at !== end) throw new ${helpers.name(InvalidFrameError)}('bytes that are not a frame');
    ${fields.map((field) => requireField(field, helpers)).join('')}
    return { ${head} ${fields.map(({ name }) => name).join(', ')} };`;
  const decode = helpers.make('reader, end, ends', text) as Decode;
  decoders.set(type, decode);
  return decode;
}

/** Collects the values that the source text of a compiled function refers to, and gives each a name. */
class Helpers {
  readonly #values: unknown[] = [];

  name(value: unknown): string {
    this.#values.push(value);
    return `helper${this.#values.length - 1}`;
  }

  make(parameters: string, body: string): unknown {
    const names = this.#values.map((_, at) => `helper${at}`);
    // The text comes only from our own contract, never from received data.
    // oxlint-disable-next-line typescript/no-implied-eval, typescript/no-unsafe-call
    return new Function(...names, `return (${parameters}) => {\n${body}\n};`)(...this.#values);
  }
}

const isOptional = (field: protobuf.Field): boolean => field.options?.['proto3_optional'] === true;

function tagOf({ id, type, resolvedType }: protobuf.Field): number {
  if (resolvedType instanceof protobuf.Type) return id * 8 + delimited;
  if (resolvedType instanceof protobuf.Enum || type === 'bool') return id * 8 + varint;
  return id * 8 + scalars[type]!.wireType;
}

function defaultValue(field: protobuf.Field): string {
  if (field.repeated) return '[]';
  if (isOptional(field) || field.resolvedType !== null) return 'null';
  return field.type === 'bool' ? 'false' : scalars[field.type]!.zero;
}

/** Returns the check that a nested message or an enum was sent: unlike scalars, they have no default value. */
function requireField(field: protobuf.Field, helpers: Helpers): string {
  if (field.resolvedType === null || field.repeated || isOptional(field)) return '';
  return `if (${field.name} === null) throw new ${helpers.name(InvalidFrameError)}('a frame in which ${field.name} is missing');\n`;
}

function encodeField(type: protobuf.Type, field: protobuf.Field, helpers: Helpers): string {
  const { name } = field;
  const tag = `writer.varint(${tagOf(field)});`;
  const full = `'${type.name}.${name}'`;
  if (field.repeated) {
    return `for (let at = message.${name}.length - 1; at >= 0; at -= 1) { ${encodeValue(field, `message.${name}[at]`, helpers)} ${tag} }`;
  }
  if (field.type === 'bool') {
    // False is the default value of the format, so it is not sent.
    return `if (message.${name}) { writer.varint(1); ${tag} } else if (message.${name} == null) ${helpers.name(invariant)}(false, ${full} + ' is set');`;
  }
  const missing = isOptional(field) ? '' : ` else ${helpers.name(invariant)}(false, ${full} + ' is set');`;
  return `if (message.${name} != null) { ${encodeValue(field, `message.${name}`, helpers)} ${tag} }${missing}`;
}

function encodeValue({ name, type, resolvedType }: protobuf.Field, value: string, helpers: Helpers): string {
  if (resolvedType instanceof protobuf.Type) {
    return `const since = writer.written; ${helpers.name(compileEncode(resolvedType))}(writer, ${value}); writer.length(since);`;
  }
  if (resolvedType instanceof protobuf.Enum) {
    const numbers = namesOf(resolvedType);
    const numberOf = (given: string): number => {
      const number = numbers.get(given);
      if (number === undefined) invariant(false, `${given} is a value of ${name} in the contract`);
      return number;
    };
    return `writer.varint(${helpers.name(numberOf)}(${value}));`;
  }
  const { method } = scalars[type]!;
  return `writer.${method}(${method === 'varint' ? `${helpers.name(requireCount)}(${value}, '${name}')` : value});`;
}

function decodeField(field: protobuf.Field, helpers: Helpers): string {
  const { name } = field;
  const value = decodeValue(field, helpers);
  return field.repeated ? `${name}.push(${value});` : `${name} = ${value};`;
}

function decodeValue({ name, type, resolvedType }: protobuf.Field, helpers: Helpers): string {
  if (resolvedType instanceof protobuf.Type) {
    return `${helpers.name(compileDecode(resolvedType))}(reader, reader.end(), ends)`;
  }
  if (resolvedType instanceof protobuf.Enum) {
    const byNumber = new Map([...namesOf(resolvedType)].map(([given, number]) => [number, given]));
    const nameOf = (number: number): string => {
      const given = byNumber.get(number);
      if (given === undefined) throw new InvalidFrameError(`a frame in which ${name} has the unknown value ${number}`);
      return given;
    };
    return `${helpers.name(nameOf)}(reader.varint())`;
  }
  if (type === 'bool') return 'reader.varint() !== 0';
  return `reader.${scalars[type]!.method}('${name}')`;
}

/**
 * Maps the names that our types use to the contract's numbers: without the prefix, and without the unspecified value 0.
 */
function namesOf({ values }: protobuf.Enum): Map<string, number> {
  const known = Object.entries(values).filter(([, number]) => number !== 0);
  return new Map(known.map(([name, number]) => [name.slice(enumPrefix.length).toLowerCase(), number]));
}
