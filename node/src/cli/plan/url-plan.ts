import { TuttiError } from '../../lib/errors.ts';
import { pathProblem } from '../../load/plan/values/addresses.ts';
import { planLimits } from '../../load/plan/limits.ts';
import { clip } from '../../load/plan/values/units.ts';
import { ValueMask } from '../../load/secrets/mask-values.ts';
import { urlDefaults, type PlanOverrides } from './plan-overrides.ts';

export const isUrl = (plan: string): boolean => /^https?:\/\//i.test(plan);

/** Returns whether an argument is probably a URL without its scheme, such as `localhost:8080`. */
export const isUrlWithoutScheme = (plan: string): boolean =>
  /^(localhost|[\w.-]+:\d+|([\w-]+\.)+[\w-]+(?=[/?]))([/?]|$)/i.test(plan);

/** Returns a plan that requests one URL, as text. Throws PLAN_INVALID if no client could request it. */
export function planForUrl(url: string, { rate, users, duration = urlDefaults.duration }: PlanOverrides): string {
  // Browsers show the fragment, but no client sends it.
  const [whole = ''] = url.split('#', 1);
  const problem = pathProblem(whole);
  if (problem !== null) throw new TuttiError('PLAN_INVALID', `URL: ${problem}`);
  const [, baseUrl = '', path = ''] = /^(https?:\/\/[^/?]*)(.*)$/is.exec(whole) ?? [];
  // The query and segments of the path may be secrets, and the names appear in reports and metrics.
  const shownPath = new ValueMask().url(path.split('?', 1)[0] || '/');
  const name = (text: string): string => clip(text, planLimits.nameLength - 3);
  return JSON.stringify({
    version: '1.0',
    metadata: { name: name(baseUrl + shownPath) },
    config: { baseUrl, duration, ...(users !== undefined && { workers: users }) },
    load: users === undefined ? { model: 'rps', target: rate ?? urlDefaults.rate } : { model: 'concurrent' },
    scenarios: [
      { name: 'URL', steps: [{ name: name(`GET ${shownPath}`), request: { method: 'GET', path: path || '/' } }] },
    ],
  });
}
