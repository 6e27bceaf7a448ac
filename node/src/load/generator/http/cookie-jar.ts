import { Cookie, CookieJar as CookieStore, type MemoryCookieStore } from 'tough-cookie';

/** The site of a request. The same site is always the same object. */
export interface Origin {
  readonly secure: boolean;
  readonly host: string;
  /** The host with its port. */
  readonly authority: string;
}

/** The Set-Cookie headers of one response, with what a jar needs to know about its request. */
export interface ReceivedCookies {
  readonly headers: readonly string[];
  readonly origin: Origin;
  readonly path: string;
  readonly host: string;
  /** Max-Age counts from here, even if the cookies are restored later. */
  readonly unixMs: number;
}

/** The limit per site, about as in browsers. Otherwise a target that keeps inventing names would fill the memory. */
const maxCookies = 180;
/** The limit for all sites and paths together. */
const maxCookiesInAll = 3_000;

interface Found {
  readonly origin: Origin;
  readonly host: string;
  readonly path: string;
  readonly cookies: readonly Cookie[];
  /** When the first of the cookies expires, in Unix time. */
  readonly untilMs: number;
}

/**
 * The cookies of one user (RFC 6265). Most requests of a user need the same cookies, so the last result is kept:
 * finding them takes about a third of the time of a whole request.
 */
export class CookieJar {
  readonly #store = new CookieStore();
  /** Whether all cookies are for every path, so that one result applies to the whole origin. */
  #isForAllPaths = true;
  #found: Found | null = null;
  #setCount = 0;
  #evicted = 0;

  /** Restores the cookies of `toText`. */
  static fromText(text: string): CookieJar {
    const jar = new CookieJar();
    for (const each of JSON.parse(Buffer.from(text, 'base64').toString()) as readonly unknown[])
      jar.#store.store.putCookie(Cookie.fromJSON(each)!, () => undefined);
    jar.#isForAllPaths = false;
    return jar;
  }

