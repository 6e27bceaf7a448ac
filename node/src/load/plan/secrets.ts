import type { ParseResult } from '../../lib/text/units.ts';
import { baseUrlProblem, credentialOriginProblem, proxyProblem } from '../syntax/values/addresses.ts';
import type { Plan } from './plan.ts';
import { isSecretName, scanTemplate, variablesOf } from '../syntax/template.ts';
import { variablesIn } from './template/used-variables.ts';

/**
 * Values from the environment and from files with secrets, by their names in a plan, such as `env.API_TOKEN`. Each node
 * reads its own. They are never replicated.
 */
export type SecretValues = Readonly<Record<string, string>>;

/** Lists the values that a plan needs from the node that runs it, such as `env.API_TOKEN`. */
export function secretsIn(plan: Plan): readonly string[] {
  const { prometheus = '', auth = {}, headers = [] } = plan.monitoring ?? {};
  const fixed = [
    plan.baseUrl,
    ...(plan.credentialOrigins ?? []),
    plan.proxy ?? '',
    prometheus,
    ...Object.values<string>(auth),
    ...headers.map(({ value }) => value),
  ];
  const ofFixed = fixed.flatMap((text) => variablesOf(scanTemplate(text).parts));
  return [...new Set([...ofFixed, ...variablesIn(plan)])].filter(isSecretName);
}

/** Fills in a text whose only variables are secrets. */
export const withSecrets = (text: string, values: SecretValues): string =>
  scanTemplate(text)
    .parts.map((part) => (typeof part === 'string' ? part : (values[part.variable] ?? '')))
    .join('');

/** Fills in the base URL, the proxy and `credentialOrigins`, the only texts that generators need before the first request. */
export function withBaseUrl(plan: Plan, values: SecretValues): ParseResult<Plan> {
  let filled = plan;
  for (const [key, problemOf] of [
    ['baseUrl', baseUrlProblem],
    ['proxy', proxyProblem],
  ] as const) {
    const written = plan[key];
    if (written?.includes('${') !== true) continue;
    const url = withSecrets(written, values);
    const problem = problemOf(url);
    if (problem !== null) return { ok: false, message: `config.${key}, with the values of this machine: ${problem}` };
    filled = { ...filled, [key]: url };
  }
  const credentialOrigins = plan.credentialOrigins?.map((each) => withSecrets(each, values));
  const problem = credentialOrigins?.map(credentialOriginProblem).find((each) => each !== null);
  if (problem !== undefined)
    return { ok: false, message: `config.credentialOrigins, with the values of this machine: ${problem}` };
  return { ok: true, value: credentialOrigins === undefined ? filled : { ...filled, credentialOrigins } };
}
