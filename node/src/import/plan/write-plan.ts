import {
  Document,
  isMap,
  isPair,
  isScalar,
  isSeq,
  type Node,
  Scalar,
  type ScalarTag,
  visit,
  YAMLMap,
  YAMLSeq,
} from 'yaml';
import { visibleText } from '../../lib/escape/terminal.ts';
import { planLimits } from '../../load/plan/limits.ts';
import { scanTemplate } from '../../load/syntax/template.ts';
import { mostFrequent } from '../../lib/collections.ts';
import { type Body, type Field, hasStandIn, type Request, standInComment } from '../http/request.ts';
import { Unquoted } from '../text/json.ts';
import { Names } from '../text/names.ts';
import { joined, placeholder } from '../text/templates.ts';
import {
  type Commented,
  type Draft,
  type DraftGroup,
  type DraftNode,
  type DraftScenario,
  type DraftStep,
  isMessage,
  stepsOf,
} from './draft-plan.ts';
import { credentialOriginsOf, ownHeaders, sharedAuth, sharedHeaders, type SharedRequest } from './shared-headers.ts';
import { withEscapedPlaceholders } from '../../load/parsing.ts';

/** Writes a JSON number with all its digits, or the variable that replaces the number, without quotes. */
const unquoted: ScalarTag = {
  tag: '!unquoted',
  default: true,
  identify: (value) => value instanceof Unquoted,
  resolve: (text) => text,
  stringify: ({ value }) => (value as Unquoted).text,
};

interface Shared extends SharedRequest {
  readonly names: Names;
  /** The variables that the plan and the scenario have set so far. */
  readonly variables: Set<string>;
}

export interface WrittenPlan {
  readonly text: string;
  /** The addresses that the steps name besides the base URL. */
  readonly otherBases: readonly string[];
  /** The steps by their path in the plan, such as `scenarios[0].steps[1]`. Inner steps come before their parent. */
  readonly steps: ReadonlyMap<string, DraftStep>;
}

/** Writes a draft as readable YAML, with a load of one iteration per second. */
export function writePlan(draft: Draft, baseUrl: string | undefined): WrittenPlan {
  const document = new Document(null, { customTags: [unquoted], aliasDuplicateObjects: false });
  const steps = requestsOf(draft.scenarios);
  const base = baseOf(draft);
  const headers = sharedHeaders(steps, base);
  const auth = sharedAuth(steps, base);
  const credentialOrigins = credentialOriginsOf(steps, base, headers);
  const writer = new StepWriter(document);
  const scenarioNames = new Names();
  const scenarios = draft.scenarios.map((scenario, index) => {
    const own = sharedAuth(requestsOf(scenario.steps), base);
    const variables = new Set([...(draft.variables?.keys() ?? []), ...(scenario.set?.keys() ?? [])]);
    const shared = { base, headers, auth: own, credentialOrigins, names: new Names(), variables };
    const list = writer.list(scenario.steps, `scenarios[${index}].steps`, shared, scenario.set);
    const name = scenarioNames.unique(shortName(scenario.name));
    return Object.assign(document.createNode({ name, auth: auth ? undefined : own, steps: list }), {
      spaceBefore: index > 0,
    });
  });
  document.contents = document.createNode({
    version: '1.0',
    metadata: { name: shortName(draft.name) },
    config: {
      baseUrl: baseUrl ?? base,
      duration: '30s',
      ...draft.config,
      customHeaders: mappingOf(headers),
      auth,
      credentialOrigins: unlessEmpty(credentialOrigins),
    },
    load: {
      model: 'rps',
      target: commented(new Scalar(1), 'iterations per second; raise this once the plan works', 'comment'),
    },
    variables: variablesOf(draft.variables),
    scenarios,
  });
  if (isMap(document.contents))
    for (const { key } of document.contents.items.slice(1)) if (isScalar(key)) key.spaceBefore = true;
  document.commentBefore = commentOf(draft.comments ?? []);
  const bases = new Set([
    ...steps.flatMap(({ request, auth }) => [request.base, URL.parse(auth?.tokenUrl ?? '')?.origin]),
    ...(draft.redirectOrigins ?? []),
  ]);
  const otherBases = [...bases].flatMap((each) => (each && each !== base && each !== baseUrl ? [each] : []));
  visit(document, {
    Scalar(_, node) {
      // In YAML's block style, a text of only line breaks is invisible and absorbs the empty line after it, so quote
      // it.
      if (typeof node.value === 'string' && /^\s*\n$/.test(node.value)) node.type = 'QUOTE_DOUBLE';
    },
  });
  const text = document.toString({ lineWidth: 0, singleQuote: true, doubleQuotedMinMultiLineLength: Infinity });
  return { text, otherBases, steps: writer.steps };
}

