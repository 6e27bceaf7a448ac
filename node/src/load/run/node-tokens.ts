import type { RoleWait } from '../../lib/async/new-role.ts';
import { monotonicMs } from '../../lib/clock.ts';
import type { OAuthClient } from '../generator/auth/oauth2.ts';
import { TokenCache, type GetToken, type TokenRequest, type TokenResult } from '../generator/auth/token-cache.ts';
import type { HttpPlatform } from '../generator/http/client.ts';
import { authHeaderOf } from '../plan/steps.ts';
import type { NameValue, Plan } from '../plan/plan.ts';
import { fetchIdentityToken, type GoogleAudience } from './google-token.ts';

/** The settings of a machine that apply to tokens. */
export interface TokenSettings {
  /** The addresses of this machine to connect from. If there are none, the system chooses. */
  readonly sourceAddresses?: readonly string[];
  readonly allowMetadataAddresses?: boolean;
  readonly googleAudiences?: readonly GoogleAudience[];
  /** Without it, a missing role fails at once. */
  readonly roleWait?: RoleWait;
}

/** Fetches the tokens of one run for all generators of this machine. */
export class NodeTokens {
  readonly get: GetToken;
  readonly #plan: Plan;
  readonly #settings: TokenSettings;
  readonly #platform: HttpPlatform;
  /** The key says whether the token server is the target. Only the target is known to speak the plan's HTTP version. */
  readonly #oauth = new Map<boolean, Promise<OAuthClient>>();
  readonly #closing = new AbortController();

  /** The plan's base URL and proxy must already be filled in. Tests pass `platform` to replace the network. */
  constructor(plan: Plan, settings: TokenSettings, platform: HttpPlatform = {}) {
    this.#platform = platform;
    this.#plan = plan;
    this.#settings = settings;
    this.get = new TokenCache((request) => this.#fetch(request), monotonicMs).get;
  }

  /** Closes the HTTP clients. A fetch that is in progress may then never settle. */
  close(): void {
    this.#closing.abort();
    // If a client could not be opened, the fetch that needed it has already reported the error.
    for (const opened of this.#oauth.values()) opened.then((oauth) => oauth.close()).catch(() => undefined);
  }

  async #fetch(request: TokenRequest): Promise<TokenResult> {
    const { signal } = this.#closing;
    try {
      if (request.type === 'google') {
        const { googleAudiences = [], roleWait } = this.#settings;
        return await fetchIdentityToken(request, this.#plan, googleAudiences, roleWait, signal);
      }
      const { baseUrl } = this.#plan;
      const { tokenUrl: given } = request;
      const url = new URL(
        /^https?:\/\//i.test(given) ? given : `${baseUrl.replace(/\/+$/, '')}/${given.replace(/^\/+/, '')}`,
      );
      const isTarget = url.origin === new URL(baseUrl).origin;
      const headers: NameValue[] = [];
      if (isTarget && request.google !== undefined) {
        const token = await this.get(request.google);
        if (!token.ok) return token;
        headers.push({ name: authHeaderOf(request.google), value: `Bearer ${token.value}` });
      }
      if (!this.#oauth.has(isTarget)) this.#oauth.set(isTarget, this.#openOAuth(isTarget));
      const oauth = await this.#oauth.get(isTarget)!;
      return signal.aborted ? { ok: false, reason: 'the run has ended' } : await oauth.fetch(url, request, headers);
    } catch (error) {
      return { ok: false, reason: `no token: ${(error as Error).message}` };
    }
  }

  /** Loads the HTTP client on demand, because most nodes never need it. */
  async #openOAuth(isTarget: boolean): Promise<OAuthClient> {
    const [{ OAuthClient }, { HttpClient }, { systemNetwork }] = await Promise.all([
      import('../generator/auth/oauth2.ts'),
      import('../generator/http/client.ts'),
      import('../generator/http/network.ts'),
    ]);
    const { sourceAddresses = [], allowMetadataAddresses = false } = this.#settings;
    const { httpVersion, ...plan } = this.#plan;
    // Use a new connection each time: a server may close an idle connection just as it is reused, and a POST is not
    // retried.
    const settings = { ...plan, ...(isTarget && httpVersion && { httpVersion }), connections: 'perRequest' } as const;
    return new OAuthClient(
      new HttpClient(settings, { network: systemNetwork(sourceAddresses), allowMetadataAddresses, ...this.#platform }),
    );
  }
}
