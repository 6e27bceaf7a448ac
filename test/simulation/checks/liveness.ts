import type { LogPosition } from '../../../node/src/consensus/raft/types.ts';
import { linkRefreshMs } from '../faults/chaos.ts';
import type { SimulatedCluster } from '../world/cluster.ts';
import { dispensable, heal, healingBoundMs, isConverged, isPreferred, membersOf, pickCore, untold } from './healing.ts';
import { straggleFactor } from '../world/network.ts';
import type { Random } from '../world/random.ts';

/**
 * How many longest election timeouts the leader must then stay. For half of them, one dispensable voter does not hear
 * it.
 */
const stableTimeouts = 10;

/**
 * How many longest election timeouts the preferred leader has to take over, however often it was lost before
 * (raft/leadership/priority.ts).
 */
const preferenceTimeouts = 10 * 2 ** 6;

export interface Recovery {
  /** From the healing until there is a leader, a commit on the whole core, and equal logs. */
  readonly convergeMs: number;
  /** Members that stayed dead. */
  readonly leftDead: number;
}

/** Repairs a quorum for good, kills the rest, and requires a leader, progress and stability. */
export function liveness(cluster: SimulatedCluster, random: Random): Recovery {
  const { scheduler, nodes } = cluster;
  const timeoutMs = cluster.plan.timings.electionTimeoutMaxMs;
  const core = pickCore(cluster, random);
  cluster.trace(`healing ${core.map(({ id }) => id).join()}`);
  heal(cluster, core);
  const others = nodes.filter((node) => !core.includes(node));
  for (const node of others) if (node.isUp) cluster.crash(node);
  const healedMs = scheduler.nowMs;
  let proposed: LogPosition | null = null;
  const look = (): void => {
    const { leader } = cluster;
    // A member that learned of its removal has ended. If it was added again before it knew, the operator starts it
    // again.
    for (const node of membersOf(core, leader)) if (!node.isUp) node.start();
    cluster.refreshLinks();
    // A proposal may be lost with its leader, so it is repeated in each term until the core has converged.
    const term = leader?.core?.status().term;
    if (leader !== undefined && proposed?.term !== term && cluster.propose(leader)) proposed = leader.mirror.last;
    scheduler.in(linkRefreshMs, look);
  };
  look();
  const boundMs = healingBoundMs(cluster, core);
  const converged = (): boolean => proposed !== null && isConverged(core, cluster.leader, proposed);
  scheduler.run(healedMs + boundMs, converged);
  if (!converged()) throw new Error(`liveness: no progress within ${boundMs} ms of the healing`);
  const convergeMs = scheduler.nowMs - healedMs;
  scheduler.run(scheduler.nowMs + boundMs, () => untold(cluster, core).length === 0);
  const [ignorant] = untold(cluster, core);
  if (ignorant !== undefined) throw new Error(`liveness: ${ignorant.id} was removed and does not know it`);
  // Messages that the dead nodes sent may still arrive and cause one more term.
  scheduler.run(healedMs + straggleFactor * cluster.plan.network.maxDelayMs);
  scheduler.run(scheduler.nowMs + boundMs, converged);
  const hasPreferred = (): boolean => isPreferred(core, cluster.leader);
  scheduler.run(scheduler.nowMs + preferenceTimeouts * timeoutMs, hasPreferred);
  if (!hasPreferred())
    throw new Error(`liveness: ${cluster.leader?.id ?? 'nobody'} leads, although another is preferred`);
  const term = cluster.leader!.core!.status().term;
  // A single member that cannot hear the leader deposes nobody, not even when it hears it again after many campaigns
  // (scenario L1).
  const away = dispensable(cluster, core);
  if (away !== undefined) {
    cluster.network.cut(away.id, cluster.leader!.id);
    cluster.network.cut(cluster.leader!.id, away.id);
  }
  scheduler.run(scheduler.nowMs + (stableTimeouts / 2) * timeoutMs);
  cluster.network.healAll();
  scheduler.run(scheduler.nowMs + (stableTimeouts / 2) * timeoutMs);
  for (const node of membersOf(core, cluster.leader)) {
    const now = node.core!.status().term;
    if (now !== term)
      throw new Error(`liveness: ${node.id} is in term ${now}, not in ${term}, although a quorum never failed`);
  }
  return { convergeMs, leftDead: membersOf(others, cluster.leader).length };
}
