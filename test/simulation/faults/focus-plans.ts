import { createRaft } from '../../../node/src/consensus/raft/raft.ts';
import { allMutants } from '../mutants/all-mutants.ts';
import type { FaultPlan } from './faults.ts';

interface FocusPlan {
  /** The first known bug that this plan is for. */
  readonly finds: string;
  readonly focus: Partial<FaultPlan>;
}

/**
 * One of this many seeds also runs under a plan. Some plans take five times as long as the swarm, and all vary less.
 */
const seedsPerFocus = 10;

/**
 * The faults under which known bugs are found, each listed once. What they reveal in a mutant must not be in the core
 * itself. Plans that break the core's own assumptions are left out.
 */
export const focusPlans: readonly FocusPlan[] = allMutants
  .flatMap(({ name, create, focus }) => (focus === undefined || create === createRaft ? [] : [{ finds: name, focus }]))
  .filter(({ focus }, at, all) => all.findIndex((other) => other.focus === focus) === at);

/** Returns the plan that also runs for this seed, or null, so that the seed alone is enough to replay it. */
export function focusOf(seed: number): FocusPlan | null {
  return seed % seedsPerFocus === 0 ? focusPlans[(seed / seedsPerFocus) % focusPlans.length]! : null;
}

/** Returns some of the seeds for which this plan runs. */
export function seedsOf(plan: FocusPlan, count: number): number[] {
  const at = focusPlans.indexOf(plan);
  return Array.from({ length: count }, (_, turn) => (at + (turn + 1) * focusPlans.length) * seedsPerFocus);
}
