import { clip } from '../../../lib/text/clip.ts';
import type { Plan } from '../plan.ts';
import type { Gaps } from './table.ts';
import { type Mistake, placeOfTable } from '../mistake.ts';
import { nodesOf, wholeFlowOf } from '../flow.ts';
import { fieldsOf, generalFields } from '../template/fields.ts';
import { namesIn } from '../../syntax/expression-text.ts';
import { inExpression } from '../template/sent-values.ts';

/**
 * Finds the fields that a step sends as they are, although some rows lack them. A plan that reads such a field in an
 * expression is prepared for that. `position` is that of their table.
 */
export function missingFields(plan: Plan, position: number, gaps: Gaps | undefined): readonly Mistake[] {
  if (!gaps?.size) return [];
  const table = plan.tables![position]!;
  const sets = (plan.sets ?? []).filter((set) => set.table === position);
  const ofSets = sets.map(({ name }) => `${name}.`);
  const orWholeRows = sets[0] ? `, or send whole rows with json: '\${${sets[0].name}}'` : '';
  const readers = plan.scenarios.map((scenario) => {
    const prefixes = scenario.data?.table === position ? ['', ...ofSets] : ofSets;
    const columns = new Set(prefixes.flatMap((prefix) => table.columns.map((column) => prefix + column)));
    const placeholders = nodesOf(wholeFlowOf(scenario))
      .flatMap((node) => ('step' in node ? fieldsOf(scenario.steps[node.step]!) : fieldsOf(node)))
      .concat(generalFields(plan, scenario))
      // A row may have no body, as that of a GET has.
      .filter(({ place, value }) => place !== 'body' || !/^"?\$\{[^}]*\}"?$/.test(value))
      .flatMap((field) => field.placeholders);
    const computed = placeholders
      .filter((each) => !columns.has(each))
      .flatMap((each) => namesIn(each, columns).variables);
    return { prefixes, bare: new Set(placeholders), computed: new Set(computed) };
  });
  const sentAs = (column: string): string | undefined =>
    readers.flatMap(({ prefixes, bare, computed }) =>
      prefixes.map((prefix) => prefix + column).filter((name) => bare.has(name) && !computed.has(name)),
    )[0];
  return [...gaps].flatMap(([column, row]) => {
    const name = sentAs(column);
    if (name === undefined) return [];
    const message = `row ${row} of ${table.name} has no field "${clip(column)}"; give each row a value, such as null or "", or write \${string(${clip(inExpression(name))})} for an empty text${orWholeRows}`;
    return { ...placeOfTable(plan, position), message };
  });
}
