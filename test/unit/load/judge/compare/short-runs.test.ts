import { expect, it } from 'vitest';
import { compareRuns } from '../../../../../node/src/load/judge/compare/compare.ts';
import type { Comparison } from '../../../../../node/src/load/judge/compare/comparison.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { byDepth } from '../../../../support/depth.ts';
import { simulate } from './simulate.ts';

const runs = byDepth({ quick: 100, all: 300, soak: 1_000 });
const partners = [1, 2, 3, 4];

it.for([3, 5, 10, 20, 30])(
  'in runs of %d s, calls at most 5 % of equal pairs different, and 95 % of those that are twice as slow worse',
  { timeout: 300_000 },
  (seconds) => {
    const usual = Array.from({ length: runs }, (_, seed) => simulate(seed, { seconds }));
    const slower = Array.from({ length: runs / 4 }, (_, seed) =>
      simulate(runs + seed, { seconds, steps: { home: { factor: 2 } } }),
    );
    const shareOf = (later: readonly RunReport[], ...outcomes: Comparison['outcome'][]): number =>
      later
        .flatMap((after, at) => partners.map((partner) => compareRuns(usual[(at + partner) % runs]!, after)))
        .filter(({ outcome }) => outcomes.includes(outcome)).length /
      (later.length * partners.length);
    expect(shareOf(usual, 'worse', 'better')).toBeLessThanOrEqual(0.05);
    expect(shareOf(slower, 'worse')).toBeGreaterThanOrEqual(0.95);
  },
);
