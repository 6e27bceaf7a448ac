import { hasBearerToken } from '../../../lib/net/bearer-token.ts';
import { hostName, isOwnHost } from '../../../lib/net/host-header.ts';
import { isLoopback } from '../../../lib/net/loopback.ts';

/**
 * Why a request is refused, or null. A load tester can do harm, and any web page can send requests to loopback. So the
 * API checks not only the token, but also that the Host is a name of this node (against DNS rebinding), that an Origin
 * is the node's own (against cross-site requests), and that a plan has a content type that a page cannot send without a
 * preflight request. A plan with files is sent as a form. Pages can send forms, but browsers then always add an Origin
 * header.
 */
export type RequestRefusal = { readonly status: 401 | 403 | 415 | 429; readonly message: string } | null;

export const planContentTypes = [
  'application/yaml',
  'application/x-yaml',
  'text/yaml',
  'text/x-yaml',
  'application/vnd.yaml',
];

export function checkToken(authorization: string | undefined, token: string | null): RequestRefusal {
  if (token === null || hasBearerToken(authorization, token)) return null;
  const problem = authorization === undefined ? 'is missing' : 'has the wrong token';
  return { status: 401, message: `the Authorization header ${problem}; send "Authorization: Bearer <API_AUTH_TOKEN>"` };
}

export function checkHost(hostHeader: string | undefined, ownNames: ReadonlySet<string>): RequestRefusal {
  if (isOwnHost(hostHeader, ownNames)) return null;
  return {
    status: 403,
    message: `the Host '${hostName(hostHeader ?? '')}' is not a name of this node; use its IP address, or add the name to API_HOST_NAMES`,
  };
}

/** `ownOrigin` is the scheme and host of the request itself. */
export function checkOrigin(origin: string | undefined, ownOrigin: string): RequestRefusal {
  if (origin === undefined || origin === ownOrigin) return null;
  return { status: 403, message: `requests from the web page ${origin} are refused` };
}

export function checkPlanContentType(contentType: string | undefined): RequestRefusal {
  const type = (contentType ?? '').split(';')[0]!.trim().toLowerCase();
  if (planContentTypes.includes(type) || type === 'multipart/form-data') return null;
  const message = `send the plan with "Content-Type: application/yaml", or with its files as multipart/form-data (got '${type || 'none'}')`;
  return { status: 415, message };
}

/** Returns why the API must not listen on this address, or null. */
export function insecureApiProblem(options: {
  readonly host: string;
  readonly token: string | null;
  readonly insecure: boolean;
}): string | null {
  if (isLoopback(options.host) || options.token !== null || options.insecure) return null;
  return (
    `CLUSTER_HEALTH_ADDR: ${options.host} is not loopback, and anyone who can reach it could start a load test. ` +
    'Set API_AUTH_TOKEN or API_AUTH_TOKEN_FILE, or set CLUSTER_INSECURE=true to allow it without a token'
  );
}
