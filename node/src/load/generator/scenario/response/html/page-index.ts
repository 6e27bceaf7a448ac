import { maxDepth, maxElements } from './html-document.ts';
import { IrregularMarkup } from './tag-reader.ts';
import { type Namespace, Tag } from './tags.ts';

/** The number of an element in the order of its page, from 1. The parent of the top-level elements is `root`. */
export type ElementId = number;
export const root: ElementId = 0;

/** What a text is part of, if it is not the raw text of an element. */
export const ordinaryText = 0;
export const cdata = -1;
/** Only a page with very many comments or stray end tags has this many texts. */
const maxTexts = 4 * maxElements;

// All pages of a thread use the same tables, so that a scan leaves almost no garbage. They take memory only as far as a
// page has filled them.
const column = (rows: number): Int32Array => new Int32Array(rows + 1);
const tags = [new Tag('')];
const parents = column(maxElements);
const previousSiblings = column(maxElements);
const lastChildren = column(maxElements);
/** 1 for a <template> and all elements within it. */
const inTemplate = column(maxElements);
const attributePositions = column(maxElements);
/** Positions in the index's own list of cached attributes. */
const cachePositions = column(maxElements);
/** The number of texts before the start of an element, and before its end. The second is -1 while it is open. */
const textsBeforeStart = column(maxElements);
const textsBeforeEnd = column(maxElements);
const textStarts = column(maxTexts);
const textEnds = column(maxTexts);
const textOwners = column(maxTexts);
let pageCount = 0;

// This is a class because V8 watches object literals: if most survive one collection, as those of a half-read page do, it
// allocates all later ones in the old generation, which only full collections free.
export class CachedAttribute {
  readonly name: string;
  readonly value: string | undefined;
  readonly next: CachedAttribute | null;

  constructor(name: string, value: string | undefined, next: CachedAttribute | null) {
    this.name = name;
    this.value = value;
    this.next = next;
  }
}

/** The elements and texts that a scanner has found so far. An index is valid only until its thread creates the next. */
export class PageIndex {
  /** The last element so far, and so also the number of elements. */
  last = root;
  /** The innermost open element. */
  current = root;
  depth = 0;
  #textCount = 0;
  /** Not a literal, for the same reason as `CachedAttribute`. */
  readonly #cache: (CachedAttribute | null)[] = Array.of(null);
  readonly #page = ++pageCount;

  constructor() {
    lastChildren[root] = root;
    textsBeforeEnd[root] = -1;
  }

  get isValid(): boolean {
    return this.#page === pageCount;
  }

  /** Adds the element of a start tag, and closes the elements that this implies. Throws like `add`. */
  open(tag: Tag, attributesAt: number, isSelfClosing: boolean): void {
    while (tag.closes !== 0 && (tag.closes & tags[this.current]!.endBit) !== 0) this.close();
    this.add(tag, attributesAt);
    if (tag.isVoid || (isSelfClosing && this.namespace !== 'html')) this.close();
  }

  /** Adds an open element within the current one. Throws IrregularMarkup if it is nested too deeply. */
  add(tag: Tag, attributesAt: number): void {
    if (++this.depth >= maxDepth) throw new IrregularMarkup();
    const parent = this.current;
    const element = (this.current = ++this.last);
    tags[element] = tag;
    parents[element] = parent;
    previousSiblings[element] = lastChildren[parent]!;
    lastChildren[parent] = element;
    lastChildren[element] = root;
    inTemplate[element] = tag.name === 'template' ? 1 : inTemplate[parent]!;
    attributePositions[element] = attributesAt;
    cachePositions[element] = 0;
    textsBeforeStart[element] = this.#textCount;
    textsBeforeEnd[element] = -1;
    if (tag.name === 'br') this.addText(0, 0, element);
  }

  close(): void {
    textsBeforeEnd[this.current] = this.#textCount;
    this.current = parents[this.current]!;
    this.depth--;
  }

  /** Adds a range of the page as a text. Throws IrregularMarkup if the page has too many. */
  addText(start: number, end: number, owner: ElementId): void {
    const text = this.#textCount++;
    if (text === maxTexts) throw new IrregularMarkup();
    textStarts[text] = start;
    textEnds[text] = end;
    textOwners[text] = owner;
  }

  /** The namespace of the current element's content. */
  get namespace(): Namespace {
    let element = this.current;
    while (element !== root && tags[element]!.namespace === null) element = parents[element]!;
    return tags[element]!.namespace ?? 'html';
  }

  /** Returns the innermost open element with this name, or else `root`. */
  findOpen(name: string): ElementId {
    let element = this.current;
    while (element !== root && tags[element]!.name !== name) element = parents[element]!;
    return element;
  }

  tag(element: ElementId): Tag {
    return tags[element]!;
  }

  parent(element: ElementId): ElementId {
    return parents[element]!;
  }

  /** Returns `root` for a first child. */
  previousSibling(element: ElementId): ElementId {
    return previousSiblings[element]!;
  }

  children(element: ElementId): ElementId[] {
    const children: ElementId[] = [];
    for (let child = lastChildren[element]!; child !== root; child = previousSiblings[child]!) children.push(child);
    return children.reverse();
  }

  isOpen(element: ElementId): boolean {
    return textsBeforeEnd[element] === -1;
  }

  isInTemplate(element: ElementId): boolean {
    return inTemplate[parents[element]!] === 1;
  }

  /** Where the attributes of an element begin in the page. */
  attributesAt(element: ElementId): number {
    return attributePositions[element]!;
  }

  cachedAttributes(element: ElementId): CachedAttribute | null {
    return this.#cache[cachePositions[element]!] ?? null;
  }

  cacheAttributes(element: ElementId, first: CachedAttribute): void {
    cachePositions[element] = this.#cache.push(first) - 1;
  }

  /** Joins what `read` returns for each text within an element. A <br> is the owner of an empty text. */
  joinTexts(element: ElementId, read: (start: number, end: number, owner: ElementId) => string): string {
    const end = this.isOpen(element) ? this.#textCount : textsBeforeEnd[element]!;
    let whole = '';
    for (let text = textsBeforeStart[element]!; text < end; text++)
      whole += read(textStarts[text]!, textEnds[text]!, textOwners[text]!);
    return whole;
  }
}
