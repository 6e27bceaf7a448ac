import { clip } from '../../../lib/text/clip.ts';
import { type ParseResult, refused } from '../../../lib/text/units.ts';
import { planLimits } from '../../plan/limits.ts';
import { isSecretName, scanTemplate, type Template, sampleText } from '../template.ts';

/**
 * Parses `host:address:port`: requests to that host connect to this address and port. An IPv6 address goes in brackets.
 */
export function parseResolveTarget(text: string): ParseResult<{ host: string; address: string; port: number }> {
  const example = 'write, for example, shop.example:10.0.0.7:8443 or shop.example:[fd00::7]:8443';
  const match = /^([^:[\]\s]+):(?:\[([^[\]\s]+)\]|([^:[\]\s]+)):(\d+)$/.exec(text.trim());
  if (match === null) return refused(`"${clip(text)}" is not host:address:port; ${example}`);
  const [, host, ipv6, ipv4, portText] = match;
  const address = ipv6 ?? ipv4!;
  if (ipv6 === undefined ? !isIpv4(address) : !isIpv6(address)) {
    return refused(`"${clip(address)}" is not an IP address; ${example}`);
  }
  const message = portProblem(portText!);
  if (message !== null) return refused(message);
  return { ok: true, value: { host: host!.toLowerCase(), address, port: Number(portText) } };
}

function portProblem(digits: string): string | null {
  const port = Number(digits);
  return port >= 1 && port <= 65_535 ? null : `port ${clip(digits)} is out of range; use 1 to 65535`;
}

/** Returns why a text is not a valid base URL, or null. The message omits the URL, which may contain a password. */
export const baseUrlProblem = (text: string): string | null =>
  serverUrlProblem(text, 'baseUrl', 'https://shop.example');

export const credentialOriginProblem = (text: string): string | null =>
  text.includes('*')
    ? 'has a wildcard; list each origin that may get the credentials'
    : serverUrlProblem(text.replace(/^ws/i, 'http'), 'credentialOrigins', 'https://api.shop.example');

/** Like `baseUrlProblem`, for the address under any key. */
export function serverUrlProblem(text: string, key: string, sample: string): string | null {
  const example = `write, for example, "${sample}"`;
  const { parts } = scanTemplate(text);
  if (parts.some((part) => typeof part !== 'string')) {
    if (hasOnlySecrets(parts)) return null;
    return `${key} can only contain variables such as \${env.TARGET}; ${example}, and put others in the path`;
  }
  if (text.includes('${')) return `${key} contains a "\${" that does not begin a variable; ${example}`;
  const problem = absoluteUrlProblem(text);
  if (problem !== null) return `${problem}; ${example}`;
  if (/[?#]/.test(text))
    return `contains a query or fragment; put the query in path or queryParams, and remove the fragment`;
  return null;
}

/** Returns why a text is not a valid address of a trace, or null. */
export function traceUrlProblem(text: string): string | null {
  const url = text.replaceAll('${traceId}', '0');
  if (url.includes('${')) return "can only contain ${traceId} and the plan's variables, because reports show it";
  if (/^https?:\/\/[^/?#]*@/i.test(url)) return 'contains a user name or password, which reports would show; remove it';
  const problem = url === text ? 'does not contain ${traceId}' : absoluteUrlProblem(url);
  return problem && `${problem}; write, for example, "https://traces.example/\${traceId}"`;
}

const hasOnlySecrets = (parts: Template): boolean =>
  parts.every((part) => typeof part === 'string' || isSecretName(part.variable));

/** Returns why a text is not a valid proxy URL, or null. The default scheme is http. The message omits the URL. */
export function proxyProblem(text: string): string | null {
  const example = 'write, for example, "http://proxy.example:3128"';
  const { parts, problems } = scanTemplate(text);
  if (problems.length > 0 || !hasOnlySecrets(parts))
    return `can only contain variables such as \${env.PROXY}; ${example}`;
  if (parts.some((part) => typeof part !== 'string')) return null;
  const url = URL.parse(text.includes('://') ? text : `http://${text}`);
  if (url !== null && url.protocol !== 'http:' && url.protocol !== 'https:')
    return `is not an HTTP proxy, the only kind that tutti supports; ${example}`;
  if (url === null || url.pathname !== '/' || url.search !== '' || url.hash !== '')
    return `is not the URL of a host; ${example}, and percent-encode the user and the password`;
  return null;
}

/**
 * Returns why a template cannot be the path or whole URL of a request, or null. The values of its variables are not
 * known yet.
 */
export function pathProblem(template: string): string | null {
  if (template.length > planLimits.pathLength) return `is longer than ${planLimits.pathLength} characters; shorten it`;
  const text = sampleText(scanTemplate(template).parts);
  // Encoding the spaces or the # of these would make the path valid, but not right.
  const [placeholder, name] = /(?:\{\{ |#\{)\$?([A-Za-z_][\w.-]{0,60})(?: ?\}\}|\})/.exec(text) ?? [];
  if (name !== undefined) return `${placeholder!} is the syntax of another tool; write \${${name}}`;
  if (/^(?:GET|POST|PUT|PATCH|DELETE|HEAD) /.test(text)) return 'begins with a method; move that word to "method"';
  if (/[\s\p{Cc}\p{Cs}]/u.test(text))
    return 'contains spaces, line breaks or control characters; write %20 for a space';
  if (text.includes('#')) return 'contains a fragment, which HTTP clients never send; write %23 for a literal #';
  if (/^https?:\/\//i.test(text)) return absoluteUrlProblem(text);
  return null;
}

function absoluteUrlProblem(text: string): string | null {
  if (!/^https?:\/\//i.test(text)) return 'does not start with http:// or https://';
  if (/[\s\p{Cc}\p{Cs}]/u.test(text)) return 'contains a space or control character';
  // Digits after a colon are a port, unless an @ follows: then they are a password.
  const [, portText] = /^https?:\/\/[^/?#]*:(\d+)(?:[/?#][^@]*)?$/i.exec(text) ?? [];
  const problem = portText === undefined ? null : portProblem(portText);
  if (problem !== null) return problem;
  if (!URL.canParse(text)) return 'is not a valid URL';
  const url = new URL(text);
  if (url.username !== '' || url.password !== '') {
    return 'contains a user name or password; send them with "auth" or in an Authorization header instead';
  }
  return null;
}

function isIpv4(text: string): boolean {
  const parts = text.split('.');
  return parts.length === 4 && parts.every((part) => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) <= 255);
}

function isIpv6(text: string): boolean {
  return text.includes(':') && URL.canParse(`http://[${text}]/`);
}
