import type { HtmlElement } from '../../load/generator/scenario/response/html-document.ts';
import { jsonPathOf, recordOf, textOf } from '../text/json.ts';
import { bodyOf, cookiesSetBy, lineageOf, locationOf, type Response, type SetCookie, textIn } from './response.ts';

/** What a response says about how its request went. Many sites refuse with status 200. */
export interface Outcome {
  readonly status: number;
  /** Where its redirects ended, or where it leads if it is one itself. */
  readonly path: string;
  readonly wasRedirected: boolean;
  /** The cookies that it and its redirects set. */
  readonly cookies: readonly SetCookie[];
  /** The keys of a JSON object that have a value. Null if the body is not JSON. */
  readonly keys: readonly string[] | null;
  /** By JSONPath, the values that stand for success, such as `ok: true`. */
  readonly flags: ReadonlyMap<string, string>;
  /** The JSONPaths of lists of errors that are empty. */
  readonly emptyErrors: readonly string[];
  /** By JSONPath, the words and switches at the top of a JSON object that are not about a person. */
  readonly words: ReadonlyMap<string, string>;
  /** A body that is only a word or two, such as `OK`, or else null. */
  readonly shortText: string | null;
  readonly title: string;
  readonly asksForPassword: boolean;
  /** The pieces of text in a page's messages of success. */
  readonly successes: readonly string[];
  /** The messages of errors in a page or in JSON. */
  readonly errors: readonly string[];
}

const outcomes = new WeakMap<Response, Outcome>();

export function outcomeOf(response: Response): Outcome {
  if (!outcomes.has(response)) outcomes.set(response, readOutcome(response));
  return outcomes.get(response)!;
}

const errorClass =
  /(?:^|[\s_-])(?:errors?|danger|negative|invalid-feedback|failure)(?:$|[\s_-]|list|note|Explanation)|[a-z]Error\b/;
const successClass =
  /(?:^|[\s_-])(?:success|positive)(?:$|[\s_-])|(?:^|\s)(?:flash|notice|alert)(?![\w-]*(?:warn|info))/;
/** Buttons and badges have the same colours as messages. */
const notMessage = /\b(?:btn|button|badge|label|icon|progress)/;

function readOutcome(response: Response): Outcome {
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
  const ofJson = new JsonOutcome(json);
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
    asksForPassword: (html?.elements('input[type=password]').length ?? 0) > 0,
    successes: messages(successClass)
      .filter((each) => !failures.includes(each))
      .flatMap(piecesOf),
    errors: [...failures.map(textIn), ...ofJson.errors],
  };
}

const isShown = (element: HtmlElement): boolean =>
  !lineageOf(element).some(
    ({ name, attribs }) =>
      /^(?:template|noscript)$/.test(name) ||
      attribs.hidden !== undefined ||
      /display: ?none|(?:^|[\s-])(?:hidden|hide|d-none)\b/.test(`${attribs.style ?? ''} ${attribs.class ?? ''}`),
  );

const piecesOf = ({ children }: HtmlElement): readonly string[] =>
  children.flatMap((child) => ('attribs' in child ? piecesOf(child) : 'data' in child ? [child.data.trim()] : []));

/** Looks at the top of a document, where APIs and the payloads of GraphQL put their verdict. */
class JsonOutcome {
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

/** Returns the cookie that a login most probably keeps its session in. */
export function sessionCookieOf({ cookies }: Outcome): string | undefined {
  const candidates = cookies.filter(
    ({ name, value }) => !/[cx]srf|forgery|flash|message|test|lang|locale/i.test(name) && value.length >= 8,
  );
  const named = candidates.find(({ name }) => /sess|auth|token|log(?:ged)?.?in|sid|jwt|identity/i.test(name));
  return (named ?? candidates.find(({ isHttpOnly }) => isHttpOnly))?.name;
}

/** The name of a cookie may end in a hash of the site's address, or in its port. */
export const cookieStem = (name: string): string => /^\D{4,}?(?=[\da-f]{8}|\d)/i.exec(name)?.[0] ?? name;

/** Returns the start of a page's title, which usually goes on with the name of the site. */
export const ownTitleOf = ({ title }: Outcome): string | undefined =>
  title.split(/\s+[|‹›«»–—·•:-]+\s+/).find((part) => /\p{L}{2}/u.test(part));
