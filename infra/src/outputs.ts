import { z } from 'zod';

const bucketUrl = /^gs:\/\/([^/]+)$/;
const objectUrl = /^gs:\/\/([^/]+)\/(.+)$/;

const node = z.object({
  /** `CLUSTER_NODE_ID`. */
  id: z.string(),
  /** `CLUSTER_ROLE`. */
  role: z.enum(['voter', 'learner']),
  region: z.string(),
  /** On Cloud Run, its region. */
  zone: z.string(),
  /** The name of its machine or worker pool. */
  instance: z.string(),
  /** Null on Cloud Run, where it changes with every start. */
  internalIp: z.string().nullable().default(null),
  /** On Cloud Run, the nodes of a region share their addresses. Null with `externalAddresses: false`. */
  externalIp: z.string().nullable().default(null),
  /** The secret with the key and certificate of the node, projects/PROJECT/secrets/SECRET; null with `keys: none`. */
  keysSecret: z.string().nullable().default(null),
});

/** A rough estimate in US dollars, rounded to cents (./plan/cost.ts). */
const cost = z.object({
  /** Null, like the total, if the price of the machine type is unknown. */
  usdPerHour: z.number().nullable().default(null),
  /** The total until the nodes stop by themselves. */
  usdUntilStopped: z.number().nullable().default(null),
  /** Disks and addresses, which stopped nodes keep until `pulumi destroy`. */
  usdPerDayStopped: z.number(),
  /** Traffic, if each node sends 1 Gbit/s to the internet. This is often the largest cost, and nothing limits it. */
  egressUsdPerHourAtOneGbitPerNode: z.number(),
  /** What Cloud NAT adds for each GB, sent or received; 0 without it. `egressOfPlan` includes it. */
  natUsdPerGb: z.number().default(0),
  /** All traffic of the plan, with GB rounded to three decimals. Null if the plan sets no rate. */
  egressOfPlan: z.object({ gb: z.number(), usd: z.number(), usdPerHour: z.number() }).nullable().default(null),
});

const network = z.object({
  /** projects/PROJECT/global/networks/NAME */
  id: z.string(),
  /** The ids of the subnets, by region. */
  subnets: z.record(z.string(), z.string()),
  /** The network tag of the nodes, by which a target's firewall rule can admit them. */
  tag: z.string(),
  /** With `firewall: false`, the commands that create the rules that the nodes need. */
  firewallCommands: z.array(z.string()),
});

const cloudRun = z.object({
  /** gs://bucket/object, to which the leader writes its health and its run every few seconds. */
  health: z.string().regex(objectUrl),
  /** The service that forwards requests for the page and the API to the leader. */
  relay: z.object({ service: z.string(), region: z.string() }),
  /** The network and its subnets outlive `pulumi destroy`. */
  network: z.string(),
  subnets: z.array(z.object({ name: z.string(), region: z.string() })),
  /** When the pools are scaled to zero (ISO 8601). */
  stopsAt: z.string(),
});

/**
 * The outputs of a stack (`pulumi stack output --json`): the contract between the Pulumi program and `tutti cloud`. The
 * engine omits outputs that are null, hence the defaults.
 */
export const outputsSchema = z.object({
  project: z.string(),
  stack: z.string(),
  clusterNodes: z.string(),
  /** gs://bucket/object */
  plan: z.string().regex(objectUrl),
  /** gs://bucket */
  results: z.string().regex(bucketUrl),
  /** Matches all status records, for `gcloud storage cat`. Null, like `stop`, if an older version deployed the stack. */
  status: z.string().regex(objectUrl).nullable().default(null),
  /** The object that asks the leader to stop. */
  stop: z.string().regex(objectUrl).nullable().default(null),
  /** The profile of the stack's own plan. */
  profile: z.string().nullable().default(null),
  /** The profile with which every plan in the bucket runs. */
  uploadProfile: z.string().nullable().default(null),
  /** Whether `pulumi destroy` keeps the results bucket. */
  keepResults: z.boolean(),
  /** What creates the keys of the nodes (./config/schema.ts). */
  keys: z.enum(['state', 'external', 'none']),
  nodes: z.array(node).min(1),
  timings: z.object({ longestRoundTripMs: z.number(), electionTimeoutMs: z.number(), central: z.array(z.string()) }),
  cost,
  /** What plans may read on the nodes, such as secret.KEY and env.HOST. */
  planValues: z.array(z.string()).default([]),
  /** PLAN_GOOGLE_AUDIENCES of the nodes, if it is set. */
  googleAudiences: z.string().nullable().default(null),
  /** Whether the nodes may sign tokens for IAP (tutti:signTokens). */
  signsTokens: z.boolean().default(false),
  allowsCode: z.boolean().default(false),
  /** Present if plans may read the metrics of these projects. */
  monitoredProjects: z.array(z.string()).nullish(),
  /** The existing network that the nodes have joined; null if the stack has its own. */
  network: network.nullable().default(null),
  /** The existing account that all nodes share; null if each has its own. */
  serviceAccount: z.string().nullish(),
  /** The name of the LoadTest, if the cluster is part of the user's own program. */
  component: z.string().optional(),
  /** Present if idle nodes power off, and a waker starts them after an upload. */
  idleMinutes: z.number().nullish(),
  strictBaseline: z.boolean().optional(),
  /** Null on Compute Engine. */
  cloudRun: cloudRun.nullable().default(null),
  /** The full name of the secret with the API token; null with `keys: none`. */
  apiToken: z.string().nullable().default(null),
  /** The command to run after `pulumi up`. */
  next: z.string(),
  /** These exist only after a `pulumi up` with tutti:wait (`TestOutcome` in ./describe-stack.ts). */
  verdict: z.string().nullish(),
  exitCode: z.int().nullish(),
  reports: z.array(z.string()).nullish(),
  verdictLink: z.string().nullish(),
  verdictSummary: z.string().nullish(),
});

export type StackOutputs = z.output<typeof outputsSchema>;
export type CloudRunOutputs = z.output<typeof cloudRun>;
export type NetworkOutputs = z.output<typeof network>;
export type NodeOutputs = StackOutputs['nodes'][number];

/** Splits "gs://bucket/object". The schema has checked the format. */
export function objectOf(url: string): { readonly bucket: string; readonly object: string } {
  const [, bucket = '', object = ''] = objectUrl.exec(url) ?? [];
  return { bucket, object };
}

/** Returns the bucket in "gs://bucket". */
export function bucketOf(url: string): string {
  return bucketUrl.exec(url)?.[1] ?? '';
}

/** Returns the bucket in which the leader shows its progress, given the bucket with the plan. */
export const liveBucketOf = (configBucket: string): string => configBucket.replace(/config$/, 'live');

/** Shows an object in a browser, to users who are logged in and may read its bucket. */
export const linkPrefix = 'https://storage.cloud.google.com/';
