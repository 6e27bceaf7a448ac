import { columnVariables, sequencesOf, variablesKnownIn } from '../../plan/flow.ts';
import {
  authFieldsOf,
  fieldsOf,
  generalHeaderFields,
  isSent,
  type SentPlace,
  type TextField,
} from '../../plan/steps.ts';
import { planLimits } from '../../plan/limits.ts';
import { environmentAdvice, ourExpressionFor } from '../../plan/text.ts';
import type { Plan, Scenario, Step } from '../../plan/plan.ts';
import { isCredentialName } from '../../secrets/traffic-mask.ts';
import type { Mistake } from '../../plan/mistake.ts';
import { sampleText, scanTemplate, builtinVariables, placeholdersOf } from '../../syntax/template.ts';

/** `graphql` is a body whose own variables look like `$name`. A value of `auth` counts as one of a `query`. */
type Place = 'path' | 'query' | 'header' | 'body' | 'graphql';
/** Returns the variable that a name stands for, which is `account.email` for the column `email` of a set. */
type FindVariable = (name: string) => string | undefined;

interface Syntax {
  /** Captures the name. */
  readonly pattern: RegExp;
  readonly places: readonly Place[];
  /** Returns whether a match is clearly a placeholder, although the plan has no such variable. */
  readonly isClear?: (match: RegExpExecArray, place: Place) => boolean;
}

/** A body may well hold a template for the target, as in "Hello {{name}}". */
const isOutsideBody = (_match: RegExpExecArray, place: Place): boolean => place !== 'body' && place !== 'graphql';

/** Any other word after a dollar sign may be part of a password, which a message must not quote. */
const isWholeCredential = ({ 0: found, 1: name = '', input }: RegExpExecArray, place: Place): boolean =>
  place === 'header' &&
  input.replace(/^\w+ /, '') === found &&
  /^[A-Z_]+$|^[a-z_]+$/.test(name) &&
  isCredentialName(name);

const everywhere: readonly Place[] = ['path', 'query', 'header', 'body', 'graphql'];

