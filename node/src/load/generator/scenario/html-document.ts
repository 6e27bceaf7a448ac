import type * as cssSelect from 'css-select';
import type * as htmlparser2 from 'htmlparser2';
import { createRequire } from 'node:module';

/**
 * Browsers, too, stop nesting elements at this depth. The two limits keep a hostile page from blocking the generator,
 * because some selectors compare every element with its ancestors or its siblings.
 */
const maxDepth = 512;
const maxElements = 20_000;

/** A page, parsed without complaints whatever it contains. */
export class HtmlDocument {
  readonly #root: ReturnType<typeof htmlparser2.parseDocument>;

  constructor(text: string) {
    const { DomHandler, Parser } = libraries().parser;
    let elements = 0;
    let tooDeep = 0;
    class BoundedHandler extends DomHandler {
      override onopentag(name: string, attributes: Record<string, string>): void {
        if (++elements === maxElements) parser.pause();
        super.onopentag(name, attributes);
        if (this.tagStack.length <= maxDepth) return;
        tooDeep++;
        super.onclosetag();
      }

      override onclosetag(): void {
        if (tooDeep > 0) tooDeep--;
        else super.onclosetag();
      }
    }
    const handler = new BoundedHandler();
    const parser = new Parser(handler);
    parser.end(text);
    this.#root = handler.root;
  }

  /** Returns the elements that match, in the order of the page. */
  elements(selector: string): readonly HtmlElement[] {
    return libraries().select.selectAll<HtmlNode, HtmlElement>(selector, this.#root.children);
  }

  /** Returns an attribute, or else the text, of the first element that matches, or of all that have it. */
  find(selector: string, attribute: string | null, takesAll = false): readonly string[] {
    const { select, parser } = libraries();
    const elements = takesAll
      ? this.elements(selector)
      : [select.selectOne<HtmlNode, HtmlElement>(selector, this.#root.children) ?? []].flat();
    if (attribute === null) return elements.map((element) => parser.DomUtils.textContent(element).trim());
    return elements.flatMap((element) => parser.DomUtils.getAttributeValue(element, attribute) ?? []);
  }
}

type HtmlNode = ReturnType<typeof htmlparser2.parseDocument>['children'][number];
export type HtmlElement = Extract<HtmlNode, { readonly attribs: unknown }>;

interface Libraries {
  readonly select: typeof cssSelect;
  readonly parser: typeof htmlparser2;
}
let loaded: Libraries | null = null;

/**
 * Loads the libraries, which takes 40 ms or more, so few plans should pay for it. Those with CSS selectors call this
 * before the run, or else their first responses would wait for it and the target would seem slow.
 */
export function libraries(): Libraries {
  const load = createRequire(import.meta.url);
  loaded ??= {
    select: load('css-select') as typeof cssSelect,
    parser: load('htmlparser2') as typeof htmlparser2,
  };
  return loaded;
}
