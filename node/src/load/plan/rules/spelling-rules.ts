import { groupBy } from '../../../lib/collections.ts';
import { clipWord } from '../../../lib/text/clip.ts';
import { type Reading, readingsIn } from '../../syntax/expression/readings.ts';
import { typedValue, type Value } from '../../syntax/expression/values.ts';
import { hasYamlSpelling, spellsBoolean } from '../../syntax/values/spelling.ts';
import { variableValue } from '../build/values.ts';
import type { DraftedDocument, PlanDraft } from '../draft/draft.ts';
import { allSteps } from '../draft/steps.ts';
import type { PlanTables } from '../files/read-tables.ts';
import type { Path, Violation } from '../problems.ts';

// An expression sees `True` as true, and `.5` as 0.5. Where the author may have meant the text, as in `flag == "True"`,
// the plan would compare or send something else than it seems to. So it has to say which of the two it means.

export interface PlacedExpression {
  readonly source: string;
  readonly ofResult: Reading;
}

/** Says what an ambiguous value is, and how to write each meaning. It quotes no number, which may be a secret. */
export function spellingAdvice(value: Value): string {
  const { text } = value;
  if (spellsBoolean(text)) return `${text} is a boolean; write ${text.toLowerCase()}, or '${text}' in quotes for text`;
  return typedValue(value) === null
    ? "it is null; write null, or '' for an empty text"
    : 'it is a number; write a plain one, such as 0.5 for .5, or put it in quotes for text';
}

/** Refuses the ambiguous values in `variables` and in `rows`. `expressions` are the valid ones of the plan. */
export function spellingViolations(
  document: DraftedDocument,
  data: PlanTables,
  expressions: readonly PlacedExpression[],
): readonly Violation[] {
  const variables = Object.entries(document.draft.variables ?? {})
    .filter(([, value]) => value != null)
    .map(([name, value]) => ({ name, value: variableValue(value, ['variables', name], document) }))
    .filter(({ value }) => hasYamlSpelling(value));
  const cells = spelledCells(document.draft, data);
  if (variables.length + cells.length === 0) return [];
  const readingsOf = followReadings(document.draft, expressions);
  return [
    ...variables
      .filter(({ name }) => readingsOf(name).some((reading) => reading !== 'typed'))
      .map(({ name, value }) => ({
        path: ['variables', name],
        message: `an expression may use this value as text, but ${spellingAdvice(value)}`,
      })),
    ...cells
      .filter(({ name }) => readingsOf(name).includes('compared'))
      .map(({ name, value, path }) => ({
        path,
        message: `an expression may compare ${clipWord(name)} with text, but in this row ${spellingAdvice(value)}`,
      })),
  ];
}

interface PlacedCell {
  readonly name: string;
  readonly value: Value;
  readonly path: Path;
}

/** Finds the first cell with a spelling of YAML in each column of the rows that the plan itself lists. */
function spelledCells({ scenarios }: PlanDraft, { sets, ofScenario, contents }: PlanTables): readonly PlacedCell[] {
  const owners = [
    ...sets.map(({ name, table, written }) => ({ prefix: `${name}.`, table, written, path: ['data', name] })),
    ...(scenarios ?? []).map(({ dataFile }, at) => ({
      prefix: '',
      table: ofScenario[at],
      written: dataFile,
      path: ['scenarios', at, 'dataFile'],
    })),
  ];
  return owners.flatMap(({ prefix, table, written, path }) => {
    const content = written?.rows == null ? undefined : contents[table ?? -1];
    if (content === undefined) return [];
    return content.columns.flatMap((column, at) => {
      const row = content.rows.findIndex((cells) => hasYamlSpelling(cells[at]!));
      return row === -1 ? [] : { name: prefix + column, value: content.rows[row]![at]!, path: [...path, 'rows', row] };
    });
  });
}

/** Returns a function that lists the readings of a value, and of the copies that `set`, `with` and `default` make of it. */
function followReadings(plan: PlanDraft, expressions: readonly PlacedExpression[]): (name: string) => Reading[] {
  const read = groupBy(
    expressions.flatMap(({ source, ofResult }) => readingsIn(source, ofResult)),
    ({ name }) => name,
  );
  const copies = groupBy(
    allSteps(plan).flatMap(({ step }) => [
      ...Object.entries(step.set ?? {}),
      ...(step.extract ?? []).map((each) => [each.name ?? '', each.default] as const),
    ]),
    ([, value]) => (typeof value === 'string' ? value : ''),
  );
  return (name) => {
    const names = new Set([name]);
    // The set grows while it is read, which finds the copies of copies.
    for (const each of names) for (const [copy] of copies.get(`\${${each}}`) ?? []) names.add(copy);
    return [...names].flatMap((each) => read.get(each) ?? []).map(({ reading }) => reading);
  };
}
