import { oneOf, serviceAddress, setting, type Setting, text, wholeNumber, optional, toggle } from './fields.ts';

const forConsul = 'For DISCOVERY_MODE=consul.';
const forRegistries = 'For DISCOVERY_MODE=consul or gcs.';
/** Becomes part of a DNS name (RFC 1123 section 2.1). */
const label = text
  .regex(
    /^[a-z0-9]([a-z0-9-]{0,48}[a-z0-9])?$/,
    'must have 1 to 50 lower-case letters, digits and hyphens, with no hyphen at either end',
  )
  .nullable()
  .default(null);

export const discoverySettings = {
  role: setting(
    'CLUSTER_ROLE',
    oneOf(['voter', 'learner']).nullable().default(null),
    'the role in CLUSTER_NODES, else voter',
    'A learner generates load but never votes. If a list of nodes names a role for this node, the two must agree.',
  ),
  elastic: toggle(
    'CLUSTER_ELASTIC',
    'Whether CLUSTER_NODES needs to list only the voters. Any other node with CLUSTER_NODE_ID and CLUSTER_SELF_ADDR joins as a learner, and leaves when it is stopped. The leader replaces a voter that has lost its disk. Set it on all nodes. For DISCOVERY_MODE=static.',
  ),
  founders: setting(
    'CLUSTER_FOUNDERS',
    text
      .regex(/^gs:\/\/[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]\/\S+$/, 'must be gs://bucket/object')
      .nullable()
      .default(null),
    'none (required when DISCOVERY_MODE is gce)',
    'The object gs://bucket/object that lists the nodes that create the cluster, in the format of CLUSTER_NODES. Create it once; nodes wait until it exists. For DISCOVERY_MODE=gce.',
  ),
  gceMetadataHost: setting(
    'GCE_METADATA_HOST',
    text.nullable().default(null),
    '169.254.169.254',
    'The address of the machine’s metadata server. Google’s own libraries read this variable too. For DISCOVERY_MODE=gce.',
    null,
  ),
  clusterName: setting(
    'CLUSTER_ID',
    label,
    'default',
    `The name of the cluster. Nodes with the same cluster name, and the same service name or bucket, form one cluster. ${forRegistries}`,
  ),
  expectNodes: setting(
    'CLUSTER_EXPECT_NODES',
    wholeNumber(1, 1000).nullable().default(null),
    'none (this or CLUSTER_MIN_PEERS is required)',
    `How many nodes create the cluster, including this one. Nodes that start later join it. ${forRegistries}`,
  ),
  minPeers: optional(
    'CLUSTER_MIN_PEERS',
    wholeNumber(0, 999),
    `How many other nodes this node waits for before they create the cluster: CLUSTER_EXPECT_NODES minus one. ${forRegistries}`,
  ),
  serviceName: setting(
    'CONSUL_SERVICE_NAME',
    label,
    'loadtest-cluster',
    `The service name under which the nodes register in Consul. ${forConsul}`,
  ),
  consulDns: optional(
    'CONSUL_DNS',
    serviceAddress,
    `The address of Consul’s DNS server as host:port, usually port 8600. If set, nodes find each other through its SRV records, over TCP, instead of HTTP. ${forConsul}`,
  ),
  apiServerBaseUrl: setting(
    'API_SERVER_BASE_URL',
    text
      .refine((given) => /^https?:\/\//.test(given) && URL.canParse(given), 'must be an http:// or https:// address')
      .nullable()
      .default(null),
    'none (required when DISCOVERY_MODE is api-server)',
    'The address of `tutti api-server`, which says how many nodes there should be. For DISCOVERY_MODE=api-server.',
  ),
  trustNetwork: {
    ...toggle(
      'TUTTI_TRUST_NETWORK',
      'Let a node send the API token to the api-server over plain HTTP, because nobody else can read their network. The api-server passes this on to its nodes. Commands such as `tutti submit` take the same flag.',
    ),
    flag: 'trust-network',
  },
  hostName: setting(
    'HOST_NAME',
    text.nullable().default(null),
    'the address of this node',
    'The host or host:port by which the api-server knows this node. For DISCOVERY_MODE=api-server.',
  ),
  bootstrapHost: toggle(
    'BOOTSTRAP_HOST',
    'Whether this node founds the cluster if no other host belongs to a cluster yet. Set it on one host only. For DISCOVERY_MODE=api-server.',
  ),
  leaveOnStop: toggle(
    'CLUSTER_LEAVE_ON_STOP',
    'Whether a node leaves the cluster for good when SIGINT or SIGTERM stops it. It rejoins as a new member when it starts again. The last member does not leave, except with DISCOVERY_MODE=consul or gcs, where its leaving ends the cluster. No effect with DISCOVERY_MODE=static, because most members of a fixed list could not rejoin.',
  ),
  resumeWithinSecs: setting(
    'CLUSTER_RESUME_WITHIN_SECS',
    wholeNumber(0, 86_400).default(0),
    '0',
    'If all nodes stop during a run and are back within this time, the run resumes. Otherwise it is aborted.',
  ),
  shutdownSecs: setting(
    'CLUSTER_SHUTDOWN_SECS',
    wholeNumber(10, 3_600).default(10),
    '10',
    'The grace period: how long the supervisor waits after SIGTERM before it kills the node. If all nodes shut down during a run, they use up to this time to write its result and its status.',
  ),
} satisfies Record<string, Setting>;
