/**
 * How a setting reaches the nodes. Anyone who can see a machine can read a `plain` value. A `secret` value and the
 * content of a `file` travel as secrets. A `url` may go either way, since it may contain credentials.
 */
export type SettingKind = 'plain' | 'file' | 'secret' | 'url';

const ofExporter = (...names: readonly string[]): readonly string[] =>
  names.flatMap((name) => [`OTEL_EXPORTER_OTLP_${name}`, `OTEL_EXPORTER_OTLP_METRICS_${name}`]);

const namesByKind: Readonly<Record<SettingKind, readonly string[]>> = {
  plain: [
    'PLAN_GOOGLE_AUDIENCES',
    'PLAN_GOOGLE_PROJECTS',
    'PLAN_GOOGLE_ROLE_WAIT_SECS',
    'PLAN_ALLOW_CODE',
    'GENERATORS',
    'ALLOW_METADATA_ADDRESSES',
    'LOG_LEVEL',
    'HISTORY_MAX_RUNS',
    'HISTORY_MAX_MIB',
    'CLUSTER_CONFIG_TIMEOUT_SECS',
    'CLUSTER_SNAPSHOT_INTERVAL_SECS',
    'CLUSTER_SNAPSHOT_THRESHOLD',
    'CLUSTER_SNAPSHOT_LOG_MIB',
    'OTLP_ENABLED',
    'OTEL_SERVICE_NAME',
    'OTEL_RESOURCE_ATTRIBUTES',
    'OTEL_METRIC_EXPORT_INTERVAL',
    'OTEL_EXPORTER_OTLP_METRICS_DEFAULT_HISTOGRAM_AGGREGATION',
    ...ofExporter('PROTOCOL', 'COMPRESSION', 'TIMEOUT'),
  ],
  file: [
    'CLIENT_CERT_PATH',
    'CLIENT_KEY_PATH',
    'NODE_EXTRA_CA_CERTS',
    'SSL_CERT_FILE',
    ...ofExporter('CERTIFICATE', 'CLIENT_CERTIFICATE', 'CLIENT_KEY'),
  ],
  secret: ofExporter('HEADERS'),
  url: ofExporter('ENDPOINT'),
};

/** The settings that users may give the nodes that tutti creates. tutti sets the others, or they cannot work there. */
export const settingKinds: ReadonlyMap<string, SettingKind> = new Map(
  Object.entries(namesByKind).flatMap(([kind, names]) => names.map((name) => [name, kind as SettingKind] as const)),
);

export const isFileSetting = (name: string): boolean => settingKinds.get(name) === 'file';
export const mayBeSecret = (name: string): boolean => ['secret', 'url'].includes(settingKinds.get(name) ?? '');
export const allowsCode = ({ PLAN_ALLOW_CODE: value = '' }: Readonly<Record<string, string>>): boolean =>
  /^(true|1)$/i.test(value);
