import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { nearest } from '../lib/text/nearest.ts';
import { unsupportedConsulVariables } from './consul.ts';
import { credentialsSettings } from './credentials.ts';
import { type Environment, SettingsError } from './fields.ts';
import { idleSettings, usesConsul, usesCloudStorage } from './idle.ts';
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

/** Returns the variables in CLUSTER_SETTINGS_DIR that the environment does not set. Throws SETTINGS_INVALID. */
export function readSettingsFolder(environment: Environment): Environment {
  const folder = environment[settings.settingsDirectory.env] ?? '';
  if (folder === '') return {};
  try {
    // Other entries, such as the hidden folders in a volume of Kubernetes, are no variables.
    const files = readdirSync(folder).filter((name) => /^[A-Z]\w*$/.test(name) && (environment[name] ?? '') === '');
    return Object.fromEntries(
      files.map((name) => [name, readFileSync(join(folder, name), 'utf8').replace(/\r?\n$/, '')]),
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
 * for each setting that has no effect with the others.
 */
export function checkNodeSettings(read: Settings, environment: Environment): readonly string[] {
  const problems = Object.entries(refusedVariables).flatMap(([name, why]) =>
    isAskedFor(environment[name]) ? [`${name}: ${why}`] : [],
  );
  problems.push(...discoveryProblems(read));
  if (read.configSource === null)
    problems.push(
      'CLUSTER_CONFIG_SOURCE: required; where plans come from: api (`tutti submit` or POST /config), file, consul-kv or gcs',
    );
  if (read.configSource === 'file' && read.configFile === null)
    problems.push('CLUSTER_CONFIG_FILE: required when CLUSTER_CONFIG_SOURCE is file');
  problems.push(...timingProblems(read), ...consulProblems(read, environment), ...gcsProblems(read, environment));
  if (read.storage === 'postgres' && read.postgresUrl === null)
    problems.push('CLUSTER_POSTGRES_URL: required when CLUSTER_STORAGE is postgres');
  // If the default storage were used, a node whose state is in PostgreSQL would start as a new node.
  if (read.postgresUrl !== null && read.storage === 'wal' && (environment.CLUSTER_STORAGE ?? '') === '')
    problems.push(
      'CLUSTER_POSTGRES_URL: needs CLUSTER_STORAGE=postgres; set CLUSTER_STORAGE, or unset CLUSTER_POSTGRES_URL',
    );
  const tls = [read.tlsCertFile, read.tlsKeyFile, read.tlsCaFile];
  if (tls.some((file) => file !== null) && tls.includes(null)) {
    problems.push('CLUSTER_TLS_CERT_FILE, CLUSTER_TLS_KEY_FILE, CLUSTER_TLS_CA_FILE: set all three or none');
  }
  if ((read.apiTlsCertFile === null) !== (read.apiTlsKeyFile === null))
    problems.push('API_TLS_CERT_FILE, API_TLS_KEY_FILE: set both or neither');
  if (read.healthAuthEnabled && read.apiAuthToken === null) problems.push(withoutToken);
  if (problems.length > 0) throw invalid(problems);
  return idleSettings(read, environment);
}

const withoutToken =
  'HEALTH_AUTH_ENABLED: requires a token; set API_AUTH_TOKEN or API_AUTH_TOKEN_FILE, or unset HEALTH_AUTH_ENABLED';

/** Returns the token that reading needs, or null if it needs none. Throws SETTINGS_INVALID if that token is missing. */
export function readingToken({ healthAuthEnabled, apiAuthToken }: Settings): string | null {
  if (healthAuthEnabled && apiAuthToken === null) throw invalid([withoutToken]);
  return healthAuthEnabled ? apiAuthToken : null;
}

function timingProblems({ timings, heartbeatMs, electionTimeoutMs }: Settings): readonly string[] {
  if (timings !== 'custom') return [];
  const given = { CLUSTER_HEARTBEAT_MS: heartbeatMs, CLUSTER_ELECTION_TIMEOUT_MS: electionTimeoutMs };
  const missing = Object.entries(given).filter(([, value]) => value === null);
  return missing.map(([name]) => `${name}: required when CLUSTER_TIMINGS is custom`);
}

function consulProblems(read: Settings, environment: Environment): readonly string[] {
  if (!usesConsul(read)) return [];
  const foreign = Object.entries(unsupportedConsulVariables).filter(([name]) => (environment[name] ?? '') !== '');
  return foreign.map(([name, why]) => `${name}: ${why}`);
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
    const text = readFileSync(file, 'utf8').trim();
    if (text.length < 16) problems.push(`${env}_FILE: ${file} must contain at least 16 characters`);
    return text;
  } catch (error) {
    problems.push(`${env}_FILE: cannot read ${file} (${(error as NodeJS.ErrnoException).code ?? String(error)})`);
    return null;
  }
}

function invalid(problems: readonly string[]): SettingsError {
  const count = problems.length === 1 ? '1 problem' : `${problems.length} problems`;
  return new SettingsError(problems, `${count} in the settings; nothing was started`);
}

/** Returns a message for each setting that is missing for Cloud Storage, or would lead to the wrong service. */
function gcsProblems(read: Settings, environment: Environment): readonly string[] {
  if (!usesCloudStorage(read)) return [];
  const ofPlan = { GCS_CONFIG_BUCKET: read.gcsBucket, GCS_CONFIG_OBJECT: read.gcsObject };
  const missing = Object.entries(ofPlan).filter(([, value]) => read.configSource === 'gcs' && value === null);
  return [
    ...missing.map(([name]) => `${name}: required when CLUSTER_CONFIG_SOURCE is gcs`),
    // Google's client libraries use this variable for an emulator. Ignoring it would send requests to the real service.
    ...((environment.STORAGE_EMULATOR_HOST ?? '') === ''
      ? []
      : ['STORAGE_EMULATOR_HOST: is not supported; unset it and use GCS_API_ENDPOINT']),
  ];
}

/** Returns a message for each setting that DISCOVERY_MODE needs, and for each that contradicts another. */
function discoveryProblems(read: Settings): readonly string[] {
  return problemsOf[read.discoveryMode](read);
}

const problemsOf = {
  'api-server': ({ apiServerBaseUrl }: Settings) =>
    apiServerBaseUrl === null
      ? ['API_SERVER_BASE_URL: required when DISCOVERY_MODE is api-server: the address of `tutti api-server`']
      : [],
  consul: foundersProblems,
  gcs: (read: Settings) => [
    ...(read.gcsDiscoveryBucket === null
      ? [
          'GCS_DISCOVERY_BUCKET: required when DISCOVERY_MODE is gcs: the bucket through which the nodes find each other',
        ]
      : []),
    ...foundersProblems(read),
  ],
  gce: ({ founders }: Settings) =>
    founders === null
      ? ['CLUSTER_FOUNDERS: required when DISCOVERY_MODE is gce: the object gs://bucket/object that lists the founders']
      : [],
  static: ({ nodes }: Settings) =>
    nodes === null
      ? [
          'CLUSTER_NODES: required when DISCOVERY_MODE is static; list all members, including this node: [id=]host[:port],...',
        ]
      : [],
} as const;

function foundersProblems({ discoveryMode, expectNodes, minPeers }: Settings): readonly string[] {
  if (expectNodes === null && minPeers === null) {
    return [
      `CLUSTER_EXPECT_NODES: required when DISCOVERY_MODE is ${discoveryMode}: the number of nodes that create the cluster (or set CLUSTER_MIN_PEERS to one less)`,
    ];
  }
  if (expectNodes === null || minPeers === null || minPeers + 1 === expectNodes) return [];
  return [
    `CLUSTER_EXPECT_NODES, CLUSTER_MIN_PEERS: contradict each other (${expectNodes} nodes in all, or this one and ${minPeers} others); set only one of the two`,
  ];
}
