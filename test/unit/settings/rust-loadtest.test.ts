import { describe, expect, it } from 'vitest';
import { checkBindAddresses } from '../../../node/src/server/security.ts';
import { checkNodeSettings, readSettings } from '../../../node/src/settings/read.ts';
import { problemsOf, warningsOf } from './problems-of.ts';

/**
 * Every variable of rust_loadtest with its documented default, or an example where it has none. Addresses of a cluster
 * are in 192.0.2.0/24, which belongs to nobody (RFC 5737).
 */
const block: Readonly<Record<string, string>> = {
  // The test.
  TARGET_URL: 'http://127.0.0.1:18080',
  REQUEST_TYPE: 'GET',
  SEND_JSON: 'false',
  JSON_PAYLOAD: '{}',
  CUSTOM_HEADERS: 'Accept:*/*',
  SKIP_TLS_VERIFY: 'false',
  RESOLVE_TARGET_ADDR: 'shop.example:192.0.2.9:443',
  CLIENT_CERT_PATH: 'client.pem',
  CLIENT_KEY_PATH: 'client.key',
  REQUEST_TIMEOUT_SECS: '30',
  REQUEST_TIMEOUT: '30s',
  POOL_MAX_IDLE_PER_HOST: '32',
  POOL_IDLE_TIMEOUT_SECS: '30',
  TCP_NODELAY: 'true',
  DNS_CACHE_ENABLED: 'false',
  NUM_CONCURRENT_TASKS: '10',
  TEST_DURATION: '2h',
  LOAD_MODEL_TYPE: 'Concurrent',
  TARGET_RPS: '100',
  MIN_RPS: '10',
  MAX_RPS: '100',
  RAMP_DURATION: '2h',
  DAILY_MIN_RPS: '10',
  DAILY_MID_RPS: '50',
  DAILY_MAX_RPS: '100',
  DAILY_CYCLE_DURATION: '1d',
  MORNING_RAMP_RATIO: '0.125',
  PEAK_SUSTAIN_RATIO: '0.167',
  MID_DECLINE_RATIO: '0.125',
  MID_SUSTAIN_RATIO: '0.167',
  EVENING_DECLINE_RATIO: '0.167',
  // Percentiles and memory.
  PERCENTILE_TRACKING_ENABLED: 'true',
  PERCENTILE_SAMPLING_RATE: '100',
  MAX_HISTOGRAM_LABELS: '100',
  HISTOGRAM_ROTATION_INTERVAL: '0',
  MEMORY_WARNING_THRESHOLD_PERCENT: '80.0',
  MEMORY_CRITICAL_THRESHOLD_PERCENT: '90.0',
  AUTO_DISABLE_PERCENTILES_ON_WARNING: 'true',
  // The node.
  NODE_NAME: 'node-a',
  TENANT: '',
  METRIC_NAMESPACE: 'rust_loadtest',
  HEALTH_AUTH_ENABLED: 'false',
  NODE_REGISTRY_URL: '',
  AUTO_REGISTER_PSK: '',
  NODE_BASE_URL: '',
  NODE_TAGS: '{}',
  NODE_REGISTRY_INTERVAL: '30s',
  EPHEMERAL: 'false',
  SELF_DESTRUCT_CMD: '',
  EPHEMERAL_FINAL_SCRAPE_DELAY: '60s',
  RUST_LOG: 'rust_loadtest=info',
  LOG_FORMAT: 'text',
  API_AUTH_TOKEN: 'sixteen-characters-and-more',
  // The cluster, for every mode at once.
  CLUSTER_ENABLED: 'false',
  CLUSTER_BIND_ADDR: '0.0.0.0:7000',
  CLUSTER_HEALTH_ADDR: '0.0.0.0:8080',
  CLUSTER_NODE_ID: 'node-a',
  CLUSTER_REGION: 'local',
  CLUSTER_SELF_ADDR: '192.0.2.1:7000',
  CLUSTER_NODES: '192.0.2.1:7000,192.0.2.2:7000',
  CLUSTER_MIN_PEERS: '1',
  CONSUL_ADDR: 'http://127.0.0.1:8500',
  CONSUL_SERVICE_NAME: 'loadtest-cluster',
  CONSUL_CONFIG_KEY: 'loadtest/config',
  GCS_CONFIG_BUCKET: 'plans',
  GCS_CONFIG_OBJECT: 'plan.yaml',
  CLUSTER_CONFIG_TIMEOUT_SECS: '30',
  CLUSTER_TLS: 'false',
  CLUSTER_METRICS_TIMEOUT_SECS: '15',
  METRICS_FLUSH_INTERVAL_SECS: '5',
};
/** What tutti needs in addition, because these addresses can be reached from other machines. */
const secret = { CLUSTER_SECRET: 'another-sixteen-characters' };

