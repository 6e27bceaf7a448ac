import { describe, expect, it } from 'vitest';
import { idleCredentialsSettings } from '../../../node/src/settings/idle.ts';
import { readCredentialsSettings } from '../../../node/src/settings/read.ts';
import { problemsOf, warningsOf } from './problems-of.ts';

const fixedList = { CLUSTER_NODES: '127.0.0.1', CLUSTER_CONFIG_SOURCE: 'api' };
const consul = { DISCOVERY_MODE: 'consul', CLUSTER_EXPECT_NODES: '3' };
const gce = { DISCOVERY_MODE: 'gce', CLUSTER_FOUNDERS: 'gs://a-bucket/founders.txt' };
const consulKv = { CLUSTER_CONFIG_SOURCE: 'consul-kv' };
const gcs = { CLUSTER_CONFIG_SOURCE: 'gcs', GCS_CONFIG_BUCKET: 'plans', GCS_CONFIG_OBJECT: 'plan.yaml' };
const file = { CLUSTER_CONFIG_SOURCE: 'file', CLUSTER_CONFIG_FILE: 'plan.yaml' };

type Case = readonly [name: string, value: string, when: string, used: Readonly<Record<string, string>>];

describe('a setting that has no effect with the others', () => {
  it.each<Case>([
    ['CLUSTER_ID', 'a', 'DISCOVERY_MODE is consul or gcs', consul],
    ['CLUSTER_EXPECT_NODES', '3', 'DISCOVERY_MODE is consul or gcs', consul],
    ['CLUSTER_MIN_PEERS', '2', 'DISCOVERY_MODE is consul or gcs', consul],
    ['CONSUL_SERVICE_NAME', 'loadtest-cluster', 'DISCOVERY_MODE is consul', consul],
    ['CONSUL_DNS', '127.0.0.1:8600', 'DISCOVERY_MODE is consul', consul],
    ['CLUSTER_LEAVE_ON_STOP', 'true', 'DISCOVERY_MODE is consul, gcs, gce or api-server', gce],
    ['CLUSTER_FOUNDERS', 'gs://a-bucket/founders.txt', 'DISCOVERY_MODE is gce', gce],
    ['CONSUL_ADDR', '127.0.0.1:8500', 'CLUSTER_CONFIG_SOURCE is consul-kv or DISCOVERY_MODE is consul', consulKv],
    ['CONSUL_ADDR', '127.0.0.1:8500', 'CLUSTER_CONFIG_SOURCE is consul-kv or DISCOVERY_MODE is consul', consul],
    ['CLUSTER_CONFIG_FILE', 'plan.yaml', 'CLUSTER_CONFIG_SOURCE is file', file],
    ['CONSUL_CONFIG_KEY', 'loadtest/config', 'CLUSTER_CONFIG_SOURCE is consul-kv', consulKv],
    ['CONSUL_CONFIG_WATCH', 'true', 'CLUSTER_CONFIG_SOURCE is consul-kv', consulKv],
    ['CLUSTER_ON_CONFIG_ERROR', 'exit', 'CLUSTER_CONFIG_SOURCE is consul-kv or gcs', gcs],
    ['CLUSTER_ON_RELOAD', 'next', 'CLUSTER_CONFIG_SOURCE is consul-kv or gcs', consulKv],
    ['GCS_CONFIG_BUCKET', 'plans', 'CLUSTER_CONFIG_SOURCE is gcs', gcs],
    ['GCS_CONFIG_OBJECT', 'plan.yaml', 'CLUSTER_CONFIG_SOURCE is gcs', gcs],
    ['GCS_POLL_SECS', '10', 'CLUSTER_CONFIG_SOURCE is gcs', gcs],
    ['GCS_API_ENDPOINT', 'http://127.0.0.1:4443', 'CLUSTER_CONFIG_SOURCE is gcs, GCS_RESULTS_BUCKET is set or', gcs],
    ['GCS_API_ENDPOINT', 'http://127.0.0.1:4443', 'CLUSTER_CONFIG_SOURCE is gcs, GCS_RESULTS_BUCKET is set or', gce],
    ['GCS_API_ENDPOINT_AUTH', 'none', 'GCS_API_ENDPOINT is set', { ...gcs, GCS_API_ENDPOINT: 'http://127.0.0.1:4443' }],
    ['CLUSTER_HEARTBEAT_MS', '20', 'CLUSTER_TIMINGS is custom', timings('CLUSTER_ELECTION_TIMEOUT_MS')],
    ['CLUSTER_ELECTION_TIMEOUT_MS', '90', 'CLUSTER_TIMINGS is custom', timings('CLUSTER_HEARTBEAT_MS')],
  ])('%s=%s gives a warning with the reason and the remedy, unless %s', (name, value, when, used) => {
    const warnings = warningsOf({ ...fixedList, [name]: value });
    expect(warnings).toHaveLength(1);
    expect(warnings[0]).toContain(`${name}: has no effect unless ${when}`);
    expect(warnings[0]).toMatch(/; change that setting, or unset this one$/);
    expect(warningsOf({ ...fixedList, ...used, [name]: value }).join()).not.toContain(`${name}:`);
  });

  it.each([consul, gce])('is a list of nodes that %j finds elsewhere', (mode) => {
    const warning =
      'CLUSTER_NODES: has no effect unless DISCOVERY_MODE is static; change that setting, or unset this one';
    expect(warningsOf({ ...fixedList, ...mode })).toEqual([warning]);
  });

  it('is the cluster secret beside own certificates', () => {
    const secret = { ...fixedList, CLUSTER_SECRET: 'the secret of this cluster' };
    const own = { CLUSTER_TLS_CERT_FILE: 'node.pem', CLUSTER_TLS_KEY_FILE: 'node.key', CLUSTER_TLS_CA_FILE: 'ca.pem' };
    expect(warningsOf(secret)).toEqual([]);
    expect(warningsOf({ ...secret, ...own })).toEqual([
      expect.stringMatching(/^CLUSTER_SECRET: has no effect unless it is used in place of CLUSTER_TLS_CERT_FILE/),
    ]);
  });

  it('may also come from a flag', () => {
    expect(warningsOf(fixedList, { gcsPollSecs: '10' })).toEqual([expect.stringMatching(/^GCS_POLL_SECS: has no/)]);
  });

  it('is still refused if its value is invalid', () => {
    expect(problemsOf({ ...fixedList, GCS_POLL_SECS: 'often' })).toMatch(/^GCS_POLL_SECS: must be a whole number/);
  });

  it('may belong to `tutti credentials sync`', () => {
    const sync = {
      CREDENTIALS_DIR: 'd',
      CREDENTIALS_TOKEN_SECRET: 'projects/p/secrets/t',
      SECRET_MANAGER_API_ENDPOINT_AUTH: 'none',
    };
    expect(idleCredentialsSettings(readCredentialsSettings(sync))).toEqual([
      'SECRET_MANAGER_API_ENDPOINT_AUTH: has no effect unless SECRET_MANAGER_API_ENDPOINT is set; change that setting, or unset this one',
    ]);
    const used = { ...sync, SECRET_MANAGER_API_ENDPOINT: 'http://127.0.0.1:1' };
    expect(idleCredentialsSettings(readCredentialsSettings(used))).toEqual([]);
  });
});

function timings(other: string): Record<string, string> {
  return { CLUSTER_TIMINGS: 'custom', [other]: '30' };
}
