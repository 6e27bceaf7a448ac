import type { XmlElement } from '@rgrove/parse-xml';
import type * as cssSelect from 'css-select';
import type * as htmlparser2 from 'htmlparser2';
import { spendWork, withWorkLimit } from '../../../../../lib/work-limit.ts';
import { libraries } from './libraries.ts';

/** Browsers, too, stop nesting elements at this depth. */
export const maxDepth = 512;
/** Enough for a usual page of a megabyte. With many more, unclosed tags could reach the work limit. */
export const maxElements = 40_000;

/** Which matches a search returns. A function gets their number, which is at least 1, and returns the index of one. */
export type Wanted = 'first' | 'all' | ((count: number) => number);

export const onlyWanted = <Match>(matches: readonly Match[], wanted: Wanted): readonly Match[] =>
  typeof wanted === 'string' || matches.length === 0 ? matches : [matches[wanted(matches.length)]!];

/**
 * The whole tree of an HTML page or an XML document, which CSS selectors can search. Parsing and searching throw
 * LimitExceeded if they take too much work.
 */
export class HtmlDocument {
  /** Whether the page has reached `maxElements`, so that the rest of it was not parsed. */
  readonly isCut: boolean;
  readonly #topElements: HtmlElement[];
  readonly #options = countingOptions(libraries().parser);

  constructor(source: string | XmlElement) {
    const { nodes, isCut } = typeof source === 'string' ? parseHtml(source) : { nodes: fromXml(source), isCut: false };
    this.isCut = isCut;
    this.#topElements = nodes.filter(isElement);
  }

  /** Returns the elements that match, in the order of the page. */
  elements(selector: string): readonly HtmlElement[] {
    const { select } = libraries();
    return withWorkLimit(() => select.selectAll(this.#compile(selector), this.#topElements, this.#options));
  }

  /**
   * Returns the attribute of each wanted match, or its text if `attribute` is null. A match without the attribute has no
   * value, and a function in `wanted` does not count it.
   */
  find(selector: string, attribute: string | null, wanted: Wanted = 'first'): readonly string[] {
    const { select, parser } = libraries();
    return withWorkLimit(() => {
      const elements =
        wanted === 'first'
          ? [select.selectOne(this.#compile(selector), this.#topElements, this.#options) ?? []].flat()
          : this.elements(selector);
      if (attribute === null)
        return onlyWanted(elements, wanted).map((element) => parser.DomUtils.textContent(counted(element)).trim());
      return onlyWanted(
        elements.flatMap((element) => parser.DomUtils.getAttributeValue(element, attribute) ?? []),
        wanted,
      );
    });
  }

  /**
   * Compiles the selector first. Given a string that starts with + or ~, the library would list the siblings of each
   * top-level element.
   */
  #compile(selector: string): (element: HtmlElement) => boolean {
    const { select } = libraries();
    return select.compile(selector, this.#options, this.#topElements);
  }
}

function parseHtml(text: string): { readonly nodes: readonly HtmlNode[]; readonly isCut: boolean } {
  const { DomHandler, Parser } = libraries().parser;
  const tree = new DomHandler();
  let elements = 0;
  let depth = 0;
  const parser = new Parser({
    onopentag(name, attributes) {
      if (++elements === maxElements) parser.pause();
      tree.onopentag(name, attributes);
      if (++depth >= maxDepth) tree.onclosetag();
    },
    onclosetag() {
      if (depth-- < maxDepth) tree.onclosetag();
    },
    ontext: (data) => tree.ontext(data),
    oncomment: (data) => tree.oncomment(data),
    oncommentend: () => tree.oncommentend(),
  });
  // For a tag, the parser may look through all elements that are open, also if it then ignores the tag.
  for (const method of ['onopentagname', 'onclosetag'] as const) {
    const readTag = parser[method].bind(parser);
    parser[method] = (start, end): void => {
      spendWork(depth >> 2, 'parsing HTML');
      readTag(start, end);
    };
  }
  withWorkLimit(() => parser.end(text));
  return { nodes: tree.root.children, isCut: elements >= maxElements };
}

/** Selectors ignore the letter case of names as they do in HTML, so they need the names in lower case. */
function fromXml(root: XmlElement): readonly HtmlNode[] {
  const handler = new (libraries().parser.DomHandler)();
  const add = ({ name, attributes, children }: XmlElement): void => {
    const inBothCases = Object.assign(Object.create(null), attributes) as Record<string, string>;
    for (const [key, value] of Object.entries(attributes)) inBothCases[key.toLowerCase()] ??= value;
    handler.onopentag(name.toLowerCase(), inBothCases);
    for (const child of children) {
      if ('children' in child) add(child);
      else if ('text' in child) handler.ontext(child.text);
    }
    handler.onclosetag();
  };
  add(root);
  return handler.root.children;
}

const subject = 'a CSS selector';
const isElement = (node: HtmlNode): node is HtmlElement => 'attribs' in node;

/** Counts the work of collecting the text of a node, and returns the node. */
function counted(node: HtmlNode): HtmlNode {
  spendWork('data' in node ? 2 + (node.data.length >> 2) : 2, subject);
  if ('children' in node) node.children.forEach(counted);
  return node;
}

/** The library reads a page only through its adapter, so that is where the work of a selector is counted. */
function countingOptions({ DomUtils }: typeof htmlparser2): cssSelect.Options<HtmlNode, HtmlElement> {
  let isCountedCall = false;
  return {
    adapter: {
      ...DomUtils,
      isTag(node): node is HtmlElement {
        // Every loop over nodes calls this, and a call costs less than one unit, so only every second call is counted.
        if ((isCountedCall = !isCountedCall)) spendWork(1, subject);
        return isElement(node);
      },
      getAttributeValue(element, name) {
        const value = DomUtils.getAttributeValue(element, name);
        spendWork(1 + ((value?.length ?? 0) >> 3), subject);
        return value;
      },
      // oxlint-disable-next-line typescript/no-deprecated -- css-select uses it, and `:contains` must keep seeing <br> as a line break
      getText: (node) => DomUtils.getText(counted(node)),
      // The library's version takes quadratic time, and is not needed: top-level elements never contain each other.
      removeSubsets: (nodes) => nodes,
      prevElementSibling(node) {
        let previous = node.prev;
        for (; previous !== null && !isElement(previous); previous = previous.prev) spendWork(1, subject);
        return previous;
      },
    },
  };
}

type HtmlNode = ReturnType<typeof htmlparser2.parseDocument>['children'][number];
export type HtmlElement = Extract<HtmlNode, { readonly attribs: unknown }>;
