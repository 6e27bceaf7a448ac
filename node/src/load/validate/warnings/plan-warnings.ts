import { skippedBaselines } from '../../judge/baseline/index.ts';
import { planLimits } from '../../plan/limits.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import { schedulesOf } from '../../plan/schedules.ts';
import { dataWarnings } from './data-warnings.ts';
import { loadWarnings } from './load-warnings.ts';
import { distinctWarnings, type Warning, warning } from '../../plan/warning.ts';
import { sequencesOf } from '../../plan/flow.ts';
import { requestOf } from '../../plan/steps.ts';

/**
 * Lists advice on a valid plan, beginning with the warnings that it already has. They end up in logs and reports, so
 * they name steps, variables and files, but quote no value.
 */
export const planWarnings = (plan: Plan): readonly Warning[] =>
  distinctWarnings([
    ...(plan.warnings ?? []),
    ...skippedBaselines(plan),
    ...schedulesOf(plan).flatMap((schedule) => loadWarnings(plan, schedule)),
    ...dataWarnings(plan),
    ...(plan.headers.some(isContentType)
      ? []
      : sequencesOf(plan).flatMap(({ steps }) => steps.flatMap(withoutContentType))),
  ]).slice(0, planLimits.problems);

/** Returns the plan with all its warnings, which commands and reports then only have to show. */
export function withWarnings(plan: Plan): Plan {
  const warnings = planWarnings(plan);
  return warnings.length === 0 ? plan : { ...plan, warnings };
}

/** Adds the advice on the syntax of queries. Most plans never need that parser, so it is loaded here. */
export async function withQueryWarnings(plan: Plan): Promise<Plan> {
  if (plan.monitoring === undefined) return plan;
  const { queryWarnings } = await import('./query-warnings.ts');
  const warnings = [...(plan.warnings ?? []), ...plan.monitoring.queries.flatMap(queryWarnings)];
  return warnings.length === 0 ? plan : { ...plan, warnings };
}

function withoutContentType(step: Step): readonly Warning[] {
  const { name } = step;
  const { body = null, headers = [], withoutHeaders = [] } = requestOf(step) ?? {};
  if (body === null || headers.some(isContentType) || withoutHeaders.includes('content-type')) return [];
  const [kind, key] = /^\s*[{[]/.test(body) ? ['JSON', 'json'] : /^[^\s=&<]+=\S*$/.test(body) ? ['a form', 'form'] : [];
  if (kind === undefined) return [];
  return [
    warning(
      'missing_content_type',
      `step:*/${name}`,
      `"${name}" sends ${kind} without a Content-Type, which many servers refuse; add the header, or write the body under "${key}"`,
    ),
  ];
}

const isContentType = ({ name }: { readonly name: string }): boolean => name.toLowerCase() === 'content-type';
