import { spendWork } from '../../../../../lib/work-limit.ts';
import { maxElements } from './html-document.ts';
import { parseFragment } from './libraries.ts';
import { CachedAttribute, cdata, type ElementId, ordinaryText, PageIndex, root } from './page-index.ts';
import { IrregularMarkup, TagReader } from './tag-reader.ts';
import { anyName, knownTagAt, type NameFilter, noName, Tag, tagAt } from './tags.ts';

const imgTag = new Tag('img');
const commentEnd = /--!?>/g;
const space = 0x20;
const exclamationMark = 0x21;
const slash = 0x2f;
const lessThan = 0x3c;
const greaterThan = 0x3e;
const questionMark = 0x3f;
const isLetter = (code: number): boolean => (code | 0x20) >= 0x61 && (code | 0x20) <= 0x7a;

/**
 * Finds the same elements as `HtmlDocument`, but reads only as far as its callers ask, and decodes only the attributes
 * and texts that they use. All methods may throw LimitExceeded or IrregularMarkup. After that, and once its index is no
 * longer valid, the scanner is unusable.
 */
export class PageScanner {
  readonly index = new PageIndex();
  readonly #utf8: Buffer;
  readonly #reader: TagReader;
  /** The texts with entities, by their position. */
  readonly #decoded = new Map<number, string>();
  #at = 0;

  constructor(utf8: Buffer) {
    this.#utf8 = utf8;
    this.#reader = new TagReader(utf8);
  }

  /** Whether the scanner has reached `maxElements`, where it stops. */
  get isCut(): boolean {
    return this.index.last >= maxElements;
  }

  /** Returns the next element in the order of the page that passes the filter, or `root` after the last one. */
  next(after: ElementId, names = anyName): ElementId {
    const { index } = this;
    let element = after;
    while (element < index.last) if ((index.tag(++element).bit & names) !== 0) return element;
    return this.#advance(root, names);
  }

  attribute(element: ElementId, name: string): string | undefined {
    if (this.#utf8[this.index.attributesAt(element)] === greaterThan) return undefined;
    const first = this.index.cachedAttributes(element);
    for (let known = first; known !== null; known = known.next) {
      if (known.name === name) return known.value;
      spendWork(1, 'a CSS selector');
    }
    const value = this.hasAttribute(element, name) ? this.#reader.value() : undefined;
    this.index.cacheAttributes(element, new CachedAttribute(name, value, first));
    return value;
  }

  /** Unlike `attribute`, this decodes nothing, but reads the tag anew at each call. */
  hasAttribute(element: ElementId, name: string): boolean {
    return this.#reader.findAttribute(this.index.attributesAt(element), name);
  }

  /** Returns a function that reads the attributes of an element, even after the index has become invalid. */
  attributesOf(element: ElementId): (name: string) => string | undefined {
    const start = this.index.attributesAt(element);
    return (name) => (this.#reader.findAttribute(start, name) ? this.#reader.value() : undefined);
  }

  /** Reads up to the end of an element, which takes less time than asking for each element within it. */
  readContent(element: ElementId): void {
    this.#advance(element, noName);
  }

  children(element: ElementId): ElementId[] {
    this.readContent(element);
    return this.index.children(element);
  }

  /** Returns all text within an element, with `br` in the place of each <br>. */
  text(element: ElementId, br = ''): string {
    this.readContent(element);
    return this.index.joinTexts(element, (start, end, owner) => {
      spendWork(2 + ((end - start) >> 2), 'a CSS selector');
      const within = owner === cdata ? 'CDATA' : this.index.tag(owner).name;
      return within === 'br' ? br : this.#decode(start, end, within);
    });
  }

  /** `within` is empty for ordinary text. */
  #decode(start: number, end: number, within: string): string {
    const text = this.#reader.slice(start, end);
    if (!text.includes('&') || !['', 'title', 'textarea'].includes(within)) return text;
    if (!this.#decoded.has(start))
      this.#decoded.set(start, parseFragment(within === '' ? text : `<${within}>${text}</${within}>`).text);
    return this.#decoded.get(start)!;
  }

  /** Reads up to the next element that passes the filter, and returns it. Returns `root` if `within` ends first. */
  #advance(within: ElementId, names: NameFilter): ElementId {
    const { index } = this;
    while (this.#at < this.#utf8.length && !this.isCut && index.isOpen(within)) {
      const { last } = index;
      if (!this.#readUsualTags(within, names)) this.#readAnyMarkup();
      if (index.last > last && (index.tag(index.last).bit & names) !== 0) return index.last;
    }
    return root;
  }

  /**
   * Reads texts and tags for as long as no special rule applies, as for nearly all of a page. Returns true where
   * `#advance` must stop, and false if it leaves what follows to `#readAnyMarkup`.
   */
  #readUsualTags(within: ElementId, names: NameFilter): boolean {
    const { index } = this;
    const utf8 = this.#utf8;
    let at = this.#at;
    let isDone = false;
    let count = 0;
    for (const { length } = utf8; at < length && !isDone; count++) {
      const start = utf8[at] === lessThan ? at : this.#reader.indexOf('<', at);
      if (start === -1) break;
      const isEndTag = utf8[start + 1] === slash;
      const nameStart = isEndTag ? start + 2 : start + 1;
      const tag = knownTagAt(utf8, nameStart);
      if (tag === null || !tag.isPlain) break;
      const nameEnd = nameStart + tag.byteLength;
      const code = utf8[nameEnd];
      const { current } = index;
      if (isEndTag ? code !== greaterThan || tag !== index.tag(current) : code !== greaterThan && code !== space) break;
      if (start > at) index.addText(at, start, ordinaryText);
      at = code === greaterThan ? nameEnd + 1 : this.#reader.skipAttributes(nameEnd);
      if (isEndTag) {
        index.close();
        isDone = current === within;
      } else {
        index.open(tag, nameEnd, code === space && this.#reader.isSelfClosing);
        isDone = (tag.bit & names) !== 0 || index.last >= maxElements || !index.isOpen(within);
      }
    }
    this.#at = at;
    spendWork(8 * count, 'parsing HTML');
    return isDone;
  }

  /** Reads the next text and the markup after it. */
  #readAnyMarkup(): void {
    const utf8 = this.#utf8;
    // For a tag, the scanner may look through all elements that are open.
    spendWork(8 + (this.index.depth >> 1), 'parsing HTML');
    const at = this.#findMarkup(this.#at);
    if (at > this.#at) this.index.addText(this.#at, at, ordinaryText);
    const next = utf8[at + 1] ?? 0;
    if (at === utf8.length) this.#at = at;
    else if (isLetter(next)) this.#at = this.#readStartTag(at + 1);
    else if (next === slash && isLetter(utf8[at + 2] ?? 0)) this.#at = this.#readEndTag(at + 2);
    else this.#at = this.#readComment(at);
  }

  /** Returns the position of the next `<` that begins markup, or the end of the page. */
  #findMarkup(from: number): number {
    const utf8 = this.#utf8;
    for (let at = from; ; at++) {
      if (utf8[at] !== lessThan) at = this.#reader.indexOf('<', at);
      if (at === -1) return utf8.length;
      const next = utf8[at + 1] ?? 0;
      if (next === slash || isLetter(next) || next === exclamationMark || next === questionMark) return at;
    }
  }

  /** Reads a comment, or other markup that is no tag, such as a doctype. */
  #readComment(at: number): number {
    const reader = this.#reader;
    if (reader.startsWith('<![CDATA[', at)) {
      const end = reader.after(']]>', at);
      if (this.index.namespace !== 'html') this.index.addText(at + '<![CDATA['.length, end - ']]>'.length, cdata);
      return end;
    }
    const isComment =
      reader.startsWith('<!--', at) && !reader.startsWith('<!-->', at) && !reader.startsWith('<!--->', at);
    if (!isComment) return reader.after('>', at);
    return reader.match(commentEnd, at + '<!--'.length) === null ? this.#utf8.length : commentEnd.lastIndex;
  }

