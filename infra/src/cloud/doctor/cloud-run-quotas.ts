import type { StackConfig } from '../../config/schema.ts';
import { planCluster } from '../../plan/cluster-plan.ts';
import { poolNetworkOf } from '../../plan/pool-network.ts';
import { schedulerRegionOf } from '../../plan/regions.ts';
import { type CloudRunRuntime, usesScheduler } from '../../plan/runtime.ts';
import type { CloudContext } from '../command.ts';
import type { QuotaLimit } from '../../google/project.ts';
import { unlessRefused } from '../../google/requests.ts';
import { checked, type Diagnosis, missing, ok, unknown, warning } from './diagnosis.ts';
import { quotaCommand } from './quotas.ts';

/** Google counts thousandths of a vCPU, and bytes. The relay has the default size of a service. */
const capacities = [
  { metric: 'cpu_allocation', id: 'CpuAllocPerProjectRegion', unit: 'vCPU', scale: 1000, key: 'cpu', ofRelay: 1 },
  {
    metric: 'mem_allocation',
    id: 'MemAllocPerProjectRegion',
    unit: 'GiB',
    scale: 2 ** 30,
    key: 'memoryGib',
    ofRelay: 0.5,
  },
] as const;

const pageOf = (project: string): string =>
  `https://console.cloud.google.com/apis/api/run.googleapis.com/quotas?project=${project}`;

/** Checks Cloud Run's quotas of regions, CPUs and memory. On Compute Engine, only the waker needs a region. */
export async function cloudRunFindings(
  { facts, pools }: CloudContext,
  config: StackConfig,
): Promise<readonly Diagnosis[]> {
  const { bucketLocation, project, runtime, stack } = config;
  if (!usesScheduler(runtime)) return [];
  const hasPools = runtime.kind === 'cloudrun';
  const regions = hasPools ? config.regions : [schedulerRegionOf(bucketLocation)];
  const [withServices, own] = await Promise.all([
    unlessRefused(facts.cloudRunRegions(project)),
    hasPools ? unlessRefused(pools.list(project, stack, regions)) : null,
  ]);
  const withPools = (own ?? []).filter(({ status }) => status !== 'FAILED').map(({ zone }) => zone);
  const used = [...new Set([...(withServices ?? []), ...withPools])].sort();
  return checked(facts.cloudRunLimits(project), (limits) => [
    checkRegions({ ...config, regions }, limitOf(limits ?? [], 'max_regions', null), used),
    ...(hasPools ? checkCapacity(config, runtime, limits ?? []) : []),
  ]);
}

function limitOf(limits: readonly QuotaLimit[], metric: string, region: string | null): number | null {
  const ofMetric = limits.filter((one) => one.metric === `run.googleapis.com/${metric}`);
  const found = ofMetric.find((one) => one.region === region) ?? ofMetric.find((one) => one.region === null);
  return found?.limit ?? null;
}

/**
 * The quota counts every region that the project has ever used, and Google does not list them. So `used` has only the
 * regions in which something runs now, and any other region may or may not be new.
 */
function checkRegions(
  { project, regions, runtime }: StackConfig,
  limit: number | null,
  used: readonly string[],
): Diagnosis {
  const what = 'regions of Cloud Run';
  const others = regions.filter((region) => !used.includes(region));
  if (others.length === 0) return ok(what, 'the project uses all of them already');
  if (limit === Infinity) return ok(what, 'the project may use any number');
  const inUse = used.length === 0 ? '' : ` and uses ${used.join(', ')}`;
  const needed = used.length + others.length;
  const remedy =
    runtime.kind === 'gce'
      ? 'remove runtime.idleMinutes, whose waker runs there'
      : `choose ${used.length === 0 ? 'fewer' : 'other'} regions, use Compute Engine`;
  // A project that is beyond its limit got its regions before the limit applied, and may have more of them.
  if (limit !== null && used.length <= limit && needed > limit)
    return missing(
      what,
      `the project may use only ${limit}${inUse}, so it cannot add ${others.join(', ')}; ${remedy}, or ask for more`,
      quotaCommand(project, { api: 'run', id: 'MaxRegionsPerProject', region: null, value: needed }),
    );
  return warning(
    what,
    `${limit === null ? 'a project may be limited to as few as 3' : `the project may use only ${limit}`}${inUse}; ` +
      `a first deployment to ${others.join(', ')} may count towards that permanently, even after the stack is deleted`,
    pageOf(project),
  );
}

function checkCapacity(
  config: StackConfig,
  runtime: CloudRunRuntime,
  limits: readonly QuotaLimit[],
): readonly Diagnosis[] {
  const { project, regions } = config;
  const what = 'quotas of Cloud Run';
  const { nodes } = planCluster(config);
  const relayRegion = poolNetworkOf(config).relaySubnet.region;
  const checks = regions.flatMap((region) =>
    capacities.map(({ metric, id, unit, scale, key, ofRelay }) => {
      const ofNodes = nodes.filter((node) => node.region === region).length * runtime[key];
      const needed = ofNodes + (region === relayRegion ? ofRelay : 0);
      return { region, id, unit, scale, needed, limit: limitOf(limits, metric, region) };
    }),
  );
  const lacking = checks.flatMap(({ region, id, unit, scale, needed, limit }) => {
    if (limit === null || needed * scale <= limit) return [];
    const detail = `the stack needs ${needed} ${unit} in ${region}, and the limit is ${limit / scale}`;
    return [missing(what, detail, quotaCommand(project, { api: 'run', id, region, value: needed * scale }))];
  });
  if (lacking.length > 0) return lacking;
  return checks.some(({ limit }) => limit === null)
    ? [unknown(what, 'cannot read them; each region limits the CPUs and the memory of all instances', pageOf(project))]
    : [ok(what, 'sufficient, unless other services use them up')];
}
