import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { createRaft } from '../../../node/src/consensus/raft/raft.ts';
import { allMutants } from '../mutants/all-mutants.ts';
import { knownWholeSeeds } from '../known-seeds.ts';
import { wrap } from '../mutants/mutant.ts';
import type { CreateCore } from '../world/node.ts';
import { createSessions } from './machine.ts';
import type { CreateSessions } from './machine.ts';
import type { WholeCluster } from './cluster.ts';
import { runWholeSeeds } from './run-seeds.ts';
import { simulate } from './simulate.ts';
import { byDepth } from '../../support/depth.ts';

/** A second each on a slow core; `npm run simulate -- --whole` runs more. */
const seedCount = byDepth({ all: 16, soak: 200 });

const digest = ({ alive, outcomes, counts, world }: WholeCluster): string =>
  createHash('sha256')
    .update(JSON.stringify([alive.map(({ machine }) => machine.applied), outcomes, counts, world.nowMs]))
    .digest('hex');

/**
 * How often each event must have happened for a run to prove anything. Most members with a full disk end before there
 * is space again.
 */
const leastOften = {
  acknowledged: 1_000,
  unknown: 100,
  reads: 500,
  leasedReads: 5 * seedCount,
  deaths: 50,
  powerCuts: 50,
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
  it(`lose nothing they acknowledged, apply the same everywhere, and recover, for ${seedCount} seeds`, async () => {
    const seen = await runWholeSeeds(1, seedCount);
    for (const [what, times] of Object.entries(leastOften)) expect(seen[what], what).toBeGreaterThanOrEqual(times);
  });

  it.each(knownWholeSeeds)('survives known seed $seed: $showed', async ({ seed }) => {
    const { acknowledged } = await runWholeSeeds(seed, 1);
    expect(acknowledged).toBeGreaterThan(0);
  });

  it.each([
    ['takes less than a majority', 6, /election safety: n\d and n\d lead term/],
    ['promises before persist (E3)', 1, /promise is durable: n\d (votes for|acknowledges)/],
    ['confuses tickets (R9)', 2, /committed is durable: entry \d+ of term/],
    ['forgets who counts (S10)', 5, /leader completeness: n\d could be elected without committed entry/],
  ])('the core within each is watched: one that %s is seen', async (name, seed, seen) => {
    const { create } = allMutants.find((mutant) => mutant.name === name)!;
    await expect(simulate(seed, undefined, create)).rejects.toThrow(seen);
  });

  it('a leader that answers reads under a lease it does not hold is detected', async () => {
    const create: CreateCore = (options) =>
      wrap(createRaft(options), {
        after: (effects, core, input) => {
          const { role, commitIndex: index } = core.status();
          if (input.kind !== 'read' || input.byLease !== true || role !== 'leader') return effects;
          return { ...effects, reads: [{ readId: input.readId, accepted: true, index }] };
        },
      });
    const hunt = async (): Promise<void> => {
      for (let seed = 1; seed <= 10; seed += 1) await simulate(seed, undefined, create);
    };
    await expect(hunt()).rejects.toThrow(/a read on n\d misses/);
  });

  it('a member with a different state is detected by its snapshots', async () => {
    const create: CreateSessions = (list, id) => {
      const sessions = createSessions(list, id);
      const same = sessions.snapshot!;
      const snapshot = function* (): Iterable<Uint8Array> {
        yield* same();
        yield Buffer.from(id);
      };
      return Object.assign(sessions, { snapshot });
    };
    await expect(simulate(1, create)).rejects.toThrow(/the snapshots of entry \d+ on n\d and n\d differ/);
  });

  it('a call that is never answered is detected', async () => {
    const create: CreateSessions = (list, id) =>
      Object.assign(createSessions(list, id), { open: () => new Promise(() => undefined) });
    await expect(simulate(1, create)).rejects.toThrow(/every call of a living member ends/);
  });

  it('a seed produces the same cluster each time, step by step', async () => {
    // A seed in which members are changed.
    const [first, second] = [await simulate(2), await simulate(2)];
    expect(first.counts.changes).toBeGreaterThan(0);
    expect(digest(first)).toBe(digest(second));
  });
});
