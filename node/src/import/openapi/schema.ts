import { listOf, recordOf, textOf } from '../text/json.ts';
import { type ApiDocument, type Fields, missingReference } from './document.ts';

/** Nested `oneOf` and `anyOf` multiply the variants, so only the first few are considered. */
const maxVariants = 8;

/** The keywords that imply the type of a schema without `type`. */
const keywordsOfType = {
  object: ['properties', 'required', 'additionalProperties'],
  array: ['items', 'prefixItems', 'minItems'],
  number: ['minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum', 'multipleOf'],
};

/** A schema with its references resolved and one option of each `oneOf` chosen. A value must satisfy all parts. */
export class Schema {
  readonly parts: readonly Fields[];
  /** The type that all parts allow, preferably not `null`. Empty if the schema has no type. */
  readonly type: string;

  private constructor(parts: readonly Fields[]) {
    this.parts = parts;
    this.type = this.#sharedType();
  }

  /**
   * Returns the ways to satisfy all of `schemas`, one for each choice of `oneOf` and `anyOf`, with null last. There is
   * at least one. Throws if a reference leads nowhere.
   */
  static variants(document: ApiDocument, schemas: readonly unknown[]): readonly Schema[] {
    const found: Schema[] = [];
    const expand = (pending: unknown[], parts: Set<Fields>): void => {
      while (pending.length > 0) {
        const next = pending.shift();
        if (next instanceof Choice) {
          for (const option of next.options)
            if (found.length < maxVariants) expand([option, ...pending], new Set(parts));
          return;
        }
        const part = recordOf(next);
        if (!parts.has(part)) pending.unshift(...includedBy(part, document));
        parts.add(part);
      }
      found.push(new Schema([...parts]));
    };
    expand([...schemas], new Set());
    return found.sort((a, b) => Number(a.type === 'null') - Number(b.type === 'null'));
  }

  /** Returns the first of the variants. Throws like `variants`. */
  static of(document: ApiDocument, ...schemas: readonly unknown[]): Schema {
    return Schema.variants(document, schemas)[0]!;
  }

  /** Returns the values that the parts give a keyword. */
  all(keyword: string): readonly unknown[] {
    return this.parts.map((part) => part[keyword]).filter((value) => value !== undefined);
  }

  /** Returns the numeric values of a keyword. Some generators write them in quotes. */
  numbers(keyword: string): readonly number[] {
    return this.all(keyword)
      .map((value) => parseFloat(textOf(value)))
      .filter(Number.isFinite);
  }

  has(flag: string): boolean {
    return this.all(flag).includes(true);
  }

  /** Returns the bounds of `minLength` and `maxLength`, or of another such pair. */
  bounds(of: 'Length' | 'Items' | 'Properties'): readonly [min: number, max: number] {
    return [Math.max(0, ...this.numbers(`min${of}`)), Math.min(...this.numbers(`max${of}`))];
  }

  #sharedType(): string {
    const lists = this.all('type').map((type) => [type].flat().map(textOf));
    const allows = (list: readonly string[], type: string): boolean =>
      list.includes(type) || (type === 'integer' && list.includes('number'));
    const shared = lists.flat().filter((type) => lists.every((list) => allows(list, type)));
    const implied = (): string | undefined =>
      Object.entries(keywordsOfType).find(([, keywords]) => keywords.some((each) => this.all(each).length > 0))?.[0];
    return shared.find((type) => type !== 'null') ?? shared[0] ?? lists[0]?.[0] ?? implied() ?? '';
  }

  get isNumeric(): boolean {
    return this.type === 'integer' || this.type === 'number';
  }

  get isNullable(): boolean {
    return this.has('nullable') || this.all('type').flat().includes('null');
  }

  get format(): string {
    return textOf(this.all('format')[0]);
  }

  get isFile(): boolean {
    const isRaw = this.all('contentMediaType').length > 0 && this.all('contentEncoding').length === 0;
    return isRaw || this.format === 'binary' || this.type === 'file';
  }

  /** The values that `enum` and `const` allow, or null if the schema has neither. */
  get choices(): readonly unknown[] | null {
    // Some generators write an empty enum where they mean none.
    const enums = this.all('enum')
      .map(listOf)
      .filter((list) => list.length > 0);
    const lists = [...this.all('const').map((value) => [value]), ...enums];
    const texts = lists.map((list) => new Set(list.map((value) => JSON.stringify(value))));
    return lists[0]?.filter((value) => texts.every((list) => list.has(JSON.stringify(value)))) ?? null;
  }

  get examples(): readonly unknown[] {
    return [...this.all('example'), ...this.all('examples').flatMap(listOf)].filter((value) => value !== null);
  }

  get required(): ReadonlySet<string> {
    return new Set([...this.all('required').flatMap(listOf).map(textOf), ...this.#discriminators.keys()]);
  }

  /** By name, the schemas that a property has to satisfy. */
  get properties(): ReadonlyMap<string, readonly unknown[]> {
    const properties = new Map<string, unknown[]>();
    for (const [name, schema] of this.all('properties').flatMap((each) => Object.entries(recordOf(each))))
      properties.set(name, [...(properties.get(name) ?? []), schema]);
    for (const [name, value] of this.#discriminators)
      properties.set(name, [{ example: value }, ...(properties.get(name) ?? [])]);
    return properties;
  }

  /** By the name of a property, the value that tells the server which variant it gets. */
  get #discriminators(): ReadonlyMap<string, string> {
    const references = this.all('$ref').map(textOf);
    const values = new Map<string, string>();
    for (const { discriminator, oneOf, anyOf } of this.parts) {
      const { propertyName = discriminator, mapping } = recordOf(discriminator);
      const options = listOf(oneOf ?? anyOf).map((each) => recordOf(each).$ref);
      const chosen = references.find((each) => options.includes(each)) ?? references[0];
      if (typeof propertyName !== 'string' || chosen === undefined) continue;
      const name = chosen.split('/').at(-1)!;
      const [key] = Object.entries(recordOf(mapping)).find(([, target]) => target === chosen || target === name) ?? [];
      values.set(propertyName, key ?? name);
    }
    return values;
  }
}

class Choice {
  readonly options: readonly unknown[];

  constructor(options: readonly unknown[]) {
    this.options = options;
  }
}

function includedBy(part: Fields, document: ApiDocument): readonly unknown[] {
  const target = typeof part.$ref === 'string' ? document.lookUp(part.$ref) : {};
  if (target === undefined) throw missingReference(textOf(part.$ref));
  const choices = [part.oneOf, part.anyOf].map(listOf).filter((options) => options.length > 0);
  return [
    ...(part.$ref === undefined ? [] : [target]),
    ...listOf(part.allOf),
    ...choices.map((each) => new Choice(each)),
  ];
}
