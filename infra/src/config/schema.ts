import { z } from 'zod';
import { isProjectId } from '../../../node/src/lib/google-project.ts';
import { machineTypeProblem } from '../plan/machines.ts';
import { isRegionName } from '../plan/regions.ts';
import { externalAddressesSchema, networkSchema } from './network.ts';
import { orUnknown } from './unknown.ts';
import { existingSecrets, scalar, secretFiles, secretValues, serviceAccount, valueName, variables } from './values.ts';

const wholeNumber = (min: number, max: number): z.ZodNumber => {
  const error = `must be a whole number from ${min} to ${max}`;
  return z.number({ error }).int({ error }).min(min, { error }).max(max, { error });
};

const region = z.string({ error: 'must be the name of a region, such as europe-west1' }).refine(isRegionName, {
  error: ({ input }) => `unknown region "${String(input)}"; to list all: \`gcloud compute regions list\``,
});

const notZone = 'must be the name of a zone, such as europe-west1-b';
const zone = z.string({ error: notZone }).regex(/^[a-z]+-[a-z]+\d+-[a-z]$/, notZone);

/** The nodes stop after this time, so that a forgotten test does not cost money for weeks. */
const timeLimit = {
  maxRunHours: wholeNumber(1, 720).default(24),
  /** Takes the place of `maxRunHours`. */
  maxRunMinutes: wholeNumber(5, 720 * 60).optional(),
};

/** Machines of Compute Engine. */
const gce = z.strictObject({
  kind: z.literal('gce'),
  machineType: z
    .string({ error: 'must be a machine type, such as n2-highcpu-32' })
    .refine((type) => machineTypeProblem(type) === null, { error: ({ input }) => machineTypeProblem(String(input)) })
    .default('e2-standard-2'),
  /** Whether the nodes without a vote run on Spot machines. */
  spot: z.boolean({ error: 'must be true or false' }).optional(),
  /** Size of the disk for the Raft log, in GiB. */
  dataDiskGib: wholeNumber(10, 1000).default(10),
  /** The nodes power off after this time without work, and an upload wakes them. */
  idleMinutes: wholeNumber(1, 24 * 60).optional(),
  ...timeLimit,
});

/** Worker pools of Cloud Run. */
const cloudRun = z.strictObject({
  kind: z.literal('cloudrun'),
  cpu: z.literal([1, 2, 4, 6, 8], { error: 'must be 1, 2, 4, 6 or 8' }).default(2),
  /** Includes the files of a node. */
  memoryGib: wholeNumber(2, 32).default(4),
  /** Changing this number replaces all nodes with a new cluster. */
  generation: wholeNumber(1, 1_000_000).default(1),
  ...timeLimit,
});

const settingName = z.string().regex(/^\w+$/, 'must be the name of a setting, such as LOG_LEVEL');
/** On a machine, a line break would begin another setting. */
const settingValue = scalar.refine((value) => /^\P{Cc}+$/u.test(value), 'must be one line that is not empty');

const image = z
  .string({ error: 'is required, as host/path@sha256:...' })
  .regex(
    /^[a-z0-9.-]+(:\d+)?(\/[a-z0-9._-]+)+@sha256:[0-9a-f]{64}$/,
    'must name an image by its digest, host/path@sha256:..., since a tag can change; to see the digest: `docker buildx imagetools inspect IMAGE`',
  );

const notBaseline = 'must be recent, lastPassed, or the URL of a result, such as gs://BUCKET/TIME-RUN.json';

const notProject = 'must be the id of a project, not its name or number';
/** Sorted, so that another order changes no resource. */
const projects = z
  .array(z.string({ error: notProject }).refine(isProjectId, notProject), {
    error: "must be a list; run `pulumi config set --path 'tutti:monitoredProjects[0]' PROJECT_ID`",
  })
  .transform((ids) => [...new Set(ids)].sort());

