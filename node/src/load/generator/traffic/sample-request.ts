import { requestOf, trustedOrigins } from '../../plan/steps.ts';
import type { Plan, Scenario, Step } from '../../plan/plan.ts';
import { compileAuth } from '../auth/compile-auth.ts';
import { HeaderSelection } from '../http/header-selection.ts';
import { Origin } from '../http/origin.ts';
import type { HttpRequest } from '../http/request.ts';
import type { RequestBody } from '../protocols/request/request-body.ts';
import { compileHeaders } from '../protocols/request/request-headers.ts';
import { compileMethod } from '../protocols/request/request-method.ts';
import { expectsBody } from '../protocols/request/request-template.ts';
import { compileTarget } from '../protocols/request/target.ts';
import type { SampleVariables } from './sample-variables.ts';

/** A token of OAuth or Google is usually a signed JWT of about this size. */
const token = { ok: true, value: 'x'.repeat(800), renewAtMs: Infinity, usableUntilMs: Infinity } as const;
const tokens = { usable: () => token, get: () => Promise.resolve(token) };
const traceparentBytes = 55;
const parseOptions = { isHead: false, keepBody: false, keepHeaders: HeaderSelection.of([]) };

/** Returns the URL of the target. One that depends on the nodes' values counts as HTTPS, unless it says otherwise. */
export const sampleBaseUrl = ({ baseUrl }: Plan): string =>
  baseUrl.includes('${') ? `${/^http:/i.test(baseUrl) ? 'http' : 'https'}://target.example` : baseUrl;

/** Compiles a step's request without its body. Unlike a run, it also renders a request whose values are invalid. */
export function compileHead(
  plan: Plan,
  scenario: Scenario,
  step: Step,
  body: RequestBody | null,
): (variables: SampleVariables, bodyBytes: number) => HttpRequest {
  const spec = requestOf(step)!;
  const base = new Origin(new URL(sampleBaseUrl(plan)));
  const target = compileTarget(sampleBaseUrl(plan), spec, (url) => new Origin(url));
  const methodOf = compileMethod(spec.method);
  const templates = compileHeaders(plan, step, body);
  const auth = compileAuth(plan, scenario, step, tokens);
  return (variables, bodyBytes) => {
    const method = variables.attempt(methodOf) ?? 'POST';
    const rendered = variables.attempt(() => variables.bounded(() => target.render(variables)));
    const { origin, path } = rendered ?? { origin: base, path: spec.path };
    const headers = templates.map(({ name, value }) => ({
      name,
      value: variables.attempt(() => variables.render(value)) ?? '',
    }));
    const add = (name: string, value: string): void => {
      const has = headers.some((each) => each.name.toLowerCase() === name);
      if (!has && spec.withoutHeaders?.includes(name) !== true) headers.push({ name, value });
    };
    add('host', origin.authority);
    if (body !== null || expectsBody(method)) add('content-length', String(bodyBytes));
    if (plan.traceparent) add('traceparent', variables.standIn(traceparentBytes).text);
    const credentials = variables.attempt(() => auth?.credentials(variables, 0));
    if (credentials && 'length' in credentials && (origin.id === base.id || trustedOrigins(plan).includes(origin.id)))
      for (const { name, value } of credentials) add(name.toLowerCase(), value);
    return { origin, method, path, headers, body: null, parseOptions, http1: null };
  };
}
