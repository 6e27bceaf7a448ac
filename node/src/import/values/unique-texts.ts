import { mapValues, type Request, valuesOf } from '../http/request.ts';
import { Names, spaced, wordsOf } from '../text/names.ts';
import { escapeRegex, joined, literal, literalOf, mapLiterals, placeholder, substitute } from '../text/templates.ts';
import { isSecret } from './secrets.ts';

export interface TypedText {
  readonly text: string;
  readonly field: string;
  /** Whether the field usually has to be unique, as a name or an email address does. */
  readonly isIdentifying: boolean;
}

const identifying =
  /(?:name|title|subject|slug|e?mail|login|user|handle|identifier|key|code|sku|label|ref(?:erence)?|alias|number|phone|isbn)$/;
/** Fields with these names hold a choice, a button or code, not text that a user typed. */
const neverTyped =
  /^(?:query|operation name|submit|commit|save|action|method|type|status|state|time ?zone|locale|lang(?:uage)?)$|submit$/;

/** Lists the texts in a request's body that a user may have typed. The values of the request are templates. */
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

/** Ten random letters rarely repeat in a million iterations, and fit most rules for names. */
const suffix = randomText(10, lowercase);

/** Returns a template for a text of the same kind that differs in each iteration. */
function uniqueTemplate(text: string): string {
  // A code such as `ABC-1234` probably has to keep its shape.
  if (/^[A-Z\d+][A-Z\d _./-]*$/.test(text))
    return substitute(text, /[A-Z]+|(?<!\+\d*)\d+|(?<=\+\d{3})\d+/g, ([run]) =>
      randomText(run.length, /\d/.test(run) ? digits : uppercase),
    );
  // The suffix goes before the domain of an email address, the extension of a file, or closing HTML tags.
  const { index } = /@[^@\s]+$|(?<=^\S+)\.[a-z]{2,5}$|(?:\s*<[^<>]*>){0,20}$/.exec(text)!;
  return joined([literal(text.slice(0, index)), /\s/.test(text) ? ' ' : '', suffix, literal(text.slice(index))]);
}

/** Replaces recorded texts with variables that get a new, unique value in each iteration. */
export class UniqueTexts {
  /** The variables that each iteration sets. */
  readonly variables = new Map<string, { readonly value: string; readonly comment: string }>();
  readonly #names = new Names();
  readonly #byText = new Map<string, string>();

  /** Registers a text, and returns the template that replaces it. `reason` becomes a comment in the plan. */
  add(text: string, field: string, reason: string): string {
    if (!this.#byText.has(text)) {
      const name = this.#names.variable(`unique ${wordsOf(field).slice(-2).join(' ') || 'text'}`);
      this.variables.set(name, { value: uniqueTemplate(text), comment: reason });
      this.#byText.set(text, name);
    }
    return placeholder(this.#byText.get(text)!);
  }

  /** Replaces the registered texts wherever a request repeats them, such as in an edit form or a search. */
  applyTo(request: Request): Request {
    if (this.#byText.size === 0) return request;
    // Only phrases are replaced inside a longer text, because a single word may match by chance.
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
