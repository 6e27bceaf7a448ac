import { authsOf } from '../auth.ts';
import { authFields, baseFields, nodeFields } from '../kinds/common-fields.ts';
import { type Declaration, type FieldTree, isDeclaration, isSent, type SentPlace, template } from '../kinds/declare.ts';
import { kindOf } from '../kinds/kinds.ts';
import type { Auth, FlowNode, Part, Plan, Scenario, Step } from '../plan.ts';
import { type Columns, namesIn } from '../../syntax/expression-text.ts';
import { placeholdersOf, scanRegexTemplate, scanTemplate, variablesOf } from '../../syntax/template.ts';

/** One text of a plan, with the meaning that its declaration gives it. */
export interface TextField extends Pick<Declaration, 'syntax' | 'place'>, Omit<Part, 'name' | 'value'> {
  /** The name of a header or of a field of a query or a form. Otherwise the key of the field. */
  readonly name: string;
  readonly value: string;
  /** The content of each `${...}`, or the whole of an expression. */
  readonly placeholders: readonly string[];
}

/** Matches a string in a JSON template, or a `${...}` that stands for a whole value, whose content it captures. */
export const jsonTemplateToken = /"(?:[^"\\]|\\.)*"|\$\{([^}]*)\}/g;

/** Turns a JSON template into JSON, in which each `${...}` is text. */
export const withQuotedVariables = (json: string): string =>
  json.replace(jsonTemplateToken, (token) => (token.startsWith('"') ? token : JSON.stringify(token)));

function placeholdersIn(text: string, syntax: Declaration['syntax']): readonly string[] {
  if (syntax === 'expression') return text === '' ? [] : [text];
  if (!text.includes('${')) return [];
  if (syntax !== 'json') return placeholdersOf((syntax === 'regex' ? scanRegexTemplate : scanTemplate)(text).parts);
  return (text.match(jsonTemplateToken) ?? [])
    .filter((token) => token.includes('${'))
    .flatMap((token) => placeholdersIn(token.startsWith('"') ? (JSON.parse(token) as string) : token, 'template'));
}

function fieldsIn(owner: object | null | undefined, tree: FieldTree): readonly TextField[] {
  return Object.entries(tree).flatMap(([key, entry]) =>
    [(owner as Record<string, unknown> | undefined)?.[key] ?? []].flat().flatMap((value): readonly TextField[] => {
      if (entry === null) return [];
      if (!isDeclaration(entry)) return fieldsIn(value, entry);
      if (typeof value !== 'string') return [];
      const { syntax, place } = entry;
      return [
        { name: key, ...(key === 'value' && owner), value, syntax, place, placeholders: placeholdersIn(value, syntax) },
      ];
    }),
  );
}

/** A plan never changes, and some questions are asked once for each pair of steps. */
function once<Owner extends object, Result>(work: (owner: Owner) => Result): (owner: Owner) => Result {
  const known = new WeakMap<Owner, Result>();
  return (owner) => known.get(owner) ?? known.set(owner, work(owner)).get(owner)!;
}

/** Lists the fields of a step, or those of a node of a flow without its step and its inner nodes. */
export const fieldsOf = once((action: Step | FlowNode): readonly TextField[] =>
  fieldsIn(action, 'kind' in action ? { ...kindOf(action).fields, ...baseFields } : nodeFields[action.type]),
);

/** Lists the fields of the request or the messages that a step sends, without general headers and `auth`. */
export const sentFields = (step: Step): readonly (TextField & { readonly place: SentPlace })[] =>
  fieldsOf(step).filter(isSent);

/** Lists the variables that a step or a node sets. */
export const resultsOf = once((action: Step | FlowNode): readonly string[] =>
  fieldsOf(action).flatMap(({ syntax, value }) => (syntax === 'variable' ? value : [])),
);

/** Returns the step of a node, or the node itself if it has none. */
export const actionAt = ({ steps }: Scenario, node: FlowNode): Step | FlowNode =>
  'step' in node ? steps[node.step]! : node;

export const authFieldsOf = (auth: Auth | undefined): readonly TextField[] => fieldsIn(auth, authFields);

export const generalHeaderFields = ({ headers }: Pick<Plan, 'headers'>): readonly TextField[] =>
  fieldsIn({ headers }, { headers: { value: template('header', null) } });

/** Lists what every request of a scenario has: the general headers and `auth`. */
export const generalFields = (plan: Plan, scenario: Scenario): readonly TextField[] => [
  ...generalHeaderFields(plan),
  ...authsOf(plan, scenario).flatMap(authFieldsOf),
];

/** Lists the variables that fields read, each once. */
export function readsOf(fields: readonly TextField[], columns?: Columns): readonly string[] {
  const namesOf = (variable: string, { syntax }: TextField): readonly string[] =>
    syntax === 'expression' ? namesIn(variable, columns).variables : variablesOf([{ variable }], columns);
  return [...new Set(fields.flatMap((field) => field.placeholders.flatMap((text) => namesOf(text, field))))];
}
