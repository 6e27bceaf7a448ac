import { contradictions } from './contradictions.ts';
import type { PlanTables } from './files/read-tables.ts';
import { TableRows } from './files/table.ts';
import { regexProblem } from './expressions.ts';
import { parseCustomHeaders } from './headers.ts';
import { keepOnlyLikelyVariables, withoutStrayOpenings, type LenientSyntax } from './literal-text.ts';
import type { DataTable } from './plan.ts';
import type { Finding, Path } from './problems.ts';
import { planLimits } from './limits.ts';
import { builtinVariables, isVariableName, scanTemplate, variablesOf } from './template.ts';
import { nearest } from '../../lib/nearest.ts';
import { at, entriesAt, listAt } from './raw-values.ts';
import { scanRegexTemplate } from './regex-template.ts';
import { headerFindings, requestFindings, requestTemplates, textsIn, type PlacedTemplate } from './request-rules.ts';
import { clip, parseDurationMs } from './units.ts';

/**
 * Checks the rules that involve several fields. It finds repeated names, mutually exclusive keys, and variables that no
 * step sets. It works on the raw document, even if that does not fit the schema, so that all problems are reported at
 * once.
 */
export function ruleFindings(root: unknown, data: PlanTables): readonly Finding[] {
  const scenarios = listAt(root, 'scenarios');
  const findings = duplicateNames(scenarios, ['scenarios'], () => null);
  findings.push(...regexFindings(scenarios));
  const generalHeaders = generalHeaderNames(at(root, 'config'));
  scenarios.forEach((scenario, index) =>
    findings.push(...scenarioFindings(scenario, ['scenarios', index], tableOf(data, index), generalHeaders)),
  );
  findings.push(...customHeaderFindings(at(root, 'config'), scenarios, data));
  const steps = scenarios.reduce<number>((sum, scenario) => sum + listAt(scenario, 'steps').length, 0);
  if (steps > planLimits.stepsInAll) {
    findings.push({
      path: ['scenarios'],
      at: 'key',
      message: `the plan has ${steps} steps in all; reduce them to ${planLimits.stepsInAll} or fewer`,
    });
  }
  return findings;
}

/** Returns undefined if the scenario has no data, and null if they cannot be read. */
function tableOf({ ofScenario, tables }: PlanTables, scenario: number): DataTable | null | undefined {
  const table = ofScenario[scenario];
  return typeof table === 'number' ? tables[table] : table;
}

/** A title above the names of the columns makes a file with another separator than commas look like a single column. */
function namesBelowTitle(table: DataTable | null | undefined): () => readonly string[] {
  let names: readonly string[] | null = null;
  if (table?.columns.length !== 1 || table.large !== undefined) return () => [];
  return () => (names ??= new TableRows(table).row(0)[0]!.text.split(/\s*[;\t|]\s*/));
}

function scenarioFindings(
  scenario: unknown,
  path: Path,
  table: DataTable | null | undefined,
  generalHeaders: readonly string[],
): Finding[] {
  const steps = listAt(scenario, 'steps');
  const findings = duplicateNames(steps, [...path, 'steps'], (index) => `Step ${index + 1}`);
  const known = table === null ? null : new Set<string>([...builtinVariables, ...(table?.columns ?? [])]);
  const everSet = new Map<string, number>();
  steps.forEach((step, index) => extractedNames(step).forEach((name) => everSet.set(name, everSet.get(name) ?? index)));
  const scope = { known, everSet, belowTitle: namesBelowTitle(table) };
  steps.forEach((step, index) => {
    const stepPath = [...path, 'steps', index];
    findings.push(...requestFindings(at(step, 'request'), [...stepPath, 'request'], generalHeaders));
    findings.push(...thinkTimeFindings(at(step, 'thinkTime'), [...stepPath, 'thinkTime']));
    findings.push(...contradictions(step, stepPath));
    findings.push(...duplicateNames(listAt(step, 'extract'), [...stepPath, 'extract'], () => null));
    for (const template of templatesOf(step, stepPath)) findings.push(...templateFindings(template, scope));
    extractedNames(step).forEach((name) => known?.add(name));
  });
  if (steps.length > 0 && steps.every((step) => at(step, 'cache') !== undefined)) {
    const message = 'all have a cache, so a user would send nothing after its first iteration; remove one "cache"';
    findings.push({ path: [...path, 'steps'], at: 'key', message });
  }
  return findings;
}

