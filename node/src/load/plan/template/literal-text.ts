import { clip } from '../../../lib/text/clip.ts';
import { editDistance } from '../../../lib/text/nearest.ts';
import { closingBrace, functionNames, namesIn } from '../../syntax/expression-text.ts';
import { mapSequences, sequencesOf, variablesKnownIn } from '../flow.ts';
import { baseFields } from '../kinds/common-fields.ts';
import { type FieldTree, lenientIn, type LenientSyntax } from '../kinds/declare.ts';
import { planLimits } from '../limits.ts';
import type { Plan, Scenario, Step } from '../plan.ts';
import { builtinVariables, isExpression, isSecretName, isVariableName } from '../../syntax/template.ts';
import { holdsContainer } from '../../syntax/values/spelling.ts';
import { identityOf, type Subject, type Warning, warning } from '../warning.ts';

/*
 * The Rust tool has no variables in `customHeaders`, `bodyContains`, `bodyMatches` and JSONPaths. In these lenient
 * fields, a `${` that does not begin a variable is therefore literal text. The parser escapes it, so that all templates
 * of a `Plan` follow the same rules. Pages are full of texts such as `${user.name}`, so `${...}` counts as an
 * expression here only if it calls a function, and all its functions and variables exist.
 */

/** A `${`, with the text up to its closing brace. `name` is null if there is no such brace. */
interface Opening {
  readonly name: string | null;
  readonly following: string;
  /** Returns whether the `${` begins an expression that calls a function and uses only existing variables. */
  readonly isCall: (isVariable: (name: string) => boolean) => boolean;
}

function openingAt(text: string, open: number, following: string, brace: string | undefined): Opening {
  const isCall: Opening['isCall'] = (isVariable) => {
    if (!following.includes('(')) return false;
    const close = closingBrace(text, open, planLimits.expressionLength);
    const source = close === -1 ? '' : text.slice(open + 2, close);
    const { calls, variables } = namesIn(source, { has: isVariable });
    return calls.length > 0 && calls.every((name) => functionNames.includes(name)) && variables.every(isVariable);
  };
  return { name: brace === '' ? null : following, following, isCall };
}

/** With a Unicode escape, a JSONPath means the same to code that does not read it as a template. */
export const escapes = { text: '$${', regex: '$${', jsonPath: '\\u0024{' } as const;
const openings = /\$\$\{|\$\{(?=([^}$]*)(\}?))/g;
const openingsInRegex = new RegExp(`\\\\[^]|${openings.source}`, 'g');
const quotedStrings = /'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"/g;

/** Escapes each `${` for which `isText` returns true. In a JSONPath, it looks only inside quotes. */
function escapeOpenings(text: string, syntax: LenientSyntax, isText: (opening: Opening) => boolean): string {
  const escapeIn = (part: string): string =>
    part.replace(
      syntax === 'regex' ? openingsInRegex : openings,
      (found, following: string, brace: string, at: number) => {
        if (found === '$${') return escapes[syntax];
        return found === '${' && isText(openingAt(part, at, following, brace)) ? escapes[syntax] : found;
      },
    );
  return syntax === 'jsonPath' ? text.replace(quotedStrings, escapeIn) : escapeIn(text);
}

/**
 * Escapes each `${...}` that is neither a variable nor a likely typo for a variable, so that validation refuses only
 * real mistakes. `names` are all variables of the scenario, including those that later steps set. `isColumn` says
 * whether a name begins with that of a data set.
 */
export function keepOnlyLikelyVariables(
  text: string,
  syntax: LenientSyntax,
  names: readonly string[],
  isColumn: (name: string) => boolean,
): string {
  let searches = 0;
  const isVariable = (name: string): boolean => names.includes(name) || isColumn(name) || isSecretName(name);
  return escapeOpenings(text, syntax, ({ following, isCall }) => {
    const word = following.trim();
    if (isVariable(word) || isCall(isVariable)) return false;
    // Searching for typos is slow, and validation lists no more problems than this anyway.
    if (++searches > planLimits.problems) return true;
    return !isNearMiss(word, names.slice(-planLimits.itemsPerList));
  });
}

/** Ordinary words that differ from a built-in name by one letter, and are not typos. */
const ordinaryWords = /^(?:use[ds]?|users|g?uid|uuids|iterations|timestamps)$/;

function isNearMiss(word: string, names: readonly string[]): boolean {
  const isWithin = (edits: number, written: string, name: string): boolean =>
    Math.abs(written.length - name.length) <= edits && editDistance(written.toLowerCase(), name.toLowerCase()) <= edits;
  const [, source, key] = /^([^.]*)\.(.*)$/s.exec(word) ?? [];
  const editsOfEnv = key === key?.toUpperCase() ? 1 : 0;
  if (source !== undefined && (isWithin(editsOfEnv, source, 'env') || isWithin(1, source, 'secret'))) return true;
  const builtins: readonly string[] = builtinVariables;
  return names.some((name) => isWithin(1, word, name) && !(builtins.includes(name) && ordinaryWords.test(word)));
}

