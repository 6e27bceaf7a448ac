import { selectAll } from 'css-select';
import { DomUtils, parseDocument } from 'htmlparser2';
import { expect } from 'vitest';
import type { Wanted } from '../../node/src/load/generator/scenario/response/html/html-document.ts';
import { scanFor } from '../../node/src/load/generator/scenario/response/html/html-page.ts';
import { root } from '../../node/src/load/generator/scenario/response/html/page-index.ts';
import { PageScanner } from '../../node/src/load/generator/scenario/response/html/page-scanner.ts';

type Node = ReturnType<typeof parseDocument>['children'][number];
type Element = Extract<Node, { readonly attribs: unknown }>;

/** Returns what the bare libraries find in the whole tree of a page. */
export function foundInTree(html: string, selector: string, attribute: string | null, wanted: Wanted): string[] {
  const values = selectAll<Node, Element>(selector, parseDocument(html).children)
    .slice(0, wanted === 'first' ? 1 : undefined)
    .flatMap((each) =>
      attribute === null ? DomUtils.textContent(each).trim() : (DomUtils.getAttributeValue(each, attribute) ?? []),
    );
  return typeof wanted === 'string' || values.length === 0 ? values : [values[wanted(values.length)]!];
}

/**
 * Checks that the scanner finds every element of htmlparser2's tree, with the same parent, attributes and text, and
 * the same matches of the selectors. Throws IrregularMarkup if the scanner leaves the page to the tree.
 */
export function expectScannedLikeTree(html: string, selectors: readonly string[] = []): void {
  const scanner = new PageScanner(Buffer.from(html));
  for (const selector of selectors)
    expect(scanFor(scanner, selector, null, 'all'), selector).toEqual(foundInTree(html, selector, null, 'all'));
  const scanned: number[] = [];
  for (let element = root; (element = scanner.next(element)) !== root;) scanned.push(element);
  const parsed = DomUtils.findAll(() => true, parseDocument(html).children);
  const namesAt = (index: number): string[] => ['id', 'class', ...Object.keys(parsed[index]?.attribs ?? {})];
  expect(
    scanned.map((each, index) => [
      scanner.index.tag(each).name,
      scanned.lastIndexOf(scanner.index.parent(each), index),
      scanner.text(each),
      ...namesAt(index).map((name) => scanner.attribute(each, name)),
    ]),
  ).toEqual(
    parsed.map((each, index) => [
      each.name,
      parsed.lastIndexOf(each.parent as Element, index),
      DomUtils.textContent(each),
      ...namesAt(index).map((name) => each.attribs[name]),
    ]),
  );
}

interface Har {
  readonly log: {
    readonly entries: readonly {
      readonly response: { readonly content: Partial<Record<'mimeType' | 'text' | 'encoding', string>> };
    }[];
  };
}

/** Returns the different HTML pages of a HAR file. */
export function pagesInHar(har: string): readonly string[] {
  const pages = (JSON.parse(har) as Har).log.entries.flatMap(({ response: { content } }) => {
    const { mimeType = '', text = '', encoding } = content;
    if (!mimeType.includes('html') || text === '') return [];
    return encoding === 'base64' ? Buffer.from(text, 'base64').toString() : text;
  });
  return [...new Set(pages)];
}
