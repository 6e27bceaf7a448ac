import { isIP, type LookupFunction } from 'node:net';
import { type DnsServer, instancesByDns } from '../../../integrations/consul/dns.ts';
import { type ConsulAddress, shown } from '../../../integrations/consul/http.ts';
import { healthyInstances } from '../../../integrations/consul/services.ts';
import { watchConsul } from '../../../integrations/consul/watch.ts';
import { sharedServiceBackoff } from '../../../lib/async/backoff.ts';
import { systemClock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { LastMessage } from '../../../lib/log-throttle.ts';
import type { Log } from '../../../lib/log.ts';
import { formatAddress, type HostAndPort, parseAddress } from '../../../lib/net/address.ts';
import { sharedLookup } from '../../../lib/net/shared-lookup.ts';
import { startPolling } from '../../../lib/async/polling.ts';
import type { NodeId } from '../../raft/types.ts';
import { defaultClusterPort } from '../../transport/addresses.ts';
import type { Discovery, Registration } from '../discovery.ts';
import { Registrar } from './registrar.ts';
import { clusterTag } from './registration.ts';

/** DNS does not announce changes. */
const dnsIntervalMs = 1_000;
/** Consul answers within milliseconds if it need not wait for a change. */
const httpTimeoutMs = 5_000;
/** Short, because the leader of tutti's nodes waits for its tag before it starts its work. */
const registerTimeoutMs = 2_000;

export interface ConsulSource {
  readonly consul: ConsulAddress;
  /** Consul's DNS server, if the nodes are to be looked up there. */
  readonly dns: DnsServer | null;
  readonly serviceName: string;
  readonly cluster: string;
  /** The URL that Consul checks. If null, Consul connects to the cluster's port instead. */
  readonly healthUrl: string | null;
  readonly log: Log;
  /** How the system resolves host names. */
  readonly lookup?: LookupFunction;
}

/**
 * Registers nodes with Consul, and lists the healthy instances of their service. A node stays registered even if Consul
 * loses its data. An instance that cannot be reached because of its address is logged once. Fails with CONSUL_FAILED.
 */
export function consulDiscovery(source: ConsulSource): Discovery {
  const { consul, dns, serviceName, cluster, log, lookup = sharedLookup } = source;
  const timing = { clock: systemClock, random: Math.random };
  const service = { name: serviceName, tag: clusterTag(cluster) };
  const registrars = new Map<NodeId, Registrar>();
  const readInstances = instanceReader(source, service);
  const isUsable = addressReporter(log, lookup);
  const addressesOf = (instances: readonly HostAndPort[]): readonly string[] =>
    [...new Set(instances.filter(isUsable).map(({ host, port }) => formatAddress(host, port)))].sort();
  return {
    async register(node) {
      const registrar = registrars.get(node.nodeId) ?? createRegistrar(source, node);
      registrars.set(node.nodeId, registrar);
      registrar.set(node.role);
      if (await registrar.known(registerTimeoutMs)) return;
      const why = `the registration was not confirmed within ${registerTimeoutMs / 1000} s`;
      throw new TuttiError('CONSUL_FAILED', `Consul at ${shown(consul.url)}: ${why}`);
    },
    async unregister(nodeId) {
      const registrar = registrars.get(nodeId);
      registrars.delete(nodeId);
      await registrar?.close();
    },
    getNodes: async () => addressesOf(await readInstances(new AbortController().signal)),
    watch(onNodes, onFailure) {
      const onValue = (instances: readonly HostAndPort[]): void => onNodes(addressesOf(instances));
      if (dns === null) {
        return watchConsul<readonly HostAndPort[]>({
          ask: (asked) => healthyInstances(consul, service, asked),
          fromIndex: 0,
          onValue,
          onFailure,
          ...timing,
        });
      }
      return startPolling({
        request: readInstances,
        onAnswer: (instances) => {
          onValue(instances);
          return dnsIntervalMs;
        },
        onFailure,
        backoff: sharedServiceBackoff,
        ...timing,
      });
    },
  };
}

function createRegistrar(
  { consul, serviceName, cluster, healthUrl, log }: ConsulSource,
  node: Registration,
): Registrar {
  const { nodeId, incarnation, region, apiAddress } = node;
  const address = parseAddress(node.address, defaultClusterPort);
  if (typeof address === 'string') throw new TuttiError('SETTINGS_INVALID', `address: ${address}`);
  return new Registrar({
    node: { nodeId, incarnation, region, apiAddress, serviceName, cluster, healthUrl, ...address },
    consul,
    log,
    clock: systemClock,
    random: Math.random,
  });
}

/**
 * Returns a function that lists the instances through Consul's DNS server, if one is set. If DNS fails, the function
 * logs that once and uses the HTTP API, which every node needs anyway in order to register.
 */
function instanceReader(
  { consul, dns, log }: ConsulSource,
  service: { readonly name: string; readonly tag: string },
): (signal: AbortSignal) => Promise<readonly HostAndPort[]> {
  const logged = new LastMessage();
  return async (signal) => {
    if (dns !== null) {
      try {
        const instances = await instancesByDns(dns, service, signal);
        logged.clear();
        return instances;
      } catch (thrown) {
        const { code, message } = TuttiError.from(thrown);
        if (!signal.aborted && logged.changesTo(message))
          log.warn({ code }, `${message}; asking Consul's HTTP API instead`);
      }
    }
    const blocking = { index: 0, wait: '0s' };
    return (await healthyInstances(consul, service, { blocking, timeoutMs: httpTimeoutMs, signal })).value;
  };
}

/** Returns a test for whether an instance's address is valid. It logs each invalid address or unknown host once. */
function addressReporter(log: Log, lookup: LookupFunction): (instance: HostAndPort) => boolean {
  const seen = new Set<string>();
  return ({ host, port }) => {
    const address = formatAddress(host, port);
    const parsed = parseAddress(address, port);
    if (seen.has(address)) return typeof parsed !== 'string';
    seen.add(address);
    const warn = (why: string): void =>
      log.warn(
        { address },
        `Consul lists a node of this cluster at "${address}", but ${why}. Set CLUSTER_SELF_ADDR on that node to an address ` +
          'that the other nodes can reach, or deregister it if it is not a node',
      );
    if (typeof parsed === 'string') warn(`that is not an address: ${parsed}`);
    else if (isIP(host) === 0) {
      lookup(host, {}, (error) => {
        if (error?.code === 'ENOTFOUND') warn('this machine does not know that host name');
      });
    }
    return typeof parsed !== 'string';
  };
}
