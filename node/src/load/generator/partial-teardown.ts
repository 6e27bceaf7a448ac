import { nodesOf, variablesSetIn, wholeFlowOf, flowOf } from '../plan/flow.ts';
import type { Extraction, FlowNode, NameValue, Plan, Scenario, Step } from '../plan/plan.ts';
import { actionAt, fieldsOf, readsOf, resultsOf, sentFields } from '../plan/steps.ts';
import { isCredentialName } from '../secrets/traffic-mask.ts';
import type { SharedValues } from './run-context.ts';
import { requestFieldsOf } from './scenario/users/request-fields.ts';
import { isLogin } from './scenario/users/logins.ts';

/**
 * Returns the part of the teardown that undoes a failed setup, or null if there is none. Any other step might delete
 * what belongs to others: the setup may have failed because a shop of that name already exists.
 */
export function partialTeardown(plan: Plan, values: SharedValues): Scenario | null {
  const { setup, teardown } = plan;
  if (setup === undefined || teardown === undefined) return null;
  const texts = new Map(values.map(({ name, text }) => [name, text]));
  const missing = variablesSetIn(plan, setup).filter((name) => !texts.has(name));
  // A login deletes nothing, and the other steps need it.
  const logins = teardown.steps.filter((step) => {
    const request = requestFieldsOf(plan, teardown, step);
    return /^(?:GET|POST)$/.test(request.method) && isLogin(step.name, request);
  });
  const flow = new Pruner(teardown, extractedIn(setup, texts), new Set(missing), logins).prune(flowOf(teardown));
  const acts = (node: FlowNode): boolean =>
    'step' in node ? !logins.includes(teardown.steps[node.step]!) : node.type === 'call';
  return nodesOf(flow).some(acts) ? { ...teardown, flow } : null;
}

const readBy = (value: NameValue): readonly string[] => readsOf(fieldsOf({ type: 'set', values: [value] }));

/** Lists the variables whose values are certain to come from a response or a call, directly or through `set`. */
function extractedIn(setup: Scenario, texts: ReadonlyMap<string, string>): Set<string> {
  const [extracted, doubtful] = [new Set<string>(), new Set<string>()];
  const isOwn = (name: string): boolean =>
    texts.has(name) && extracted.has(name) && !doubtful.has(name) && !isCredentialName(name);
  for (const node of nodesOf(wholeFlowOf(setup))) {
    const action = actionAt(setup, node);
    if (node.type === 'set') {
      // A list that collects ids begins empty.
      for (const each of node.values.filter(({ value }) => value !== '[]'))
        (readBy(each).some(isOwn) ? extracted : doubtful).add(each.name);
    } else for (const name of resultsOf(action)) (node.type === 'forEach' ? doubtful : extracted).add(name);
    for (const each of 'extract' in action ? action.extract : [])
      if (mayBeDefault(each, texts.get(each.name))) doubtful.add(each.name);
  }
  return new Set([...extracted].filter(isOwn));
}

const mayBeDefault = ({ default: json }: Extraction, text: string | undefined): boolean =>
  json !== undefined && (json.includes('${') || json === text || json === JSON.stringify(text));

/** Follows the setup's values through the teardown, and leaves out the steps that use none or lack one. */
class Pruner {
  readonly #teardown: Scenario;
  readonly #own: Set<string>;
  readonly #missing: Set<string>;
  readonly #logins: readonly object[];

  constructor(teardown: Scenario, own: Set<string>, missing: Set<string>, logins: readonly Step[]) {
    this.#teardown = teardown;
    this.#own = own;
    this.#missing = missing;
    this.#logins = logins;
  }

  prune(nodes: readonly FlowNode[]): readonly FlowNode[] {
    return nodes.flatMap((node) => this.#pruneNode(node));
  }

  #pruneNode(node: FlowNode): readonly FlowNode[] {
    const action = actionAt(this.#teardown, node);
    const fields = fieldsOf(action);
    if (readsOf(fields).some((name) => this.#missing.has(name))) return this.#leaveOut(node);
    // A header or a check does not say what a step acts on.
    const naming =
      'kind' in action && action.kind !== 'call'
        ? sentFields(action).filter(({ place }) => place !== 'header')
        : fields;
    const usesOwn = readsOf(naming).some((name) => this.#own.has(name));
    if (node.type === 'set') {
      for (const each of node.values)
        this.#note(
          [each.name],
          readBy(each).some((name) => this.#own.has(name)),
        );
      return [node];
    }
    if (!('steps' in node) && !usesOwn && node.type !== 'pause' && !this.#logins.includes(action))
      return this.#leaveOut(node);
    this.#note(resultsOf(action), usesOwn);
    if (!('steps' in node) || (node.type === 'scope' && usesOwn)) return [node];
    const steps = this.prune(node.steps);
    if (node.type === 'if') return [{ ...node, steps, else: this.prune(node.else) }];
    return steps.length === 0 ? this.#leaveOut(node) : [{ ...node, steps }];
  }

  #note(names: readonly string[], isOwn: boolean): void {
    for (const name of names) {
      this.#missing.delete(name);
      if (isOwn && !isCredentialName(name)) this.#own.add(name);
      else this.#own.delete(name);
    }
  }

  #leaveOut(node: FlowNode): readonly FlowNode[] {
    for (const each of nodesOf([node]))
      for (const name of resultsOf(actionAt(this.#teardown, each))) this.#missing.add(name);
    return [];
  }
}