/** Returns the headers of `customHeaders` in either form, as far as they can be read. */
function customHeaders(config: unknown): readonly (readonly [name: string, value: unknown])[] {
  const written = at(config, 'customHeaders');
  if (typeof written !== 'string') return entriesAt(config, 'customHeaders');
  const parsed = parseCustomHeaders(written);
  return parsed.ok ? parsed.value.map(({ name, value }) => [name, value]) : [];
}

function generalHeaderNames(config: unknown): readonly string[] {
  const names = customHeaders(config).map(([name]) => name.toLowerCase());
  return at(config, 'traceparent') === true ? [...names, 'traceparent'] : names;
}

/** A general header may use what any scenario extracts. Steps that do not have the value yet are sent without it. */
function customHeaderFindings(config: unknown, scenarios: readonly unknown[], data: PlanTables): readonly Finding[] {
  const extracted = scenarios.flatMap((scenario) => listAt(scenario, 'steps').flatMap(extractedNames));
  const known = data.ofScenario.includes(null)
    ? null
    : new Set([...builtinVariables, ...extracted, ...data.tables.flatMap(({ columns }) => columns)]);
  const scope: Scope = { known, everSet: new Map(), belowTitle: () => [] };
  const path = ['config', 'customHeaders'];
  const isText = typeof at(config, 'customHeaders') === 'string';
  const ofValues = customHeaders(config).flatMap(([name, text]) =>
    typeof text === 'string'
      ? templateFindings({ path: isText ? path : [...path, name], text, lenient: 'text' }, scope)
      : [],
  );
  return [...headerFindings(entriesAt(config, 'customHeaders'), path), ...ofValues];
}

function thinkTimeFindings(thinkTime: unknown, path: Path): Finding[] {
  const min = durationAt(thinkTime, 'min');
  const max = durationAt(thinkTime, 'max');
  if (min === null || max === null || min <= max) return [];
  return [{ path: [...path, 'min'], message: 'is longer than max; swap them' }];
}

/**
 * Compiles each distinct expression once, up to a limit, because compiling is the most expensive part of the
 * validation.
 */
function regexFindings(scenarios: readonly unknown[]): Finding[] {
  const problems = new Map<string, string | null>();
  return placedRegexes(scenarios).flatMap(({ path, text }): Finding[] => {
    if (!problems.has(text)) {
      if (problems.size > planLimits.regexes) return [];
      problems.set(text, problems.size === planLimits.regexes ? tooManyRegexes : regexProblem(text));
    }
    const message = problems.get(text) ?? null;
    return message === null ? [] : [{ path, message }];
  });
}

const tooManyRegexes = `the plan has more than ${planLimits.regexes} different regular expressions; remove some`;

function placedRegexes(scenarios: readonly unknown[]): readonly { readonly path: Path; readonly text: string }[] {
  return scenarios.flatMap((scenario, index) =>
    listAt(scenario, 'steps').flatMap((step, position) =>
      ['extract', 'assertions'].flatMap((list) =>
        listAt(step, list).flatMap((item, place) => {
          const type = at(item, 'type');
          const text = type === 'bodyMatches' || type === 'regex' ? at(item, 'regex') : undefined;
          const path: Path = ['scenarios', index, 'steps', position, list, place, 'regex'];
          if (typeof text !== 'string') return [];
          return [{ path, text: type === 'regex' ? text : withoutStrayOpenings(text) }];
        }),
      ),
    ),
  );
}

/** By the type of an extraction or assertion, and the key. */
const lenientFields = new Map<string, LenientSyntax>([
  ['jsonPath.jsonPath', 'jsonPath'],
  ['jsonPath.path', 'jsonPath'],
  ['bodyContains.text', 'text'],
  ['bodyMatches.regex', 'regex'],
]);

