import { orNull } from '../../../lib/or-null.ts';
import { clip } from '../../../lib/text/clip.ts';
import { checkExpression, type Place } from '../../plan/expression/check.ts';
import { columnVariables } from '../../plan/flow.ts';
import { planLimits } from '../../plan/limits.ts';
import type { Extraction, Plan, Scenario } from '../../plan/plan.ts';
import { withWrittenNames } from '../../plan/resolve/parameters.ts';
import { namesIn } from '../../plan/template/expression-text.ts';
import { isExpression, isSecretName, scanTemplate } from '../../plan/template/template.ts';
import type { SequenceUses, Use } from './variable-uses.ts';

/**
 * Warns of expressions that take text for a number or a time. The rules for plans do not follow types through `set`
 * and `variables`, because they would refuse plans that earlier releases ran.
 */
export function typeWarnings(plan: Plan, uses: readonly SequenceUses[]): readonly string[] {
  const ofSetup = uses.find(({ sequence }) => sequence === plan.setup)?.all ?? [];
  const checked = new Map<string, readonly string[]>();
  return uses.flatMap(({ sequence, all }) => {
    const sources = [...new Set(all.flatMap(({ placeholders }) => placeholders))].filter(isExpression);
    if (sources.length === 0) return [];
    const origins = textOrigins(plan, sequence, [...ofSetup, ...all]);
    const fields = new Map<string, string>();
    // The type check knows only variables, so a field that is always text stands in as one.
    const asVariable = (path: string): string => {
      const origin = origins.get(path);
      if (typeof origin !== 'string') return path;
      const name = path.replace(/\W/g, '__');
      fields.set(name, path);
      origins.set(name, origin);
      return name;
    };
    const mistaken = sources.flatMap((written) => {
      const source = written.replace(fieldPath, asVariable);
      const { variables } = namesIn(source);
      const texts = [...new Set(variables)].filter((name) => typeof origins.get(name) === 'string');
      if (texts.length === 0) return [];
      const key = JSON.stringify([source, variables.map((name) => String(origins.get(name)))]);
      if (!checked.has(key) && checked.size < planLimits.expressions)
        checked.set(key, misusedTexts(source, texts, origins));
      return checked.get(key) ?? [];
    });
    return [
      ...mistaken.map((name) =>
        describeMistake(sequence, clip(withWrittenNames(fields.get(name) ?? name)), origins.get(name)!),
      ),
      ...(sources.some(dropsSeconds)
        ? [
            `an expression in "${sequence.name}" calls getMilliseconds() on a duration, which leaves out the whole seconds; compare durations instead, as in now() - timestamp(began) < duration('1500ms')`,
          ]
        : []),
    ];
  });
}

