import type { StackConfig } from '../../config/schema.ts';
import { planCluster } from '../../plan/cluster-plan.ts';
import { isSpot, machineSpecOf } from '../../plan/machines.ts';
import { poolNameOf } from '../../plan/pool-network.ts';
import type { CloudContext } from '../command.ts';
import type { Machine, Quota } from '../../google/compute.ts';
import type { Inventory } from '../../google/inventory.ts';
import { isProjectDenied } from '../../google/project.ts';
import type { Printer } from '../printer.ts';
import { cloudRunFindings } from './cloud-run-quotas.ts';
import { checked, explained, type Diagnosis, missing, ok, unknown } from './diagnosis.ts';
import { monitoringFindings } from './monitoring.ts';
import { networkFindings } from './network.ts';
import { checkPolicies, constraintNames } from './policies.ts';
import { checkQuotas, hasSpotQuota, type QuotaNeeds, quotaNeedsOf, unlistedQuotas } from './quotas.ts';
import { checkRoles, deniedProject, permissionsToTest, rolesOf } from './rights.ts';
import { isDenied, isErrorResponse, unlessRefused } from '../../google/requests.ts';
import { apisOf, firstApis } from '../../plan/apis.ts';
import { metricsApis } from '../../google-metrics.ts';
import { isListed } from '../../plan/regions.ts';

/** Checks both logins on this machine: gcloud's own, and the Application Default Credentials for everything else. */
export async function localFindings({ facts, tunnels }: CloudContext): Promise<Record<'gcloud' | 'login', Diagnosis>> {
  const [gcloud, login] = await Promise.all([tunnels.unavailableReason(), facts.loginProblem()]);
  return {
    gcloud:
      gcloud === null ? ok('gcloud', 'is installed and logged in') : missing('gcloud', gcloud, 'gcloud auth login'),
    login:
      login === null
        ? ok('login', 'Application Default Credentials work')
        : missing('login', login, 'gcloud auth application-default login'),
  };
}

interface Examined {
  readonly findings: readonly Diagnosis[];
  readonly areQuotasChecked: boolean;
}

/** Checks what a stack with this configuration needs of its project. */
export async function examineProject(context: CloudContext, config: StackConfig): Promise<Examined> {
  try {
    return await examineUsableProject(context, config);
  } catch (thrown) {
    if (!isErrorResponse(thrown) || !isProjectDenied(thrown)) throw thrown;
    return { findings: [explained(deniedProject(config.project), thrown)], areQuotasChecked: false };
  }
}

async function examineUsableProject(context: CloudContext, config: StackConfig): Promise<Examined> {
  const { facts } = context;
  const { project } = config;
  const roles = rolesOf(config);
  const [state, regions, enabled, granted, monitored, network, quotas, ofCloudRun, policies] = await Promise.all([
    projectFindings(context, config),
    regionFindings(context, config),
    checked(facts.enabledServices(project, neededApis(config)), (names) => checkApis(config, names)),
    checked(facts.grantedPermissions(project, permissionsToTest(roles)), (names) => checkRoles(project, roles, names)),
    monitoringFindings(context, config),
    networkFindings(context, config),
    quotaFindings(context, config),
    cloudRunFindings(context, config),
    policyFindings(context, config),
  ]);
  const findings = [state, regions, enabled, granted, monitored, network, quotas, ofCloudRun, policies].flat();
  return { findings, areQuotasChecked: quotas.every((finding) => finding.state !== 'unknown') };
}

const full = (names: readonly string[]): readonly string[] => names.map((name) => `${name}.googleapis.com`);

/** All APIs that a stack needs, including the APIs that the user has to enable. */
export const neededApis = (config: StackConfig): readonly string[] =>
  full([...firstApis, ...apisOf(config), ...metricsApis(config, process.env)]);

/** Reports the APIs that the user has to enable as missing. `up` enables the others itself. */
export function checkApis(config: StackConfig, enabled: readonly string[] | null): Diagnosis {
  const { project } = config;
  const enable = (names: readonly string[]): string => `gcloud services enable ${names.join(' ')} --project=${project}`;
  if (enabled === null) return unknown('APIs', 'cannot tell which are enabled', enable(full(firstApis)));
  const on = new Set(enabled);
  const first = full(firstApis).filter((name) => !on.has(name));
  if (first.length > 0)
    return missing(
      'APIs',
      `enable ${first.join(', ')} first; tutti cloud up cannot enable the others without it`,
      enable(first),
    );
  const later = neededApis(config).filter((name) => !on.has(name));
  if (later.length === 0) return ok('APIs', `all ${neededApis(config).length} are enabled`);
  return ok('APIs', `tutti cloud up will enable ${later.join(', ')}`);
}

