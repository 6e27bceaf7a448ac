import { expect, it } from 'vitest';
import { createRaft } from '../../node/src/consensus/raft/raft.ts';
import { focusOf, focusPlans, seedsOf } from './faults/focus-plans.ts';
import { runSeed } from './run-seed.ts';

/** About 150 ms each on average, on one core. */
const seedsPerPlan = 4;

it.each(focusPlans)('the core itself passes where the simulator finds one that $finds', (plan) => {
  for (const seed of seedsOf(plan, seedsPerPlan)) {
    // Otherwise, the command that replays a failure would run another plan.
    expect(focusOf(seed)).toBe(plan);
    expect(runSeed(seed, createRaft, plan.focus).committed).toBeGreaterThan(0);
  }
});
