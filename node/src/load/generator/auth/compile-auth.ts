import { columnVariables, variablesUnsetAt } from '../../plan/flow.ts';
import { formOf, type Auth, type NameValue, type Plan, type Scenario, type Step } from '../../plan/plan.ts';
import { isSecretName, parseTemplate, variablesOf, type Template } from '../../plan/template/template.ts';
import type { Authorizer, Credentials } from '../scenario/flow/actions.ts';
import { FieldValues } from '../scenario/values/field-values.ts';
import type { Variables } from '../scenario/values/variables.ts';
import type { TokenCache, TokenRequest, TokenResult } from './token-cache.ts';
import { requestOf } from '../../plan/kinds/kinds.ts';
import { headerNamesOf } from '../protocols/request/request-headers.ts';

/** Returns the source of a step's Authorization header, or null if `auth` does not apply to the step. */
export function compileAuth(
  plan: Plan,
  scenario: Scenario,
  step: Step,
  tokens: Pick<TokenCache, 'usable' | 'get'>,
): Authorizer | null {
  const auth = scenario.auth ?? plan.auth;
  if (auth === undefined || requestOf(step) === null || headerNamesOf(step).has('authorization')) return null;
  const template = new AuthTemplate(auth, columnVariables(plan));
  // Leave `auth` out if it uses variables that are not set yet: before the login there is no token to send.
  const unset = variablesUnsetAt(plan, step);
  if (template.variables.some((name) => unset.has(name))) return null;
  return {
    credentials(variables, nowMs) {
      const filled = template.render(variables);
      if (filled === null) return { category: 'template_error', reason: `auth: ${variables.problem}` };
      if (filled.type === 'basic') return basic(filled.user, filled.password, variables);
      if (filled.type === 'bearer') return bearer(filled.token, variables);
      const token = tokens.usable(filled, nowMs);
      if (token !== null) return bearer(token.value, variables);
      return tokens.get(filled).then((result) => credentialsOf(result, variables));
    },
    refused(variables, header) {
      const filled = template.render(variables);
      if (filled?.type === 'oauth2' || filled?.type === 'google')
        void tokens.get(filled, header.slice('Bearer '.length));
    },
  };
}

/**
 * Fetches the tokens that all users share, so that wrong credentials stop the run before its start. Rejects with the
 * reason. Skips OAuth if the plan has a setup, which may have to create the OAuth client first.
 */
export async function fetchSharedTokens(plan: Plan, variables: Variables, tokens: TokenCache): Promise<void> {
  const isShared = (name: string): boolean =>
    isSecretName(name) || plan.variables?.some((each) => each.name === name) === true;
  for (const { auth = plan.auth, weight } of plan.scenarios) {
    if (auth === undefined || weight === 0 || (auth.type === 'oauth2' && plan.setup !== undefined)) continue;
    const template = new AuthTemplate(auth, columnVariables(plan));
    const filled = template.variables.every(isShared) ? template.render(variables) : null;
    if (filled === null || filled.type === 'basic' || filled.type === 'bearer') continue;
    const result = await tokens.get(filled satisfies TokenRequest);
    if (!result.ok) throw new Error(result.reason);
  }
}

class AuthTemplate {
  readonly variables: readonly string[];
  readonly #auth: Auth;
  readonly #fields: readonly (readonly [name: string, value: Template])[];
  readonly #form: readonly (readonly [name: string, values: FieldValues])[];

  constructor(auth: Auth, columns: ReadonlySet<string>) {
    this.#auth = auth;
    this.#fields = Object.entries<unknown>(auth).flatMap(([name, text]) =>
      typeof text === 'string' && text.includes('${') ? [[name, parseTemplate(text)] as const] : [],
    );
    this.#form = formOf(auth).map((field) => [field.name, new FieldValues(field)]);
    const templates = [...this.#fields.map(([, value]) => value), ...this.#form.map(([, { template }]) => template)];
    this.variables = templates.flatMap((each) => variablesOf(each, columns));
  }

  /** Fills in the variables. Returns null if a template cannot be rendered. `variables.problem` then says why. */
  render(variables: Variables): Auth | null {
    const filled: Record<string, unknown> = { ...this.#auth };
    for (const [name, value] of this.#fields) if ((filled[name] = variables.render(value)) === null) return null;
    if (this.#form.length === 0) return filled as Auth;
    const form: NameValue[] = [];
    for (const [name, values] of this.#form) {
      const rendered = values.render(variables);
      if (rendered === null) return null;
      for (const value of rendered) form.push({ name, value });
    }
    filled['form'] = form;
    return filled as Auth;
  }
}

function basic(user: string, password: string, variables: Variables): Credentials {
  if (user.includes(':'))
    return { category: 'template_error', reason: 'auth: the user name for basic auth must not contain ":"' };
  const encoded = Buffer.from(`${user}:${password}`).toString('base64');
  variables.hide(password);
  variables.hide(encoded);
  return `Basic ${encoded}`;
}

function bearer(token: string, variables: Variables): Credentials {
  // A line break in the token would inject further headers.
  if (!/^[ -~]+$/.test(token))
    return {
      category: 'template_error',
      reason: 'auth: the token is empty, or has characters that a header cannot hold',
    };
  variables.hide(token);
  return `Bearer ${token}`;
}

const credentialsOf = (result: TokenResult, variables: Variables): Credentials =>
  result.ok ? bearer(result.value, variables) : { category: 'auth_error', reason: result.reason };
