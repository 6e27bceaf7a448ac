import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { violations } from '../../../infra/policy/rules.ts';
import { issueCertificate, makeAuthority } from '../../../node/src/lib/net/certificates.ts';
import { definitionOf } from '../../../infra/src/cloud/stacks/flags.ts';
import { readPlanValues } from '../../../infra/src/plan-file.ts';
import { identityProblems, natWarnings } from '../../../infra/src/plan-limits.ts';
import { unreachableHosts } from '../../../infra/src/operations/plan-hosts.ts';
import { settingKinds } from '../../../node/src/cli/temporary-cluster/setting-kinds.ts';
import { parsePlan } from '../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import { readSettingsFolder } from '../../../node/src/settings/read.ts';
import { settings } from '../../../node/src/settings/schema.ts';
import { stackOf, three, valuesOf } from './stack.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-settings-'));
  const authority = makeAuthority('test', 1);
  const { key, certificate } = issueCertificate(authority, ['DNS:client'], 1);
  const files = { 'client.pem': certificate, 'client.key': key, 'other.key': authority.key, LOG_LEVEL: 'debug\n' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  writeFileSync(join(folder, 'bundle.pem'), certificate.repeat(500));
});
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

/** Takes the values of `--setting`, in which `~` stands for the folder with the files. */
function define(given: string): ReturnType<typeof definitionOf> {
  const setting = given.split(' ').map((text) => text.replace('~', folder));
  return definitionOf({ project: 'my-project', regions: three.join(), setting }, 'dev');
}
const pushing = 'OTLP_ENABLED=true OTEL_EXPORTER_OTLP_ENDPOINT=https://collector.example';

