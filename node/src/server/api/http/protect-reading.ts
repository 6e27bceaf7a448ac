import type { FastifyInstance } from 'fastify';
import { authorizing } from '../routes.ts';
import type { TokenGuard } from './token-guard.ts';

/** These hold nothing of the cluster or its runs, and the page must load before it can ask for the token. */
const open: ReadonlySet<string> = new Set(['/ready', '/', '/page/*']);
/** Consul and the health checks of containers ask these, and need only the status 200. */
const probes: ReadonlySet<string> = new Set(['/health', '/health/cluster']);

/** Requires the token on every route that is not listed above, so also on any that is added later. */
export function protectReading(server: FastifyInstance, guard: TokenGuard): void {
  const authorize = authorizing(guard);
  server.addHook('onRequest', async (request, reply) => {
    const { url } = request.routeOptions;
    if (url === undefined || open.has(url)) return;
    if (probes.has(url) && request.headers.authorization === undefined)
      await reply.send({ status: 'ok', needs_token: true });
    else await authorize(request, reply);
  });
}
