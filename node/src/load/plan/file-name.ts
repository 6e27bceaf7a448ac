import { shortName } from './limits.ts';
import type { Plan } from './plan.ts';

/**
 * Notes the name of its file in a plan that has no name, as the title of its reports. The folder is left out, because
 * reports are passed around. Only YAML and JSON files count, since a path such as /dev/fd/63 says nothing about a plan.
 */
export function withFileName(plan: Plan, path = ''): Plan {
  const name = path.split(/[/\\]/).at(-1)!;
  return plan.metadata.name === null && /.\.(ya?ml|json)$/i.test(name) ? { ...plan, fileName: shortName(name)! } : plan;
}
