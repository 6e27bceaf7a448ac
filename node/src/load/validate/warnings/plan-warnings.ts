import { skippedBaselines } from '../../judge/thresholds/index.ts';
import { planLimits } from '../../plan/limits.ts';
import type { Plan } from '../../plan/plan.ts';
import { schedulesOf } from '../../plan/schedules.ts';
import { columnWarnings } from './column-warnings.ts';
import { configWarnings } from './config-warnings.ts';
import { dataWarnings } from './data-warnings.ts';
import { jsonPathWarnings } from './json-path-warnings.ts';
import { loadWarnings } from './load-warnings.ts';
import { requestWarnings } from './request-warnings.ts';
import { sessionWarnings } from './session-warnings.ts';
import { thresholdWarnings } from './threshold-warnings.ts';
import { typeWarnings } from './type-warnings.ts';
import { valueWarnings } from './value-warnings.ts';
import { variableUses } from './variable-uses.ts';
import { variableWarnings } from './variable-warnings.ts';
import { distinctWarnings, type Warning, warning } from '../../plan/warning.ts';
import { laterRowWarnings } from './later-rows.ts';

/**
 * Lists warnings about a valid plan that will probably not work as intended, beginning with those that it already has.
 * They end up in logs and reports, so they name steps, variables and files, but quote no value.
 */
export function planWarnings(plan: Plan): readonly Warning[] {
  const uses = variableUses(plan);
  const all = distinctWarnings([
    ...(plan.warnings ?? []),
    ...skippedBaselines(plan),
    ...schedulesOf(plan).flatMap((schedule) => loadWarnings(plan, schedule)),
    ...sessionWarnings(plan, uses),
    ...typeWarnings(plan, uses),
    ...valueWarnings(plan, uses),
    ...columnWarnings(plan, uses),
    ...variableWarnings(plan, uses),
    ...configWarnings(plan),
    ...thresholdWarnings(plan),
    ...requestWarnings(plan),
    ...jsonPathWarnings(plan),
    ...dataWarnings(plan),
    ...laterRowWarnings(plan, uses),
  ]);
  if (all.length <= planLimits.problems) return all;
  return [
    ...all.slice(0, planLimits.problems),
    warning('more_plan_warnings', 'run', 'further warnings are not listed; fix these first'),
  ];
}

/** Returns the plan with all its warnings, which commands and reports then only have to show. */
export function withWarnings(plan: Plan): Plan {
  const warnings = planWarnings(plan);
  return warnings.length === 0 ? plan : { ...plan, warnings };
}
