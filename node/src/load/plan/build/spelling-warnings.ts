import { clip } from '../../../lib/text/clip.ts';
import { plainValue, typedValue } from '../expression/values.ts';
import { nodesOf, sequencesOf, wholeFlowOf } from '../flow.ts';
import type { Plan, Scenario } from '../plan.ts';
import type { Path } from '../problems.ts';
import { at } from '../raw-values.ts';
import { isContainer } from '../resolve/fields.ts';
import { jsonValuesAt, textValuesAt } from '../template/sent-values.ts';
import { placeholdersOf } from '../template/template.ts';
import { sentTemplates } from '../template/used-variables.ts';
import { type Warning, warning } from '../warning.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { variableValue } from './values.ts';

/** The name of a variable, and the keys that lead into it. */
type Reference = readonly string[];
const anyKey = '*';

/** Warns of values in list and map variables that are sent as text in another spelling, such as 2.0 as 2. */
export function spellingWarnings(plan: Plan, document: PlanDocument): readonly Warning[] {
  const changes = (value: unknown, path: Path, [key, ...rest]: Reference): boolean => {
    if (isContainer(value))
      return Object.entries(value).some(
        ([name, child]) =>
          (key === anyKey || key === name) &&
          changes(child, [...path, Array.isArray(value) ? Number(name) : name], rest),
      );
    if (key !== undefined || value == null) return false;
    const written = variableValue(value, path, document);
    return plainValue(typedValue(written)).text !== written.text;
  };
  const variables = at(document.value, 'variables');
  if (!isContainer(variables) || !Object.values(variables).some(isContainer)) return [];
  const sent = sequencesOf(plan).flatMap((sequence) => sentReferences(plan, sequence));
  const names = [...new Map(sent.map((keys) => [keys.join(), keys])).values()]
    .filter((keys) => keys.length > 1 && changes(variables, ['variables'], keys))
    .map(([name]) => name!);
  return [...new Set(names)].map((name) =>
    warning(
      'spelling_lost',
      `variable:${name}`,
      `a value inside the variable ${clip(name)} is sent without its spelling, so 1.10 becomes 1.1, 2.0 becomes 2, and True becomes true; to keep it, put the value in quotes`,
    ),
  );
}

/** Lists what the steps send as text, also by way of `forEach` and `set`. */
function sentReferences(plan: Plan, sequence: Scenario): readonly Reference[] {
  const copies = new Map<string, Reference>();
  const resolve = (source: string): Reference => {
    const [name = '', ...keys] = referenceIn(source);
    return (copies.get(name) ?? [name]).concat(keys);
  };
  return nodesOf(wholeFlowOf(sequence)).flatMap((node) => {
    if (node.type === 'forEach') copies.set(node.as, [...resolve(node.in), anyKey]);
    if (node.type === 'set')
      for (const { name, value } of node.values) copies.set(name, resolve(/^"?\$\{(.*)\}"?$/.exec(value)?.[1] ?? ''));
    if (!('step' in node)) return [];
    const step = sequence.steps[node.step]!;
    const typed = new Set(jsonValuesAt(sequence, node).map(({ placeholder }) => placeholder));
    const others = sentTemplates(step)
      .flatMap(placeholdersOf)
      .filter((each) => !typed.has(each));
    return [...textValuesAt(step, plan.headers), ...others].map(resolve);
  });
}

/** Reads an expression that only selects or encodes a value. Returns no keys for a calculation. */
function referenceIn(source: string): Reference {
  const path = source
    .trim()
    .replace(/^(?:urlEncode|xmlEscape|base64|base64Url|hex|sha256|string|dyn)\((.*)\)$/, '$1')
    .replace(/^randomElement\(([^()]*)\)/, `$1.${anyKey}`)
    .replace(/\.join\([^()]*\)$/, `.${anyKey}`)
    .replace(/\[(?:(\d+)|["']([\w-]+)["'])\]/g, '.$1$2')
    .replace(/\[[^[\]]*\]/g, `.${anyKey}`)
    .replace(/^vars\./, '');
  return /^[\w.*-]+$/.test(path) ? path.split('.') : [];
}
