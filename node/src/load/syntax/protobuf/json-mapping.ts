import { LosslessNumber, parse } from 'lossless-json';
import type { Field, Message, Root, Type } from 'protobufjs';
import { spendWork } from '../../../lib/work-limit.ts';
import { protobuf, protoJson } from './protobuf.ts';
import { spellsBoolean } from '../values/spelling.ts';

type JsonObject = Record<string, unknown>;

export const isJsonObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof LosslessNumber);

const subject = 'a gRPC message';
/** The work units that converting and encoding one value costs. */
const valueUnits = 40;

/** Counts the work for so many values, and for the fields of their message. Throws once the budget is spent. */
export const spendOnValues = (count: number, type?: Type): void =>
  spendWork(count * valueUnits + (type?.fieldsArray.length ?? 0), subject);

const wrapper = /^\.google\.protobuf\.(?:Double|Float|U?Int(?:32|64)|Bool|String|Bytes)Value$/;
const ownForm = /^\.google\.protobuf\.(?:Any|Duration|Timestamp|FieldMask|Struct|Value|ListValue)$/;

/** Computes something once for each type, because a list may hold thousands of messages. */
export function perType<Result>(compute: (type: Type) => Result): (type: Type) => Result {
  const results = new WeakMap<Type, Result>();
  return (type) => results.get(type) ?? results.set(type, compute(type)).get(type)!;
}

/** Returns whether JSON writes a type as an object of its fields. Most well-known types have forms of their own. */
export const hasFieldsInJson = perType(({ fullName }) => !wrapper.test(fullName) && !ownForm.test(fullName));

/** Returns the type of a field that holds messages, or null. */
export const messageTypeOf = ({ resolvedType }: Field): Type | null =>
  resolvedType instanceof protobuf().Type ? resolvedType : null;

/** Returns the `value` field of a wrapper type such as Int64Value, and any other field unchanged. */
export function unwrapped(field: Field): Field {
  const type = messageTypeOf(field);
  return type !== null && wrapper.test(type.fullName) ? type.fields['value']! : field;
}

export const isAny = ({ fullName }: Type): boolean => fullName === '.google.protobuf.Any';

const nameInUrl = (url: string): string => url.slice(url.lastIndexOf('/') + 1);

/** Returns the type that the JSON of an Any names. Returns null if it is unknown, or if `type` is not Any. */
export function typeInAny(type: Type, json: JsonObject): Type | null {
  const url = json['@type'];
  if (typeof url !== 'string' || !isAny(type)) return null;
  const name = nameInUrl(url);
  return name === '' ? null : (type.root.lookup(name, [protobuf().Type]) as Type | null);
}

/** Returns the type with exactly this name, or null. The library's own search also finds one in another package. */
function typeNamed(root: Root, name: string): Type | null {
  const found = name === '' ? null : root.lookup(name, [protobuf().Type]);
  return found?.fullName === `.${name}` ? (found as Type) : null;
}

const fieldsByName = perType(({ fieldsArray }) => {
  const entries = fieldsArray.flatMap((field) => [[field.jsonName, field] as const, [field.protoName, field] as const]);
  return new Map(entries.reverse());
});

/** Finds a field by its name in the .proto file or in JSON. */
export const fieldNamed = (type: Type, name: string): Field | undefined => fieldsByName(type).get(name);

/** JSON.stringify takes quadratic time on deep lists, so longer texts go straight to the exact parser. */
const maxComparedLength = 100_000;

/** Parses JSON for `encodeMessage`. Throws if it is malformed, or gives one key two values. */
export function parseMessage(text: string): unknown {
  if (text.length > maxComparedLength) return parse(text);
  const json: unknown = JSON.parse(text);
  // If the text comes back unchanged, no digit and no key was lost, and the slower exact parser would add nothing.
  return JSON.stringify(json) === text ? json : parse(text);
}

/** Encodes a message from JSON, whose numbers may be `LosslessNumber`s. Throws if it does not fit the type. */
export function encodeMessage(type: Type, json: unknown): Uint8Array {
  return type.encode(fromJson(type, json)).finish();
}

/** Converts JSON to the library's form of a message. Throws if it does not fit the type. */
export const fromJson = (type: Type, json: unknown): object => protoJson().fromJson(type, fitMessage(type, json));

/**
 * Returns a decoded message as a JSON value. Fields with default values are included, so that assertions can expect 0,
 * false or an empty list. An Any of an unknown type has its bytes as `value`, in base64. Throws if JSON has no form for
 * the message, as for a Timestamp that is out of range.
 */
export function messageToJson(type: Type, message: object): unknown {
  const { root } = type;
  const lookupType = Reflect.get(root, 'lookupType');
  // The library has no option for unknown types, but asks the root for the type in each Any.
  root.lookupType = (name) => typeNamed(root, name as string) ?? unknownType();
  try {
    return withDefaults(type, protoJson().toJson(type, message));
  } finally {
    root.lookupType = lookupType;
  }
}

