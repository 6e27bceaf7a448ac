import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { systemClock } from '../lib/clock.ts';
import { TuttiError } from '../lib/errors.ts';
import type { HostAndPort } from '../lib/net/address.ts';
import { ownContainer } from '../lib/process/container.ts';
import { memoryProblem, secretReader, withSecretCheck } from '../load/running.ts';
import { PlanChecker } from '../load/parsing.ts';
import { History } from '../load/saved-results.ts';
import { configuredOutputs } from '../outputs/configured.ts';
import type { Settings } from '../settings/schema.ts';
import { type Close, closeAll } from './close-all.ts';
import { type ClusterNodes, readClusterNodes } from './discovery/list/cluster-nodes.ts';
import { openGceList, readGceEndpoints } from './discovery/list/gce-list.ts';
import { ListDiscovery } from './discovery/list/list-discovery.ts';
import { RegistryDiscovery } from './discovery/registry/registry-discovery.ts';
import { OwnToken } from './keys/own-token.ts';
import { openNodeFiles, withPathCheck } from './large-files/node-files.ts';
import { openResults } from './status/writers.ts';
import type { NodeContext, NodeHooks, RunningNode } from './node-context.ts';
import { openOwnDirectory, timingsOf } from './own-consensus.ts';
import { openSource } from './plan-source/configured-source.ts';
import { apiSecurity, checkBindAddresses, peerSecurity } from './security.ts';
import { type OpenMethod, startByDiscovery } from './start-by-discovery.ts';
import { startFromList } from './start-from-list.ts';

/**
 * Starts a node. If a step fails, closes what is already open. Rejects with SHUTTING_DOWN if the node is stopped before
 * it belongs to a cluster.
 *
 * Each step adds what it opens to `opened`, and the node shuts down by closing that list in reverse order:
 *
 * 1. Check the settings, and read the keys and the plan file (here).
 * 2. Lock the data directory, and watch the token and the keys for changes (here).
 * 3. Find the cluster: at once with a static list (start-from-list.ts), else by discovery (start-by-discovery.ts).
 * 4. Open the consensus, the coordinator and the agent, and deliver plans (start-member.ts).
 *
 * With a static list, the API opens after step 4. With discovery, it opens before step 3.
 */
export async function startNode(settings: Settings, hooks: NodeHooks): Promise<RunningNode> {
  // Everything that may refuse the settings comes first, so that a refused start leaves nothing behind.
  checkBindAddresses(settings);
  timingsOf(settings);
  const lackOfMemory = memoryProblem(ownContainer().fatalMemoryBytes, settings.generators);
  if (lackOfMemory !== null) throw new TuttiError('SETTINGS_INVALID', lackOfMemory);
  const security = peerSecurity(settings);
  const apiCertificate = apiSecurity(settings);
  const outputs = await configuredOutputs(settings, process.env, { node: () => directory.nodeId }, hooks.log);
  const plans = new PlanChecker({ clock: systemClock });
  let machine = 'this node';
  const readSecrets = secretReader({ settings, environment: process.env, machine: () => machine });
  const checkPlan = withSecretCheck(withPathCheck(plans.check), readSecrets);
  const files = await openNodeFiles(settings, plans.filesNamedIn);
  const { filesNamedIn, withProfile, withVariables } = plans;
  const checker = { check: checkPlan, filesNamedIn, withProfile, withVariables };
  const source = await openSource(settings, checker, files, hooks).catch((error: unknown) => {
    files.large.close();
    throw error;
  });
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
    const watching = { clock: systemClock, unixMs: Date.now, log: hooks.log };
    opened.push(token.watch(watching));
    if (security.keys !== null) opened.push(security.keys.watch({ nodeId, ...watching }));
    if (apiCertificate !== null) opened.push(apiCertificate.watch(watching));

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
      outputs,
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
  /** CLUSTER_NODES, or null if the members come from somewhere else. */
  readonly list: ClusterNodes | null;
  /** Resolves with host:port of the API once the node is a member. */
  readonly start: (node: NodeContext) => Promise<string>;
}

/** Reads the settings of DISCOVERY_MODE. Rejects with SETTINGS_INVALID. */
async function chooseDiscovery(settings: Settings): Promise<ChosenDiscovery> {
  const by = (address: HostAndPort, openMethod: OpenMethod): ChosenDiscovery => ({
    list: null,
    start: (node) => startByDiscovery(node, address, openMethod),
  });
  switch (settings.discoveryMode) {
    case 'static': {
      const list = await readClusterNodes(settings);
      return { list, start: (node) => startFromList(node, list) };
    }
    case 'consul': {
      // Only nodes that use Consul load its client, and they do so before they take part in an election.
      const { consulRegistry, readConsulEndpoints } = await import('./discovery/consul-registry.ts');
      const { consul, address } = await readConsulEndpoints(settings);
      return by(address, (own) => new RegistryDiscovery(own, consulRegistry(own.node, consul, own.apiAddress)));
    }
    case 'gcs': {
      const { BucketDiscovery, readBucketEndpoints } = await import('./discovery/bucket/bucket-discovery.ts');
      const { client, address } = await readBucketEndpoints(settings);
      return by(address, (own) => new BucketDiscovery(own, client));
    }
    case 'api-server': {
      const { ApiServerDiscovery, readApiServerEndpoints } =
        await import('./discovery/api-server/api-server-discovery.ts');
      const { address, baseUrl } = await readApiServerEndpoints(settings);
      return by(address, ({ node, self }) => new ApiServerDiscovery(node, baseUrl, self));
    }
    case 'gce': {
      const { founders, address } = await readGceEndpoints(settings);
      return by(address, ({ node }) => new ListDiscovery(node, (onChange) => openGceList(node, founders, onChange)));
    }
  }
}
