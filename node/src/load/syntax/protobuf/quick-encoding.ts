import { LosslessNumber } from 'lossless-json';
import type { Field, OneOf, Type } from 'protobufjs';
import { spellsQuantity } from '../values/spelling.ts';
import { fromJson, hasFieldsInJson, isJsonObject, messageTypeOf, perType, spendOnValues } from './json-mapping.ts';
import { protobuf } from './protobuf.ts';

// The library's conversion from JSON costs several times as much as the encoding. This file converts the ordinary
// values itself, and passes each other field to the library. It never decides that a message is invalid.

/** The objects and lists that are part of every message of a step, each with its converted form once that is known. */
export type FixedParts = Map<unknown, unknown>;

/** Returns a value as the encoder takes it, or undefined to leave the field to the library. */
type Convert = (json: unknown, fixed: FixedParts, depth: number) => unknown;

/** The library limits the depth of a whole message, and cannot do that for a field alone. This is far below its limit. */
const maxDepth = 20;

/** Returns the same bytes as `encodeMessage`, or throws. If it throws, only `encodeMessage` knows whether `json` fits. */
export function encodeQuickly(type: Type, json: unknown, fixed: FixedParts): Uint8Array {
  const message = hasFieldsInJson(type) ? type.create(toMessage(type, json, fixed, 0)) : fromJson(type, json);
  return type.encode(message).finish();
}

function toMessage(type: Type, json: unknown, fixed: FixedParts, depth: number): object {
  if (!isJsonObject(json) || depth > maxDepth) throw new Error('not an ordinary message');
  const [rules, keys] = [rulesByKey(type), Object.keys(json)];
  spendOnValues(keys.length, type);
  const message: Record<string, unknown> = {};
  let oneOfs: Set<OneOf> | undefined;
  for (const key of keys) {
    const rule = rules.get(key);
    if (rule === undefined || (rule.otherKey !== null && Object.hasOwn(json, rule.otherKey)))
      throw new Error('not an ordinary field');
    const value = rule.convert(json[key], fixed, depth);
    if (value === undefined || (value === 0 && rule.omitsZero)) continue;
    if (rule.oneOf !== null) {
      if (oneOfs?.has(rule.oneOf)) throw new Error('two fields of a oneof');
      (oneOfs ??= new Set()).add(rule.oneOf);
    }
    message[rule.name] = value;
  }
  return message;
}

/** A field has two keys if JSON spells its name differently. Extensions have no rules. */
const rulesByKey = perType((type) => {
  // Throws if the names of two fields collide.
  fromJson(type, {});
  const fields = type.fieldsArray.filter(({ name, declaringField }) => declaringField === null && name[0] !== '.');
  return new Map(
    fields.flatMap((field) => {
      const { name, jsonName, protoName, hasPresence, partOf } = field;
      const convert = fieldConverter(type, field);
      const oneOf = partOf !== null && partOf.oneof.length > 1 ? partOf : null;
      return [jsonName, protoName].map((key, _at, keys) => {
        const otherKey = keys.find((each) => each !== key) ?? null;
        // The encoder omits the other default values itself, but would send -0.
        return [key, { name, otherKey, convert, oneOf, omitsZero: !hasPresence }] as const;
      });
    }),
  );
});

/** The returned function gives undefined for a field that stays unset. */
function fieldConverter(type: Type, field: Field): Convert {
  const item = field.map ? undefined : itemConverter(field);
  const own = item && field.repeated ? listConverter(remembering(item)) : item;
  return remembering((json, fixed, depth) => {
    const value = json === null ? undefined : own?.(json, fixed, depth);
    if (value !== undefined) return value;
    if (isDeeper(json, maxDepth - depth)) throw new Error('not an ordinary depth');
    const message = fromJson(type, { [field.protoName]: json });
    return Object.hasOwn(message, field.name) ? (Reflect.get(message, field.name) as unknown) : undefined;
  });
}

const isDeeper = (json: unknown, levels: number): boolean =>
  typeof json === 'object' &&
  json !== null &&
  (levels <= 0 || Object.values(json).some((each) => isDeeper(each, levels - 1)));

function remembering(convert: Convert): Convert {
  return (json, fixed, depth) => {
    if (typeof json !== 'object' || !fixed.has(json)) return convert(json, fixed, depth);
    return fixed.get(json) ?? fixed.set(json, convert(json, fixed, depth)).get(json);
  };
}

function listConverter(item: Convert): Convert {
  return (json, fixed, depth) => {
    if (!Array.isArray(json)) return undefined;
    spendOnValues(json.length);
    const items = json.map((each) => item(each, fixed, depth));
    return items.includes(undefined) ? undefined : items;
  };
}

function itemConverter(field: Field): Convert | undefined {
  const [{ type, resolvedType }, inner] = [field, messageTypeOf(field)];
  if (inner !== null)
    return hasFieldsInJson(inner) ? (json, fixed, depth) => toMessage(inner, json, fixed, depth + 1) : undefined;
  if (resolvedType instanceof protobuf().Enum) {
    const numbers = new Map<unknown, number>(Object.entries(resolvedType.values));
    return (json) => numbers.get(json);
  }
  if (type === 'bool') return (json) => (typeof json === 'boolean' ? json : undefined);
  if (type === 'string') return toText;
  if (type === 'bytes') return (json) => (isPlainBase64(json) ? Buffer.from(json, 'base64') : undefined);
  const isWhole = type !== 'float' && type !== 'double';
  // These bounds lie within the range of each type, and within what a number holds exactly.
  const bound = isWhole ? 2 ** (type.endsWith('64') ? 53 : 31) - 1 : 1e38;
  const least = /^(?:uint|fixed)/.test(type) ? 0 : -bound;
  return (json) => {
    const number = toNumber(json instanceof LosslessNumber ? json.value : json);
    return number >= least && number <= bound && (!isWhole || Number.isInteger(number)) ? number : undefined;
  };
}

function toText(json: unknown): string | undefined {
  if (typeof json === 'string') return json.isWellFormed() ? json : undefined;
  return typeof json === 'number' || json instanceof LosslessNumber ? json.toString() : undefined;
}

const toNumber = (json: unknown): number =>
  typeof json === 'number' || (typeof json === 'string' && spellsQuantity(json)) ? Number(json) : NaN;

const isPlainBase64 = (json: unknown): json is string =>
  typeof json === 'string' && json.length % 4 === 0 && /^[A-Za-z\d+/]+={0,2}$/.test(json);