/** Matches `order.times[0]`, without a method that is called on it. */
const fieldPath = /(?<!has\()\b(?!vars\.)[A-Za-z_]\w*(?:\.\w+\b(?!\()|\[\d+\])+/g;
const bindings = ['response', 'message', 'event'] as const;
const builtinNumbers: readonly string[] = ['timestamp', 'iteration', 'scenarioIteration', 'user'];

const dropsSeconds = (source: string): boolean =>
  /-\s*(?:[\w.]+|timestamp\([^()]*\))\s*\)\.getMilliseconds\(/.test(source) && !source.includes('getSeconds');

function describeMistake(sequence: Scenario, name: string, origin: string): string {
  if (origin === 'time')
    return `an expression in "${sequence.name}" uses ${name} as a time, but "set" stores a time as text; write timestamp(${name}) there`;
  const cause = builtinNumbers.includes(origin)
    ? `'\${${origin}}' in quotes makes it text; set it to '\${int(${origin})}'`
    : `it is text; write int(${name}) or double(${name}) there`;
  return `an expression in "${sequence.name}" uses ${name} as a number, but ${cause}`;
}

/** For each variable or field that is always text, the built-in number that it copies, `time`, or else `text`. Null for the others. */
type TextOrigins = ReadonlyMap<string, string | null>;

function textOrigins(plan: Plan, { data, sets = [] }: Scenario, uses: readonly Use[]): Map<string, string | null> {
  const origins = new Map<string, string | null>();
  const fieldsOf = new Map<string, readonly string[]>();
  const note = (name: string, origin: string | null): void => {
    // A variable that is written twice may have other fields the second time.
    for (const path of fieldsOf.get(name) ?? []) origins.delete(path);
    const earlier = origins.has(name) ? origins.get(name) : origin;
    origins.set(name, earlier === null || origin === null ? null : earlier === origin ? origin : 'text');
  };
  const noteValue = (name: string, json: string): void => {
    const fields = origins.has(name) ? [] : textFields(name, outlineOf(json));
    note(name, originOf(json, origins));
    for (const [path, text] of fields) note(path, originOf(JSON.stringify(text), origins));
    fieldsOf.set(
      name,
      fields.map(([path]) => path),
    );
  };
  const noteColumns = (names: Iterable<string>, table: number): void => {
    for (const name of names) note(name, /\.[ct]sv$/i.test(plan.tables![table]!.name) ? 'text' : null);
  };
  for (const { name, isJson } of plan.variables ?? []) note(name, isJson ? null : 'text');
  if (data !== undefined) noteColumns(plan.tables![data.table]!.columns, data.table);
  for (const set of sets) noteColumns(columnVariables(plan, [set]), plan.sets![set]!.table);
  for (const { node, step, writes } of uses) {
    if (node.type === 'forEach' || 'call' in (step ?? node)) for (const name of writes) note(name, null);
    if (node.type === 'set') for (const { name, value } of node.values) noteValue(name, value);
    for (const each of step?.extract ?? []) note(each.name, extractsText(each) ? 'text' : null);
  }
  return origins;
}

/** Returns a value of `set` with null for each variable without quotes, or null if it is no object or list. */
function outlineOf(json: string): unknown {
  if (!/^[[{]/.test(json)) return null;
  const outline = json.replace(/("(?:[^"\\]|\\.)*")|\$\{[^}]*\}/g, (_, quoted?: string) => quoted ?? 'null');
  // An expression without quotes has braces of its own, so the fields stay unknown.
  return orNull((): unknown => JSON.parse(outline));
}

function textFields(path: string, value: unknown): readonly (readonly [path: string, text: string])[] {
  if (typeof value === 'string') return [[path, value]];
  return Object.entries(value ?? {}).flatMap(([key, inner]) =>
    textFields(Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`, inner),
  );
}

const extractsText = (each: Extraction): boolean =>
  each.type !== 'jsonPath' &&
  each.type !== 'xpath' &&
  !('pick' in each && each.pick === 'all') &&
  /^"[^$]*"$/.test(each.default ?? '""');

/** Matches the calls that turn a number or a time into text. */
const textConversion = /^(?:string|formatDate)\((?:[^()]|\([^()]*\))*\)$/;

/** `json` is a value of `set`, in which a variable without quotes becomes a number if it looks like one. */
function originOf(json: string, origins: TextOrigins): string | null {
  if (!json.startsWith('"')) return null;
  const [first, ...rest] = scanTemplate(JSON.parse(json) as string).parts;
  if (typeof first !== 'object' || rest.length > 0) return 'text';
  const { variable } = first;
  if (origins.has(variable)) return origins.get(variable) === null ? null : 'text';
  if (builtinNumbers.includes(variable)) return variable;
  if (/^now\(\)(?:\s*[+-]\s*duration\([^()]*\))?$/.test(variable)) return 'time';
  return isSecretName(variable) || textConversion.test(variable) ? 'text' : null;
}

/** Returns the variables with which an expression has a type error as long as they are text, and none once converted. */
function misusedTexts(written: string, texts: readonly string[], origins: TextOrigins): readonly string[] {
  const { calls, variables } = namesIn(written);
  // An expression that asks for a type is prepared for several.
  if (calls.includes('type')) return [];
  const binding = bindings.find((name) => variables.includes(name) && !origins.has(name));
  const source = written.replace(/(?<!has\(|[\w.])vars\.(?=\w)/g, '');
  const fitsWith = (converted: readonly string[]): boolean => {
    const typeOf: Place['typeOf'] = (name) => {
      if (converted.includes(name)) return origins.get(name) === 'time' ? null : 'int';
      if (texts.includes(name)) return 'string';
      return builtinNumbers.includes(name) && !origins.has(name) ? 'int' : null;
    };
    return checkExpression(source, { binding, typeOf }).problems.length === 0;
  };
  if (fitsWith([])) return [];
  return [...texts.slice(0, maxSuspects).map((name) => [name]), texts].find(fitsWith) ?? [];
}

/** Each suspect costs a type check. */
const maxSuspects = 5;
