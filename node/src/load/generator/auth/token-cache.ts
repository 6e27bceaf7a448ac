import type { Auth, NameValue } from '../../plan/plan.ts';

export type GoogleTokenRequest = Extract<Auth, { type: 'google' }>;

/** The parameters of a token request, with the plan's variables filled in. */
export type TokenRequest =
  | {
      readonly type: 'oauth2';
      readonly tokenUrl: string;
      readonly clientId: string;
      readonly clientSecret: string | null;
      readonly scope: string | null;
      /** Null for the grant `client_credentials`. */
      readonly user: string | null;
      readonly password: string | null;
      readonly form?: readonly NameValue[];
      /** The token that Google's front end requires, in case the token server is part of the target. */
      readonly google?: GoogleTokenRequest;
    }
  | GoogleTokenRequest;

/** A token. Its times are on the monotonic clock, which all processes of a machine share. */
export interface Token {
  readonly ok: true;
  readonly value: string;
  readonly renewAtMs: number;
  readonly usableUntilMs: number;
}

/** The reason contains no credentials. */
export type TokenResult = Token | { readonly ok: false; readonly reason: string };

/** Gets a token that is not due for renewal. `refused` is a token that the target did not accept. Never rejects. */
export type GetToken = (request: TokenRequest, refused?: string) => Promise<TokenResult>;

/** Creates a token that is retired shortly before it expires, because a request takes time to reach the target. */
export function tokenOf(value: string, requestedMs: number, lifetimeMs: number): Token {
  const after = (share: number): number => requestedMs + lifetimeMs * share;
  return { ok: true, value, renewAtMs: after(0.75), usableUntilMs: after(0.95) };
}

/** A server that refuses a token is asked again only after this long. */
const retryAfterMs = 1_000;
/** A step may get 401 with any token, so the wait between two replacements doubles each time, up to this limit. */
const maxReplaceAfterMs = 60_000;
/** Test data may have millions of accounts. */
const maxEntries = 50_000;

interface Entry {
  token: Token | null;
  /** The latest fetch, which may still be under way. `get` returns it until `fetchAgainMs`. */
  fetched: Promise<TokenResult> | null;
  fetchAgainMs: number;
  /** When the token may be replaced because the target refuses it, and the wait before the next replacement. */
  replaceFromMs: number;
  replaceAfterMs: number;
}

/** Caches a token for each request, with at most one fetch in flight. Nodes and generators each have a cache. */
export class TokenCache {
  readonly #fetch: GetToken;
  readonly #nowMs: () => number;
  readonly #entries = new Map<string, Entry>();

  constructor(fetch: GetToken, nowMs: () => number) {
    this.#fetch = fetch;
    this.#nowMs = nowMs;
  }

  /** Returns a token that can be used at once, or null. Renews the token in the background when that is due. */
  usable(request: TokenRequest, nowMs: number): Token | null {
    const token = this.#entries.get(keyOf(request))?.token ?? null;
    if (token === null || nowMs >= token.usableUntilMs) return null;
    if (nowMs >= token.renewAtMs) void this.get(request);
    return token;
  }

  readonly get: GetToken = (request, refused) => {
    const entry = this.#entryOf(keyOf(request));
    const nowMs = this.#nowMs();
    const replaces = refused !== undefined && refused === entry.token?.value && nowMs >= entry.replaceFromMs;
    if (entry.fetched !== null && nowMs < entry.fetchAgainMs && !replaces) return entry.fetched;
    if (replaces) entry.replaceAfterMs = Math.min(2 * entry.replaceAfterMs, maxReplaceAfterMs);
    entry.fetchAgainMs = entry.replaceFromMs = Infinity;
    return (entry.fetched = this.#fetch(request, refused).then((result) => {
      entry.replaceFromMs = this.#nowMs() + entry.replaceAfterMs;
      if (result.ok) entry.token = result;
      entry.fetchAgainMs = result.ok ? result.renewAtMs : this.#nowMs() + retryAfterMs;
      return result;
    }));
  };

  #entryOf(key: string): Entry {
    let entry = this.#entries.get(key);
    if (entry !== undefined) return entry;
    if (this.#entries.size >= maxEntries) this.#entries.delete(this.#entries.keys().next().value!);
    entry = { token: null, fetched: null, fetchAgainMs: 0, replaceFromMs: 0, replaceAfterMs: retryAfterMs };
    this.#entries.set(key, entry);
    return entry;
  }
}

const keyOf = (request: TokenRequest): string => JSON.stringify(request);
