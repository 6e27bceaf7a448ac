import { hasRandomLetters } from '../../lib/text/words.ts';
import { fromBase64, hidden, hidePlaces, KnownValues, matchesIn, type Place } from './known-values.ts';
import { isInstanceName } from './instance-names.ts';
import { credentialField, isSecret as isSecretField } from './secret-fields.ts';
import { credentialHeader } from '../syntax/values/headers.ts';

export { credentialHeader };

/** A suspected secret that is shorter than this, such as the cookie `theme=dark`, is not hidden in other places. */
const minGuessedLength = 6;
/** `excerpt` masks the first 1,024 characters of a text, or the first 8,192 if that leaves fewer than `shownLength`. */
const excerptLengths = [1_024, 8_192];
const shownLength = 300;

const otherCredential =
  /[cx]srf|jwt|sessid|signature|(?:access|private).?key|(?:^|[_.-])(?:pin|otp|cv[cv]|sid|pwd?|pass)$/i;
/** Fields such as `token_type` describe a secret, but do not contain it. */
const aboutCredential = /(?:type|ur[il]|endpoint|expires(?:.?(?:in|at))?|(?<!ac)count|length)$/i;
/** The values of such fields look random, but a person needs them to find an order or a user. */
export const harmlessName = /(?:^|[_-]|(?=[A-Z]))(?:[Ii][Dd]|[Ss]ku|[Nn]ame|[Ee]mail|[Nn]umber|[Ss]lug)s?$/;

/** Returns whether a field or a variable holds a credential. `code` counts only in requests (see `sent`). */
export const isCredentialName = (name: string): boolean =>
  (credentialField.test(name) || otherCredential.test(name)) && !/^code$/i.test(name) && !aboutCredential.test(name);

export const isCredentialHeader = (name: string): boolean =>
  credentialHeader.test(name.toLowerCase()) || isCredentialName(name);

/**
 * Matches the name of a field in JSON, a URL or a form, also in `user[password]`, up to its value. A match can begin only at the start of a name,
 * which keeps the search fast on long texts.
 */
