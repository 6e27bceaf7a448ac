import {
  computeScope,
  type InstanceProperties,
  type TemplateName,
  ZoneInstances,
} from '../../../integrations/google/compute/zone-instances.ts';
import { defaultCredentials, noCredentials } from '../../../integrations/google/credentials.ts';
import { secretManagerAccess } from '../../../integrations/google/secrets/secret.ts';
import { shareSecret } from '../../../integrations/google/secrets/share-secret.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { formatAddress } from '../../../lib/net/address.ts';
import { isLoopback } from '../../../lib/net/loopback.ts';
import { reachableAddress } from '../../../server/discovery/own-address.ts';
import type { Settings } from '../../../settings/schema.ts';
import type { Patience } from '../decide.ts';
import type { OpenedPlatform, PlatformOptions } from '../machines/platform.ts';
import { splitSecrets } from '../machines/secret-settings.ts';
import { GcePlatform, type InstanceTemplate } from './gce-platform.ts';
import { instanceEnvironment } from './instance-settings.ts';

const publicEndpoint = 'https://compute.googleapis.com/compute/v1/';
const packageName = '@google-cloud/compute';
/** An instance counts as recovered only after it has run for much longer than it takes to start. */
const patience: Patience = {
  failures: 3,
  recoveredAfterMs: 5 * 60_000,
  pauses: { firstMs: 1_000, maxMs: 60_000 },
};

/**
 * Connects to Compute Engine, reads the template of the instances, and stores their secrets in Secret Manager. Rejects
 * with SETTINGS_INVALID if that fails, or if the nodes could not start.
 */
export async function openGce(options: PlatformOptions): Promise<OpenedPlatform> {
  try {
    return await open(options);
  } catch (thrown) {
    const { code, message } = thrown as NodeJS.ErrnoException;
    if (thrown instanceof TuttiError) throw thrown;
    const isMissing = code === 'ERR_MODULE_NOT_FOUND' && message.includes(packageName);
    const why = isMissing
      ? `this needs an optional package; install it beside tutti: npm install ${packageName}`
      : message;
    throw new TuttiError('SETTINGS_INVALID', `API_SERVER_PROVIDER=gce: ${why}`, { cause: thrown });
  }
}

async function open({ apiScheme, check, environment, settings }: PlatformOptions): Promise<OpenedPlatform> {
  const { gceEndpoint, gceProject: project, gceTemplate, gceZone: zone, hostsClusterName } = settings;
  if (project === null || zone === null || gceTemplate === null)
    throw new Error('set API_SERVER_GCE_PROJECT, API_SERVER_GCE_ZONE and API_SERVER_GCE_TEMPLATE');
  const endpoint = new URL(gceEndpoint ?? publicEndpoint);
  const baseUrl = settings.apiServerBaseUrl ?? `${apiScheme}://${await ownAddress(settings, endpoint)}`;
  const all = withSecrets(environment, settings);
  check(instanceEnvironment({ baseUrl, environment: all }, { id: 'node-1', founds: true }));
  const { shown, secretJson } = splitSecrets(all);
  const broken = Object.keys(shown).find((variable) => /[\r\n]/.test(shown[variable]!));
  if (broken !== undefined) throw new Error(`${broken} must not contain a line break`);
  const credentials = endpoint.protocol === 'http:' ? noCredentials : await defaultCredentials(computeScope);
  const instances = await ZoneInstances.load({ endpoint, credentials, project, zone });
  const name = templateName(gceTemplate, project);
  const properties = await instances.template(name);
  const kept = properties.disks?.find(({ autoDelete, source }) => autoDelete !== true && (source ?? '') === '');
  if (kept !== undefined) {
    throw new Error(
      `the disk ${kept.deviceName ?? ''} of the template ${name.name} would remain when its instance is deleted; ` +
        'create the template with auto-delete for each disk',
    );
  }
  const cluster = hostsClusterName ?? 'tutti';
  const reader = await accountOf(properties, name, instances);
  // Each zone may have a cluster of this name.
  const secret = { project, id: `${cluster}-${zone}-settings`, region: zone.replace(/-[a-z]$/, ''), reader };
  const version = await shareSecret(await secretManagerAccess(settings), { ...secret, text: secretJson });
  const shared = { baseUrl, environment: { ...shown, CLUSTER_SETTINGS_FROM: version } };
  const template: InstanceTemplate = { name, properties, apiScheme, settings: shared, cluster };
  return { platform: new GcePlatform(instances, template), baseUrl, patience };
}

/** Returns the email address of the instances' service account. Throws if they could not read a secret with it. */
async function accountOf(
  { serviceAccounts }: InstanceProperties,
  { name }: TemplateName,
  instances: ZoneInstances,
): Promise<string> {
  const { email, scopes } = serviceAccounts?.[0] ?? {};
  if (email == null || scopes?.some((scope) => scope.endsWith('/cloud-platform')) !== true) {
    throw new Error(
      `the instances of the template ${name} could not read their secrets in Secret Manager; ` +
        'create the template with a service account and --scopes=cloud-platform',
    );
  }
  return email === 'default' ? instances.defaultServiceAccount() : email;
}

/** Returns the host:port at which the instances reach this api-server. */
async function ownAddress(settings: Settings, endpoint: URL): Promise<string> {
  const { apiServerAddress } = settings;
  if (isLoopback(apiServerAddress.host))
    throw new Error('no instance can reach API_SERVER_ADDR; set it to 0.0.0.0:7070, or set API_SERVER_BASE_URL');
  const listening = { ...settings, bindAddress: apiServerAddress, selfAddress: null };
  const { host, port } = await reachableAddress(listening, endpoint);
  return formatAddress(host, port);
}

/** Passes the secrets themselves instead of their files, because the instances do not have these files. */
function withSecrets(
  environment: Readonly<Record<string, string>>,
  { apiAuthToken, secret }: Settings,
): Readonly<Record<string, string>> {
  return {
    ...environment,
    ...(apiAuthToken !== null && { API_AUTH_TOKEN: apiAuthToken, API_AUTH_TOKEN_FILE: '' }),
    ...(secret !== null && { CLUSTER_SECRET: secret, CLUSTER_SECRET_FILE: '' }),
  };
}

/** Parses the name of a global template, or the full path of a global or regional template, as in `selfLink`. */
function templateName(given: string, project: string): TemplateName {
  const [, owner = project, region = null, name = given] =
    /projects\/([^/]+)\/(?:global|regions\/([^/]+))\/instanceTemplates\/([^/]+)$/.exec(given) ?? [];
  return { project: owner, region, name };
}