/** Escapes each `${` of a regular expression that begins neither a name nor a call. */
export const withoutStrayOpenings = (regex: string): string =>
  escapeOpenings(regex, 'regex', ({ name, isCall }) => (name === null || isExpression(name)) && !isCall(() => true));

/** Escapes literal `${` in the lenient fields of a newly built plan, and adds a warning for each such field. */
export function withLiteralText(plan: Plan): Plan {
  const warnings = new Map<string, Warning>();
  const containers = (plan.variables ?? []).filter(holdsContainer).map(({ name }) => name);
  // A part of one of the plan's own lists or maps is never meant as text, so it becomes a call.
  // Unlike `string`, `dyn` also takes a list, a map and null.
  const withCalls = (text: string): string =>
    text.replace(/(?<![$\\])\$\{((\w+)(?:\.\w+|\[\d+\])+)\}/g, (found, part: string, name: string) =>
      containers.includes(name) ? `\${dyn(${part})}` : found,
    );
  const escaped = mapLenientFields(plan, (text, { syntax, isVariable, ...field }) =>
    escapeOpenings(withCalls(text), syntax, ({ name, isCall }) => {
      if ((name !== null && isVariable(name.trim())) || isCall(isVariable)) return false;
      if (warnings.size < planLimits.problems) {
        const found = literalWarning(field, isInsideWord(text, name) ? null : name);
        warnings.set(identityOf(found), found);
      }
      return true;
    }),
  );
  return warnings.size === 0 ? escaped : { ...escaped, warnings: [...warnings.values()] };
}

/** In a password such as `pa${ss}word`, even a plain name is a part of the secret. */
const isInsideWord = (text: string, name: string | null): boolean =>
  name !== null &&
  isVariableName(name) &&
  text.split(`\${${name}}`).some((piece, at) => (at === 0 ? /\w/.test(piece.slice(-1)) : /^\w/.test(piece)));

function literalWarning({ where, subject }: Pick<LenientField, 'where' | 'subject'>, name: string | null): Warning {
  // Quote only a plain name, because any other text may be part of a secret.
  if (name === null || !isVariableName(name))
    return warning(
      'stray_placeholder',
      subject,
      `${where} has a "\${" that does not begin a variable, so it stays text; if that is intended, write $\${ (here, an expression must call a function, as in \${string(n + 1)})`,
    );
  const shown = clip(name);
  const remedy = /^[A-Z][A-Z0-9_]+$/.test(name) ? `for an environment variable, write \${env.${shown}}; ` : '';
  return warning(
    'unknown_variable',
    `${subject}#${shown}`,
    `${where} has \${${shown}}, which is not a variable, so it stays text; ${remedy}if that is intended, write $\${${shown}}`,
  );
}

/** Returns whether the text has an unescaped `${` that matches. */
export function hasOpening(text: string, syntax: LenientSyntax, matches: (opening: Opening) => boolean): boolean {
  return [...text.matchAll(syntax === 'regex' ? openingsInRegex : openings)].some(
    ({ 0: found, 1: following = '', 2: brace, index }) =>
      found === '${' && matches(openingAt(text, index, following, brace)),
  );
}

export interface LenientField {
  readonly syntax: LenientSyntax;
  /** Names the field in warnings. */
  readonly where: string;
  readonly subject: Subject;
  readonly isVariable: (name: string) => boolean;
}

/** Returns the plan with the text of each lenient field changed. */
export function mapLenientFields(plan: Plan, change: (text: string, field: LenientField) => string): Plan {
  const isAmong = (names: readonly string[]): ((name: string) => boolean) => {
    const known = new Set(names);
    return (name) => known.has(name) || isSecretName(name);
  };
  const isInAnyScenario = isAmong(sequencesOf(plan).flatMap((each) => variablesKnownIn(plan, each)));
  const headers = plan.headers.map(({ name, value }) => ({
    name,
    value: change(value, {
      syntax: 'text',
      where: `${name} in customHeaders`,
      subject: `header:${name}`,
      isVariable: isInAnyScenario,
    }),
  }));
  const changeSteps = (scenario: Scenario): Scenario => {
    const isVariable = isAmong(variablesKnownIn(plan, scenario));
    const changeStep = (step: Step): Step => {
      const changeItem = <Item extends object>(item: Item, noun: string, list: 'extract' | 'assertions'): Item => {
        const field = {
          where: `${noun} of "${step.name}"`,
          subject: `step:*/${step.name}#${noun}`,
          isVariable,
        } as const;
        const entries = Object.entries(item).map(([key, value]: [string, unknown]) => {
          const syntax = lenientIn(item, (baseFields[list] as FieldTree)[key]);
          return [key, syntax ? change(value as string, { ...field, syntax }) : value];
        });
        return Object.fromEntries(entries) as Item;
      };
      return {
        ...step,
        extract: step.extract.map((each, at) => changeItem(each, `extraction ${at + 1}`, 'extract')),
        assertions: step.assertions.map((each, at) => changeItem(each, `assertion ${at + 1}`, 'assertions')),
      };
    };
    return { ...scenario, steps: scenario.steps.map(changeStep) };
  };
  return mapSequences({ ...plan, headers }, changeSteps);
}