const kinds = (...known: string[]): string =>
  `expected a map with ${known.map((kind) => `\`kind: ${kind}\``).join(' or ')}`;

/** The configuration of a stack: the keys `tutti:...` and `gcp:project`. Defines types, defaults and messages. */
export const stackSchema = z.strictObject({
  project: z
    .string({ error: 'is required; run `pulumi config set gcp:project PROJECT_ID`' })
    .regex(
      /^[a-z][a-z0-9-]{4,28}[a-z0-9]$/,
      'must be the id of a project, not its name or number; to see it: `gcloud projects list`',
    ),
  stack: z
    .string()
    .regex(
      /^[a-z]([a-z0-9-]{0,14}[a-z0-9])?$/,
      'the name must have 1 to 16 lower-case letters, digits and hyphens, start with a letter and not end with a hyphen, since service accounts are named after it; run `pulumi stack rename NAME`',
    ),
  regions: z
    .array(region, {
      error: "is required, as a list; run `pulumi config set --path 'tutti:regions[0]' europe-west1`",
    })
    .min(1, 'must name at least one region')
    .max(20, 'must name at most 20 regions'),
  /** The plan that starts once the cluster has formed. Without one, the nodes wait for an upload. */
  plan: z.string().min(1, 'must be the path of a plan file, relative to the folder infra').optional(),
  profile: z.string().min(1, "must be the name of one of the plan's profiles").optional(),
  /** Values for the variables of `plan`. They are written into the plan, so they must not be secret. */
  variables: variables.optional(),
  /** The image or commit that is tested. `plan` runs again when it changes, and results show it. */
  revision: scalar
    .refine((text) => /^\P{Cc}{1,1000}$/u.test(text), 'must be one line of 1 to 1000 characters')
    .optional(),
  /** `plan` runs again whenever one of these values changes. */
  triggers: z.array(scalar, { error: 'must be a list' }).optional(),
  /** The profile with which every plan in the bucket runs, including the stack's own plan. */
  uploadProfile: z.string().min(1, 'must be the name of a profile').optional(),
  /** Whether uploaded plans get `variables` too, as far as they have them. */
  uploadVariables: z.boolean({ error: 'must be true or false' }).optional(),
  /** The result that thresholds on `baseline` refer to. It is chosen when a test starts, so a change starts no run. */
  baseline: orUnknown(
    z
      .string({ error: notBaseline })
      .regex(/^recent$|^lastPassed$|^(gs:\/|https:\/\/storage\.cloud\.google\.com)\/[^/]+\/.*[^/]$/, notBaseline),
  ).optional(),
  /** Every baseline is strict: a test that cannot be compared fails until its run is accepted. */
  strictBaseline: z
    .literal(true, {
      error: 'can only be true, because every baseline is strict; run `pulumi config rm tutti:strictBaseline`',
    })
    .optional(),
  /** Names the test in results and status records, in place of `revision`. A change starts no run. */
  label: scalar.refine((text) => /^\P{Cc}{1,200}$/u.test(text), 'must be one line of 1 to 200 characters').optional(),
  /** Whether plain `pulumi up` waits for the result of `plan`, and fails if the test does. */
  wait: z.boolean({ error: 'must be true or false' }).default(false),
  /** Replaces the time limit that follows from the plan. */
  waitMinutes: wholeNumber(1, 720 * 60).optional(),
  nodesPerRegion: wholeNumber(1, 7).default(1),
  loadNodesPerRegion: wholeNumber(0, 50).default(0),
  /**
   * How many regions have voters, counted from the start of `regions`. In the remaining regions, all nodes only
   * generate load.
   */
  votingRegions: wholeNumber(1, 7).optional(),
  /** The zones for new nodes, in the order of preference. A region without a zone in this list may use all of its zones. */
  zones: z.array(zone, { error: 'must be a list of zones' }).optional(),
  /** By node id, the zone that replaces one that had no machine for the node. */
  nodeZones: z.record(z.string(), zone, { error: 'must map node ids to zones' }).optional(),
  runtime: z.discriminatedUnion('kind', [gce, cloudRun], { error: kinds('gce', 'cloudrun') }).prefault({ kind: 'gce' }),
  /** The existing network that the nodes join. By default, the stack creates its own. */
  network: networkSchema.optional(),
  /** False for nodes without external addresses, or by node id the name or id of a reserved address. True by default. */
  externalAddresses: externalAddressesSchema.optional(),
  /** Maps the NAME of each ${secret.NAME} to the file with its value, so that the configuration holds no secret. */
  secrets: secretFiles.default({}),
  /** Maps the NAME of each ${secret.NAME} to its value, which the state of the stack keeps encrypted. */
  secretValues: secretValues.optional(),
  /** Maps the NAME of each ${secret.NAME} to a secret of Secret Manager, whose value only the nodes read. */
  existingSecrets: existingSecrets.optional(),
  /** An existing account for all nodes, in place of a new account for each node. */
  serviceAccount: serviceAccount.optional(),
  /** Lets each node sign tokens as its own service account, which plans with `selfSigned` need for IAP. */
  signTokens: z.boolean({ error: 'must be true or false' }).optional(),
  /** The projects whose metrics plans may read from Cloud Monitoring. The nodes get the role for that on each. */
  monitoredProjects: projects.optional(),
  /** The variables in the environment of `pulumi up` that plans may read as ${env.NAME}. */
  env: z.array(valueName, { error: 'must be a list of environment variable names' }).default([]),
  /** Settings of the nodes (../plan/node-settings.ts). A setting that names a file takes its path on this machine. */
  settings: z.record(settingName, settingValue, { error: 'must map setting names to values' }).default({}),
  /** The settings whose values come from the environment of `pulumi up`, so that the configuration holds no secret. */
  secretSettings: z.array(settingName, { error: 'must be a list of setting names' }).default([]),
  deploy: z
    .discriminatedUnion(
      'kind',
      [z.strictObject({ kind: z.literal('bundle') }), z.strictObject({ kind: z.literal('image'), image })],
      { error: kinds('bundle', 'image') },
    )
    .default({ kind: 'bundle' }),
  /**
   * What creates the keys for mutual TLS and the API token. With `state`, this program creates them and keeps them
   * encrypted in its state. With `external`, `tutti cloud keys` creates them. With `none` there are no keys, and only
   * the firewall protects the nodes.
   */
  keys: z.enum(['state', 'external', 'none'], { error: 'must be state, external or none' }).default('state'),
  /** The location of the buckets. It does not follow `regions`, since regions may change and a bucket cannot move. */
  bucketLocation: z
    .string()
    .refine((name) => ['US', 'EU', 'ASIA'].includes(name) || isRegionName(name), 'must be US, EU, ASIA or a region')
    .default('US'),
  /** Whether `pulumi destroy` keeps the results bucket. */
  keepResults: z.boolean({ error: 'must be true or false' }).default(true),
});

export type StackConfig = z.output<typeof stackSchema>;
