import { Plain, type Mapping, type Written } from '../plan.ts';
import type { Dice } from './dice.ts';

/** `word` is safe in a URL, `digits` is a text with a whole number, and `any` is a scalar of any type. */
export type Kind = 'boolean' | 'whole' | 'decimal' | 'word' | 'digits' | 'text' | 'any' | 'list' | 'map';

export interface Variable {
  readonly name: string;
  readonly kind: Kind;
  /** Whether steps may give it another value. */
  readonly isWritable?: boolean;
  /** Whether the step that extracts it may find nothing. */
  readonly mayBeUnset?: boolean;
}

export const kinds = (dice: Dice): Kind[] => [
  'boolean',
  'whole',
  'decimal',
  'word',
  'digits',
  'text',
  'any',
  ...(dice.uses('collections') ? (['list', 'list', 'map'] as const) : []),
];

export function constant(dice: Dice, kind: Kind): Written {
  const plain = (usual: string[], unusual: string[]) =>
    new Plain(dice.pick(dice.uses('spellings', 0.7) ? unusual : usual));
  switch (kind) {
    case 'boolean':
      return plain(['true', 'false'], ['True', 'False', 'TRUE', 'FALSE']);
    case 'whole':
      return new Plain(dice.pick(['0', '1', '2', '12']));
    case 'decimal':
      return plain(['2.5', '-0.25'], ['1.10', '.5', '2.50']);
    case 'word':
      return dice.pick(['ann', 'True', 'true', 'null', '1.10', 'more']);
    case 'digits':
      return dice.pick(['2', '7', '01234']);
    case 'text':
      return dice.pick(['R&D', 'C++ 100%', 'a "b" \\c', 'né à', "it's;1,5", 'a/b?c#d=e', '$name', '']);
    case 'any':
      return plain(['yes', '7', 'true'], ['007', '+49', '0x1F', '1e3', '12345678901234567890']);
    case 'list':
      return dice.several(0, 3, () => constant(dice, dice.pick(['boolean', 'whole', 'decimal', 'text'])));
    case 'map':
      return { on: constant(dice, 'boolean'), size: constant(dice, 'decimal'), tags: [constant(dice, 'text')] };
  }
}

/** Returns the variable, and the parts of a map. */
export function withParts(variable: Variable): Variable[] {
  if (variable.kind !== 'map') return [variable];
  const parts = { on: 'boolean', size: 'decimal', tags: 'list', 'tags[0]': 'text' } as const;
  return [variable, ...Object.entries(parts).map(([part, kind]) => ({ name: `${variable.name}.${part}`, kind }))];
}

/** Draws expressions and templates from the variables that a step can read. */
export class Values {
  readonly #dice: Dice;
  readonly #variables: readonly Variable[];

  constructor(dice: Dice, variables: readonly Variable[]) {
    this.#dice = dice;
    this.#variables = variables;
  }

  /** Prefers the latest variables, so that values travel from step to step. */
  variable(...wanted: Kind[]): Variable | undefined {
    const fitting = this.#variables.filter(({ kind }) => wanted.length === 0 || wanted.includes(kind));
    return this.#dice.pick(this.#dice.chance(0.4) ? fitting.slice(-3) : fitting);
  }

  #operand(fallback: string, ...wanted: Kind[]): string {
    return this.variable(...wanted)?.name ?? fallback;
  }

  whole(): string {
    const whole = this.#operand('3', 'whole');
    return this.#dice.pick([
      `${whole} + 1`,
      `${whole} % 2`,
      `${whole} % 3`,
      `${whole} / 2`,
      `int(${this.#operand('"4"', 'digits')}) + 1`,
      `size(${this.#operand('"ab"', 'list', 'text')})`,
    ]);
  }

  condition(): string {
    const [flag, whole] = [this.#operand('bool("true")', 'boolean'), this.#operand('1', 'whole')];
    const optional = this.#variables.filter(({ mayBeUnset }) => mayBeUnset).map(({ name }) => `has(vars.${name})`);
    const comparisons = [
      `${this.#operand('"a"', 'word', 'text')} != "True"`,
      `${this.#operand('0.5', 'decimal')} > 1.0`,
    ];
    return this.#dice.pick([
      flag,
      `!${flag}`,
      `${flag} != true`,
      `${whole} % 2 == 0`,
      `${whole} in [1,2,12]`,
      `${this.whole()} > 1`,
      ...comparisons,
      ...optional,
    ]);
  }

  list(): string {
    return this.#operand('[4,5]', 'list');
  }

  expression(): Variable {
    const dice = this.#dice;
    const variable = this.variable() ?? { name: '1 + 1', kind: 'whole' };
    if (!dice.uses('expressions', 0.4)) return variable;
    // A plan is refused if an expression may use a value such as True or .5 as text.
    const typed = dice.has('spellings') ? [] : (['boolean', 'decimal'] as const);
    const { name, kind } = this.variable(...typed, 'word', 'text') ?? { name: '"y"', kind: 'word' };
    return dice.oneOf<Variable>(
      () => ({ name: this.whole(), kind: 'whole' }),
      () => ({ name: this.condition(), kind: 'boolean' }),
      () => ({ name: `${this.condition()} ? ${name} : "x"`, kind: 'any' }),
      () => ({ name: /^\w+$/.test(name) ? `vars.${name}` : name, kind }),
      () => ({ name: `${dice.pick(['string', 'toJson', 'urlEncode'])}(${name})`, kind: 'text' }),
      () => ({ name: `base64(${this.#operand('"z"', 'word', 'text')})`, kind: 'text' }),
      () => ({ name: dice.pick([`${this.list()}.join(",")`, `toJson(${this.list()})`]), kind: 'text' }),
    );
  }

  /** Returns a `${...}` with nothing but a variable, or a word if there is none of these kinds. */
  reference(...wanted: Kind[]): string {
    const variable = this.variable(...wanted);
    return variable ? `\${${variable.name}}` : 'count';
  }

  /** Makes a template fit for a URL, a header or a form, where a list would fail the step. */
  inText(template: string): string {
    const isList = (name: string): boolean =>
      this.#variables.some((each) => each.name === name && each.kind === 'list');
    return template.replace(/\$\{([^}]*)\}/g, (found, name: string) => (isList(name) ? `\${toJson(${name})}` : found));
  }

  template(): string {
    const one = (): string => `\${${this.expression().name}}`;
    return this.#dice.oneOf(
      one,
      one,
      one,
      () => `a ${one()}-${one()}`,
      () => `$\${kept}${one()}`,
    );
  }

  json(depth = 0): Written {
    const dice = this.#dice;
    const nested = [() => this.mapping(depth + 1), () => dice.several(0, 2, () => this.json(depth + 1))];
    return dice.oneOf<Written>(
      () => this.template(),
      () => this.template(),
      () => new Plain(this.reference()),
      () => constant(dice, dice.pick(kinds(dice))),
      ...(depth < 1 ? nested : []),
    );
  }

  mapping(depth = 0): Mapping {
    return Object.fromEntries(this.#dice.several(1, 3, (at) => [`k${at}`, this.json(depth)]));
  }
}
