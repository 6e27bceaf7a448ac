import { groupBy } from '../../../lib/collections.ts';
import { clip } from '../../../lib/text/clip.ts';
import { nodesOf, sequencesOf, wholeFlowOf } from '../flow.ts';
import type { Plan } from '../plan.ts';
import { replaceTokens, withContent } from '../../syntax/expression-text.ts';
import { jsonValuesOf } from '../template/sent-values.ts';
import { actionAt } from '../template/fields.ts';
import { isSecretName } from '../../syntax/template.ts';
import { bareExpressions, expressionsIn } from '../template/used-variables.ts';
import { jsonSpelling, spellsBoolean } from '../../syntax/values/spelling.ts';
import { warning } from '../warning.ts';

/**
 * Up to version 0.5, nodes read a variable such as `True` correctly in conditions, but would write it into JSON as it is
 * spelled. For them, this returns the plan with JSON's spelling for the variables that go into JSON. Their expressions
 * know no spelling, so another variable is text if expressions only use it as text, or pass it on into a request.
 */
export function withJsonSpelling(plan: Plan): Plan {
  const { variables = [] } = plan;
  if (variables.every(({ text, isJson }) => !isJson || jsonSpelling(text) === text)) return plan;
  const values = sequencesOf(plan).flatMap((each) =>
    nodesOf(wholeFlowOf(each)).flatMap((node) => jsonValuesOf(actionAt(each, node))),
  );
  const inJson = new Set(values.map(({ placeholder }) => placeholder));
  const typed = new Set([...inJson, ...bareExpressions(plan)]);
  const isOnlyText = textUsesIn(plan, (source) => !typed.has(source));
  return {
    ...plan,
    variables: variables.map((each) => {
      if (!each.isJson || jsonSpelling(each.text) === each.text) return each;
      if (inJson.has(each.name)) return { ...each, text: jsonSpelling(each.text) };
      return { ...each, isJson: isOnlyText.get(each.name) !== true };
    }),
  };
}

/**
 * Up to version 0.5, `True` and `.5` were text. A plan that relies on that, as with `readOnly == "True"`, keeps its
 * meaning and gets a warning. A single use as a boolean or a number shows that the plan does not rely on it.
 */
export function withVariablesUsedAsText(plan: Plan): Plan {
  const { variables = [], warnings = [] } = plan;
  const respelled = variables.filter(({ text, isJson }) => isJson && jsonSpelling(text) !== text);
  if (respelled.length === 0) return plan;
  const isOnlyText = textUsesIn(plan, () => false);
  const copies = copiesIn(plan);
  const texts = respelled.filter(({ name }) => {
    const names = new Set([name]);
    // The set grows while it is read, which finds the copies of copies.
    for (const each of names) for (const { to } of copies.get(each) ?? []) names.add(to);
    const uses = [...names].flatMap((each) => isOnlyText.get(each) ?? []);
    return uses.length > 0 && !uses.includes(false);
  });
  if (texts.length === 0) return plan;
  return {
    ...plan,
    variables: variables.map((each) => (texts.includes(each) ? { ...each, isJson: false } : each)),
    warnings: [
      ...warnings,
      ...texts.map(({ name }) =>
        warning(
          'variable_stays_text',
          `variable:${name}`,
          `the variable ${clip(name)} stays text, also in JSON, because expressions use it only as text; put its value in quotes`,
        ),
      ),
    ],
  };
}

/**
 * Returns, for each name in the plan's expressions, whether they use it only as text. The answer decides what a plan
 * stores and sends, so its patterns stay those of version 0.8.0, although they miss `string (a)` and know no loops.
 */
