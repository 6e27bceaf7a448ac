/** Discovery by Consul. It is apart from joining.ts, so that only nodes that use Consul load its client. */
export { consulDiscovery } from './discovery/consul/consul-discovery.ts';
