import type { Log } from '../../lib/log.ts';

export type DiscoveryOptions =
  | StaticDiscoveryOptions
  | DnsDiscoveryOptions
  | ConsulDiscoveryOptions
  | ApiServerDiscoveryOptions;

/** A fixed list, and the nodes that this process registers. */
export interface StaticDiscoveryOptions {
  readonly type: 'static';
  /** "host:port,host:port,...". */
  readonly nodes: string;
}

/** The records of a DNS name, such as that of a headless service in Kubernetes. */
export interface DnsDiscoveryOptions {
  readonly type: 'dns';
  /** The full name: search domains are not tried. */
  readonly name: string;
  /** The port of every node in the name's A records, or else its AAAA records. Without it, SRV records are used. */
  readonly port?: number;
  /** Name servers as ip or ip:port. Default: those of the system. */
  readonly servers?: readonly string[];
  /** How often to ask. Default: 5 seconds. */
  readonly intervalMs?: number;
}

/** The healthy instances of a service in Consul, where each node registers itself. */
export interface ConsulDiscoveryOptions {
  readonly type: 'consul';
  /** The HTTP API of Consul's agent, such as http://127.0.0.1:8500. */
  readonly url: string;
  readonly serviceName: string;
  /** Tells apart several clusters of one service. Default: `default`. */
  readonly cluster?: string;
  /** An ACL token that may write the service, and read it and Consul's nodes. */
  readonly token?: string;
  /** PEM texts for https. Default: the system's authorities, and no client certificate. */
  readonly tls?: { readonly ca?: string; readonly cert?: string; readonly key?: string; readonly serverName?: string };
  /** The URL that Consul checks. Default: Consul connects to the member's port. */
  readonly healthUrl?: string;
  readonly log?: Log;
}

/** The hosts that `tutti api-server` runs. */
export interface ApiServerDiscoveryOptions {
  readonly type: 'api-server';
  readonly url: string;
  /** The API_AUTH_TOKEN of the api-server. */
  readonly token?: string;
  readonly log?: Log;
}
