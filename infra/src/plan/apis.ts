import { type ImageChoice, needsMirror } from './registry.ts';
import { type Runtime, usesScheduler } from './runtime.ts';

const common = ['compute', 'iam', 'logging', 'monitoring', 'secretmanager', 'storage'] as const;

/** Returns the APIs that `up` enables, without ".googleapis.com". Machines need two for the tunnels to them. */
export function apisOf(
  config: ImageChoice & { readonly runtime: Runtime; readonly signTokens?: boolean | undefined },
): readonly string[] {
  return [
    ...common,
    ...(config.runtime.kind === 'gce' ? ['iap', 'oslogin'] : []),
    ...(usesScheduler(config.runtime) ? ['run', 'cloudscheduler'] : []),
    ...(needsMirror(config) ? ['artifactregistry'] : []),
    ...(config.signTokens === true ? ['iamcredentials'] : []),
  ];
}

/** The APIs that are needed to enable others, so a user has to enable these (`tutti cloud doctor` shows how). */
export const firstApis = ['serviceusage', 'cloudresourcemanager'] as const;

/** The role that an account needs on itself to sign tokens through the API `iamcredentials`. */
export const signingRole = 'roles/iam.serviceAccountTokenCreator';
