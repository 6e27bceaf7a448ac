import { Cookie, CookieJar as CookieStore } from 'tough-cookie';

/** The site of a request. The same site is always the same object. */
export interface Origin {
  readonly secure: boolean;
  readonly host: string;
  /** The host with its port. */
  readonly authority: string;
}

/** Browsers keep about as many for a site. Without a limit, a target that names every cookie anew would fill the memory. */
const maxCookies = 180;

interface Found {
  readonly origin: Origin;
  readonly path: string;
  readonly cookies: readonly Cookie[];
  /** When the first of the cookies expires, in Unix time. */
  readonly untilMs: number;
}

/**
 * The cookies of one user (RFC 6265). Most requests of a user need the same cookies, so the last result is kept: finding
 * them takes about a third of the time of a whole request.
 */
export class CookieJar {
  readonly #store = new CookieStore();
  /** Whether all cookies are for every path, so that one result applies to the whole origin. */
  #isForAllPaths = true;
  #found: Found | null = null;

  /**
   * Takes the value of a Set-Cookie header in the response to a request for `path`. Returns false if the cookie is not
   * kept, because a browser would refuse it.
   */
  set(header: string, origin: Origin, path: string): boolean {
    const cookie = Cookie.parse(header);
    if (cookie === undefined) return false;
    // The library takes a name without dots, such as `localhost` or that of a container, for a public suffix.
    if (cookie.domain === origin.host && !origin.host.includes('.')) cookie.domain = null;
    // The library counts Max-Age from the last use of the cookie, so one that is in use would never expire.
    if (typeof cookie.maxAge === 'number') {
      cookie.expires = new Date(cookie.maxAge > 0 ? Date.now() + cookie.maxAge * 1000 : 0);
      cookie.maxAge = null;
    }
    const kept = this.#store.setCookieSync(cookie, urlOf(origin, path), { ignoreError: true });
    // Sites often delete cookies that they cannot have set.
    if (kept === undefined) return (cookie.expiryTime() ?? Infinity) <= Date.now();
    this.#found = null;
    this.#isForAllPaths &&= kept.path === '/';
    return true;
  }

  /** Returns the cookies for a request for `path`, in the order in which the Cookie header lists them. */
  find(origin: Origin, path: string): readonly Cookie[] {
    const known = this.#found;
    if (
      known?.origin === origin &&
      (this.#isForAllPaths || known.path === path) &&
      (known.untilMs === Infinity || Date.now() < known.untilMs)
    ) {
      return known.cookies;
    }
    const cookies = this.#withoutSurplus(this.#store.getCookiesSync(urlOf(origin, path)));
    const untilMs = Math.min(...cookies.map((cookie) => cookie.expiryTime() ?? Infinity));
    this.#found = { origin, path, cookies, untilMs };
    return cookies;
  }

  /** Removes the oldest cookies beyond the limit. */
  #withoutSurplus(cookies: readonly Cookie[]): readonly Cookie[] {
    if (cookies.length <= maxCookies) return cookies;
    const surplus = new Set(cookies.toSorted((a, b) => a.creationIndex - b.creationIndex).slice(0, -maxCookies));
    for (const { domain, path, key } of surplus) void this.#store.store.removeCookie(domain, path, key);
    return cookies.filter((cookie) => !surplus.has(cookie));
  }
}

const urlOf = (origin: Origin, path: string): string =>
  `${origin.secure ? 'https' : 'http'}://${origin.authority}${path}`;
