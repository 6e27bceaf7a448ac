import { spendWork } from '../../../lib/work-limit.ts';

/** The numbers that the DOM gives the kinds of nodes. */
export const nodeTypes = { element: 1, attribute: 2, text: 3, instruction: 7, comment: 8, document: 9 } as const;

export class Attributes {
  readonly nodes: readonly XmlNode[];
  readonly length: number;

  constructor(nodes: readonly XmlNode[]) {
    this.nodes = nodes;
    this.length = nodes.length;
  }

  item(index: number): XmlNode | undefined {
    return this.nodes[index];
  }
}

const noAttributes = new Attributes([]);

/** The nodes of a document share their names, because collecting the garbage of a tree costs as much as building it. */
export interface XmlName {
  readonly whole: string;
  readonly prefix: string;
  readonly local: string;
}

export function splitName(whole: string): XmlName {
  const colon = whole.indexOf(':');
  return { whole, prefix: whole.slice(0, Math.max(0, colon)), local: whole.slice(colon + 1) };
}

export const noName = splitName('');

/** A node of an XML document. It has the part of the DOM that the XPath library reads, under the DOM's names. */
export class XmlNode {
  readonly nodeType: number;
  readonly nodeValue: string;
  readonly parentNode: XmlNode | null;
  namespaceURI = '';
  /** Whether the node has a prefix and a sibling has its name without one, as `atom:link` beside `link`. */
  needsPrefix = false;
  attributes = noAttributes;
  firstChild: XmlNode | null = null;
  previousSibling: XmlNode | null = null;
  nextSibling: XmlNode | null = null;
  readonly position: number;
  readonly #name: XmlName;

  constructor(type: number, name = noName, value = '', parent: XmlNode | null = null, position = 0) {
    this.nodeType = type;
    this.#name = name;
    this.nodeValue = value;
    this.parentNode = parent;
    this.position = position;
  }

  get nodeName(): string {
    return this.#name.whole;
  }

  get prefix(): string {
    return this.#name.prefix;
  }

  get localName(): string {
    return this.#name.local;
  }

  get ownerDocument(): XmlNode | null {
    spendWork(1, 'an XPath');
    return this.parentNode?.ownerDocument ?? this.parentNode;
  }

  get ownerElement(): XmlNode | null {
    return this.parentNode;
  }

  get value(): string {
    return this.nodeValue;
  }

  /** The value of the node, or all text within it. */
  get text(): string {
    let text = this.nodeValue;
    spendWork(12 + text.length, 'an XPath');
    for (let child = this.firstChild; child !== null; child = child.nextSibling) {
      if (child.nodeType === nodeTypes.element || child.nodeType === nodeTypes.text) text += child.text;
      else spendWork(1, 'an XPath');
    }
    return text;
  }

  getAttributeNodeNS(namespace: string, name: string): XmlNode | null {
    spendWork(2 + this.attributes.length, 'an XPath');
    return this.attributes.nodes.find((each) => each.localName === name && each.namespaceURI === namespace) ?? null;
  }

  /** Returns the DOM's flag for "follows" or "precedes". */
  compareDocumentPosition(other: XmlNode): number {
    spendWork(4, 'an XPath');
    return other.position > this.position ? 4 : 2;
  }
}
