/** How htmlparser2 nests elements. A test compares these rules with the library's for every pair of names. */

import { spendWork } from '../../../../../lib/work-limit.ts';
import { parseFragment } from './libraries.ts';
import { IrregularMarkup } from './tag-reader.ts';

export type Namespace = 'html' | 'svg' | 'math';

const words = (text: string): readonly string[] => text.split(/\s+/);
const voidNames = words(`area base basefont br col command embed frame hr img input isindex keygen link meta param
  source track wbr`);
const rawTextNames = words('script style title textarea iframe noembed noframes xmp');
/** The elements of SVG and MathML that contain HTML. */
const integrationPoints = words('mi mo mn ms mtext annotation-xml foreignObject desc title');

/** A start tag on the left closes the current element for as long as its name is on the right. */
const impliedEnds: readonly (readonly [string, string])[] = [
  ['a', 'a'],
  ['li', 'li'],
  ['dd dt', 'dd dt'],
  ['rp rt', 'rp rt'],
  ['body', 'head link script'],
  ['tbody tfoot', 'thead tbody'],
  ['tr', 'tr th td'],
  ['td', 'thead th td'],
  ['th', 'th'],
  ['option', 'option'],
  ['optgroup', 'optgroup option'],
  ['button datalist input output select textarea', 'button datalist optgroup option select textarea'],
  ['h1 h2 h3 h4 h5 h6', 'h1 h2 h3 h4 h5 h6 p'],
  ['address article aside blockquote details div dl fieldset figcaption figure footer form header', 'p'],
  ['hr main nav ol p pre section table ul', 'p'],
];
/** Each of these names has a bit, so there must be no more than 31. */
const closable = [...new Set(impliedEnds.flatMap(([, ends]) => words(ends)))];
const endBitOf = (name: string): number => (closable.includes(name) ? 1 << closable.indexOf(name) : 0);
const closedBy = new Map(
  impliedEnds.flatMap(([starts, ends]) =>
    words(starts).map((name) => [name, words(ends).reduce((bits, end) => bits | endBitOf(end), 0)] as const),
  ),
);

/** A set of names in 30 bits. It contains its members, and other names that happen to share a bit with one of them. */
export type NameFilter = number;
export const anyName: NameFilter = -1;
export const noName: NameFilter = 0;

export function filterFor(names: Iterable<string>): NameFilter {
  let filter = noName;
  for (const name of names) {
    let hash = 0;
    for (let at = 0; at < name.length; at++) hash = (hash * 33 + name.charCodeAt(at)) % 65_521;
    filter |= 1 << (hash % 30);
  }
  return filter;
}

/** The name of an element with all rules for it, so that the scanner needs one lookup for each tag. */
export class Tag {
  readonly name: string;
  /** The length of the name in the page, or 0 if the tag does not come from one. */
  readonly byteLength: number;
  readonly bit: NameFilter;
  readonly isVoid: boolean;
  /** Whether the tag means the same in every place, and markup follows it. */
  readonly isPlain: boolean;
  /** The start tag closes the current element for as long as `closes` contains that element's `endBit`. */
  readonly closes: number;
  readonly endBit: number;
  /** The namespace of the content, or null if it is that of the parent. */
  readonly namespace: Namespace | null;
  /** Finds the end tag if the content is raw text. The library also takes two control characters for `<` and `/`. */
  readonly rawTextEnd: RegExp | null;
  #inSvg: Tag | null = null;

  constructor(name: string, byteLength = 0) {
    // V8 interns the keys of objects, and compares interned strings by their address.
    this.name = Object.keys({ [name]: true })[0]!;
    this.byteLength = byteLength;
    this.bit = filterFor([name]);
    this.isVoid = voidNames.includes(name);
    this.closes = closedBy.get(name) ?? 0;
    this.endBit = endBitOf(name);
    this.namespace = name === 'svg' || name === 'math' ? name : integrationPoints.includes(name) ? 'html' : null;
    this.rawTextEnd = rawTextNames.includes(name) ? new RegExp(`[<\x1c][/\x0f]${name}[ \t\n\f\r/>]`, 'gi') : null;
    this.isPlain =
      byteLength > 0 &&
      this.rawTextEnd === null &&
      !['plaintext', 'form', 'image'].includes(name) &&
      this.inSvg === this;
  }

  /** The same tag as SVG spells it, such as `clipPath`. */
  get inSvg(): Tag {
    if (this.#inSvg !== null) return this.#inSvg;
    const name = parseFragment(`<svg><${this.name}>`).lastTagName;
    return (this.#inSvg = name === this.name ? this : new Tag(name));
  }
}

/** A page can invent any number of names, of any length. */
const maxNodes = 5_000;
const maxNameBytes = 100;
/**
 * The spellings of names that pages have used, as a tree with a level for each byte. A node is a row of 256 children, of
 * which 0 means none.
 */
const children = new Uint16Array(maxNodes * 256);
let tagOfNode: (Tag | null)[] = [null];

/** Returns a known tag whose name the page has at `start`, or null. The name in the page may be longer. */
export function knownTagAt(utf8: Buffer, start: number): Tag | null {
  const { length } = utf8;
  let node = 0;
  for (let at = start; at < length; at++) {
    const child = children[(node << 8) | utf8[at]!]!;
    if (child === 0) break;
    node = child;
  }
  return tagOfNode[node] ?? null;
}

/** Returns the tag whose name, in any letter case, is a range of UTF-8. Throws IrregularMarkup for a very long name. */
export function tagAt(utf8: Buffer, start: number, end: number): Tag {
  if (end - start > maxNameBytes) throw new IrregularMarkup();
  if (tagOfNode.length + maxNameBytes > maxNodes) {
    children.fill(0);
    tagOfNode = [null];
  }
  let node = 0;
  for (let at = start; at < end; at++) node = children[(node << 8) | utf8[at]!] ||= addNode();
  return (tagOfNode[node] ??= new Tag(utf8.toString('utf8', start, end).toLowerCase(), end - start));
}

function addNode(): number {
  spendWork(50, 'parsing HTML');
  return tagOfNode.push(null) - 1;
}
