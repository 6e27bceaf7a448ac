import type { Environment } from './fields.ts';
import { settings, type SettingName, type Settings } from './schema.ts';
import { ignoredVariables, isAskedFor } from './unsupported.ts';

interface Use<Name extends SettingName> {
  /** Completes "has no effect unless ...". */
  readonly when: string;
  readonly isMet: boolean;
  /** Settings whose value is null or false unless the operator sets them. */
  readonly names: readonly Name[];
}

/**
 * Returns a warning for each setting of a node that has no effect with the others, with the reason and the remedy.
 * These do not stop a node, because operators export one block of variables for all modes.
 */
export function idleSettings(read: Settings, environment: Environment): readonly string[] {
  const ignored = ignoredVariables.flatMap(({ names, why }) => {
    const given = names.filter((name) => isAskedFor(environment[name]));
    return given.length === 0 ? [] : [`${given.join(', ')}: ${why}`];
  });
  const isDisabled = /^(false|0)$/i.test(environment.CLUSTER_ENABLED ?? '');
  const disabled =
    'CLUSTER_ENABLED: false has no effect on `tutti node`; for a run on this machine alone, use `tutti run`';
  return [...(isDisabled ? [disabled] : []), ...withoutEffect(read, usesOf(read)), ...ignored];
}

/** Like `idleSettings`, for the settings of `tutti credentials sync`. */
export const idleCredentialsSettings = (
  read: Pick<Settings, 'secretManagerApiEndpoint' | 'secretManagerApiEndpointAuth'>,
): readonly string[] =>
  withoutEffect(read, [
    {
      when: 'SECRET_MANAGER_API_ENDPOINT is set',
      isMet: read.secretManagerApiEndpoint !== null,
      names: ['secretManagerApiEndpointAuth'],
    },
  ]);

/** Whether a node with these settings reads or writes anything in Cloud Storage. */
export const usesCloudStorage = ({ configSource, gcsResultsBucket, discoveryMode }: Settings): boolean =>
  configSource === 'gcs' || gcsResultsBucket !== null || discoveryMode === 'gce' || discoveryMode === 'gcs';

export const isElastic = ({ discoveryMode, elastic }: Settings): boolean => elastic && discoveryMode === 'static';

export const usesConsul = ({ configSource, discoveryMode }: Settings): boolean =>
  configSource === 'consul-kv' || discoveryMode === 'consul';

function withoutEffect<Name extends SettingName>(
  read: Pick<Settings, Name>,
  uses: readonly Use<Name>[],
): readonly string[] {
  return uses.flatMap(({ when, isMet, names }) =>
    names
      .filter((name) => !isMet && read[name] !== null && read[name] !== false)
      .map((name) => `${settings[name].env}: has no effect unless ${when}; change that setting, or unset this one`),
  );
}

function usesOf(read: Settings): readonly Use<SettingName>[] {
  const { configSource, discoveryMode, gcsApiEndpoint, timings } = read;
  return [
    {
      when: 'it is used in place of CLUSTER_TLS_CERT_FILE',
      isMet: read.tlsCertFile === null,
      names: [read.secretFile === null ? 'secret' : 'secretFile'],
    },
    { when: 'CLUSTER_STORAGE is postgres', isMet: read.storage === 'postgres', names: ['postgresUrl'] },
    { when: 'DISCOVERY_MODE is static', isMet: discoveryMode === 'static', names: ['nodes', 'elastic'] },
    {
      when: 'DISCOVERY_MODE is consul or gcs',
      isMet: discoveryMode === 'consul' || discoveryMode === 'gcs',
      names: ['clusterName', 'expectNodes', 'minPeers'],
    },
    { when: 'DISCOVERY_MODE is consul', isMet: discoveryMode === 'consul', names: ['serviceName', 'consulDns'] },
    { when: 'DISCOVERY_MODE is gcs', isMet: discoveryMode === 'gcs', names: ['gcsDiscoveryBucket'] },
    {
      when: 'DISCOVERY_MODE is consul, gcs, gce or api-server',
      isMet: discoveryMode !== 'static',
      names: ['leaveOnStop'],
    },
    {
      when: 'DISCOVERY_MODE is api-server',
      isMet: discoveryMode === 'api-server',
      names: ['apiServerBaseUrl', 'bootstrapHost'],
    },
    { when: 'DISCOVERY_MODE is gce', isMet: discoveryMode === 'gce', names: ['founders'] },
    {
      when: 'CLUSTER_CONFIG_SOURCE is consul-kv or DISCOVERY_MODE is consul',
      isMet: usesConsul(read),
      names: ['consulAddress'],
    },
    {
      when: 'CLUSTER_CONFIG_SOURCE is file, consul-kv or gcs',
      isMet: configSource !== 'api',
      names: ['configProfile'],
    },
    { when: 'CLUSTER_CONFIG_SOURCE is file', isMet: configSource === 'file', names: ['configFile'] },
    {
      when: 'CLUSTER_CONFIG_SOURCE is consul-kv',
      isMet: configSource === 'consul-kv',
      names: ['consulConfigKey', 'consulConfigWatch', 'consulConfigOnce'],
    },
    {
      when: 'CLUSTER_CONFIG_SOURCE is consul-kv or gcs',
      isMet: configSource === 'consul-kv' || configSource === 'gcs',
      names: ['onConfigError', 'onReload'],
    },
    {
      when: 'CLUSTER_CONFIG_SOURCE is gcs',
      isMet: configSource === 'gcs',
      names: ['gcsBucket', 'gcsObject', 'gcsPollSecs', 'gcsStackObjects'],
    },
    {
      when: 'CLUSTER_CONFIG_SOURCE is gcs, GCS_RESULTS_BUCKET is set or DISCOVERY_MODE is gcs or gce',
      isMet: usesCloudStorage(read),
      names: ['gcsApiEndpoint'],
    },
    { when: 'GCS_API_ENDPOINT is set', isMet: gcsApiEndpoint !== null, names: ['gcsApiEndpointAuth'] },
    { when: 'CLUSTER_TIMINGS is custom', isMet: timings === 'custom', names: ['heartbeatMs', 'electionTimeoutMs'] },
  ];
}
