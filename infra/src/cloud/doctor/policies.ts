import type { StackConfig } from '../../config/schema.ts';
import { type Reference, subnetsOf } from '../../plan/network.ts';
import { schedulerRegionOf } from '../../plan/regions.ts';
import { usesScheduler } from '../../plan/runtime.ts';
import type { OrganizationPolicy } from '../../google/project.ts';
import { type Diagnosis, missing, ok, unknown } from './diagnosis.ts';

type Rules = OrganizationPolicy['rules'];

const allowed = (rules: Rules): readonly string[] => rules.flatMap((rule) => rule.values?.allowedValues ?? []);
const denied = (rules: Rules): readonly string[] => rules.flatMap((rule) => rule.values?.deniedValues ?? []);
const isEnforced = (rules: Rules): boolean => rules.some(({ enforce }) => enforce === true);
const deniesAll = (rules: Rules): boolean => rules.some(({ denyAll }) => denyAll === true);
const isLimited = (rules: Rules): boolean => deniesAll(rules) || allowed(rules).length > 0;

/** Whether the rules of a list constraint forbid a value. `isIn` tells whether a list of values covers that value. */
function forbids(rules: Rules, isIn: (values: readonly string[]) => Match): Match {
  const isDenied = deniesAll(rules) || isIn(denied(rules));
  const isAllowed = allowed(rules).length === 0 || isIn(allowed(rules));
  if (isDenied === true || isAllowed === false) return true;
  return isDenied === 'perhaps' || isAllowed === 'perhaps' ? 'perhaps' : false;
}

const forbidsValue =
  (wanted: string) =>
  (rules: Rules): Match =>
    forbids(rules, (values) => values.some((value) => value.replace(/^is:/, '') === wanted));

interface Constraint {
  readonly name: string;
  readonly blocks: (rules: Rules) => Match;
  readonly why: string;
}

/**
 * Returns the constraints of an organization that can block a stack
 * (cloud.google.com/resource-manager/docs/organization-policy/org-policy-constraints). Constraints that every stack
 * satisfies are not listed: uniform bucket access, no public buckets, Shielded VMs, OS Login, no default network, no
 * service account keys.
 */
function constraintsOf(config: StackConfig): readonly Constraint[] {
  const { bucketLocation, externalAddresses, project, regions, runtime } = config;
  const location = (place: string, why: string): Constraint => ({
    name: 'gcp.resourceLocations',
    blocks: (rules) => forbids(rules, (values) => covers(values, place)),
    why: `it must allow ${place}, ${why}`,
  });
  const externalAddress = (name: string, isForbidden: (rules: Rules) => boolean): Constraint => ({
    name,
    blocks: (rules) => externalAddresses !== false && isForbidden(rules),
    why:
      'each machine needs an external address to send the load from; with tutti:externalAddresses set to false, ' +
      'the nodes reach a public target only if tutti:network names subnets with Cloud NAT (docs/reference/networks.md#cloud-nat)',
  });
  // The jobs that stop or wake the nodes have an account of their own.
  const hasJobs = usesScheduler(runtime);
  const createsAccounts = hasJobs || config.serviceAccount === undefined;
  const common = [
    ...['iam.disableServiceAccountCreation', 'iam.managed.disableServiceAccountCreation'].map((name) => ({
      name,
      blocks: (rules: Rules) => createsAccounts && isEnforced(rules),
      why: `the stack creates service accounts${hasJobs ? '' : '; or set tutti:serviceAccount to an existing one'}`,
    })),
    ...regions.map((region) => location(region, 'for the nodes and their secrets; or choose other regions')),
    location(bucketLocation, 'for the buckets; or set tutti:bucketLocation to a region that it allows'),
  ];
  if (runtime.kind === 'gce')
    return [
      externalAddress('compute.vmExternalIpAccess', isLimited),
      externalAddress('compute.managed.vmExternalIpAccess', isEnforced),
      ...subnetsOf(config)
        .filter((subnet) => subnet.project !== project)
        .map(sharedSubnet),
      {
        name: 'compute.trustedImageProjects',
        blocks: forbidsValue('projects/cos-cloud'),
        why: 'the machines need the Container-Optimized OS image from projects/cos-cloud',
      },
      ...common,
      ...(hasJobs
        ? [location(schedulerRegionOf(bucketLocation), 'for the waker; it follows tutti:bucketLocation')]
        : []),
    ];
  return [
    {
      name: 'run.allowedVPCEgress',
      blocks: (rules) => forbidsValue('all-traffic')(rules) || forbidsValue('private-ranges-only')(rules),
      why: 'the nodes need all-traffic, and the relay needs private-ranges-only',
    },
    {
      name: 'run.allowedIngress',
      blocks: forbidsValue('all'),
      why: 'your machine must reach the relay, with your login',
    },
    {
      name: 'compute.restrictCloudNATUsage',
      blocks: (rules) => deniesAll(rules) || (isLimited(rules) && 'perhaps'),
      why: 'the subnets of the stack need Cloud NAT',
    },
    ...common,
    location(schedulerRegionOf(bucketLocation), 'for the jobs that stop the nodes; it follows tutti:bucketLocation'),
  ];
}

