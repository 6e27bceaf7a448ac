import { isDefaultSplit } from '../plan/splits.ts';
import { coarsen, type LogHistogram, withCounts } from './histogram/log-histogram.ts';
import { lowerBounds, percentiles } from './histogram/percentiles.ts';
import type { SplitRowReport } from '../result/schema/report.ts';
import { SparseHistogram } from './histogram/sparse-histogram.ts';
import type { Measurements, StepMeasurements } from './measurements.ts';
import { addRow, createRow, otherValues, saferLabel, type SplitRow } from './split-rows.ts';
import { together } from './histogram/histogram.ts';
import { groupBy } from '../../lib/collections.ts';

// Reads the rows of a split from merged measurements.

const emailAddress = /[^\s@,;<>"']+(?:@|%40)[^\s@,;<>"']+\.\w+/g;
const ipAddress =
  /(?<![\d.])\d{1,3}([.-])\d{1,3}(?:\1\d{1,3}){2}(?!\.?\d)|(?<![\w:])(?:[\da-f]{0,4}:){2,7}[\da-f]{1,4}\b/gi;

/** Hides what may identify a person or an inner network. Like a body, that is shown only on request. */
export function withoutPrivate(name: string, label: string): string {
  const masked = /@|%40/.test(label) ? label.replace(emailAddress, '***') : label;
  return isDefaultSplit(name) ? masked.replace(ipAddress, '***') : masked;
}

/** Returns the names of a split's values by id, in the order of the names. Values that look alike get numbers. */
export function valueNames(
  name: string,
  { scenarios }: Measurements,
  showsPrivate: boolean,
): ReadonlyMap<number, string> {
  const labels = new Map<number, string>();
  for (const step of scenarios.flatMap(({ steps }) => steps))
    step.splits?.get(name)?.forEach(({ label }, id) => labels.set(id, saferLabel(labels.get(id) ?? label, label)));
  labels.delete(otherValues);
  const byId = [...labels].sort(([one], [other]) => one - other);
  // The numbers are the same whether private values are shown or not, so that the terminal and a report agree.
  const alike = groupBy(byId, ([, label]) => withoutPrivate(name, label));
  const named = [...alike].flatMap(([shared, all]) =>
    all.map(([id, label], at) => {
      const isPlain = showsPrivate && label !== shared && all.filter(([, other]) => other === label).length === 1;
      return [id, isPlain ? label : all.length > 1 || shared === '***' ? `${shared} #${at + 1}` : shared] as const;
    }),
  );
  return new Map(named.sort(([, one], [, other]) => inOrder(one, other)));
}

/** Puts `web-2` before `web-10`, in the same way on every machine. */
function inOrder(one: string, other: string): number {
  const padded = (text: string): string => text.replace(/\d+/g, (digits) => digits.padStart(20, '0'));
  return (padded(one) === padded(other) ? one < other : padded(one) < padded(other)) ? -1 : 1;
}

/** Returns the row of a step's attempts that have no value, which is what the rows of the split leave of the step. */
export function rowWithoutValue(name: string, step: StepMeasurements): SplitRow {
  const known = createRow('');
  step.splits?.get(name)?.forEach((row) => addRow(known, row));
  const { responseUs, unanswered, broken } = step;
  const timesUs = restOf(coarsen(unanswered ? together(responseUs, unanswered.responseUs) : responseUs), known.timesUs);
  timesUs.unanswered = Math.max(0, (unanswered?.responseUs.count ?? 0) - known.timesUs.unanswered);
  // An open stream is in its row before its step counts it.
  return {
    ...createRow(''),
    requests: Math.max(0, step.requests - known.requests),
    failed: Math.max(0, step.failed - known.failed),
    timesUs,
    brokenUs: broken && restOf(coarsen(broken.responseUs), known.brokenUs ?? new SparseHistogram()),
  };
}

function restOf(whole: LogHistogram, part: SparseHistogram): SparseHistogram {
  const { first, counts } = part.toLogHistogram();
  const rest = withCounts(whole, (count, bucket) => Math.max(0, count - (counts[bucket - first] ?? 0)));
  return SparseHistogram.of(part.count === 0 ? whole : { ...rest, sum: Math.max(0, whole.sum - part.sum) });
}

export function responseOf({ timesUs, brokenUs }: SplitRow): SplitRowReport['response'] {
  const { p999: _, ...figures } = percentiles(timesUs.toHistogram(), undefined, brokenUs?.toHistogram());
  return { ...figures, ...lowerBounds(['min', 'p50', 'p90', 'p95', 'p99', 'max'], timesUs.count, timesUs.unanswered) };
}
