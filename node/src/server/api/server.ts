import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { History } from '../../load/saved-results.ts';
import { pageRoutes } from '../page/routes.ts';
import type { ApiBackend } from './backend.ts';
import { type HttpServer, type HttpServerOptions, startHttpServer } from './http/http-server.ts';
import { historyRoutes } from './history-routes.ts';
import { liveCluster, nodeRoutes, runRoutes } from './routes.ts';
import { reportProgress } from './http/slow-transfers.ts';
import { reportRoutes } from './report-routes.ts';
import { ownHostNames } from '../../lib/net/host-header.ts';
import type { NodeContext } from '../node-context.ts';
import { endpoints } from '../../consensus/hosting.ts';
import type { Log } from '../../lib/log.ts';
import { sendRefusal } from './http/errors.ts';
import { ignoringQuery, taking } from './http/parameters.ts';

export type ApiServer = HttpServer;

export interface ApiOptions extends HttpServerOptions {
  readonly backend: ApiBackend;
  /** Without a history, there is no `GET /runs`. */
  readonly history?: History;
}

/** Starts the HTTP API of a node. Rejects with ADDRESS_IN_USE or SETTINGS_INVALID if it cannot listen. */
export function startApi(options: ApiOptions): Promise<ApiServer> {
  const { backend, log } = options;
  return startHttpServer(options, 'CLUSTER_HEALTH_ADDR', (server) => {
    // Without a leader, the client does better to try another node.
    reportProgress(server.server, () => backend.status().leaderId !== null);
    nodeRoutes(server, backend, log);
    const scheme = options.certificate == null ? 'http' : 'https';
    runRoutes(server, { backend, log, cluster: () => liveCluster(backend, scheme) });
    reportRoutes(server, { report: () => backend.runs.report(), plan: () => backend.localPlan() });
    if (options.history !== undefined) historyRoutes(server, options.history);
    adminRoutes(server, backend, log);
    pageRoutes(server);
  });
}

/** Starts the API with the node's settings. `hosts` are the names by which other machines know this machine. */
export function openApi(node: NodeContext, backend: ApiBackend, hosts: readonly string[]): Promise<ApiServer> {
  const { healthAddress, apiHostNames, healthAuthEnabled: guardsMonitoring } = node.settings;
  const ownNames = ownHostNames([healthAddress.host, ...hosts, ...apiHostNames]);
  const { token, history, apiCertificate: certificate } = node;
  return startApi({
    backend,
    ...healthAddress,
    token,
    guardsMonitoring,
    certificate,
    ownNames,
    history,
    log: node.hooks.log,
  });
}

const adminPrefix = '/admin';

/** Serves the admin API of the consensus. */
function adminRoutes(server: FastifyInstance, backend: ApiBackend, log: Log): void {
  for (const [name, endpoint] of Object.entries(endpoints)) {
    const [method, path] = name.split(' ') as ['GET' | 'POST', string];
    const changes = method === 'POST' && path !== '/read';
    server.route({
      method,
      url: adminPrefix + path,
      config: path === '/health' || path === '/metrics' ? ignoringQuery : taking(),
      ...(method === 'POST' && { onRequest: requireJson }),
      async handler(request, reply) {
        const { accept = '' } = request.headers;
        const { status, body } = await endpoint(backend.admin(), { body: request.body, accept });
        if (changes) log.info({ from: request.ip, path }, 'a client has changed the cluster');
        if (typeof body === 'string') void reply.type('text/plain; version=0.0.4; charset=utf-8');
        return reply.code(status).send(body);
      },
    });
  }
}

/**
 * Requires JSON, and so refuses the content types that a web page can send with a form. A request without a body needs
 * no content type.
 */
async function requireJson({ headers }: FastifyRequest, reply: FastifyReply): Promise<void> {
  const type = (headers['content-type'] ?? '').split(';')[0]!.trim().toLowerCase();
  const hasBody = headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
  if (type === 'application/json' || (type === '' && !hasBody)) return;
  const message = `send the body with "Content-Type: application/json", as curl --json does (got '${type || 'none'}')`;
  await sendRefusal(reply, { status: 415, message });
}
