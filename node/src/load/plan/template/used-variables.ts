import { messageFieldsIn, namesIn, responseFieldsIn } from './expression-text.ts';
import { columnVariables, isRepeatedStep, nodesOf, sequencesOf, wholeFlowOf } from '../flow.ts';
import { withLiteralText } from './literal-text.ts';
import {
  formOf,
  type Assertion,
  type Auth,
  type Extraction,
  type FlowNode,
  type Plan,
  type RequestContent,
  type Scenario,
  type Step,
} from '../plan.ts';
import {
  isExpression,
  placeholdersOf,
  scanRegexTemplate,
  scanTemplate,
  variablesOf,
  type Template,
} from './template.ts';
import { kindOf, requestOf, bindingOf, bodiesOf, otherHeadersOf } from '../kinds/kinds.ts';
import { recordsOf } from '../metrics.ts';

/** Lists the variables that the plan uses anywhere, each once. */
export function variablesIn(plan: Plan): ReadonlySet<string> {
  const columns = columnVariables(plan);
  const ofExpressions = bareExpressions(plan).flatMap((text) => namesIn(text, columns).variables);
  return new Set([...templatesIn(plan).flatMap((each) => variablesOf(each, columns)), ...ofExpressions]);
}

/** Lists the variables that one scenario uses, also through general headers, `auth` and `pacing`. */
export const variablesReadBy = (
  { setup: _setup, teardown: _teardown, ...plan }: Plan,
  scenario: Scenario,
): ReadonlySet<string> => variablesIn({ ...plan, scenarios: [scenario] });

/** Returns whether a scenario has `onStart`, and reads none of these variables anywhere else. */
export function isUnreadAfterStart(plan: Plan, { onStart, ...scenario }: Scenario, names: Iterable<string>): boolean {
  if (onStart === undefined) return false;
  const rows = nodesOf(onStart).flatMap((node) => ('step' in node ? node.step : []));
  const later = variablesReadBy(plan, { ...scenario, steps: scenario.steps.filter((_, row) => !rows.includes(row)) });
  return [...names].every((name) => !later.has(name));
}

/** Lists the conditions of one node of a flow and the content of each `${...}` in it, without those of its inner nodes. */
export function placeholdersAt({ steps }: Scenario, node: FlowNode): readonly string[] {
  const step = 'step' in node ? steps[node.step]! : null;
  const bare = step ? stepExpressions(step) : nodeExpressions(node);
  const templates = step ? stepTemplates(step) : nodeTemplates(node);
  return [...new Set([...bare.filter((text) => text !== ''), ...templates.flatMap(placeholdersOf)])];
}

/** Lists the expressions in the templates of a plan. */
export function templateExpressions(plan: Plan): readonly string[] {
  const listed = (each: Plan): readonly string[] => templatesIn(each).flatMap(placeholdersOf).filter(isExpression);
  // A plan for nodes of version 0.1.0 lacks the escapes that tell text from expressions (`toLiteralFields`).
  return listed(plan).length === 0 ? [] : listed(withLiteralText(plan));
}

/** Lists the conditions of a plan, and the expressions in its templates. */
export const expressionsIn = (plan: Plan): readonly string[] => [
  ...bareExpressions(plan),
  ...templateExpressions(plan),
];

/** Lists the functions that the expressions of a plan call. */
export const functionsCalledIn = (plan: Plan): readonly string[] =>
  expressionsIn(plan).flatMap((text) => namesIn(text).calls);

/** Lists the fields of `response` that the conditions of a plan read. Elsewhere, `response` is an ordinary variable. */
export function responseFieldsReadIn(plan: Plan): readonly string[] {
  const conditions = wholeSequencesOf(plan).flatMap(({ steps, flow }) => [
    ...steps.filter((step) => bindingOf(step) === 'response').flatMap(expectationsOf),
    ...nodesOf(flow).flatMap((node) => (node.type === 'repeat' && isRepeatedStep(node) ? (node.until ?? []) : [])),
  ]);
  return conditions.flatMap(responseFieldsIn);
}

/** Lists the fields of `message` that the conditions of a plan read. Elsewhere, `message` is an ordinary variable. */
export function messageFieldsReadIn(plan: Plan): readonly string[] {
  const conditions = sequencesOf(plan)
    .flatMap(({ steps }) => steps)
    .flatMap((step) => [
      ...(bindingOf(step) === 'message' ? expectationsOf(step) : []),
      ...('until' in step && !('stream' in step) && bindingOf(step) !== 'event' ? [step.until] : []),
    ]);
  return conditions.flatMap(messageFieldsIn);
}

/** Lists the sequences of a plan, each with one flow from its `onStart` to its `onStop`. */
const wholeSequencesOf = (plan: Plan): readonly (Scenario & { readonly flow: readonly FlowNode[] })[] =>
  sequencesOf(plan).map((each) => ({ ...each, flow: wholeFlowOf(each) }));

const expectationsOf = ({ assertions }: Step): readonly string[] =>
  assertions.flatMap((each) => (each.type === 'expression' ? [each.expect] : []));

