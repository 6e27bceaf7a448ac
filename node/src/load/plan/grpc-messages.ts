import { isNumber, LosslessNumber } from 'lossless-json';
import type { Field, MapField, Type } from 'protobufjs';
import { clip } from '../../lib/text/clip.ts';
import { nearest } from '../../lib/text/nearest.ts';
import { LimitExceeded, spendWork } from '../../lib/work-limit.ts';
import { fieldOf, type Violation, type Path } from './problems.ts';
import type { PlanDocument } from './yaml/document.ts';
import {
  encodeMessage,
  fieldNamed,
  hasFieldsInJson,
  isAny,
  isJsonObject,
  messageTypeOf,
  typeInAny,
  unwrapped,
} from '../syntax/protobuf/json-mapping.ts';
import { nameOf, protobuf } from '../syntax/protobuf/protobuf.ts';

export type Spellings = Pick<PlanDocument, 'sourceOf'>;

/** Checks a message in a plan against its type. Values with variables can only be checked when they are sent. */
export function messageViolations(type: Type, value: unknown, path: Path, document: Spellings): readonly Violation[] {
  const packed = isJsonObject(value) ? typeInAny(type, value) : null;
  if (packed !== null) {
    const { '@type': _, ...fields } = value as Record<string, unknown>;
    if (hasFieldsInJson(packed)) return messageViolations(packed, fields, path, document);
    if ('value' in fields) return messageViolations(packed, fields['value'], [...path, 'value'], document);
  }
  if (!hasFieldsInJson(type) || !isJsonObject(value)) {
    const fits = hasVariables(value) || isEncodable(type, exact(value, path, document));
    return fits ? [] : [{ path, message: `must be ${describeType(type)}` }];
  }
  const keysInUse = new Map<object, string>();
  return Object.entries(value).flatMap(([key, each]): readonly Violation[] => {
    const place = [...path, key];
    if (hasVariables(key) || key.startsWith('[')) return [];
    const field = fieldNamed(type, key);
    if (field === undefined) return [{ path: place, at: 'key', message: unknownField(type, key) }];
    if (each === null) return [];
    const other = keysInUse.get(field.partOf ?? field);
    keysInUse.set(field.partOf ?? field, key);
    if (other === undefined) return fieldViolations(field, each, place, document);
    const why = fieldNamed(type, other) === field ? 'are the same field' : `belong to the oneof ${field.partOf!.name}`;
    return [{ path: place, at: 'key', message: `"${other}" and "${key}" ${why}; remove one of them` }];
  });
}

function fieldViolations(field: Field, value: unknown, path: Path, document: Spellings): readonly Violation[] {
  const owner = field.parent as Type;
  const type = messageTypeOf(field);
  // `asField` puts the item into its list or map.
  const check = (item: unknown, place: Path, asField: (item: unknown) => unknown): readonly Violation[] => {
    if (type !== null && (hasFieldsInJson(type) || isAny(type))) return messageViolations(type, item, place, document);
    if (hasVariables(item) || isEncodable(owner, { [field.name]: asField(exact(item, place, document)) })) return [];
    return [{ path: place, message: `must be ${describeField(field)}` }];
  };
  if (!field.map && !field.repeated) return check(value, path, (item) => item);
  if (typeof value === 'string' && hasVariables(value)) return [];
  if (field.repeated) {
    if (!Array.isArray(value)) return [{ path, message: `must be a list, because ${field.name} is repeated` }];
    return value.flatMap((item, index) => check(item, [...path, index], (each) => [each]));
  }
  if (!isJsonObject(value)) return [{ path, message: `must be a mapping, because ${field.name} is a map` }];
  const { keyType } = field as Field & MapField;
  const keys = keyType === 'string' ? /^/ : keyType === 'bool' ? /^(?:true|false)$/ : /^-?\d+$/;
  return Object.entries(value).flatMap(([key, item]): readonly Violation[] => {
    if (hasVariables(key)) return [];
    if (keys.test(key)) return check(item, [...path, key], (each) => ({ [key]: each }));
    return [{ path: [...path, key], at: 'key', message: `the keys of this map have the type ${keyType}` }];
  });
}

const hasVariables = (value: unknown): boolean => /(?<!\$)\$\{/.test(JSON.stringify(value));

function isEncodable(type: Type, json: unknown): boolean {
  try {
    encodeMessage(type, json);
    return true;
  } catch (error) {
    if (error instanceof LimitExceeded) throw error;
    // Drop the library's message, because it quotes the value, which may be a secret.
    return false;
  }
}

/** Returns a number with all the digits that the plan gives it. */
function exact(value: unknown, path: Path, document: Spellings): unknown {
  if (typeof value !== 'number') return value;
  const text = [document.sourceOf(path) ?? '', String(value)].find(isNumber);
  return text === undefined ? value : new LosslessNumber(text);
}

function unknownField(type: Type, key: string): string {
  const names = type.fieldsArray.map(({ name }) => name);
  spendWork(names.length * (20 + key.length), 'a gRPC message');
  const near = nearest(key, names);
  const known = names.length === 0 ? 'it has no fields' : `its fields: ${clip(names.join(', '), 300)}`;
  return `${nameOf(type)} has no such field; ${near === null ? known : `did you mean "${near}"?`}`;
}

const wellKnownForms: Readonly<Record<string, string>> = {
  'google.protobuf.Timestamp': 'a time such as 2030-01-31T12:00:00Z',
  'google.protobuf.Duration': 'a number of seconds such as 1.5s',
  'google.protobuf.FieldMask': 'names of fields in lowerCamelCase, with commas between them',
  'google.protobuf.Struct': 'a mapping',
  'google.protobuf.ListValue': 'a list',
  'google.protobuf.Any': 'a mapping with an "@type" that the .proto files define, and the fields of that type',
};

function describeType(type: Type): string {
  const name = nameOf(type);
  if (hasFieldsInJson(type)) return `a mapping with the fields of ${name}`;
  return wellKnownForms[name] ?? `a value of the type ${name}`;
}

function describeField(field: Field): string {
  const { type, resolvedType } = unwrapped(field);
  if (resolvedType instanceof protobuf().Enum)
    return `a value of ${nameOf(resolvedType)}: ${clip(Object.keys(resolvedType.values).join(', '), 300)}`;
  if (resolvedType !== null) return describeType(resolvedType);
  if (type === 'string') return 'a text';
  if (type === 'bytes') return 'bytes in base64';
  if (type === 'bool') return 'true or false';
  return `${type === 'float' || type === 'double' ? 'a number' : 'a whole number'} in the range of ${type}`;
}

/** Says why a message that could not be encoded does not fit its type, without quoting a value. */
export function messageProblem(type: Type, json: unknown): string {
  const [first] = messageViolations(type, json, ['message'], { sourceOf: () => null });
  return first === undefined ? `the message is not a ${nameOf(type)}` : `${fieldOf(first.path)}: ${first.message}`;
}