describe('settings of the nodes', () => {
  it.each([
    ['CLUSTER_DATA_DIR=/data', 'CLUSTER_DATA_DIR: a stack does not accept'],
    ['SAMPLES_DIR', 'nothing fetches samples'],
    ['LOG_LEVEL=loud', 'LOG_LEVEL: must be debug or'],
    ['LOG_LEVEL=info\nCLUSTER_INSECURE=true', 'must be one line'],
    ['GENERATORS=', 'GENERATORS has no value'],
    ['PLAN_GOOGLE_AUDIENCES=shop', 'must be URLs'],
    ['CLIENT_CERT_PATH=~/client.pem', 'set both or neither'],
    ['CLIENT_CERT_PATH=~/client.pem CLIENT_KEY_PATH=~/other.key', 'key values mismatch'],
    ['NODE_EXTRA_CA_CERTS=~/client.key', 'NODE_EXTRA_CA_CERTS: cannot be used as PEM'],
    ['SSL_CERT_FILE=~/none.pem', 'cannot use'],
    ['OTLP_ENABLED=true', 'add --setting OTEL_EXPORTER_OTLP_ENDPOINT=URL'],
    [
      'OTLP_ENABLED=true OTEL_EXPORTER_OTLP_ENDPOINT=http://localhost:4318',
      'is a local address, so each node would connect to itself',
    ],
    ['SSL_CERT_FILE=~/bundle.pem', 'a file with only your private authority'],
    ['OTEL_SERVICE_NAME=shop', 'has no effect without OTLP_ENABLED=true and OTEL_EXPORTER_OTLP_ENDPOINT'],
    [`${pushing} OTEL_EXPORTER_OTLP_PROTOCOL=grpc`, 'must be http/protobuf or'],
    [`${pushing} OTEL_EXPORTER_OTLP_HEADERS`, 'OTEL_EXPORTER_OTLP_HEADERS is not set'],
    [`${pushing} OTEL_EXPORTER_OTLP_HEADERS=key=hunter2`, /^(?![^]*hunter2)[^]*give only its name/],
    ['OTEL_EXPORTER_OTLP_ENDPOINT=https://me:hunter2@a.example', /^(?![^]*hunter2)[^]*give only its name/],
  ])('refuses %j', (given, message) => {
    expect(() => readPlanValues(define(given).config)).toThrow(message);
  });

  it('are settings that a node has, or variables of Node.js and OpenTelemetry', () => {
    const own = Object.values(settings).map(({ env }) => env);
    const others = [...settingKinds.keys()].filter((name) => !own.includes(name) && !name.startsWith('OTEL_'));
    expect(others).toEqual(['NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE']);
  });

  it.each(['gce', 'cloudrun'])('reach each node on %s, and their secrets only Secret Manager', async (kind) => {
    vi.stubEnv('OTEL_EXPORTER_OTLP_HEADERS', 'key=hunter2');
    vi.stubEnv('GENERATORS', '7');
    const files = 'CLIENT_CERT_PATH=~/client.pem CLIENT_KEY_PATH=~/client.key';
    const { config, values } = define(`${pushing} OTEL_EXPORTER_OTLP_HEADERS GENERATORS ${files}`);
    expect(JSON.stringify(values)).not.toContain('hunter2');
    const { resources } = await stackOf(
      {
        ...valuesOf(three),
        keys: 'none',
        deploy: '{"kind":"bundle"}',
        runtime: JSON.stringify({ kind }),
        settings: JSON.stringify(values.settings),
        secretSettings: JSON.stringify(values.secretSettings),
      },
      {
        content: { planValues: readPlanValues(config) },
        functions: { 'gcp:compute/getNetworks:getNetworks': { networks: [] } },
      },
    );
    for (const secret of ['hunter2', 'PRIVATE KEY']) {
      const holders = resources.filter(({ inputs }) => JSON.stringify(inputs).includes(secret));
      expect(holders.map(({ type }) => type)).toEqual(['gcp:secretmanager/secretVersion:SecretVersion']);
    }
    const nodes = resources.filter(({ type }) => /:(Instance|WorkerPool)$/.test(type));
    expect(nodes).toHaveLength(3);
    for (const { type, name, inputs } of nodes) {
      const text = JSON.stringify(inputs).replaceAll('","value":"', '=');
      expect(text.match(/GENERATORS=\d/g)).toEqual(['GENERATORS=7']);
      expect(text).toMatch(/CLIENT_KEY_PATH=[\w/]*\/credentials\/current\/files\/CLIENT_KEY_PATH/);
      expect(text).toMatch(/CLUSTER_SETTINGS_DIR=[\w/]*\/credentials\/current\/settings/);
      expect(text.includes('TUTTI_SETTINGS_VERSION=id of tutti-dev-plan-values')).toBe(kind === 'cloudrun');
      expect(violations({ type, name, props: inputs })).toEqual([]);
    }
  });

  it.each([
    [
      'gce',
      'OTEL_EXPORTER_OTLP_ENDPOINT=https://telemetry.googleapis.com',
      `gcp.project_id=my-project,location=${three[0]}`,
    ],
    [
      'cloudrun',
      'OTEL_EXPORTER_OTLP_ENDPOINT OTEL_RESOURCE_ATTRIBUTES=location=us-east1',
      'location=us-east1,gcp.project_id=my-project',
    ],
    ['gce', 'OTEL_EXPORTER_OTLP_ENDPOINT=https://collector.example', undefined],
  ])("add an API, a role and attributes only for Google's endpoint: %s, %s", async (kind, given, attributes) => {
    vi.stubEnv('OTEL_EXPORTER_OTLP_ENDPOINT', 'https://telemetry.googleapis.com');
    const { config } = define(`OTLP_ENABLED=true ${given}`);
    const { resources } = await stackOf(
      {
        ...valuesOf(three),
        keys: 'none',
        deploy: '{"kind":"bundle"}',
        runtime: JSON.stringify({ kind }),
        settings: JSON.stringify(config.settings),
        secretSettings: JSON.stringify(config.secretSettings),
      },
      {
        content: { planValues: readPlanValues(config) },
        functions: { 'gcp:compute/getNetworks:getNetworks': { networks: [] } },
      },
    );
    const texts = resources.map(({ inputs }) => JSON.stringify(inputs).replaceAll('","value":"', '='));
    const counts = [
      '"service":"telemetry.',
      'serviceUsageConsumer',
      `OTEL_RESOURCE_ATTRIBUTES=${attributes ?? ''}`,
    ].map((part) => texts.filter((text) => text.includes(part)).length);
    expect(counts).toEqual(attributes === undefined ? [0, 0, 0] : [1, 3, 3]);
  });

  it('leave the secret of a stack without them as it was', () => {
    expect(JSON.stringify(readPlanValues(define('LOG_LEVEL=debug').config))).toBe('{"secrets":{},"env":{}}');
  });

  it('come from CLUSTER_SETTINGS_DIR unless the environment has them', () => {
    expect(readSettingsFolder({ CLUSTER_SETTINGS_DIR: folder })).toEqual({ LOG_LEVEL: 'debug' });
    expect(readSettingsFolder({ CLUSTER_SETTINGS_DIR: folder, LOG_LEVEL: 'warn' })).toEqual({});
    expect(() => readSettingsFolder({ CLUSTER_SETTINGS_DIR: join(folder, 'none') })).toThrow('cannot read');
  });
});