  #readStartTag(start: number): number {
    const nameEnd = this.#reader.skipName(start);
    const end = this.#reader.skipAttributes(nameEnd);
    const tag = this.#resolve(start, nameEnd);
    if (tag.name === 'plaintext') throw new IrregularMarkup();
    if (tag.name === 'form' && this.index.findOpen('form') !== root) return end;
    const isRawText = tag.rawTextEnd !== null && this.index.namespace === 'html';
    this.index.open(tag, nameEnd, this.#reader.isSelfClosing);
    return isRawText && !this.isCut ? this.#readRawText(tag.rawTextEnd, end) : end;
  }

  /** Reads the content of an element such as <script>, and returns the position of its end tag. */
  #readRawText(endTag: RegExp, start: number): number {
    const end = this.#reader.match(endTag, start)?.index;
    if (end === undefined || !this.#reader.startsWith('</', end)) throw new IrregularMarkup();
    this.index.addText(start, end, this.index.last);
    return end;
  }

  #readEndTag(start: number): number {
    const { index } = this;
    const nameEnd = this.#reader.skipName(start);
    const end = this.#utf8[nameEnd] === greaterThan ? nameEnd + 1 : this.#reader.after('>', nameEnd);
    const tag = this.#resolve(start, nameEnd);
    const element = index.findOpen(tag.name);
    if (element !== root) {
      while (index.isOpen(element)) index.close();
    } else if (tag.name === 'p' || tag.name === 'br') {
      // Without a start tag, these two stand for an empty element without attributes.
      index.add(tag, end - 1);
      index.close();
    }
    return end;
  }

  /** Returns the tag that a name means within the current element. */
  #resolve(start: number, end: number): Tag {
    const { index } = this;
    const tag = tagAt(this.#utf8, start, end);
    const { inSvg } = tag;
    if (inSvg !== tag && (index.namespace === 'svg' || index.findOpen(inSvg.name) !== root)) return inSvg;
    return tag.name === 'image' && index.namespace === 'html' ? imgTag : tag;
  }
}