function sharedSubnet({ id, project }: Reference): Constraint {
  // Only Google knows which projects are in a folder or an organization.
  const isIn = (values: readonly string[]): Match =>
    values.some((value) => [id, `is:${id}`, `under:projects/${project}`].includes(value)) ||
    (values.some((value) => /^under:(?!projects\/[a-z])/.test(value)) && 'perhaps');
  return {
    name: 'compute.restrictSharedVpcSubnetworks',
    blocks: (rules) => forbids(rules, isIn),
    why: `it must allow ${id}`,
  };
}

export const constraintNames = (config: StackConfig): readonly string[] => [
  ...new Set(constraintsOf(config).map(({ name }) => name)),
];

/**
 * Reports the policies that block a stack. `policies` is keyed by constraint; null means that Google did not show the
 * policy. Pure.
 */
export function checkPolicies(
  config: StackConfig,
  policies: ReadonlyMap<string, OrganizationPolicy | null>,
): readonly Diagnosis[] {
  const { project } = config;
  const what = 'organization policies';
  if ([...policies.values()].every((policy) => policy === null))
    return [
      unknown(
        what,
        'cannot read them; a project without an organization has none',
        `gcloud services enable orgpolicy.googleapis.com --project=${project}`,
      ),
    ];
  const found = constraintsOf(config).flatMap(({ name, blocks, why }): readonly Diagnosis[] => {
    const match = blocks(policies.get(name)?.rules ?? []);
    if (match === false) return [];
    return match === 'perhaps'
      ? [unknown(what, `${name}: ${why}`, `gcloud org-policies describe ${name} --effective --project=${project}`)]
      : [missing(what, `${name}: ${why}`, `gcloud org-policies reset ${name} --project=${project}`)];
  });
  return found.length > 0 ? found : [ok(what, 'none blocks the stack')];
}

/** `perhaps` means that tutti cannot tell, for example because only Google knows the locations in a group. */
type Match = boolean | 'perhaps';

/** Groups that contain every location whose name begins with one of these words. */
const continents: Readonly<Record<string, readonly string[]>> = {
  us: ['us'],
  northamerica: ['northamerica', 'us'],
  southamerica: ['southamerica'],
  europe: ['europe', 'eu'],
  asia: ['asia'],
  australia: ['australia'],
};

/**
 * Whether one of the values of `gcp.resourceLocations` covers a region or a multi-region. A value is a location, or a
 * group such as "in:europe-west1-locations" or "in:eu-locations". Pure.
 */
function covers(values: readonly string[], location: string): Match {
  const matches = values.map((value) => matchOf(value.toLowerCase().replace(/^(is|in):/, ''), location.toLowerCase()));
  return matches.includes(true) || (matches.includes('perhaps') && 'perhaps');
}

function matchOf(value: string, location: string): Match {
  const group = /^(.+)-locations$/.exec(value)?.[1];
  if (group === undefined || group === location || /\d$/.test(group)) return (group ?? value) === location;
  const [continent = ''] = location.split('-');
  // Not every region in Europe is in the European Union.
  if (group === 'eu') return continent === 'europe' && 'perhaps';
  return continents[group]?.includes(continent) ?? 'perhaps';
}
