import { inspect } from 'node:util';
import { createRaft } from '../../node/src/consensus/raft/raft.ts';
import { timingProfiles } from '../../node/src/consensus/raft/types.ts';
import { chaos } from './faults/chaos.ts';
import { SimulatedCluster } from './world/cluster.ts';
import { drawMembershipFaults } from './faults/draw-membership.ts';
import { drawClockJumps, drawFaults, drawLaterFaults } from './faults/faults.ts';
import type { FaultPlan } from './faults/faults.ts';
import { progressBesideBroken } from './checks/beside-broken.ts';
import { liveness } from './checks/liveness.ts';
import type { Recovery } from './checks/liveness.ts';
import type { CreateCore } from './world/node.ts';
import { Random } from './world/random.ts';
import { Trace } from './world/trace.ts';

export interface SeedResult extends Recovery {
  readonly seed: number;
  readonly steps: number;
  readonly committed: number;
  readonly reads: number;
  readonly compactions: number;
  readonly installs: number;
  readonly changes: number;
  /** Founders that were given up before they connected, and members that learned of their removal. */
  readonly givenUp: number;
  readonly told: number;
  /** The number of reads answered under a lease. */
  readonly leased: number;
  readonly terms: number;
  /** The number of members whose links stayed broken while the others had to continue. */
  readonly leftBroken: number;
}

export class SeedFailure extends Error {
  constructor(seed: number, focus: Partial<FaultPlan>, cause: unknown, trace: readonly string[]) {
    const reason = cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause);
    const fixed = Object.keys(focus).length === 0 ? [] : [`focus: ${inspect(focus, { breakLength: Infinity })}`];
    const lines = [`seed ${seed}: ${reason}`, ...trace, ...fixed, fixAdvice, `replay: ${replayCommand(seed)}`];
    super(lines.join('\n'), { cause });
    this.name = 'SeedFailure';
  }
}

export function replayCommand(seed: number): string {
  return `npm run simulate -- --seeds 1 --from ${seed}`;
}

/** Advice for anyone who finds a failing seed. */
export const fixAdvice = 'once fixed, add it to test/simulation/known-seeds.ts';

/**
 * Runs one seed: faults under the checks, then a healed quorum that must make progress. `focus` fixes some of the
 * faults. Throws a SeedFailure, and runs the seed once more for its trace.
 */
export function runSeed(seed: number, createCore: CreateCore = createRaft, focus: Partial<FaultPlan> = {}): SeedResult {
  try {
    return run(seed, createCore, focus, null);
  } catch (cause) {
    runTraced(seed, createCore, focus);
    const text = `seed ${seed} failed, but not when it ran once more: ${String(cause)}\nreplay: ${replayCommand(seed)}`;
    throw new Error(text, { cause });
  }
}

/** Does the same and returns a hash of everything that happened, which takes a third longer. Throws a SeedFailure. */
export function runTraced(
  seed: number,
  createCore: CreateCore = createRaft,
  focus: Partial<FaultPlan> = {},
): SeedResult & { readonly hash: string } {
  const trace = new Trace();
  try {
    return { ...run(seed, createCore, focus, trace), hash: trace.hash() };
  } catch (error) {
    throw new SeedFailure(seed, focus, error, trace.recent());
  }
}

function run(seed: number, createCore: CreateCore, focus: Partial<FaultPlan>, trace: Trace | null): SeedResult {
  const random = new Random(seed, 'faults');
  const size = random.pick([3, 3, 5]);
  const plan = {
    timings: timingProfiles.lan,
    retimeMeanMs: Infinity,
    ...drawFaults(random, size),
    ...drawLaterFaults(new Random(seed, 'end news')),
    ...drawMembershipFaults(new Random(seed, 'membership')),
    ...drawClockJumps(new Random(seed, 'whether clocks jump')),
    ...focus,
  };
  const cluster = new SimulatedCluster(seed, plan, createCore, trace);
  chaos(cluster, seed, random);
  const leftBroken = progressBesideBroken(cluster, new Random(seed, 'broken links'));
  const recovery = liveness(cluster, random);
  const terms = Math.max(...cluster.nodes.map(({ disk }) => disk.durable.hardState.term));
  const { reads, compactions, installs, memberships } = cluster.checks;
  const committed = cluster.checks.committed.length;
  return {
    seed,
    steps: cluster.steps,
    committed,
    reads,
    compactions,
    installs,
    changes: memberships.changes,
    givenUp: memberships.givenUp,
    told: memberships.told,
    leased: cluster.checks.leased,
    terms,
    leftBroken,
    ...recovery,
  };
}
