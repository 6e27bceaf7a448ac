import { monotonicMs } from '../../../lib/clock.ts';
import { orNull } from '../../../lib/or-null.ts';
import { clip } from '../../../lib/text/clip.ts';
import type { NameValue } from '../../plan/plan.ts';
import { TrafficMask } from '../../secrets/traffic-mask.ts';
import type { HttpClient } from '../http/client.ts';
import { Exchange } from '../http/exchange.ts';
import { HeaderSelection } from '../http/header-selection.ts';
import { iapReason } from '../http/iap.ts';
import { tokenOf, type TokenRequest, type TokenResult } from './token-cache.ts';

type OAuthRequest = Extract<TokenRequest, { type: 'oauth2' }>;
/** A status with the fields of its JSON body, or why the token server did not respond. */
type Outcome = { readonly status: number; readonly fields: Readonly<Record<string, unknown>> } | string;

const expireEveryMs = 10;
/** What may follow `Bearer` in a header. */
const isSendable = /^[!-~]+$/;

/** Fetches access tokens (RFC 6749, sections 4.3 and 4.4). It follows no redirects, which would pass the secret on. */
export class OAuthClient {
  readonly #client: HttpClient;
  /** Runs only while a request is under way. */
  #timer: NodeJS.Timeout | undefined;
  /** The URLs of the servers that expect the client secret in the form body instead of a header. */
  readonly #wantForm = new Set<string>();

  constructor(client: HttpClient) {
    this.#client = client;
  }

  /** Never rejects. `frontHeaders` are the credentials for a proxy in front of the token server. */
  async fetch(url: URL, request: OAuthRequest, frontHeaders: readonly NameValue[] = []): Promise<TokenResult> {
    const requestedMs = monotonicMs();
    const inForm = request.clientSecret === null || this.#wantForm.has(url.href);
    let outcome = await this.#post(url, request, inForm, frontHeaders);
    // The RFC requires servers to accept the header, but some know only the form.
    if (!inForm && refusesClient(outcome)) {
      const second = await this.#post(url, request, true, frontHeaders);
      if (typeof second !== 'string' && !refusesClient(second)) {
        this.#wantForm.add(url.href);
        outcome = second;
      }
    }
    const result = resultOf(outcome, requestedMs);
    if (typeof result !== 'string') return result;
    const mask = new TrafficMask();
    for (const secret of [request.clientSecret, request.password]) mask.learn(secret ?? '');
    for (const { value } of frontHeaders) mask.learn(value.slice('Bearer '.length));
    // Any of these values may have been computed from a secret, whatever its name.
    for (const { value } of request.form ?? []) mask.learn(value);
    const reason = mask.excerpt(result);
    return { ok: false, reason: clip(`no token from ${url.origin}${url.pathname}: ${reason}`, 300) };
  }

  /** Closes the connections. Pending fetches never settle. */
  close(): void {
    clearInterval(this.#timer);
    this.#client.close();
  }

  #post(url: URL, request: OAuthRequest, inForm: boolean, frontHeaders: readonly NameValue[]): Promise<Outcome> {
    const { clientId, clientSecret, scope, user, password, form = [] } = request;
    const fields = Object.entries({
      grant_type: user === null ? 'client_credentials' : 'password',
      username: user,
      password,
      scope,
      ...(inForm && { client_id: clientId, client_secret: clientSecret }),
    }).filter((field): field is [string, string] => field[1] !== null);
    for (const { name, value } of form) fields.push([name, value]);
    const body = Buffer.from(new URLSearchParams(fields).toString());
    const origin = this.#client.origin(url, true);
    const headers = Object.entries({
      Host: origin.authority,
      'User-Agent': 'tutti',
      Accept: 'application/json',
      'Content-Type': 'application/x-www-form-urlencoded',
      'Content-Length': String(body.length),
      ...(!inForm && { Authorization: `Basic ${basicCredentials(request)}` }),
    }).map(([name, value]) => ({ name, value }));
    headers.push(...frontHeaders);
    const parseOptions = { isHead: false, keepBody: true, keepHeaders: HeaderSelection.none };
    return new Promise((resolve) => {
      const exchange = new Exchange({
        onResponse: (_, response) =>
          resolve(iapReason(response) ?? { status: response.status, fields: fieldsOf(response.bodyText()) }),
        onError: ({ failureReason }, category) => resolve(failureReason === '' ? category : failureReason),
      });
      const path = url.pathname + url.search;
      this.#client.send(exchange, { origin, method: 'POST', path, headers, body, parseOptions, http1: null });
      this.#timer ??= setInterval(() => this.#expire(), expireEveryMs);
    });
  }

  #expire(): void {
    this.#client.expire(monotonicMs());
    if (this.#client.inFlight > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}

/** Both parts are URL-encoded first (RFC 6749, section 2.3.1). */
function basicCredentials({ clientId, clientSecret }: OAuthRequest): string {
  const parts = [clientId, clientSecret ?? ''].map((part) => encodeURIComponent(part.toWellFormed()));
  return Buffer.from(parts.join(':')).toString('base64');
}

/** `invalid_grant` rejects the user and not the client. A second attempt could lock the user's account. */
const refusesClient = (outcome: Outcome): boolean =>
  typeof outcome !== 'string' && [400, 401].includes(outcome.status) && outcome.fields.error !== 'invalid_grant';

function fieldsOf(body: string): Readonly<Record<string, unknown>> {
  // Without fields, the status has to explain the failure.
  return orNull(() => ({ ...(JSON.parse(body) as object) })) ?? {};
}

function resultOf(outcome: Outcome, requestedMs: number): TokenResult | string {
  if (typeof outcome === 'string') return outcome;
  const { status, fields } = outcome;
  const { access_token: token, expires_in: expiresIn, error, error_description: description } = fields;
  if (status < 300 && typeof token === 'string' && isSendable.test(token))
    return tokenOf(token, requestedMs, Number(expiresIn) > 0 ? Number(expiresIn) * 1_000 : Infinity);
  const causes = [error, description].filter((each) => typeof each === 'string');
  if (status < 300 && causes.length === 0) return `status ${status} without a usable access_token`;
  return [`status ${status}`, ...causes].join(', ');
}
