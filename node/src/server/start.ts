import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { Consensus } from '../consensus/member/consensus.ts';
import { timingProfiles } from '../consensus/raft/types.ts';
import { formatAddress } from '../consensus/transport/addresses.ts';
import { isWildcard } from '../consensus/transport/find-self.ts';
import type { ListedPeer } from '../consensus/transport/transport.ts';
import { systemClock } from '../lib/clock.ts';
import { ownHostNames } from '../lib/net/host-header.ts';
import { PlanChecker } from '../load/plan/check/plan-checker.ts';
import { secretReader, withSecretCheck } from '../load/run/read-secrets.ts';
import { History } from '../load/result/saved/history.ts';
import type { Settings } from '../settings/schema.ts';
import type { ApiBackend } from './api/backend.ts';
import { type ApiServer, startApi } from './api/server.ts';
import { SwitchableBackend } from './api/switchable-backend.ts';
import { type Close, closeAll, closeOnce } from './close-all.ts';
import type { DiscoveryMethod } from './discovery/discovery-method.ts';
import { findCluster } from './discovery/find-cluster.ts';
import type { LocatedNode } from './discovery/founding.ts';
import { type ClusterNodes, readClusterNodes } from './discovery/list/cluster-nodes.ts';
import { openGceList, readGceEndpoints } from './discovery/list/gce-list.ts';
import { ListDiscovery, staticList } from './discovery/list/list-discovery.ts';
import { ListPolicy } from './discovery/list/list-policy.ts';
import { fixedList, type MemberList, membersOf } from './discovery/list/member-list.ts';
import { MembershipReconciler } from '../consensus/discovery/membership/membership-reconciler.ts';
import type { HostAndPort } from './discovery/own-address.ts';
import { createPreJoinListener } from './discovery/pre-join-listener.ts';
import { onceAnnounced } from './discovery/registry/once-announced.ts';
import { type OwnRegistration, RegistryDiscovery } from './discovery/registry/registry-discovery.ts';
import { promoteReturningVoters } from './discovery/returning-voters.ts';
import { OwnToken } from './keys/own-token.ts';
import { openNodeFiles, withPathCheck } from './large-files/node-files.ts';
import { openResults } from './member/keep-results.ts';
import type { NodeContext, NodeHooks, RunningNode } from './node-context.ts';
import { openOwnDirectory } from './own-directory.ts';
import { openSource } from './plan-source/open-source.ts';
import { apiSecurity, checkBindAddresses, peerSecurity } from './security.ts';
import { startMember } from './start-member.ts';
import { timingsOf } from './timings.ts';

/**
 * Starts a node: checks the settings, locks the data directory, finds the cluster, and serves the API. If a step fails,
 * closes what is open. Rejects with SHUTTING_DOWN if the node is stopped before it belongs to a cluster.
 */
