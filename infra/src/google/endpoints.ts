import { CloudFailure } from '../failure.ts';

/**
 * The APIs of Google Cloud that tutti cloud uses. An environment variable can replace the URL of each, up to and
 * including the version, with a private endpoint or a fake. Google's provider for Terraform and Pulumi reads the same
 * variables.
 */
const table = {
  compute: ['https://compute.googleapis.com/compute/v1/', 'GOOGLE_COMPUTE_CUSTOM_ENDPOINT'],
  storage: ['https://storage.googleapis.com/storage/v1/', 'GOOGLE_STORAGE_CUSTOM_ENDPOINT'],
  run: ['https://run.googleapis.com/v2/', 'GOOGLE_CLOUD_RUN_V2_CUSTOM_ENDPOINT'],
  logging: ['https://logging.googleapis.com/v2/', 'GOOGLE_LOGGING_CUSTOM_ENDPOINT'],
  serviceUsage: ['https://serviceusage.googleapis.com/v1/', 'GOOGLE_SERVICE_USAGE_CUSTOM_ENDPOINT'],
  resourceManager: ['https://cloudresourcemanager.googleapis.com/v1/', 'GOOGLE_RESOURCE_MANAGER_CUSTOM_ENDPOINT'],
  orgPolicy: ['https://orgpolicy.googleapis.com/v2/', 'GOOGLE_ORG_POLICY_CUSTOM_ENDPOINT'],
  billing: ['https://cloudbilling.googleapis.com/v1/', 'GOOGLE_CLOUD_BILLING_CUSTOM_ENDPOINT'],
  secretManager: ['https://secretmanager.googleapis.com/v1/', 'GOOGLE_SECRET_MANAGER_CUSTOM_ENDPOINT'],
} as const satisfies Record<string, readonly [url: string, variable: string]>;

export type Api = keyof typeof table;
export type Endpoints = Readonly<Record<Api, URL>>;

/** Returns the URL of each API. Throws CloudFailure if a variable does not hold a URL. */
export function endpointsOf(environment: Readonly<Record<string, string | undefined>>): Endpoints {
  const entries = Object.entries(table).map(([api, [url, variable]]) => {
    const given = environment[variable] || url;
    const parsed = URL.parse(given.endsWith('/') ? given : `${given}/`);
    if (parsed === null || !/^https?:$/.test(parsed.protocol))
      throw CloudFailure.input(`${variable}: "${given}" is not a URL; expected one like ${url}`);
    return [api, parsed];
  });
  return Object.fromEntries(entries) as Endpoints;
}
