import { clip } from '../../../lib/text/clip.ts';
import { jsonPathsOf, sequencesOf } from '../../plan/flow.ts';
import type { Plan } from '../../plan/plan.ts';
import { type Expression, isSingular } from '../../syntax/values/json-path-parser.ts';
import { isRegexCall, type PathPart, partsOfPath } from '../../syntax/values/json-path.ts';
import type { Mistake } from '../../plan/mistake.ts';

/** Finds JSONPaths that RFC 9535 forbids, although tutti can evaluate them. */
export const jsonPathMistakes = (plan: Plan): readonly Mistake[] =>
  sequencesOf(plan).flatMap((sequence) =>
    sequence.steps.flatMap((step) =>
      jsonPathsOf(step).flatMap((path) =>
        partsOfPath(path)
          .flatMap((part) => mistakeIn(part) ?? [])
          .map((mistake) => ({
            sequence,
            step,
            fragment: path,
            message: `a JSONPath of "${step.name}" is not valid (RFC 9535): ${mistake}`,
          })),
      ),
    ),
  );

function mistakeIn(part: PathPart): string | null {
  switch (part.type) {
    case 'index':
      return hugeIndex([part.index]);
    case 'slice':
      return hugeIndex([part.start ?? 0, part.end ?? 0, part.step]);
    case 'filter':
      return uncomparedValue([part.condition]);
    case 'and':
    case 'or':
    case 'not':
      return uncomparedValue(part.operands);
    case 'call':
      return isRegexCall(part) ? null : wrongCall(part.name, part.operands);
    case 'comparison':
    case 'literal':
    case 'name':
    case 'query':
    case 'wildcard':
      return null;
  }
}

const hugeIndex = (indexes: readonly number[]): string | null =>
  indexes.every(Number.isSafeInteger) ? null : 'an index is too large; write a smaller one';

function uncomparedValue(conditions: readonly Expression[]): string | null {
  const calls = conditions.filter((each) => each.type === 'call');
  const name = calls.find((call) => ['length', 'count', 'value'].includes(call.name))?.name;
  return name === undefined ? null : `${name}() is not a condition; compare it, as in ${name}(@.items) > 0`;
}

function wrongCall(name: string, operands: readonly Expression[]): string | null {
  const only = operands.length === 1 ? operands[0] : undefined;
  if (name === 'length')
    return only && isSingular(only) ? null : 'length() takes one value; to count matches, write count(@.*)';
  if (name === 'count' || name === 'value')
    return only?.type === 'query' ? null : `${name}() takes one query; write it as in ${name}(@.*)`;
  return `there is no function ${clip(name)}(); use length, count, value, match or search`;
}
