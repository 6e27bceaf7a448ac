import { expect, it } from 'vitest';
import { compareRuns } from '../../../../../node/src/load/judge/compare/compare.ts';
import type { Comparison } from '../../../../../node/src/load/judge/compare/comparison.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { simulate } from './simulate.ts';

const runs = 300;
/** Comparing costs far less than simulating, so each run is in several pairs. */
const partners = 10;

// These runs drift by 5 %. With a drift of 8 %, about one equal pair in ten is called different.
it('calls at most 5 % of equal pairs different, and finds a p95 that is 20 % slower in 95 %', () => {
  const usual = Array.from({ length: runs }, (_, seed) => simulate(seed));
  // Only the slowest tenth is slower, so the median gives no hint.
  const slower = Array.from({ length: runs }, (_, seed) =>
    simulate(runs + seed, { steps: { home: { tailFactor: 1.2 } } }),
  );
  const shareOfPairs = (later: readonly RunReport[], counts: (comparison: Comparison) => boolean): number =>
    usual
      .flatMap((before, at) =>
        Array.from({ length: partners }, (_, partner) => compareRuns(before, later[(at + partner + 1) % runs]!)),
      )
      .filter(counts).length /
    (runs * partners);
  const calledDifferent = shareOfPairs(usual, ({ outcome }) => outcome !== 'unclear');
  const found = shareOfPairs(slower, ({ steps }) => steps[0]!.p95.judgement === 'worse');
  expect(calledDifferent).toBeLessThanOrEqual(0.05);
  expect(found).toBeGreaterThanOrEqual(0.95);
}, 300_000);

// Few requests and few batches are where the order of the batches decides, and not their noise.
it.for([
  { rate: 0.15, seconds: 60, count: 1 },
  { rate: 0.3, seconds: 60, count: 12 },
  { rate: 5, seconds: 5, count: 3 },
  { rate: 2, seconds: 60, count: 12 },
])('calls at most 5 % of equal pairs different, with %o', { timeout: 300_000 }, ({ count, ...options }) => {
  const steps = Object.fromEntries(Array.from({ length: count }, (_, at) => [`step ${at}`, { spread: 0.8 }]));
  const usual = Array.from({ length: 200 }, (_, seed) => simulate(seed, { ...options, steps }));
  const outcomes = usual.flatMap((before, at) =>
    [1, 2, 3, 4, 5].map((partner) => compareRuns(before, usual[(at + partner) % usual.length]!).outcome),
  );
  const different = outcomes.filter((outcome) => outcome === 'worse' || outcome === 'better');
  expect(different.length / outcomes.length).toBeLessThanOrEqual(0.05);
});

// Here the noise of the requests is about as large as the drift that the batches do not show.
it('calls at most 5 % of equal pairs different at 10 requests a second for 30 s', { timeout: 300_000 }, () => {
  const usual = Array.from({ length: 800 }, (_, at) => simulate(500_000 + at, { rate: 10, seconds: 30 }));
  const outcomes = usual.flatMap((before, at) =>
    [1, 2, 3].map((partner) => compareRuns(before, usual[(at + partner) % usual.length]!).outcome),
  );
  expect(outcomes.filter((outcome) => outcome !== 'unclear').length / outcomes.length).toBeLessThanOrEqual(0.05);
});
