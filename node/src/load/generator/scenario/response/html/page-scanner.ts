import { spendWork } from '../../../../../lib/work-limit.ts';
import { maxDepth, maxElements } from './html-document.ts';
import { parseFragment } from './libraries.ts';
import { CachedAttribute, ScannedElement, ScannedText } from './scanned-nodes.ts';
import { IrregularMarkup, TagReader } from './tag-reader.ts';
import { Tag, tagAt } from './tags.ts';

const documentTag = new Tag('');
const imgTag = new Tag('img');
const commentEnd = /--!?>/g;
const exclamationMark = 0x21;
const slash = 0x2f;
const lessThan = 0x3c;
const greaterThan = 0x3e;
const questionMark = 0x3f;
const isLetter = (code: number): boolean => (code | 0x20) >= 0x61 && (code | 0x20) <= 0x7a;

/**
 * Finds the same elements as `HtmlDocument`, but reads only as far as its callers ask, and decodes only the attributes
 * and texts that they use. All methods may throw LimitExceeded, or IrregularMarkup, after which the scanner is unusable.
 */
export class PageScanner {
  readonly #utf8: Buffer;
  readonly #html: string;
  readonly #reader: TagReader;
  // Texts and elements are linked lists, because growing arrays takes longer.
  #lastText = new ScannedText(0, 0, null);
  readonly #document = new ScannedElement(documentTag, null, 0, this.#lastText);
  #lastElement = this.#document;
  #elementCount = 0;
  /** The innermost open element. */
  #current = this.#document;
  #at = 0;

  constructor(utf8: Buffer) {
    this.#utf8 = utf8;
    this.#reader = new TagReader(utf8);
    this.#html = this.#reader.html;
  }

  /** Whether the scanner has reached `maxElements`, where it stops. */
  get isCut(): boolean {
    return this.#elementCount >= maxElements;
  }

