import { sum } from '../../../lib/sum.ts';
import { bucketsPerOctave } from '../../measure/histogram/log-histogram.ts';
import type { Both, ComparedStep } from './comparison.ts';

/** More bins would mostly show the noise of single requests. */
const maxBins = 48;

/** The share of each run's response times that lie in a range, as a fraction of 1. */
export interface SharedBin extends Both<number> {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Puts the response times of both runs into the same logarithmic bins. Returns no bins if the times are unknown. */
export function distributionsOf({ times }: ComparedStep): readonly SharedBin[] {
  if (times === undefined) return [];
  const filled = [times.before, times.after].filter(({ counts }) => sum(counts) > 0);
  if (filled.length === 0) return [];
  const start = Math.min(...filled.map(({ first }) => first));
  const length = Math.max(...filled.map(({ first, counts }) => first + counts.length)) - start;
  const width = Math.ceil(length / maxBins);
  const msAt = (bucket: number): number => 2 ** (bucket / bucketsPerOctave) / 1_000;
  return Array.from({ length: Math.ceil(length / width) }, (_, bin) => {
    const from = start + bin * width;
    const shareOf = ({ first, counts }: typeof times.before): number =>
      sum(counts.slice(Math.max(0, from - first), Math.max(0, from + width - first))) / Math.max(1, sum(counts));
    return { fromMs: msAt(from), toMs: msAt(from + width), before: shareOf(times.before), after: shareOf(times.after) };
  });
}
