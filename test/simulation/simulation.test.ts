import { describe, expect, it } from 'vitest';
import { createRaft } from '../../node/src/consensus/raft/raft.ts';
import { knownSeeds } from './known-seeds.ts';
import { otherTimingsOf, seedsWithOtherTimings } from './faults/other-timings.ts';
import { runSeed, runTraced } from './run-seed.ts';
import { runSeeds } from './run-seeds.ts';
import { byDepth, depth } from '../support/depth.ts';

const perTest = byDepth({ quick: 20, all: 50 });
/** A seed takes about 100 ms, and `npm run simulate` runs more. The first fifty include a few that take seconds. */
const firstSeeds = byDepth({
  quick: [51],
  all: [1, 51],
  soak: Array.from({ length: 20 }, (_, at) => 1 + at * perTest),
});

describe('a cluster of cores under faults', () => {
  it.each(firstSeeds)(`keeps every invariant, and recovers once healed: ${perTest} seeds from %i`, (from) => {
    let committed = 0;
    let reads = 0;
    let installs = 0;
    let givenUp = 0;
    let told = 0;
    let besideBroken = 0;
    let withDead = 0;
    for (let seed = from; seed < from + perTest; seed += 1) {
      const result = runSeed(seed);
      committed += result.committed;
      reads += result.reads;
      installs += result.installs;
      givenUp += result.givenUp;
      told += result.told;
      besideBroken += Math.sign(result.leftBroken);
      withDead += Math.sign(result.leftDead);
    }
    // A simulation in which nothing is ever committed, read or sent as a snapshot would keep every invariant too.
    expect(committed).toBeGreaterThan(perTest * 20);
    expect(reads).toBeGreaterThan(perTest * 5);
    expect(installs).toBeGreaterThan(perTest / 5);
    expect(Math.min(givenUp, told)).toBeGreaterThan(0);
    // In a third of the seeds a quorum continues without the others; in the rest it consists of all members.
    expect(Math.min(besideBroken, withDead)).toBeGreaterThan(perTest / 10);
  });

  it(
    'does the same with timings for distant regions, with custom ones, and with those that follow the network',
    { tags: 'long' },
    () => {
      const plans = seedsWithOtherTimings(15).map((seed) => ({
        seed,
        focus: otherTimingsOf(seed)!,
      }));
      expect(plans.filter(({ focus }) => focus.retimeMeanMs !== undefined).length).toBeGreaterThan(0);
      const results = plans.map(({ seed, focus }) => runSeed(seed, createRaft, focus));
      expect(results.every(({ committed }) => committed > 0)).toBe(true);
    },
  );

  // Seed 19 alone takes longer than all the others.
  it.each(knownSeeds.filter(({ seed }) => depth !== 'quick' || seed !== 19))(
    'survives known seed $seed: $showed',
    ({ seed }) => {
      const { isGood, text } = runSeeds(seed, 1);
      expect(isGood, text).toBe(true);
    },
  );

  it('repeats a seed event by event, and differs for another seed', { tags: 'long' }, () => {
    const [traced, ...others] = [7, 8, 9, 10, 11].map((seed) => runTraced(seed)) as [ReturnType<typeof runTraced>];
    for (const one of [traced, ...others]) expect(runTraced(one.seed)).toEqual(one);
    expect(new Set([traced, ...others].map(({ hash }) => hash)).size).toBe(5);
    // The result does not depend on tracing either.
    expect(traced).toMatchObject(runSeed(7));
  });
});
