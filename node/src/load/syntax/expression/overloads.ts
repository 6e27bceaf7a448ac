import { conversions } from './conversions.ts';
import { adaptedMethods, extensions } from './functions.ts';
import { noOverload, operators } from './operators.ts';
import { loopNames } from '../expression-text.ts';
import { bytesMethods, textFunctions } from './text.ts';
import { timeFunctions } from './time.ts';
import { typeOf, types } from './types.ts';

/** No function has more than three arguments, including its receiver. */
export type Apply = (a?: unknown, b?: unknown, c?: unknown) => unknown;

const all = {
  ...operators,
  ...conversions,
  ...textFunctions,
  ...bytesMethods,
  ...timeFunctions,
  ...adaptedMethods,
  ...extensions,
};

const overloads = Object.entries(all).map(([signature, apply]) => {
  const [, receiver, name, list] = /^(\w+(?=\.))?(.+)\((.*)\)/.exec(signature)!;
  const names = [receiver ?? '', ...list!.split(', ')].filter((each) => each !== '');
  // `dyn` becomes undefined, which matches a value of any type.
  return { name: name!, parameters: names.map((each) => types.find((type) => type === each)), apply: apply as Apply };
});

export const methodNames: readonly string[] = [
  ...new Set(overloads.flatMap(({ name }) => (name.startsWith('.') ? [name.slice(1)] : []))),
  ...loopNames,
];

/**
 * Returns an operator, a function or a method (`.name`) that takes `count` arguments. The result chooses an overload by
 * the types of the arguments, and throws ExpressionFailure if none fits.
 */
export function functionOf(name: string, count: number): Apply {
  const candidates = overloads.filter((each) => each.name === name && each.parameters.length === count);
  return (a, b, c) => {
    for (const { parameters, apply } of candidates)
      if (fits(parameters[0], a) && fits(parameters[1], b) && fits(parameters[2], c)) return apply(a, b, c);
    throw noOverload(name, [a, b, c].slice(0, count));
  };
}

const fits = (type: string | undefined, value: unknown): boolean => type === undefined || type === typeOf(value);
