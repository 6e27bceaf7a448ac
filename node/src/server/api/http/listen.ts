import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { FastifyInstance } from 'fastify';

/** Returns where to listen: `localhost` often has an address for each version of IP. */
export async function addressesOf(host: string): Promise<readonly string[]> {
  if (host.toLowerCase() !== 'localhost') return [host];
  return (await lookup(host, { all: true })).map(({ address }) => address);
}

/**
 * Listens on the first address, and on the others if they are free. Given `localhost`, Fastify would open a second
 * server, without the limits and the handlers of the first. Here, one server gets the connections to all addresses.
 */
export async function listen(server: FastifyInstance, addresses: readonly string[], port: number): Promise<void> {
  const [first, ...others] = addresses;
  await server.listen({ host: first!, port });
  const { port: actualPort } = server.server.address() as AddressInfo;
  const pass = (socket: Socket): void => void server.server.emit('connection', socket);
  for (const host of others) {
    const other = createServer({ allowHalfOpen: true, noDelay: true }, pass).listen(actualPort, host);
    server.server.once('close', () => other.close());
    // Clients that try every address of a name reach the first one in any case.
    await once(other, 'listening').catch(() => undefined);
  }
}
