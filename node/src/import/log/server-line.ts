import { type LogEntry, type Reading, splitTarget } from './entry.ts';
import type { LineFormat, LineFormats } from './line-format.ts';
import { readHead } from './line-head.ts';
import { address } from './names.ts';
import { parseTime, type WrittenTime } from '../../lib/text/times.ts';

const webServer = 'the web server';

/**
 * The time, the request and the status of the common format. Any fields may come before and after them. A usual request
 * is split at once into its method and its target.
 */
export const commonFields =
  /\[(\d\d\/\w{3}\/[\d:.]{13,23} [+-]\d{4})\][ \t]+"(?:([A-Z]+) ([^ "\\]+) HTTP\/[\d.]+|([^"\\]*(?:\\.[^"\\]*)*))"[ \t]+(\d{3})(?!\S)/;
const requestLine = /^([A-Z][A-Z_-]*) +([^ ]+)(?: +HTTP\/[\d.]+)? *$/;
const controls: Readonly<Record<string, string>> = { b: '\b', n: '\n', r: '\r', t: '\t', v: '\v' };

/**
 * Reads a line of nginx or Apache, which has one character for each byte. A host behind a prefix may be a machine, so
 * it counts only if the import `filtersHost`.
 */
export function readServerLine(line: string, formats: LineFormats, filtersHost: boolean): Reading {
  const fields = commonFields.exec(line);
  const time = fields && timeOf(fields[1]!);
  if (fields === null || time?.zoneMinutes == null) return 'unreadable';
  const unusual = fields[4] === undefined ? null : requestLine.exec(fields[4]);
  const target = fields[3] ?? unusual?.[2] ?? '';
  const { host, path } = splitTarget(target.includes('\\') ? unescaped(target) : target);
  const loggedMs = time.clockMs - time.zoneMinutes * 60_000;
  const status = Number(fields[5]);
  const head = readHead(line.slice(0, fields.index));
  const { format, tail } = formats.add(head, line, fields.index + fields[0].length);
  format.statuses.add(status, tail);
  // A WebSocket is left out anyway, and may have begun hours before the rest of the log.
  const { timeMs, mayBeEnd } = status === 101 ? { timeMs: loggedMs, mayBeEnd: false } : startOf(loggedMs, format, tail);
  const behindPrefix = filtersHost ? head.sources.find(({ field }) => field === 'host') : undefined;
  // An address in a URL names no site, so it counts only if the import asks for a host.
  const inUrl = host !== '' && (filtersHost || !address.test(host)) ? host : undefined;
  const requested = hostIn(format.valueOf(tail, 'host=')) ?? hostIn(inUrl);
  // The name before the client is then the server's, which may serve several hosts.
  const server = requested !== undefined && head.host !== requested ? head.host : undefined;
  const sources = format.sourcesOf(tail, head);
  return {
    timeMs,
    mayBeEnd,
    zoneMinutes: time.zoneMinutes,
    layer: webServer,
    host: requested ?? head.host ?? hostIn(behindPrefix?.name) ?? '',
    hostMayBeUser: requested === undefined && (head.hostMayBeUser || behindPrefix?.kind === 'name'),
    method: fields[2] ?? unusual?.[1] ?? '',
    path,
    status,
    id: '',
    bytes: status === 206 ? Number(format.valueOf(tail, 'bytes')) || 0 : 0,
    answeredBy: isOwnAnswer(status, format, tail) ? 'balancer' : null,
    sources: server
      ? [...sources, { field: 'server', name: server, kind: head.hostMayBeUser ? 'name' : 'service' }]
      : sources,
  };
}

/** ingress-nginx redirects or refuses a request without a backend. A server that also succeeds so has pages of its own. */
const isOwnAnswer = (status: number, format: LineFormat, tail: readonly string[]): boolean =>
  status >= 300 &&
  status !== 304 &&
  format.valueOf(tail, 'upstream_addr') === '-' &&
  format.valueOf(tail, 'upstream_status') === '-';

/** Most lines of a large log have the time of the line before. */
let latest = { text: '', time: parseTime('') };

function timeOf(text: string): WrittenTime | null {
  if (text !== latest.text) latest = { text, time: parseTime(text) };
  return latest.time;
}

const hostIn = (value?: string): string | undefined =>
  value === undefined ? value : /^\w[\w.-]*/.exec(value)?.[0].toLowerCase();

/** nginx writes both with three decimals. Apache's durations have none, and its time is the start already. */
const duration = /^(\d{1,6})\.(\d{3})\b/;
const unixTime = /^(\d{10})\.(\d{3})\b/;

/** nginx logs when a request ended, which hides the bursts that queued. The fields after the status may tell its start. */
function startOf(loggedMs: number, format: LineFormat, tail: readonly string[]): Pick<LogEntry, 'timeMs' | 'mayBeEnd'> {
  const durationMs =
    msOf(duration, format.valueOf(tail, 'rt=')) ?? msOf(duration, format.valueOf(tail, 'request_time='));
  if (durationMs === null) return { timeMs: loggedMs, mayBeEnd: true };
  const endMs = msOf(unixTime, format.valueOf(tail, 'msec='));
  if (endMs !== null) return { timeMs: endMs - durationMs, mayBeEnd: false };
  // With fractions, all slow requests of a second would come before its quick ones.
  return { timeMs: loggedMs - Math.round(durationMs / 1_000) * 1_000, mayBeEnd: true };
}

function msOf(form: RegExp, value?: string): number | null {
  const match = value === undefined ? null : form.exec(value);
  return match && Number(match[1]! + match[2]!);
}

/** nginx writes `\xHH`. Apache also writes `\"`, `\\` and C's names for control characters. */
const unescaped = (text: string): string =>
  text.replace(/\\(x[\dA-Fa-f]{2}|["\\bnrtv])/g, (_, code: string) =>
    code.length > 1 ? String.fromCharCode(parseInt(code.slice(1), 16)) : (controls[code] ?? code),
  );
