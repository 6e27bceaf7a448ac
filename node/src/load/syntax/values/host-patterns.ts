/** An entry of `resources.hosts`, such as `cdn.example.com`, `*.example.com` or `localhost:8080`. */
export interface HostPattern {
  /** As `URL.hostname` spells it. */
  readonly hostname: string;
  /** Whether the pattern stands for the subdomains of `hostname`. */
  readonly isWildcard: boolean;
  /** Null for any port. */
  readonly port: number | null;
}

/** Returns null if the text is not a host pattern. */
export function parseHostPattern(text: string): HostPattern | null {
  const [, wildcard, name, port] =
    /^(\*\.)?([\p{L}\p{N}_][\p{L}\p{N}_.-]*|\[[\da-f:.]+\])(?::([1-9]\d*))?$/iu.exec(text) ?? [];
  const url = name === undefined ? null : URL.parse(`http://${name}:${port ?? ''}`);
  return url && { hostname: url.hostname, isWildcard: wildcard !== undefined, port: port ? Number(port) : null };
}

/** `url` must be an http or https URL. */
export function matchesHost({ hostname, isWildcard, port }: HostPattern, url: URL): boolean {
  if (port !== null && port !== Number(url.port || (url.protocol === 'https:' ? 443 : 80))) return false;
  return isWildcard ? url.hostname.endsWith(`.${hostname}`) : url.hostname === hostname;
}