const requestsOf = (nodes: readonly DraftNode[]): readonly DraftStep[] =>
  stepsOf(nodes).filter((step) => !isMessage(step));

function variablesOf(variables: ReadonlyMap<string, Commented<string>> = new Map()): YAMLMap | undefined {
  const mapping = new YAMLMap();
  for (const [name, { value, comment }] of variables)
    mapping.set(name, commented(new Scalar(value), comment, 'comment'));
  return variables.size > 0 ? mapping : undefined;
}

/** Returns the base URL of the plan. */
export function baseOf({ base, scenarios }: Draft): string {
  const bases = stepsOf(scenarios).map(({ request }) => request.base);
  return base ?? mostFrequent(bases.filter(Boolean)) ?? placeholder('env.BASE_URL');
}

class StepWriter {
  readonly steps = new Map<string, DraftStep>();
  readonly #document: Document;

  constructor(document: Document) {
    this.#document = document;
  }

  /** `field` is the path of the list in the plan. `set` becomes its first step. */
  list(nodes: readonly DraftNode[], field: string, shared: Shared, set?: DraftScenario['set']): YAMLSeq {
    const list = new YAMLSeq();
    const add = (item: Node): void => {
      item.spaceBefore = list.items.length > 0;
      list.add(item);
    };
    const nextField = (): string => `${field}[${list.items.length}]`;
    if (set !== undefined && set.size > 0) add(this.#node({ set: variablesOf(set) }));
    for (const node of inParts(nodes)) {
      if ('steps' in node) {
        add(this.#group(node, nextField(), shared));
        continue;
      }
      const addPart = (item: Node): void => {
        this.steps.set(nextField(), node);
        add(item);
      };
      if (node.setBefore.size > 0) addPart(this.#node({ set: node.setBefore }));
      addPart(this.#step(node, nextField(), shared));
      if (node.setAfter.size > 0) addPart(this.#node({ set: node.setAfter }));
    }
    return list;
  }

  #group({ name: wanted, steps, isParallel, thinkTime: pause }: DraftGroup, field: string, shared: Shared): Node {
    const thinkTime = pause && this.#inline(pause);
    if (steps.length === 0) return this.#node({ thinkTime });
    const name = wanted && shared.names.unique(shortName(wanted));
    if (!isParallel) return this.#node({ name, steps: this.list(steps, `${field}.steps`, shared), thinkTime });
    // A step and its `set` steps must stay in the same branch.
    const branches = steps.map((node) => ('steps' in node || !hasSets(node) ? node : { steps: [node] }));
    return this.#node({ name, parallel: this.list(branches, `${field}.parallel`, shared), thinkTime });
  }

  #step(step: DraftStep, field: string, shared: Shared): Node {
    const { request, expectedStatus, inner = [] } = step;
    const status = expectedStatus === undefined ? [] : [{ type: 'statusCode', expected: expectedStatus }];
    // Messages about the step use the name that the plan has.
    step.baseName ??= shortName(step.name);
    step.name = shared.names.unique(shortName(step.name));
    for (const name of step.setBefore.keys()) shared.variables.add(name);
    const action = withTextAsRecorded(this.#node(this.#action(step, shared)) as YAMLMap, shared.variables);
    const extract = step.extract.map(({ value, comment, isConditional = false }) =>
      commented(this.#inline(shared.variables.has(value.name!) ? { ...value, keep: isConditional } : value), comment),
    );
    for (const name of [...step.extract.map(({ value }) => value.name!), ...step.setAfter.keys()])
      shared.variables.add(name);
    const node = this.#node({
      name: step.name,
      ...Object.fromEntries(action.items.map(({ key, value }) => [String(key), value])),
      extract: unlessEmpty(extract),
      assertions: unlessEmpty([...status, ...(step.assertions ?? [])].map((each) => this.#inline(each))),
      ...step.keys,
      steps: inner.length === 0 ? undefined : this.list(inner, `${field}.steps`, shared),
      thinkTime: step.thinkTime && this.#inline(step.thinkTime),
    });
    node.commentBefore = commentOf([...step.comments, ...(hasStandIn(request) ? [standInComment] : [])]);
    return node;
  }

  #action(step: DraftStep, shared: Shared): object {
    const { request, action } = step;
    const target = { ...targetOf(request, shared.base), headers: ownHeaders(step, shared) };
    const body = request.body === null ? {} : this.#body(request.body);
    return action?.(request, { target, body }, step) ?? { request: { method: request.method, ...target, ...body } };
  }

  #body(body: Body): object {
    // Only the `action` of a step knows how to write these.
    if (body.kind === 'socket' || body.kind === 'binary') return {};
    if (body.kind === 'text') return { body: body.text };
    if (body.kind === 'size') return { bodySize: `${Math.min(body.bytes, planLimits.bodyBytes)}B` };
    if (body.kind === 'json') return { json: withQuotes(this.#node(body.value)) };
    if (body.kind === 'multipart') return { multipart: body.fields.map((part) => this.#inline(part)) };
    const form = new Map<string, string[]>();
    for (const { name, value } of body.fields) form.set(name, [...(form.get(name) ?? []), value]);
    return { form: new Map([...form].map(([name, values]) => [name, values.length === 1 ? values[0] : values])) };
  }

  #node(value: unknown): Node {
    return this.#document.createNode(value, { aliasDuplicateObjects: false });
  }

  #inline(value: object): Node {
    return this.#document.createNode(value, { flow: true });
  }
}

const placesOfKeys = { path: 'path', queryParams: 'query', headers: 'header' } as const;

/** Escapes the recorded texts of a step that look like the placeholders of other tools, such as `{{id}}`. */
function withTextAsRecorded(action: YAMLMap, variables: ReadonlySet<string>): YAMLMap {
  visit(action, {
    Scalar(role, node, above) {
      if (role === 'key' || typeof node.value !== 'string') return;
      const key = String(above.filter(isPair)[1]?.key);
      const place = Object.entries(placesOfKeys).find(([name]) => name === key)?.[1] ?? 'body';
      node.value = withEscapedPlaceholders(node.value, place, variables);
    },
  });
  return action;
}

const hasSets = ({ setBefore, setAfter }: DraftStep): boolean => setBefore.size + setAfter.size > 0;

const unlessEmpty = <Item>(list: readonly Item[]): readonly Item[] | undefined => (list.length > 0 ? list : undefined);

/** Puts quotes around texts that begin with a variable. Without them, the text `5` would be sent as a number. */
function withQuotes<Item>(node: Item): Item {
  if (isMap(node)) for (const { value } of node.items) withQuotes(value);
  if (isSeq(node)) node.items.forEach(withQuotes);
  if (isScalar(node) && typeof node.value === 'string' && node.value.startsWith('${')) node.type = 'QUOTE_SINGLE';
  return node;
}

/** Divides a list that is too long for a plan into groups. */
function inParts(nodes: readonly DraftNode[]): readonly DraftNode[] {
  const sets = nodes
    .flatMap((node) => ('steps' in node ? [] : [node.setBefore, node.setAfter]))
    .filter(({ size }) => size > 0);
  // Leaves room for the `set` step at the start of a scenario.
  if (nodes.length + sets.length < planLimits.stepsPerScenario) return nodes;
  const size = sets.length === 0 ? planLimits.stepsPerScenario - 1 : Math.floor((planLimits.stepsPerScenario - 1) / 3);
  return Array.from({ length: Math.ceil(nodes.length / size) }, (_, part) => ({
    name: `part ${part + 1}`,
    steps: nodes.slice(part * size, (part + 1) * size),
  }));
}

/** Returns `path` and `queryParams`. A query with a repeated name, or a name without a value, stays in the path. */
function targetOf({ base, path, query }: Request, sharedBase: string): object {
  const whole = joined([base === sharedBase ? '' : base, path]) || '/';
  const queryParams = mappingOf(query);
  if (query.length === (queryParams?.size ?? 0) && !query.some(({ isFlag }) => isFlag))
    return { path: whole, queryParams };
  const encoded = (template: string): string =>
    scanTemplate(template)
      .parts.map((part) =>
        typeof part === 'string' ? encodeURIComponent(part.toWellFormed()) : placeholder(`urlEncode(${part.variable})`),
      )
      .join('');
  const pairs = query.map(({ name, value, isFlag }) =>
    isFlag ? encoded(name) : `${encodeURIComponent(name.toWellFormed())}=${encoded(value)}`,
  );
  return { path: `${whole}?${pairs.join('&')}` };
}

const mappingOf = (fields: readonly Field[]): Map<string, string> | undefined =>
  fields.length === 0 ? undefined : new Map(fields.map(({ name, value }) => [name, value]));

const shortName = (name: string): string =>
  visibleText(name.replace(/\s+/g, ' ').trim()).slice(0, 60).toWellFormed() || 'unnamed';

/** Escapes line breaks, so that text from the imported file cannot break out of a comment. */
const commentOf = (lines: readonly string[]): string | null =>
  lines.map((line) => ` ${visibleText(line)}`).join('\n') || null;

function commented(node: Node, text: string | undefined, where: 'comment' | 'commentBefore' = 'commentBefore'): Node {
  if (text !== undefined) node[where] = commentOf([text]);
  return node;
}
