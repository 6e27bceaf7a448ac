import type { Path, Violation } from '../problems.ts';
import { isContainer } from '../resolve/fields.ts';
import { schemaAt } from '../schema/json-schema.ts';
import type { PlanDocument } from '../yaml/document.ts';

interface PlacedNumber {
  readonly value: number;
  readonly path: Path;
}

/** From these values on, a duration without a unit is more likely to be meant as milliseconds, which JMeter uses. */
const unlikelySeconds = new Map(
  Object.entries({ thinkTime: 100, min: 100, max: 100, every: 100, retryDelay: 100, timeout: 1000, pacing: 1000 }),
);

/** Finds numbers that mean seconds, but may be meant as milliseconds. The built plan no longer shows their spelling. */
export const durationsWithoutUnit = ({ value: root }: PlanDocument): readonly Violation[] =>
  numbersIn(root, []).flatMap(({ value, path }) => {
    const key = String(path.at(-1));
    if (value < (unlikelySeconds.get(path.at(-2) === 'pacing' ? 'pacing' : key) ?? Infinity)) return [];
    if (schemaAt(path, root)?.title?.startsWith('a duration') !== true) return [];
    const message = `"${key}: ${value}" means ${value} seconds; write ${value}ms if you mean milliseconds, or else ${value}s`;
    return { path, message };
  });

function numbersIn(value: unknown, path: Path): readonly PlacedNumber[] {
  if (typeof value === 'number') return [{ value, path }];
  if (!isContainer(value)) return [];
  return Object.entries(value).flatMap(([key, child]) =>
    numbersIn(child, [...path, Array.isArray(value) ? Number(key) : key]),
  );
}
