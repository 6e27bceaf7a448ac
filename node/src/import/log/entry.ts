/** One line or entry of an access log. It has nothing about the client. */
export interface LogEntry {
  /** Unix time, with a fraction if the log has one. */
  readonly timeMs: number;
  /** Whether that time may be nearer to the end of the request than to its start. */
  readonly mayBeEnd: boolean;
  /** The offset from UTC with which the log writes that time. */
  readonly zoneMinutes: number;
  /** What wrote the entry, such as "Cloud Run". A request that passes several layers is in the log of each. */
  readonly layer: string;
  /** In lower case and without a port. Empty if the log does not name it. */
  readonly host: string;
  readonly method: string;
  /** The path with its query, with one character for each byte. */
  readonly path: string;
  /** 0 if there was no response. */
  readonly status: number;
  /** Entries with the same time and id are copies. Empty if the log has no ids. */
  readonly id: string;
  readonly isCacheHit: boolean;
}

/** `unrelated` is a valid entry that is not about a request. */
export type Reading = LogEntry | 'unreadable' | 'unrelated';

/** docs/reference/import.md lists these. */
export const logLimits = {
  /** So many take a quarter of an hour, and about 10 GB in the temporary folder. */
  lines: 100_000_000,
  /** Four times the largest entry of Cloud Logging. */
  lineLength: 1024 * 1024,
  /** A sorted request has two bytes for its host. */
  hosts: 60_000,
  /** Copies are found by keeping the ids of one instant in memory. */
  idsPerInstant: 1_000_000,
} as const;

/** Splits a whole URL, and drops its user and its port. `URL` would resolve `..` and encode quotes. */
export function splitTarget(target: string): Pick<LogEntry, 'host' | 'path'> {
  const match = /^(?:http|ws)s?:\/\/(?:[^/?#]*@)?(\[[^\]/]*\]|[^:/?#]*)[^/?#]*/i.exec(target);
  if (match === null) return { host: '', path: target };
  const rest = target.slice(match[0].length);
  return { host: match[1]!.toLowerCase(), path: rest.startsWith('/') ? rest : `/${rest}` };
}
