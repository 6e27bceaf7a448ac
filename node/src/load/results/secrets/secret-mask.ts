import { hideValues } from '../../plan/hide-value.ts';

const hidden = '***';
/** Shorter values would hide parts of ordinary words wherever they appear. */
const minKnownLength = 6;
/** Headers that may identify the user. A redirect to another origin does not get them either. */
export const credentialHeader = /auth|cookie|token|secret|session|password|credential|(^|-)(api-?)?key$/;
export const credentialField =
  /passw|passphrase|secret|token|session|credential|api[-_]?key|authori[sz]ation|^(?:pass|pwd|auth|code)$/i;

/**
 * The name of a field in JSON, a URL or a form, up to its value. Names are matched from their start, so that long texts
 * take no longer.
 */
const fieldStart = /(?<![\w.%-])([\w.%-]+)\\?["']?\s*[:=]\s*/g;
/** In quotes, in the escaped quotes of JSON in a JSON text, or without quotes. The closing quote is left out. */
const fieldValue = /"(?:[^"\\]|\\.)*|\\"(?:[^"\\]|\\(?!"))*|'[^'\n]*|[^\s&,;"'<>(){}[\]\\]+/sy;
const multipartField = /(\bname="([^"\r\n]*)"[^\r\n]*\r\n(?:[^\r\n]+\r\n){0,5}\r\n)([^\r\n]*)/g;

/**
 * Hides what looks like a secret: the values of headers such as Authorization, of cookies, and of fields such as
 * `password`, and the same values wherever they appear later.
 */
export class SecretMask {
  /** Whether anything was hidden so far. */
  hasHidden = false;
  readonly #known = new Set<string>();

  /** The values that were hidden so far, and are long enough to be recognized elsewhere. */
  get known(): ReadonlySet<string> {
    return this.#known;
  }

  /** Takes and returns a line such as `Authorization: Bearer ***`. */
  header(line: string): string {
    const colon = line.indexOf(':');
    const name = line.slice(0, colon).toLowerCase();
    const value = line.slice(colon + 1).trim();
    if (!credentialHeader.test(name)) return this.text(line);
    return `${line.slice(0, colon)}: ${this.#headerValue(name, value)}`;
  }

  /** `fields` matches the names whose values are hidden. */
  text(text: string, fields = credentialField): string {
    const masked = hideValues(text, this.#known).replace(
      multipartField,
      (all, head: string, name: string, value: string) => (fields.test(name) ? head + this.#hide(value) : all),
    );
    return this.#withoutFields(masked, fields);
  }

  /** Returns the value of a variable, or what hides it. */
  value(name: string, value: string): string {
    return credentialField.test(name) ? this.#hide(value) : this.text(value);
  }

  #withoutFields(text: string, fields: RegExp): string {
    let masked = '';
    let at = 0;
    for (const { 0: start, 1: name = '', index } of text.matchAll(fieldStart)) {
      if (index < at || !fields.test(name)) continue;
      fieldValue.lastIndex = index + start.length;
      const [whole = ''] = fieldValue.exec(text) ?? [];
      const [quote = ''] = /^\\?["']/.exec(whole) ?? [];
      masked += text.slice(at, index + start.length) + quote + this.#hide(whole.slice(quote.length));
      at = index + start.length + whole.length;
    }
    return masked + text.slice(at);
  }

  #headerValue(name: string, value: string): string {
    if (name === 'cookie')
      return value
        .split(/; */)
        .map((pair) => this.#cookie(pair))
        .join('; ');
    if (name === 'set-cookie') return value.replace(/^[^;]*/, (pair) => this.#cookie(pair));
    const [scheme = ''] = /^[\w-]+ +(?=\S)/.exec(value) ?? [];
    return scheme + this.#hide(value.slice(scheme.length));
  }

  #cookie(pair: string): string {
    const equals = pair.indexOf('=') + 1;
    return pair.slice(0, equals) + this.#hide(pair.slice(equals));
  }

  #hide(value: string): string {
    if (value === '' || value === hidden) return value;
    this.hasHidden = true;
    if (value.length >= minKnownLength) this.#known.add(value);
    return hidden;
  }
}

/** Hides nothing. */
export const noMask = {
  hasHidden: false,
  header: (line: string): string => line,
  text: (text: string): string => text,
  value: (_name: string, value: string): string => value,
} as const satisfies Pick<SecretMask, 'hasHidden' | 'header' | 'text' | 'value'>;