const get = (path: string, more = ''): string => `{ request: { method: GET, path: '${path}', ${more} } }`;

function planWith(
  config: string,
  load = '{ model: rps, target: 10 }',
  steps = `${get('/a')}, ${get('/b')}`,
  rest = '',
): Plan {
  const baseUrl = config.includes('baseUrl') ? '' : 'baseUrl: https://shop.example, ';
  const parsed = parsePlan(`version: '1.0'
config: { ${baseUrl}${config.includes('duration') ? '' : 'duration: 10m, '}${config} }
load: ${load}
scenarios: [{ name: a, steps: [${steps}] }]
${rest}
`);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.plan;
}

it.each<[string, string | null, string]>([
  ['https://shop.example', 'https://shop.example', ''],
  ['https://shop.example', null, 'PLAN_GOOGLE_AUDIENCES=https://shop.example '],
  ['shop', 'shop=https://old.example', 'PLAN_GOOGLE_AUDIENCES=shop=https://old.example,shop=https://shop.example '],
  ['${env.AUDIENCE}', 'shop=https://shop.example', ''],
  ['${env.AUDIENCE}', null, 'PLAN_GOOGLE_AUDIENCES=AUDIENCE=https://shop.example '],
])('the audience %s with the setting %s needs %j', (audience, setting, remedy) => {
  const problems = identityProblems(planWith(`auth: { type: google, audience: '${audience}' }`), setting);
  expect(problems).toEqual(remedy === '' ? [] : [expect.stringContaining(remedy)]);
});

const local = 'baseUrl: http://localhost:3000';
const oauth = (url: string): string => `auth: { type: oauth2, tokenUrl: '${url}', clientId: a, clientSecret: b }`;

it.each<[string, string, string, RegExp]>([
  [local, get('https://shop.example/a'), '', /^$/],
  [
    local,
    `${get('/a')}, ${get('/b')}`,
    '',
    /^refused: the host in config.baseUrl is a local address, so each node would connect to itself$/,
  ],
  [`${local}, proxy: 'http://proxy.example:3128'`, get('/'), '', /^$/],
  [
    `${local}, ${oauth('/token')}, credentialOrigins: ['https://shop.example']`,
    get('https://shop.example/a'),
    '',
    /^refused: the host in config.baseUrl/,
  ],
  [oauth('http://localhost:8081/token'), get('/'), '', /^refused: the host in auth.tokenUrl/],
  ['proxy: http://127.0.0.1:3128', get('/'), '', /^refused: the host in config.proxy/],
  ['resolveTargetAddr: shop.example:10.0.0.7:443', get('/'), '', /^warned: the host in config.resolveTargetAddr/],
  [
    '',
    get('http://0.0.0.0:3000/a'),
    '',
    /^refused: the host 0.0.0.0 of a step is a local address, so each node would connect to itself/,
  ],
  ['', get('http://[2001:db8::1]/a'), '', /^refused: .*IPv6/],
  ['', get('/'), `teardown: [${get('http://localhost/a')}]`, /^refused/],
  ['', get('${api}/a'), 'variables: { api: "http://localhost:3000" }', /^refused: the host of a step/],
  ['', `${get('/')}, { if: '1 > 2', steps: [${get('http://localhost/a')}] }`, '', /^warned/],
])('the hosts of a plan with {%s} and the steps %s %s are %s', (config, steps, rest, expected) => {
  const found = unreachableHosts(planWith(config, undefined, steps, rest), 'internet');
  expect(found.map(({ isCertain, problem }) => `${isCertain ? 'refused' : 'warned'}: ${problem}`).join('\n')).toMatch(
    expected,
  );
});

