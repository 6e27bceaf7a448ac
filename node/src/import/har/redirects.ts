import { changesSomething, type Request } from '../http/request.ts';
import { locationOf } from '../http/response.ts';
import type { DraftStep } from '../plan/draft-plan.ts';
import { literal, placeholder } from '../text/templates.ts';
import type { Variables } from './correlation/variables.ts';
import type { Entry } from './entries.ts';

/** An entry of the recording and its step. A request and its redirects form a chain of hops. */
export interface Hop {
  readonly entry: Entry;
  readonly step: DraftStep;
  /** If the request opens a connection for messages, when the connection was closed. */
  readonly closedMs?: number;
  readonly messages?: readonly Hop[];
  /** Whether the plan leaves the step out unless a later step needs a value from it. */
  readonly isOptional?: boolean;
}

/** Groups the hops into chains: a request of the user or a page, followed by the requests that it was redirected to. */
export function chainsOf(hops: readonly Hop[]): readonly (readonly Hop[])[] {
  const address = (url: URL | null): string | undefined => url?.href.replace(/#.*/, '');
  const chainOf = new Map<Hop, Hop[]>();
  hops.forEach((hop, at) => {
    const chain = chainOf.get(hop) ?? [hop];
    chainOf.set(hop, chain);
    const { response } = hop.entry;
    if (locationOf(response) === '') return;
    const target = address(URL.parse(locationOf(response), response.url.href));
    const next = hops.slice(at + 1).find((each) => !chainOf.has(each) && address(each.entry.response.url) === target);
    if (next !== undefined) chainOf.set(next, (chain.push(next), chain));
  });
  return hops.flatMap((hop) => (chainOf.get(hop)![0] === hop ? [chainOf.get(hop)!] : []));
}

export const leavesSite = ({ response }: Entry): boolean =>
  locationOf(response) !== '' && URL.parse(locationOf(response), response.url.href)?.host !== response.url.host;

/**
 * Divides a chain into steps, and returns the hops of each. A step that follows redirects sees only the last response
 * and the cookies. So if the plan needs a redirect itself, each request up to that redirect becomes its own step.
 */
export function stepsOfChain(
  hops: readonly Hop[],
  variables: Variables,
  base: string | undefined,
): readonly (readonly Hop[])[] {
  const [first, last] = [hops[0]!, hops.at(-1)!];
  const suppliesValue = (hop: Hop): boolean =>
    hop !== last && hop.step.extract.some(({ value }) => value.type !== 'cookie');
  // A rejected form comes back at the same path, so only the redirect shows that the form was accepted.
  const returnsToForm =
    hops.length > 1 && changesSomething(first.entry.request) && withoutSlash(first) === withoutSlash(last);
  const [count, reason] =
    locationOf(last.entry.response) !== '' && hops.length > 1
      ? [hops.length, leavesSite(last.entry) ? 'A later redirect leaves the site' : 'A later redirect is not followed']
      : hops.some(suppliesValue)
        ? [hops.findLastIndex(suppliesValue) + 2, 'A later step needs a value from a redirect']
        : [returnsToForm ? 2 : 1, 'Only the redirect shows that the form was accepted'];
  hops.slice(0, count - 1).forEach((hop, at) => {
    const next = hops[at + 1]!;
    const location = variables.extracted(hop.step, { type: 'header', header: 'Location' }, 'location');
    next.step.request = redirected(hop.step.request, hop.entry, next.entry, location, base);
    hop.step.comments.push(`${reason}, so the next step follows this step's redirect.`);
  });
  const { step } = hops[count - 1]!;
  for (const hop of hops.slice(count)) {
    step.extract.push(...hop.step.extract);
    for (const [name, value] of hop.step.setAfter) step.setAfter.set(name, value);
  }
  return [...hops.slice(0, count - 1).map((hop) => [hop]), hops.slice(count - 1)];
}

/** A step would fail if it followed a redirect of its POST that only adds or removes the slash. */
const withoutSlash = ({ entry }: Hop): string => entry.response.url.pathname.replace(/\/$/, '');

/** Returns the request that follows a redirect whose `Location` is in `variable`. */
function redirected(request: Request, from: Entry, to: Entry, variable: string, base: string | undefined): Request {
  const written = locationOf(from.response);
  // A browser does not send the fragment.
  const location = written.includes('#') ? `${variable}.split('#')[0]` : variable;
  const hasHost = /^(?:https?:|\/\/)/i.test(written);
  // A variable directly after a host would be taken for a part of the host.
  const followsHost = !hasHost && written.startsWith('/') && to.request.base !== base;
  const names = new Set(to.request.headers.map(({ name }) => name.toLowerCase()));
  return {
    method: to.request.method,
    // The writer omits the plan's own base URL, so an absolute `Location` becomes the whole path.
    base: hasHost ? (base ?? '') : to.request.base,
    path: followsHost
      ? `/${placeholder(`${location}.substring(1)`)}`
      : literal(missingStart(written, from.response.url)) + placeholder(location),
    query: [],
    headers: request.headers.filter(({ name }) => names.has(name.toLowerCase()) && !/^(?:host|referer)$/i.test(name)),
    body: to.request.body === null ? null : request.body,
  };
}

/** Returns the part of the requested URL that must precede a relative `Location`. */
function missingStart(location: string, { protocol, pathname }: URL): string {
  if (location.startsWith('//')) return protocol;
  if (/^(?:https?:|\/)/i.test(location)) return '';
  return location.startsWith('?') ? pathname : pathname.replace(/[^/]*$/, '');
}
