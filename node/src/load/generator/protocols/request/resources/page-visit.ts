import { invariant } from '../../../../../lib/invariant.ts';
import type { RequestStep } from '../../../../plan/steps.ts';
import type { NameValue, Plan } from '../../../../plan/plan.ts';
import { type HostPattern, matchesHost, parseHostPattern } from '../../../../syntax/values/host-patterns.ts';
import { type CachedResponse, conditionsFor, type RequestHeader } from '../../../http/http-cache.ts';
import type { OriginOf } from '../../../http/origin.ts';
import { maxRedirects, redirectTarget } from '../../../http/redirect.ts';
import { redirectStatuses } from '../../../../plan/statuses.ts';
import { hostOf, type HttpRequest } from '../../../http/request.ts';
import type { FoundResources, ResourceType } from '../../../scenario/response/html/find-resources.ts';
import type { QueueResources, ResourceQueue, StepContext } from '../../../scenario/step-protocol.ts';
import type { UserState } from '../../../scenario/users/user-state.ts';
import { Call } from '../call.ts';
import { withCookies } from '../request-headers.ts';
import type { RequestSender, SendRequest } from '../request-sender.ts';
import { inheritedHeaders, ResourceRequests } from './resource-requests.ts';

interface Resource {
  readonly url: URL;
  readonly type: ResourceType;
  /** How many redirects have led to it. */
  readonly redirects: number;
}

/** What all visits of a step's pages have in common. */
interface VisitOptions {
  readonly hosts: readonly HostPattern[];
  readonly sendToOrigin: SendRequest;
  readonly sendElsewhere: SendRequest;
}

/** Longer addresses would take a lot of memory in the users' caches, and servers refuse them anyway. */
const maxUrlLength = 16_384;

/** `page` must be a valid step with `resources`. */
export function compileResources(
  plan: Plan,
  page: RequestStep,
  timeoutMs: number,
  sender: RequestSender,
  originOf: OriginOf,
): QueueResources {
  // A redirect goes through the queue, because its target may be cached, or on a host that the plan does not allow.
  const callOptions = { timeoutMs, followedStatuses: [], iap: { readsSignIn: false, checker: null } };
  const options = {
    hosts: page.resources!.hosts.map((text) => parseHostPattern(text)!),
    sendToOrigin: sender.compile(page, callOptions),
    sendElsewhere: sender.compile({ ...page, withoutHeaders: ['traceparent'] }, callOptions),
  };
  const inherited = inheritedHeaders(plan);
  return (found, context, chain) => {
    invariant(chain instanceof Call, 'only the response to a request has resources');
    return new PageVisit(found, context, new ResourceRequests(chain.lastRequest, inherited, originOf), options);
  };
}

/** Decides for each resource of a page whether to skip it, take it from the user's cache, or request it. */
class PageVisit implements ResourceQueue {
  cached = 0;
  readonly skippedHosts: string[] = [];
  readonly isCut: boolean;
  /** The next resource is the last. */
  readonly #waiting: Resource[];
  readonly #user: UserState;
  readonly #authHeaders: readonly NameValue[];
  readonly #requests: ResourceRequests;
  readonly #options: VisitOptions;

  constructor(found: FoundResources, page: StepContext, requests: ResourceRequests, options: VisitOptions) {
    this.#user = page.state;
    this.#authHeaders = page.authHeaders ?? [];
    this.#requests = requests;
    this.#options = options;
    const base = (URL.parse(found.base, requests.pageUrl.href) ?? requests.pageUrl).href;
    const references = [...found.references].filter(([address]) => base.length + address.length <= maxUrlLength);
    this.isCut = found.isCut || references.length < found.references.size;
    const byUrl = new Map<string, Resource>();
    for (const [address, type] of references) {
      const url = URL.parse(address, base);
      if (url !== null) byUrl.set(url.href, { url, type, redirects: 0 });
    }
    this.#waiting = [...byUrl.values()].reverse();
  }

  next(nowMs: number): ReturnType<ResourceQueue['next']> {
    for (;;) {
      const resource = this.#waiting.pop();
      if (resource === undefined) return null;
      const { url } = resource;
      if (url.protocol !== 'http:' && url.protocol !== 'https:') continue;
      const isOfPageOrigin = this.#requests.isOfPageOrigin(url);
      if (!isOfPageOrigin && !this.#options.hosts.some((pattern) => matchesHost(pattern, url))) {
        this.skippedHosts.push(url.host);
        continue;
      }
      const cached = this.#user.httpCache.find(url.href, this.#headersOf(resource));
      // A cached redirect that cannot be followed is requested again, so that it counts as a failure.
      if (cached && nowMs < cached.freshUntilMs && this.#follow(resource, cached.status, cached.location) === null)
        this.cached++;
      else return { isOfPageOrigin, start: (context) => this.#send(context, resource, isOfPageOrigin, cached) };
    }
  }

  #send(context: StepContext, resource: Resource, isOfPageOrigin: boolean, stale: CachedResponse | undefined): void {
    const { url, type } = resource;
    const send = isOfPageOrigin ? this.#options.sendToOrigin : this.#options.sendElsewhere;
    const shown = isOfPageOrigin ? url.pathname : url.origin + url.pathname;
    send(context, this.#requests.build(url, type, conditionsFor(stale)), {
      whyUnfinished: () => `GET ${shown}`,
      finish: (response, nowMs, { request }, isRefused) => {
        if (isRefused === true) return { response };
        const { status } = response;
        this.#user.httpCache.store(url.href, (name) => headerOf(request!, name), response, stale, nowMs);
        const problem = this.#follow(resource, status, response.headers('location')[0]);
        if (problem !== null) return { response, failure: 'protocol_error', reason: `${problem} for ${shown}` };
        return { response, reason: `GET ${shown}` };
      },
    });
  }

  /** If the status is a redirect, queues its target. Returns why that is not possible, or null. */
  #follow({ url, type, redirects }: Resource, status: number, location: string | undefined): string | null {
    if (!redirectStatuses.includes(status)) return null;
    if (redirects === maxRedirects) return `more than ${maxRedirects} redirects`;
    const target = redirectTarget(url.href, status, location);
    if (typeof target === 'string') return target;
    this.#waiting.push({ url: target, type, redirects: redirects + 1 });
    return null;
  }

  /** Gives the headers that a request for the resource would have now. The cache asks only if a response has Vary. */
  #headersOf({ url, type }: Resource): RequestHeader {
    return (name) => {
      const request = this.#requests.build(url, type);
      const ofAuth = this.#requests.isOfPageOrigin(url) ? headerOf({ headers: this.#authHeaders }, name) : undefined;
      if (ofAuth !== undefined) return ofAuth;
      const cookies = name === 'cookie' && this.#user.cookies?.find(request.origin, request.path, hostOf(request));
      return headerOf(cookies ? withCookies(request, cookies) : request, name);
    };
  }
}

const headerOf = ({ headers }: Pick<HttpRequest, 'headers'>, name: string): string | undefined =>
  headers.find((header) => header.name.toLowerCase() === name)?.value;
