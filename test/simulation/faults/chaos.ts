import type { SimulatedCluster } from '../world/cluster.ts';
import { mayLoseDisk, mayLoseUnboundDisk, strikeAtFounding } from './disk-losses.ts';
import { changeSome } from './draw-membership.ts';
import type { SimulatedNode } from '../world/node.ts';
import { retime } from './other-timings.ts';
import { Random } from '../world/random.ts';

/** After a crash that follows a promise, the node must return while that promise still matters. */
const quickRestartMs = 20;

/** Long enough for some of a new leader's appends to arrive, and short enough for others not to. */
const deadLeaderMs = 15;

/** The average delay of a late founder: about as long as the faults last. */
const lateFounderMs = 3_000;

/** The average delay before a removed member restarts: its name may be added again before or after. */
const supervisedRestartMs = 300;

export const linkRefreshMs = 40;

export function chaos(cluster: SimulatedCluster, seed: number, random: Random): void {
  const { plan, scheduler } = cluster;
  const whileChaos = (meanMs: number, act: () => void, by = random): void => {
    if (meanMs === Infinity) return;
    const next = (): void =>
      scheduler.in(by.exponential(meanMs), () => {
        if (scheduler.nowMs >= plan.chaosMs) return;
        act();
        next();
      });
    next();
  };
  const lateRandom = new Random(seed, 'late founders');
  const late = cluster.nodes.slice(plan.size - Math.min(plan.lateFounders, Math.floor((plan.size - 1) / 2)), plan.size);
  for (const node of cluster.nodes) {
    const lateMs = late.includes(node) ? lateRandom.exponential(lateFounderMs) : 0;
    scheduler.in(random.between(0, 200) + lateMs, () => {
      if (!node.isUp && scheduler.nowMs < plan.chaosMs) node.start();
    });
  }
  whileChaos(linkRefreshMs, () => cluster.refreshLinks());
  whileChaos(plan.crashMeanMs, () => crashSome(cluster, random));
  whileChaos(plan.cutMeanMs, () => cutSome(cluster, random));
  whileChaos(plan.cutMeanMs + plan.cutForMeanMs, () => cluster.network.healAll());
  whileChaos(plan.pauseMeanMs, () => {
    random.pick(cluster.nodes).pausedUntilMs = scheduler.nowMs + random.exponential(400);
  });
  whileChaos(plan.proposalMeanMs, () => {
    const at = random.chance(0.9) ? cluster.leader : random.pick(cluster.nodes);
    if (at !== undefined && scheduler.nowMs >= at.pausedUntilMs) cluster.propose(at, 1 + Math.floor(random.next() * 3));
  });
  const falseEndRandom = new Random(seed, 'false ends');
  whileChaos(
    plan.falseEndMeanMs,
    () => {
      const { leader } = cluster;
      if (plan.leaseDriftPpm !== null && leader !== undefined && falseEndRandom.chance(0.5)) {
        return cutOffAsEnded(cluster, leader);
      }
      const [witness, ended] = falseEndRandom.shuffled(cluster.nodes);
      cluster.reportFalseEnd(witness!, falseEndRandom.chance(0.5) ? (cluster.leader ?? ended!) : ended!);
    },
    falseEndRandom,
  );
  const transferRandom = new Random(seed, 'transfers');
  whileChaos(
    plan.transferMeanMs,
    () => {
      const to = transferRandom.chance(0.5) ? null : transferRandom.pick(cluster.nodes).id;
      const { leader } = cluster;
      // A paused leader would obey when it wakes, perhaps after the faults have ended.
      if (leader !== undefined && scheduler.nowMs >= leader.pausedUntilMs) leader.feed({ kind: 'transfer', to });
    },
    transferRandom,
  );
  const snapshotRandom = new Random(seed, 'snapshots');
  whileChaos(
    plan.snapshotMeanMs,
    () => {
      const node = snapshotRandom.pick(cluster.nodes);
      node.whenAwake(() => node.snapshots.take(snapshotRandom.next()));
    },
    snapshotRandom,
  );
  const readRandom = new Random(seed, 'reads');
  whileChaos(
    plan.readMeanMs,
    () => {
      // Reads go to every node that believes it leads, and matter most at deposed ones.
      const believers = cluster.nodes.filter(({ core }) => core?.status().role === 'leader');
      const byLease = plan.leaseDriftPpm !== null && readRandom.chance(0.7);
      if (believers.length > 0) cluster.read(readRandom.pick(believers), byLease);
    },
    readRandom,
  );
  const changeRandom = new Random(seed, 'changes');
  whileChaos(plan.changeMeanMs, () => changeSome(cluster, changeRandom), changeRandom);
  const jumpRandom = new Random(seed, 'clock jumps');
  whileChaos(
    plan.leaseDriftPpm === null ? plan.clockJumpMeanMs : Infinity,
    () => {
      const node = jumpRandom.pick(cluster.nodes);
      // From less than a heartbeat to several election timeouts.
      const byMs = jumpRandom.exponential(jumpRandom.pick([20, 150, 2_000]));
      cluster.trace(`the clock of ${node.id} jumps by ${byMs.toFixed(0)} ms`);
      node.jumpClock(byMs);
    },
    jumpRandom,
  );
  const retimeRandom = new Random(seed, 'round trips');
  whileChaos(plan.retimeMeanMs, () => retime(cluster, retimeRandom), retimeRandom);
  const foundingRandom = new Random(seed, 'founding');
  whileChaos(plan.strikeAtFoundingMeanMs, () => strikeAtFounding(cluster, foundingRandom), foundingRandom);
  const unboundRandom = new Random(seed, 'unbound');
  cluster.onPromise = (node, { kind }) => {
    if (kind === 'appendResponse' && unboundRandom.chance(plan.loseUnboundDisk) && mayLoseUnboundDisk(cluster, node)) {
      return loseUnboundDisk(cluster, node, unboundRandom);
    }
    // Elections are rare compared with acknowledgements, and a crash endangers a vote more.
    if (random.chance(plan.crashAtPromise * (kind === 'appendResponse' ? 0.01 : 1)))
      crashSoon(cluster, node, random, 0);
  };
  cluster.onElection = (node) => {
    if (random.chance(plan.crashAtElection)) crashSoon(cluster, node, random, random.between(0, deadLeaderMs));
  };
  const campaignRandom = new Random(seed, 'campaigns');
  cluster.onCampaign = (candidate) => {
    if (campaignRandom.chance(plan.restartAtCampaign)) restartVoter(cluster, candidate, campaignRandom);
  };
  const supervisorRandom = new Random(seed, 'supervisors');
  cluster.onRemoved = (node) => restartIn(cluster, node, supervisorRandom.exponential(supervisedRestartMs));
  scheduler.run(plan.chaosMs);
  cluster.onPromise = () => undefined;
  cluster.onElection = () => undefined;
  cluster.onCampaign = () => undefined;
  cluster.onRemoved = () => undefined;
}

