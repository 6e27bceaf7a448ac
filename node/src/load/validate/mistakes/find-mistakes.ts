import type { Mistake } from '../../plan/mistake.ts';
import { missingFields, headerAsData } from '../../plan/text.ts';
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
import { rowsOf } from '../table-rows.ts';

/** Lists the reasons to refuse a built plan. It reads a large file only if the plan has the file's location. */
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
    ...mistakesInLargeFiles(plan),
  ];
}

/** The parser checks the small files. */
const mistakesInLargeFiles = (plan: Plan): readonly Mistake[] =>
  (plan.tables ?? []).flatMap((table, position) => {
    if (table.large === undefined) return [];
    if (table.large.format !== 'csv') return missingFields(plan, position, () => rowsOf(table, plan)?.gaps);
    const rows = table.large.columns ? rowsOf(table, plan) : null;
    return rows === null ? [] : headerAsData(plan, position, rows);
  });
