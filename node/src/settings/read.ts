import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatAddress, isWildcard } from '../lib/net/address.ts';
import { clearTextProblem } from '../lib/net/bearer-token.ts';
import { isLoopback } from '../lib/net/loopback.ts';
import { decodeLoosely } from '../lib/text/decode-text.ts';
import { nearest } from '../lib/text/nearest.ts';
import { unsupportedConsulVariables } from './consul.ts';
import { credentialsSettings } from './credentials.ts';
import type { Environment } from './fields.ts';
import { idleSettings, usesConsul, usesCloudStorage } from './idle.ts';
import { invalid, missingSecret, required, type SettingProblem, together } from './problems.ts';
import { isAskedFor, refusedVariables, rustLoadtestVariables } from './unsupported.ts';
import { settings, type SettingName, type Settings } from './schema.ts';
import { tokenPatternMessage, tokenPattern } from './token.ts';

/** The values given as flags, by setting name. */
export type Flags = Partial<Record<SettingName, string>>;
export type CredentialsSettings = Pick<Settings, keyof typeof credentialsSettings>;

const names = Object.keys(settings) as SettingName[];

/**
 * Reads every setting from its flag, else from the environment, else from its default. Throws SETTINGS_INVALID with
 * every problem at once; each names the variable, what is wrong with it and, for an unknown name, the nearest known
 * one.
 */
export function readSettings(environment: Environment, flags: Flags = {}): Settings {
  const problems = unknownVariables(environment);
  const parsed = readEach(names, environment, flags, problems) as Settings;
  if (problems.length > 0) throw invalid(problems);
  const own = parsed.planEnvironment.find((name) => names.some((each) => settings[each].env === name));
  if (own !== undefined) problems.push(`PLAN_ENV: ${own} is a setting of tutti, which plans must not read`);
  const withSecrets = {
    ...parsed,
    secret: fromFile('CLUSTER_SECRET', parsed.secret, parsed.secretFile, problems),
    apiAuthToken: fromFile('API_AUTH_TOKEN', parsed.apiAuthToken, parsed.apiAuthTokenFile, problems),
  };
  const { apiAuthToken, apiAuthTokenFile } = withSecrets;
  if (apiAuthTokenFile !== null && apiAuthToken !== null && !tokenPattern.test(apiAuthToken))
    problems.push(`API_AUTH_TOKEN_FILE: the content of ${apiAuthTokenFile} ${tokenPatternMessage}`);
  if (problems.length > 0) throw invalid(problems);
  return withSecrets;
}

/**
 * Reads only the settings of `tutti credentials sync`, because the files that other settings name may not exist before
 * it has run. Throws SETTINGS_INVALID with every problem at once.
 */
export function readCredentialsSettings(environment: Environment, flags: Flags = {}): CredentialsSettings {
  const problems: string[] = [];
  const own = Object.keys(credentialsSettings) as (keyof CredentialsSettings)[];
  const read = readEach(own, environment, flags, problems) as CredentialsSettings;
  if (problems.length > 0) throw invalid(problems);
  if (read.credentialsDir === null)
    problems.push('CREDENTIALS_DIR: required; the folder for the key, the certificate and the token');
  if ((read.credentialsKeysSecret ?? read.credentialsTokenSecret ?? read.credentialsPlanSecret) === null)
    problems.push(
      'CREDENTIALS_KEYS_SECRET, CREDENTIALS_TOKEN_SECRET, CREDENTIALS_PLAN_SECRET: set at least one; there is nothing to fetch',
    );
  if (problems.length > 0) throw invalid(problems);
  return read;
}

/** Reads only the limits of the history, for a command whose nodes have other settings. Throws SETTINGS_INVALID. */
export function readHistoryLimits(environment: Environment): Pick<Settings, 'historyMaxRuns' | 'historyMaxMib'> {
  const problems: string[] = [];
  const read = readEach(['historyMaxRuns', 'historyMaxMib'], environment, {}, problems) as Settings;
  if (problems.length > 0) throw invalid(problems);
  return read;
}

/** Returns the variables in CLUSTER_SETTINGS_DIR that the environment does not set. Throws SETTINGS_INVALID. */
export function readSettingsFolder(environment: Environment): Environment {
  const folder = environment[settings.settingsDirectory.env] ?? '';
  if (folder === '') return {};
  try {
    // Other entries, such as the hidden folders in a volume of Kubernetes, are no variables.
    const files = readdirSync(folder).filter((name) => /^[A-Z]\w*$/.test(name) && (environment[name] ?? '') === '');
    return Object.fromEntries(
      files.map((name) => [name, decodeLoosely(readFileSync(join(folder, name))).replace(/\r?\n$/, '')]),
    );
  } catch (error) {
    const { code, path = folder } = error as NodeJS.ErrnoException;
    throw invalid([`CLUSTER_SETTINGS_DIR: cannot read ${path} (${code ?? String(error)})`]);
  }
}