function textUsesIn(plan: Plan, sentAsText: (source: string) => boolean): ReadonlyMap<string, boolean> {
  const texts = textNamesIn(plan);
  const booleans = new Set(plan.variables?.filter(({ text }) => spellsBoolean(text)).map(({ name }) => name));
  const isOnlyText = new Map<string, boolean>();
  for (const source of new Set(expressionsIn(plan))) {
    const code = replaceTokens(source, (token) => token.kind === 'string' && withContent(token, ''))
      .replace(/\bbool\([\w.\s]+\)|(?<![\w.])vars\./g, '')
      .replace(/[\w.]+\(?/g, (name) => (texts.has(name) || isSecretName(name) ? '""' : name));
    for (const { 0: name, index } of code.matchAll(/(?<![\w.])\w+/g)) {
      const [before, after] = [code.slice(0, index), code.slice(index + name.length)];
      // Booleans cannot be added, so a plus sign beside one joins texts.
      const isJoined = booleans.has(name) && (before.trimEnd().endsWith('+') || after.trimStart().startsWith('+'));
      const isArgument = beforeTextArgument.test(before) && /^\s*[)\],]/.test(after);
      const isPassedOn = isWholeResult(before, after) && sentAsText(source);
      const isText = isJoined || isArgument || isPassedOn || beforeText.test(before) || afterText.test(after);
      isOnlyText.set(name, isText && isOnlyText.get(name) !== false);
    }
  }
  return isOnlyText;
}

/** Lists the columns of CSV files, and the variables to which the plan or a step gives text. */
function textNamesIn(plan: Plan): ReadonlySet<string> {
  const { variables = [], tables = [], sets = [], scenarios } = plan;
  const columnsOf = (table: number): readonly string[] =>
    /\.[ct]sv$/i.test(tables[table]!.name) ? tables[table]!.columns : [];
  const names = new Set([
    ...sets.flatMap(({ name, table }) => columnsOf(table).map((column) => `${name}.${column}`)),
    ...scenarios.flatMap(({ data }) => (data === undefined ? [] : columnsOf(data.table))),
    ...sequencesOf(plan)
      .flatMap(({ steps }) => steps.flatMap(({ extract }) => extract))
      .flatMap(({ type, name }) => (type === 'jsonPath' ? [] : name)),
    ...assignmentsIn(plan).flatMap(({ name, value }) => (value.startsWith('"') && !copy.test(value) ? name : [])),
  ]);
  // A column hides a variable of the same name only in its own scenario.
  for (const { name, isJson } of variables) {
    if (isJson) names.delete(name);
    else names.add(name);
  }
  return names;
}

/** Returns whether a name is a whole expression, or a whole branch of `?:` outside any brackets. */
const isWholeResult = (before: string, after: string): boolean =>
  /(?:^|[?:])\s*$/.test(before) && /^\s*(?::[^)\]}]*)?$/.test(after);

const copy = /^"?\$\{([\w-]+)\}"?$/;

const assignmentsIn = (plan: Plan): readonly { readonly name: string; readonly value: string }[] =>
  sequencesOf(plan)
    .flatMap((each) => nodesOf(wholeFlowOf(each)))
    .flatMap((node) => (node.type === 'set' ? node.values : []));

/** Lists the copies that `set`, or the `with` of an include, makes of each variable. */
function copiesIn(plan: Plan): ReadonlyMap<string, readonly { readonly to: string }[]> {
  const copies = assignmentsIn(plan).flatMap(({ name, value }) => {
    const from = copy.exec(value)?.[1];
    return from === undefined ? [] : [{ from, to: name }];
  });
  return groupBy(copies, ({ from }) => from);
}

// In the code that these match, an empty string stands for any string.
const beforeText = /""\s*(?:[=!]=|\+)\s*$/;
/** Precedes an argument that is read as text, or a key of a response's JSON. */
const beforeTextArgument =
  /(?:\b(?:size|string|urlEncode|urlDecode|xmlEscape|base64|base64Url|hex|sha256|contains|startsWith|endsWith|indexOf|lastIndexOf|matches|split)\(|\.json[\w.]*\[)\s*$/;
const afterText = /^\s*(?:(?:[=!]=|\+|in\s*\[)\s*""|\.\w+\()/;
