import { availableParallelism } from 'node:os';
import { z } from 'zod';
import { apiServerSettings } from './api-server.ts';
import { consulSettings } from './consul.ts';
import { discoverySettings } from './discovery.ts';
import {
  address,
  addressOrNone,
  boolean,
  peerAddress,
  nodeId,
  oneOf,
  region,
  secret,
  setting,
  type Setting,
  text,
  ipAddresses,
  wholeNumber,
  wholeRange,
  optional,
  toggle,
} from './fields.ts';
import { isPostgresUrl } from '../lib/net/postgres-url.ts';
import { defaultGenerators, ownContainer } from '../lib/process/container.ts';
import { credentialsSettings } from './credentials.ts';
import { gcsSettings } from './gcs.ts';
import { outputSettings } from './outputs.ts';
import { planSecretsSettings, planSourceSettings } from './plans.ts';
import { tokenPatternMessage, tokenPattern } from './token.ts';

export type { Setting } from './fields.ts';

const hostNames = z.string().transform((value, context) => {
  const names = value.split(',').map((name) => name.trim().toLowerCase());
  const bad = names.find((name) => !/^[a-z0-9_]([a-z0-9_.-]*[a-z0-9_])?$/.test(name));
  if (bad === undefined) return names;
  const message = `must be host names separated by commas, without ports or patterns; '${bad}' is not a host name`;
  context.addIssue({ code: 'custom', message });
  return z.NEVER;
});

/**
 * Every setting of tutti, with its environment variable, flag, type, default and purpose. This table drives the parser,
 * `--help`, the check for unknown names, and docs/reference/settings.md, which a test keeps current.
 */
