import { CookieJar, type ReceivedCookies } from '../../http/cookie-jar.ts';
import type { Extractor } from '../response/extractor.ts';
import type { RequestChain, ResponseView } from '../response/response-view.ts';
import type { Value, Variables } from '../values/variables.ts';
import type { HttpCache } from '../../http/http-cache.ts';

/** What a step with `cache` keeps, and for how long. */
export interface StepCache {
  readonly row: number;
  readonly ttlMs: number;
  /** The variables that the step sets, each with the key under which its value is kept. */
  readonly values: readonly { readonly name: string; readonly key: string }[];
  /** Finds the values that other scenarios need from the same login, under their keys. */
  readonly forOthers: Extractor | null;
  /** The scenario of the step, if no login was recognized in it, so that any of its cached steps may be one. */
  readonly mayLogIn: object | null;
}

interface CachedStep {
  readonly step: StepCache;
  readonly atMs: number;
  readonly isGet: boolean;
  readonly values: ReadonlyMap<string, Value>;
  readonly cookies: readonly ReceivedCookies[];
  /** Whether a cached step of another scenario sets a cookie of the same name to another value. */
  isContested: boolean;
  /** The steps whose scenarios have already got these values. */
  readonly givenTo: Set<StepCache>;
}

/** The cookies and the cached steps that a user has for one account. */
export class Session {
  /** Null until a response sets a cookie. */
  cookies: CookieJar | null = null;
  /** Null until a page has resources. As in a browser, it outlasts `clear`. */
  httpCache: HttpCache | null = null;
  /** Whether each iteration starts without the cookies of the previous one. */
  readonly isPerIteration: boolean;
  #cached: Map<StepCache | string, CachedStep> | null = null;

  constructor(isPerIteration: boolean) {
    this.isPerIteration = isPerIteration;
  }

  /** Returns the number of cookies that were refused. */
  setCookies(received: ReceivedCookies): number {
    return (this.cookies ??= new CookieJar()).receive(received);
  }

  /** Keeps the values that a step has just extracted from `view`, and its cookies. */
  remember(
    id: StepCache | string,
    step: StepCache,
    view: ResponseView,
    chain: RequestChain | null,
    nowMs: number,
  ): void {
    const all = (this.#cached ??= new Map<StepCache | string, CachedStep>());
    const found = view.variables.fork();
    step.forOthers?.extract(view, found);
    const values = new Map([...found.changes].filter(([, { isUnset }]) => !isUnset));
    for (const { name, key } of step.values) values.set(key, view.variables.own(name)!);
    const [cookies, isGet] = [[...(chain?.receivedCookies ?? [])], chain?.firstRequest?.method === 'GET'];
    const cached = { step, atMs: nowMs, isGet, values, cookies, isContested: false, givenTo: new Set([step]) };
    for (const other of all.values()) if (areRivals(cached, other)) cached.isContested = other.isContested = true;
    all.set(id, cached).set(step, cached);
  }

  /**
   * Restores what a cached step set, in this scenario or another. Returns false if the step has to be sent. The `kept`
   * variables stay with the user and may have been renewed since, so they get each cached value only once.
   */
  recall(
    id: StepCache | string,
    step: StepCache,
    variables: Variables,
    kept: readonly string[] | null,
    nowMs: number,
  ): boolean {
    let cached = this.#cached?.get(id);
    for (const { key } of step.values) if (cached?.values.has(key) === false) cached = this.#cached!.get(step);
    if (cached === undefined || cached.atMs + step.ttlMs <= nowMs) return false;
    for (const { name, key } of step.values)
      if (!kept?.includes(name) || !cached.givenTo.has(step)) variables.assign(name, cached.values.get(key)!);
    if (kept !== null) cached.givenTo.add(step);
    if (this.isPerIteration || cached.isContested) for (const received of cached.cookies) this.setCookies(received);
    return true;
  }

  clear(): void {
    this.cookies = this.#cached = null;
  }
}

function areRivals(one: CachedStep, other: CachedStep): boolean {
  if (one.step.mayLogIn === other.step.mayLogIn) return false;
  // Beside a recognized login, the cookie of a cached page is just the anonymous session that the login has replaced.
  const unsure = [one, other].filter(({ step }) => step.mayLogIn !== null);
  if (unsure.length === 1 && (one.isGet || other.isGet)) return false;
  const pairsOf = ({ cookies }: CachedStep): readonly string[] =>
    cookies.flatMap(({ headers }) => headers.map((header) => header.split(';', 1)[0]!));
  const nameOf = (pair: string): string => pair.split('=', 1)[0]!;
  const others = new Map(pairsOf(other).map((pair) => [nameOf(pair), pair]));
  return pairsOf(one).some((pair) => (others.get(nameOf(pair)) ?? pair) !== pair);
}
