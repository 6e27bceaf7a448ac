import { isIPv4, isIPv6 } from 'node:net';

// RFC 1123 section 2.1, plus the underscores that container networks use in names.
const hostPattern = /^[A-Za-z0-9_]([A-Za-z0-9._-]{0,251}[A-Za-z0-9_])?\.?$/;

export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

/** Parses "host", "host:port" or "[ipv6]:port". Returns a description of the problem if the text is none of these. */
export function parseAddress(text: string, defaultPort: number): { host: string; port: number } | string {
  if (isIPv6(text)) return `an IPv6 address needs brackets: [${text}]:${defaultPort}`;
  const [, bare, barePort] = /^(.*):(\d+)$/.exec(text) ?? [];
  if (bare !== undefined && isIPv6(bare)) return `an IPv6 address needs brackets: [${bare}]:${barePort}`;
  const match = /^(?:\[([^\]]*)\]|([^:[\]]*))(?::(.*))?$/.exec(text);
  if (match === null) return 'is not host, host:port or [ipv6]:port';
  const [, v6, name, portText] = match;
  const port = portText === undefined ? defaultPort : parsePort(portText);
  if (port === null) return `"${portText ?? ''}" is not a port (1 to 65535)`;
  if (v6 !== undefined) return isIPv6(v6) ? { host: v6, port } : `"${v6}" is not an IPv6 address`;
  if (name === undefined || name === '') return 'has no host';
  if (/^[\d.]+$/.test(name) && !isIPv4(name)) return `"${name}" is not an IPv4 address`;
  return hostPattern.test(name) ? { host: name, port } : `"${name}" is not a host name`;
}

function parsePort(text: string): number | null {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  return port >= 1 && port <= 65_535 ? port : null;
}

/** Returns "host:port", with IPv6 addresses in brackets. */
export function formatAddress(host: string, port: number): string {
  return isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns one spelling for all forms of an address, so that texts can be compared: "[0:0::1]" becomes "::1". */
export function canonicalHost(host: string): string {
  const name = host
    .replace(/^\[(.*)\]$/, '$1')
    .toLowerCase()
    .replace(/\.$/, '');
  if (!isIPv6(name)) return name;
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/.exec(name)?.[1];
  if (mapped !== undefined) return mapped;
  const zoneless = name.replace(/%.*$/, '');
  return new URL(`http://[${zoneless}]/`).hostname.slice(1, -1);
}

/** Returns whether the host stands for all addresses of this machine. */
export function isWildcard(host: string): boolean {
  return ['0.0.0.0', '::'].includes(canonicalHost(host));
}
