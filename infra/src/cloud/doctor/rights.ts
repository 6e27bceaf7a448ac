import type { StackConfig } from '../../config/schema.ts';
import { needsMirror, registryOf } from '../../plan/registry.ts';
import { sleepsWhenIdle, usesScheduler } from '../../plan/runtime.ts';
import { type Diagnosis, missing, ok, unknown } from './diagnosis.ts';

export interface Role {
  readonly role: string;
  /** A user who has these permissions counts as having the role. */
  readonly permissions: readonly string[];
  /** What a stack on Cloud Run needs of the role beyond `permissions`. */
  readonly alsoOnCloudRun?: readonly string[];
  /** Likewise for a stack with idleMinutes. */
  readonly alsoForWaker?: readonly string[];
  /** Likewise for a stack with signTokens that creates the accounts of its nodes. */
  readonly alsoForSigning?: readonly string[];
  /** Other permissions that also count as having the role. */
  readonly otherwise?: readonly string[];
  readonly why: string;
  /** Whether a stack with this configuration needs the role. Absent if every stack needs it. */
  readonly isNeeded?: (config: StackConfig) => boolean;
}

const onGce = ({ runtime }: StackConfig): boolean => runtime.kind === 'gce';
/** The waker, the relay and the jobs that stop the pools always get new accounts. */
const createsAccounts = (config: StackConfig): boolean =>
  usesScheduler(config.runtime) || config.serviceAccount === undefined;
const onCloudRun = ({ runtime }: StackConfig): boolean => runtime.kind === 'cloudrun';
const usesRegistry = ({ deploy }: StackConfig): boolean => deploy.kind === 'image' && registryOf(deploy.image) !== null;

/** The roles that a user needs to create, operate and delete a stack. */
export const operatorRoles: readonly Role[] = [
  {
    role: 'roles/serviceusage.serviceUsageAdmin',
    permissions: ['serviceusage.services.enable'],
    why: 'to enable the APIs',
  },
  {
    role: 'roles/compute.networkAdmin',
    permissions: [
      'compute.networks.create',
      'compute.subnetworks.create',
      'compute.addresses.create',
      // A teardown looks for what is left.
      'compute.addresses.list',
      'compute.instances.list',
    ],
    why: 'to create the network and addresses',
  },
  {
    role: 'roles/compute.securityAdmin',
    permissions: ['compute.firewalls.create'],
    why: 'to create firewall rules',
    // ./network.ts checks it in the project that owns an existing network.
    isNeeded: ({ network }) => network === undefined,
  },
  {
    role: 'roles/compute.instanceAdmin.v1',
    permissions: [
      'compute.instances.create',
      'compute.instances.setMetadata',
      'compute.disks.create',
      'compute.disks.list',
    ],
    alsoForWaker: ['compute.instances.setIamPolicy'],
    why: 'to create machines and disks',
    isNeeded: onGce,
  },
  {
    role: 'roles/iam.serviceAccountAdmin',
    permissions: ['iam.serviceAccounts.create'],
    // The account that stops the pools gets a role on the account of each node, which an Editor may not grant.
    alsoOnCloudRun: ['iam.serviceAccounts.setIamPolicy'],
    alsoForSigning: ['iam.serviceAccounts.setIamPolicy'],
    why: 'to create a service account for each node',
    isNeeded: createsAccounts,
  },
  {
    role: 'roles/iam.serviceAccountUser',
    permissions: ['iam.serviceAccounts.actAs'],
    why: 'to run the nodes as these service accounts',
  },
  {
    role: 'roles/resourcemanager.projectIamAdmin',
    permissions: ['resourcemanager.projects.setIamPolicy'],
    why: 'to give these accounts their roles',
    isNeeded: createsAccounts,
  },
  {
    role: 'roles/storage.admin',
    permissions: ['storage.buckets.create', 'storage.buckets.setIamPolicy', 'storage.objects.create'],
    // Owners and Editors get their permissions on each new bucket, so the project does not show them. They are recognized
    // by the permission for HMAC keys, which other roles that may create buckets do not have.
    otherwise: ['storage.buckets.create', 'storage.hmacKeys.create'],
    why: 'to create the buckets and upload plans',
  },
  {
    role: 'roles/secretmanager.admin',
    permissions: [
      'secretmanager.secrets.create',
      'secretmanager.secrets.setIamPolicy',
      'secretmanager.versions.access',
    ],
    why: 'to store keys and secrets, and to read the API token',
  },
  {
    role: 'roles/iap.tunnelResourceAccessor',
    permissions: ['iap.tunnelInstances.accessViaIAP'],
    why: 'to open tunnels to the nodes',
    isNeeded: onGce,
  },
  {
    role: 'roles/compute.osAdminLogin',
    permissions: ['compute.instances.osAdminLogin'],
    why: 'to log in to the machines for these tunnels',
    isNeeded: onGce,
  },
  { role: 'roles/logging.viewer', permissions: ['logging.logEntries.list'], why: 'to read logs' },
  {
    role: 'roles/run.admin',
    permissions: ['run.services.create'],
    alsoOnCloudRun: ['run.workerpools.create', 'run.workerpools.list', 'run.routes.invoke'],
    alsoForWaker: ['run.services.setIamPolicy'],
    why: 'to create the waker, or the worker pools and the relay, and to reach the relay',
    isNeeded: ({ runtime }) => usesScheduler(runtime),
  },
  {
    role: 'roles/cloudscheduler.admin',
    permissions: ['cloudscheduler.jobs.create'],
    why: 'to create the jobs that stop or wake the nodes',
    isNeeded: ({ runtime }) => usesScheduler(runtime),
  },
  {
    role: 'roles/artifactregistry.admin',
    permissions: ['artifactregistry.repositories.setIamPolicy'],
    why: 'to let the nodes pull their image',
    isNeeded: (config) => usesRegistry(config) || needsMirror(config),
  },
];

