import type { LogPosition } from '../../../node/src/consensus/raft/types.ts';
import { linkRefreshMs } from '../faults/chaos.ts';
import type { SimulatedCluster } from '../world/cluster.ts';
import { heal, healingBoundMs, membersOf, pickCore } from './healing.ts';
import type { Random } from '../world/random.ts';

/** How many longest election timeouts a term must then last, and how many terms may end earlier before one does. */
const stableTimeouts = 5;
const restlessTerms = 20;

/**
 * Repairs a quorum and leaves the other members alive, with half of their links cut, each in one direction. A leader
 * must then commit something and stay, and a member that hears nobody, or that nobody hears, must not prevent that.
 * Returns how many members were left like this.
 */
export function progressBesideBroken(cluster: SimulatedCluster, random: Random): number {
  const { scheduler, network, nodes } = cluster;
  const core = pickCore(cluster, random);
  const others = nodes.filter((node) => !core.includes(node));
  if (others.length === 0) return 0;
  cluster.trace(`healing ${core.map(({ id }) => id).join()} beside ${others.map(({ id }) => id).join()}`);
  heal(cluster, core);
  for (const other of others) {
    for (const { id } of nodes) {
      if (id !== other.id && random.chance(0.5)) network.cut(other.id, id);
      if (id !== other.id && random.chance(0.5)) network.cut(id, other.id);
    }
  }
  const boundMs = healingBoundMs(cluster, core);
  const untilMs = scheduler.nowMs + boundMs;
  const proposed: LogPosition[] = [];
  const isCommitted = ({ index, term }: LogPosition): boolean =>
    nodes.some(({ committed }) => committed[index - 1]?.term === term);
  while (!proposed.some(isCommitted)) {
    if (scheduler.nowMs >= untilMs)
      throw new Error(`liveness: nothing was committed within ${boundMs} ms beside nodes with broken links`);
    cluster.refreshLinks();
    for (const node of nodes)
      if (node.core?.status().role === 'leader' && cluster.propose(node)) proposed.push(node.mirror.last);
    scheduler.run(scheduler.nowMs + linkRefreshMs);
  }
  const isStable = (): boolean => {
    const term = termOf(cluster);
    scheduler.run(scheduler.nowMs + stableTimeouts * cluster.plan.timings.electionTimeoutMaxMs);
    return termOf(cluster) === term;
  };
  for (let ended = 0; !isStable(); ended += 1) {
    if (ended === restlessTerms) throw new Error('liveness: no term lasts beside nodes with broken links');
    cluster.refreshLinks();
  }
  return membersOf(others, cluster.leader).length;
}

const termOf = ({ nodes }: SimulatedCluster): number => Math.max(...nodes.map(({ core }) => core?.status().term ?? 0));
