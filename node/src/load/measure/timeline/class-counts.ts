import { sumBy } from '../../../lib/sum.ts';
import { stepClasses } from '../../plan/step-classes.ts';
import type { Period } from '../../result/schema/report.ts';

type ClassCounts = Pick<Period, 'only'>;

/** Adds up the field `only` of spans or periods. Returns nothing if none has it. */
export function sumOfClasses(parts: readonly ClassCounts[]): ClassCounts {
  if (parts.every(({ only }) => only === undefined)) return {};
  const sums = stepClasses.flatMap((name) => {
    const counts = parts.flatMap(({ only }) => only?.[name] ?? []);
    const sum = { attempts: sumBy(counts, ({ attempts }) => attempts), failed: sumBy(counts, ({ failed }) => failed) };
    return counts.length === 0 ? [] : [[name, sum] as const];
  });
  return { only: Object.fromEntries(sums) };
}
