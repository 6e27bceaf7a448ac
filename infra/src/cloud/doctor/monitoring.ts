import type { StackConfig } from '../../config/schema.ts';
import { monitoringRole } from '../../plan/monitoring.ts';
import type { CloudContext } from '../command.ts';
import { checked, type Diagnosis, missing, ok, unknown } from './diagnosis.ts';
import { grantCommand } from './rights.ts';

const adminRole = 'roles/resourcemanager.projectIamAdmin';
const needed = ['resourcemanager.projects.getIamPolicy', 'resourcemanager.projects.setIamPolicy'];

/** Checks that the user may let the nodes read the metrics of other projects. ./rights.ts covers the stack's own. */
export async function monitoringFindings(
  { facts }: Pick<CloudContext, 'facts'>,
  { monitoredProjects = [], project: own, serviceAccount }: StackConfig,
): Promise<readonly Diagnosis[]> {
  if (serviceAccount !== undefined) return [];
  const check = (project: string): Promise<readonly Diagnosis[]> =>
    checked(facts.grantedPermissions(project, needed), (granted) => {
      const [what, grant] = [`metrics of ${project}`, grantCommand(project, adminRole)];
      if (granted === null) return unknown(what, `cannot tell whether you may grant ${monitoringRole} there`, grant);
      if (needed.every((permission) => granted.includes(permission)))
        return ok(what, `you may grant ${monitoringRole}`);
      const instead = 'or use an account that has it already (tutti:serviceAccount)';
      return missing(what, `you need ${adminRole} there to grant the nodes ${monitoringRole}; ${instead}`, grant);
    });
  return (await Promise.all(monitoredProjects.filter((project) => project !== own).map(check))).flat();
}
