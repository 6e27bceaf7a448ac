import type { FastifyInstance } from 'fastify';
import { sendRefusal } from './errors.ts';
import type { TokenGuard } from './token-guard.ts';

/** These routes reveal nothing about the cluster or its runs, and the page must load to ask for the token. */
const open: ReadonlySet<string> = new Set(['/ready', '/', '/page/*']);
/** Consul and container health checks poll these routes, and need only the status 200. */
const probes: ReadonlySet<string> = new Set(['/health', '/health/cluster']);

/**
 * Requires the token on every route that is not named here, including routes that are added later. With
 * `guardsMonitoring`, `/metrics` and the details of the probes need it too.
 */
export function guardRoutes(server: FastifyInstance, guard: TokenGuard, guardsMonitoring: boolean): void {
  server.addHook('onRequest', async ({ routeOptions: { url }, method, headers: { authorization }, ip }, reply) => {
    if (url === undefined || open.has(url)) return;
    if (!guardsMonitoring && (probes.has(url) || url === '/metrics')) return;
    if (probes.has(url) && authorization === undefined) await reply.send({ status: 'ok', needs_token: true });
    else await sendRefusal(reply, await guard.check({ authorization, from: ip, asked: `${method} ${url}` }));
  });
}