export async function startNode(settings: Settings, hooks: NodeHooks): Promise<RunningNode> {
  // Everything that may refuse the settings comes first, so that a refused start leaves nothing behind.
  checkBindAddresses(settings);
  timingsOf(settings);
  const security = peerSecurity(settings);
  const apiCertificate = apiSecurity(settings);
  const plans = new PlanChecker({ clock: systemClock });
  let machine = 'this node';
  const readSecrets = secretReader({ settings, environment: process.env, machine: () => machine });
  const checkPlan = withSecretCheck(withPathCheck(plans.check), readSecrets);
  const files = await openNodeFiles(settings, plans.filesNamedIn);
  const source = await openSource(settings, { check: checkPlan, filesNamedIn: plans.filesNamedIn }, files, hooks).catch(
    (error: unknown) => {
      files.large.close();
      throw error;
    },
  );
  const writeResult = await openResults(settings);
  const discovery = await chooseDiscovery(settings);

  const directory = await openOwnDirectory(settings, discovery.list);
  const { nodeId } = directory;
  machine = `node ${nodeId}`;
  const self = { node: nodeId, session: randomUUID(), region: settings.region };
  const history = new History(join(settings.dataDirectory, 'runs'), settings);
  const opened: Close[] = [() => directory.close(), () => history.settled(), () => plans.close(), files.close];
  try {
    await files.removeDownloads();
    hooks.identify(() => ({ node: nodeId }));
    const isLearner = discovery.list?.isLearner(nodeId) ?? settings.role === 'learner';
    const token = new OwnToken(settings);
    security.keys?.checkName(nodeId);
    opened.push(token.watch({ clock: systemClock, log: hooks.log }));
    if (security.keys !== null)
      opened.push(security.keys.watch({ nodeId, clock: systemClock, unixMs: Date.now, log: hooks.log }));
    if (apiCertificate !== null)
      opened.push(apiCertificate.watch({ clock: systemClock, unixMs: Date.now, log: hooks.log }));
    const apiAddress = await discovery.start({
      settings,
      security,
      token: token.source,
      checkPlan,
      readSecrets,
      apiCertificate,
      hooks,
      directory,
      source,
      files,
      writeResult,
      history,
      self,
      isLearner,
      opened,
    });
    return { apiAddress, close: () => closeAll(opened) };
  } catch (error) {
    await closeAll(opened);
    throw error;
  }
}

interface ChosenDiscovery {
  /** CLUSTER_NODES, if that is where the members come from. */
  readonly list: ClusterNodes | null;
  /** Resolves with host:port of the API once the node is a member. */
  readonly start: (node: NodeContext) => Promise<string>;
}

/** Reads the settings of DISCOVERY_MODE. Rejects with SETTINGS_INVALID. */
async function chooseDiscovery(settings: Settings): Promise<ChosenDiscovery> {
  switch (settings.discoveryMode) {
    case 'static': {
      const list = await readClusterNodes(settings);
      return { list, start: (node) => startFromList(node, list) };
    }
    case 'consul': {
      // Only nodes that use Consul load its client, and they do so before they take part in an election.
      const { consulRegistry, readConsulEndpoints } = await import('./discovery/consul-registry.ts');
      const { consul, address } = await readConsulEndpoints(settings);
      const start = (node: NodeContext): Promise<string> =>
        startByDiscovery(
          node,
          address,
          (own) => new RegistryDiscovery(own, consulRegistry(node, consul, own.apiAddress)),
        );
      return { list: null, start };
    }
    case 'gcs': {
      const { BucketDiscovery, readBucketEndpoints } = await import('./discovery/bucket/bucket-discovery.ts');
      const { client, address } = await readBucketEndpoints(settings);
      return {
        list: null,
        start: (node) => startByDiscovery(node, address, (own) => new BucketDiscovery(own, client)),
      };
    }
    case 'api-server': {
      const { ApiServerDiscovery, readApiServerEndpoints } =
        await import('./discovery/api-server/api-server-discovery.ts');
      const { address, baseUrl } = await readApiServerEndpoints(settings);
      const start = (node: NodeContext): Promise<string> =>
        startByDiscovery(node, address, ({ self }) => new ApiServerDiscovery(node, baseUrl, self));
      return { list: null, start };
    }
    case 'gce': {
      const { founders, address } = await readGceEndpoints(settings);
      const start = (node: NodeContext): Promise<string> =>
        startByDiscovery(
          node,
          address,
          () => new ListDiscovery(node, (onChange) => openGceList(node, founders, onChange)),
        );
      return { list: null, start };
    }
  }
}

