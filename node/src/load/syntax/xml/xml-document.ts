import type * as parseXml from '@rgrove/parse-xml';
import { requirePackage } from '../../../lib/process/require-package.ts';
import { isStackOverflow, spendWork } from '../../../lib/work-limit.ts';
import { Attributes, nodeTypes, noName, splitName, XmlNode, type XmlName } from './xml-node.ts';
import { scanXml, type XmlBuilder } from './xml-scanner.ts';

const maxDepth = 512;
const maxNodes = 200_000;
const tooDeep = `XML that is nested more than ${maxDepth} deep`;

let parser: typeof parseXml | undefined;

/** Loads the parser on the first call. Plans that need it call this before the run. */
export const xmlParser = (): typeof parseXml => (parser ??= requirePackage('@rgrove/parse-xml') as typeof parseXml);

/**
 * Parses well-formed XML, or says what the text is instead, without quoting it. The parser skips a DTD, so it neither
 * expands nor fetches the entities that a document declares.
 */
export const readXml = (text: string): parseXml.XmlDocument | string =>
  readWith((source) => scanTree(source) ?? parse(source), text);

/** Like `readXml`, but returns the document as XPath sees it. */
export const readXmlDocument = (text: string): XmlDocument | string =>
  readWith((source) => {
    const scanned = new XmlDocument();
    if (scanXml(source, scanned, maxDepth)) return scanned;
    const parsed = parse(source);
    return typeof parsed === 'string' ? parsed : new XmlDocument(parsed);
  }, text);

function readWith<Document>(read: (source: string) => Document, text: string): Document | string {
  const source = text.trimStart();
  if (!source.startsWith('<')) return 'a body that is not XML';
  spendWork(8 * source.length, 'parsing XML');
  if (hasTooManyNodes(source)) return `XML with more than ${maxNodes.toLocaleString('en')} elements and attributes`;
  // The parser's own conversion of line breaks takes quadratic time.
  return read(source.includes('\r') ? source.replace(/\r\n?/g, '\n') : source);
}

/** Builds the parser's tree with the quicker scanner. Returns null if the scanner gives up. */
function scanTree(source: string): parseXml.XmlDocument | null {
  const library = xmlParser();
  const document = new library.XmlDocument();
  let parent: Parent = document;
  const append = <Child extends parseXml.XmlNode>(child: Child): Child => {
    child.parent = parent;
    (parent.children as parseXml.XmlNode[]).push(child);
    return child;
  };
  const builder: XmlBuilder = {
    open(name, attributes) {
      const element = (parent = append(new library.XmlElement(name)));
      for (let at = 0; at < attributes.length; at += 2) element.attributes[attributes[at]!] = attributes[at + 1]!;
    },
    add: (type, _name, value) =>
      void append(type === nodeTypes.text ? new library.XmlText(value) : new library.XmlComment(value)),
    close: () => void (parent = parent.parent!),
  };
  return scanXml(source, builder, maxDepth) ? document : null;
}

function parse(source: string): parseXml.XmlDocument | string {
  try {
    const parsed = xmlParser().parseXml(source, { preserveComments: true });
    return isDeeperThan(maxDepth, parsed) ? tooDeep : parsed;
  } catch (error) {
    if (isStackOverflow(error)) return tooDeep;
    if (!(error instanceof xmlParser().XmlError)) throw error;
    const found = error.message.startsWith('Named entity')
      ? 'XML with an entity that tutti does not expand'
      : 'malformed XML';
    return `${found} (line ${error.line}, column ${error.column})`;
  }
}

