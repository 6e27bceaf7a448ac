import { clip } from '../../../lib/text/clip.ts';
import { generalHeaders } from '../../generator/protocols/request/request-headers.ts';
import { sequencesOf } from '../../plan/flow.ts';
import { requestOf } from '../../plan/steps.ts';
import { formOf, type Plan, type Scenario } from '../../plan/plan.ts';
import { placeholdersOf, scanTemplate } from '../../syntax/template.ts';
import { hasNewUuid } from './request-warnings.ts';
import { type Warning, warning } from '../../plan/warning.ts';

/** Warns of general settings that reach no request, or that cost more than they seem to. */
export const configWarnings = (plan: Plan): readonly Warning[] => [
  ...unsentHeaders(plan),
  ...tokenPerRequest(plan),
  ...unusedConnectionKeys(plan),
];

/** Lists the origins of all requests. Returns null if a variable or a secret may decide one of them. */
export function originsOf({ baseUrl }: Plan, sequences: readonly Scenario[]): readonly URL[] | null {
  const paths = sequences.flatMap(({ steps }) => steps.flatMap((step) => requestOf(step)?.path ?? []));
  const origins = paths.map((path) => originOf(/^(?:(?:http|ws)s?:\/\/|\$\{)/i.test(path) ? path : baseUrl));
  return origins.every((origin) => origin !== null) ? origins : null;
}

function originOf(url: string): URL | null {
  const [start = ''] = /^\w+:\/\/[^/?]*/.exec(url) ?? [];
  return start.includes('${') ? null : URL.parse(start.replace(/^ws/i, 'http'));
}

function unsentHeaders(plan: Plan): readonly Warning[] {
  const unsent = new Set(plan.headers.filter(({ value }) => value.includes('${')).map(({ name }) => name));
  // The last steps have the most variables, so the search usually ends at once.
  for (const step of sequencesOf(plan).flatMap(({ steps }) => steps.toReversed())) {
    if (unsent.size === 0) break;
    if (requestOf(step) !== null) for (const { name } of generalHeaders(plan, step)) unsent.delete(name);
  }
  return [...unsent].map((name) =>
    warning(
      'header_never_sent',
      `header:${name}`,
      `no step sends ${clip(name)} of customHeaders, because each replaces it or runs before its variables are set; to use a value of the previous iteration, give the variable a value in "onStart"`,
    ),
  );
}

function tokenPerRequest(plan: Plan): readonly Warning[] {
  return [plan, ...plan.scenarios]
    .flatMap(({ auth }) => formOf(auth))
    .filter(({ value }) => hasNewUuid(value) || placeholdersOf(scanTemplate(value).parts).includes('timestamp'))
    .map(({ name }) =>
      warning(
        'token_per_request',
        `field:auth.form.${name}`,
        `${clip(name)} in the "form" of "auth" changes at each use, so every request fetches a new token; compute the value with "set" in "onStart"`,
      ),
    );
}

function unusedConnectionKeys(plan: Plan): readonly Warning[] {
  const { httpVersion, resolve } = plan;
  const origins = originsOf(plan, sequencesOf(plan));
  if (origins === null) return [];
  const warnings: Warning[] = [];
  if (httpVersion === 'auto' && origins.every(({ protocol }) => protocol === 'http:'))
    warnings.push(
      warning(
        'http2_needs_https',
        'run',
        `"httpVersion: auto" means HTTP/1.1 for http:// addresses; use https://, or write '2' or '1.1'`,
      ),
    );
  const tokenHosts = [plan, ...plan.scenarios].flatMap(
    ({ auth }) => (auth?.type === 'oauth2' && originOf(auth.tokenUrl)) || [],
  );
  if (resolve !== null && ![...origins, ...tokenHosts].some(({ hostname }) => hostname === resolve.host.toLowerCase()))
    warnings.push(
      warning(
        'resolved_host_unused',
        'run',
        'no step goes to the host of resolveTargetAddr, so that key has no effect; name the host of baseUrl there, or remove the key',
      ),
    );
  return warnings;
}