/** The voters of CLUSTER_NODES found the cluster at once; a learner waits until they admit it. */
async function startFromList(node: NodeContext, list: ClusterNodes): Promise<string> {
  const { settings, hooks, directory, opened } = node;
  const { healthAddress } = settings;
  const selfIndex = list.selfIndex(directory.nodeId);
  const own = list.listed[selfIndex]!;
  const problem = list.portProblem(selfIndex);
  if (problem !== null) hooks.log.warn({}, problem);

  const voters = list.listed.filter(({ isLearner }) => isLearner !== true);
  const hasLearners = voters.length < list.listed.length;
  const members = hasLearners ? membersOf(list.listed, 'CLUSTER_NODES') : [];
  if (node.isLearner && hasLearners) {
    const address = { host: own.host, port: own.port };
    return startByDiscovery(node, address, () => new ListDiscovery(node, () => staticList(members)));
  }

  const backend = await startMember(node, {
    listed: voters,
    selfIndex: voters.indexOf(own),
    joins: false,
    readmits: hasLearners,
    contacts: {},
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
  const api = await openApi(
    node,
    backend,
    list.listed.map(({ host }) => host),
  );
  opened.push(() => api.close());
  return formatAddress(api.address.host, api.address.port);
}

/** Admits the learners of the list while this node leads. Returns the function that stops this. */
function admitLearners(node: NodeContext, own: ListedPeer, list: MemberList, consensus: Consensus<unknown>): Close {
  const self = locatedSelf(node, own);
  const { settings, security, token, hooks } = node;
  const { identify } = createPreJoinListener({
    settings,
    security,
    token,
    self,
    apiAddress: '',
    log: hooks.log,
    founderCount: () => 0,
    onMember: () => undefined,
  });
  const reconciler = new MembershipReconciler({
    consensus,
    ownAddress: self.address,
    isLearner: false,
    identify,
    clock: systemClock,
    log: hooks.log,
    addresses: () => list.members()?.map(({ address }) => address) ?? [],
    createPolicy: ({ onDecision }) => new ListPolicy({ consensus, list, clock: systemClock, onAnswer: onDecision }),
  });
  return () => reconciler.close();
}

/**
 * Starts a node that has to find its cluster first. The API answers from the beginning, because Consul's health check
 * and operators use it before the node is a member.
 */
async function startByDiscovery(
  node: NodeContext,
  address: HostAndPort,
  openMethod: (own: OwnRegistration) => DiscoveryMethod,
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
      apiAddress,
      listedSize: founding.founders.length,
      listedIds: method.namesFounders ? founding.founders.map(({ id }) => id) : [],
      onMember: (opened) => method.control?.(opened) ?? (() => undefined),
      origin: method.origin,
      onConsensus: (consensus) => {
        departure.watch(consensus);
        reconciler = new MembershipReconciler({
          consensus,
          identify,
          ownAddress: self.address,
          isLearner: node.isLearner,
          log: hooks.log,
          addresses: method.addresses,
          clock: systemClock,
          createPolicy: (events) => method.createPolicy(consensus, founding, events),
        });
        opened.push(() => departure.leave(consensus));
      },
      isExpected: (error) => departure.isExpected(error),
    },
  );
  backend.show(member);
  if (method.publish !== undefined) opened.push(method.publish(member));
  // A registered node first disappears from the registry, then stops answering, and then stops its work.
  if (method.isRegistered) opened.push(closeApi, closeDiscovery);
  return formatAddress(api.address.host, api.address.port);
}

function locatedSelf({ directory, self, isLearner }: NodeContext, { host, port }: HostAndPort): LocatedNode {
  const { nodeId, incarnation } = directory;
  return { nodeId, incarnation, session: self.session, clusterId: null, isLearner, address: formatAddress(host, port) };
}

/** `hosts` are the names under which other machines know this one. */
function openApi(node: NodeContext, backend: ApiBackend, hosts: readonly string[]): Promise<ApiServer> {
  const { healthAddress, apiHostNames, healthAuthEnabled: protectsReading } = node.settings;
  const ownNames = ownHostNames([healthAddress.host, ...hosts, ...apiHostNames]);
  const { token, history, apiCertificate: certificate } = node;
  return startApi({
    backend,
    ...healthAddress,
    token,
    protectsReading,
    certificate,
    ownNames,
    history,
    log: node.hooks.log,
  });
}
