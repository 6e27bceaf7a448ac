import { clip } from '../../../lib/text/clip.ts';
import { checkExpression, type Place } from '../../syntax/expression/check.ts';
import { planLimits } from '../../plan/limits.ts';
import type { Plan, Scenario } from '../../plan/plan.ts';
import { withWrittenNames } from '../../syntax/local-names.ts';
import { clausesIn, isIdentifier, namesIn, type Term, termsOf } from '../../syntax/expression-text.ts';
import { isExpression } from '../../syntax/template.ts';
import { builtinNumbers, isText, type ValueType, type ValueTypes, valueTypes } from './value-types.ts';
import type { SequenceUses } from '../variable-uses.ts';
import type { Mistake } from '../../plan/mistake.ts';

/**
 * Finds expressions that take text for a number or a time. It follows types through `set` and `variables`, which
 * the rules for plans do not.
 */
export function typeMistakes(plan: Plan, uses: readonly SequenceUses[]): readonly Mistake[] {
  const checked = new Map<string, readonly string[]>();
  return uses.flatMap((each) => {
    const { sequence, all } = each;
    const sources = [...new Set(all.flatMap(({ placeholders }) => placeholders))].filter(isExpression);
    if (sources.length === 0) return [];
    const origins = new Map(valueTypes(plan, each, uses));
    const fields = new Map<string, string>();
    // The type check knows only variables, so a field that is always text stands in as one.
    const asVariable = (path: string): string | null => {
      const origin = origins.get(path);
      if (!isText(origin)) return isIdentifier(path) ? path : null;
      const name = path.replace(/\W/g, '__');
      fields.set(name, path);
      origins.set(name, origin!);
      return name;
    };
    const mistaken = sources.flatMap((written) => {
      const source = valuesIn(termsOf(written)).reduceRight(
        (rest, { text, at, end }) => rest.slice(0, at) + (asVariable(text) ?? rest.slice(at, end)) + rest.slice(end),
        written,
      );
      const { variables } = namesIn(source);
      const texts = [...new Set(variables)].filter((name) => isText(origins.get(name)));
      if (texts.length === 0) return [];
      const key = JSON.stringify([source, variables.map((name) => String(origins.get(name)))]);
      if (!checked.has(key) && checked.size < planLimits.expressions)
        checked.set(key, misusedTexts(source, texts, origins));
      return (checked.get(key) ?? []).map((name) => ({ name, written }));
    });
    return [
      ...mistaken.map(({ name, written }) => ({
        sequence,
        fragment: written,
        message: describeMisuse(sequence, clip(withWrittenNames(fields.get(name) ?? name)), origins.get(name)!),
      })),
      ...sources.filter(dropsSeconds).map((fragment) => ({
        sequence,
        fragment,
        message: `an expression in "${sequence.name}" calls getMilliseconds() on a duration, which leaves out the whole seconds; compare durations instead, as in now() - timestamp(began) < duration('1500ms'), or add getSeconds() * 1000`,
      })),
    ];
  });
}

/** Lists the names whose values an expression reads. `has` only tests whether there is one. */
const valuesIn = (terms: readonly Term[]): readonly Term[] =>
  terms.flatMap((each) => (each.kind === 'name' ? each : each.text === 'has' ? [] : valuesIn(each.inside)));
const bindings = ['response', 'message', 'event'] as const;

/** Recognizes `(a - b).getMilliseconds()`, where `b` is not a literal duration. */
function dropsSeconds(source: string): boolean {
  const clauses = clausesIn(source);
  const isDifference = ({ text, inside }: Term): boolean =>
    text === '(' && inside.at(-2)?.text === '-' && inside.at(-1)!.text !== 'duration';
  return (
    clauses.some((terms) =>
      terms.some((each, at) => isDifference(each) && terms[at + 1]?.text === 'getMilliseconds'),
    ) && !clauses.flat().some(({ text }) => text === 'getSeconds')
  );
}

function describeMisuse(sequence: Scenario, name: string, origin: ValueType): string {
  if (origin === 'time')
    return `an expression in "${sequence.name}" uses ${name} as a time, but "set" stores a time as text; write timestamp(${name}) there`;
  const cause = builtinNumbers.includes(origin)
    ? `'\${${origin}}' in quotes makes it text; set it to '\${int(${origin})}'`
    : `it is text; write int(${name}) or double(${name}) there`;
  return `an expression in "${sequence.name}" uses ${name} as a number, but ${cause}`;
}

/** Returns the variables with which an expression has a type error as long as they are text, and none once converted. */
function misusedTexts(source: string, texts: readonly string[], origins: ValueTypes): readonly string[] {
  const { calls, variables } = namesIn(source);
  // An expression that asks for a type is prepared for several.
  if (calls.includes('type')) return [];
  const binding = bindings.find((name) => variables.includes(name) && !origins.has(name));
  const fitsWith = (converted: readonly string[]): boolean => {
    const typeOf: Place['typeOf'] = (name) => {
      if (converted.includes(name)) return origins.get(name) === 'time' ? null : 'int';
      if (texts.includes(name)) return 'string';
      return builtinNumbers.includes(name) && !origins.has(name) ? 'int' : null;
    };
    return checkExpression(source, { binding, typeOf }).problems.length === 0;
  };
  if (fitsWith([])) return [];
  return [...texts.slice(0, maxSuspects).map((name) => [name]), texts].find(fitsWith) ?? [];
}

/** Each suspect costs a type check. */
const maxSuspects = 5;