const nodes = three.map((region) => ({ region }));

// 8,192 ports that are blocked for 45 seconds each give a node 182 connections a second.
it.each<[string, string, string]>([
  ['connections: perUser', '{ model: rps, target: 543 }', ''],
  ['connections: perRequest', '{ model: rps, target: 5000, iterations: 100 }', ''],
  ['connections: perRequest, workers: 300', '{ model: concurrent, iterations: 1000 }', ''],
  ['connections: perUser', '{ model: rps, target: 549 }', 'about 183 connections a second on each node'],
  ['connections: perRequest', '{ model: rps, target: 600 }', '7 nodes in total (raise tutti:loadNodesPerRegion by 2)'],
  ['connections: perRequest', '{ model: rps, target: 60000 }', 'had failed; use fewer connections'],
  ['connections: perRequest, duration: 10s', '{ model: rps, target: 600 }', ''],
  ['connections: shared', '{ model: rps, target: 20000 }', ''],
  ['connections: perRequest, workers: 300', '{ model: concurrent }', 'about 1,000 connections a second'],
  ['connections: perUser, workers: 24000', '{ model: concurrent }', ''],
  ['connections: perUser, workers: 30000', '{ model: concurrent }', 'about 10,000 connections on each node'],
])('three nodes behind Cloud NAT, with %s and %s, warn of %j', (config, load, warning) => {
  expect(natWarnings(planWith(config, load), nodes)).toEqual(warning === '' ? [] : [expect.stringContaining(warning)]);
});

const closing = 'headers: { Connection: Close }';
const loop = (repeat: string): string => `{ repeat: { ${repeat} }, steps: [${get('/')}] }`;
const fast = '{ model: rps, target: 600 }';

it.each<[string, string, string, string]>([
  ['', fast, get('/', closing), '200'],
  [
    'customHeaders: { Connection: close }',
    fast,
    `${get('/')}, ${get('/')}, ${get('/', 'headers: { connection: keep-alive }')}`,
    '400',
  ],
  ['httpVersion: "2"', fast, get('/', closing), ''],
  ['connections: perRequest', '{ model: rps, target: 30 }', loop('times: 50'), '500'],
  ['connections: perRequest', '{ model: rps, target: 30 }', loop('until: "1 < 2", max: 50'), ''],
  ['connections: perRequest, workers: 300', '{ model: concurrent }', loop('times: 50'), '1,000'],
  ['connections: perRequest, workers: 300', '{ model: concurrent }', loop('times: 50, every: 1s'), ''],
])('with {%s}, %s and the steps %s, NAT is too small for %j connections a second', (config, load, steps, count) => {
  const expected = count === '' ? [] : [expect.stringContaining(`about ${count} connections a second`)];
  expect(natWarnings(planWith(config, load, steps), nodes)).toEqual(expected);
});

it.each([
  '{ request: { method: GET, path: / }, thinkTime: 90s }',
  `${get('/')}, { thinkTime: 90s }`,
  loop('times: 10, every: 10s'),
])('counts the ports that users hold during %s, and adds the blocked ones', (steps) => {
  const warningsAt = (rate: number): readonly string[] =>
    natWarnings(planWith('connections: perUser, workers: 60000', `{ model: rps, target: ${rate} }`, steps), nodes);
  // Each user takes a port for 135 seconds, so three nodes have enough for about 180 users a second.
  expect(warningsAt(170)).toEqual([]);
  expect(warningsAt(210)).toEqual([expect.stringMatching(/about 6,3\d\d connections on each node.* 4 nodes in total/)]);
});