export const rolesOf = (config: StackConfig): readonly Role[] =>
  operatorRoles
    .filter(({ isNeeded }) => isNeeded?.(config) ?? true)
    .map((role) => {
      const more = onCloudRun(config) ? role.alsoOnCloudRun : sleepsWhenIdle(config.runtime) ? role.alsoForWaker : [];
      const forSigning = config.signTokens === true && config.serviceAccount === undefined ? role.alsoForSigning : [];
      return { ...role, permissions: [...new Set([...role.permissions, ...(more ?? []), ...(forSigning ?? [])])] };
    });

/** Returns the permissions that `checkRoles` needs to know about. */
export const permissionsToTest = (roles: readonly Role[]): readonly string[] => [
  ...new Set(roles.flatMap(({ permissions, otherwise = [] }) => [...permissions, ...otherwise])),
];

export const grantCommand = (project: string, role: string): string =>
  `gcloud projects add-iam-policy-binding ${project} --member="user:$(gcloud config get account)" --role=${role}`;

/** Without this permission Google answers no question about the project, not even which other permissions are missing. */
export const deniedProject = (project: string): Diagnosis =>
  missing(
    'project',
    `${project} does not exist, or you lack serviceusage.services.use in it; check its id, or get the role`,
    grantCommand(project, 'roles/serviceusage.serviceUsageAdmin'),
  );

/** Reports each missing role, or that none is missing. Pure. */
export function checkRoles(
  project: string,
  roles: readonly Role[],
  granted: readonly string[] | null,
): readonly Diagnosis[] {
  if (granted === null)
    return [unknown('roles', 'cannot tell which you have', `gcloud projects get-iam-policy ${project}`)];
  const has = new Set(granted);
  const hasAll = (permissions?: readonly string[]): boolean => permissions?.every((one) => has.has(one)) === true;
  const lacking = roles.filter(({ permissions, otherwise }) => !hasAll(permissions) && !hasAll(otherwise));
  if (lacking.length === 0) return [ok('roles', `you have the permissions of all ${roles.length} roles`)];
  return lacking.map(({ role, permissions, why }) =>
    missing(
      role,
      `needed ${why}; you lack ${permissions.filter((permission) => !has.has(permission)).join(', ')}`,
      grantCommand(project, role),
    ),
  );
}
