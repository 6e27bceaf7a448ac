import { votingRegionsOf } from '../plan/cluster-plan.ts';
import { settingProblems } from '../plan/node-settings.ts';
import { registryOf } from '../plan/registry.ts';
import { sleepsWhenIdle } from '../plan/runtime.ts';
import { networkProblems } from './network.ts';
import { type StackConfig, stackSchema } from './schema.ts';
import { subnetOf } from '../plan/addresses.ts';
import { codeOf, regionOfZone } from '../plan/regions.ts';
import { secretProblems } from './values.ts';

/** Lists every problem in the configuration of a stack, each with its key and the remedy. */
export class StackConfigError extends Error {
  readonly problems: readonly string[];

  constructor(problems: readonly string[]) {
    super(
      `the configuration of this stack has ${count(problems.length, 'problem')}:\n${problems.map((p) => `  ${p}`).join('\n')}`,
    );
    this.name = 'StackConfigError';
    this.problems = problems;
  }
}

export interface RawConfig {
  /** `gcp:project`, if it is set. */
  readonly project: string | undefined;
  readonly stack: string;
  /** All keys of the namespace `tutti`, without the prefix. Pulumi stores lists and maps as JSON. */
  readonly values: Readonly<Record<string, string>>;
}

/**
 * With fewer voters, the cluster does not survive the loss of a voter. More voters slow down every write and add no
 * capacity.
 */
const minVoters = 3;
const maxVoters = 7;
/** The default quota of service accounts in a project (cloud.google.com/iam/quotas). Each node needs one. */
const maxAccounts = 100;
/** On Cloud Run, the relay and the jobs that stop the pools have one account each. */
export const maxNodesOn = (kind: StackConfig['runtime']['kind']): number => maxAccounts - (kind === 'cloudrun' ? 2 : 0);
/** The GiB that Cloud Run allows for each number of CPUs (cloud.google.com/run/docs/configuring/workerpools/cpu). */
const memoryRanges = { 1: [2, 4], 2: [2, 8], 4: [2, 16], 6: [4, 24], 8: [4, 32] } as const;

/** Parses and checks the configuration of a stack and fills in the defaults. Throws StackConfigError. Pure. */
export function parseStackConfig({ project, stack, values }: RawConfig): StackConfig {
  const own = Object.hasOwn(values, 'project') || Object.hasOwn(values, 'stack');
  const misplaced = own
    ? ['tutti:project, tutti:stack: unknown keys; set gcp:project, and choose the stack with `pulumi stack select`']
    : [];
  return checkStackConfig({ ...readValues(values), ...(project === undefined ? {} : { project }), stack }, misplaced);
}

/** Does the same for keys that have their types already. `misplaced` are the problems that the caller has found. */
export function checkStackConfig(input: object, misplaced: readonly string[] = []): StackConfig {
  const parsed = stackSchema.safeParse(input);
  if (!parsed.success) throw new StackConfigError([...misplaced, ...parsed.error.issues.flatMap(describeIssue)]);
  const problems = [
    ...misplaced,
    ...sizeProblems(parsed.data),
    ...placeProblems(parsed.data),
    ...networkProblems(parsed.data),
    ...planProblems(parsed.data),
    ...secretProblems(parsed.data),
    ...memoryProblems(parsed.data),
    ...settingProblems(parsed.data),
  ];
  if (problems.length > 0) throw new StackConfigError(problems);
  return parsed.data;
}

/** Returns a problem for each valid option that this program does not support yet, with the alternative. */
export function unsupportedOptions(config: StackConfig): readonly string[] {
  const unsupported: readonly (readonly [boolean, string])[] = [
    [
      config.deploy.kind === 'image' &&
        /(^|[.-])(pkg\.dev|gcr\.io)\//.test(config.deploy.image) &&
        registryOf(config.deploy.image)?.project !== config.project,
      'tutti:deploy: images on gcr.io or in Artifact Registry of another project are not supported yet (the nodes have no right to pull them); ' +
        'use Artifact Registry of this project, or an image that anyone may pull',
    ],
    [
      config.runtime.kind === 'cloudrun' &&
        config.deploy.kind === 'image' &&
        !/^(docker\.io|[^/]*(pkg\.dev|gcr\.io))\//.test(config.deploy.image),
      'tutti:deploy: Cloud Run cannot pull from this registry; use Artifact Registry of this project, or a public image on docker.io',
    ],
  ];
  return unsupported.filter(([isUsed]) => isUsed).map(([, message]) => message);
}

function sizeProblems(config: StackConfig): readonly string[] {
  const { regions, nodesPerRegion, loadNodesPerRegion, runtime } = config;
  const problems: string[] = [];
  const twice = regions.filter((region, index) => regions.indexOf(region) < index);
  for (const region of new Set(twice))
    problems.push(`tutti:regions: lists ${region} more than once; remove the duplicate`);
  const voting = votingRegionsOf(config).length;
  const voters = voting * nodesPerRegion;
  const size = `the stack has ${count(voters, 'voting node')}`;
  if (voters < minVoters) {
    const enough = Math.ceil(minVoters / voting);
    problems.push(
      `tutti:nodesPerRegion: ${size}, but needs at least ${minVoters} to survive the loss of one; run \`pulumi config set tutti:nodesPerRegion ${enough}\`, or add regions`,
    );
  }
  if (voters > maxVoters) {
    const remedy = `run \`pulumi config set tutti:nodesPerRegion ${Math.floor(maxVoters / voting)}\`, or let fewer regions vote with tutti:votingRegions`;
    problems.push(`tutti:nodesPerRegion: ${size}, but may have at most ${maxVoters}; ${remedy}`);
  }
  const nodes = regions.length * (nodesPerRegion + loadNodesPerRegion);
  if (runtime.kind === 'gce' && runtime.spot === true && nodes === voters)
    problems.push(
      'tutti:runtime.spot: applies only to nodes without a vote, and the stack has none; run `pulumi config set tutti:loadNodesPerRegion 1`',
    );
  const maxNodes = maxNodesOn(runtime.kind) - (sleepsWhenIdle(runtime) ? 1 : 0);
  if (nodes > maxNodes) {
    const most = Math.max(0, Math.floor(maxNodes / regions.length) - nodesPerRegion);
    problems.push(
      `tutti:loadNodesPerRegion: the stack has ${nodes} nodes in total, but may have at most ${maxNodes}, since each needs a service account; run \`pulumi config set tutti:loadNodesPerRegion ${most}\``,
    );
  }
  return problems;
}

