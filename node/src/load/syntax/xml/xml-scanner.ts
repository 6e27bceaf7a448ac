import { nodeTypes } from './xml-node.ts';

// Reads the ordinary XML of services several times faster than the parser, and builds no tree of its own. It gives up
// on all else, such as a DTD, a name beyond ASCII or any mistake, so the parser alone decides what is malformed.

/** Takes the nodes of a document in their order. */
export interface XmlBuilder {
  /** `attributes` alternates between names and values. */
  open(name: string, attributes: readonly string[]): void;
  add(type: number, name: string, value: string): void;
  close(): void;
}

const declaration =
  /^<\?xml +version=(["'])1\.\d+\1(?: +encoding=(["'])[A-Za-z][\w.-]*\2)?(?: +standalone=(["'])(?:yes|no)\3)? *\?>/;
const forbidden = /[\0-\x08\v\f\x0e-\x1f\ufffe\uffff]/;
/** Each attribute is compared with all earlier ones of its element. */
const maxAttributes = 64;
const unusual = -1;

/** The classes of ASCII characters. */
const [inName, startsName] = [1, 2];
const classes = Uint8Array.from({ length: 128 }, (_, code) => {
  const character = String.fromCharCode(code);
  return /[A-Za-z_:]/.test(character) ? startsName : /[\d.-]/.test(character) ? inName : 0;
});

/** Returns false if it has given up, which leaves the builder unusable. The lines of `text` must end in \n alone. */
export const scanXml = (text: string, builder: XmlBuilder, maxDepth: number): boolean =>
  !forbidden.test(text) && text.isWellFormed() && new Scanner(text, builder).scan(maxDepth);

/** Its private methods return the position after what they have read, or `unusual`. */
class Scanner {
  readonly #source: string;
  readonly #builder: XmlBuilder;
  readonly #open: string[] = [];
  #hasRoot = false;
  /** Text and CDATA in a row make one node. */
  #text: string | null = null;

  constructor(source: string, builder: XmlBuilder) {
    this.#source = source;
    this.#builder = builder;
  }

  scan(maxDepth: number): boolean {
    const source = this.#source;
    let at = declaration.exec(source)?.[0].length ?? 0;
    while (at !== unusual && this.#open.length < maxDepth) {
      at = this.#open.length === 0 ? this.#spaces(at) : this.#characters(at);
      if (at === source.length) return this.#hasRoot;
      if (at === unusual || source[at] !== '<') return false;
      const next = source[at + 1];
      at = next === '/' ? this.#endTag(at + 2) : next === '!' ? this.#section(at) : this.#startTag(at + 1);
    }
    return false;
  }

  #characters(from: number): number {
    if (this.#source[from] === '<') return from;
    const to = this.#source.indexOf('<', from);
    if (to === -1) return unusual;
    const raw = this.#source.slice(from, to);
    const text = raw.includes(']]>') ? null : expanded(raw);
    if (text === null) return unusual;
    this.#text = (this.#text ?? '') + text;
    return to;
  }

  #endText(): void {
    if (this.#text !== null) this.#builder.add(nodeTypes.text, '', this.#text);
    this.#text = null;
  }

  /** Reads a comment or CDATA. */
  #section(from: number): number {
    const source = this.#source;
    if (source.startsWith('<!--', from)) {
      const to = source.indexOf('--', from + 4);
      if (to === -1 || source[to + 2] !== '>') return unusual;
      this.#endText();
      this.#builder.add(nodeTypes.comment, '', source.slice(from + 4, to));
      return to + 3;
    }
    const to = source.indexOf(']]>', from);
    if (to === -1 || this.#open.length === 0 || !source.startsWith('<![CDATA[', from)) return unusual;
    this.#text = (this.#text ?? '') + source.slice(from + 9, to);
    return to + 3;
  }

  #startTag(from: number): number {
    const source = this.#source;
    let end = this.#name(from);
    if (end === unusual || (this.#hasRoot && this.#open.length === 0)) return unusual;
    const name = source.slice(from, end);
    const attributes: string[] = [];
    let at = this.#spaces(end);
    for (; source[at] !== '>' && source[at] !== '/'; at = this.#spaces(end))
      if (at === end || (end = this.#attribute(at, attributes)) === unusual) return unusual;
    this.#hasRoot = true;
    this.#endText();
    this.#builder.open(name, attributes);
    if (source[at] === '>') {
      this.#open.push(name);
      return at + 1;
    }
    this.#builder.close();
    return source[at + 1] === '>' ? at + 2 : unusual;
  }

  #attribute(from: number, attributes: string[]): number {
    const source = this.#source;
    const equals = this.#name(from);
    const quote = source[equals + 1];
    if (source[equals] !== '=' || (quote !== '"' && quote !== "'")) return unusual;
    const to = source.indexOf(quote, equals + 2);
    if (to === -1 || attributes.length === 2 * maxAttributes) return unusual;
    const name = source.slice(from, equals);
    for (let at = 0; at < attributes.length; at += 2) if (attributes[at] === name) return unusual;
    const value = attributeValue(source.slice(equals + 2, to));
    if (value === null || (name === 'xml:space' && value !== 'preserve')) return unusual;
    attributes.push(name, value);
    return to + 1;
  }

  #endTag(from: number): number {
    const name = this.#open.pop();
    if (name === undefined || !this.#source.startsWith(name, from)) return unusual;
    this.#endText();
    this.#builder.close();
    const at = this.#spaces(from + name.length);
    return this.#source[at] === '>' ? at + 1 : unusual;
  }

  #name(from: number): number {
    const source = this.#source;
    if (classes[source.charCodeAt(from)] !== startsName) return unusual;
    let at = from + 1;
    while (classes[source.charCodeAt(at)]! >= inName) at++;
    return at;
  }

  #spaces(from: number): number {
    const source = this.#source;
    let at = from;
    // All other control characters are `forbidden`.
    while (at < source.length && source.charCodeAt(at) <= 0x20) at++;
    return at;
  }
}

function attributeValue(raw: string): string | null {
  if (!/[<&\t\n]/.test(raw)) return raw;
  return raw.includes('<') ? null : expanded(raw.replace(/[\t\n]/g, ' '));
}

const entities = new Map(Object.entries({ amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }));

/** Replaces the references in a text. Returns null if one is invalid. */
function expanded(raw: string): string | null {
  let text = '';
  let from = 0;
  for (let at = raw.indexOf('&'); at !== -1; at = raw.indexOf('&', from)) {
    const end = raw.indexOf(';', at);
    const name = raw.slice(at + 1, end);
    const character = entities.get(name) ?? numbered(name);
    if (end === -1 || character === null) return null;
    text += raw.slice(from, at) + character;
    from = end + 1;
  }
  return from === 0 ? raw : text + raw.slice(from);
}

function numbered(reference: string): string | null {
  if (!/^#(?:\d{1,6}|x[\dA-Fa-f]{1,5})$/.test(reference)) return null;
  const character = String.fromCodePoint(Number(`0${reference.slice(1)}`));
  return forbidden.test(character) || !character.isWellFormed() ? null : character;
}
