import { clipWord } from '../../../lib/text/clip.ts';
import { planLimits } from '../limits.ts';
import type { Plan } from '../plan.ts';
import type { Path } from '../problems.ts';
import { isContainer } from '../resolve/fields.ts';
import { withWrittenNames } from '../resolve/parameters.ts';
import { anyValue } from '../schema/fields.ts';
import { schemaAt } from '../schema/json-schema.ts';
import type { PlanDocument } from '../yaml/document.ts';

/**
 * Warns of codes such as 01234 in `json`, `set` and the like, which become numbers there. Unlike other warnings, this
 * needs the document, because the built plan has only the number.
 */
export function withRespelledNumbers(plan: Plan, document: PlanDocument): Plan {
  const isInJson = (path: Path): boolean =>
    path.some((_, at) => schemaAt(path.slice(0, at + 1), document.value)?.title === anyValue);
  const names = codesIn(document.value, [], document)
    .filter(isInJson)
    .map((path) => clipWord(withWrittenNames(path.findLast((key) => typeof key === 'string')!)));
  const warnings = [...new Set(names)]
    .slice(0, planLimits.problems)
    .map(
      (name) =>
        `the value of "${name}" begins with 0 or +, but YAML reads it as a number, so 01234 is sent as 1234; put it in quotes, or write the plain number`,
    );
  return warnings.length === 0 ? plan : { ...plan, warnings: [...(plan.warnings ?? []), ...warnings] };
}

function codesIn(value: unknown, path: Path, document: PlanDocument): readonly Path[] {
  if (typeof value === 'number') return /^(?:\+|0[\dxo])/.test(document.sourceOf(path) ?? '') ? [path] : [];
  if (!isContainer(value)) return [];
  return Object.entries(value).flatMap(([key, child]) =>
    codesIn(child, [...path, Array.isArray(value) ? Number(key) : key], document),
  );
}
