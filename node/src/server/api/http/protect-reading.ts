import type { FastifyInstance } from 'fastify';
import { authorizing, type TokenGuard } from './token-guard.ts';

/** These routes reveal nothing about the cluster or its runs, and the page must load to ask for the token. */
const open: ReadonlySet<string> = new Set(['/ready', '/', '/page/*']);
/** Consul and container health checks poll these routes, and need only the status 200. */
const probes: ReadonlySet<string> = new Set(['/health', '/health/cluster']);

/** Requires the token on every route that is not listed above, including routes that are added later. */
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
