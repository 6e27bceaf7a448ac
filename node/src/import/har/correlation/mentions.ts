import type { HtmlElement } from '../../../load/parsing.ts';
import { changesSomething, type Request, rpcMethodOf } from '../../http/request.ts';
import { bodyOf, cookiesSetBy, withAncestors, type Response } from '../../http/response.ts';
import { jsonPathOf, listOf, recordOf, textOf, Unquoted } from '../../text/json.ts';
import { percentDecoded, placeholder } from '../../text/templates.ts';
import { type Meaning, meaningOf, type Part, partsOf, subjectOf, subjectOfRequest } from '../../values/id-names.ts';
import { type Mark, markedForm, shownAs } from '../../values/marks.ts';
import {
  byCookie,
  byCss,
  byHeader,
  byJsonPath,
  byRegex,
  decoded,
  type JsonPath,
  type Locator,
  narrowed,
  nodeAt,
  wholeBody,
} from './locators.ts';
import { isInList, quoted, selectorByText, selectorsOf } from './selectors.ts';

/** A place in a response that contains a value. */
export interface Mention extends Meaning {
  readonly value: string;
  /** The name of the value in the response. */
  readonly name: string;
  /** A `field` is a key of JSON, a hidden input, a header or a cookie. A `choice` is any other control of a form. */
  readonly kind: 'field' | 'choice' | 'link' | 'text';
  readonly isNumber?: boolean;
  /** Whether the value is in a hidden input, which a browser always sends back. */
  readonly isHidden?: boolean;
  /** Whether the value is in a list, to which other users may add too. */
  readonly isListed: boolean;
  /** Returns candidate locators for the value, the simplest first. They have not been checked. */
  readonly locators: () => readonly Locator[];
  /** Like `locators`, for the first and the last element of its list. */
  readonly edges?: () => readonly Locator[];
  /** Like `locators`, for the row that shows a typed text. */
  readonly byMark?: (mark: Mark) => readonly Locator[];
  /** Returns whether the value's list has a single element in a response. */
  readonly isOnlyRow?: (response: Response) => boolean;
}

type Found = Omit<Mention, 'value' | 'name' | keyof Meaning>;

const unlisted = (kind: Mention['kind'], locators: Found['locators']): Found => ({ kind, isListed: false, locators });

