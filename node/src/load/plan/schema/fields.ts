import * as z from 'zod';
import { clip } from '../../../lib/text/clip.ts';
import {
  durationSyntax,
  formatDurationMs,
  parseDurationMs,
  type ParseResult,
  parseSizeBytes,
  sizeSyntax,
} from '../../../lib/text/units.ts';
import type { Mask } from '../mask.ts';

declare module 'zod' {
  interface GlobalMeta {
    /** Also applies to nested keys without a mask of their own. */
    mask?: Mask;
    /** Not every text is valid, so putting a number in quotes would not help. */
    hasSyntax?: true;
    /** The text is the path of a file, in which the plan's variables are filled in before the run. */
    namesFile?: true;
    /** A variable of the plan can stand for this whole list or mapping. */
    takesVariable?: true;
  }
}

/**
 * The two texts that describe a field. `title` names the expected value and completes "expected ..., found ..." in
 * problems. `description` says what the field does, for editors and the reference page.
 */
export interface FieldTexts {
  readonly title: string;
  readonly description: string;
  readonly mask?: Mask;
  readonly namesFile?: true;
}

/** Text that `parse` either converts or refuses with its own message. */
export function parsedText<T>(texts: FieldTexts, parse: (text: string) => ParseResult<T>): z.ZodType<T, string> {
  return z
    .string()
    .transform((text, context) => valueOrIssue(parse(text), text, context))
    .meta({ ...texts, hasSyntax: true });
}

/** The texts that a draft keeps as they are written, so that the rules find their variables even if they are refused. */
export const keptAsWritten = z.registry();

/** Text that is valid if `problemOf` returns null. */
export function checkedText(texts: FieldTexts, problemOf: (text: string) => string | null): z.ZodType<string, string> {
  return parsedText(texts, (text) => {
    const message = text.trim() === '' ? 'must not be empty' : problemOf(text);
    return message === null ? { ok: true, value: text } : { ok: false, message };
  }).register(keptAsWritten);
}

export function plainText(title: string, description: string, mask?: Mask): z.ZodString {
  return z.string().meta({ title, description, ...(mask && { mask }) });
}

/** A duration in milliseconds, written as a number of seconds or as text with units. */
export function duration(description: string, bounds: DurationBounds): z.ZodType<number, number | string> {
  return z
    .union([z.number(), z.string()])
    .transform((value, context) => valueOrIssue(parseDurationWithin(value, bounds), value, context))
    .meta({ title: durationSyntax, description: `${description} ${rangeOf(bounds)}.`, mask: 'prose' });
}

interface DurationBounds {
  readonly minMs: number;
  readonly maxMs: number;
}

const rangeOf = ({ minMs, maxMs }: DurationBounds): string =>
  `${formatDurationMs(minMs)} to ${formatDurationMs(maxMs)}`;

/** Parses a duration into milliseconds, and refuses one that is out of bounds. */
export function parseDurationWithin(value: number | string, bounds: DurationBounds): ParseResult<number> {
  const parsed = parseDurationMs(value);
  if (!parsed.ok || (parsed.value >= bounds.minMs && parsed.value <= bounds.maxMs)) return parsed;
  if (typeof value === 'number' && parsed.value > bounds.maxMs && value >= bounds.minMs && value <= bounds.maxMs) {
    const problem = `${value} means seconds, which is out of range (${rangeOf(bounds)})`;
    return { ok: false, message: `${problem}; if you mean milliseconds, write ${value}ms` };
  }
  return { ok: false, message: `${value} is out of range; use ${rangeOf(bounds)}` };
}

/** A size in bytes, written as text with a unit. */
export function size(description: string, maxBytes: number): z.ZodType<number, string> {
  return parsedText({ title: sizeSyntax, description, mask: 'prose' }, (text) => {
    const parsed = parseSizeBytes(text);
    if (!parsed.ok || (parsed.value > 0 && parsed.value <= maxBytes)) return parsed;
    return { ok: false, message: `"${text}" is out of range; use 1B to ${maxBytes / 1024 / 1024}MB` };
  });
}

export const shareSyntax = 'a share such as 1%';

/** A share below 100% as a fraction of 1. A bare 1 could mean all or a hundredth, so the percent sign is required. */
export function share(description: string): z.ZodType<number, string> {
  return parsedText({ title: shareSyntax, description, mask: 'prose' }, (text) => {
    const percent = /^\s*(\d\d?(?:\.\d+)?)\s*%\s*$/.exec(text)?.[1];
    return percent === undefined
      ? { ok: false, message: `expected a share below 100%, such as 1%, found "${clip(text)}"` }
      : { ok: true, value: Number(`${percent}e-2`) };
  });
}

export function wholeNumber(
  description: string,
  bounds: { readonly min: number; readonly max: number },
): z.ZodType<number, number> {
  const title = `a whole number from ${bounds.min} to ${bounds.max}`;
  return z.int().min(bounds.min).max(bounds.max).meta({ title, description, mask: 'prose' });
}

/** Text, or an unquoted number or boolean, which keeps its spelling in the document (`1.50` stays `1.50`). */
export function scalarText(description: string): z.ZodType<string | number | boolean> {
  return z.union([z.string(), z.number(), z.boolean()]).meta({ title: 'text, a number, true or false', description });
}

/** An expression in CEL without `${}`. The rules check it, because they know the variables. */
export function expression(description: string): z.ZodType<string, string> {
  return checkedText({ title: 'an expression', description, mask: 'expression' }, () => null);
}

export const anyValue = 'any value';

/** A value that is written in YAML and used as JSON. */
export function jsonValue(description: string): z.ZodType {
  return z
    .unknown()
    .refine(isJson, 'contains a number that JSON does not have, such as .inf; put it in quotes')
    .meta({ title: anyValue, description, mask: 'value' });
}

function isJson(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  return typeof value !== 'object' || value === null || Object.values(value).every(isJson);
}

/** Returns the parsed value, or reports why it was refused. */
export function valueOrIssue<T>(parsed: ParseResult<T>, input: unknown, context: z.RefinementCtx): T {
  if (parsed.ok) return parsed.value;
  context.issues.push({ code: 'custom', message: parsed.message, input });
  return z.NEVER;
}
