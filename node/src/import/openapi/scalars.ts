import { getOrAdd } from '../../lib/collections.ts';
import { textOf } from '../text/json.ts';
import { spaced, wordsOf } from '../text/names.ts';
import { placeholder } from '../text/templates.ts';
import { Pattern } from './pattern.ts';
import type { Schema } from './schema.ts';

/** The longest generated text. A longer text would make the plan unreadable. */
const maxTextLength = 4096;

const sampleWord = 'sample';
/** Stands for random letters while a sample is checked against its schema. */
const randomPart = 'qzjxkvbw';

/** Samples use these fixed dates. The plan replaces each with the date `offset` days from the request. */
const days = {
  past: { fixed: '2020-03-17', offset: -7 },
  today: { fixed: '2024-03-19', offset: 0 },
  start: { fixed: '2034-03-21', offset: 1 },
  end: { fixed: '2034-04-19', offset: 30 },
};

const formatted = (time: string, format: string): string => placeholder(`formatDate(${time}, "${format}")`);
const randomLetters = placeholder(`randomString(${randomPart.length}, "abcdefghijklmnopqrstuvwxyz")`);
const uniqueName = (letters: string): string => sampleWord + letters;
const uniqueEmail = (letters: string): string => `${letters}@example.com`;

/** Maps a sample value to the template that replaces it: a date relative to now, or a unique name. */
export const changingSamples: ReadonlyMap<string, string> = new Map([
  ...[uniqueName, uniqueEmail].map((write) => [write(randomPart), write(randomLetters)] as const),
  ...Object.values(days).flatMap(({ fixed, offset }) => {
    const time = offset === 0 ? 'now()' : `now() ${offset < 0 ? '-' : '+'} duration("${Math.abs(offset) * 24}h")`;
    return [
      [fixed, formatted(time, 'YYYY-MM-DD')],
      [`${fixed}T12:00:00Z`, formatted(time, 'iso')],
    ] as const;
  }),
]);

/** Returns a sample that becomes unique if servers usually require that of the field, or else undefined. */
export function uniqueText({ type, format, choices }: Schema, name: string): string | undefined {
  const word = wordsOf(name).at(-1) ?? '';
  if (type !== 'string' || choices !== null) return undefined;
  if (format === 'email' || (format === '' && word === 'email')) return uniqueEmail(randomPart);
  return format === '' && /^(?:name|username|login|slug)$/.test(word) ? uniqueName(randomPart) : undefined;
}

function dayFor(words: string, nth: number): string {
  const fixed = /birth|\b(?:dob|born)\b/.test(words)
    ? '1990-01-15'
    : /\b(?:since|from|after|created|updated|modified|min)\b/.test(words)
      ? days.past.fixed
      : /\b(?:ends?|until|to|before|due|deadline|out|return|max)\b|expir|checkout/.test(words)
        ? days.end.fixed
        : /\b(?:starts?|begins?|in|checkin|arrival|departure|scheduled?|delivery|ship)\b/.test(words)
          ? days.start.fixed
          : days.today.fixed;
  return new Date(Date.parse(fixed) + nth * 86_400_000).toISOString().slice(0, 10);
}

/** Sample values by `format`, with addresses reserved for examples. Each gets a number from 1 and the field's name. */
const formats: readonly (readonly [RegExp, (number: number, words: string) => string])[] = [
  [/^date$/, (number, words) => dayFor(words, number - 1)],
  [/^date-?time$/, (number, words) => `${dayFor(words, number - 1)}T12:00:00Z`],
  [/^date-time-local$/, (number, words) => `${dayFor(words, number - 1)}T12:00:00`],
  [/^time$/, (number) => `12:${String(number % 60).padStart(2, '0')}:00Z`],
  [/^(?:duration|time-delta)$/, (number) => `PT${number}H`],
  [/email$/, (number) => `user${number}@example.com`],
  [/^[ug]uid\d?$/, (number) => `3fa85f64-5717-4562-b3fc-${String(number).padStart(12, '0')}`],
  [/^(?:ur[il]|iri)(?:-|$)/, (number) => `https://example.com/${number}`],
  [/hostname$/, (number) => `host${number}.example.com`],
  [/^(?:ip|ipv4|ipvanyaddress)$/, (number) => `192.0.2.${number}`],
  [/^ipv6$/, (number) => `2001:db8::${number}`],
  [/^(?:byte|base64)$/, (number) => btoa(`${sampleWord} ${number}`)],
  [/^json-pointer$/, (number) => `/${sampleWord}${number}`],
  [/^(?:u?int\d*|decimal|double|float|number|snowflake|relative-json-pointer)$/, String],
  [/^(?:tele)?phone$/, (number) => `+120255501${String(number % 100).padStart(2, '0')}`],
  [/^colou?r$/, (number) => `#${(0x336698 + number).toString(16)}`],
  [/^currency$/, () => 'USD'],
  [/^country$/, () => 'US'],
  [/^(?:language|locale)$/, () => 'en'],
  [/^timezone$/, () => 'UTC'],
];

/** Infers a `format` from a field's name. Many documents state none, although the server checks it. */
function impliedFormat(words: string): string {
  if (/\b(?:url|uri|website|homepage)$/.test(words)) return 'uri';
  const named =
    /\b(e ?mail|uuid|date|phone|colou?r|currency|country|language|locale|time ?zone)(?: address| number| code)?$/;
  return named.exec(words)?.[1]!.replace(' ', '') ?? '';
}

/** Generates strings and numbers, and checks them against schemas. */
export class Scalars {
  readonly #patterns = new Map<string, Pattern>();

