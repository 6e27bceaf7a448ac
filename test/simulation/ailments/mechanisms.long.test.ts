import { expect, it } from 'vitest';
import { byDepth } from '../../support/depth.ts';
import { drawBottleneck, scoreCapacity, searchCapacity } from './mechanisms/capacity.ts';
import { reportOf, simulateSeed, simulateStory } from './mechanisms/run-seed.ts';
import { allowedShares, faultsOf, type Mark, score, totalsOf } from './mechanisms/score.ts';

/** Tune the judges only with lower seeds. */
const firstSeed = 900_000;
const seeds = (length: number): readonly number[] => Array.from({ length }, (_, at) => firstSeed + at);
/** A small sample may exceed a share by this many standard deviations. The soak may not. */
const deviations = byDepth({ all: 2, soak: 0 });

/** The ramp of this seed ends before a rate limit has refused a request, so no measurement shows that `held` is too high. */
const isKnownMiss = ({ seed, fault }: Mark): boolean => seed === 900_180 && fault?.startsWith('held: ') === true;

function expectWithinLimits(all: readonly Mark[]): void {
  const marks = all.filter((mark) => !isKnownMiss(mark));
  for (const [kind, own] of Map.groupBy(marks, (mark) => mark.kind)) {
    const [faults, allowed] = [faultsOf(own), own.length * allowedShares[kind]];
    expect
      .soft(faults.length, [...totalsOf(own), ...faults].join('\n'))
      .toBeLessThanOrEqual(allowed + Math.ceil(deviations * Math.sqrt(allowed)));
  }
}

it('says only what the log shows, and tells the worst trouble', () => {
  expectWithinLimits(
    seeds(byDepth({ all: 40, soak: 1_000 })).flatMap((seed) => {
      const simulated = simulateSeed(seed);
      // A thousand of these seeds have only a handful of such leaks, and the stories have hundreds.
      return score(reportOf(simulated), simulated.log, simulated.run).filter(({ kind }) => kind !== 'leakToldFirst');
    }),
  );
});

it('does so for users, for waves and for leaks that end in overload', () => {
  const runs = seeds(byDepth({ all: 60, soak: 900 }));
  expectWithinLimits(
    runs.flatMap((seed) => {
      const simulated = simulateStory(seed);
      return score(reportOf(simulated), simulated.log, simulated.run);
    }),
  );
});

it('takes no queue of users for a stall, and nothing between two waves for a recovery', () => {
  const marks = [4, 213, 222, 550, 900_223, 1_000_123, 1_000_660]
    .map(simulateStory)
    .flatMap((each) => score(reportOf(each), each.log, each.run));
  expect(faultsOf(marks.filter(({ kind }) => kind === 'goodNews' || kind === 'sentence'))).toEqual([]);
});

it('has no false good news on seeds that once had some', () => {
  const known = [132, 168, 591, 2_162, 3_714, 7_847, 700_108, 700_238, 700_469, 700_900, 800_940];
  const marks = known.map(simulateSeed).flatMap((each) => score(reportOf(each), each.log, each.run));
  expect(faultsOf(marks.filter(({ kind }) => kind === 'goodNews'))).toEqual([]);
});

it('tells the step that broke first before the trouble of the whole run', () => {
  const known = [1_759, 6_367, 8_237, 900_415];
  const marks = known.map(simulateSeed).flatMap((each) => score(reportOf(each), each.log, each.run));
  expect(marks.filter(({ kind }) => kind === 'firstToldFirst')).toMatchObject(known.map(() => ({ fault: null })));
});

it('finds the capacity within a tenth', async () => {
  const marks: Mark[] = [];
  for (const target of seeds(byDepth({ all: 5, soak: 100 })).map(drawBottleneck))
    marks.push(...scoreCapacity(await searchCapacity(target), target));
  expectWithinLimits(marks);
});