/** The most mentions of the same kind to keep for a value. A list may have thousands of items with the same `1`. */
const maxAlike = 4;
const ownHeader = /^x-|token|^(?:etag|authorization)$|-id$/;
const addressHeader = /location$|redirect$|^(?:link|refresh|hx-push-url)$/;
const isAddress = (text: string): boolean => text.length < 4096 && /^(?:https?:\/|[/?#])\S*$/.test(text);

/** Lists the mentions of the wanted values in a response, the most reliable first. */
export function mentionsIn(response: Response, request: Request, wanted: ReadonlySet<string>): readonly Mention[] {
  const scan = new Scan(response, request, wanted);
  const { text, json, html, elements } = bodyOf(response);
  if (json !== undefined) scan.json(json, []);
  scan.headers();
  elements.forEach((element, at) => scan.element(element, at));
  if (json === undefined && html === null) scan.text(text, 0, text.length);
  else if (html !== null)
    for (const { 0: script, index } of text.matchAll(/<script\b(?:[^<]|<(?!\/script))*/gi))
      scan.text(text, index, index + script.length);
  return scan.mentions;
}

/** An `option` has the name of the `select` around it. */
const controlNameOf = (element: HtmlElement): string =>
  withAncestors(element).find(({ attribs }, level) => level < 3 && attribs.name)?.attribs.name ?? '';

/** Returns the keys that lead from a row to a text in it, or null. */
function pathOfText(node: unknown, text: string, depth = 3): JsonPath | null {
  if (node === text) return [];
  for (const [key, child] of depth > 0 ? Object.entries(recordOf(node)) : []) {
    const rest = pathOfText(child, text, depth - 1);
    if (rest !== null) return [key, ...rest];
  }
  return null;
}

/** Deeper JSON is ignored, so that the stack cannot overflow. */
const maxDepth = 100;

class Scan {
  readonly mentions: Mention[] = [];
  readonly #counts = new Map<string, number>();
  readonly #response: Response;
  /** The kind of item that the request is about. */
  readonly #owner: string;
  readonly #isOfChange: boolean;
  readonly #isOfCall: boolean;
  readonly #wanted: ReadonlySet<string>;

  constructor(response: Response, request: Request, wanted: ReadonlySet<string>) {
    this.#response = response;
    this.#owner = subjectOfRequest(request);
    this.#isOfChange = changesSomething(request);
    this.#wanted = wanted;
    this.#isOfCall = rpcMethodOf(request).length > 0;
  }

  json(node: unknown, path: JsonPath): void {
    if (this.#isOfCall && path.join() === 'id') return;
    if (typeof node === 'object' && node !== null && !(node instanceof Unquoted)) {
      const children = Array.isArray(node) ? [...node.entries()] : Object.entries(node);
      if (path.length < maxDepth) for (const [key, child] of children) this.json(child, [...path, key]);
      return;
    }
    const value = node instanceof Unquoted ? node.text : typeof node === 'number' ? String(node) : node;
    if (typeof value !== 'string' || !(this.#wanted.has(value) || isAddress(value))) return;
    const keys = path.filter((key) => typeof key === 'string');
    const name = keys.at(-1) ?? 'id';
    const found = (narrow: (whole: Locator) => Locator): Omit<Found, 'kind'> => this.#inJson(path, narrow);
    const owner = subjectOf(keys.slice(0, -1).filter((key) => !/^(?:items|records?)$/.test(key))) || this.#owner;
    const isNumber = typeof node !== 'string';
    this.#add(value, name, meaningOf(name, owner), () => ({ kind: 'field', isNumber, ...found((whole) => whole) }));
    if (isAddress(value))
      this.#parts(value, (part) => ({ kind: 'link', ...found((whole) => narrowed(whole, value, part)) }));
  }

  headers(): void {
    const whole = (value: string, name: string, locator: Locator): void =>
      this.#add(value, name, meaningOf(name, this.#owner), () => unlisted('field', () => [locator]));
    for (const { name, value } of this.#response.headers) {
      const key = name.toLowerCase();
      const locator = byHeader(key === 'location' ? 'Location' : name);
      if (addressHeader.test(key))
        this.#parts(value, (part) => unlisted('link', () => [narrowed(locator, value, part)]));
      else if (ownHeader.test(key)) whole(value, name, locator);
    }
    for (const { name, value } of cookiesSetBy(this.#response)) {
      whole(value, name, byCookie(name));
      if (value.includes('%')) whole(percentDecoded(value), name, decoded(byCookie(name)));
    }
  }

  /** A mention stores only the position of its element, because the element would keep the page in memory. */
  element(element: HtmlElement, at: number): void {
    const { name: tag, attribs } = element;
    for (const [attribute, text] of Object.entries(attribs)) {
      if (!/^[a-z][\w-]*$/.test(attribute) || /^(?:class|style|type|name|rel|d|aria-.*)$/.test(attribute)) continue;
      const found = (kind: Mention['kind'], part: Part | null): Found => ({
        kind,
        isListed: isInList(element),
        isHidden: attribs.type?.toLowerCase() === 'hidden',
        ...this.#inHtml(at, attribute, text, part),
      });
      const isValue = attribute === (tag === 'meta' ? 'content' : 'value');
      const name = isValue ? controlNameOf(element) : attribute.replace(/^data-/, '');
      const isField = !isValue || tag === 'meta' || attribs.type?.toLowerCase() === 'hidden';
      if ((isValue && name !== '') || attribute.startsWith('data-'))
        this.#add(text, name, meaningOf(name, this.#owner), () =>
          found(isValue ? (isField ? 'field' : 'choice') : 'text', null),
        );
      const isLink = /^(?:href|action|formaction|src)$/.test(attribute) || isAddress(text);
      if (isLink || attribute === 'id' || /^(?:data-|on|hx-|content$)/.test(attribute))
        this.#parts(text, (part) => found(isLink ? 'link' : 'text', part));
    }
  }

  /** Scans a script or XML. Only a value with a name counts, as in `id: 7`, or a value that is the whole body. */
  text(text: string, from: number, to: number): void {
    const response = this.#response;
    const [whole = ''] = to < 100 ? wholeBody.read(response) : [];
    this.#add(whole!, 'id', meaningOf('id', this.#owner), () => unlisted('text', () => [wholeBody]));
    for (const part of partsOf(text.slice(from, to))) {
      const { value, name, isInAddress } = part;
      if (name === '' || !this.#wanted.has(value)) continue;
      const meaning = meaningOf(name, subjectOf([part.owner]) || this.#owner, isInAddress);
      const index = from + part.index;
      this.#add(value, name, meaning, () => unlisted('text', () => byRegex(bodyOf(response).text, index, value)));
    }
  }

  #parts(text: string, found: (part: Part) => Found): void {
    // Skip the host. A query parameter is one part, whatever characters it has.
    const from = /^https?:\/\/[^/]*/.exec(text)?.[0].length ?? 0;
    const parameters = [...text.matchAll(/(?<=[?&#]([\w.%[\]-]{1,40})=)[^&#]+/g)].map(
      ({ 0: value, 1: name = '', index }): Part => ({ value, name, index, owner: '', isInAddress: true }),
    );
    const others = [...partsOf(text)].filter(
      ({ index, value }) => index >= from && !parameters.some((each) => each.index === index && each.value === value),
    );
    for (const part of [...others, ...parameters]) {
      const value = percentDecoded(part.value);
      if (!this.#wanted.has(value)) continue;
      const wordsBefore = text.slice(from, part.index).split(/[/?&=]/);
      const owner = subjectOf(wordsBefore.slice(0, -2));
      const name = percentDecoded(part.name);
      this.#add(value, name, meaningOf(name, owner, part.isInAddress), () => found(part));
    }
  }

  #inJson(path: JsonPath, narrow: (whole: Locator) => Locator): Omit<Found, 'kind'> {
    const response = this.#response;
    const locators = (): readonly Locator[] => [narrow(byJsonPath(path))];
    const lists = [...path.keys()].filter((at) => typeof path[at] === 'number');
    if (lists.length === 0) return { isListed: false, locators };
    const rowsAt = (each: Response, at: number): readonly unknown[] =>
      listOf(nodeAt(bodyOf(each).json, path.slice(0, at)));
    const byMark: Mention['byMark'] = (mark) =>
      lists.flatMap((at) => {
        const label = pathOfText(rowsAt(response, at)[path[at] as number], mark.text);
        if (label === null || /['\\]/.test(mark.text)) return [];
        const [list, rest] = [path.slice(0, at), path.slice(at + 1)];
        const filter = `[?@${jsonPathOf(label).slice(1)} == '${markedForm(mark)}']`;
        const read = (each: Response): readonly (string | null)[] =>
          rowsAt(each, at).flatMap((row, number) =>
            textOf(nodeAt(row, label)).includes(shownAs(each, mark))
              ? byJsonPath(path.with(at, number)).read(each)
              : [],
          );
        return [
          narrow({
            extraction: { type: 'jsonPath', jsonPath: jsonPathOf(list) + filter + jsonPathOf(rest).slice(1) },
            read,
            mark,
          }),
        ];
      });
    const edges = (): readonly Locator[] => [0, -1].map((edge) => narrow(byJsonPath(path.with(lists.at(-1)!, edge))));
    // A list of plain values that keeps its length is a tuple, such as a user's id and a token.
    const isTuple = (at: number): boolean => this.#isOfChange && at === path.length - 1;
    const isOnlyRow = (each: Response): boolean =>
      lists.every((at) => rowsAt(each, at).length === (isTuple(at) ? rowsAt(response, at).length : 1));
    // Some APIs return a newly created item in a list. Such a list holds no items of other users.
    return { isListed: !(lists.at(-1) === 0 && this.#isOfChange), locators, edges, byMark, isOnlyRow };
  }

  #inHtml(at: number, attribute: string, text: string, part: Part | null): Omit<Found, 'kind' | 'isListed'> {
    const response = this.#response;
    const element = (): HtmlElement => bodyOf(response).elements[at]!;
    const narrow = (whole: Locator): Locator => (part === null ? whole : narrowed(whole, text, part));
    const locators = (pick?: 'last'): readonly Locator[] =>
      selectorsOf(element(), attribute, part).map((css) => narrow(byCss(css, attribute, pick)));
    return {
      locators,
      edges: () => [...locators(), ...locators('last')],
      byMark(mark) {
        const selector = selectorByText(element(), attribute, part, mark.text);
        if (selector === null) return [];
        const read: Locator['read'] = (each) => byCss(selector(quoted(shownAs(each, mark))), attribute).read(each);
        return [
          narrow({
            extraction: { type: 'css', css: selector(`"${placeholder(mark.variable)}"`), attribute },
            read,
            mark,
          }),
        ];
      },
    };
  }

  #add(value: string, name: string, meaning: Meaning, describe: () => Found): void {
    if (value === '' || !this.#wanted.has(value)) return;
    const key = `${value} ${name} ${meaning.subject}`;
    const count = this.#counts.get(key) ?? 0;
    this.#counts.set(key, count + 1);
    if (count < maxAlike) this.mentions.push({ value, name, ...meaning, ...describe() });
  }
}
