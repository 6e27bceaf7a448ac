import { describe, expect, it } from 'vitest';
import { problemsOf, warningsOf } from './problems-of.ts';

const fixedList = { CLUSTER_NODES: '127.0.0.1' };
const api = { CLUSTER_CONFIG_SOURCE: 'api' };
const bucket = {
  ...fixedList,
  CLUSTER_CONFIG_SOURCE: 'gcs',
  GCS_CONFIG_BUCKET: 'plans-of.team_1',
  GCS_CONFIG_OBJECT: 'a team/plan.yaml',
};
const consul = { DISCOVERY_MODE: 'consul', ...api };
const gce = { DISCOVERY_MODE: 'gce', ...api };

describe('the settings for plan sources and discovery', () => {
  it('require a bucket and an object for a plan in Cloud Storage, and accept the options of shared sources', () => {
    const used = { ...bucket, CLUSTER_ON_CONFIG_ERROR: 'exit', CLUSTER_ON_RELOAD: 'next', GCS_POLL_SECS: '10' };
    expect(warningsOf(used)).toEqual([]);
    const missing = problemsOf({ ...bucket, GCS_CONFIG_BUCKET: '', GCS_CONFIG_OBJECT: '' });
    expect(missing).toMatch(/GCS_CONFIG_BUCKET: required when [^]*GCS_CONFIG_OBJECT: required when [^]*2 problems/);
  });

  it('accept a bucket for results with any plan source, and an endpoint for it', () => {
    const results = { ...fixedList, ...api, GCS_RESULTS_BUCKET: 'results' };
    const used = { ...results, GCS_API_ENDPOINT: 'http://127.0.0.1:4443', GCS_API_ENDPOINT_AUTH: 'adc' };
    expect(warningsOf(used)).toEqual([]);
    expect(problemsOf({ ...results, STORAGE_EMULATOR_HOST: 'x' })).toContain('use GCS_API_ENDPOINT');
  });

  it.each([
    ['GCS_CONFIG_BUCKET', 'gs://plans', 'without gs://'],
    ['GCS_CONFIG_BUCKET', 'Plans', 'lower-case'],
    ['GCS_CONFIG_OBJECT', 'x'.repeat(1025), '1024 bytes'],
    ['GCS_CONFIG_OBJECT', 'a\nb', 'name of an object'],
    ['GCS_POLL_SECS', '0', 'from 1 to 3600'],
    ['GCS_API_ENDPOINT', '127.0.0.1:4443', 'http://host:port'],
    ['GCS_API_ENDPOINT', 'http://127.0.0.1:4443/storage/v1', 'http://host:port'],
    ['STORAGE_EMULATOR_HOST', 'http://127.0.0.1:4443', 'use GCS_API_ENDPOINT'],
  ])('refuse %s=%s for a plan in Cloud Storage', (name, value, why) => {
    const text = problemsOf({ ...bucket, [name]: value });
    expect(text).toMatch(new RegExp(`^${name}: `));
    expect(text).toContain(why);
    expect(text).toContain('1 problem in the settings');
  });

  it('refuse unsupported variables of Consul only if the node uses Consul', () => {
    const environment = { ...fixedList, CONSUL_NAMESPACE: 'team', CONSUL_HTTP_AUTH: 'a:b' };
    const problems = problemsOf({ ...environment, CLUSTER_CONFIG_SOURCE: 'consul-kv' });
    expect(problems).toMatch(/CONSUL_HTTP_AUTH: is not supported; use CONSUL_HTTP_TOKEN[^]*CONSUL_NAMESPACE: is not/);
    expect(problemsOf({ ...consul, CLUSTER_EXPECT_NODES: '3', CONSUL_NAMESPACE: 'team' })).toContain(
      'CONSUL_NAMESPACE: is not supported',
    );
    expect(warningsOf({ ...environment, ...api })).toEqual([]);
  });

  it.each(['/loadtest/config', 'loadtest/', ' '])('refuse the invalid Consul key %j', (key) => {
    const environment = { ...fixedList, CLUSTER_CONFIG_SOURCE: 'consul-kv', CONSUL_CONFIG_KEY: key };
    expect(problemsOf(environment)).toContain('CONSUL_CONFIG_KEY: must be a key');
  });

  it('require the number of founders for discovery through Consul, exactly once', () => {
    expect(problemsOf(consul)).toContain('CLUSTER_EXPECT_NODES: required when DISCOVERY_MODE is consul');
    expect(problemsOf({ ...consul, CLUSTER_EXPECT_NODES: '3', CLUSTER_MIN_PEERS: '3' })).toContain(
      'CLUSTER_EXPECT_NODES, CLUSTER_MIN_PEERS: contradict each other',
    );
    expect(problemsOf({ ...consul, CLUSTER_MIN_PEERS: '2', CLUSTER_ID: 'Not A Name' })).toContain(
      'CLUSTER_ID: must have',
    );
    expect(warningsOf({ ...consul, CLUSTER_MIN_PEERS: '2', CONSUL_ADDR: '127.0.0.1:8500' })).toEqual([]);
  });

  it('require a list of founders for discovery through a machine attribute', () => {
    const whole = { ...gce, CLUSTER_FOUNDERS: 'gs://a-bucket/founders.txt' };
    // The list of founders is in Cloud Storage, so its endpoint has an effect too.
    const used = { ...whole, CLUSTER_ROLE: 'learner', GCS_API_ENDPOINT: 'http://127.0.0.1:4443' };
    expect(warningsOf(used)).toEqual([]);
    expect(problemsOf(gce)).toContain('CLUSTER_FOUNDERS: required when DISCOVERY_MODE is gce');
    expect(problemsOf({ ...gce, CLUSTER_FOUNDERS: 'a-bucket/founders.txt' })).toContain('must be gs://bucket/object');
    expect(problemsOf({ ...whole, CLUSTER_ROLE: 'leader' })).toContain("must be voter or learner, not 'leader'");
  });

  it('require the certificate of the API and its key together', () => {
    const files = { API_TLS_CERT_FILE: 'api.pem', API_TLS_KEY_FILE: 'api.key' };
    for (const missing of Object.keys(files))
      expect(problemsOf({ ...fixedList, ...api, ...files, [missing]: '' })).toMatch(
        /^API_TLS_CERT_FILE, API_TLS_KEY_FILE: /,
      );
    expect(warningsOf({ ...fixedList, ...api, ...files })).toEqual([]);
  });

  it("ignore Consul's own variables if the node does not use Consul", () => {
    const environment = {
      ...fixedList,
      ...api,
      CONSUL_HTTP_ADDR: 'http://127.0.0.1:8500',
      CONSUL_HTTP_TOKEN: 't',
      GCS_BUCKET: 'somebody else’s',
    };
    expect(warningsOf(environment)).toEqual([]);
  });
});