/** Lists the expressions that are written without `${}`, such as conditions. */
export function bareExpressions(plan: Plan): readonly string[] {
  return wholeSequencesOf(plan).flatMap(({ steps, flow, load = plan.load }) => [
    (load.model === 'concurrent' ? load.pacing?.expression : undefined) ?? '',
    ...steps.flatMap(stepExpressions),
    ...nodesOf(flow).flatMap(nodeExpressions),
  ]);
}

const stepExpressions = (step: Step): readonly string[] => [
  ...kindOf(step)
    .ownTextsOf(step)
    .conditions.map((each) => each ?? ''),
  ...(step.onMessage ?? []).map(({ when = '' }) => when),
  ...recordsOf(step).map(({ value }) => value),
  ...expectationsOf(step),
  step.thinkTime?.expression ?? '',
];

const nodeExpressions = (node: FlowNode): readonly string[] =>
  node.type === 'record' ? node.values.map(({ value }) => value) : [expressionOf(node)];

function expressionOf(node: FlowNode): string {
  if (node.type === 'if') return node.condition;
  if (node.type === 'pause') return node.expression ?? '';
  if (node.type === 'forEach') return node.in;
  return (node.type === 'repeat' ? node.until : null) ?? '';
}

function templatesIn(plan: Plan): readonly Template[] {
  const ofSequences = wholeSequencesOf(plan).flatMap(({ steps, flow, auth }) => [
    ...steps.flatMap(stepTemplates),
    ...nodesOf(flow).flatMap(nodeTemplates),
    ...authTemplates(auth),
  ]);
  return [...plan.headers.map(({ value }) => partsOf(value)), ...authTemplates(plan.auth), ...ofSequences];
}

const stepTemplates = (step: Step): readonly Template[] => [
  ...sentTemplates(step),
  ...otherHeadersOf(step).map(({ value }) => partsOf(value)),
  ...step.extract.flatMap((each) => [...extractionTemplates(each), ...jsonTexts(each.default ?? '').map(partsOf)]),
  ...step.assertions.flatMap(assertionTemplates),
];

function nodeTemplates(node: FlowNode): readonly Template[] {
  if (node.type === 'call') return jsonTexts(node.call.with).map(partsOf);
  return node.type === 'set' ? node.values.flatMap(({ value }) => jsonTexts(value).map(partsOf)) : [];
}

const partsOf = (text: string): Template => scanTemplate(text).parts;

const authTemplates = (auth: Auth | undefined): readonly Template[] =>
  [...Object.values<unknown>(auth ?? {}), ...formOf(auth).map(({ value }) => value)].flatMap((text) =>
    typeof text === 'string' ? [partsOf(text)] : [],
  );

/** Matches a string in a JSON template, or a `${...}` that stands for a whole value, whose content it captures. */
export const jsonTemplateToken = /"(?:[^"\\]|\\.)*"|\$\{([^}]*)\}/g;

function jsonTexts(json: string): readonly string[] {
  const tokens = json.includes('${') ? (json.match(jsonTemplateToken) ?? []) : [];
  return tokens
    .filter((token) => token.includes('${'))
    .map((token) => (token.startsWith('"') ? (JSON.parse(token) as string) : token));
}

/** Lists the templates of a step's own URL, headers and bodies. */
export function sentTemplates(step: Step): readonly Template[] {
  const { path = '', queryParams = [], headers = [] } = requestOf(step) ?? {};
  const bodies = bodiesOf(step).flatMap(({ body, content }) => [body ?? '', ...textsOf(content)]);
  const values = [...queryParams, ...headers].map(({ value }) => value);
  return [path, ...values, ...bodies].map(partsOf);
}

function textsOf(content: RequestContent | undefined): readonly string[] {
  switch (content?.type) {
    case undefined:
    case 'file':
      return [];
    case 'json':
      return jsonTexts(content.text);
    case 'form':
      return content.fields.flatMap(({ name, value }) => [name, value]);
    case 'multipart':
      return content.parts.flatMap(({ name, value, filename = '' }) => [name, value, filename]);
  }
}

function extractionTemplates(extraction: Extraction): readonly Template[] {
  switch (extraction.type) {
    case 'jsonPath':
      return [partsOf(extraction.jsonPath)];
    case 'regex':
      return [scanRegexTemplate(extraction.regex).parts];
    case 'css':
      return [partsOf(extraction.css)];
    case 'xpath':
      return [partsOf(extraction.xpath)];
    case 'url':
    case 'header':
    case 'cookie':
      return [];
  }
}

function assertionTemplates(assertion: Assertion): readonly Template[] {
  switch (assertion.type) {
    case 'bodyContains':
      return [partsOf(assertion.text)];
    case 'bodyMatches':
      return [scanRegexTemplate(assertion.regex).parts];
    case 'jsonPath':
    case 'xpath':
      return [assertion.path, assertion.expected ?? ''].map(partsOf);
    case 'headerExists':
      return [partsOf(assertion.expected ?? '')];
    case 'statusCode':
      return assertion.logged === undefined ? [] : [partsOf(assertion.logged)];
    case 'responseTime':
    case 'expression':
      return [];
  }
}
