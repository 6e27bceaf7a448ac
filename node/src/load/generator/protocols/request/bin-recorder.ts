import {
  maxAddressLength,
  ownAddress,
  partialStatuses,
  recordInBin,
  routeOf,
  sizeClassOf,
} from '../../../measure/response-bins.ts';
import { otherAddresses } from '../../../result/schema/report.ts';
import { maskPath } from '../../../secrets/mask-path.ts';
import { pathOf, siteOf } from '../../http/redirect.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { Response } from '../../response.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';

/** The addresses of a step that are followed at one time. */
const maxCounted = 4;
/** Among many addresses, one is named once its count has risen to `named`. The limit lets another take its place soon. */
const counts = { named: 6, max: 16 };
const maxNames = 32;
const pageType = /^\s*(?:text\/html|application\/xhtml\+xml)\b/i;
/** A service answers in these types too, but on another origin they are files. */
const textType = /^\s*(?:text\/plain|application\/(?:problem\+)?json)\b/i;
/** Matches the start of a path such as `/en/` or `/pt-BR/`. */
const language = /^\/[a-z]{2}(?:[-_][a-z]{2})?(?=\/|$)/i;

/** The headers that the recorder reads. Keeping a header costs time, so most responses keep only one. */
export const binHeaders = {
  always: ['content-encoding'],
  afterRedirect: ['content-encoding', 'content-type', 'content-disposition'],
} as const;

/** Records where the successful responses of one step ended, and how large they were. It reads no body. */
export class BinRecorder {
  readonly #countsRedirects: boolean;
  readonly #hasRoutes: boolean;
  /** For each class of sizes, what the latest request with such a response asked for. */
  readonly #paths: string[] = [];
  /** The most frequent of the latest addresses, by the algorithm of Misra and Gries. */
  readonly #counts = new Map<string, number>();
  #hasManyAddresses = false;
  /** The addresses without the secrets of the run. Finding those takes too long to repeat it for each request. */
  readonly #names = new Map<string, string>();

  /**
   * With `countsRedirects`, a redirect that is not followed counts as a response of its own size. `hasRoutes` says that
   * the path has variables.
   */
  constructor(countsRedirects: boolean, hasRoutes: boolean) {
    this.#hasRoutes = hasRoutes;
    this.#countsRedirects = countsRedirects;
  }

  /** `first` is the request of the step, and `last` the one that got the response. */
  record(context: StepContext, response: Response, first: HttpRequest, last: HttpRequest, timeUs: number): void {
    const { status, bodyBytes = 0 } = response;
    // A step that expects an error or a redirect knows what it gets.
    if (status > 200 && (status >= (this.#countsRedirects ? 400 : 300) || partialStatuses.includes(status))) return;
    const address =
      first === last || isAsAsked(first, last, response) ? ownAddress : this.#nameOf(context, first, last);
    const isCompressed = response.headers('content-encoding').length > 0 ? 1 : 0;
    const sizeClass = sizeClassOf(bodyBytes);
    const urlChanges = (this.#paths[sizeClass] ?? first.path) === first.path ? 0 : 1;
    this.#paths[sizeClass] = first.path;
    const route = this.#hasRoutes ? routeOf(first.path) : 0;
    const bins = (context.measured.responseBins ??= []);
    recordInBin(bins, bodyBytes, isCompressed, address, timeUs, urlChanges, status, first.method, route);
  }

  #nameOf(context: StepContext, first: HttpRequest, { origin, path }: HttpRequest): string {
    const address = (origin.id === first.origin.id ? '' : origin.id) + maskPath(path);
    if (!this.#isFrequent(address)) return otherAddresses;
    let name = this.#names.get(address);
    if (name === undefined) {
      if (this.#names.size === maxNames) this.#names.clear();
      name = context.mask().withoutKnown(address);
      if (name.length > maxAddressLength) name = otherAddresses;
      this.#names.set(address, name);
    }
    return name;
  }

  /** Counts an address, and returns whether it is one of few, or stands out among many. */
  #isFrequent(address: string): boolean {
    const count = (this.#counts.get(address) ?? 0) + 1;
    if (count > 1 || this.#counts.size < maxCounted) {
      this.#counts.set(address, Math.min(count, counts.max));
      return !this.#hasManyAddresses || count >= counts.named;
    }
    this.#hasManyAddresses = true;
    for (const [other, left] of this.#counts) {
      if (left === 1) this.#counts.delete(other);
      else this.#counts.set(other, left - 1);
    }
    return false;
  }
}

/**
 * Returns whether redirects have only led to what the step asked for: to a file, wherever that is stored, or back to
 * its own path, as after single sign-on. That path may have gained a language or a slash, and the origin https or www.
 */
function isAsAsked(first: HttpRequest, last: HttpRequest, response: Response): boolean {
  const [from, to] = [first.origin, last.origin];
  const isSameSite = siteOf(first) === siteOf(last) && (from.port === to.port || (from.port === 80 && to.port === 443));
  const [type] = response.headers('content-type');
  const isPage = type === undefined || pageType.test(type) || (isSameSite && textType.test(type));
  if (!isPage || response.headers('content-disposition').length > 0) return true;
  const [asked, final] = [barePathOf(first), barePathOf(last)];
  return isSameSite && (final === asked || final.replace(language, '') === asked);
}

const barePathOf = (request: HttpRequest): string => pathOf(request).replace(/\/$/, '');