function placeProblems({ regions, zones = [], nodeZones = {}, runtime }: StackConfig): readonly string[] {
  if (runtime.kind === 'cloudrun' && zones.length > 0)
    return ['tutti:zones: Cloud Run chooses the zones itself; remove them'];
  const clashes = regions.flatMap((one) =>
    regions
      .filter((other) => one < other && (subnetOf(one) === subnetOf(other) || codeOf(one) === codeOf(other)))
      .map(
        (other) =>
          `tutti:regions: ${one} and ${other} would share addresses or accounts; check their spelling, or remove one`,
      ),
  );
  return [
    ...clashes,
    ...zones
      .filter((zone) => !regions.includes(regionOfZone(zone)))
      .map((zone) => `tutti:zones: ${zone} is in none of the regions; add ${regionOfZone(zone)}, or remove the zone`),
    ...Object.entries(nodeZones)
      .filter(([id, zone]) => !id.startsWith(`${regionOfZone(zone)}-`))
      .map(([id, zone]) => `tutti:nodeZones.${id}: ${zone} is not in the region of this node; choose a zone there`),
  ];
}

function planProblems({
  plan,
  profile,
  uploadProfile,
  uploadVariables,
  baseline,
  label,
  revision,
  wait,
  variables = {},
  triggers = [],
}: StackConfig): readonly string[] {
  const problems: string[] = [];
  if (profile !== undefined && plan === undefined)
    problems.push(
      'tutti:profile: applies only to tutti:plan; set that too, or pass --profile to tutti cloud upload, or set tutti:uploadProfile for all uploads',
    );
  if (profile !== undefined && uploadProfile !== undefined && profile !== uploadProfile)
    problems.push(
      `tutti:profile: is "${profile}", but tutti:uploadProfile runs every plan with "${uploadProfile}"; remove one of them`,
    );
  for (const [key, values] of Object.entries({ variables: uploadVariables ? {} : variables, triggers }))
    if (plan === undefined && Object.keys(values).length > 0)
      problems.push(`tutti:${key}: apply only to tutti:plan; set that too, or remove them`);
  for (const [key, value] of Object.entries({ baseline, label, revision }))
    if (plan === undefined && value !== undefined)
      problems.push(`tutti:${key}: applies only to tutti:plan; set that too, or remove it`);
  if (wait && plan === undefined)
    problems.push('tutti:wait: waits for the result of tutti:plan; set that too, or run `pulumi config rm tutti:wait`');
  return problems;
}

function memoryProblems({ runtime }: StackConfig): readonly string[] {
  if (runtime.kind !== 'cloudrun') return [];
  const [least, most] = memoryRanges[runtime.cpu];
  if (runtime.memoryGib >= least && runtime.memoryGib <= most) return [];
  return [`tutti:runtime.memoryGib: must be from ${least} to ${most} with ${count(runtime.cpu, 'CPU')}`];
}

const count = (amount: number, noun: string): string => `${amount} ${noun}${amount === 1 ? '' : 's'}`;

/** Gives the values of a configuration their types, without checking them. */
export const readValues = (values: RawConfig['values']): Readonly<Record<string, unknown>> =>
  Object.fromEntries(Object.entries(values).map(([key, text]) => [key, readValue(key, text)]));

const texts: ReadonlySet<string> = new Set([
  'plan',
  'profile',
  'uploadProfile',
  'label',
  'revision',
  'keys',
  'bucketLocation',
]);

/**
 * Parses a value as JSON, which Pulumi uses for lists, maps, numbers and booleans. Other text stays as it is, for the
 * schema to check.
 */
function readValue(key: string, text: string): unknown {
  if (texts.has(key)) return text;
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return text;
  }
}

type Issue = { readonly path: readonly PropertyKey[]; readonly message: string; readonly code?: string } & {
  readonly keys?: readonly string[];
};

function describeIssue({ path, message, code, keys }: Issue): readonly string[] {
  if (code !== 'unrecognized_keys') return [`${keyOf(path)}: ${message}`];
  const known =
    path.length === 0 ? Object.keys(stackSchema.shape).filter((key) => key !== 'project' && key !== 'stack') : [];
  const hint = known.length === 0 ? '' : ` (known: ${known.join(', ')})`;
  return (keys ?? []).map((key) => {
    const full = keyOf([...path, key]);
    return `${full}: unknown key${hint}; run \`pulumi config rm --path ${full}\``;
  });
}

/** Returns a key such as "tutti:regions[1]", in the syntax of `pulumi config --path`. */
export function keyOf(path: readonly PropertyKey[]): string {
  const [first, ...rest] = path;
  if (first === 'project') return 'gcp:project';
  if (first === 'stack') return 'stack';
  return `tutti:${String(first)}${rest.map((part) => (typeof part === 'number' ? `[${part}]` : `.${String(part)}`)).join('')}`;
}
