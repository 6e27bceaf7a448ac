import { describe, expect, it } from 'vitest';
import { knownWholeSeeds } from '../known-seeds.ts';
import { runWholeSeeds } from './run-seeds.ts';
import { byDepth } from '../../support/depth.ts';

/** A second each on a slow core; `npm run simulate -- --whole` runs more. */
const seedCount = byDepth({ all: 16, soak: 200 });

/**
 * How often each event must have happened for a run to prove anything. Most members with a full disk end before there
 * is space again.
 */
const leastOften = {
  acknowledged: 60 * seedCount,
  unknown: 6 * seedCount,
  reads: 30 * seedCount,
  leasedReads: 5 * seedCount,
  deaths: 3 * seedCount,
  powerCuts: 3 * seedCount,
  diskErrors: seedCount / 4,
  roomAgain: seedCount / 8,
  promises: 500 * seedCount,
  commits: 200 * seedCount,
  faultyFrames: 100 * seedCount,
  clockJumps: seedCount / 4,
  equalSnapshots: 10 * seedCount,
  installs: seedCount / 2,
  sessions: seedCount,
  copies: seedCount,
  expired: seedCount,
  segments: seedCount,
  changes: seedCount,
  transfers: seedCount / 4,
  snapshots: seedCount,
  replacedDisks: seedCount / 2,
};

describe('members as in production, on a simulated disk, network and clock', () => {
  it(
    `lose nothing they acknowledged, apply the same everywhere, and recover, for ${seedCount} seeds`,
    { tags: 'long' },
    async () => {
      const seen = await runWholeSeeds(1, seedCount);
      for (const [what, times] of Object.entries(leastOften)) expect(seen[what], what).toBeGreaterThanOrEqual(times);
    },
  );

  it.each(knownWholeSeeds)('survives known seed $seed: $showed', { tags: 'long' }, async ({ seed }) => {
    const { acknowledged } = await runWholeSeeds(seed, 1);
    expect(acknowledged).toBeGreaterThan(0);
  });
});
