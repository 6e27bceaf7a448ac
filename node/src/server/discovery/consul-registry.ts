import { consulDiscovery } from '../../consensus/consul.ts';
import type { ConsulAddress } from '../../integrations/consul/http.ts';
import { deleteKeyIf, type KvEntry, readKey, writeKeyIf } from '../../integrations/consul/kv.ts';
import { watchConsul } from '../../integrations/consul/watch.ts';
import { systemClock } from '../../lib/clock.ts';
import type { HostAndPort } from '../../lib/net/address.ts';
import type { Settings } from '../../settings/schema.ts';
import { apiScheme } from '../api/http/https.ts';
import { consulAddress } from '../clients/consul-address.ts';
import type { NodeContext } from '../node-context.ts';
import { reachableAddress } from './own-address.ts';
import type { KeyStore, Registry } from './registry/registry.ts';

/** Consul, and where other machines reach this node's cluster port. */
export interface ConsulEndpoints {
  readonly consul: ConsulAddress;
  readonly address: HostAndPort;
}

/** Reads the settings that DISCOVERY_MODE=consul needs. Rejects with SETTINGS_INVALID. */
export async function readConsulEndpoints(settings: Settings): Promise<ConsulEndpoints> {
  const consul = consulAddress(settings);
  return { consul, address: await reachableAddress(settings, consul.url) };
}

/**
 * Returns a registry that uses Consul's catalogue and KV store. `apiAddress` is host:port of the HTTP API, as Consul's
 * health check reaches it.
 */
export function consulRegistry(node: NodeContext, consul: ConsulAddress, apiAddress: string): Registry {
  const { settings, hooks, directory } = node;
  const serviceName = settings.serviceName ?? 'loadtest-cluster';
  const cluster = settings.clusterName ?? 'default';
  const healthUrl = `${apiScheme(settings)}://${apiAddress}/health/cluster`;
  return {
    store: consulStore(consul),
    discovery: consulDiscovery({ consul, dns: settings.consulDns, serviceName, cluster, healthUrl, log: hooks.log }),
    foundingKey: `${serviceName}/${cluster}/founders`,
    nameKey: `${serviceName}/${cluster}/nodes/${directory.nodeId}`,
    replacesNodes: false,
  };
}

/** The version of a key is its modify index. */
export function consulStore(consul: ConsulAddress): KeyStore {
  return {
    name: 'Consul',
    failureCode: 'CONSUL_FAILED',
    async read(key, timeoutMs) {
      const { value } = await readKey(consul, key, { timeoutMs });
      return value === null ? null : { version: String(value.modifyIndex), text: value.text };
    },
    writeIf: (key, text, version, timeoutMs) => writeKeyIf(consul, key, text, { cas: Number(version ?? 0), timeoutMs }),
    deleteIf: (key, version, timeoutMs) => deleteKeyIf(consul, key, { cas: Number(version), timeoutMs }),
    watch: (key, onText, onFailure) =>
      watchConsul<KvEntry | null>({
        ask: (asked) => readKey(consul, key, asked),
        fromIndex: 0,
        onValue: (value) => onText(value?.text ?? null),
        onFailure,
        clock: systemClock,
        random: Math.random,
      }),
  };
}
