import { z } from 'zod';
import { networkSchema } from '../../../infra/src/config/network.ts';
import { stackSchema } from '../../../infra/src/config/schema.ts';
import { outputsSchema, type StackOutputs } from '../../../infra/src/outputs.ts';
import { type StatusRecord, statusRecord } from '../../../node/src/cluster/state/status-record.ts';
import { table } from './table.ts';

type Shape = Readonly<Record<string, z.ZodType>>;
/** What a key means, and its default where the schema leaves that to the program. */
type Meaning = string | readonly [meaning: string, byDefault: string];

const keyMeanings: Readonly<Record<string, Meaning>> = {
  project: 'project id',
  regions: 'list of up to 20 regions',
  zones: ['list of the [zones](#regions-and-zones) for new machines', 'all'],
  nodeZones: "map from a node's id to its zone",
  nodesPerRegion: 'voting nodes in each region; the stack needs three to seven',
  votingRegions: ['how many regions, from the start of the list, have voters', '7'],
  loadNodesPerRegion: 'further nodes in each region that only send load; the stack has at most 100 nodes',
  plan: 'plan file that runs once the cluster has formed',
  profile: 'profile of that plan',
  variables: "map of that plan's variables, without secrets; quote a list, as in `'[en, fr]'`",
  uploadProfile: 'profile of [every uploaded plan](#variables-in-uploaded-plans)',
  uploadVariables: 'whether uploaded plans get the variables too; if unset, an upload with other values is refused',
  revision: 'the image or commit under test; a change [runs the plan again](pulumi.md#when-a-test-runs)',
  triggers: 'list of further values whose change runs the plan again',
  label: ['[name of the test](pulumi.md#naming-the-revision) in results', 'the revision'],
  baseline: [
    '`recent`, `lastPassed` or a result to [compare with](../guides/gate.md#in-a-stack)',
    '`recent`, if a threshold needs it',
  ],
  strictBaseline: ['can only be true, because every baseline is strict', 'true'],
  wait: 'whether `pulumi up` [waits for the result](pulumi.md#waiting-for-the-result)',
  waitMinutes: ['limit of that wait', 'from the plan'],
  secrets: 'map from the name of a [secret](#secrets) to its file',
  secretValues: 'map from a name to its encrypted value',
  existingSecrets: 'map from a name to a secret in Secret Manager',
  env: 'list of the variables that plans read as `${env.NAME}`',
  settings: 'map of [node settings](#node-settings)',
  secretSettings: 'list of the settings that come from your environment',
  serviceAccount: '[existing account](#an-existing-service-account) for all nodes',
  signTokens: ['lets nodes sign tokens [for IAP](#a-private-service-on-cloud-run)', 'false'],
  monitoredProjects: 'list of the projects whose [metrics plans may read](#the-targets-metrics)',
  'runtime.kind': ['`gce` for Compute Engine, or [`cloudrun`](#cloud-run)', 'gce'],
  'runtime.maxRunHours': '[time limit](cloud-costs.md#time-limits) of the nodes',
  'runtime.maxRunMinutes': 'the same in minutes',
  'runtime.machineType': 'gce: [machine type](#machine-types)',
  'runtime.spot': ['gce: [Spot machines](#spot-machines) for load-only nodes', 'false'],
  'runtime.dataDiskGib': 'gce: size of the data disk in GiB',
  'runtime.idleMinutes': 'gce: time until idle nodes [power off](cloud-costs.md#sleeping-between-tests)',
  'runtime.cpu': 'cloudrun: 1, 2, 4, 6 or 8 CPUs, each with a generator',
  'runtime.memoryGib': 'cloudrun: memory, which also holds files; at most 4 per CPU, and at least 4 with 6 or 8 CPUs',
  'runtime.generation': 'cloudrun: change it to start a new cluster',
  'network.subnets': ['map from a region to an [existing subnet](networks.md#an-existing-network)', 'a new network'],
  'network.firewall': 'whether the stack creates its firewall rules',
  'network.tags': 'list of further network tags',
  externalAddresses: ["false, or a map from a node's id to [your address](networks.md)", 'true'],
  'deploy.kind': ['`bundle` runs your copy of tutti, and `image` an image', 'bundle'],
  'deploy.image':
    "`HOST/PATH@sha256:...`, [built for x64](containers.md#the-image), and public or in the project's Artifact Registry",
  keys: '[`state`, `external` or `none`](#tls-keys-and-the-api-token)',
  bucketLocation: 'US, EU, ASIA or a region',
  keepResults: 'whether `destroy` keeps the results bucket',
};

