import type { Consensus, ListedPeer } from '../consensus/index.ts';
import { systemClock } from '../lib/clock.ts';
import { formatAddress } from '../lib/net/address.ts';
import { openApi } from './api/server.ts';
import type { Close } from './close-all.ts';
import type { ClusterNodes } from './discovery/list/cluster-nodes.ts';
import { ListDiscovery, staticList } from './discovery/list/list-discovery.ts';
import { ListPolicy } from './discovery/list/list-policy.ts';
import { fixedList, type MemberList, membersOf } from './discovery/list/member-list.ts';
import { MembershipReconciler, type Situation, wantedAdmissions } from '../consensus/joining.ts';
import { createPreJoinListener } from './discovery/pre-join-listener.ts';
import type { NodeContext } from './node-context.ts';
import { startMember } from './start-member.ts';
import { locatedSelf, startByDiscovery } from './start-by-discovery.ts';
import type { Log } from '../lib/log.ts';

/**
 * Starts a node that is listed in CLUSTER_NODES, and resolves with host:port of its API. The voters found the cluster
 * at once; a learner waits until they admit it. In an elastic cluster, voters also look for a cluster first.
 */
export async function startFromList(node: NodeContext, list: ClusterNodes): Promise<string> {
  const { settings, hooks, directory, opened } = node;
  const { healthAddress } = settings;
  const selfIndex = list.selfIndex(directory.nodeId);
  const own = list.listed[selfIndex]!;
  const problem = list.portProblem(selfIndex);
  if (problem !== null) hooks.log.warn({}, problem);

  const voters = list.listed.filter(({ isLearner }) => isLearner !== true);
  const hasLearners = voters.length < list.listed.length;
  const members = hasLearners || settings.elastic ? membersOf(list.listed, 'CLUSTER_NODES') : [];
  if (node.isLearner || settings.elastic) {
    const address = { host: own.host, port: own.port };
    return startByDiscovery(node, address, () => new ListDiscovery(node, () => staticList(members)));
  }

  const backend = await startMember(node, {
    listed: voters,
    selfIndex: voters.indexOf(own),
    joins: false,
    readmits: hasLearners,
    contacts: {},
    expectedPeers: () => list.listed.length - 1,
    listedSize: voters.length,
    listedIds: voters.flatMap(({ id }) => id ?? []),
    origin: 'CLUSTER_NODES',
    apiAddress: formatAddress(healthAddress.host, healthAddress.port),
    onConsensus: (consensus) => {
      const stop = hasLearners
        ? admitLearners(node, own, fixedList(members), consensus)
        : promoteReturningVoters(consensus, formatAddress(own.host, own.port), hooks.log);
      opened.push(stop);
    },
    isExpected: () => false,
  });
  const hosts = list.listed.map(({ host }) => host);
  const api = await openApi(node, backend, hosts);
  opened.push(() => api.close());
  return formatAddress(api.address.host, api.address.port);
}

/** Admits the learners of the list while this node leads. Returns the function that stops this. */
function admitLearners(node: NodeContext, own: ListedPeer, list: MemberList, consensus: Consensus<unknown>): Close {
  const self = locatedSelf(node, own);
  // The listener never listens here; it only asks the learners who they are.
  const { identify } = createPreJoinListener(node, {
    self,
    apiAddress: '',
    founderCount: () => 0,
    onMember: () => undefined,
  });
  const reconciler = new MembershipReconciler({
    consensus,
    ownAddress: self.address,
    isLearner: false,
    identify,
    probesSparingly: true,
    clock: systemClock,
    log: node.hooks.log,
    addresses: () => list.members()?.map(({ address }) => address) ?? [],
    createPolicy: ({ onDecision }) => new ListPolicy({ consensus, list, clock: systemClock, onAnswer: onDecision }),
  });
  return () => reconciler.close();
}

/**
 * Makes a former voter a voter again when it returns with a new disk, after `tutti recover` has dropped its old disk.
 * With a static list, nothing else would promote it. Returns the function that stops this.
 */
function promoteReturningVoters(consensus: Consensus<unknown>, ownAddress: string, log: Log): () => void {
  const decide = (situation: Situation): ReturnType<typeof wantedAdmissions> => {
    const removed = situation.status.membership?.removed ?? [];
    const isReturning = (id: string): boolean => removed.some((disk) => disk.id === id);
    return wantedAdmissions(situation).filter(({ kind, id }) => kind === 'promote' && isReturning(id));
  };
  const reconciler = new MembershipReconciler({
    consensus,
    ownAddress,
    isLearner: false,
    clock: systemClock,
    log,
    // The members of a static list find each other without a search.
    addresses: () => [],
    identify: () => Promise.resolve(null),
    createPolicy: () => ({ decide }),
  });
  return () => reconciler.close();
}
