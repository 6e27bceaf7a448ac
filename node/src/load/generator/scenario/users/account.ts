import { hash } from 'node:crypto';
import { childrenOf, columnVariables, wholeFlowOf } from '../../../plan/flow.ts';
import type { FlowNode, NameValue, Plan, Scenario } from '../../../plan/plan.ts';
import { isRandom, namesIn } from '../../../syntax/expression-text.ts';
import { isExpression, scanTemplate, variablesOf } from '../../../syntax/template.ts';
import { parseMethodValue } from '../../../syntax/values/methods.ts';
import type { Variables } from '../values/variables.ts';
import { accountField, type Login } from './logins.ts';
import { jsonFields } from './request-fields.ts';

/** The account that one user logs in to in one scenario. */
export interface Account {
  /** Equal for the scenarios in which the user sends the same login. */
  readonly key: string;
  /** Equal for the scenarios that prepare the session alike. Null if any session of the account will do. */
  readonly preparation: string | null;
  /** By row, a key for each shared step of the login, which is equal in the scenarios that send the same request. */
  readonly stepKeys: ReadonlyMap<number, string>;
  readonly mayUseSharedCookies: boolean;
}

/** Marks a value that is not known before the iteration runs. */
const unknown = '\0';
/** Marks an unknown value that also differs each time it is worked out. */
const changing = '\0changing';
const changingVariables = ['timestamp', 'iteration', 'scenarioIteration', 'uuid', 'newUuid'];
const maxTextLength = 1_000;

/** Returns a function that finds the account from the variables with which a user first begins the scenario. */
export function compileAccount(plan: Plan, scenario: Scenario, login: Login): (variables: Variables) => Account {
  const { accountRows, session, preparingRows, sharedSteps, mayUseSharedCookies } = login;
  if (accountRows.length === 0) {
    const own = {
      key: `scenario ${plan.scenarios.indexOf(scenario)}`,
      preparation: null,
      stepKeys: new Map(),
      mayUseSharedCookies,
    };
    return () => own;
  }
  const columns = columnVariables(plan);
  return (variables) => {
    const preview = new LoginPreview(scenario, login, columns, variables);
    preview.follow(wholeFlowOf(scenario), '');
    const { requests } = preview;
    const rows = [...sharedSteps.keys()];
    const repeatsBefore = (row: number): number =>
      rows.filter((at) => at < row && requests[at] === requests[row]).length;
    return {
      key: [session, scenario.cookies, ...accountRows.map((row) => requests[row])].join(),
      preparation: preparingRows?.map((row) => requests[row]).join() ?? null,
      stepKeys: new Map(rows.map((row) => [row, `${requests[row]!} ${repeatsBefore(row)}`])),
      mayUseSharedCookies,
    };
  };
}

/**
 * Works out the requests of a login without sending them. A value that is not known yet, such as the hidden token of a
 * form, is replaced by a description of where it comes from.
 */
class LoginPreview {
  /** A hash of each request, by row. */
  readonly requests: string[] = [];
  readonly #scenario: Scenario;
  readonly #login: Login;
  readonly #columns: ReadonlySet<string>;
  readonly #variables: Variables;
  readonly #assigned = new Map<string, string>();
  readonly #lastRow: number;

  constructor(scenario: Scenario, login: Login, columns: ReadonlySet<string>, variables: Variables) {
    this.#scenario = scenario;
    this.#login = login;
    this.#columns = columns;
    this.#variables = variables;
    this.#lastRow = Math.max(...login.sharedSteps.keys(), ...(login.preparingRows ?? []));
  }

  /** `conditions` describes the branches in which the nodes are. */
  follow(nodes: readonly FlowNode[], conditions: string): void {
    for (const node of nodes) {
      if (this.requests.length > this.#lastRow) return;
      if ('step' in node) this.#send(node.step, conditions);
      const action = 'step' in node ? this.#scenario.steps[node.step]! : node;
      if ('call' in action && action.call.as !== undefined)
        this.#assign(
          action.call.as,
          unknown + action.call.function + this.#fill(jsonFields(action.call.with)),
          conditions,
        );
      if (node.type === 'forEach') this.#assign(node.as, this.#valueOf(node.in), conditions);
      if (node.type === 'set')
        for (const { name, value } of node.values) this.#assign(name, this.#fill(jsonFields(value)), conditions);
      if (node.type === 'if') {
        const inner = conditions + this.#valueOf(node.condition);
        this.follow(node.steps, `if ${inner}`);
        this.follow(node.else, `unless ${inner}`);
      } else this.follow(childrenOf(node), conditions);
    }
  }

  #send(row: number, conditions: string): void {
    const { method, path, fields, headers } = this.#login.requests[row]!;
    // Two scenarios that each invent or fetch a user name get two accounts, and two random choices get two sessions.
    const isOwn = this.#login.preparingRows?.includes(row)
      ? (this.#render(path) + this.#fill(fields)).includes(changing)
      : this.#fill(fields.filter(({ name }) => accountField.test(name))).includes(unknown);
    const rendered = this.#render(method);
    const real = parseMethodValue(rendered);
    const parts = [
      conditions,
      real.ok ? real.value : rendered,
      this.#render(path),
      this.#fill(fields),
      this.#fill(headers),
    ];
    const request = (this.requests[row] = digest(JSON.stringify([...parts, isOwn && this.#scenario.name])));
    for (const { name, ...sought } of this.#scenario.steps[row]!.extract) {
      const mark = 'pick' in sought && sought.pick === 'random' ? changing : unknown;
      this.#assign(name, mark + request + this.#fill(jsonFields(JSON.stringify(sought))), conditions);
    }
  }

  #assign(name: string, value: string, conditions: string): void {
    this.#assigned.set(name, conditions === '' ? value : [conditions, value, this.#variable(name)].join());
  }

  #fill(fields: readonly NameValue[]): string {
    const filled = fields.map(({ name, value }) => (name && `${this.#render(name)}=`) + this.#render(value));
    return filled.sort().join('\n');
  }

  #render(text: string): string {
    const { parts } = scanTemplate(text);
    return parts.map((part) => (typeof part === 'string' ? part : this.#valueOf(part.variable))).join('');
  }

  #valueOf(placeholder: string): string {
    if (!isExpression(placeholder) || this.#columns.has(placeholder)) return this.#variable(placeholder);
    const inputs = variablesOf([{ variable: placeholder }], this.#columns).map((name) => this.#variable(name));
    return [placeholder, ...inputs, namesIn(placeholder).calls.some(isRandom) ? changing : ''].join();
  }

  #variable(name: string): string {
    const variables = this.#variables;
    const isChanging = changingVariables.includes(name);
    const given = isChanging ? variables.own(name) : variables.lookUp(name);
    const text = this.#assigned.get(name) ?? given?.text ?? (isChanging ? changing : unknown) + name;
    // Variables that are built from each other could otherwise double in length at each step.
    return text.length <= maxTextLength
      ? text
      : digest(text) + ([changing, unknown].find((mark) => text.includes(mark)) ?? '');
  }
}

const digest = (text: string): string => hash('sha256', text, 'base64');
