import { systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { silentLog } from '../../lib/log.ts';
import { formatAddress } from '../../lib/net/address.ts';
import { parseClusterNodes } from '../transport/addresses.ts';
import type { Discovery } from './discovery.ts';
import { dnsDiscovery } from './dns.ts';
import type { ConsulDiscoveryOptions, DiscoveryOptions } from './options.ts';
import type { NodeId } from '../raft/types.ts';

/**
 * Creates one of the built-in kinds of discovery, and loads only the client that it needs. It contacts nothing yet.
 * Rejects with SETTINGS_INVALID.
 */
export async function createDiscovery(options: DiscoveryOptions): Promise<Discovery> {
  const timing = { clock: systemClock, random: Math.random };
  switch (options.type) {
    case 'static':
      return staticDiscovery(
        parseClusterNodes(options.nodes, 'nodes').map(({ host, port }) => formatAddress(host, port)),
      );
    case 'dns':
      return dnsDiscovery({ ...options, ...timing });
    case 'consul':
      return createConsulDiscovery(options);
    case 'api-server': {
      const url = parseUrl(options.url);
      const { ApiServerClient } = await import('../../integrations/api-server/client.ts');
      const { apiServerDiscovery } = await import('./api-server.ts');
      const client = new ApiServerClient(url, () => options.token ?? null);
      return apiServerDiscovery({ client, log: options.log ?? silentLog, ...timing });
    }
    default: {
      const { type } = options as { readonly type: unknown };
      throw invalid(`type is "${String(type)}", but must be static, dns, consul or api-server`);
    }
  }
}

async function createConsulDiscovery(options: ConsulDiscoveryOptions): Promise<Discovery> {
  const { serviceName, cluster = 'default', token = null, healthUrl = null, log = silentLog, tls } = options;
  const { ca = null, cert = null, key = null, serverName = null } = tls ?? {};
  const url = parseUrl(options.url);
  if (!serviceName) throw invalid('serviceName is missing: name the service that the members register with Consul');
  if (tls !== undefined && url.protocol !== 'https:') throw invalid('tls is set, but url does not begin with https://');
  if (healthUrl !== null) parseUrl(healthUrl, 'healthUrl');
  const { consulDiscovery } = await import('./consul/consul-discovery.ts');
  const consul = { url, token, ca, cert, key, serverName, verify: true };
  return consulDiscovery({ consul, dns: null, serviceName, cluster, healthUrl, log });
}

function parseUrl(text: string, option = 'url'): URL {
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url !== null && ['http:', 'https:'].includes(url.protocol) && url.username === '') return url;
  // The value is not quoted, because it may contain a password.
  throw invalid(`${option} must be http://host:port or https://host:port, without a user name`);
}

function invalid(message: string): TuttiError {
  return new TuttiError('SETTINGS_INVALID', `discovery: ${message}`);
}

/** Lists these addresses, and those of the nodes that are registered with the returned object. */
function staticDiscovery(addresses: readonly string[]): Discovery {
  const registered = new Map<NodeId, string>();
  const watchers = new Set<() => void>();
  const current = (): readonly string[] => [...new Set([...addresses, ...registered.values()])];
  const changed = (): Promise<void> => {
    for (const report of watchers) report();
    return Promise.resolve();
  };
  return {
    register({ nodeId, address }) {
      registered.set(nodeId, address);
      return changed();
    },
    unregister(nodeId) {
      registered.delete(nodeId);
      return changed();
    },
    getNodes: () => Promise.resolve(current()),
    watch(onNodes) {
      const report = (): void => {
        if (watchers.has(report)) onNodes(current());
      };
      watchers.add(report);
      queueMicrotask(report);
      return () => void watchers.delete(report);
    },
  };
}
