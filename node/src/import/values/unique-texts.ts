import { mapValues, type Request, valuesOf } from '../http/request.ts';
import { Names, spaced, wordsOf } from '../text/names.ts';
import { escapeRegex, joined, literal, literalOf, mapLiterals, placeholder, substitute } from '../text/templates.ts';
import { isSecret } from './secrets.ts';

export interface TypedText {
  readonly text: string;
  readonly field: string;
  /** Whether its field usually tells one thing from all others. */
  readonly isIdentifying: boolean;
}

const identifying =
  /(?:name|title|subject|slug|e?mail|login|user|handle|identifier|key|code|sku|label|ref(?:erence)?|alias|number|phone|isbn)$/;
/** These name a choice or a button, or hold code. */
const neverTyped =
  /^(?:query|operation name|submit|commit|save|action|method|type|status|state|time ?zone|locale|lang(?:uage)?)$|submit$/;

/** Lists the texts in the body of a request that a person may have typed. Its values are templates. */
export function typedTextsOf(request: Request, offered: ReadonlySet<string> = new Set()): readonly TypedText[] {
  const inBody = valuesOf({ ...request, path: '', query: [], headers: [] });
  return inBody.flatMap(([template, { in: where, name }]) => {
    const text = literalOf(template) ?? '';
    const field = spaced(name);
    if (!['field', 'json'].includes(where) || offered.has(text) || neverTyped.test(field)) return [];
    const isIdentifying = identifying.test(field) || /^[^@\s]+@[^@\s]+$/.test(text);
    const isProse = /\p{L}\s+\p{L}|^\p{Lu}\p{Ll}|\p{Lo}/u.test(text);
    const isData = /^(?:https?:|[/[{]|(?:true|false|null|on)$)|^\d{4}-\d\d-\d\d|^\d{0,3}$/.test(text);
    return (isIdentifying || isProse) && !isData && !isSecret(name, text) ? [{ text, field, isIdentifying }] : [];
  });
}

const [lowercase, uppercase, digits] = ['abcdefghijklmnopqrstuvwxyz', 'ABCDEFGHIJKLMNOPQRSTUVWXYZ', '0123456789'];
export const randomText = (length: number, characters: string): string =>
  placeholder(`randomString(${length}, '${characters}')`);

/** Ten letters do not repeat in a million iterations, and fit most rules for names. */
const suffix = randomText(10, lowercase);

/** Returns a template for a text of the same kind that differs in each iteration. */
function uniqueTemplate(text: string): string {
  // A code such as `ABC-1234` probably has to keep its shape.
  if (/^[A-Z\d+][A-Z\d _./-]*$/.test(text))
    return substitute(text, /[A-Z]+|(?<!\+\d*)\d+|(?<=\+\d{3})\d+/g, ([run]) =>
      randomText(run.length, /\d/.test(run) ? digits : uppercase),
    );
  // The suffix goes before the domain of an address, the extension of a file and the closing tags of markup.
  const { index } = /@[^@\s]+$|(?<=^\S+)\.[a-z]{2,5}$|(?:\s*<[^<>]*>){0,20}$/.exec(text)!;
  return joined([literal(text.slice(0, index)), /\s/.test(text) ? ' ' : '', suffix, literal(text.slice(index))]);
}

/** The texts that each iteration makes different from those of all others. */
export class UniqueTexts {
  /** What an iteration sets for them. */
  readonly variables = new Map<string, { readonly value: string; readonly comment: string }>();
  readonly #names = new Names();
  readonly #byText = new Map<string, string>();

  /** Returns the template that stands for the text from now on. `reason` becomes a comment. */
  add(text: string, field: string, reason: string): string {
    if (!this.#byText.has(text)) {
      const name = this.#names.variable(`unique ${wordsOf(field).slice(-2).join(' ') || 'text'}`);
      this.variables.set(name, { value: uniqueTemplate(text), comment: reason });
      this.#byText.set(text, name);
    }
    return placeholder(this.#byText.get(text)!);
  }

  /** Replaces the texts wherever a request repeats them, such as in the form that edits a thing, or in a search. */
  applyTo(request: Request): Request {
    if (this.#byText.size === 0) return request;
    // A single word within a longer text is probably not the same thing.
    const phrases = [...this.#byText.keys()].filter((text) => /\S[\s@]\S/.test(text));
    const pattern = new RegExp(`(?<!\\w)(?:${phrases.map(escapeRegex).join('|') || '(?!)'})(?!\\w)`, 'g');
    return mapValues(request, (template, place) => {
      const text = literalOf(template) ?? '';
      if (place.in === 'header' || place.in === 'number') return template;
      if (place.in === 'path') {
        const name = [...this.#byText].find(([each]) => encodeURIComponent(each.toWellFormed()) === text)?.[1];
        return name === undefined ? template : placeholder(`urlEncode(${name})`);
      }
      if (this.#byText.has(text)) return placeholder(this.#byText.get(text)!);
      return mapLiterals(template, (part) =>
        substitute(part, pattern, ([found]) => placeholder(this.#byText.get(found)!)),
      );
    });
  }
}
