import { isIPv4, isIPv6 } from 'node:net';

// RFC 1123 section 2.1, plus the underscores that container networks use in names.
const hostPattern = /^[A-Za-z0-9_]([A-Za-z0-9._-]{0,251}[A-Za-z0-9_])?\.?$/;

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
