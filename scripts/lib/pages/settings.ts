import { unsupportedConsulVariables } from '../../../node/src/settings/consul.ts';
import { type Setting, settings } from '../../../node/src/settings/schema.ts';
import { ignoredVariables, refusedVariables } from '../../../node/src/settings/unsupported.ts';
import { table } from './table.ts';

/** A setting belongs to the first topic that matches its variable. */
const topics: Readonly<Record<string, RegExp>> = {
  'Sending load': /^(GENERATORS|SOURCE_ADDRESSES|ALLOW_METADATA_ADDRESSES|CLIENT_(CERT|KEY)_PATH)$/,
  'Values for plans': /^PLAN_(ENV|SECRETS|GOOGLE|ALLOW_CODE)/,
  'Results and logs': /^(HISTORY_|GCS_RESULTS_|METRICS_|OTLP_|SAMPLES_|LOG_)/,
  'The node': /^CLUSTER_(ENABLED|SETTINGS_(DIR|FROM)|(BIND|HEALTH|SELF)_ADDR|NODE_ID|REGION|ROLE)$/,
  'Members and discovery':
    /^(CLUSTER_(NODES|ELASTIC|RESUME|SHUTDOWN|FOUNDERS|ID$|EXPECT|MIN_PEERS|LEAVE|REMOVE)|(GCS_)?DISCOVERY_|GCE_|CONSUL_(SERVICE|DNS)|HOST_NAME|BOOTSTRAP_)/,
  'Where plans come from': /^(CLUSTER_(CONFIG|FILES|ON)_|PLAN_MIN_|(CONSUL|GCS)_CONFIG_|GCS_(POLL|STACK)_)/,
  Security: /^(CLUSTER_(TLS|SECRET|INSECURE)|API_(AUTH|TLS|HOST)_|HEALTH_AUTH_)/,
  Storage: /^CLUSTER_(DATA|STORAGE|POSTGRES|SNAPSHOT)/,
  Consensus: /^CLUSTER_(TRANSPORT|TIMINGS|HEARTBEAT|ELECTION)/,
  'Reaching Consul and Cloud Storage': /^(CONSUL|GCS)_/,
  'Keys from Secret Manager': /^(CREDENTIALS|SECRET_MANAGER)_/,
  'Self-healing clusters': /^(API_SERVER|GOOGLE_COMPUTE|TUTTI_TRUST)_/,
};

const introductions: Readonly<Partial<Record<string, string>>> = {
  'Reaching Consul and Cloud Storage': 'tutti reads the Consul variables only if it uses Consul.',
  'Keys from Secret Manager':
    'These settings belong to `tutti credentials sync`. The endpoint also applies to `CLUSTER_SETTINGS_FROM`.',
  'Self-healing clusters':
    'Except for `API_SERVER_BASE_URL` and `TUTTI_TRUST_NETWORK`, these settings belong to `tutti api-server`.',
};

/** Returns the page of settings, made from their table. Throws if one belongs to no topic. */
export function settingsPage(): string {
  const byTopic = Map.groupBy(Object.values<Setting>(settings), topicOf);
  const sections = Object.keys(topics).map(
    (topic) =>
      `## ${topic}\n\n${introductions[topic] ?? ''}\n\n${table(['variable', 'flag', 'default', 'purpose'], byTopic.get(topic)!.map(rowOf))}`,
  );
  const unsupported = [
    ...Object.entries(refusedVariables).map(([env, why]) => [[env], `refused: ${why}`] as const),
    ...ignoredVariables.map(({ names, why }) => [names, why] as const),
  ].map(([names, why]) => `| ${names.map((env) => `\`${env}\``).join(', ')} | ${why} |`);
  const consulNames = new Intl.ListFormat('en').format(
    Object.keys(unsupportedConsulVariables).map((env) => `\`${env}\``),
  );
  return `# Settings

Settings configure a machine or a node, while the [plan](plan.md) describes the test. Each setting is an environment variable, and most
also have a command-line flag. [Commands](commands.md) lists the flags that each command accepts.

- A flag takes precedence over its variable, and an empty variable counts as not set.
- Every boolean flag has a negative form, such as \`--no-elastic\`.
- Secrets have no flag, because other users of the machine can read a process's arguments.
- A node refuses to start if an unknown \`CLUSTER_*\` variable is set. If a known setting has no effect, for example because it belongs to
  another \`DISCOVERY_MODE\`, the node only logs a warning.

\`npm run docs\` generates this page from the source.

${sections.join('\n\n')}

## Not supported

A node does not support the following variables from [rust_loadtest](differences.md). It does not start if a refused variable is set.
For an ignored variable, it logs a warning, unless the value is \`false\` or \`0\`. All other rust_loadtest variables are ignored silently.

| variable of rust_loadtest | what happens, and what to do instead |
|---|---|
${unsupported.join('\n')}

A node that uses Consul refuses ${consulNames}. It ignores all other variables that begin with \`CONSUL_\` or \`GCS_\`.
`;
}

function topicOf({ env }: Setting): string {
  const topic = Object.keys(topics).find((name) => topics[name]!.test(env));
  if (topic === undefined) throw new Error(`${env} belongs to no topic; add it to one in ${import.meta.filename}`);
  return topic;
}

function rowOf({ env, flag, defaultText, help }: Setting): readonly string[] {
  return [`\`${env}\``, flag === null ? '' : `\`--${flag}\``, defaultText, help];
}