  /** Returns all cookies in base64, so that a mask can hide the text without hiding their hosts and paths elsewhere. */
  toText(): string {
    return Buffer.from(JSON.stringify(this.#store.serializeSync().cookies)).toString('base64');
  }

  /** Takes the cookies of a response. Returns how many it refused, plus those that it has evicted since the last call. */
  receive({ headers, origin, path, host, unixMs }: ReceivedCookies): number {
    const lost = headers.filter((header) => !this.set(header, origin, path, host, unixMs)).length + this.#evicted;
    this.#evicted = 0;
    return lost;
  }

  /**
   * Takes the value of a Set-Cookie header in the response to a request for `path`. `host` is the request's Host
   * header, by which the server knows its domain. Returns false if the cookie is not kept, because a browser would
   * refuse it.
   */
  set(header: string, origin: Origin, path: string, host = origin.authority, unixMs = Date.now()): boolean {
    if (this.#set(header, origin, path, unixMs)) return true;
    const named = namedOrigin(origin, host);
    if (named !== null && this.#set(header, named, path, unixMs)) return true;
    // Do not count a deletion as refused, because sites often delete cookies that they cannot have set.
    return (Cookie.parse(header)?.expiryTime() ?? Infinity) <= Date.now();
  }

  #set(header: string, origin: Origin, path: string, unixMs: number): boolean {
    const cookie = parseCookie(header);
    if (cookie === undefined) return false;
    // The library takes a name without dots, such as `localhost` or that of a container, for a public suffix.
    if (cookie.domain === origin.host && !origin.host.includes('.')) cookie.domain = null;
    // The library counts Max-Age from the last use of the cookie, so a cookie that is in use would never expire.
    if (typeof cookie.maxAge === 'number') {
      cookie.expires = new Date(cookie.maxAge > 0 ? unixMs + cookie.maxAge * 1000 : 0);
      cookie.maxAge = null;
    }
    if (cookie.path !== null) cookie.path = asInRequests(cookie.path);
    const kept = this.#store.setCookieSync(cookie, urlOf(origin, path), { ignoreError: true });
    if (kept === undefined) return false;
    this.#found &&= withRenewed(this.#found, kept);
    if (++this.#setCount % maxCookiesInAll === 0) {
      this.#withoutSurplus(this.#all(), maxCookiesInAll);
      this.#found = null;
    }
    this.#isForAllPaths &&= kept.path === '/';
    return true;
  }

  /** Returns the cookies for a request for `path`, in the order in which the Cookie header lists them. */
  find(origin: Origin, path: string, host = origin.authority): readonly Cookie[] {
    const known = this.#found;
    if (
      known?.origin === origin &&
      known.host === host &&
      (this.#isForAllPaths || known.path === path) &&
      (known.untilMs === Infinity || Date.now() < known.untilMs)
    ) {
      return known.cookies;
    }
    const cookiesOf = (site: Origin | null): readonly Cookie[] =>
      site === null ? [] : this.#store.getCookiesSync(urlOf(site, path).href);
    const cookies = this.#withoutSurplus([...new Set([...cookiesOf(origin), ...cookiesOf(namedOrigin(origin, host))])]);
    const untilMs = Math.min(...cookies.map((cookie) => cookie.expiryTime() ?? Infinity));
    this.#found = { origin, host, path, cookies, untilMs };
    return cookies;
  }

  /** Returns the values of the cookies for all sites by their names, without those that are empty or have expired. */
  values(): ReadonlyMap<string, string> {
    const live = this.#all().filter((cookie) => cookie.value !== '' && (cookie.expiryTime() ?? Infinity) > Date.now());
    return new Map(live.map(({ key, value }) => [key, value]));
  }

  #all(): readonly Cookie[] {
    let all: readonly Cookie[] = [];
    // A store in memory calls back at once.
    this.#store.store.getAllCookies((_, cookies = []) => void (all = cookies));
    return all;
  }

  /** Removes the oldest cookies beyond the limit. */
  #withoutSurplus(cookies: readonly Cookie[], max = maxCookies): readonly Cookie[] {
    if (cookies.length <= max) return cookies;
    const surplus = new Set(cookies.toSorted((a, b) => a.creationIndex - b.creationIndex).slice(0, -max));
    this.#evicted += surplus.size;
    const { idx } = this.#store.store as MemoryCookieStore;
    for (const { domain, path, key } of surplus) {
      void this.#store.store.removeCookie(domain, path, key);
      // Delete the entry of a path without cookies. The library would keep it, and looks at each entry for every
      // request.
      if (Object.keys(idx[domain!]![path!]!).length === 0) Reflect.deleteProperty(idx[domain!]!, path!);
    }
    return cookies.filter((cookie) => !surplus.has(cookie));
  }
}

/** Many sites renew a cookie in every response, which needs no new search. Returns null for any other change. */
function withRenewed(found: Found, cookie: Cookie): Found | null {
  // The library gives a cookie the `creationIndex` of the cookie that it replaces.
  const at = found.cookies.findIndex(({ creationIndex }) => creationIndex === cookie.creationIndex);
  const old = found.cookies[at];
  if (old?.secure !== cookie.secure || old.hostOnly !== cookie.hostOnly) return null;
  const untilMs = Math.min(found.untilMs, cookie.expiryTime() ?? Infinity);
  return { ...found, cookies: found.cookies.with(at, cookie), untilMs };
}

/** Returns the site that a Host header names, or null if that is the origin itself or no site at all. */
function namedOrigin({ authority, secure }: Origin, host: string): Origin | null {
  const url = host === authority ? null : URL.parse(`http://${host.trim()}`);
  return url === null ? null : { secure, host: url.hostname, authority: url.host };
}

/** Percent-encodes what a request cannot contain. Each character of a header is one byte. */
const asInRequests = (path: string): string =>
  path.replace(/[^!-~]|["<>`{}]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);

/** The cookies of a response share their URL, which the library would parse again for each of them. */
let latest: { readonly origin: Origin; readonly path: string; readonly url: URL } | undefined;

function urlOf(origin: Origin, path: string): URL {
  if (latest?.origin === origin && latest.path === path) return latest.url;
  // The library decodes the path of a URL but not that of a cookie, so the path is encoded once more.
  const url = new URL(`${origin.secure ? 'https' : 'http'}://${origin.authority}${path.replaceAll('%', '%25')}`);
  latest = { origin, path, url };
  return url;
}

/** The library would trim the byte 0xA0 off a value in UTF-8, so a character that is no byte stands in for it. */
function parseCookie(header: string): Cookie | undefined {
  if (!header.includes('\u00a0')) return Cookie.parse(header);
  const cookie = Cookie.parse(header.replace(/=[^;]*/, (value) => value.replaceAll('\u00a0', '\u0100')));
  if (cookie !== undefined) cookie.value = cookie.value.replaceAll('\u0100', '\u00a0');
  return cookie;
}
