import { hidden } from './known-values.ts';
import { maskExpression, maskExpressionsIn } from './mask-expression.ts';
import type { Mask } from '../plan/plan.ts';
import { isVariableName, scanTemplate, splitColumnName } from '../syntax/template.ts';
import { credentialHeader, TrafficMask } from './traffic-mask.ts';
import { credentialField } from './secret-fields.ts';

/** Headers that describe a message and do not identify its sender. */
const harmlessHeader =
  /^(?:accept(?:-(?:charset|encoding|language))?|content-(?:type|encoding|language)|cache-control|connection|user-agent)$/i;
export const authScheme = /^(?:Basic|Bearer|Digest|Negotiate|Token) +(?=\S)/i;
/** In a response, `code` is usually a status. It is a credential only in a request. */
const everydayField = /^(?:code|authors?)$/;
const url = /\b[a-z][a-z\d+.-]{0,30}:\/\/[^\s"'<>]+/gi;
const variable = /\$\{[\w.-]+\}/g;
/** Matches a number, a variable or a string in JSON. Captures the colon after the string if it is a key. */
const jsonToken = /"([^"\\]*(?:\\.[^"\\]*)*)"(\s*:)?|\$\{[\w.-]+\}|-?\d[\d.eE+-]*/g;
/** A shorter path segment is taken for an id or a word, not for a token. */
const minTokenLength = 20;

/**
 * Masks the values written in a plan, with one method for each kind of value. It collects the values whose names
 * suggest a credential, so that they can be hidden in other places too.
 */
export class PlanValueMask {
  readonly #credentials = new Set<string>();

  /** Masks a text of any kind. `subject` is the name that describes it, such as that of its header. */
  as(kind: Mask, subject: string, written: string): string {
    const text = maskExpressionsIn(written);
    const name = namesCredential(subject) ? 'secret' : '';
    switch (kind) {
      case 'prose':
      case 'url':
      case 'headerList':
      case 'body':
        return this[kind](text);
      case 'header':
        return this.header(subject, text);
      case 'expected':
        return name === '' ? this.expected(text) : this.value(name, text);
      case 'value':
        return /^(?:true|false|null)$/.test(text) && name === '' ? text : this.value(name, text);
      case 'proxy':
        return text.includes('://') ? this.url(text) : this.url(`//${text}`).slice(2);
      case 'secret':
        return this.value('secret', text);
      case 'expression':
        return this.prose(maskExpression(text));
      case 'data':
        this.value(name, text);
        return hidden;
    }
  }

  /** Returns a function that hides the credentials which this mask has met so far, wherever they stand. */
  credentialHider(): (text: string) => string {
    const mask = new TrafficMask();
    for (const credential of this.#credentials) mask.learn(credential);
    return (text) => outsideVariables(text, mask);
  }

  /** Masks free text such as a name. Hides only the secrets in URLs, and values after words such as `password:`. */
  prose(text: string, rules: 'sent' | 'text' = 'sent'): string {
    const masked = text.replace(url, (found) => this.url(found));
    return this.#learning((mask) => mask[rules](masked));
  }

  /** Masks what an assertion expects. A report hides long random words in a response, so they must not show here. */
  expected(text: string, rules: 'sent' | 'text' = 'sent'): string {
    const mask = new TrafficMask();
    mask.learnRandomWords(text);
    return outsideVariables(this.prose(text, rules), mask);
  }

  /** Hides everything but the variables, which hold no secrets themselves. */
  value(name: string, text: string): string {
    this.#learning((mask) => mask.value(name, text));
    return onlyVariables(text);
  }

  header(name: string, text: string): string {
    if (isHarmlessHeader(name)) return this.prose(text);
    this.#learning((mask) => mask.header(`${name}: ${text}`));
    const [scheme = ''] = authScheme.exec(text) ?? [];
    return scheme + onlyVariables(text.slice(scheme.length));
  }

  /** Masks `customHeaders`, where a comma separates the headers. */
  headerList(text: string): string {
    let followsCredential = false;
    const pairs = text.split(/(?<!\\),/).map((pair) => {
      const [, start, name = '', value = ''] = /^(\s*([\w-]+)\s*:\s*)(.*)$/s.exec(pair) ?? [];
      if (start === undefined) return onlyVariables(pair.trim());
      // If the backslash before a comma was forgotten, the rest of a credential looks like the name of a header.
      const shownStart = followsCredential && /\d/.test(name) ? `${hidden}:` : start;
      followsCredential = credentialHeader.test(name.toLowerCase());
      return shownStart + this.header(name, value.trimEnd());
    });
    return pairs.join(',');
  }

  /** Masks a body. A JSON body keeps its structure and its keys. */
  body(text: string): string {
    this.#learning((mask) => mask.sent(text));
    if (!isJson(text.replace(variable, '0'))) return onlyVariables(text);
    return text.replace(jsonToken, (token, content: string | undefined, colon: string | undefined) => {
      if (content === undefined) return onlyVariables(token);
      return colon === undefined ? `"${onlyVariables(content)}"` : `"${this.prose(content)}"${colon}`;
    });
  }

  /** Masks a URL or a path: the user and password, the query's values, and segments that look like tokens. */
  url(text: string): string {
    const queryAt = text.search(/[?#]/);
    const [address, query] = queryAt === -1 ? [text, ''] : [text.slice(0, queryAt), text.slice(queryAt)];
    const shownAddress = address
      .replace(/(?<=^[^/]*\/\/)(?:[^/]*|[^/:]*:(?!\d+\/).*)@/s, (user) => {
        this.value('password', user.slice(user.indexOf(':') + 1, -1));
        return `${hidden}@`;
      })
      .replace(/;([^;/=]*)=([^;/]*)/g, (_all, name: string, value: string) => `;${name}=${this.value(name, value)}`)
      .replace(/(?<=(?<!:\/)\/)[^/;]+/g, (segment) => (isTokenLike(segment) ? onlyVariables(segment) : segment));
    const shownQuery = query.replace(/(?<=^.|&)[^&]+/gs, (pair) => {
      const equals = pair.indexOf('=');
      const name = pair.slice(0, Math.max(0, equals));
      // Base64 ends with equals signs, so the text before one may be a secret and not a name.
      if (equals === -1 || isTokenLike(name) || /=$/.test(pair)) return onlyVariables(pair);
      return `${name}=${this.value(name, pair.slice(equals + 1))}`;
    });
    return shownAddress + shownQuery;
  }

  /** Calls `act` with a new mask, and collects what it hides. A shared mask would slow down with each secret. */
  #learning(act: (mask: TrafficMask) => string): string {
    const mask = new TrafficMask();
    const masked = act(mask);
    for (const value of mask.known) if (value !== hidden && !value.includes('${')) this.#credentials.add(value);
    return masked;
  }
}

/** Hides what a mask knows, but not in variables: `${secret.key}` must stay readable even if a password is "secret". */
export const outsideVariables = (text: string, mask: TrafficMask): string =>
  text
    .split(/(\$\{[\w.-]+\})/)
    .map((piece, at) => (at % 2 === 1 ? piece : mask.withoutKnown(piece)))
    .join('');

export const isHarmlessHeader = (name: string): boolean => harmlessHeader.test(name);

/** Returns whether a header, a field or a JSONPath is named like a credential. */
export function namesCredential(name: string): boolean {
  const words = name.toLowerCase().match(/[\w-]+/g) ?? [];
  return words.some((word) => !everydayField.test(word) && (credentialHeader.test(word) || credentialField.test(word)));
}

function onlyVariables(text: string): string {
  return scanTemplate(text)
    .parts.map((part) =>
      typeof part !== 'string' && (isVariableName(part.variable) || splitColumnName(part.variable) !== null)
        ? `\${${part.variable}}`
        : hidden,
    )
    .join('');
}

function isTokenLike(segment: string): boolean {
  const words = segment.replace(variable, '/').match(/[\w%+=:~-]+/g) ?? [];
  // The words of a slug, such as winter-jackets-2026, contain either letters or digits.
  const isSlug = (word: string): boolean => word.split(/[-_]/).every((part) => /^(?:[a-z]*|\d{0,8})$/i.test(part));
  const isRandomCase = (word: string): boolean => (word.match(/[a-z][A-Z]/g) ?? []).length * 6 > word.length;
  return words.some((word) => word.length >= minTokenLength && (!isSlug(word) || isRandomCase(word)));
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}