function readEach(
  which: readonly SettingName[],
  environment: Environment,
  flags: Flags,
  problems: string[],
): Record<string, unknown> {
  const read: Record<string, unknown> = {};
  for (const name of which) {
    const { env, flag, schema } = settings[name];
    // An empty variable counts as not given: `FOO= command` and unset values in templates produce one.
    const given = flags[name] ?? (environment[env] === '' ? undefined : environment[env]);
    const result = schema.safeParse(given, { jitless: true });
    if (result.success) read[name] = result.data;
    else problems.push(`${flags[name] === undefined ? env : `--${flag}`}: ${result.error.issues[0]!.message}`);
  }
  return read;
}

/**
 * Throws SETTINGS_INVALID if the settings of a cluster node are incomplete or contradict each other. Returns a warning
 * for each setting that has no effect with the others. The error also lists `others`, which the caller has found.
 */
export function checkNodeSettings(
  read: Settings,
  environment: Environment,
  others: readonly SettingProblem[] = [],
): readonly string[] {
  const problems: SettingProblem[] = Object.entries(refusedVariables).flatMap(([name, why]) =>
    isAskedFor(environment[name]) ? [`${name}: ${why}`] : [],
  );
  const sources = '; where plans come from: api (`tutti submit` or POST /config), file, consul-kv or gcs';
  problems.push(...problemsOf[read.discoveryMode](read), ...required(read, sources, { configSource: 'api' }));
  if (read.configSource === 'file')
    problems.push(...required(read, ' when CLUSTER_CONFIG_SOURCE is file', { configFile: 'plan.yaml' }));
  if (read.timings === 'custom')
    problems.push(
      ...required(read, ' when CLUSTER_TIMINGS is custom', { heartbeatMs: '50', electionTimeoutMs: '150-300' }),
    );
  problems.push(...consulProblems(read, environment), ...gcsProblems(read, environment));
  if (read.storage === 'postgres')
    problems.push(
      ...required(read, ' when CLUSTER_STORAGE is postgres', { postgresUrl: 'postgres://USER:PASSWORD@HOST/DATABASE' }),
    );
  // If the default storage were used, a node whose state is in PostgreSQL would start as a new node.
  if (read.postgresUrl !== null && read.storage === 'wal' && (environment.CLUSTER_STORAGE ?? '') === '')
    problems.push(
      'CLUSTER_POSTGRES_URL: needs CLUSTER_STORAGE=postgres; set CLUSTER_STORAGE, or unset CLUSTER_POSTGRES_URL',
    );
  problems.push(
    ...together(read, 'set all three or none', {
      tlsCertFile: 'node.pem',
      tlsKeyFile: 'node.key',
      tlsCaFile: 'ca.pem',
    }),
    ...together(read, 'set both or neither', { apiTlsCertFile: 'api.pem', apiTlsKeyFile: 'api.key' }),
    ...others,
  );
  if (read.healthAuthEnabled && read.apiAuthToken === null) problems.push(missingSecret('apiAuthToken', withoutToken));
  const mayWantRun = read.configSource === null && isAskedFor(environment.TARGET_URL);
  if (problems.length > 0) throw invalid(problems, mayWantRun ? withoutCluster : undefined);
  return idleSettings(read, environment);
}

const withoutCluster =
  'A node ignores TARGET_URL. To test it without a cluster, use `tutti run --from-env`.\n' +
  'docs/reference/from-env.md lists the variables that make a container start a node instead.';

const withoutToken =
  'HEALTH_AUTH_ENABLED: requires a token; set API_AUTH_TOKEN or API_AUTH_TOKEN_FILE, or unset HEALTH_AUTH_ENABLED';

/** Returns the token that reading needs, or null if it needs none. Throws SETTINGS_INVALID if that token is missing. */
export function readingToken({ healthAuthEnabled, apiAuthToken }: Settings): string | null {
  if (healthAuthEnabled && apiAuthToken === null) throw invalid([withoutToken]);
  return healthAuthEnabled ? apiAuthToken : null;
}

function consulProblems(read: Settings, environment: Environment): readonly SettingProblem[] {
  if (!usesConsul(read)) return [];
  const foreign = Object.entries(unsupportedConsulVariables).filter(([name]) => (environment[name] ?? '') !== '');
  return [
    ...foreign.map(([name, why]) => `${name}: ${why}`),
    ...together(read, 'set both or neither', { consulClientCert: 'consul.pem', consulClientKey: 'consul.key' }),
  ];
}

/** Returns a message for each unknown variable with tutti's own prefix. Others may belong to other programs. */
function unknownVariables(environment: Environment): string[] {
  const known = new Set<string>(names.map((name) => settings[name].env));
  return Object.keys(environment)
    .filter((name) => name.startsWith('CLUSTER_') && environment[name] !== '')
    .filter((name) => !known.has(name) && !rustLoadtestVariables.has(name))
    .map((name) => {
      const guess = nearest(name, known);
      return `${name}: unknown variable${guess === null ? '; `tutti node --help` lists all variables' : `; did you mean ${guess}?`}`;
    });
}

