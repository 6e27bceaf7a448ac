import type { StackConfig } from '../../config/schema.ts';
import { bootDiskGib } from '../../plan/cost.ts';
import { machineSpecOf } from '../../plan/machines.ts';
import { createsAddresses } from '../../plan/network.ts';
import type { Quota } from '../../google/compute.ts';
import { type Diagnosis, missing, ok, unknown, warning } from './diagnosis.ts';

export type QuotaNeeds = Readonly<Record<string, number>>;

/** Google counts balanced persistent disks as SSD. */
const diskQuotas = { 'pd-balanced': 'SSD_TOTAL_GB', 'hyperdisk-balanced': 'HDB_TOTAL_GB' } as const;

/** Spot machines use the standard quota of a region, unless Google has granted it a quota for them. */
export const hasSpotQuota = (quotas: readonly Quota[]): boolean =>
  quotas.some(({ metric, limit }) => metric === 'PREEMPTIBLE_CPUS' && limit > 0);

/** Returns how much of each regional quota this many nodes use, if `onSpotQuota` of them use that for Spot. Pure. */
export function quotaNeedsOf(
  config: Pick<StackConfig, 'runtime' | 'externalAddresses'>,
  nodes: number,
  onSpotQuota = 0,
): QuotaNeeds {
  const { runtime } = config;
  const addresses = {
    IN_USE_ADDRESSES: config.externalAddresses === false ? 0 : nodes,
    STATIC_ADDRESSES: createsAddresses(config) ? nodes : 0,
  };
  if (runtime.kind === 'cloudrun') return addresses;
  const { dataDiskGib, machineType } = runtime;
  const { cpus, cpuQuota, diskType } = machineSpecOf(machineType);
  return {
    ...(cpuQuota !== null && { [cpuQuota]: (nodes - onSpotQuota) * cpus }),
    ...(onSpotQuota > 0 && { PREEMPTIBLE_CPUS: onSpotQuota * cpus }),
    INSTANCES: nodes,
    ...addresses,
    [diskQuotas[diskType]]: nodes * (bootDiskGib + dataDiskGib),
  };
}

/** Warns if Compute Engine does not list the quota for the CPUs of the stack's machines. Pure. */
export function unlistedQuotas({ project, runtime }: StackConfig): readonly Diagnosis[] {
  if (runtime.kind !== 'gce') return [];
  const { cpuQuota, diskType } = machineSpecOf(runtime.machineType);
  if (cpuQuota !== null) return [];
  // The API defines a metric for Hyperdisk, but a region's list may leave it out, and then nothing has checked it.
  const disks = diskType === 'hyperdisk-balanced' ? ', and also HDB-TOTAL-GB for the disks' : '';
  const detail = `cannot check the CPUs of ${runtime.machineType}; see "CPUs per VM family" for each region${disks}`;
  return [warning('quotas', detail, `https://console.cloud.google.com/iam-admin/quotas?project=${project}`)];
}

export interface QuotaRequest {
  readonly api: 'compute' | 'run';
  /** The name of the quota in the Cloud Quotas API. */
  readonly id: string;
  readonly region: string | null;
  readonly value: number;
}

/** Returns the command that requests a larger quota. */
export function quotaCommand(project: string, { api, id, region, value }: QuotaRequest): string {
  const place = region === null ? '' : ` --dimensions=region=${region}`;
  return `gcloud quotas preferences create --project=${project} --service=${api}.googleapis.com --quota-id=${id} --preferred-value=${value}${place} --email="$(gcloud config get account)"`;
}

/**
 * Checks that what is left of each quota covers the additional need. `region` is null for the quotas of the whole
 * project. Pure.
 */
export function checkQuotas(
  project: string,
  region: string | null,
  quotas: readonly Quota[] | null,
  need: QuotaNeeds,
): readonly Diagnosis[] {
  const what = `quotas of ${region ?? 'the project'}`;
  if (quotas === null)
    return [
      unknown(
        what,
        'cannot read them; that needs the Compute Engine API and roles/compute.networkAdmin',
        `gcloud services enable compute.googleapis.com --project=${project}`,
      ),
    ];
  const lacking = Object.entries(need).flatMap(([metric, count]) => {
    const quota = quotas.find((one) => one.metric === metric);
    if (quota === undefined || count === 0 || count <= quota.limit - quota.usage) return [];
    const { limit, usage } = quota;
    // In the Cloud Quotas API, a metric such as "CPUS" is named "CPUS-per-project-region".
    const id = `${metric.replaceAll('_', '-')}-per-project${region === null ? '' : '-region'}`;
    return [
      missing(
        what,
        `${metric}: the stack needs ${count} more, and ${usage} of ${limit} are in use`,
        quotaCommand(project, { api: 'compute', id, region, value: usage + count }),
      ),
    ];
  });
  return lacking.length > 0 ? lacking : [ok(what, 'sufficient')];
}