/**
 * Restarts a voter that neither leads nor campaigns just before it is asked for its vote, so that it remembers only
 * what is on its disk.
 */
function restartVoter(cluster: SimulatedCluster, candidate: SimulatedNode, random: Random): void {
  cluster.scheduler.in(0, () => {
    const voter = random.pick(cluster.nodes.filter((node) => node !== candidate && node !== cluster.leader));
    if (!voter.isUp) return;
    // The leader must not hear of that campaign either.
    if (cluster.leader !== undefined) cluster.network.cut(candidate.id, cluster.leader.id);
    cluster.crash(voter);
    voter.start();
  });
}

function crashSome(cluster: SimulatedCluster, random: Random): void {
  const { plan } = cluster;
  const node = random.chance(plan.crashLeader) ? cluster.leader : random.pick(cluster.nodes);
  if (node?.isUp !== true) return;
  cluster.crash(node);
  if (plan.wipe && random.chance(0.2) && mayLoseDisk(cluster, node)) {
    cluster.trace(`${node.id} loses its disk`);
    node.wipe();
  }
  restartIn(cluster, node, random.exponential(plan.downMeanMs));
}

/** Does nothing once the faults have ended: the healing then restarts a dead node, or leaves it dead. */
function restartIn({ scheduler, plan }: SimulatedCluster, node: SimulatedNode, afterMs: number): void {
  scheduler.in(afterMs, () => {
    if (!node.isUp && scheduler.nowMs < plan.chaosMs) node.start();
  });
}

function loseUnboundDisk(cluster: SimulatedCluster, node: SimulatedNode, random: Random): void {
  const { scheduler } = cluster;
  // Its acknowledgement has to leave first.
  scheduler.in(0, () => {
    if (!node.isUp || !mayLoseUnboundDisk(cluster, node)) return;
    cluster.crash(node);
    cluster.trace(`${node.id} loses its disk before it is bound`);
    node.replaceDisk();
    scheduler.in(random.exponential(deadLeaderMs), () => {
      if (!node.isUp) node.start();
      cluster.refreshLinks();
    });
  });
}

function crashSoon(cluster: SimulatedCluster, node: SimulatedNode, random: Random, afterMs: number): void {
  cluster.scheduler.in(afterMs, () => {
    if (!node.isUp || cluster.scheduler.nowMs >= cluster.plan.chaosMs) return;
    cluster.crash(node);
    restartIn(cluster, node, random.exponential(quickRestartMs));
  });
}

/**
 * Makes all others believe that the leader has ended, while it hears nothing from them. This is the hardest case for
 * its lease.
 */
function cutOffAsEnded(cluster: SimulatedCluster, leader: SimulatedNode): void {
  const { network, nodes } = cluster;
  for (const other of nodes.filter((node) => node !== leader)) {
    network.cut(leader.id, other.id);
    network.cut(other.id, leader.id);
    // Waits until everything in flight has arrived, because a leader that is heard has not ended.
    cluster.scheduler.in(cluster.plan.network.maxDelayMs, () => cluster.reportFalseEnd(other, leader));
  }
}

function cutSome(cluster: SimulatedCluster, random: Random): void {
  const { network, nodes } = cluster;
  const mixed = random.shuffled(nodes);
  const side = mixed.slice(0, 1 + Math.floor(random.next() * (nodes.length - 1)));
  const shape = random.pick(['split', 'isolateLeader', 'oneWay', 'oneLink']);
  cluster.trace(`network: ${shape} ${side.map(({ id }) => id).join()}`);
  const [first, second] = mixed;
  if (shape === 'oneLink') return network.cut(first!.id, second!.id);
  const inside = shape === 'isolateLeader' && cluster.leader !== undefined ? [cluster.leader] : side;
  for (const a of inside) {
    for (const b of nodes.filter((node) => !inside.includes(node))) {
      network.cut(a.id, b.id);
      if (shape !== 'oneWay') network.cut(b.id, a.id);
    }
  }
}