/** Null marks an output that is there for `tutti cloud`, or that repeats a key of the configuration. */
const outputMeanings: Readonly<Record<keyof StackOutputs, string | null>> = {
  plan: 'where to [upload plans](uploads.md): `gs://PROJECT-tutti-STACK-config/plan.yaml`',
  stop: 'the object that [stops a run](uploads.md#stopping-a-run)',
  status: 'a wildcard URL for all [status records](uploads.md#status-records)',
  results: 'the bucket with the reports',
  nodes: "each node's region, zone and `externalIp`, from which its load comes",
  network: "in an existing network: its `id`, the `subnets`, the nodes' `tag`, and `firewallCommands`",
  cost: 'the [cost estimate](cloud-costs.md)',
  profile: 'the profile of `tutti:plan`',
  uploadProfile: 'the profile of every plan',
  idleMinutes: 'the time until idle nodes power off',
  strictBaseline: 'always true',
  exitCode: 'the [exit code](errors.md) of the test; only 0 is a pass',
  verdict: 'whether the measurements can be trusted, or why there are none; a `valid` run can still fail',
  verdictSummary: 'one line with the outcome, the label and the run',
  verdictLink: 'the https link to the report, for users who may read the bucket; empty without a result',
  reports: 'the URLs of the reports, JSON first',
  project: null,
  stack: null,
  clusterNodes: null,
  keepResults: null,
  keys: null,
  timings: null,
  planValues: null,
  googleAudiences: null,
  signsTokens: null,
  allowsCode: null,
  monitoredProjects: null,
  serviceAccount: null,
  component: null,
  cloudRun: null,
  apiToken: null,
  next: null,
};

const stateMeanings: Readonly<Record<StatusRecord['state'], string>> = {
  queued: 'The version waits for a run to end, or for a file, a node or an upgrade.',
  refused: 'It will not run, and the message says why.',
  superseded: 'It was replaced, deleted or stopped before it started.',
  applied: 'It changed the load of `run`.',
  started: 'It started `run`. `warnings` lists up to five warnings.',
  ended:
    '`run` has ended with [`exitCode`](errors.md) and `verdict`. `warnings` has its first five warnings, and `reports` lists its reports, which exist by now.',
  interrupted: 'A node [lost its leader](#when-the-majority-is-lost), and saved an incomplete result in `reports`.',
  stopping: 'A stop request was accepted for `run`.',
  ignored: 'A stop request had no effect, and the message says why.',
  asleep: 'The idle nodes of a stack [power off](cloud-costs.md#sleeping-between-tests).',
  waking: 'An upload is starting them. If that fails, a `queued` record says why.',
};

/** Returns the entries in their order. Throws unless there is one for each of the names that the code has, and no other. */
function entriesFor<Text>(names: readonly string[], texts: Readonly<Record<string, Text>>): [string, Text][] {
  const missing = names.filter((name) => !(name in texts));
  const extra = Object.keys(texts).filter((name) => !names.includes(name));
  if (missing.length > 0) throw new Error(`Describe ${missing.join(', ')} in ${import.meta.filename}`);
  if (extra.length > 0) throw new Error(`Remove ${extra.join(', ')} from ${import.meta.filename}`);
  return Object.entries(texts);
}

/** Returns the keys of a stack, with the fields of its three structured keys in their place. */
function stackKeys(): Shape {
  const { stack: _stack, runtime, network: _network, deploy, ...plain } = stackSchema.shape;
  const fieldsOf = (key: string, kinds: readonly { readonly shape: Shape }[]): Shape =>
    Object.fromEntries(
      kinds.flatMap(({ shape }) => Object.entries(shape).map(([field, schema]) => [`${key}.${field}`, schema])),
    );
  return {
    ...plain,
    ...fieldsOf('runtime', runtime.unwrap().options),
    ...fieldsOf('network', [networkSchema]),
    ...fieldsOf('deploy', deploy.unwrap().options),
  };
}

/** Returns the default in the schema, or nothing if it is absent or empty. */
function defaultOf(key: string, schema: z.ZodType): string {
  const { success, data } = schema.safeParse(undefined);
  // A field is required only once its key is set.
  if (!success) return key.includes('.') ? '' : 'required';
  return typeof data === 'string' || typeof data === 'number' || typeof data === 'boolean' ? String(data) : '';
}

function rangeOf(schema: z.ZodType): string {
  const inner = schema instanceof z.ZodDefault || schema instanceof z.ZodOptional ? schema.unwrap() : schema;
  return inner instanceof z.ZodNumber ? ` (${inner.minValue}–${inner.maxValue})` : '';
}

function keysTable(): string {
  const keys = stackKeys();
  const rows = entriesFor(Object.keys(keys), keyMeanings).map(([key, text]) => {
    const schema = keys[key]!;
    const [meaning, byDefault] = typeof text === 'string' ? [text, defaultOf(key, schema)] : text;
    return [`\`${key === 'project' ? 'gcp' : 'tutti'}:${key}\``, byDefault, meaning + rangeOf(schema)];
  });
  return table(['Key', 'Default', 'Meaning'], rows);
}

function meaningsTable(head: string, names: readonly string[], texts: Readonly<Record<string, string | null>>): string {
  const rows = entriesFor(names, texts).flatMap(([name, text]) => (text === null ? [] : [[`\`${name}\``, text]]));
  return table([head, 'Meaning'], rows);
}

/** The tables of the pages about stacks, by the names that those pages use. */
export const stackTables: Readonly<Record<string, () => string>> = {
  'stack-keys': keysTable,
  'stack-outputs': () => meaningsTable('Output', Object.keys(outputsSchema.shape), outputMeanings),
  'status-states': () => meaningsTable('`state`', statusRecord.shape.state.options, stateMeanings),
};
