import { timingProfiles } from '../consensus/index.ts';
import { systemClock } from '../lib/clock.ts';
import { formatAddress, type HostAndPort, isWildcard } from '../lib/net/address.ts';
import { openApi } from './api/server.ts';
import { SwitchableBackend } from './api/switchable-backend.ts';
import { closeOnce } from './close-all.ts';
import type { DiscoveryMethod } from './discovery/discovery-method.ts';
import { findCluster } from './discovery/find-cluster.ts';
import type { LocatedNode } from './discovery/founding.ts';
import { MembershipReconciler } from '../consensus/joining.ts';
import { onceAnnounced } from './plan-source/source.ts';
import type { OwnRegistration } from './discovery/registry/registry-discovery.ts';
import type { NodeContext } from './node-context.ts';
import { startMember } from './start-member.ts';
import { timingsOf } from './own-consensus.ts';
import { isLeaving, serveLeaving } from './discovery/leave-cluster.ts';
import { TuttiError } from '../lib/errors.ts';

export type OpenMethod = (own: OwnRegistration) => DiscoveryMethod;

/**
 * Starts a node that has to find its cluster first, and resolves with host:port of its API. The API opens first,
 * because Consul's health check and operators use it before the node is a member.
 */
export async function startByDiscovery(
  node: NodeContext,
  address: HostAndPort,
  openMethod: OpenMethod,
): Promise<string> {
  const { settings, hooks, directory, source, opened } = node;
  const timings = timingsOf(settings);
  const backend = new SwitchableBackend({
    nodeId: directory.nodeId,
    incarnation: directory.incarnation,
    region: settings.region,
    timings: timings === 'auto' ? timingProfiles.lan : timings,
  });
  const api = await openApi(node, backend, [address.host]);
  const closeApi = closeOnce(() => api.close());
  opened.push(closeApi);

  const apiHost = isWildcard(api.address.host) ? address.host : api.address.host;
  const apiAddress = formatAddress(apiHost, api.address.port);
  const self = locatedSelf(node, address);
  const method = openMethod({ node, self, apiAddress });
  let reconciler: MembershipReconciler | null = null;
  const closeDiscovery = closeOnce(() => {
    reconciler?.close();
    return method.close();
  });
  opened.push(closeDiscovery);

  const onWaiting = (reason: string): void => backend.waitsFor(reason);
  const { founding, joins, contacts, identify } = await findCluster({ node, self, apiAddress, method, onWaiting });
  const departure = method.createDeparture(founding);
  opened.push(() => departure.forget());

  const plans =
    source?.sharedBy === 'cluster'
      ? { ...source, source: onceAnnounced(source.source, method.announced), started: method.startedPlans ?? null }
      : source;
  const member = await startMember(
    { ...node, source: plans },
    {
      listed: [{ id: self.nodeId, ...address }],
      selfIndex: 0,
      joins,
      readmits: true,
      contacts,
      expectedPeers: () => method.addresses().length - 1,
      apiAddress,
      listedSize: founding.founders.length,
      listedIds: method.namesFounders ? founding.founders.map(({ id }) => id) : [],
      onMember: (opened) => method.control?.(opened) ?? (() => undefined),
      origin: method.origin,
      onConsensus: (consensus) => {
        serveLeaving(consensus);
        departure.watch?.(consensus);
        reconciler = new MembershipReconciler({
          consensus,
          identify,
          probesSparingly: true,
          ownAddress: self.address,
          isLearner: node.isLearner,
          log: hooks.log,
          addresses: method.addresses,
          clock: systemClock,
          createPolicy: (events) => method.createPolicy(consensus, founding, events),
        });
        opened.push(() => departure.leave(consensus));
      },
      isExpected: (error) => isLeaving(node) && TuttiError.from(error).code === 'REMOVED',
    },
  );
  backend.show(member);
  if (method.publish !== undefined) opened.push(method.publish(member));
  // At shutdown, a registered node first leaves the registry, then closes its API, and only then stops its work.
  if (method.isRegistered) opened.push(closeApi, closeDiscovery);
  return formatAddress(api.address.host, api.address.port);
}

/** Describes this node, at this address, as other nodes find it before it belongs to a cluster. */
export function locatedSelf({ directory, self, isLearner }: NodeContext, { host, port }: HostAndPort): LocatedNode {
  const { nodeId, incarnation } = directory;
  return { nodeId, incarnation, session: self.session, clusterId: null, isLearner, address: formatAddress(host, port) };
}
