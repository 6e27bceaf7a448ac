import { baseUrlProblem } from './addresses.ts';
import { hideValues } from './hide-value.ts';
import type { Plan } from './plan.ts';
import { isSecretName, scanTemplate, variablesOf } from './template.ts';
import { variablesIn } from './used-variables.ts';
import type { ParseResult } from './units.ts';

/**
 * Values from the environment and from files with secrets, by their names in a plan, such as `env.API_TOKEN`. Each node
 * reads its own. They are never replicated.
 */
export type SecretValues = Readonly<Record<string, string>>;

/** Lists the values that a plan needs from the node that runs it, such as `env.API_TOKEN`. */
export function secretsIn(plan: Plan): readonly string[] {
  return [...new Set([...variablesOf(scanTemplate(plan.baseUrl).parts), ...variablesIn(plan)])].filter(isSecretName);
}

/** Fills in the base URL, the only text that generators need before the first request. */
export function withBaseUrl(plan: Plan, values: SecretValues): ParseResult<Plan> {
  if (!plan.baseUrl.includes('${')) return { ok: true, value: plan };
  const baseUrl = scanTemplate(plan.baseUrl)
    .parts.map((part) => (typeof part === 'string' ? part : (values[part.variable] ?? '')))
    .join('');
  const problem = baseUrlProblem(baseUrl);
  if (problem !== null) return { ok: false, message: `config.baseUrl, with the values of this machine: ${problem}` };
  return { ok: true, value: { ...plan, baseUrl } };
}

/** Shorter values are no secrets, and would hide parts of ordinary words. */
const shortest = 4;

/** Replaces the values in a text that is shown to people, even if the text was cut in the middle of one. */
export function hideSecrets(text: string, values: SecretValues): string {
  const secrets = Object.values(values).filter((value) => value.length >= shortest);
  return hideValues(text, secrets, true);
}
