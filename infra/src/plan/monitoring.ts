import { googleRoleWaitSecs } from '../../../node/src/load/plan/monitoring.ts';
import type { GivenSettings } from './node-settings.ts';

/** The role that the nodes need on each of tutti:monitoredProjects. */
export const monitoringRole = 'roles/monitoring.viewer';

/** The keys of a stack that give its nodes roles for plans. */
interface Roles {
  readonly monitoredProjects?: readonly string[] | undefined;
  readonly signTokens?: boolean | undefined;
}

/** Adds the settings that let plans use these roles, and wait for them. A stack without any gets nothing new. */
export function withRoles(given: GivenSettings, { monitoredProjects = [], signTokens }: Roles): GivenSettings {
  if (monitoredProjects.length === 0 && signTokens !== true) return given;
  const added = {
    ...(monitoredProjects.length > 0 && { PLAN_GOOGLE_PROJECTS: monitoredProjects.join() }),
    PLAN_GOOGLE_ROLE_WAIT_SECS: String(googleRoleWaitSecs),
  };
  return { settings: { ...given.settings, ...added }, secretSettings: given.secretSettings };
}
