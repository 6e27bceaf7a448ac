import type { ClientRequest } from 'node:http';
import type { RequestOptions } from 'node:https';
import { isLoopback } from './loopback.ts';
import { nodeHttp } from './node-http.ts';

/** With NODE_USE_ENV_PROXY, `fetch` and the default agent would take a token for loopback to the proxy, in clear text. */
const directAgent = new nodeHttp.Agent({ keepAlive: true, timeout: 5_000 });

/**
 * Opens a request that may carry the API token. It follows no redirects: tutti's servers never redirect, and following
 * another server's redirect would send the body and the token elsewhere.
 */
export function openRequest(url: URL, options: RequestOptions): ClientRequest {
  const outgoing =
    url.protocol === 'https:'
      ? process.getBuiltinModule('node:https').request(url, options)
      : nodeHttp.request(url, { ...options, agent: isLoopback(url.hostname) ? directAgent : undefined });
  // A connection may also fail after it has delivered the response, whose reader then gets the error.
  return outgoing.on('error', () => undefined);
}
