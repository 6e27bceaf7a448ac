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
  /** Whether that name could also be a user's, because only its place in the line makes it a host. */
  readonly hostMayBeUser?: boolean;
  readonly method: string;
  /** The path with its query, with one character for each byte. */
  readonly path: string;
  /** 0 if there was no response. */
  readonly status: number;
  /** Entries with the same time and id are copies. Empty if the log has no ids. */
  readonly id: string;
  /** The size of a partial response (status 206), or 0. */
  readonly bytes: number;
  /** What has answered in place of the service. */
  readonly answeredBy: 'cache' | 'balancer' | null;
  readonly sources: readonly SourceName[];
}

/** The value of a field that may tell where a line comes from. */
export interface SourceName {
  readonly field: string;
  readonly name: string;
  /**
   * A `writer` is a container or a machine, which may have replicas, and a `service` is where a request went. A `port`
   * tells two servers of one host apart. The other kinds have no known meaning, and could be people: a `name` looks like
   * a host, and a `word` does not. A `quoted` text may be a header, so it is only counted, and cannot be chosen.
   */
  readonly kind: 'writer' | 'service' | 'port' | 'name' | 'word' | 'quoted';
}

/** `unrelated` is a valid entry that is not about a request. A `wrapped` one has a server's line as its text. */
export type Reading = LogEntry | 'unreadable' | 'unrelated' | 'wrapped';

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
  const match =
    target[0] === '/' ? null : /^(?:http|ws)s?:\/\/(?:[^/?#]*@)?(\[[^\]/]*\]|[^:/?#]*)[^/?#]*/i.exec(target);
  if (match === null) return { host: '', path: target };
  const rest = target.slice(match[0].length);
  return { host: match[1]!.toLowerCase(), path: rest.startsWith('/') ? rest : `/${rest}` };
}
