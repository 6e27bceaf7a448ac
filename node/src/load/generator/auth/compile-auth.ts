import { authFieldsOf, authHeaderOf, authsOf, readsOf, requestOf, headerNamesOf } from '../../plan/steps.ts';
import { columnVariables, variablesUnsetAt } from '../../plan/flow.ts';
import { formOf, type Auth, type NameValue, type Plan, type Scenario, type Step } from '../../plan/plan.ts';
import { isSecretName, parseTemplate, placeholdersOf, type Template } from '../../syntax/template.ts';
import { isFromIap } from '../http/iap.ts';
import type { Authorizer, Credentials, MissingCredentials } from '../scenario/flow/actions.ts';
import { FieldValues } from '../scenario/values/field-values.ts';
import type { Variables } from '../scenario/values/variables.ts';
import type { TokenCache, TokenRequest, TokenResult } from './token-cache.ts';

type Tokens = Pick<TokenCache, 'usable' | 'get'>;

/** Returns the source of the headers that `auth` gives a step, or null if it gives the step none. */
export function compileAuth(plan: Plan, scenario: Scenario, step: Step, tokens: Tokens): Authorizer | null {
  const all = requestOf(step) === null ? [] : templatesOf(plan, scenario);
  const templates = all.filter(
    ({ header, variables }) =>
      !headerNamesOf(step).has(header.toLowerCase()) &&
      // Leave `auth` out if it uses variables that are not set yet: before the login there is no token to send.
      !variables.some((name) => variablesUnsetAt(plan, step).has(name)),
  );
  if (templates.length === 0) return null;
  const headersOf = (values: readonly HeaderValue[]): Credentials =>
    values.find((value) => typeof value !== 'string') ??
    templates.map(({ header }, at) => ({ name: header, value: values[at] as string }));
  return {
    credentials(variables, nowMs) {
      const values = templates.map((template) => valueOf(template, variables, tokens, nowMs));
      if (values.every(isKnown)) return headersOf(values);
      return Promise.all(values.map((value) => Promise.resolve(value))).then(headersOf);
    },
    refused(variables, headers, response) {
      templates.forEach((template, at) => {
        const filled = template.render(variables);
        // The application has not seen a request that IAP refuses, so its token may well be valid.
        if (filled?.type === 'google' || (filled?.type === 'oauth2' && !isFromIap(response)))
          void tokens.get(filled, headers[at]!.value.slice('Bearer '.length));
      });
    },
  };
}

type HeaderValue = string | MissingCredentials;

const isKnown = (value: HeaderValue | Promise<HeaderValue>): value is HeaderValue => !(value instanceof Promise);

function valueOf(
  template: AuthTemplate,
  variables: Variables,
  tokens: Tokens,
  nowMs: number,
): HeaderValue | Promise<HeaderValue> {
  const filled = template.render(variables);
  if (filled === null) return { category: 'template_error', reason: `auth: ${variables.problem}` };
  if (filled.type === 'basic') return basic(filled.user, filled.password, variables);
  if (filled.type === 'bearer') return bearer(filled.token, variables);
  const token = tokens.usable(filled, nowMs);
  if (token !== null) return bearer(token.value, variables);
  return tokens.get(filled).then((result) => valueOfToken(result, variables));
}

function templatesOf(plan: Plan, scenario: Scenario): readonly AuthTemplate[] {
  const auths = authsOf(plan, scenario);
  const google = auths.find(({ type }) => type === 'google');
  return auths.map((auth) => {
    const columns = columnVariables(plan);
    const front = auth.type === 'oauth2' && google !== undefined ? new AuthTemplate(google, columns) : null;
    return new AuthTemplate(auth, columns, front);
  });
}

/**
 * Fetches the tokens that all users share, so that wrong credentials stop the run before its start. Rejects with the
 * reason. Skips OAuth if the plan has a setup, which may have to create the OAuth client first.
 */
export async function fetchSharedTokens(plan: Plan, variables: Variables, tokens: TokenCache): Promise<void> {
  const isShared = (name: string): boolean =>
    isSecretName(name) || plan.variables?.some((each) => each.name === name) === true;
  const scenarios = plan.scenarios.filter(({ weight }) => weight !== 0);
  for (const template of scenarios.flatMap((scenario) => templatesOf(plan, scenario))) {
    if (template.type === 'oauth2' && plan.setup !== undefined) continue;
    const filled = template.variables.every(isShared) ? template.render(variables) : null;
    if (filled === null || filled.type === 'basic' || filled.type === 'bearer') continue;
    const result = await tokens.get(filled satisfies TokenRequest);
    if (!result.ok) throw new Error(result.reason);
  }
}

class AuthTemplate {
  readonly type: Auth['type'];
  readonly header: string;
  readonly variables: readonly string[];
  /** Google's token, which a request for an OAuth token needs to reach the target. */
  readonly #front: AuthTemplate | null;
  readonly #auth: Auth;
  readonly #fields: readonly (readonly [name: string, value: Template])[];
  readonly #placeholders: readonly string[];
  readonly #form: readonly (readonly [name: string, values: FieldValues])[];

  constructor(auth: Auth, columns: ReadonlySet<string>, front: AuthTemplate | null = null) {
    this.type = auth.type;
    this.header = authHeaderOf(auth);
    this.#front = front;
    this.#auth = auth;
    this.#fields = Object.entries<unknown>(auth).flatMap(([name, text]) =>
      typeof text === 'string' && text.includes('${') ? [[name, parseTemplate(text)] as const] : [],
    );
    this.#placeholders = this.#fields.flatMap(([, value]) => placeholdersOf(value));
    this.#form = formOf(auth).map((field) => [field.name, new FieldValues(field)]);
    this.variables = [...readsOf(authFieldsOf(auth), columns), ...(front?.variables ?? [])];
  }

  /** Fills in the variables. Returns null if a template cannot be rendered. `variables.problem` then says why. */
  render(variables: Variables): Auth | null {
    const filled: Record<string, unknown> = { ...this.#auth };
    variables.listsAndNulls = null;
    for (const [name, value] of this.#fields) if ((filled[name] = variables.render(value)) === null) return null;
    if (variables.refusesAsText(this.#placeholders)) return null;
    if (this.#front !== null && (filled['google'] = this.#front.render(variables)) === null) return null;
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

function basic(user: string, password: string, variables: Variables): HeaderValue {
  if (user.includes(':'))
    return { category: 'template_error', reason: 'auth: the user name for basic auth must not contain ":"' };
  const encoded = Buffer.from(`${user}:${password}`).toString('base64');
  variables.hide(password);
  variables.hide(encoded);
  return `Basic ${encoded}`;
}

function bearer(token: string, variables: Variables): HeaderValue {
  // A line break in the token would inject further headers.
  if (!/^[ -~]+$/.test(token))
    return {
      category: 'template_error',
      reason: 'auth: the token is empty, or has characters that a header cannot hold',
    };
  variables.hide(token);
  return `Bearer ${token}`;
}

const valueOfToken = (result: TokenResult, variables: Variables): HeaderValue =>
  result.ok ? bearer(result.value, variables) : { category: 'auth_error', reason: result.reason };