/** Estimates the number from the text, because the parser cannot be stopped halfway. */
function hasTooManyNodes(text: string): boolean {
  if (text.length < 2 * maxNodes) return false;
  const start = /<[^/]|=\s*["']/g;
  let count = 0;
  while (count <= maxNodes && start.test(text)) count++;
  return count > maxNodes;
}

type Parent = parseXml.XmlDocument | parseXml.XmlElement;

const isDeeperThan = (depth: number, { children }: Parent): boolean =>
  depth < 0 || children.some((child) => 'children' in child && isDeeperThan(depth - 1, child));

const isDeclaration = (name: string): boolean => name === 'xmlns' || name.startsWith('xmlns:');

/** A parsed document as XPath sees it: linked nodes with their namespaces. */
export class XmlDocument implements XmlBuilder {
  readonly root = new XmlNode(nodeTypes.document);
  /** The first namespace that each prefix has anywhere in the document. */
  readonly namespaces = new Map([['xml', 'http://www.w3.org/XML/1998/namespace']]);
  readonly #inScope = new Map(this.namespaces);
  /** The namespaces that the open elements have replaced, the innermost last. */
  readonly #hidden: { readonly depth: number; readonly prefix: string; readonly namespace: string }[] = [];
  readonly #names = new Map<string, XmlName>();
  #depth = 0;
  #nodes = 0;
  /** The innermost open element, and its last child so far. */
  #parent = this.root;
  #last: XmlNode | null = null;

  constructor(parsed?: Parent) {
    if (parsed !== undefined) this.#addChildren(parsed);
  }

  open(name: string, attributes: readonly string[]): void {
    this.#depth++;
    for (let at = 0; at < attributes.length; at += 2)
      if (isDeclaration(attributes[at]!)) this.#declare(attributes[at]!.slice('xmlns:'.length), attributes[at + 1]!);
    this.add(nodeTypes.element, name, '');
    this.#parent = this.#last!;
    this.#last = null;
    if (attributes.length === 0) return;
    const nodes: XmlNode[] = [];
    for (let at = 0; at < attributes.length; at += 2)
      if (!isDeclaration(attributes[at]!))
        nodes.push(this.#node(nodeTypes.attribute, attributes[at]!, attributes[at + 1]!));
    // A list that has grown keeps room for 16 more items, unlike its copy.
    this.#parent.attributes = new Attributes(nodes.slice());
    if (nodes.some(({ prefix }) => prefix !== '')) markAmbiguous(nodes);
  }

  add(type: number, name: string, value: string): void {
    const node = this.#node(type, name, value);
    node.previousSibling = this.#last;
    if (this.#last === null) this.#parent.firstChild = node;
    else this.#last.nextSibling = node;
    this.#last = node;
  }

  close(): void {
    markAmbiguousChildren(this.#parent);
    while (this.#hidden.at(-1)?.depth === this.#depth) {
      const { prefix, namespace } = this.#hidden.pop()!;
      this.#inScope.set(prefix, namespace);
    }
    this.#depth--;
    this.#last = this.#parent;
    this.#parent = this.#parent.parentNode!;
  }

  #declare(prefix: string, namespace: string): void {
    this.#hidden.push({ depth: this.#depth, prefix, namespace: this.#inScope.get(prefix) ?? '' });
    this.#inScope.set(prefix, namespace);
    if (!this.namespaces.has(prefix)) this.namespaces.set(prefix, namespace);
  }

  #addChildren({ children }: Parent): void {
    for (const child of children) {
      if ('children' in child) {
        this.open(child.name, Object.entries(child.attributes).flat());
        this.#addChildren(child);
        this.close();
      } else if ('text' in child) this.add(nodeTypes.text, '', child.text);
      else {
        const { name = '', content } = child as { readonly name?: string; readonly content: string };
        this.add(name === '' ? nodeTypes.comment : nodeTypes.instruction, name, content);
      }
    }
  }

  #node(type: number, name: string, value: string): XmlNode {
    let shared = name === '' ? noName : this.#names.get(name);
    if (shared === undefined) this.#names.set(name, (shared = splitName(name)));
    const node = new XmlNode(type, shared, value, this.#parent, ++this.#nodes);
    if (type === nodeTypes.element || node.prefix !== '') node.namespaceURI = this.#inScope.get(node.prefix) ?? '';
    return node;
  }
}

/** Only children with different prefixes can be ambiguous, and most elements have none. */
function markAmbiguousChildren({ firstChild }: XmlNode): void {
  let prefix: string | undefined;
  let other = firstChild;
  while (other !== null && (other.nodeName === '' || other.prefix === (prefix ??= other.prefix)))
    other = other.nextSibling;
  if (other === null) return;
  const children = [];
  for (let child = firstChild; child !== null; child = child.nextSibling) children.push(child);
  markAmbiguous(children);
}

function markAmbiguous(siblings: readonly XmlNode[]): void {
  const namespaces = new Map(siblings.map((each) => [each.nodeName, each.namespaceURI]));
  for (const node of siblings)
    node.needsPrefix =
      node.prefix !== '' && (namespaces.get(node.localName) ?? node.namespaceURI) !== node.namespaceURI;
}
