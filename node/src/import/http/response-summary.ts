import type { HtmlElement } from '../../load/parsing.ts';
import { getOrAdd } from '../../lib/collections.ts';
import { jsonPathOf, recordOf, textOf } from '../text/json.ts';
import { looksRandom } from '../text/names.ts';
import { bodyOf, cookiesSetBy, withAncestors, locationOf, type Response, type SetCookie, textIn } from './response.ts';

/** The signs of success or failure in a response. Many sites report a failure with status 200. */
export interface ResponseSummary {
  readonly status: number;
  /** The path of the response or, if the response is a redirect, the path that it leads to. */
  readonly path: string;
  readonly wasRedirected: boolean;
  /** The cookies that the response and the redirects before it set. */
  readonly cookies: readonly SetCookie[];
  /** The keys of a JSON object that have a value. Null if the body is not JSON. */
  readonly keys: readonly string[] | null;
  /** By JSONPath, the values that stand for success, such as `ok: true`. */
  readonly flags: ReadonlyMap<string, string>;
  /** The JSONPaths of lists of errors that are empty. */
  readonly emptyErrors: readonly string[];
  /** By JSONPath, the short words and booleans at the top level of a JSON body, except those about the user. */
  readonly words: ReadonlyMap<string, string>;
  /** A body that is only a word or two, such as `OK`, or else null. */
  readonly shortText: string | null;
  readonly title: string;
  readonly hasPasswordInput: boolean;
  /** The text nodes of a page's success messages. */
  readonly successes: readonly string[];
  /** The error messages in a page or in JSON. */
  readonly errors: readonly string[];
}

const summaries = new WeakMap<Response, ResponseSummary>();

export const summarize = (response: Response): ResponseSummary =>
  getOrAdd(summaries, response, () => readSummary(response));

const errorClass =
  /(?:^|[\s_-])(?:errors?|danger|negative|invalid-feedback|failure)(?:$|[\s_-]|list|note|Explanation)|[a-z]Error\b/;
const successClass =
  /(?:^|[\s_-])(?:success|positive)(?:$|[\s_-])|(?:^|\s)(?:flash|notice|alert)(?![\w-]*(?:warn|info))/;
/** Buttons and badges have the same colours as messages. */
const notMessage = /\b(?:btn|button|badge|label|icon|progress)/;

function readSummary(response: Response): ResponseSummary {
  const { url, status, redirects = [] } = response;
  const { text, json, html } = bodyOf(response);
  const marked =
    html?.elements('div[class], div[id], p[class], li[class], ul[class], span[class], small[class], section[class]') ??
    [];
  const messages = (pattern: RegExp): readonly HtmlElement[] =>
    marked.filter((element) => {
      const names = `${element.attribs.class ?? ''} ${element.attribs.id ?? ''}`;
      return pattern.test(names) && !notMessage.test(names) && isShown(element) && /^.{4,400}$/.test(textIn(element));
    });
  const failures = messages(errorClass);
  const ofJson = new JsonSigns(json);
  const fields = Object.entries(recordOf(json));
  return {
    status,
    path: (URL.parse(locationOf(response), url.href) ?? url).pathname,
    wasRedirected: redirects.length > 0,
    cookies: [...redirects, response].flatMap(cookiesSetBy).filter(({ isDeleted }) => !isDeleted),
    keys: json === undefined ? null : fields.flatMap(([key, value]) => (value === null ? [] : [key])),
    flags: ofJson.flags,
    emptyErrors: ofJson.emptyErrors,
    words: new Map(
      fields.flatMap(([key, value]) =>
        /^[a-z_ ]{1,20}$/i.test(textOf(value)) && !/user|name|role|lang|admin|first|new|token|id$/i.test(key)
          ? [[jsonPathOf([key]), textOf(value)] as const]
          : [],
      ),
    ),
    shortText: /^\s*("?[\p{L} _.!-]{1,30}"?|[01])\s*$/u.exec(text.slice(0, 100))?.[1]?.trim() || null,
    title: html?.find('title', null)[0]?.replace(/\s+/g, ' ') ?? '',
    hasPasswordInput: (html?.elements('input[type=password]').length ?? 0) > 0,
    successes: messages(successClass)
      .filter((each) => !failures.includes(each))
      .flatMap(piecesOf),
    errors: [...failures.map(textIn), ...ofJson.errors],
  };
}