  /** Returns the next element in the order of the page, or null after the last one. By default, returns the first. */
  next(after = this.#document): ScannedElement | null {
    while (after.following === null && this.#advance(this.#document));
    return after.following;
  }

  attribute(element: ScannedElement, name: string): string | undefined {
    for (let known = element.attributes; known !== null; known = known.next) {
      if (known.name === name) return known.value;
      spendWork(1, 'a CSS selector');
    }
    const value = this.hasAttribute(element, name) ? this.#reader.value() : undefined;
    element.attributes = new CachedAttribute(name, value, element.attributes);
    return value;
  }

  /** Unlike `attribute`, this decodes nothing, but reads the tag anew at each call. */
  hasAttribute(element: ScannedElement, name: string): boolean {
    return this.#reader.findAttribute(element.attributesAt, name);
  }

  children(element: ScannedElement): ScannedElement[] {
    if (element.children !== null) return element.children;
    this.#readContent(element);
    const children: ScannedElement[] = [];
    for (let child = element.lastChild; child !== null; child = child.previous) children.push(child);
    return (element.children = children.reverse());
  }

  /** Returns all text within an element, with `br` in the place of each <br>. */
  text(element: ScannedElement, br = ''): string {
    this.#readContent(element);
    const last = element.lastText ?? this.#lastText;
    let whole = '';
    for (let text = element.textBefore; text !== last;) {
      text = text.next!;
      spendWork(2 + ((text.end - text.start) >> 2), 'a CSS selector');
      whole += text.within === 'br' ? br : (text.decoded ??= this.#decode(text));
    }
    return whole;
  }

  #decode({ start, end, within }: ScannedText): string {
    const text = this.#reader.slice(start, end);
    if (!text.includes('&')) return text;
    if (within === null) return parseFragment(text).text;
    return within === 'title' || within === 'textarea' ? parseFragment(`<${within}>${text}</${within}>`).text : text;
  }

  #readContent(element: ScannedElement): void {
    while (element.lastText === null && this.#advance(element));
  }

  /** Reads up to the next start tag, or the end of `within`. Returns false if nothing is left. */
  #advance(within: ScannedElement): boolean {
    const utf8 = this.#utf8;
    const { length } = this.#html;
    const count = this.#elementCount;
    let at = this.#at;
    if (at >= length || this.isCut) return false;
    do {
      // For a tag, the scanner may look through all elements that are open.
      spendWork(8 + (this.#current.depth >> 1), 'parsing HTML');
      const start = at;
      at = this.#findMarkup(start);
      if (at > start) this.#addText(start, at, null);
      if (at === length) break;
      const next = utf8[at + 1]!;
      if (isLetter(next)) at = this.#readStartTag(at + 1);
      else if (next === slash && isLetter(utf8[at + 2] ?? 0)) at = this.#readEndTag(at + 2);
      else at = this.#readComment(at);
    } while (at < length && this.#elementCount === count && within.lastText === null);
    this.#at = at;
    return true;
  }

  /** Returns the position of the next `<` that begins markup, or the end of the page. */
  #findMarkup(from: number): number {
    const utf8 = this.#utf8;
    for (let at = from; ; at++) {
      if (utf8[at] !== lessThan) at = this.#html.indexOf('<', at);
      if (at === -1) return utf8.length;
      const next = utf8[at + 1] ?? 0;
      if (next === slash || isLetter(next) || next === exclamationMark || next === questionMark) return at;
    }
  }

  /** Reads a comment, or other markup that is no tag, such as a doctype. */
  #readComment(at: number): number {
    const html = this.#html;
    if (html.startsWith('<![CDATA[', at)) {
      const end = this.#reader.after(']]>', at);
      if (this.#current.namespace !== 'html') this.#addText(at + '<![CDATA['.length, end - ']]>'.length, 'CDATA');
      return end;
    }
    const isComment = html.startsWith('<!--', at) && !html.startsWith('<!-->', at) && !html.startsWith('<!--->', at);
    if (!isComment) return this.#reader.after('>', at);
    commentEnd.lastIndex = at + '<!--'.length;
    return commentEnd.test(html) ? commentEnd.lastIndex : html.length;
  }

  #readStartTag(start: number): number {
    const reader = this.#reader;
    const nameEnd = reader.skipName(start);
    const end = reader.skipAttributes(nameEnd);
    const tag = this.#resolve(start, nameEnd);
    if (tag.name === 'plaintext') throw new IrregularMarkup();
    if (tag.name === 'form' && this.#findOpen('form') !== null) return end;
    const isRawText = tag.rawTextEnd !== null && this.#current.namespace === 'html';
    while (tag.closes?.has(this.#current.tag.name) === true) this.#close();
    this.#open(tag, nameEnd);
    if (tag.isVoid || (reader.isSelfClosing && this.#current.namespace !== 'html')) this.#close();
    return isRawText && !this.isCut ? this.#readRawText(tag.name, tag.rawTextEnd, end) : end;
  }

  /** Reads the content of an element such as <script>, and returns the position of its end tag. */
  #readRawText(name: string, endTag: RegExp, start: number): number {
    const html = this.#html;
    endTag.lastIndex = start;
    const end = endTag.exec(html)?.index;
    if (end === undefined || !html.startsWith('</', end)) throw new IrregularMarkup();
    this.#addText(start, end, name);
    return end;
  }

  #addText(start: number, end: number, within: string | null): void {
    this.#lastText = this.#lastText.next = new ScannedText(start, end, within);
  }

  /** Nearly every end tag closes the current element, and then needs no lookup. */
  #readEndTag(start: number): number {
    const end = this.#current.tag.skipEnding(this.#utf8, start);
    if (end === -1) return this.#readOtherEndTag(start);
    this.#close();
    return end;
  }

  #readOtherEndTag(start: number): number {
    const nameEnd = this.#reader.skipName(start);
    const end = this.#utf8[nameEnd] === greaterThan ? nameEnd + 1 : this.#reader.after('>', nameEnd);
    const tag = this.#resolve(start, nameEnd);
    const element = this.#findOpen(tag.name);
    if (element !== null) {
      while (element.lastText === null) this.#close();
    } else if (tag.name === 'p' || tag.name === 'br') {
      // Without a start tag, these two stand for an empty element without attributes.
      this.#open(tag, end - 1);
      this.#close();
    }
    return end;
  }

  /** Returns the tag that a name means within the current element. */
  #resolve(start: number, end: number): Tag {
    const tag = tagAt(this.#utf8, start, end);
    const { inSvg } = tag;
    const { namespace } = this.#current;
    if (inSvg !== tag && (namespace === 'svg' || this.#findOpen(inSvg.name) !== null)) return inSvg;
    return tag.name === 'image' && namespace === 'html' ? imgTag : tag;
  }

  #findOpen(name: string): ScannedElement | null {
    let element: ScannedElement | null = this.#current;
    while (element !== null && element.tag.name !== name) element = element.parent;
    return element;
  }

  #open(tag: Tag, attributesAt: number): void {
    const parent = this.#current;
    const element = new ScannedElement(tag, parent, attributesAt, this.#lastText);
    if (element.depth >= maxDepth) throw new IrregularMarkup();
    this.#elementCount++;
    this.#lastElement = this.#lastElement.following = element;
    this.#current = parent.lastChild = element;
    if (tag.name === 'br') this.#addText(0, 0, 'br');
  }

  #close(): void {
    this.#current.lastText = this.#lastText;
    this.#current = this.#current.parent!;
  }
}