it.each<Record<string, string>>([
  {},
  { DISCOVERY_MODE: 'gcs', CLUSTER_CONFIG_SOURCE: 'gcs', CLUSTER_TIMINGS: 'custom' },
  { DISCOVERY_MODE: 'gce', CLUSTER_CONFIG_SOURCE: 'file', CLUSTER_BIND_ADDR: '0.0.0.0:7000' },
  { DISCOVERY_MODE: 'consul', CLUSTER_STORAGE: 'postgres' },
  { DISCOVERY_MODE: 'api-server', CLUSTER_TLS_KEY_FILE: 'a.key', API_TLS_CERT_FILE: 'a.pem' },
])('the lines to paste complete the settings %j in one attempt', (given) => {
  const assignments = problemsOf(given)
    .match(/(?<=^ {2}export ).*/gm)!
    .flatMap((line) => line.split(' '));
  const pasted = Object.fromEntries(assignments.map((each) => each.split('=') as [string, string]));
  expect(warningsOf({ ...given, ...pasted })).toEqual([]);
});

it('half of a client certificate for Consul is listed with the other missing settings', () => {
  expect(problemsOf({ ...consul, CONSUL_CLIENT_CERT: 'a.pem' })).toContain('export CONSUL_CLIENT_KEY=');
});

it('a node that has TARGET_URL and no source of plans says how to test without a cluster', () => {
  const target = { TARGET_URL: 'http://shop.example/' };
  expect(problemsOf(target)).toContain('tutti run --from-env');
  expect(problemsOf({ ...target, ...api }) + problemsOf({})).not.toContain('--from-env');
});

it('asks a learner that adds itself for its address together with the other settings', () => {
  const elastic = { CLUSTER_ELASTIC: 'true', CLUSTER_NODES: 'a=one, b=two', CLUSTER_BIND_ADDR: '0.0.0.0:7000' };
  expect(problemsOf({ ...elastic, CLUSTER_NODE_ID: 'c' }).match(/(?<=export )\w+/g)).toEqual([
    'CLUSTER_SELF_ADDR',
    'CLUSTER_CONFIG_SOURCE',
  ]);
  expect(warningsOf({ ...elastic, ...api, CLUSTER_NODE_ID: 'b' })).toEqual([]);
  expect(warningsOf({ ...elastic, ...api, CLUSTER_NODE_ID: 'c', CLUSTER_BIND_ADDR: '127.0.0.1:7000' })).toEqual([]);
});

it('suggests an elastic list with ids, without which a voter would add itself as a learner', () => {
  const elastic = { CLUSTER_ELASTIC: 'true', CLUSTER_NODE_ID: 'a', CLUSTER_NODES: '' };
  expect(problemsOf({ ...elastic, CLUSTER_BIND_ADDR: '0.0.0.0:7000' })).toContain('ID1=HOST1:7000,ID2=HOST2:7000');
  expect(problemsOf({ ...elastic, CLUSTER_BIND_ADDR: '127.0.0.1:7000' })).toContain('a=127.0.0.1:7000');
});

it('a node sends its token to the api-server only over HTTPS, loopback or a trusted network', () => {
  const node = { ...api, DISCOVERY_MODE: 'api-server', API_AUTH_TOKEN: 'correct-horse-battery' };
  const remote = { ...node, API_SERVER_BASE_URL: 'http://api-server.example:7070' };
  expect(problemsOf(remote)).toMatch(/API_SERVER_BASE_URL: .*unencrypted.*API_TLS_CERT_FILE.*TUTTI_TRUST_NETWORK=true/);
  expect(warningsOf({ ...remote, TUTTI_TRUST_NETWORK: 'true' })).toEqual([]);
  expect(warningsOf({ ...remote, API_AUTH_TOKEN: '' })).toEqual([]);
  for (const url of ['https://api-server.example:7070', 'http://127.0.0.1:7070'])
    expect(warningsOf({ ...node, API_SERVER_BASE_URL: url })).toEqual([]);
});
