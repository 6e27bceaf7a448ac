import type * as cssSelect from 'css-select';
import { isTraversal, parse, SelectorType, type Selector } from 'css-what';
import { spendWork, withWorkLimit } from '../../../../../lib/work-limit.ts';
import { HtmlDocument, onlyWanted, type Wanted } from './html-document.ts';
import { libraries } from './libraries.ts';
import { type ElementId, type PageIndex, root } from './page-index.ts';
import { PageScanner } from './page-scanner.ts';
import { IrregularMarkup } from './tag-reader.ts';
import { anyName, filterFor, type NameFilter, noName } from './tags.ts';

const subject = 'a CSS selector';

/** An element of a page, for code that needs several of its attributes. */
export interface PageElement {
  readonly name: string;
  /** The same value for all children of one element. */
  readonly parent: unknown;
  readonly parentName: string;
  readonly attribute: (name: string) => string | undefined;
}

/**
 * Searches a page with the same results as `HtmlDocument`, but reads only as much as the selectors need. All searches
 * share one scan. A page that the scanner cannot follow is parsed into a tree after all.
 */
export class HtmlPage {
  readonly #utf8: Buffer;
  #source: PageScanner | HtmlDocument | null = null;

  constructor(utf8: Buffer) {
    this.#utf8 = utf8;
  }

  /** Whether a search has reached `maxElements`, so that it has not seen the rest of the page. */
  get isCut(): boolean {
    return this.#source?.isCut === true;
  }

  /** See `HtmlDocument.find`. */
  find(selector: string, attribute: string | null, wanted: Wanted): readonly string[] {
    return this.#search(
      (scanner) => scanFor(scanner, selector, attribute, wanted),
      (tree) => tree.find(selector, attribute, wanted),
    );
  }

  /** Lists the elements with these names outside of templates, in the order of the page. */
  elements(names: ReadonlySet<string>): readonly PageElement[] {
    return this.#search(
      (scanner) => scanElements(scanner, names),
      (tree) =>
        tree.elements([...names].join()).map(({ name, parent, attribs }) => ({
          name,
          parent,
          parentName: parent !== null && 'name' in parent ? parent.name : '',
          attribute: (key) => attribs[key],
        })),
    );
  }

  #search<Found>(inScan: (scanner: PageScanner) => Found, inTree: (tree: HtmlDocument) => Found): Found {
    return withWorkLimit(() => {
      // If the thread has scanned another page since the last search, this one starts again.
      if (this.#source instanceof PageScanner && !this.#source.index.isValid) this.#source = null;
      const source = (this.#source ??= new PageScanner(this.#utf8));
      if (source instanceof HtmlDocument) return inTree(source);
      try {
        return inScan(source);
      } catch (error) {
        // The scanner may have stopped in the middle of a tag.
        this.#source = null;
        if (!(error instanceof IrregularMarkup)) throw error;
      }
      return inTree((this.#source = new HtmlDocument(this.#utf8.toString())));
    });
  }
}

function scanElements(scanner: PageScanner, names: ReadonlySet<string>): readonly PageElement[] {
  const { index } = scanner;
  const filter = filterFor(names);
  const found: PageElement[] = [];
  for (let element = root; (element = scanner.next(element, filter)) !== root;) {
    const { name } = index.tag(element);
    if (!names.has(name) || index.isInTemplate(element)) continue;
    const parent = index.parent(element);
    found.push({ name, parent, parentName: index.tag(parent).name, attribute: scanner.attributesOf(element) });
  }
  return found;
}

/** Like `HtmlPage.find`, but throws IrregularMarkup instead of using the tree. */
export function scanFor(
  scanner: PageScanner,
  selector: string,
  attribute: string | null,
  wanted: Wanted,
): readonly string[] {
  const alternatives = parse(selector);
  const filter = alternatives.reduce((names, tokens) => names | namesMatching(tokens), noName);
  search = new Search(scanner);
  const matches = libraries().select.compile(alternatives, options);
  const found: ElementId[] = [];
  if (wanted !== 'first') scanner.readContent(root);
  for (let element = root; (element = scanner.next(element, filter)) !== root;) {
    if (scanner.index.isInTemplate(element) || !matches(nodeOf(element))) continue;
    if (attribute === null || scanner.hasAttribute(element, attribute)) found.push(element);
    if (wanted === 'first') break;
  }
  return onlyWanted(found, wanted).map((element) =>
    attribute === null ? scanner.text(element).trim() : scanner.attribute(element, attribute)!,
  );
}

/** Returns the names that a match can have: `a` for `.card > a[href]`, and any name for `a > .card`. */
function namesMatching(tokens: readonly Selector[]): NameFilter {
  const last = tokens.findLast((token) => token.type === SelectorType.Tag || isTraversal(token));
  return last?.type === SelectorType.Tag ? filterFor([last.name.toLowerCase()]) : anyName;
}

/** The library needs an object for each element, as a key of its caches. These end with a search, so pages share nodes. */
interface SelectorNode {
  readonly id: ElementId;
}
const nodes: SelectorNode[] = [];

function nodeOf(id: ElementId): SelectorNode {
  while (nodes.length <= id) nodes.push({ id: nodes.length });
  return nodes[id]!;
}

class Search {
  readonly scanner: PageScanner;
  readonly index: PageIndex;
  isCountedCall = false;
  readonly #children = new Map<ElementId, SelectorNode[]>();

  constructor(scanner: PageScanner) {
    this.scanner = scanner;
    this.index = scanner.index;
  }

  children(id: ElementId): SelectorNode[] {
    let children = this.#children.get(id);
    if (children === undefined) this.#children.set(id, (children = this.scanner.children(id).map(nodeOf)));
    return children;
  }
}

/**
 * The thread's latest search. V8 may move a literal to the old generation, so options for each search could keep all
 * pages in memory until a full collection.
 */
let search: Search;

/** Lets the library match scanned elements, and counts its work. A selector such as `:has` makes the scanner read ahead. */
const options: cssSelect.Options<SelectorNode, SelectorNode> = {
  adapter: {
    isTag(node): node is SelectorNode {
      // Every loop over nodes calls this, and a call costs less than one unit, so only every second call is counted.
      if ((search.isCountedCall = !search.isCountedCall)) spendWork(1, subject);
      return node.id !== root;
    },
    getAttributeValue({ id }, name) {
      const value = search.scanner.attribute(id, name);
      spendWork(1 + ((value?.length ?? 0) >> 3), subject);
      return value;
    },
    hasAttrib: ({ id }, name) => search.scanner.attribute(id, name) !== undefined,
    getName: ({ id }) => search.index.tag(id).name,
    getParent: ({ id }) => (id === root ? null : nodeOf(search.index.parent(id))),
    getChildren: ({ id }) => search.children(id),
    getSiblings: ({ id }) => search.children(search.index.parent(id)),
    prevElementSibling({ id }) {
      const previous = search.index.previousSibling(id);
      return previous === root ? null : nodeOf(previous);
    },
    getText: ({ id }) => search.scanner.text(id, '\n'),
    removeSubsets: (all) => all,
  },
  pseudos: {
    // The library's version looks for text among the children, but the scanner lists only elements there.
    empty: ({ id }) => search.children(id).length === 0 && !/[^ \t\r\n]/.test(search.scanner.text(id)),
  },
};
