import { createHash } from 'node:crypto';
import type { Plan } from '../plan/plan.ts';
import { type SecretValues, withBaseUrl } from '../plan/secrets.ts';
import { scanTemplate, variablesOf } from '../syntax/template.ts';
import { hidden } from '../secrets/known-values.ts';
import { PlanValueMask } from '../secrets/plan-value-mask.ts';
import { RunSecrets } from '../secrets/run-secrets.ts';
import { isCredentialName } from '../secrets/traffic-mask.ts';

/** Enough to tell a few targets apart, and too few to confirm a guess at a secret. */
const fingerprintDigits = 4;

/**
 * Gives a plan whose base URL uses values of the machine a name for its target. The host is shown unless a secret or a
 * credential is part of the URL. A fingerprint stands for all that stays hidden, such as the path. The `passed`
 * values count as secrets, because no node may store them.
 */
export function withShownTarget(plan: Plan, values: SecretValues, passed: SecretValues = {}): Plan {
  const names = variablesOf(scanTemplate(plan.baseUrl).parts);
  const filled = withBaseUrl(plan, values);
  // An invalid URL is reported when the generators start.
  if (names.length === 0 || !filled.ok) return plan;
  const { origin, pathname, href } = new URL(filled.value.baseUrl);
  const secrets = new RunSecrets(filled.value, values);
  const isSecret = names.some(
    (name) =>
      name in passed ||
      !name.startsWith('env.') ||
      secrets.holdsSecret(name) ||
      name.split(/[._]/).some(isCredentialName),
  );
  if (!isSecret && pathname === '/') return { ...plan, shownTarget: origin };
  const shown = isSecret ? new PlanValueMask().url(plan.baseUrl) : `${origin}/${hidden}`;
  const fingerprint = createHash('sha256').update(href).digest('hex').slice(0, fingerprintDigits);
  return { ...plan, shownTarget: `${shown} (fingerprint ${fingerprint})` };
}
