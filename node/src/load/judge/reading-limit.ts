import { sumBy } from '../../lib/sum.ts';
import { clip } from '../../lib/text/clip.ts';
import { formatMs, formatShare } from '../../lib/text/format-number.ts';
import type { Measurements } from '../measure/measurements.ts';
import { readerKeys } from '../measure/readers.ts';
import { lateAboveMs } from '../measure/usage.ts';
import type { Step } from '../plan/plan.ts';
import type { Finding } from '../result/schema/report.ts';
import { found } from './measurement-codes.ts';
import { sumOf, type ReaderCost, type VerdictInput } from './verdict-input.ts';
import { stepWords } from '../figures/names.ts';

/** Below this share of the processor time, cheaper reading would not have saved the run. */
const causalShare = 0.25;

type NamedStep = Pick<Step, 'name'> & Partial<Pick<Step, 'assertions' | 'extract'>>;

interface NamedPlan {
  readonly scenarios: readonly { readonly name: string; readonly steps: readonly NamedStep[] }[];
}

/** Lists the extractions, assertions and other readers that took notable time. `parts` may be those of the regions. */
export function readerCostsOf({ scenarios }: NamedPlan, parts: readonly Measurements[]): ReaderCost[] {
  return scenarios.flatMap((scenario, at) =>
    scenario.steps.flatMap((step, row) => {
      const measured = parts.flatMap((part) => part.scenarios[at]?.steps[row] ?? []);
      if (measured.every(({ readingUs }) => readingUs === null)) return [];
      const place = stepWords({ scenario: scenario.name, name: step.name }, { scenarios });
      return readersOf(step).map(([key, name]) => ({
        name: `${name} of ${place}`,
        ms: sumBy(measured, ({ readingUs }) => readingUs?.get(key) ?? 0) / 1_000,
        responses: sumBy(measured, ({ responseUs }) => responseUs.count),
      }));
    }),
  );
}

/** The names leave out what a reader looks for, which may be a secret. */
const readersOf = ({ assertions = [], extract = [] }: NamedStep): readonly (readonly [key: number, name: string])[] => [
  [readerKeys.until, 'the condition "until"'],
  [readerKeys.record, 'the metrics in "record"'],
  [readerKeys.resources, 'the search for resources'],
  ...assertions.map(({ type }, at) => [readerKeys.assertion(at), `assertion ${at + 1} (${type})`] as const),
  ...extract.map(
    ({ type, name }, at) => [readerKeys.extraction(at), `the ${type} extraction "${clip(name)}"`] as const,
  ),
];

/** For generators that fell behind, names the costliest reader if reading responses explains that. */
export function readingReasons(judged: VerdictInput, lackedProcessor: boolean): readonly Finding[] {
  const { readers = [] } = judged;
  const [worst] = readers.toSorted((one, other) => other.ms - one.ms);
  if (worst === undefined) return [];
  const [totalMs, cpuMs] = [sumBy(readers, ({ ms }) => ms), sumOf(judged, 'cpuMs')];
  const eachMs = worst.ms / Math.max(1, worst.responses);
  // Reading may be most of the work of a generator that was nearly idle, and late for another reason.
  const canDelay = lackedProcessor || eachMs > lateAboveMs / 2 || totalMs > sumOf(judged, 'elapsedMs') * causalShare;
  if (!canDelay || totalMs <= cpuMs * causalShare) return [];
  return [
    found(
      'reading_slow',
      `reading responses took ${formatShare(totalMs, Math.max(totalMs, cpuMs))} of the generators' CPU time; ` +
        `the costliest part was ${worst.name}, with ${formatMs(eachMs)} for each response ` +
        '(simplify it, or request a smaller response)',
      { totalMs, costliestMs: eachMs },
    ),
  ];
}
