import { credentialHeader } from '../../load/secrets/traffic-mask.ts';
import { getOrAdd } from '../../lib/collections.ts';
import { inSubprotocol, mapValues, type Place, type Request } from '../http/request.ts';
import { looksRandom, Names, wordsOf } from '../text/names.ts';
import {
  escapeRegex,
  expressionOf,
  joined,
  literal,
  literalOf,
  mapLiterals,
  percentDecoded,
  placeholder,
  replaceParts,
  substitute,
} from '../text/templates.ts';
import { keyIn } from './subprotocols.ts';
import { aboutSecret, isLongAndRandom, isSecret, jsonWebToken } from '../../load/secrets/secret-fields.ts';

export {
  isAccountPasswordName,
  isCredentialName,
  isPasswordName,
  isSecret,
  jsonWebToken,
  mayNameSecret,
} from '../../load/secrets/secret-fields.ts';

/** In a path, a token follows a segment such as these. */
const beforeToken = /token|reset|verif|confirm|invit|^keys?$/i;

/** Match a name and its value in a text. The value is in a lookahead, because it may contain further pairs. */
const namedValues = [
  // <wsse:Password Type="text">value</wsse:Password>
  /<(?:[\w-]+:)?(?<name>[\w.-]{1,40})(?=(?:\s[^<>]*)?>(?:<!\[CDATA\[)?(?<value>[^<]+?)(?:\]\]>)?<\/)/dg,
  // password: "value", also with the escaped quotes of a text within JSON
  /(?<![\w.$-])(?<name>[\w.-]{1,40})(?=\\?["']? ?[:=] ?(?<quote>\\?["'])(?<value>(?:\\.|[^\\])*?)\k<quote>)/dg,
  // password=value, but not the `$password: String` and `password: $password` of GraphQL
  /(?<![\w.$-])(?<name>[\w.-]{1,40})(?=\\?["']? ?(?:=|: ?(?![${[]))(?<value>[^\s"'<>&;,()\\}]+))/dg,
];

export const isCredentialHeader = (name: string): boolean => credentialHeader.test(name.toLowerCase());

/** Returns whether a password only fills its place, as APIs ask for when they take a key as the user. */
export const isFiller = (password: string): boolean => /^(?:|x|x-oauth-basic|api_token)$/i.test(password);

/** Returns whether the user of Basic authentication is itself a secret. */
export const isApiKey = (user: string, password?: string): boolean =>
  user !== '' &&
  ((password !== undefined && isFiller(password)) ||
    (!user.includes('@') && /[a-z\d]{16}|[a-f\d-]{32}/i.test(user) && looksRandom(user)));

/** Replaces the passwords and tokens in requests with `${secret.NAME}`, which the user supplies in files. */
export class Secrets {
  readonly #names = new Names();
  readonly #byValue = new Map<string, string>();
  readonly #variableFor: (name: string, value: string) => string;

  /** `variableFor` may choose another source than a file, such as `env.TOKEN`. */
  constructor(variableFor: (name: string, value: string) => string = (name) => `secret.${name}`) {
    this.#variableFor = variableFor;
  }

  /** Returns `${secret.NAME}`. Equal values get the same name, and so do secrets with no value but the same hint. */
  named(hint: string, value = ''): string {
    const words = wordsOf(hint.replace(/^x-/i, ''))
      .slice(-4)
      .join('_')
      .replace(/^(?:\d+_)+/, '');
    const key = value === '' ? `\0${words}` : value;
    const create = (): string =>
      this.#variableFor(this.#names.unique(/^[a-z]/.test(words) ? words : 'token', '_'), value);
    return placeholder(getOrAdd(this.#byValue, key, create));
  }

  /** The values found in the imported file, by names such as `secret.password`. They must not be shown. */
  get values(): Readonly<Record<string, string>> {
    const known = [...this.#byValue].filter(([value]) => !value.startsWith('\0'));
    return Object.fromEntries(known.map(([value, name]) => [name, value]));
  }

  /** Returns the templates for Basic authentication. */
  login(user: string, password: string): { readonly user: string; readonly password: string } {
    return {
      user: isApiKey(user, password) ? this.named('api key', user) : literal(user),
      password: isFiller(password) ? password : this.named('password', password),
    };
  }

  /** Replaces the values whose name or shape marks them as secrets. The values of the request are templates. */
  hideNamed(request: Request): Request {
    return mapValues(request, (template, place) => {
      const value = literalOf(template);
      return (value === null ? null : this.#hideWhole(value, place)) ?? this.hideWithin(template);
    });
  }

  /** Replaces the secrets within a text, such as XML, a GraphQL query or an address. */
  hideWithin(template: string): string {
    let hidden = template;
    for (const pattern of namedValues) hidden = mapLiterals(hidden, (text) => this.#hideMatches(text, pattern));
    return mapLiterals(hidden, (text) => substitute(text, jsonWebToken, ([token]) => this.named('token', token)));
  }

  /** Replaces the secret fields of an encoded form or query. Their values stay encoded. */
  hideFields(template: string): string {
    if (/^\s*[<[{]/.test(template)) return template;
    const hide = ([value, name = '']: RegExpExecArray): string | null =>
      isSecret(percentDecoded(name), value) ? this.named(percentDecoded(name), value) : null;
    return mapLiterals(template, (text) => substitute(text, /(?<=(?:^|[?&])([\w.%[\]-]{1,80})=)[^&\r\n]+/g, hide));
  }

  /** Replaces further occurrences of the secrets found so far, unless they could be ordinary words. */
  hideKnown(requests: readonly Request[]): readonly Request[] {
    const known = [...this.#byValue.keys()].filter(looksRandom).sort((a, b) => b.length - a.length);
    if (known.length === 0) return requests;
    const hide = (text: string): string => {
      const found = known.filter((secret) => text.includes(secret));
      if (found.length === 0) return literal(text);
      return substitute(text, new RegExp(found.map(escapeRegex).join('|'), 'g'), ([secret]) => this.named('', secret));
    };
    return requests.map((request) => mapValues(request, (template) => mapLiterals(template, hide)));
  }

  #hideWhole(value: string, place: Place): string | null {
    const { in: where, name } = place;
    const key = place === inSubprotocol ? keyIn(value) : undefined;
    if (key !== undefined) return key.wrap(this.named('token', key.value));
    if (where === 'path') return beforeToken.test(name) && isLongAndRandom(value) ? this.named(name, value) : null;
    const header = where === 'header' ? name.toLowerCase() : '';
    if (header === 'cookie') return this.#hideCookies(value);
    const isCredential = isCredentialHeader(header) && !aboutSecret.test(header) && header !== 'idempotency-key';
    if (isCredential && value !== '') return this.#hideCredentials(name, value);
    return isSecret(name, value) ? this.named(name, value) : null;
  }

  /** Keeps the scheme, such as `Bearer`. */
  #hideCredentials(header: string, value: string): string {
    const [, scheme, credentials = ''] = /^([A-Za-z][\w-]*) (.+)$/s.exec(value) ?? [];
    if (scheme === undefined) return this.named(header, value);
    const pair = /^basic$/i.test(scheme) ? /^(.*?):(.*)$/.exec(Buffer.from(credentials, 'base64').toString()) : null;
    return pair === null
      ? `${scheme} ${this.named('token', credentials)}`
      : basicHeader(this.login(pair[1]!, pair[2]!));
  }

  /** A session cookie can have any name. If there are several candidates, the whole header becomes one secret. */
  #hideCookies(header: string): string {
    const cookie = /(?<=(?:^|;)\s*([^=;\s]+)=)[^;]+/g;
    const mayBeSession = ([value, name = '']: RegExpExecArray): boolean =>
      isSecret(name, value) || isLongAndRandom(value);
    if ([...header.matchAll(cookie)].filter(mayBeSession).length > 1) return this.named('cookies', header);
    return substitute(header, cookie, (match) => (mayBeSession(match) ? this.named(match[1]!, match[0]) : null));
  }

  #hideMatches(text: string, pattern: RegExp): string {
    const parts = Array.from(text.matchAll(pattern), ({ groups, indices }) => {
      return { name: groups!.name!, value: groups!.value!, index: indices!.groups!.value![0] };
    });
    return replaceParts(text, parts, ({ name, value }) => (isSecret(name, value) ? this.named(name, value) : null));
  }
}

/** Returns the template of a Basic `Authorization` header, given the templates of a user and a password. */
export const basicHeader = ({ user, password }: { readonly user: string; readonly password: string }): string =>
  `Basic ${placeholder(`base64(${expressionOf(joined([user, ':', password]))})`)}`;

/** Returns whether a text contains something whose name or shape marks it as a secret. */
export const holdsSecret = (text: string): boolean => new Secrets().hideWithin(literal(text)) !== literal(text);
