import { parseFields } from '../http/parse-body.ts';
import { type Request, standInContent, valuesOf } from '../http/request.ts';
import { listOf, parseJson, textOf } from '../text/json.ts';
import { spaced } from '../text/names.ts';
import { literalOf } from '../text/templates.ts';
import { holdsSecret, isSecret } from './secrets.ts';

export interface TypedText {
  readonly text: string;
  readonly field: string;
  /** Whether the field usually has to be unique, as a name or an email address does. */
  readonly isIdentifying: boolean;
  /** Whether the text consists of words, so that one more word does not change what it means to the site. */
  readonly isFree: boolean;
}

const identifying =
  /(?:name|title|subject|slug|e?mail|login|user|handle|identifier|key|code|sku|label|ref(?:erence)?|alias|number|phone|isbn)$/;
/** In other fields, a single word in lower case is usually a choice. */
const forWords = /^$|(?:name|title|subject|text|message|comment|body|content|note|description)$/;
/** Fields with these names hold a choice, a button or a search, not text that the site keeps. */
const neverKept =
  /^(?:q|query|operation name|commit|save|action|method|event|target|status|state|time ?zone|locale|lang(?:uage)?)$|submit$|type(?:name)?$|search|filter|keyword|\bterm/;
const data = /^(?:https?:|[/[{$]|(?:true|false|null|on)$)|^\d{4}-\d\d-\d\d|^\d{0,3}$|\d:\d\d:\d/;
/** A mark would break a program, and the site would still show it. */
const program = /[={}]|\w\(|^(?:select\b.*\bfrom|insert into|delete from)\b/i;

/**
 * Lists the texts in a request's body that a user may have typed. Of a text with several lines or paragraphs, it takes
 * the first for which `isNew` holds. The values of the request are templates.
 */
export function typedTextsOf(request: Request, isNew: (text: string, name: string) => boolean): readonly TypedText[] {
  const files = request.body?.kind === 'multipart' ? request.body.fields.filter(({ filename }) => filename) : [];
  return valuesOf({ ...request, path: '', query: [], headers: [] })
    .filter(([value, place]) => !/number|header/.test(place.in) && !files.some((file) => file.value === value))
    .filter(([value, { parents = [] }]) => value !== standInContent && !/filter|search|where/i.test(parents.join()))
    .flatMap(([template, { name }]) => unwrapped(literalOf(template) ?? '', name))
    .flatMap(([value, name]) => {
      const field = spaced(name);
      if (neverKept.test(field) || data.test(value) || isSecret(name, value)) return [];
      const text = linesOf(value).find((line) => !holdsSecret(line) && isNew(line, name));
      if (text === undefined) return [];
      const isIdentifying = identifying.test(field) || /^[^@\s]+@[^@\s]+$/.test(text);
      const isFree =
        /\p{Ll}\S* \S|\S \S*\p{Ll}|^\p{Lu}\p{Ll}{2,}\d*$|\p{Lo}/u.test(text) ||
        (/^\p{Ll}[\p{Ll}-]{2,}\d*$/u.test(text) && forWords.test(field));
      return isIdentifying || isFree ? [{ text, field, isIdentifying, isFree }] : [];
    });
}

/** A word or two in another field may have to match something, as the name of a city does. */
export const isSurelyFree = ({ text, field, isFree }: TypedText): boolean =>
  isFree && (forWords.test(field) || text.split(' ').length > 2);

/** Returns the values within a value that is itself JSON, GraphQL or a form, each with its name. */
function unwrapped(value: string, name: string): readonly (readonly [string, string])[] {
  if (/^[\w%[\].-]+=\S*$/.test(value)) return (parseFields(value) ?? []).map((field) => [field.value, field.name]);
  if (!/^\S{0,20}[[{]\s*["[{\d]|^\s*mutation\b/.test(value)) return [[value, name]];
  return [...value.matchAll(/(?:"?\b(\w+)"?\s*:\s*)?("(?:[^"\\]|\\.)*")(\s*:)?/g)].flatMap(
    ({ 1: key, 2: quoted, 3: colon, index }) =>
      // In `42["chat message", ...]`, the first text names the event.
      colon !== undefined || /^\d[^"]*\[$/.test(value.slice(0, index))
        ? []
        : unwrapped(textOf(listOf(parseJson(`[${quoted!}]`))[0]), key ?? ''),
  );
}

/** Splits a text where a site may put markup, and returns the start of each piece. */
function linesOf(value: string): readonly string[] {
  const lines = value.split(/<[^<>]*>|&#?\w+;|[\r\n*`[\]]|={2,}|https?:\S*/);
  if (lines.some((line) => program.test(line))) return [];
  return lines.slice(0, 200).flatMap((line) => {
    const start = line.trim().split(' ').slice(0, 20).join(' ');
    const [, words, stop] = /([\p{L}\p{N}+].*[\p{L}\p{N}])([.!?]*)/u.exec(start) ?? [];
    return words === undefined || words.length > 300 ? [] : [words + (words.includes(' ') ? stop! : '')];
  });
}
