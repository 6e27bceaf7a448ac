import { googleRoleWaitSecs } from '../../../node/src/load/plan/monitoring.ts';
import type { GivenSettings } from './node-settings.ts';

/** The role that the nodes need on each of tutti:monitoredProjects. */
export const monitoringRole = 'roles/monitoring.viewer';

/** Adds the settings that let plans read the metrics of these projects. A stack without any gets nothing new. */
export function withMonitoredProjects(given: GivenSettings, projects: readonly string[] = []): GivenSettings {
  if (projects.length === 0) return given;
  const added = { PLAN_GOOGLE_PROJECTS: projects.join(), PLAN_GOOGLE_ROLE_WAIT_SECS: String(googleRoleWaitSecs) };
  return { settings: { ...given.settings, ...added }, secretSettings: given.secretSettings };
}
