import type * as cssSelect from 'css-select';
import { spendWork, withWorkLimit } from '../../../../../lib/work-limit.ts';
import { HtmlDocument, onlyWanted, type Wanted } from './html-document.ts';
import { libraries } from './libraries.ts';
import { PageScanner } from './page-scanner.ts';
import type { ScannedElement } from './scanned-nodes.ts';
import { IrregularMarkup } from './tag-reader.ts';

const subject = 'a CSS selector';

/** An element of a page, for code that needs several of its attributes. */
export interface PageElement {
  readonly name: string;
  /** The same object for all children of one element. */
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
  const found: ScannedElement[] = [];
  for (let element = scanner.next(); element !== null; element = scanner.next(element))
    if (names.has(element.tag.name) && !element.isInTemplate) found.push(element);
  return found.map((element) => ({
    name: element.tag.name,
    parent: element.parent,
    parentName: element.parent!.tag.name,
    attribute: (name) => scanner.attribute(element, name),
  }));
}

/** Like `HtmlPage.find`, but throws IrregularMarkup instead of using the tree. */
export function scanFor(
  scanner: PageScanner,
  selector: string,
  attribute: string | null,
  wanted: Wanted,
): readonly string[] {
  const matches = libraries().select.compile(selector, optionsFor(scanner));
  const found: ScannedElement[] = [];
  for (let element = scanner.next(); element !== null; element = scanner.next(element)) {
    if (element.isInTemplate || !matches(element)) continue;
    if (attribute === null || scanner.hasAttribute(element, attribute)) found.push(element);
    if (wanted === 'first') break;
  }
  return onlyWanted(found, wanted).map((element) =>
    attribute === null ? scanner.text(element).trim() : scanner.attribute(element, attribute)!,
  );
}

/** Lets the library match scanned elements, and counts its work. A selector such as `:has` makes the scanner read ahead. */
function optionsFor(scanner: PageScanner): cssSelect.Options<ScannedElement, ScannedElement> {
  let isCountedCall = false;
  return {
    adapter: {
      isTag(node): node is ScannedElement {
        // Every loop over nodes calls this, and a call costs less than one unit, so only every second call is counted.
        if ((isCountedCall = !isCountedCall)) spendWork(1, subject);
        return node.parent !== null;
      },
      getAttributeValue(element, name) {
        const value = scanner.attribute(element, name);
        spendWork(1 + ((value?.length ?? 0) >> 3), subject);
        return value;
      },
      hasAttrib: (element, name) => scanner.attribute(element, name) !== undefined,
      getName: ({ tag }) => tag.name,
      getParent: ({ parent }) => parent,
      getChildren: (element) => scanner.children(element),
      getSiblings: ({ parent }) => scanner.children(parent!),
      prevElementSibling: ({ previous }) => previous,
      getText: (element) => scanner.text(element, '\n'),
      removeSubsets: (nodes) => nodes,
    },
    pseudos: {
      // The library's version looks for text among the children, but the scanner lists only elements there.
      empty: (element) => scanner.children(element).length === 0 && !/[^ \t\r\n]/.test(scanner.text(element)),
    },
  };
}
