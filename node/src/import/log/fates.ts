import { detach } from '../../lib/text/detach.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import { planLimits } from '../../load/plan/limits.ts';
import { isSendablePath } from '../../load/syntax/values/raw-path.ts';
import { staticFiles, staticPath } from '../http/static-files.ts';
import { isSecret, jsonWebToken, mayNameSecret } from '../values/secrets.ts';
import type { LogEntry } from './entry.ts';

/** Why requests are left out, in words that follow their number. */
export const reasons = {
  method: 'with another method than GET and HEAD',
  static: staticFiles,
  credential: 'with a credential in the query',
  cached: 'answered by Cloud CDN, so they never reached the service',
  balancer: 'that the load balancer answered itself, so they never reached the service',
  piece: 'for a piece of a file (status 206), whose size the log does not have',
  socket: 'that opened a WebSocket (status 101)',
  closed: 'that nginx closed without a response (status 444)',
  invalid: 'without a valid request line',
  long: `with a path of more than ${formatCount(planLimits.pathLength)} bytes`,
  host: 'to other hosts (--host NAME chooses the host)',
  source: 'of other sources than those of --source',
} as const;

export type Reason = keyof typeof reasons;
export type Method = 'GET' | 'HEAD';
/** What becomes of a request: the method with which the plan sends it, or why it is left out. */
export type Fate = Method | Reason;

export const fates: readonly Fate[] = ['GET', 'HEAD', ...(Object.keys(reasons) as Reason[])];

export const isTaken = (fate: string): fate is Method => fate === 'GET' || fate === 'HEAD';

/** Returns whether a request got only a piece of a file. */
export const isPiece = (method: string, status: number): boolean => status === 206 && method === 'GET';

/** A request whose client gave up (status 0 or 499), or that found no backend (5xx), is taken, because it was load too. */
export function fateOf({ method, path, status, bytes, answeredBy }: LogEntry, takesStatic: boolean): Fate {
  if (method === '' || !isSendablePath(path)) return 'invalid';
  if (!isTaken(method)) return 'method';
  if (path.length > planLimits.pathLength) return 'long';
  if (status === 101) return 'socket';
  if (status === 444) return 'closed';
  if (answeredBy === 'cache') return 'cached';
  if (answeredBy === 'balancer' && status > 0 && status < 499) return 'balancer';
  if (!takesStatic && staticPath.test(withoutQuery(path))) return 'static';
  if (isPiece(method, status) && !(bytes >= 1)) return 'piece';
  return holdsCredential(path) ? 'credential' : method;
}

export function withoutQuery(path: string): string {
  const end = path.search(/[?#;]/);
  return end === -1 ? path : path.slice(0, end);
}

/** Java servers put the session after a semicolon in the path. */
const parameterStart = /[?&;#][^?&;#=]+=/g;
const loginInUrl = /:\/\/[^/?#&@:]*:[^/?#&@]+@/;
/** The parameters of links that reset a password or confirm an action. Their values may be short numbers. */
const signedLink = /[?&;](?:hmac|\w*nonce|(?:oob|verification|confirmation|reset)[_-]?code)=[^&]/i;
/** GraphQL sends its variables as JSON in the query. */
const jsonKey = /"([\w.-]+)"[ +]*:[ +]*"?/g;
/** An escape in a name, or an encoded `"`, `=`, `@` or `%`. No other escape can hide a credential. */
const hidingEscape = /%(?:22|3d|40|25)|[?&;][^?&;=]*%/i;
/** Most paths match none of these, and one search is quicker than five. */
const oddForm = new RegExp(
  [jsonWebToken, loginInUrl, signedLink, jsonKey, hidingEscape].map(({ source }) => source).join('|'),
  'i',
);
/** A parameter may hold an encoded URL, which may hold another. */
const maxDecodings = 2;

function holdsCredential(path: string, decodings = 0): boolean {
  const isOdd = oddForm.test(path);
  if (isOdd && (path.search(jsonWebToken) !== -1 || loginInUrl.test(path) || signedLink.test(path))) return true;
  if (isOdd && path.search(jsonKey) !== -1)
    return holdsCredential(path.replace(jsonKey, '&$1=').replaceAll('"', '&'), decodings);
  let at = 0;
  for (const start of path.match(parameterStart) ?? []) {
    if (!isSuspect(start)) continue;
    at = path.indexOf(start, at) + start.length;
    const [value = ''] = path.slice(at).split('&', 1);
    if (isSecret(start.slice(1, -1), value)) return true;
  }
  return isOdd && decodings < maxDecodings && hidingEscape.test(path) && holdsCredential(decoded(path), decodings + 1);
}

/** Unlike decodeURIComponent, it does not give up at a stray percent sign. Only ASCII can change the verdict. */
const decoded = (path: string): string => path.replace(/(?:%[0-7][\dA-Fa-f])+/g, decodeURIComponent);

/** Judging a name costs more than reading its line, and a site has few names. */
const judgedNames = new Map<string, boolean>();
const maxJudgedNames = 5_000;

function isSuspect(start: string): boolean {
  let verdict = judgedNames.get(start);
  if (verdict !== undefined) return verdict;
  if (judgedNames.size === maxJudgedNames) judgedNames.clear();
  judgedNames.set(detach(start), (verdict = mayNameSecret(start.slice(1, -1))));
  return verdict;
}
