import { changedPaths, overlaps } from './changes.ts';
import type { ResourceKind, Rule } from './resource-kind.ts';
import { type ObjectShape, type Problem, problemsOf } from './shape.ts';
import { unwrapAllSecrets, textsAt, unknownMarker, type Values, valuesAt } from './values.ts';

/** Returns the problems that the provider would report before it creates a resource. */
export function checkInputs(kind: ResourceKind, shape: ObjectShape, inputs: Values): readonly Problem[] {
  const plain = unwrapAllSecrets(inputs);
  return [...problemsOf(plain, shape), ...kind.rules.flatMap((rule) => problemsOfRule(rule, plain))];
}

function problemsOfRule(rule: Rule, inputs: Values): readonly Problem[] {
  const given = (paths: readonly string[]): readonly string[] =>
    paths.filter((path) => valuesAt(inputs, path).length > 0);
  if ('excludes' in rule) {
    const both = given(rule.excludes);
    return both.length > 1 ? [{ path: both[1]!, reason: `conflicts with ${both[0]!} (${rule.docs})` }] : [];
  }
  if ('oneOf' in rule) {
    if (given(rule.oneOf).length === 1) return [];
    return [{ path: rule.oneOf[0]!, reason: `exactly one of ${rule.oneOf.join(', ')} must be given (${rule.docs})` }];
  }
  if ('matches' in rule) {
    const wrong = textsAt(inputs, rule.at).filter((text) => text !== unknownMarker && !rule.matches.test(text));
    return wrong.map((text) => ({
      path: rule.at,
      reason: `"${text}" does not match ${rule.matches.source} (${rule.docs})`,
    }));
  }
  return [];
}

/** The effects of changing one set of inputs to another. */
export interface InputDiff {
  /** The names of all changed properties. */
  readonly changes: readonly string[];
  readonly replaces: readonly string[];
  /** The changes that need a stopped machine, unless the inputs allow stopping it. */
  readonly stopsFor: readonly string[];
}

export function diffInputs(kind: ResourceKind, before: Values, after: Values): InputDiff {
  const unordered = kind.rules.flatMap((rule) => ('unordered' in rule ? [rule.unordered] : []));
  const changed = changedPaths(unwrapAllSecrets(before), unwrapAllSecrets(after), unordered);
  const hit = (paths: readonly string[]): readonly string[] =>
    changed.filter((one) => paths.some((path) => overlaps(one, path)));
  const replaces = hit(kind.rules.flatMap((rule) => ('replaces' in rule ? [rule.replaces] : [])));
  const stops = hit(kind.rules.flatMap((rule) => ('stops' in rule ? [rule.stops] : [])));
  return {
    changes: firstParts(changed),
    replaces: firstParts(replaces),
    stopsFor: after.allowStoppingForUpdate === true ? [] : stops,
  };
}

const firstParts = (paths: readonly string[]): readonly string[] => [
  ...new Set(paths.map((path) => path.split('.')[0]!)),
];