const syntaxes: readonly Syntax[] = [
  // Postman, Artillery, Hurl and ghz.
  {
    pattern: /\{\{ ?\.?(\$?[A-Za-z_][\w.-]{0,60})(?:\([\d, ]{0,20}\))? ?\}\}/g,
    places: everywhere,
    isClear: isOutsideBody,
  },
  // Gatling.
  { pattern: /#\{([A-Za-z_][\w.-]{0,60})\}/g, places: everywhere, isClear: isOutsideBody },
  // Shells and rust_loadtest. In OData's `$top=5`, the dollar sign belongs to the name of the parameter.
  {
    pattern: /(?<!\$|\{\{ ?)\$([A-Za-z_]\w{0,60})\b(?!=)/g,
    places: ['path', 'query', 'header', 'body'],
    isClear: isWholeCredential,
  },
  // OpenAPI and Python. After a word, the braces are a selection of fields, as in `user{id}`.
  {
    pattern: /(?<=^|[/=]|^Bearer )\{([A-Za-z_][\w.-]{0,60})\}/g,
    places: ['path', 'query', 'header'],
    isClear: (match, place) =>
      (place === 'path' && match.input[match.index - 1] === '/') || isWholeCredential(match, place),
  },
  // The documentation of APIs.
  { pattern: /(?<=\/):([A-Za-z_]\w{0,60})(?=[/?]|$)/g, places: ['path'] },
  { pattern: /<([A-Za-z_]\w{0,60})>/g, places: ['path', 'header'], isClear: isWholeCredential },
];

/** Finds placeholders in the syntax of other tools, such as `{{token}}` and `$id`, which tutti would send as text. */
export function placeholderMistakes(plan: Plan): readonly Mistake[] {
  const sequences = sequencesOf(plan);
  const anywhere = variablesOf(plan, sequences);
  return [
    ...mistakesIn({ keys: ['config', 'customHeaders'] }, 'customHeaders', generalHeaderFields(plan), anywhere),
    ...mistakesIn({ keys: ['config', 'auth'] }, 'auth', authFieldsOf(plan.auth), anywhere),
    ...sequences.flatMap((sequence) => [
      ...mistakesIn({ sequence, keys: ['auth'] }, 'auth', authFieldsOf(sequence.auth), variablesOf(plan, [sequence])),
      ...sequence.steps.flatMap((step) =>
        mistakesIn({ sequence, step }, step.name, fieldsOf(step), variablesOf(plan, [sequence], step)),
      ),
    ]),
  ];
}

/** Listing the variables of each step takes seconds in a large plan, so this waits until one is looked up. */
function variablesOf(plan: Plan, sequences: readonly Scenario[], before?: Step): FindVariable {
  const list = (): ReadonlyMap<string, string> => {
    // The setup and the teardown get no rows.
    const columns = sequences.some((each) => plan.scenarios.includes(each)) ? [...columnVariables(plan)] : [];
    // In another syntax, this word never means tutti's number of a user.
    const own = sequences.flatMap((each) => variablesKnownIn(plan, each, before).filter((name) => name !== 'user'));
    return new Map([
      ...columns.map((name) => [name.slice(name.indexOf('.') + 1), name] as const),
      ...[...columns, ...own].map((name) => [name, name] as const),
    ]);
  };
  let variables: ReadonlyMap<string, string> | undefined;
  return (name) => (variables ??= list()).get(name);
}

function placeOf(place: SentPlace, text: string): Place {
  if (place === 'path' || place === 'header') return place;
  if (place === 'query') return /^\s*(?:query|mutation)\b.*\{/s.test(text) ? 'graphql' : place;
  return /"query"|^\s*(?:query|mutation)\b/.test(text) ? 'graphql' : 'body';
}

function mistakesIn(
  where: Omit<Mistake, 'message'>,
  sender: string,
  fields: readonly TextField[],
  find: FindVariable,
): readonly Mistake[] {
  const mistakes = new Map<string, Mistake>();
  for (const field of fields.filter(isSent).filter(({ place }) => place !== 'name')) {
    const place = placeOf(field.place, field.value);
    for (const match of placeholdersIn(field.value, place, find)) {
      if (mistakes.size === planLimits.problems) return [...mistakes.values()];
      const [fragment] = match;
      const message = `"${sender}" sends the text ${fragment} (for the text, write ${asText(fragment)}); ${remedyFor(match, place, find)}`;
      mistakes.set(fragment, { ...where, fragment, message });
    }
  }
  return [...mistakes.values()];
}

const asText = (placeholder: string): string => `\${'${placeholder}'}`;

/** Returns a template that sends the same as this one, and is not refused for what looks like a placeholder. */
export function withEscapedPlaceholders(template: string, place: SentPlace, variables: ReadonlySet<string>): string {
  const find: FindVariable = (name) =>
    name !== 'user' && (variables.has(name) || builtinVariables.some((each) => each === name)) ? name : undefined;
  const found = new Map(
    [...placeholdersIn(template, placeOf(place, template), find)].map((each) => [each.index, each[0]]),
  );
  if (found.size === 0) return template;
  let offset = 0;
  const parts = scanTemplate(template).parts.map((part) => {
    const start = offset;
    offset += typeof part === 'string' ? part.length : 1;
    if (typeof part !== 'string') return `\${${part.variable}}`;
    let [text, at] = ['', 0];
    const literal = (end?: number): string => part.slice(at, end).replaceAll('${', '$$${');
    for (const [index, fragment] of [...found].sort(([one], [other]) => one - other)) {
      // After a dollar sign, the expression would read as `$${`.
      if (index < start + at || index >= offset || part[index - start - 1] === '$') continue;
      text += literal(index - start) + asText(fragment);
      at = index - start + fragment.length;
    }
    return text + literal();
  });
  return parts.join('');
}

/** Finds the placeholders in the text around the `${...}` of a template, each of which counts as one character. */
function* placeholdersIn(template: string, place: Place, find: FindVariable): Generator<RegExpExecArray> {
  const { parts } = scanTemplate(template);
  const text = sampleText(parts, '\0');
  for (const { pattern, isClear } of syntaxes.filter(({ places }) => places.includes(place)))
    for (const match of text.matchAll(pattern)) {
      const name = match[1]!;
      if (find(name) === undefined) {
        if (isClear?.(match, place) === true) yield match;
      }
      // A body that has both spellings, as a Cypher query with its parameters does, means both.
      else if (!isKeyOfJson(match) && !(place === 'body' && placeholdersOf(parts).includes(name))) yield match;
    }
}

/** JSON Schema and MongoDB have keys such as `"$id"`. */
const isKeyOfJson = ({ 0: found, index, input }: RegExpExecArray): boolean =>
  found.startsWith('$') && /^" ?:/.test(input.slice(index + found.length, index + found.length + 3));

function remedyFor({ 1: written = '', index }: RegExpExecArray, place: Place, find: FindVariable): string {
  const variable = find(written);
  if (variable !== undefined) return `for the value of the variable, write \${${variable}}`;
  if (place === 'path' && index === 0 && /url|host/i.test(written))
    return 'the path is joined to config.baseUrl, so leave that text out';
  const [, ofEnvironment] = /^\$?(?:env|processEnvironment|process\.env)\.([A-Za-z_]\w*)$/.exec(written) ?? [];
  if (ofEnvironment !== undefined) return environmentAdvice(ofEnvironment);
  if (written.startsWith('$')) {
    const ours = ourExpressionFor(written.slice(1));
    return ours === undefined ? 'use one of the functions in docs/reference/expressions.md' : `write \${${ours}}`;
  }
  const name = written.replace(/\W/g, '_');
  if (isCredentialName(name)) return environmentAdvice(name.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase());
  return `write \${${name}}, and give ${name} a value under "variables", or extract it in an earlier step`;
}