const always = [
  /^CLUSTER_ENABLED: false has no effect/,
  /^TARGET_URL, REQUEST_TYPE, .*: ignored, because only a plan describes the test/,
  /^METRIC_NAMESPACE: ignored/,
  /^CLUSTER_METRICS_TIMEOUT_SECS: ignored/,
  /^METRICS_FLUSH_INTERVAL_SECS: ignored/,
];
const discoveryModes = {
  static: { needs: {}, idle: ['CLUSTER_MIN_PEERS', 'CONSUL_SERVICE_NAME'] },
  consul: { needs: {}, idle: ['CLUSTER_NODES'] },
  gce: {
    needs: { CLUSTER_FOUNDERS: 'gs://plans/founders.txt' },
    idle: ['CLUSTER_NODES', 'CLUSTER_MIN_PEERS', 'CONSUL_SERVICE_NAME'],
  },
} as const;
const sources = {
  api: { needs: {}, idle: ['CONSUL_CONFIG_KEY', 'GCS_CONFIG_BUCKET', 'GCS_CONFIG_OBJECT'] },
  file: {
    needs: { CLUSTER_CONFIG_FILE: 'plan.yaml' },
    idle: ['CONSUL_CONFIG_KEY', 'GCS_CONFIG_BUCKET', 'GCS_CONFIG_OBJECT'],
  },
  'consul-kv': { needs: {}, idle: ['GCS_CONFIG_BUCKET', 'GCS_CONFIG_OBJECT'] },
  gcs: { needs: {}, idle: ['CONSUL_CONFIG_KEY'] },
} as const;
const combinations = Object.entries(discoveryModes).flatMap(([mode, discovery]) =>
  Object.entries(sources).map(([source, plan]) => ({ mode, source, discovery, plan })),
);

describe('the whole block of variables of rust_loadtest', () => {
  it.each(combinations)('starts a node with $mode and $source, and warns of what is idle', (combination) => {
    const { mode, source, discovery, plan } = combination;
    const modes = { DISCOVERY_MODE: mode, CLUSTER_CONFIG_SOURCE: source, ...discovery.needs, ...plan.needs };
    const environment = { ...block, ...secret, ...modes };
    const read = readSettings(environment);
    const warnings = checkNodeSettings(read, environment);
    checkBindAddresses(read);
    const usesConsul = mode === 'consul' || source === 'consul-kv';
    const idle = [...discovery.idle, ...plan.idle, ...(usesConsul ? [] : ['CONSUL_ADDR'])];
    expect(warnings).toHaveLength(idle.length + always.length);
    for (const name of idle)
      expect(warnings).toContainEqual(expect.stringMatching(new RegExp(`^${name}: has no effect unless .*unset`)));
    for (const text of always) expect(warnings).toContainEqual(expect.stringMatching(text));
  });

  const node = { CLUSTER_NODES: '127.0.0.1', CLUSTER_CONFIG_SOURCE: 'api' };

  it('is refused where it asks for encryption that the node would not provide', () => {
    expect(problemsOf({ ...node, CLUSTER_TLS: 'true' })).toMatch(
      /^CLUSTER_TLS: is not supported; use CLUSTER_TLS_CERT/,
    );
    expect(warningsOf({ ...node, CLUSTER_TLS: 'false' })).toEqual([]);
  });

  it('is refused where it asks to protect reading without a token', () => {
    const asked = { ...node, HEALTH_AUTH_ENABLED: '1' };
    expect(problemsOf(asked)).toMatch(/^HEALTH_AUTH_ENABLED: requires a token.*set API_AUTH_TOKEN/);
    expect(warningsOf({ ...asked, API_AUTH_TOKEN: 'sixteen-characters' })).toEqual([]);
  });

  it.each(['EPHEMERAL'])('gives a warning for %s only if it is on', (name) => {
    expect(warningsOf({ ...node, [name]: 'true' })).toEqual([expect.stringMatching(new RegExp(`^${name}: ignored, `))]);
    for (const off of ['false', 'False', '0', '']) expect(warningsOf({ ...node, [name]: off })).toEqual([]);
  });

  it('does not stop a run on this machine alone', () => {
    expect(() => readSettings({ ...block, ...secret })).not.toThrow();
  });
});
