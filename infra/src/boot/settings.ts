import type { CloudRunRuntime } from '../plan/runtime.ts';
import { apiPort, type PlannedNode, raftPort } from '../plan/cluster-plan.ts';
import { isFileSetting } from '../../../node/src/for-infra/settings.ts';
import type { GivenSettings } from '../plan/node-settings.ts';
import { stopSecs } from './cloud-init.ts';
import { credentialsMount, fileSettings, type SecretNames, syncSettings } from './credentials.ts';
import { launcherFolder } from './launcher.ts';

/** Settings by variable name (docs/reference/settings.md). Anyone with access to a node can read them. */
export type NodeSettings = Readonly<Record<string, string>>;

/** What the settings of a node depend on, on both runtimes. */
export interface NodeSetup {
  readonly node: PlannedNode;
  /** All nodes of the stack. */
  readonly nodes: readonly PlannedNode[];
  readonly configBucket: string;
  readonly planObject: string;
  readonly resultsBucket: string;
  /** Null if the stack has none. */
  readonly secrets: SecretNames | null;
  readonly given: GivenSettings;
}

/**
 * How often the leader checks for a new plan. The interval is short, since the user who uploaded the plan is waiting.
 */
const pollSecs = 10;

/**
 * Returns the settings of a machine. The list of nodes has its own attribute, `cluster-nodes`, which the node watches,
 * since it changes while the node runs. The HTTP API listens only on loopback, and users reach it by SSH through
 * Identity-Aware Proxy. `foundersObject` lists the nodes that found the cluster.
 */
export function machineSettings(setup: NodeSetup, foundersObject: string): NodeSettings {
  return {
    ...commonSettings(setup),
    DISCOVERY_MODE: 'gce',
    CLUSTER_FOUNDERS: `gs://${setup.configBucket}/${foundersObject}`,
    CLUSTER_BIND_ADDR: `${setup.node.internalIp}:${raftPort}`,
    CLUSTER_TIMINGS: 'auto',
    CLUSTER_SHUTDOWN_SECS: String(stopSecs),
    ...fileSettings(setup.secrets, credentialsMount),
    ...givenSettings(setup.given, credentialsMount),
  };
}

/**
 * Returns the variables of a worker pool, except CLUSTER_ID and the address, which the launcher finds out. The firewall
 * admits only the relay to the HTTP API.
 */
export function poolSettings(setup: NodeSetup, { cpu }: CloudRunRuntime, discoveryBucket: string): NodeSettings {
  const { nodes, secrets } = setup;
  const credentials = `${launcherFolder}/credentials`;
  return {
    ...commonSettings(setup),
    DISCOVERY_MODE: 'gcs',
    GCS_DISCOVERY_BUCKET: discoveryBucket,
    CLUSTER_EXPECT_NODES: String(nodes.filter(({ role }) => role === 'voter').length),
    // A stopped instance never returns with its disk.
    CLUSTER_LEAVE_ON_STOP: 'true',
    CLUSTER_DATA_DIR: `${launcherFolder}/data`,
    CLUSTER_BIND_ADDR: `0.0.0.0:${raftPort}`,
    CLUSTER_HEALTH_ADDR: `0.0.0.0:${apiPort}`,
    // Cloud Run guarantees incoming connections on this port.
    PORT: String(raftPort),
    // An instance that has used up its share of the processor is paused, heartbeats included.
    CLUSTER_TIMINGS: 'wan',
    // The instance may see more cores than it may use.
    GENERATORS: String(cpu),
    ...fileSettings(secrets, credentials),
    ...(secrets !== null && syncSettings(secrets, credentials)),
    ...givenSettings(setup.given, credentials),
  };
}

/** Returns the user's settings. Files and secrets become paths in `folder`, where `tutti credentials sync` writes. */
function givenSettings({ settings, secretSettings }: GivenSettings, folder: string): NodeSettings {
  const valueOf = (name: string): string => (isFileSetting(name) ? `${folder}/current/files/${name}` : settings[name]!);
  // The names are sorted, because another order of the variables would replace the instances on Cloud Run.
  const names = Object.keys(settings).sort();
  return {
    ...Object.fromEntries(names.map((name) => [name, valueOf(name)])),
    ...(secretSettings.length > 0 && { CLUSTER_SETTINGS_DIR: `${folder}/current/settings` }),
  };
}

/** Formats settings as lines `NAME=value`, for an instance attribute. */
export function asLines(settings: NodeSettings): string {
  return Object.entries(settings)
    .map(([name, value]) => `${name}=${value}\n`)
    .join('');
}

function commonSettings({ node, nodes, configBucket, planObject, resultsBucket }: NodeSetup): NodeSettings {
  return {
    CLUSTER_NODE_ID: node.id,
    CLUSTER_ROLE: node.role,
    CLUSTER_REGION: node.region,
    CLUSTER_ELECTION_PRIORITY: String(node.electionPriority),
    CLUSTER_CONFIG_SOURCE: 'gcs',
    GCS_CONFIG_BUCKET: configBucket,
    GCS_CONFIG_OBJECT: planObject,
    GCS_STACK_OBJECTS: 'true',
    GCS_POLL_SECS: String(pollSecs),
    // Without this minimum, the founders would start the first plan before they have admitted the load-only nodes.
    ...(nodes.some(({ role }) => role === 'learner') && { PLAN_MIN_NODES: String(nodes.length) }),
    // A plan that is uploaded during a run starts after it, so that users need not wait before they upload.
    CLUSTER_ON_RELOAD: 'next',
    GCS_RESULTS_BUCKET: resultsBucket,
    LOG_FORMAT: 'json',
  };
}
