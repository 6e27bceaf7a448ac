import type { ApiServerClient } from '../../integrations/api-server/client.ts';
import type { Log } from '../../lib/log.ts';
import { formatAddress, parseAddress } from '../../lib/net/address.ts';
import { defaultClusterPort } from '../transport/addresses.ts';
import type { Discovery } from './discovery.ts';
import { polledDiscovery } from './polled-discovery.ts';
import type { RetryTiming } from '../../lib/clock.ts';

const intervalMs = 1_000;

export interface ApiServerSource extends RetryTiming {
  readonly client: Pick<ApiServerClient, 'currentHosts'>;
  readonly log: Log;
}

/** Lists the hosts that `tutti api-server` runs. Fails with API_SERVER_FAILED. */
export function apiServerDiscovery({ client, log, ...timing }: ApiServerSource): Discovery {
  const read = async (signal?: AbortSignal): Promise<readonly string[]> =>
    (await client.currentHosts(signal)).flatMap((name) => {
      const parsed = parseAddress(name, defaultClusterPort);
      if (typeof parsed !== 'string') return [formatAddress(parsed.host, parsed.port)];
      log.warn({ host: name }, `the api-server names a host that cannot be reached: ${parsed}`);
      return [];
    });
  return polledDiscovery(read, { ...timing, intervalMs });
}
