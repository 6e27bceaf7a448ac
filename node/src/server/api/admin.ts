import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { endpoints } from '../../consensus/admin/endpoints.ts';
import type { Log } from '../../lib/log.ts';
import type { ApiBackend } from './backend.ts';
import { sendRefusal } from './http/errors.ts';
import { ignoringQuery, taking } from './http/parameters.ts';

export const adminPrefix = '/admin';

/** Serves the admin API of the consensus. `authorize` guards the routes with POST. */
export function adminRoutes(
  server: FastifyInstance,
  backend: ApiBackend,
  authorize: (request: FastifyRequest, reply: FastifyReply) => Promise<void>,
  log: Log,
): void {
  for (const [name, endpoint] of Object.entries(endpoints)) {
    const [method, path] = name.split(' ') as ['GET' | 'POST', string];
    const changes = method === 'POST' && path !== '/read';
    server.route({
      method,
      url: adminPrefix + path,
      config: path === '/health' || path === '/metrics' ? ignoringQuery : taking(),
      ...(method === 'POST' && { onRequest: [authorize, requireJson] }),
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

/** Refuses the content types that a web page can send with a form. A request without a body needs none. */
async function requireJson({ headers }: FastifyRequest, reply: FastifyReply): Promise<void> {
  const type = (headers['content-type'] ?? '').split(';')[0]!.trim().toLowerCase();
  const hasBody = headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
  if (type === 'application/json' || (type === '' && !hasBody)) return;
  const message = `send the body with "Content-Type: application/json", as curl --json does (got '${type || 'none'}')`;
  await sendRefusal(reply, { status: 415, message });
}