  /**
   * Yields values for a field, the most natural first. Some may violate the schema. Each `nth` gives different values.
   */
  *candidates(schema: Schema, name: string, nth: number): Generator {
    const { choices } = schema;
    if (choices !== null) {
      const fitting = choices.filter((each) => each !== null && this.violation(schema, each) === null);
      yield* [...fitting.slice(nth, nth + 1), ...fitting, ...choices];
    } else if (schema.type === 'null') yield null;
    else if (schema.type === 'boolean') yield nth % 2 === 1;
    else yield* schema.isNumeric ? numbers(schema, nth) : this.#texts(schema, spaced(name), nth);
  }

  /** Returns the keyword that a value does not satisfy, or null. */
  violation(schema: Schema, value: unknown): string | null {
    if (schema.choices?.some((each) => JSON.stringify(each) === JSON.stringify(value)) === false) return 'enum';
    const excluded = schema
      .all('not')
      .flatMap((not) => ['const', 'enum'].flatMap((key) => (not as Record<string, unknown> | null)?.[key]));
    if (excluded.includes(value)) return 'not';
    if (typeof value === 'number') return schema.type === 'string' ? 'type' : numberViolation(schema, value);
    if (typeof value !== 'string') return null;
    if (schema.isNumeric || schema.type === 'boolean') return 'type';
    const [min, max] = schema.bounds('Length');
    const { length } = Array.from(value);
    if (length < min || length > max) return length < min ? 'minLength' : 'maxLength';
    return this.#patternsOf(schema).every((pattern) => pattern.matches(value)) ? null : 'pattern';
  }

  *#texts(schema: Schema, words: string, nth: number): Generator<string> {
    const [wanted, max] = schema.bounds('Length');
    const min = Math.min(wanted, maxTextLength);
    const writerOf = (format: string): ((number: number, words: string) => string) | undefined =>
      formats.find(([pattern]) => pattern.test(format))?.[1];
    const stated = writerOf(schema.format || textOf(schema.all('contentEncoding')[0]));
    const text = (stated ?? writerOf(impliedFormat(words)))?.(nth + 1, words);
    if (text !== undefined) yield text;
    if (text?.includes('example.com') === true) {
      const padding = 'a'.repeat(Math.max(0, min - text.length));
      yield text.includes('/') ? text + padding : padding + text;
      yield text.replace(/^(?:user|host)/, '').replace('example.com', 'a.test');
    }
    // Try a plain word only if the schema states no format: the word would satisfy the length bounds, but not the
    // format.
    if (stated === undefined) {
      const suffix = nth === 0 ? '' : String(nth + 1);
      yield sampleWord.padEnd(min - suffix.length, 'x').slice(0, Math.max(0, max - suffix.length)) + suffix;
    }
    for (const pattern of this.#patternsOf(schema)) yield* pattern.texts(min, max, nth);
  }

  #patternsOf(schema: Schema): readonly Pattern[] {
    const sources = schema.all('pattern').map(textOf);
    return sources.map((source) => getOrAdd(this.#patterns, source, () => new Pattern(source)));
  }
}

/** In OpenAPI 3.0, `exclusiveMinimum` is a flag beside `minimum`, and since 3.1 it is a number. */
const exclusive = (schema: Schema, bound: 'Minimum' | 'Maximum'): readonly number[] =>
  schema.parts
    .map((part) => (part[`exclusive${bound}`] === true ? part[bound.toLowerCase()] : part[`exclusive${bound}`]))
    .filter((value) => typeof value === 'number');

const isWhole = (value: number): boolean => Math.abs(value - Math.round(value)) < 1e-9;

function numberViolation(schema: Schema, value: number): string | null {
  if (schema.numbers('minimum').some((bound) => value < bound)) return 'minimum';
  if (schema.numbers('maximum').some((bound) => value > bound)) return 'maximum';
  if (exclusive(schema, 'Minimum').some((bound) => value <= bound)) return 'exclusiveMinimum';
  if (exclusive(schema, 'Maximum').some((bound) => value >= bound)) return 'exclusiveMaximum';
  if (schema.numbers('multipleOf').some((factor) => !isWhole(value / factor))) return 'multipleOf';
  return schema.type === 'integer' && !Number.isInteger(value) ? 'type' : null;
}

/** Returns numbers that fit, as near to 1 as the bounds allow, because servers often refuse 0. */
function numbers(schema: Schema, nth: number): readonly number[] {
  const low = Math.max(...schema.numbers('minimum'), ...exclusive(schema, 'Minimum'));
  const high = Math.min(...schema.numbers('maximum'), ...exclusive(schema, 'Maximum'));
  const start = Math.min(Math.max(1, low), high);
  const factor = Math.max(0, ...schema.numbers('multipleOf'));
  const offsets = Array.from({ length: nth + 100 }, (_, at) => at);
  const steps = factor > 0 ? [factor] : [1, (high - low) / (nth + 2)].filter((step) => step > 0 && step < Infinity);
  const all = steps.flatMap((step) =>
    [...offsets, ...offsets.map((at) => -at - 1)].map((at) => {
      const value = (Math.ceil(start / step) + at) * step;
      return Number.isInteger(value) ? value + 0 : Number(value.toPrecision(12));
    }),
  );
  const fitting: number[] = [];
  for (const value of new Set([...all, start]))
    if (numberViolation(schema, value) === null && fitting.push(value) > nth) break;
  return [...fitting.slice(nth, nth + 1), ...fitting.slice(0, 1), start];
}
