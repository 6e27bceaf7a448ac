import { clipWord } from '../../../lib/text/clip.ts';
import { planLimits } from '../limits.ts';
import type { Plan } from '../plan.ts';
import type { Path } from '../problems.ts';
import { isContainer } from '../resolve/fields.ts';
import { withWrittenNames } from '../../syntax/local-names.ts';
import { anyValue } from '../schema/fields.ts';
import { schemaAt } from '../schema/json-schema.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { distinctWarnings, type Warning, warning } from '../warning.ts';

interface PlacedNumber {
  readonly value: number;
  readonly path: Path;
}

/**
 * Warns of numbers that mean something else than they seem to. Unlike other warnings, these need the document, because
 * the built plan does not say how a number was written.
 */
export function withNumberWarnings(plan: Plan, document: PlanDocument): Plan {
  const all = numbersIn(document.value, []).flatMap(
    (number) => respelledCode(number, document) ?? likelyMilliseconds(number, document) ?? [],
  );
  const warnings = distinctWarnings(all).slice(0, planLimits.problems);
  return warnings.length === 0 ? plan : { ...plan, warnings: [...(plan.warnings ?? []), ...warnings] };
}

/** A code such as 01234 becomes a number in `json`, `set` and the like. */
function respelledCode({ path }: PlacedNumber, document: PlanDocument): Warning | null {
  if (!/^(?:\+|0[\dxo])/.test(document.sourceOf(path) ?? '')) return null;
  if (!path.some((_, at) => schemaAt(path.slice(0, at + 1), document.value)?.title === anyValue)) return null;
  const name = clipWord(withWrittenNames(path.findLast((key) => typeof key === 'string')!));
  return warning(
    'number_loses_zeros',
    `field:${name}`,
    `the value of "${name}" begins with 0 or +, but YAML reads it as a number, so 01234 is sent as 1234; put it in quotes, or write the plain number`,
  );
}

/** From these values on, a duration without a unit is more likely to be meant as milliseconds, which JMeter uses. */
const unlikelySeconds = new Map(
  Object.entries({ thinkTime: 100, min: 100, max: 100, every: 100, retryDelay: 100, timeout: 1000, pacing: 1000 }),
);

function likelyMilliseconds({ value, path }: PlacedNumber, document: PlanDocument): Warning | null {
  const key = String(path.at(-1));
  if (value < (unlikelySeconds.get(path.at(-2) === 'pacing' ? 'pacing' : key) ?? Infinity)) return null;
  if (schemaAt(path, document.value)?.title?.startsWith('a duration') !== true) return null;
  return warning(
    'duration_without_unit',
    `field:${key}#${value}`,
    `"${key}: ${value}" means ${value} seconds; write ${value}ms if you mean milliseconds, or else ${value}s`,
    { durationMs: value * 1_000 },
  );
}

function numbersIn(value: unknown, path: Path): readonly PlacedNumber[] {
  if (typeof value === 'number') return [{ value, path }];
  if (!isContainer(value)) return [];
  return Object.entries(value).flatMap(([key, child]) =>
    numbersIn(child, [...path, Array.isArray(value) ? Number(key) : key]),
  );
}