/** Rejects if Google refuses for a reason that makes all other checks pointless, such as an expired login. */
async function projectFindings({ facts }: CloudContext, { project }: StackConfig): Promise<readonly Diagnosis[]> {
  const link = `gcloud billing projects link ${project} --billing-account=ACCOUNT`;
  const findings = await Promise.all([
    facts.state(project).then(
      (state) =>
        state === 'ACTIVE'
          ? ok('project', `${project} exists`)
          : missing('project', `${project} is ${state}`, `gcloud projects undelete ${project}`),
      (thrown: unknown) => {
        if (!isErrorResponse(thrown) || isProjectDenied(thrown) || !(isDenied(thrown) || thrown.status === 404))
          throw thrown;
        const detail = `${project} does not exist, or you have no access to it`;
        return explained(unknown('project', detail, `gcloud projects describe ${project}`), thrown);
      },
    ),
    checked(facts.billingEnabled(project), (isEnabled) => {
      if (isEnabled === null)
        return unknown('billing', 'cannot tell whether it is enabled', `gcloud billing projects describe ${project}`);
      return isEnabled
        ? ok('billing', 'enabled')
        : missing('billing', 'is not enabled, and machines do not start without it', link);
    }),
  ]);
  return findings.flat();
}

async function policyFindings({ facts }: CloudContext, config: StackConfig): Promise<readonly Diagnosis[]> {
  const names = constraintNames(config);
  const asked = names.map((name) => facts.policy(config.project, name));
  const policies = await Promise.all(asked.map(unlessRefused));
  // Google refuses all of these requests for the same reason, so the first one explains it.
  return checked(asked[0]!, () =>
    checkPolicies(config, new Map(names.map((name, at) => [name, policies[at] ?? null]))),
  );
}

/** Asks Compute Engine about the regions that tutti does not know, which may be new or misspelt. */
export function regionFindings(
  { compute }: CloudContext,
  { project, regions }: StackConfig,
): Promise<readonly Diagnosis[]> {
  const list = `gcloud compute regions list --project=${project}`;
  const check = async (region: string): Promise<Diagnosis> => {
    try {
      await compute.quotas(project, region);
      return ok('region', `${region} exists`);
    } catch (thrown) {
      if (!isErrorResponse(thrown)) throw thrown;
      return thrown.status === 404 || /unknown region/i.test(thrown.message)
        ? missing('region', `Google does not know ${region}; check its spelling`, list)
        : explained(unknown('region', `cannot tell whether ${region} exists; check its spelling`, list), thrown);
    }
  };
  return Promise.all(regions.filter((region) => !isListed(region)).map(check));
}

/** Checks the quotas only for nodes that do not exist yet, because Google already counts existing nodes as usage. */
async function quotaFindings({ compute, pools }: CloudContext, config: StackConfig): Promise<readonly Diagnosis[]> {
  const { project, regions, runtime, stack } = config;
  const listed: Promise<Inventory<Machine>> =
    runtime.kind === 'gce'
      ? compute.machines(project, stack)
      : pools.list(project, stack, regions).then((items) => ({ items, unreachable: [] }));
  const { items: machines = [], unreachable = [] } = (await unlessRefused(listed)) ?? {};
  if (unreachable.length > 0) {
    const detail = `cannot tell how many machines the stack still needs: Compute Engine could not reach ${unreachable.join(', ')}`;
    return [unknown('quotas', detail, 'tutti cloud doctor')];
  }
  const existing = new Set(machines.map(({ name }) => name));
  const toCome = planCluster(config).nodes.filter(
    (node) => !existing.has(runtime.kind === 'gce' ? node.name : poolNameOf(node)),
  );
  const newRegions = regions.filter((region) => !machines.some(({ zone }) => zone === region));
  const ofProject = {
    CPUS_ALL_REGIONS: runtime.kind === 'gce' ? toCome.length * machineSpecOf(runtime.machineType).cpus : 0,
    // On Cloud Run, the network may exist without any node.
    NETWORKS: runtime.kind === 'gce' && config.network === undefined && machines.length === 0 ? 1 : 0,
    ROUTERS: runtime.kind === 'cloudrun' ? newRegions.length : 0,
  };
  const needsIn = (region: string | null, quotas: readonly Quota[]): QuotaNeeds => {
    if (region === null) return ofProject;
    const nodes = toCome.filter((node) => node.region === region);
    const spot = nodes.filter((node) => isSpot(runtime, node));
    return quotaNeedsOf(config, nodes.length, hasSpotQuota(quotas) ? spot.length : 0);
  };
  const findings = [null, ...regions].map((region) =>
    checked(compute.quotas(project, region), (quotas) =>
      checkQuotas(project, region, quotas, needsIn(region, quotas ?? [])),
    ),
  );
  return [...(await Promise.all(findings)).flat(), ...unlistedQuotas(config)];
}

const marks = {
  ok: ['green', 'ok     '],
  missing: ['red', 'MISSING'],
  unknown: ['yellow', 'unknown'],
  warning: ['yellow', 'warning'],
} as const;

export function findingLines({ command, detail, state, what }: Diagnosis, paint: Printer['paint']): readonly string[] {
  const [colour, mark] = marks[state];
  return [`${paint(colour, mark)}  ${what}: ${detail}`, ...(command === null ? [] : [`           ${command}`])];
}
