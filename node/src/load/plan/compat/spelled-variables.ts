import { clip } from '../../../lib/text/clip.ts';
import { nodesOf, sequencesOf, wholeFlowOf } from '../flow.ts';
import type { Plan } from '../plan.ts';
import { celString } from '../template/expression-text.ts';
import { jsonValuesAt } from '../template/sent-values.ts';
import { expressionsIn } from '../template/used-variables.ts';
import { jsonSpelling } from '../values/spelling.ts';

/**
 * Up to version 0.5, nodes read a variable such as `True` correctly in conditions, but would write it into JSON as it is
 * spelled. For them, this returns the plan with JSON's spelling for the variables that go into JSON.
 */
export function withJsonSpelling(plan: Plan): Plan {
  const { variables = [] } = plan;
  if (variables.every(({ text, isJson }) => !isJson || jsonSpelling(text) === text)) return plan;
  const values = sequencesOf(plan).flatMap((each) =>
    nodesOf(wholeFlowOf(each)).flatMap((node) => jsonValuesAt(each, node)),
  );
  const inJson = new Set(values.map(({ placeholder }) => placeholder));
  return {
    ...plan,
    variables: variables.map((each) =>
      each.isJson && inJson.has(each.name) ? { ...each, text: jsonSpelling(each.text) } : each,
    ),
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
  const isOnlyText = new Map<string, boolean>();
  for (const source of new Set(expressionsIn(plan))) {
    const code = source.replace(new RegExp(celString, 'g'), '""').replace(/\bbool\([\w.\s]+\)|(?<![\w.])vars\./g, '');
    for (const { 0: name, index } of code.matchAll(/(?<![\w.])\w+/g)) {
      const isText = beforeText.test(code.slice(0, index)) || afterText.test(code.slice(index + name.length));
      isOnlyText.set(name, isText && isOnlyText.get(name) !== false);
    }
  }
  const texts = respelled.filter(({ name }) => isOnlyText.get(name));
  if (texts.length === 0) return plan;
  return {
    ...plan,
    variables: variables.map((each) => (texts.includes(each) ? { ...each, isJson: false } : each)),
    warnings: [
      ...warnings,
      ...texts.map(
        ({ name }) =>
          `the variable ${clip(name)} stays text, also in JSON, because expressions use it only as text; put its value in quotes`,
      ),
    ],
  };
}

// In the code that these match, an empty string stands for any string.
const beforeText = /(?:""\s*(?:[=!]=|\+)|\b(?:size|string|urlEncode|xmlEscape|base64|base64Url|hex|sha256)\()\s*$/;
const afterText = /^\s*(?:(?:[=!]=|\+|in\s*\[)\s*""|\.\w+\()/;