const isShown = (element: HtmlElement): boolean =>
  !withAncestors(element).some(
    ({ name, attribs }) =>
      /^(?:template|noscript)$/.test(name) ||
      attribs.hidden !== undefined ||
      /display: ?none|(?:^|[\s-])(?:hidden|hide|d-none)\b/.test(`${attribs.style ?? ''} ${attribs.class ?? ''}`),
  );

const piecesOf = ({ children }: HtmlElement): readonly string[] =>
  children.flatMap((child) => ('attribs' in child ? piecesOf(child) : 'data' in child ? [child.data.trim()] : []));

/** Finds signs of success or failure at the top level of a JSON body, and in GraphQL's `data`. */
class JsonSigns {
  readonly flags = new Map<string, string>();
  readonly emptyErrors: string[] = [];
  readonly errors: string[] = [];

  constructor(json: unknown) {
    this.#visit(json, []);
    for (const [key, payload] of Object.entries(recordOf(recordOf(json).data))) this.#visit(payload, ['data', key]);
  }

  #visit(node: unknown, path: readonly string[]): void {
    for (const [key, value] of Object.entries(recordOf(node))) {
      const jsonPath = jsonPathOf([...path, key]);
      if (isSuccess(key, value) && (path.length === 0 || value === true)) this.flags.set(jsonPath, String(value));
      else if (/^(?:user_?)?errors?$/i.test(key)) {
        const text = JSON.stringify(recordOf([value].flat()[0]).message ?? value);
        if (text === '[]') this.emptyErrors.push(jsonPath);
        else if (!/^(?:null|false|0|""|\{\})$/.test(text)) this.errors.push(text.replace(/^"|"$/g, ''));
      }
    }
  }
}

const isSuccess = (key: string, value: unknown): boolean =>
  (/^(?:ok|success(?:ful)?|succeeded|is_?success)$/i.test(key) && value === true) ||
  (/^(?:status|result|state)$/i.test(key) && typeof value === 'string' && /^(?:ok|success)$/i.test(value)) ||
  (/^(?:err(?:or)?_?(?:code|no)|code)$/i.test(key) && value === 0) ||
  (/^(?:result|outcome)$/i.test(key) && /^(?:created|updated|saved|deleted|done|accepted)$/i.test(textOf(value))) ||
  (/^error$/i.test(key) && value === false);

/** Returns the name of the cookie that most likely holds the login session. */
export function sessionCookieOf({ cookies }: ResponseSummary): string | undefined {
  const candidates = cookies.filter(
    ({ name, value }) => !/[cx]srf|forgery|flash|message|test|lang|locale/i.test(name) && value.length >= 8,
  );
  const named = candidates.find(({ name }) => /sess|auth|token|log(?:ged)?.?in|sid|jwt|identity/i.test(name));
  return (named ?? candidates.find(({ isHttpOnly }) => isHttpOnly))?.name;
}

/** Returns a cookie's name without a suffix that depends on the site, such as a port or a hash of its address. */
export function cookieStem(name: string): string {
  if (!/\d/.test(name) && !looksRandom(name)) return name;
  // Letters before the first digit may be random too, so the stem ends with a whole word if it can.
  return (
    /^(?:[._-]*[A-Z]?[a-z]{2,}(?:[A-Z][a-z]{2,})*[._-](?=.{4})){1,3}/.exec(name)?.[0] ??
    /^\D{4,}?(?=[\da-f]{8}|\d)/i.exec(name)?.[0] ??
    name
  );
}

/** Splits a page's title. The first part names the page, and the rest is usually the name of the site. */
export const titlePartsOf = ({ title }: ResponseSummary): readonly string[] =>
  title.split(/\s+[|‹›«»–—·•:-]+\s+/).filter((part) => /\p{L}{2}/u.test(part));