function fromFile(env: string, value: string | null, file: string | null, problems: string[]): string | null {
  if (file === null) return value;
  if (value !== null) problems.push(`${env}, ${env}_FILE: set only one of the two`);
  try {
    const text = decodeLoosely(readFileSync(file)).trim();
    if (text.length < 16) problems.push(`${env}_FILE: ${file} must contain at least 16 characters`);
    return text;
  } catch (error) {
    problems.push(`${env}_FILE: cannot read ${file} (${(error as NodeJS.ErrnoException).code ?? String(error)})`);
    return null;
  }
}

/** Returns a problem for each setting that is missing for Cloud Storage, or would lead to the wrong service. */
function gcsProblems(read: Settings, environment: Environment): readonly SettingProblem[] {
  if (!usesCloudStorage(read)) return [];
  const ofPlan = read.configSource === 'gcs' ? { gcsBucket: 'my-bucket', gcsObject: 'plan.yaml' } : {};
  return [
    ...required(read, ' when CLUSTER_CONFIG_SOURCE is gcs', ofPlan),
    // Google's client libraries use this variable for an emulator. Ignoring it would send requests to the real service.
    ...((environment.STORAGE_EMULATOR_HOST ?? '') === ''
      ? []
      : ['STORAGE_EMULATOR_HOST: is not supported; unset it and use GCS_API_ENDPOINT']),
  ];
}

function apiServerProblems(read: Settings): readonly SettingProblem[] {
  const { apiAuthToken, apiServerBaseUrl, trustNetwork } = read;
  if (apiServerBaseUrl === null)
    return required(read, ' when DISCOVERY_MODE is api-server: the address of `tutti api-server`', {
      apiServerBaseUrl: 'http://127.0.0.1:7070',
    });
  if (apiAuthToken === null) return [];
  const remedy = 'Let the api-server serve HTTPS with API_TLS_CERT_FILE and API_TLS_KEY_FILE';
  const problem = clearTextProblem('the API token', apiServerBaseUrl, trustNetwork, remedy);
  return problem === null ? [] : [`API_SERVER_BASE_URL: ${problem}`];
}

/** The settings that each DISCOVERY_MODE needs, and those that contradict each other. */
const problemsOf: Readonly<Record<Settings['discoveryMode'], (read: Settings) => readonly SettingProblem[]>> = {
  'api-server': apiServerProblems,
  consul: foundersProblems,
  gcs: (read) => [
    ...required(read, ' when DISCOVERY_MODE is gcs: the bucket through which the nodes find each other', {
      gcsDiscoveryBucket: 'my-bucket',
    }),
    ...foundersProblems(read),
  ],
  gce: (read) => [
    ...required(read, ' when DISCOVERY_MODE is gce: the object gs://bucket/object that lists the founders', {
      founders: 'gs://my-bucket/founders.txt',
    }),
    ...required(
      read,
      ' when DISCOVERY_MODE is gce and CLUSTER_BIND_ADDR is every address of this machine',
      isWildcard(read.bindAddress.host) ? { selfAddress: `HOST:${read.bindAddress.port}` } : {},
    ),
  ],
  static(read) {
    const { host, port } = read.bindAddress;
    // A node finds itself in an elastic list only by its id.
    const entryOf = (id: string | null, address: string): string =>
      read.elastic && id !== null ? `${id}=${address}` : address;
    const nodes = isLoopback(host)
      ? entryOf(read.nodeId, formatAddress(host, port))
      : [1, 2, 3].map((at) => entryOf(`ID${at}`, `HOST${at}:${port}`)).join();
    const isListed = read.nodes?.split(',').some((entry) => entry.split('=')[0]!.trim() === read.nodeId) === true;
    const addsItself = read.elastic && read.nodeId !== null && !isListed;
    return [
      ...required(read, ' when DISCOVERY_MODE is static; list all members, including this node: [id=]host[:port],...', {
        nodes,
      }),
      ...required(
        read,
        ', because CLUSTER_NODES does not say where the others reach this node',
        addsItself && isWildcard(host) ? { selfAddress: `HOST:${port}` } : {},
      ),
    ];
  },
};

function foundersProblems(read: Settings): readonly SettingProblem[] {
  const { discoveryMode, expectNodes, minPeers } = read;
  const why = ` when DISCOVERY_MODE is ${discoveryMode}: the number of nodes that create the cluster (or set CLUSTER_MIN_PEERS to one less)`;
  if (minPeers === null) return required(read, why, { expectNodes: '3' });
  if (expectNodes === null || minPeers + 1 === expectNodes) return [];
  return [
    `CLUSTER_EXPECT_NODES, CLUSTER_MIN_PEERS: contradict each other (${expectNodes} nodes in all, or this one and ${minPeers} others); set only one of the two`,
  ];
}