const fieldStart = /(?<![\w.%-])([\w.%-]+)\\?["']?\]?\s*([:=])(?!=)\s*/g;
/** Matches a value without its closing quote: quoted, in escaped quotes (JSON inside JSON), or unquoted. */
const fieldValue = /"(?:[^"\\]|\\.)*|\\"(?:[^"\\]|\\(?!"))*|'[^'\n]*|(?:(?:Basic|Bearer) )?[^\s&,;"'<>(){}[\]\\]+/sy;
const multipartField = /(\bname="([^"\r\n]*)"[^\r\n]{0,300}\r\n(?:[^\r\n]+\r\n){0,5}\r\n)([^\r\n]*)/g;
/** Matches a JSON Web Token, the credential after Basic or Bearer, or the user and password of a URL. */
const credentialForm =
  /\beyJ[\w-]{7,}[\w.-]*|(?<=\b(?:Basic|Bearer) )(?=[\w.~+/=-]*[\d=])[\w.~+/=-]{8,}|(?<=:\/\/)[^\s/@"]+(?=@)/g;
/** Matches a number or a string in JSON. Captures the colon after the string if it is a key. */
const jsonToken = /"([^"\\]*(?:\\.[^"\\]*)*)"(\s*:)?|\d[\d.]*/g;
const uuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
/** Matches a colon in prose, as in "auth: the token is empty" and "/token: timeout". */
const sentence = /(?<=\/[\w.-]{1,40}): |(?<=\w): (?:[a-z]+ |\$\{)/y;

/**
 * Hides secrets in requests, responses and messages about them. It hides the values that it has learned, and values
 * that look like secrets: those of cookies, of headers such as Authorization and of fields such as `password`. After it
 * has hidden a value, it hides that value wherever it appears.
 */
export class TrafficMask {
  /** The values that this mask has learned, not counting the values of its base. */
  readonly known = new Set<string>();
  /** The host of the target, whose name may look random. */
  host: string;
  readonly #own = new KnownValues();
  readonly #base: TrafficMask | null;

  /** The new mask also hides the values that `base` knows, but never changes `base`. */
  constructor(base: TrafficMask | null = null) {
    this.#base = base;
    this.host = base?.host ?? '';
  }

  /** Learns a secret of at least four characters. If the secret is a JSON list or object, learns each value in it. */
  learn(secret: string): void {
    this.learnVariable('secret', secret);
  }

  /**
   * Learns the secrets in a variable's value. If the variable is named like a credential, that is the whole value. With
   * `isFromTarget`, words that look machine-generated count as secrets too.
   */
  learnVariable(name: string, value: string, isFromTarget = false): void {
    const isSecret = isCredentialName(name);
    const learnText = (key: string, text: string): void => {
      if (isSecret || isCredentialName(key)) this.#add(text, 4);
      else if ((isFromTarget || /^(?:code|key)$/i.test(key)) && !harmlessName.test(key))
        for (const word of unusualWords(text)) this.#add(word);
    };
    const isJson = /^(?:\{\s*"[^"]*"\s*:|\[\s*(?:[[{]|"[^]*"\s*[,\]]|\d+\s*[,\]]))/.test(value);
    if (!isJson) return learnText(name, value);
    let key = name;
    for (const [token, text = token, colon] of value.matchAll(jsonToken)) {
      if (colon === undefined) learnText(key, text);
      else key = text;
    }
  }

  /** Learns the words that `excerpt` would hide, for a text in which a token has no name. */
  learnRandomWords(text: string): void {
    for (const [word] of this.#randomWords(text)) this.#add(word);
  }

  /** Learns the tokens in the path of a URL, as that of a webhook or a one-time link has. */
  learnPath(url: string): void {
    this.learnRandomWords(URL.parse(url, 'http://host')?.pathname ?? '');
  }

  /** Takes and returns a line such as `Authorization: Bearer ***`. */
  header(line: string): string {
    const colon = line.indexOf(':');
    const name = line.slice(0, colon).toLowerCase();
    const value = line.slice(colon + 1).trim();
    if (name === 'location') this.learnPath(value);
    if (!isCredentialHeader(name)) return this.text(line);
    const hide = (secret: string): string => {
      this.#add(secret);
      return secret === '' ? '' : hidden;
    };
    if (name === 'cookie' || name === 'set-cookie') {
      const pairs = name === 'cookie' ? /(^|; *)([^;=]*=)?([^;]*)/g : /(^)([^;=]*=)?([^;]*)/;
      const shown = value.replace(pairs, (_, start: string, key: string | undefined, secret: string) =>
        [start, key, hide(secret)].join(''),
      );
      return `${line.slice(0, colon)}: ${shown}`;
    }
    const [scheme = ''] = (name.endsWith('authorization') ? /^[\w-]+ +(?=\S)/ : /^Bearer +/).exec(value) ?? [];
    if (/^basic /i.test(scheme)) this.#add(/:(.*)/s.exec(fromBase64(value.slice(scheme.length)))?.[1] ?? '', 4);
    return `${line.slice(0, colon)}: ${scheme}${hide(value.slice(scheme.length))}`;
  }

  /** Masks a text that comes from the target or describes it, such as a response body or an error. */
  text(text: string): string {
    return this.#masked(text, false);
  }

  /** Masks a part of a request. Here a field named `code` is a credential, not an error code. */
  sent(text: string): string {
    return this.#masked(text, true);
  }

  /** Returns the value of a variable, or `***` if its name suggests a credential. */
  value(name: string, value: string): string {
    if (value === '' || !isCredentialName(name)) return this.text(value);
    this.#add(value);
    return hidden;
  }

  /**
   * Masks the start of a text of any length, for a report. A report is kept and shared, so this also hides long random
   * words other than UUIDs and the names of instances.
   */
  excerpt(text: string): string {
    let masked = '';
    for (const length of excerptLengths) {
      const start = text.length > length ? `${text.slice(0, length)}...` : text;
      masked = this.#masked(start, false, this.#randomWords(start).map(placeOf));
      if (text.length <= length || masked.replace(/\s+/g, ' ').length > shownLength) break;
    }
    return masked;
  }

  /** Hides only the values that this mask has learned. */
  withoutKnown(text: string): string {
    return hidePlaces(text, this.#knownPlaces(text));
  }

  /** Every rule sees the original text, because one rule may hide the name that another rule looks for. */
  #masked(text: string, isSent: boolean, more: readonly Place[] = []): string {
    const places = [
      ...fieldPlaces(text, isSent),
      ...queryPlaces(text),
      ...matchesIn(text, credentialForm).map(placeOf),
    ];
    for (const { from, to } of places) {
      const found = text.slice(from, to);
      this.#add(text[to] === '@' ? found.slice(found.indexOf(':') + 1) : found);
    }
    return hidePlaces(text, [...places, ...more, ...this.#knownPlaces(text)]);
  }

  #randomWords(text: string): readonly RegExpExecArray[] {
    return matchesIn(text, /(?<!%\w?)[\w+~-]{20,}/g).filter(
      ([word]) => isRandom(word) && !uuid.test(word) && !isInstanceName(word) && !this.host.includes(word),
    );
  }

  #knownPlaces(text: string): readonly Place[] {
    return [...this.#own.placesIn(text), ...(this.#base === null ? [] : this.#base.#knownPlaces(text))];
  }

  #add(value: string, minLength = minGuessedLength): void {
    if (value.length < minLength || /^(?:true|false|null)$/.test(value) || this.known.has(value)) return;
    this.known.add(value);
    this.#own.add(value.replace(/^(?:Basic|Bearer) /, ''));
  }
}

/** Hides nothing, for `tutti try --show-secrets`. */
export const noMask: TrafficMask = Object.assign(
  new TrafficMask(),
  { header: unchanged, text: unchanged, sent: unchanged, excerpt: unchanged },
  { value: (_name: string, value: string): string => value },
);

function unchanged(text: string): string {
  return text;
}

/** Counts the switches between digits, letters and cases. Names such as NullPointerException have fewer than six. */
const isRandom = (word: string): boolean =>
  (word.match(/\d(?=[a-zA-Z])|[A-Z](?=\d)|[a-z](?=[A-Z\d])/g) ?? []).length >= 6;

/** Returns the words that are long, have random letters, or mix letters and digits. Origins, dates and email addresses are left out. */
function unusualWords(text: string): readonly string[] {
  const words = text
    .replace(/\bhttps?:\/\/[\w.:-]+(?![^\s/]*@)|\b\d{4}-\d\d-\d\d[T\d:.+Z-]*/g, ' ')
    .split(/[\s?&]|=(?=[^=])/);
  return words
    .flatMap((word) => (word.startsWith('/') ? word.split('/') : /^[\w.+-]+@[\w-]+\.[\w.-]+$/.test(word) ? [] : word))
    .filter(
      (word) =>
        word.length >= 16 || hasRandomLetters(word) || (word.length >= 8 && /\d/.test(word) && /[a-z]/i.test(word)),
    );
}

const placeOf = ({ 0: found, index }: RegExpExecArray): Place => ({ from: index, to: index + found.length });

const queryField = /(?<=[?&]([\w.%[\]-]{1,80})=)[^\s&#"'<>\\]+/g;

/** Finds the secrets under further names, such as `sig`, which outside of a query often mean something else. */
const queryPlaces = (text: string): readonly Place[] =>
  matchesIn(text, queryField)
    .filter(([, name = '']) => name.includes('[') || !isCredentialName(name))
    .filter(([value, name = '']) => isSecretField(name.replace(/%[\da-f]{2}/gi, ' '), value))
    .map(placeOf);

function fieldPlaces(text: string, isSent: boolean): readonly Place[] {
  const places: Place[] = [];
  for (const { 1: head = '', 2: name = '', 3: value = '', index } of matchesIn(text, multipartField))
    if (isCredentialName(name) || name === 'code')
      places.push({ from: index + head.length, to: index + head.length + value.length });
  let end = 0;
  for (const { 0: start, 1: name = '', 2: sign, index } of matchesIn(text, fieldStart)) {
    const isCode = /^code$/i.test(name);
    if (index < end || !(isCode || isCredentialName(name))) continue;
    sentence.lastIndex = index + name.length;
    if (!isSent && sentence.test(text)) continue;
    fieldValue.lastIndex = index + start.length;
    const [whole = ''] = fieldValue.exec(text) ?? [];
    const value = whole.replace(/^(?:\\?["'])?(?:(?:Basic|Bearer) )?/, '');
    end = index + start.length + whole.length;
    // Servers that speak gRPC write "code = Unavailable".
    const isLabel = sign === ':' || start.endsWith(' = ');
    const namesError = /^-?\d{1,9}$/.test(value) || (isLabel && /^(?:[a-z]*\d{0,5}(?:[_. -]|$)){1,8}$/i.test(value));
    if (!isCode || isSent || !namesError) places.push({ from: end - value.length, to: end });
  }
  return places.filter(({ from, to }) => from < to);
}
