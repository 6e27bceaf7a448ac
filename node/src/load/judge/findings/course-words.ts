import { clip } from '../../../lib/text/clip.ts';
import { formatCount, formatNumber, shortTime } from '../../../lib/text/format-number.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { loadWords, stepWords } from '../figures/names.ts';

// The words that the sentences, the table and the picture of a run's course share.

/** Formats a rate with at least two digits. */
export const roundRate = (perSecond: number): string =>
  perSecond >= 10 ? formatCount(perSecond) : formatNumber(Number(perSecond.toPrecision(2)));

/** Returns, for example, ", about every 6 s", or nothing if a trouble has no period. */
export const everyWords = (periodMs: number | undefined): string =>
  periodMs === undefined ? '' : `, about every ${shortTime(Math.round(periodMs / 1_000) * 1_000)}`;

/** Names the `subject` of a finding, as in `step "pay"`. Returns null for the whole run. */
export function subjectWords(subject: string, report: Pick<RunReport, 'scenarios' | 'loads'>): string | null {
  const [, kind, name] = /^(\w+):(.*)$/s.exec(subject) ?? [];
  if (name === undefined) return null;
  if (kind === 'load') return loadWords(report.loads?.find((load) => load.name === name)?.scenarios ?? [name]);
  // Both names of a step may contain a slash.
  const owner = report.scenarios.find(
    (each) => kind === 'step' && each.steps.some((step) => `${each.name}/${step.name}` === name),
  );
  return owner
    ? stepWords({ scenario: owner.name, name: name.slice(owner.name.length + 1) }, report)
    : `${kind!} "${clip(name)}"`;
}