export const settings = {
  // This setting has no flag, because the choice of `tutti run` or `tutti node` already says the same.
  clusterEnabled: setting(
    'CLUSTER_ENABLED',
    boolean.default(false),
    'false',
    'Whether this machine is a cluster node. If it is true, `tutti` without a command starts a node, and `tutti run` refuses to start. `tutti node` ignores it.',
    null,
  ),
  // This setting has no flag, because the node reads the folder before its flags.
  settingsDirectory: optional(
    'CLUSTER_SETTINGS_DIR',
    text,
    'A folder with one file for each additional environment variable of this node, such as a secret in OTEL_EXPORTER_OTLP_HEADERS. The node reads it when it starts; the environment takes precedence.',
    null,
  ),
  settingsFrom: optional(
    'CLUSTER_SETTINGS_FROM',
    text,
    'Like CLUSTER_SETTINGS_DIR, but one JSON object with all variables: a file, or projects/PROJECT/secrets/SECRET in Secret Manager, with or without /versions/N. `tutti api-server` sets it for containers and instances.',
    null,
  ),
  bindAddress: setting(
    'CLUSTER_BIND_ADDR',
    peerAddress.default({ host: '127.0.0.1', port: 7000 }),
    '127.0.0.1:7000',
    'The address where this node listens for the other nodes (Raft).',
  ),
  healthAddress: setting(
    'CLUSTER_HEALTH_ADDR',
    address.default({ host: '127.0.0.1', port: 8080 }),
    '127.0.0.1:8080',
    'The address of the HTTP API: health, plans, results and metrics. With DISCOVERY_MODE=consul, Consul must be able to reach it.',
  ),
  nodeId: setting(
    'CLUSTER_NODE_ID',
    nodeId.nullable().default(null),
    'the id in the data directory, else the one in CLUSTER_NODES, else the host name',
    'The name of this node. It must be unique in the cluster; the node keeps it in its data directory.',
  ),
  region: setting(
    'CLUSTER_REGION',
    region.default('local'),
    'local',
    'The region of this node. Results are broken down by region.',
  ),
  selfAddress: setting(
    'CLUSTER_SELF_ADDR',
    text.nullable().default(null),
    'found in CLUSTER_NODES; with DISCOVERY_MODE=consul, the local address of the connection to Consul; with gce, CLUSTER_BIND_ADDR',
    'This node’s entry in CLUSTER_NODES, exactly as written there; needed only if neither its id nor its address identifies it. With DISCOVERY_MODE=consul or gce, or with CLUSTER_ELASTIC: the address where the other nodes reach this one.',
  ),
  nodes: setting(
    'CLUSTER_NODES',
    text.nullable().default(null),
    'none (required when DISCOVERY_MODE is static)',
    'All members, including this one: [id=]host[:port][/learner],... The default port is 7000; `/learner` marks a member without a vote.',
  ),
  discoveryMode: setting(
    'DISCOVERY_MODE',
    oneOf(['static', 'consul', 'gcs', 'gce', 'api-server']).default('static'),
    'static',
    'How the nodes find each other. static: the list in CLUSTER_NODES. consul: through Consul; needs CLUSTER_EXPECT_NODES. gcs: through a bucket; needs GCS_DISCOVERY_BUCKET and CLUSTER_EXPECT_NODES. gce: the list in the machine’s attribute cluster-nodes, which may change at any time; needs CLUSTER_FOUNDERS. api-server: through `tutti api-server`, which also maintains the number of nodes; needs API_SERVER_BASE_URL.',
  ),
  ...discoverySettings,
  ...planSourceSettings,
  ...consulSettings,
  ...gcsSettings,
  removeDeadAfterSecs: setting(
    'CLUSTER_REMOVE_DEAD_AFTER_SECS',
    wholeNumber(10, 31_536_000).nullable().default(null),
    'off',
    'How long a voter may be unreachable, or a founder may fail to appear, before the leader removes it. The leader removes a voter only if a majority of the remaining voters is alive.',
  ),
  dataDirectory: setting(
    'CLUSTER_DATA_DIR',
    text.default('tutti-data'),
    'tutti-data',
    'The directory where this node keeps its vote, its log and its identity. Each node needs its own; a node that loses it can only rejoin as a new member.',
  ),
  storage: setting(
    'CLUSTER_STORAGE',
    oneOf(['wal', 'lmdb', 'level', 'postgres']).default('wal'),
    'wal',
    'Where this node keeps its log and its snapshots. wal: in tutti’s own files in CLUSTER_DATA_DIR. lmdb and level: in a database in that directory; install its package with `npm install lmdb` or `npm install classic-level`. postgres: on the server in CLUSTER_POSTGRES_URL, with `npm install pg`. The nodes of one cluster may use different storage. You cannot change it once a node has state.',
  ),
  postgresUrl: secret(
    'CLUSTER_POSTGRES_URL',
    z.string().refine(isPostgresUrl, 'must be postgres://user:password@host:port/database'),
    'The database for CLUSTER_STORAGE=postgres, which requires it: postgres://user:password@host:port/database, with parameters such as sslmode (docs/reference/storage.md). If the URL has no password, the password is read from PGPASSFILE.',
  ),
  transport: setting(
    'CLUSTER_TRANSPORT',
    oneOf(['grpc', 'tcp']).default('grpc'),
    'grpc',
    'The protocol between nodes; it must be the same on all of them. tcp sends the same messages without gRPC, which takes less CPU.',
  ),
  timings: setting(
    'CLUSTER_TIMINGS',
    oneOf(['lan', 'wan', 'auto', 'custom']).default('lan'),
    'lan',
    'The heartbeat interval and the election timeouts; they must be the same on all nodes. lan: 50 ms and 150-300 ms. wan: 250 ms and 2.5-5 s. auto: derived from measured round-trip times, never shorter than lan. custom: CLUSTER_HEARTBEAT_MS and CLUSTER_ELECTION_TIMEOUT_MS.',
  ),
  heartbeatMs: optional(
    'CLUSTER_HEARTBEAT_MS',
    wholeNumber(10, 10_000),
    'The interval between two heartbeats of the leader. For CLUSTER_TIMINGS=custom, which requires it.',
  ),
  electionTimeoutMs: optional(
    'CLUSTER_ELECTION_TIMEOUT_MS',
    wholeRange(30, 60_000),
    'The shortest and the longest election timeout, as in 300-500. With one number, the longest is twice as long. The shortest must be at least two heartbeat intervals. For CLUSTER_TIMINGS=custom, which requires it.',
  ),
  electionPriority: setting(
    'CLUSTER_ELECTION_PRIORITY',
    wholeNumber(0, 100).default(0),
    '0',
    'Nodes with the highest priority are preferred as leader: the others let them stand for election first, and hand leadership over to one that has been stable for ten election timeouts, or longer if it keeps restarting.',
  ),
  snapshotIntervalSecs: setting(
    'CLUSTER_SNAPSHOT_INTERVAL_SECS',
    wholeNumber(1, 86_400).default(300),
    '300',
    'How often the node checks whether a snapshot is due. A snapshot lets it delete the log entries before it.',
  ),
  snapshotThreshold: setting(
    'CLUSTER_SNAPSHOT_THRESHOLD',
    wholeNumber(1, 1_000_000_000).default(1_000),
    '1000',
    'A snapshot is due once this many log entries have been applied since the last one.',
  ),
  snapshotLogMib: setting(
    'CLUSTER_SNAPSHOT_LOG_MIB',
    wholeNumber(1, 4_096).default(64),
    '64',
    'The node takes a snapshot at once, without waiting for the next check, when this many MiB of log have been applied since the last one.',
  ),
  tlsCertFile: optional(
    'CLUSTER_TLS_CERT_FILE',
    text,
    'PEM certificate of this node, for mutual TLS between nodes, with its id and its address in subjectAltName. Needs CLUSTER_TLS_KEY_FILE and CLUSTER_TLS_CA_FILE as well. The node reloads all three files when they change.',
  ),
  tlsKeyFile: optional('CLUSTER_TLS_KEY_FILE', text, 'PEM private key of this node.'),
  tlsCaFile: optional(
    'CLUSTER_TLS_CA_FILE',
    text,
    'PEM certificates of the authorities whose signatures the nodes accept: one, or two while one replaces the other.',
  ),
  secret: secret(
    'CLUSTER_SECRET',
    z.string().min(16, 'must have at least 16 characters'),
    'A random secret that all nodes share. They derive their keys for mutual TLS from it, which encrypts their traffic and keeps other nodes out. Addresses other than loopback require this secret or CLUSTER_TLS_CERT_FILE, which takes its place.',
  ),
  secretFile: optional(
    'CLUSTER_SECRET_FILE',
    text,
    'A file that contains CLUSTER_SECRET. Only the user of the node should be able to read it.',
  ),
  insecure: toggle(
    'CLUSTER_INSECURE',
    'Allow addresses other than loopback without authentication. Anyone who can reach them can make this cluster send load.',
  ),
  apiAuthToken: secret(
    'API_AUTH_TOKEN',
    z.string().min(16, 'must have at least 16 characters').regex(tokenPattern, tokenPatternMessage),
    'The bearer token for all requests, except for the files of the page, /ready, /health, /health/cluster and /metrics. Required if CLUSTER_HEALTH_ADDR is not a loopback address.',
  ),
  apiAuthTokenFile: optional(
    'API_AUTH_TOKEN_FILE',
    text,
    'A file that contains API_AUTH_TOKEN. The node reloads it when it changes.',
  ),
  healthAuthEnabled: toggle(
    'HEALTH_AUTH_ENABLED',
    'Whether /metrics and the details of /health and /health/cluster need the token too. Health checks still work without the token. Needs API_AUTH_TOKEN or API_AUTH_TOKEN_FILE.',
  ),
  apiTlsCertFile: optional(
    'API_TLS_CERT_FILE',
    text,
    'PEM certificate for serving the API over HTTPS, followed by any intermediate certificates. Needs API_TLS_KEY_FILE as well. The node reloads both files when they change. Without HTTPS, the token crosses the network unencrypted.',
  ),
  apiTlsKeyFile: optional('API_TLS_KEY_FILE', text, 'PEM private key of the certificate in API_TLS_CERT_FILE.'),
  apiHostNames: setting(
    'API_HOST_NAMES',
    hostNames.default([]),
    'none',
    'Additional host names that HTTP clients, such as Prometheus, use for this machine: name,... Requests for any other name are refused.',
  ),
  ...planSecretsSettings,
  ...credentialsSettings,
  ...apiServerSettings,
  generators: setting(
    'GENERATORS',
    wholeNumber(1, 256).default(() => defaultGenerators(availableParallelism(), ownContainer())),
    'one per core',
    'The number of generator processes on this machine. In a container, the default follows its CPU and memory limits.',
  ),
  sourceAddresses: setting(
    'SOURCE_ADDRESSES',
    ipAddresses.default([]),
    'chosen by the system',
    'Addresses of this machine, separated by commas, from which connections to targets are opened in turn. Each allows about 28,000 connections to one address of a target.',
  ),
  allowMetadataAddresses: toggle(
    'ALLOW_METADATA_ADDRESSES',
    "Lets plans send requests to link-local addresses and to cloud metadata servers, which hand out the machine's credentials.",
  ),
  // There are no flags, because generators read these two variables themselves.
  clientCertFile: optional(
    'CLIENT_CERT_PATH',
    text,
    'PEM client certificate for targets that require one, followed by any intermediate certificates. Needs CLIENT_KEY_PATH as well. Read at the start of each run with an https target.',
    null,
  ),
  clientKeyFile: optional(
    'CLIENT_KEY_PATH',
    text,
    'PEM private key of the certificate in CLIENT_CERT_PATH, without a passphrase.',
    null,
  ),
  historyMaxRuns: setting(
    'HISTORY_MAX_RUNS',
    wholeNumber(0, 1_000).default(100),
    '100',
    'How many results the history keeps: in a node’s data directory, or in your state folder. With 0, no result is added or deleted.',
  ),
  historyMaxMib: setting(
    'HISTORY_MAX_MIB',
    wholeNumber(1, 100_000).default(100),
    '100',
    'How many MiB of disk space the history may use. The oldest results are deleted first.',
  ),
  metricsAddress: setting(
    'METRICS_ADDR',
    addressOrNone.default({ host: '127.0.0.1', port: 9090 }),
    '127.0.0.1:9090',
    'The address where `tutti run` serves GET /metrics during the run, or none. (A cluster node serves it on CLUSTER_HEALTH_ADDR.)',
  ),
  ...outputSettings,
  logFormat: setting(
    'LOG_FORMAT',
    oneOf(['text', 'json']).nullable().default(null),
    'text on a terminal, else json',
    'text is for people; json writes one object per line. For `tutti run` and `tutti capacity`, the default is always text.',
  ),
  logLevel: setting(
    'LOG_LEVEL',
    oneOf(['debug', 'info', 'warn', 'error']).default('info'),
    'info',
    'The minimum level of the messages to log.',
  ),
} satisfies Record<string, Setting>;

export type SettingName = keyof typeof settings;
export type Settings = { readonly [Name in SettingName]: z.output<(typeof settings)[Name]['schema']> };
