import type { StackConfig } from './config/schema.ts';
import { isUnknown } from './config/unknown.ts';
import { metricsApis, nodeRoles, quotaRole } from './google-metrics.ts';
import { signingRole } from './plan/apis.ts';
import { monitoringRole } from './plan/monitoring.ts';
import { registryOf } from './plan/registry.ts';
import { withoutVersion } from './plan/secrets.ts';

/**
 * Says which roles an existing service account needs outside the stack. tutti does not grant them, because a destroy
 * would revoke them even if the account had them before.
 */
export function existingAccountNotes(config: StackConfig, environment: NodeJS.ProcessEnv): readonly string[] {
  const { serviceAccount, existingSecrets = {}, monitoredProjects = [], project, deploy } = config;
  if (serviceAccount === undefined) return [];
  const registry = deploy.kind === 'image' ? registryOf(deploy.image) : null;
  const roles = [...nodeRoles, ...(metricsApis(config, environment).length > 0 ? [quotaRole] : [])];
  const secrets = new Set(Object.values(existingSecrets).map(withoutVersion));
  const lines = [
    `tutti grants ${serviceAccount} roles only on the stack's own resources; make sure that it also has:`,
    ...roles.map((role) => `  ${role} on the project ${project}`),
    ...monitoredProjects.map((monitored) => `  ${monitoringRole} on the project ${monitored}`),
    ...(config.signTokens === true ? [`  ${signingRole} on itself`] : []),
    ...[...secrets].map((secret) => `  roles/secretmanager.secretAccessor on ${secret}`),
    ...(registry === null ? [] : [`  roles/artifactregistry.reader on the repository ${registry.repository}`]),
  ];
  return lines.some(isUnknown) ? [] : [lines.join('\n')];
}
