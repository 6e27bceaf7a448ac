import { type Reading, splitTarget } from './entry.ts';
import { parseTime } from './times.ts';

export const webServer = 'the web server';

/** The time, the request and the status of the common format. Any fields may come before and after them. */
export const commonFields =
  /\[(\d\d\/\w{3}\/[\d:.]{13,23} [+-]\d{4})\][ \t]+"([^"\\]*(?:\\.[^"\\]*)*)"[ \t]+(\d{3})(?!\S)/;
/** In vhost_combined, a name comes before the client. An address there could be the client's, so it is no host. */
const virtualHost = /^\s*((?=[\d.]*[a-z_-])\w[\w.-]*)(?::\d+)? \S*[\d.:]\S* - /i;
const requestLine = /^([A-Z][A-Z_-]*) +([^ ]+)(?: +HTTP\/[\d.]+)? *$/;
const controls: Readonly<Record<string, string>> = { b: '\b', n: '\n', r: '\r', t: '\t', v: '\v' };

/**
 * Reads a line of nginx or Apache, which has one character for each byte. The host of a whole URL is only what a client
 * claims, so it counts only with `usesUrlHost`.
 */
export function readServerLine(line: string, usesUrlHost: boolean): Reading {
  const fields = commonFields.exec(line);
  const time = fields && parseTime(fields[1]!);
  if (fields === null || time?.zoneMinutes == null) return 'unreadable';
  const [, method = '', target = ''] = requestLine.exec(fields[2]!) ?? [];
  const { host, path } = splitTarget(target.includes('\\') ? unescaped(target) : target);
  return {
    timeMs: time.clockMs - time.zoneMinutes * 60_000,
    zoneMinutes: time.zoneMinutes,
    layer: webServer,
    host: virtualHost.exec(line.slice(0, maxHostAndClient))?.[1]!.toLowerCase() ?? (usesUrlHost ? host : ''),
    method,
    path,
    status: Number(fields[3]),
    id: '',
    isCacheHit: false,
  };
}

/** Two names of the greatest length that DNS allows, and a port. */
const maxHostAndClient = 520;

/** nginx writes `\xHH`. Apache also writes `\"`, `\\` and C's names for control characters. */
const unescaped = (text: string): string =>
  text.replace(/\\(x[\dA-Fa-f]{2}|["\\bnrtv])/g, (_, code: string) =>
    code.length > 1 ? String.fromCharCode(parseInt(code.slice(1), 16)) : (controls[code] ?? code),
  );
