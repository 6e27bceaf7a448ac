import type { Server } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { TuttiError } from '../../lib/errors.ts';
import { hasBearerToken } from '../../lib/net/bearer-token.ts';
import { isOwnHost, ownHostNames } from '../../lib/net/host-header.ts';
import { limitConnections } from '../../lib/net/limit-connections.ts';
import { nodeHttp } from '../../lib/net/node-http.ts';
import { renderMetrics } from '../../report/metrics/prometheus.ts';
import type { RunReport } from '../result/schema/report.ts';

/** Enough for a Prometheus server and a few users. */
const connectionLimits = { connections: 16, unreadBytes: 128 * 1024 * 1024 };
const limits = {
  headersTimeout: 5_000,
  requestTimeout: 5_000,
  connectionsCheckingInterval: 1_000,
  maxHeaderSize: 8_192,
};

/**
 * Serves GET /metrics on the only port that a standalone run opens. `hostNames` are accepted in the Host header, in
 * addition to the names of this machine. With a `token`, requests need it. Rejects with ADDRESS_IN_USE or
 * SETTINGS_INVALID.
 */
export async function openMetricsPort(
  address: { readonly host: string; readonly port: number },
  hostNames: readonly string[],
  report: () => RunReport,
  token: string | null = null,
): Promise<{ readonly port: number; close(): Promise<void> }> {
  const ownNames = ownHostNames([address.host, ...hostNames]);
  const server = nodeHttp.createServer(limits, (request, response) => {
    // Protects against DNS rebinding, like the API: a web page whose host name points to this machine must not read the
    // metrics.
    if (!isOwnHost(request.headers.host, ownNames)) {
      response
        .writeHead(403, { 'content-type': 'text/plain' })
        .end('use the address or host name of this machine, or add the name to API_HOST_NAMES\n');
      return;
    }
    if (token !== null && !hasBearerToken(request.headers.authorization, token)) {
      response
        .writeHead(401, { 'content-type': 'text/plain', 'www-authenticate': 'Bearer' })
        .end('send "Authorization: Bearer <API_AUTH_TOKEN>"\n');
      return;
    }
    if (request.method !== 'GET' || request.url?.split('?')[0] !== '/metrics') {
      response.writeHead(404, { 'content-type': 'text/plain' }).end('not found; use GET /metrics\n');
      return;
    }
    renderMetrics(report(), null, { pause: nextTurn }).then(
      ({ contentType, text }) => response.writeHead(200, { 'content-type': contentType }).end(text),
      (thrown: unknown) => response.writeHead(500).end(`${TuttiError.from(thrown).message}\n`),
    );
  });
  limitConnections(server, connectionLimits);
  await listen(server, address);
  const bound = server.address();
  return {
    port: typeof bound === 'object' && bound !== null ? bound.port : address.port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function listen(server: Server, { host, port }: { readonly host: string; readonly port: number }): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      const where = `METRICS_ADDR: ${host}:${port}`;
      reject(
        error.code === 'EADDRINUSE'
          ? new TuttiError(
              'ADDRESS_IN_USE',
              `${where} is in use, perhaps by another run; use another port (--metrics-addr 127.0.0.1:9091) or none (--metrics-addr none)`,
              {
                cause: error,
              },
            )
          : new TuttiError(
              'SETTINGS_INVALID',
              `${where}: cannot listen on this address (${error.code ?? error.message})`,
              {
                cause: error,
              },
            ),
      );
    });
    server.listen(port, host, () => resolve());
  });
}
