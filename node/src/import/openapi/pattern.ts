import { createContext, Script } from 'node:vm';
import { type AST, RegExpParser } from '@eslint-community/regexpp';
import { getOrAdd } from '../../lib/collections.ts';

/** The characters to try, in order of preference. The last ones are for patterns in non-Latin alphabets. */
const alphabet = Array.from(
  'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ1234567890-_.!@#$%&*+=:/?,;~^|()[]{}<>\'"`\\ éÉαжЖאبあア中한\t\n',
);
/** Limits the work on a pattern such as `(a{1000}){1000}`. */
const maxSteps = 20_000;
/** A pattern from a file may backtrack for hours, so it runs in a `vm` script, which has a timeout. */
const matching = { script: new Script('regex.test(text)'), context: createContext({}), timeout: 1000 };

const posixClasses: Readonly<Record<string, string>> = {
  alpha: 'A-Za-z',
  alnum: 'A-Za-z0-9',
  digit: '0-9',
  xdigit: '0-9A-Fa-f',
  lower: 'a-z',
  upper: 'A-Z',
  space: '\\s',
};

/** The `pattern` of a schema. An invalid pattern matches nothing and yields no texts. */
export class Pattern {
  #regex: RegExp | null = null;
  #tree: AST.Pattern | null = null;

  constructor(written: string) {
    // Documents are generated from Python, Java, Go and Ruby, and keep their dialects.
    const source = written
      .replace(/^\/(\^.*\$)\/[gimu]*$/s, '$1')
      .replace(/^(\^?)\(\?[imsu]+\)/, '$1')
      .replaceAll('(?P<', '(?<')
      .replace(/\[:(\w+):\]|\\p\{(Alpha|Alnum|X?Digit)\}/g, (all, inClass?: string, alone?: string) =>
        alone === undefined ? (posixClasses[inClass!] ?? all) : alone.endsWith('Digit') ? '\\d' : '\\p{L}',
      )
      .replace(/\\./gs, inJavaScript);
    for (const unicode of [true, false]) {
      try {
        this.#regex = new RegExp(source, (unicode ? 'u' : '') + (/^\^?\(\?[msu]*i/.test(written) ? 'i' : ''));
        this.#tree = new RegExpParser().parsePattern(source, 0, source.length, { unicode });
        return;
      } catch {
        this.#regex = null;
      }
    }
  }

  matches(text: string): boolean {
    if (this.#regex === null) return false;
    try {
      Object.assign(matching.context, { regex: this.#regex, text });
      return matching.script.runInContext(matching.context, { timeout: matching.timeout }) === true;
    } catch {
      this.#regex = null;
      return false;
    }
  }

  /** Yields a few texts that probably match and have a length within the bounds. Each `nth` gives other texts. */
  *texts(minLength: number, maxLength: number, nth: number): Generator<string> {
    for (const length of new Set([1, 8, 16].map((each) => Math.min(Math.max(each, minLength), maxLength))))
      for (let choice = 0; choice < 4 && this.#regex !== null; choice++) {
        const write = (extra: number): string => new Writer(this.#regex!.flags, choice, nth, extra).write(this.#tree!);
        const shortest = write(0);
        const text = shortest.length < length ? write(length - shortest.length) : shortest;
        // A pattern without anchors allows more text beside the match.
        yield* new Set([text, text.padEnd(length, 'a'), text.padStart(length, 'a'), shortest]);
      }
  }
}

/** Translates an escape from another dialect. With the flag `u`, a needless escape such as `\-` is an error. */
function inJavaScript(escape: string): string {
  if (escape === '\\A') return '^';
  if (/[zZ]/.test(escape)) return '$';
  return /[^\w^$\\.*+?()[\]{}|/]/.test(escape) ? `\\u${escape.charCodeAt(1).toString(16).padStart(4, '0')}` : escape;
}

/** Writes one text for a pattern. */
class Writer {
  readonly #flags: string;
  readonly #choice: number;
  readonly #groups = new Map<AST.Node, string>();
  readonly #allowed = new Map<AST.Node, readonly string[]>();
  /** The characters that lookaheads such as `(?=.*\d)` ask for. */
  readonly #wished: string[] = [];
  #nth: number;
  /** How many characters repetitions still have to add to the shortest text. */
  #extra: number;
  #steps = 0;

  constructor(flags: string, choice: number, nth: number, extra: number) {
    this.#flags = flags;
    this.#choice = choice;
    this.#nth = nth;
    this.#extra = extra;
  }

  write(node: AST.Node): string {
    if (++this.#steps > maxSteps) return '';
    if (node.type === 'Character') return String.fromCodePoint(node.value);
    if (node.type === 'CharacterClass' || node.type === 'CharacterSet') return this.#character(node);
    if (node.type === 'Quantifier') return this.#repeat(node);
    if (node.type === 'Backreference') return this.#groups.get([node.resolved].flat()[0]!) ?? '';
    if (node.type === 'Alternative') return node.elements.map((each) => this.write(each)).join('');
    if (node.type === 'Assertion') {
      if (node.kind === 'lookahead' && !node.negate) {
        const wisher = new Writer(this.#flags, this.#choice, 0, 0);
        wisher.#steps = this.#steps;
        this.#wished.push(...Array.from(wisher.write(node.alternatives[0]!)));
        this.#steps = wisher.#steps;
      }
      return '';
    }
    if (!('alternatives' in node)) return '';
    const text = this.write(
      node.alternatives[(this.#choice + this.#take(node.alternatives.length)) % node.alternatives.length]!,
    );
    this.#groups.set(node, text);
    return text;
  }

  #repeat({ min, max, element }: AST.Quantifier): string {
    let text = '';
    for (let count = 0; count < max && (count < min || this.#extra > 0) && this.#steps <= maxSteps; count++) {
      const before = this.#extra;
      if (count >= min) this.#extra--;
      const more = this.write(element);
      if (count >= min) this.#extra = before - Math.max(1, more.length);
      text += more;
    }
    return text;
  }

  #character(node: AST.CharacterClass | AST.CharacterSet): string {
    const allowed = getOrAdd(this.#allowed, node, () => {
      const regex = new RegExp(node.raw, this.#flags);
      const named = (node.type === 'CharacterClass' ? node.elements : []).flatMap((each) =>
        each.type === 'Character' ? [each.value] : each.type === 'CharacterClassRange' ? [each.min.value] : [],
      );
      const candidates = new Set([...alphabet, ...named.map((code) => String.fromCodePoint(code))]);
      return [...candidates].filter((each) => regex.test(each));
    });
    const wish = this.#wished.findIndex((each) => allowed.includes(each));
    return (wish === -1 ? allowed[this.#take(allowed.length)] : this.#wished.splice(wish, 1)[0]) ?? '';
  }

  /** Returns the next digit of `nth` in the given base, so that each `nth` leads to another text. */
  #take(base: number): number {
    if (base === 0) return 0;
    const digit = this.#nth % base;
    this.#nth = Math.floor(this.#nth / base);
    return digit;
  }
}