let standIn: Type | undefined;

/** Returns a BytesValue that takes a whole message as its value. */
function unknownType(): Type {
  if (standIn !== undefined) return standIn;
  const { Root, common } = protobuf();
  standIn = Root.fromJSON(common.get('google/protobuf/wrappers.proto')!).lookupType('google.protobuf.BytesValue');
  standIn.decode = (value) => ({ value }) as unknown as Message;
  return standIn;
}

/** Applies `convert` to the value of a field, or to each item of a list or a map. */
function mapItems(field: Field, value: unknown, convert: (item: unknown) => unknown): unknown {
  if (field.map) return isJsonObject(value) ? mapValues(value, convert) : value;
  if (field.repeated) return Array.isArray(value) ? value.map(convert) : value;
  return convert(value);
}

function mapValues(object: JsonObject, convert: (value: unknown, key: string) => unknown): JsonObject {
  const converted = { ...object };
  for (const key of Object.keys(object)) converted[key] = convert(object[key], key);
  return converted;
}

/**
 * Gives each value the JSON type that its field needs. A variable from a CSV file has no type of its own, and a 64-bit
 * number keeps all its digits only as a string.
 */
function fitMessage(type: Type, json: unknown): unknown {
  spendOnValues(1, type);
  if (!hasFieldsInJson(type) && wrapper.test(type.fullName)) return fitValue(type.fields['value']!, json);
  if (!isJsonObject(json)) return withPlainNumbers(json);
  const packed = typeInAny(type, json);
  if (packed !== null)
    return hasFieldsInJson(packed) ? fitMessage(packed, json) : { ...json, value: fitMessage(packed, json['value']) };
  if (!hasFieldsInJson(type)) return withPlainNumbers(json);
  return mapValues(json, (value, name) => {
    const field = fieldNamed(type, name);
    return field === undefined ? withPlainNumbers(value) : mapItems(field, value, (item) => fitValue(field, item));
  });
}

function fitValue(field: Field, value: unknown): unknown {
  const type = messageTypeOf(field);
  if (type !== null) return fitMessage(type, value);
  spendOnValues(1);
  if (field.type === 'bool')
    return typeof value === 'string' && spellsBoolean(value) ? /^t/i.test(value) : withPlainNumbers(value);
  const isEnum = field.resolvedType !== null;
  if (value instanceof LosslessNumber && !isEnum) return value.value;
  if (Number.isFinite(value) && !isEnum) return String(value);
  return typeof value === 'boolean' && field.type === 'string' ? String(value) : withPlainNumbers(value);
}

function withPlainNumbers(json: unknown): unknown {
  spendOnValues(1);
  if (json instanceof LosslessNumber) return Number(json.value);
  if (Array.isArray(json)) return json.map(withPlainNumbers);
  return isJsonObject(json) ? mapValues(json, withPlainNumbers) : json;
}

const fieldRules = perType(({ fieldsArray }) =>
  fieldsArray.map((field) => {
    const inner = messageTypeOf(field);
    const isAlwaysSet = field.repeated || field.map || (!field.hasPresence && inner === null);
    const hasDefault = field.declaringField === null && isAlwaysSet;
    return { field, name: field.jsonName, inner, hasDefault, isFloat: unwrapped(field).type === 'float' };
  }),
);

function withDefaults(type: Type, json: unknown): unknown {
  if (!hasFieldsInJson(type)) return wellKnownWithDefaults(type, json);
  if (!isJsonObject(json)) return json;
  for (const { field, name, inner, hasDefault, isFloat } of fieldRules(type)) {
    if (!Object.hasOwn(json, name)) {
      if (hasDefault) json[name] = defaultOf(field);
    } else if (isFloat) json[name] = mapItems(field, json[name], shortestFloat);
    else if (inner !== null) mapItems(field, json[name], (item) => withDefaults(inner, item));
  }
  return json;
}

function wellKnownWithDefaults(type: Type, json: unknown): unknown {
  if (type.fullName === '.google.protobuf.FloatValue') return shortestFloat(json);
  if (!isJsonObject(json)) return json;
  const packed = isAny(type) ? typeNamed(type.root, nameInUrl((json['@type'] as string | undefined) ?? '')) : null;
  if (packed !== null && hasFieldsInJson(packed)) return withDefaults(packed, json);
  if (packed !== null) json['value'] = withDefaults(packed, json['value']);
  return json;
}

function defaultOf({ map, repeated, resolvedType, type }: Field): unknown {
  if (map) return {};
  if (repeated) return [];
  if (resolvedType instanceof protobuf().Enum) return resolvedType.valuesById[0];
  if (type === 'string' || type === 'bytes') return '';
  if (type === 'bool') return false;
  return type.endsWith('64') ? '0' : 0;
}

/** A float of 0.1 is read as 0.10000000149011612. Returns the shortest number that stands for the same float. */
function shortestFloat(value: unknown): unknown {
  if (typeof value !== 'number') return value;
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return Number(value.toPrecision(9));
}
