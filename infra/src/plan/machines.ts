import type { PlannedNode } from './cluster-plan.ts';
import type { Runtime } from './runtime.ts';

interface Family {
  /** The type of both disks of a node (cloud.google.com/compute/docs/disks/persistent-disks#machine_series_support). */
  readonly diskType: 'pd-balanced' | 'hyperdisk-balanced';
  /** Whether it can also keep the Hyperdisks that a stack has from another family. */
  readonly takesHyperdisk?: true;
  /** The regional quota that counts its CPUs. Null if Compute Engine's list of a region's quotas leaves it out. */
  readonly cpuQuota: string | null;
}

const families: ReadonlyMap<string, Family> = new Map([
  ['e2', { diskType: 'pd-balanced', cpuQuota: 'CPUS' }],
  ['n1', { diskType: 'pd-balanced', cpuQuota: 'CPUS' }],
  ['n2', { diskType: 'pd-balanced', cpuQuota: 'N2_CPUS' }],
  ['n2d', { diskType: 'pd-balanced', cpuQuota: 'N2D_CPUS' }],
  ['n4', { diskType: 'hyperdisk-balanced', cpuQuota: null }],
  ['n4d', { diskType: 'hyperdisk-balanced', cpuQuota: null }],
  ['t2d', { diskType: 'pd-balanced', cpuQuota: 'T2D_CPUS' }],
  ['c2', { diskType: 'pd-balanced', cpuQuota: 'C2_CPUS' }],
  ['c2d', { diskType: 'pd-balanced', cpuQuota: 'C2D_CPUS' }],
  ['c3', { diskType: 'pd-balanced', takesHyperdisk: true, cpuQuota: 'C3_CPUS' }],
  ['c3d', { diskType: 'pd-balanced', takesHyperdisk: true, cpuQuota: null }],
  ['c4', { diskType: 'hyperdisk-balanced', cpuQuota: null }],
  ['c4d', { diskType: 'hyperdisk-balanced', cpuQuota: null }],
]);

const sizes = /^(e2-(micro|small|medium)|\w+-(standard|highcpu|highmem)-[1-9]\d*|\w+-custom(-[1-9]\d*){2}(-ext)?)$/;

/** The label of a machine that holds the type which Pulumi last gave it. A program cannot read that from its state. */
export const deployedTypeLabel = 'deployed-type';

/** The label of a machine or a pool that holds the base log format of the release which has last deployed it. */
export const formatLabel = 'log-format';

/** Google names the custom sizes of N1 without their family, as in custom-4-8192. */
export const withFamily = (type: string): string => type.replace(/^custom-/, 'n1-custom-');

/** Returns why nodes cannot run on a machine type, or null. Only Google knows which sizes a zone offers. */
export function machineTypeProblem(type: string): string | null {
  const [family = ''] = withFamily(type).split('-');
  const choose = `choose one of the families ${[...families.keys()].join(', ')}`;
  if (/^[a-z]\da$/.test(family)) return `${type} has an Arm processor, and the nodes need x86; ${choose}`;
  if (!families.has(family)) return `tutti does not know which disks "${type}" supports; ${choose}`;
  if (/lssd$|-metal$/.test(type)) return `nodes cannot use local SSDs or bare metal; remove the suffix of ${type}`;
  return sizes.test(withFamily(type))
    ? null
    : `"${type}" is not a machine type such as n2-highcpu-32; to list all: \`gcloud compute machine-types list\``;
}

/** Describes a machine type that has no `machineTypeProblem`. */
export function machineSpecOf(type: string): Family & { readonly cpus: number } {
  // The types that share a core have no number in their names.
  const [family = '', , cpus = '2'] = withFamily(type).split('-');
  return { ...families.get(family)!, cpus: Number(cpus) };
}

/** Voters are never Spot, because Google may take a majority of them at once. */
export const isSpot = (runtime: Runtime, { role }: Pick<PlannedNode, 'role'>): boolean =>
  runtime.kind === 'gce' && runtime.spot === true && role === 'learner';