/** Lists the fields of a step that can contain variables. */
function templatesOf(step: unknown, path: Path): readonly PlacedTemplate[] {
  const ofResponse = ['extract', 'assertions'].flatMap((list) =>
    listAt(step, list).flatMap((item, index) =>
      ['jsonPath', 'regex', 'css', 'path', 'expected', 'text'].flatMap((key) =>
        textsIn(at(item, key), [...path, list, index, key]).map((each) => {
          const type = at(item, 'type');
          const lenient = lenientFields.get(`${typeof type === 'string' ? type : ''}.${key}`);
          return { ...each, isRegex: key === 'regex', ...(lenient !== undefined && { lenient }) };
        }),
      ),
    ),
  );
  return [...requestTemplates(at(step, 'request'), [...path, 'request']), ...ofResponse];
}

/** The variables at some place of the plan. */
interface Scope {
  /** Null if the data cannot be read, so that any name may be a column. */
  readonly known: ReadonlySet<string> | null;
  /** The first step of the scenario that extracts each variable. */
  readonly everSet: ReadonlyMap<string, number>;
  readonly belowTitle: () => readonly string[];
}

function templateFindings(template: PlacedTemplate, scope: Scope): readonly Finding[] {
  const { path, at: place = 'value', isRegex = false, lenient } = template;
  const { known, everSet } = scope;
  if (!template.text.includes('${')) return [];
  const text =
    lenient === undefined
      ? template.text
      : keepOnlyLikelyVariables(template.text, lenient, [...everSet.keys(), ...(known ?? [])]);
  const { parts, problems } = isRegex ? scanRegexTemplate(text) : scanTemplate(text);
  const syntax = problems
    .slice(0, planLimits.problems)
    .map(({ fragment, message }) => ({ path, at: place, fragment, message }));
  const unknown = variablesOf(parts)
    .slice(0, planLimits.problems)
    .flatMap((name): Finding[] => {
      if (known === null || known.has(name) || !isVariableName(name)) return [];
      const steps = path[0] === 'config' ? 'no step' : 'no earlier step of the scenario';
      const asText = lenient === undefined ? '' : ` (for text, write $\${${clip(name)}})`;
      const message = `${steps} sets \${${clip(name)}}${asText}; ${variableHint(name, [...known], scope)}`;
      return [{ path, at: place, fragment: `\${${name}}`, message }];
    });
  return [...syntax, ...unknown];
}

function variableHint(name: string, known: readonly string[], { everSet, belowTitle }: Scope): string {
  const setBy = everSet.get(name);
  if (setBy !== undefined) return `step ${setBy + 1} extracts it, so use it only in later steps`;
  if (belowTitle().includes(name))
    return 'it is in the second row of the data; if the first row is a title, remove it, so that the names of the columns come first';
  if (/^[A-Z][A-Z0-9_]+$/.test(name)) return `to read an environment variable, write \${env.${clip(name)}}`;
  const near = nearest(name, known.slice(-planLimits.itemsPerList));
  return near === null ? `known variables: ${known.slice(0, 20).join(', ')}` : `did you mean \${${near}}?`;
}

function duplicateNames(items: readonly unknown[], path: Path, fallback: (index: number) => string | null): Finding[] {
  const first = new Map<string, number>();
  return items.flatMap((item, index): Finding[] => {
    const name = at(item, 'name') ?? fallback(index);
    if (typeof name !== 'string') return [];
    const earlier = first.get(name);
    first.set(name, earlier ?? index);
    if (earlier === undefined) return [];
    const message = `"${clip(name)}" is already the name of item ${earlier + 1} in this list; choose another name`;
    return [{ path: [...path, index, 'name'], message }];
  });
}

function extractedNames(step: unknown): readonly string[] {
  const names = listAt(step, 'extract').map((extraction) => at(extraction, 'name'));
  return names.filter((name) => typeof name === 'string');
}

export function durationAt(value: unknown, key: string): number | null {
  const written = at(value, key);
  if (typeof written !== 'number' && typeof written !== 'string') return null;
  const parsed = parseDurationMs(written);
  return parsed.ok ? parsed.value : null;
}
