import type { Mistake } from '../../plan/mistake.ts';
import type { Plan } from '../../plan/plan.ts';
import { variableUses } from '../variable-uses.ts';
import { loadMistakes } from './loads.ts';
import { sessionMistakes } from './sessions.ts';
import { typeMistakes } from './types.ts';
import { valueMistakes } from './values.ts';
import { columnMistakes } from './columns.ts';
import { variableMistakes } from './variables.ts';
import { settingMistakes } from './settings.ts';
import { placeholderMistakes } from './placeholders.ts';
import { requestMistakes } from './requests.ts';
import { jsonPathMistakes } from './json-paths.ts';
import { userRowMistakes } from './user-rows.ts';
import { laterRowMistakes } from './later-rows.ts';
import { queryMistakes } from './queries.ts';
import { splitMistakes } from './splits.ts';

/** Lists the reasons to refuse a built plan. */
export function findMistakes(plan: Plan): readonly Mistake[] {
  const uses = variableUses(plan);
  return [
    ...loadMistakes(plan),
    ...sessionMistakes(plan, uses),
    ...typeMistakes(plan, uses),
    ...valueMistakes(plan, uses),
    ...columnMistakes(plan, uses),
    ...variableMistakes(plan, uses),
    ...settingMistakes(plan),
    ...placeholderMistakes(plan),
    ...requestMistakes(plan),
    ...jsonPathMistakes(plan),
    ...userRowMistakes(plan, uses),
    ...laterRowMistakes(plan, uses),
    ...splitMistakes(plan, uses),
    ...queryMistakes(plan),
  ];
}
