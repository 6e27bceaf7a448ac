import { z } from 'zod';
import { diskType, supportsNodeDisks } from '../plan/disks.ts';
import { machineTypes } from '../plan/prices.ts';
import { regions } from '../plan/regions.ts';

const names = new Set(regions.map(({ name }) => name));
const wholeNumber = (min: number, max: number): z.ZodNumber => {
  const error = `must be a whole number from ${min} to ${max}`;
  return z.number({ error }).int({ error }).min(min, { error }).max(max, { error });
};

const region = z
  .string({ error: 'must be the name of a region, such as europe-west1' })
  .refine((name) => names.has(name), {
    error: ({ input }) => `unknown region "${String(input)}"; to list all: \`gcloud compute regions list\``,
  });

/** Machines of Compute Engine, the only runtime so far. */
const gce = z.strictObject({
  kind: z.literal('gce'),
  machineType: z
    .enum(machineTypes, {
      error: ({ input }) => {
        const known = `must be one of ${machineTypes.join(', ')}`;
        const type = String(input);
        return supportsNodeDisks(type)
          ? known
          : `${type} does not support ${diskType} disks, which every node uses; ${known}`;
      },
    })
    .default('e2-standard-2'),
  /** Size of the disk for the Raft log, in GiB. */
  dataDiskGib: wholeNumber(10, 1000).default(10),
  /** Google stops each machine after this time, so that a forgotten test does not cost money for weeks. */
  maxRunHours: wholeNumber(1, 720).default(24),
});

const image = z
  .string({ error: 'is required, as host/path@sha256:...' })
  .regex(
    /^[a-z0-9.-]+(:\d+)?(\/[a-z0-9._-]+)+@sha256:[0-9a-f]{64}$/,
    'must name an image by its digest, host/path@sha256:..., since a tag can change; to see the digest: `docker buildx imagetools inspect IMAGE`',
  );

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
    .min(1, 'must name at least one region'),
  plan: z
    .string({
      error:
        'is required: the path of a plan file, relative to the folder infra; run `pulumi config set tutti:plan PLAN`',
    })
    .min(1, 'must be the path of a plan file'),
  nodesPerRegion: wholeNumber(1, 7).default(1),
  loadNodesPerRegion: wholeNumber(0, 50).default(0),
  runtime: z
    .discriminatedUnion('kind', [gce], {
      error: `${kinds('gce')} (Cloud Run is not supported yet)`,
    })
    .prefault({ kind: 'gce' }),
  deploy: z
    .discriminatedUnion(
      'kind',
      [z.strictObject({ kind: z.literal('bundle') }), z.strictObject({ kind: z.literal('image'), image })],
      { error: kinds('bundle', 'image') },
    )
    .default({ kind: 'bundle' }),
  /**
   * What creates the keys for mutual TLS and the API token. `state`: this program, which keeps them encrypted in its
   * state. `external`: `scripts/cloud keys`. `none`: nothing, so that only the firewall protects the nodes.
   */
  keys: z.enum(['state', 'external', 'none'], { error: 'must be state, external or none' }).default('state'),
  /** Independent of the regions, since those may change and a bucket cannot move. */
  bucketLocation: z.enum(['US', 'EU', 'ASIA'], { error: 'must be US, EU or ASIA' }).default('US'),
  /** Whether `pulumi destroy` keeps the results bucket. */
  keepResults: z.boolean({ error: 'must be true or false' }).default(true),
});

export type StackConfig = z.output<typeof stackSchema>;
