import { Resolver } from 'node:dns/promises';
import { TuttiError } from '../../lib/errors.ts';
import { formatAddress, parseAddress } from '../../lib/net/address.ts';
import { orNull } from '../../lib/or-null.ts';
import type { Discovery } from './discovery.ts';
import type { DnsDiscoveryOptions } from './options.ts';
import { polledDiscovery } from './polled-discovery.ts';
import type { RetryTiming } from '../../lib/clock.ts';

const defaultIntervalMs = 5_000;
const resolverLimits = { timeout: 2_000, tries: 2 };

/**
 * Lists the records of a DNS name. A name without records is an empty list, and a name server that does not answer is
 * DNS_FAILED. Throws SETTINGS_INVALID.
 */
export function dnsDiscovery(options: DnsDiscoveryOptions & RetryTiming): Discovery {
  const { name, intervalMs = defaultIntervalMs, clock, random } = options;
  const problem = problemOf(options);
  if (problem !== null) throw new TuttiError('SETTINGS_INVALID', `discovery: ${problem}`);
  const read = async (signal?: AbortSignal): Promise<readonly string[]> => {
    // Each lookup has its own resolver, because a resolver can only cancel all of its queries.
    const resolver = createResolver(options.servers);
    const cancel = (): void => resolver.cancel();
    signal?.addEventListener('abort', cancel);
    try {
      return [...new Set(await addressesOf(resolver, options))].sort();
    } catch (thrown) {
      const why = (thrown as NodeJS.ErrnoException).code ?? TuttiError.from(thrown).message;
      const message = `DNS gave no answer for ${name} (${why}); check the name servers`;
      throw new TuttiError('DNS_FAILED', message, { cause: thrown });
    } finally {
      signal?.removeEventListener('abort', cancel);
    }
  };
  return polledDiscovery(read, { intervalMs, clock, random });
}

function problemOf({ name, port = 1, servers, intervalMs = defaultIntervalMs }: DnsDiscoveryOptions): string | null {
  const parsed = parseAddress(name, 1);
  if (typeof parsed === 'string' || parsed.host !== name) return `name is "${name}", but must be a DNS name`;
  if (!Number.isInteger(port) || port < 1 || port > 65_535) return `port is ${port}, but must be from 1 to 65535`;
  if (!(intervalMs > 0)) return `intervalMs is ${intervalMs}, but must be above 0`;
  return orNull(() => createResolver(servers)) ? null : 'servers must be IP addresses, each with an optional port';
}

function createResolver(servers: DnsDiscoveryOptions['servers']): Resolver {
  const resolver = new Resolver(resolverLimits);
  if (servers !== undefined) resolver.setServers(servers);
  return resolver;
}

async function addressesOf(resolver: Resolver, { name, port, servers }: DnsDiscoveryOptions): Promise<string[]> {
  if (port !== undefined) return (await ipsOf(resolver, name)).map((ip) => formatAddress(ip, port));
  const records = await orNone(resolver.resolveSrv(name));
  const targets = records.map(async (record) => {
    // Connections resolve host names through the system, which may not know the names that custom name servers return.
    // So with custom servers, resolve the names here.
    const hosts = servers === undefined ? [record.name] : await ipsOf(resolver, record.name);
    return hosts.map((host) => formatAddress(host, record.port));
  });
  return (await Promise.all(targets)).flat();
}

/** Returns the addresses of one family, so that a node that has both is listed once. */
async function ipsOf(resolver: Resolver, name: string): Promise<readonly string[]> {
  const ips = await orNone(resolver.resolve4(name));
  return ips.length > 0 ? ips : orNone(resolver.resolve6(name));
}

async function orNone<Found>(records: Promise<Found[]>): Promise<Found[]> {
  try {
    return await records;
  } catch (error) {
    if (['ENOTFOUND', 'ENODATA'].includes((error as NodeJS.ErrnoException).code ?? '')) return [];
    throw error;
  }
}
