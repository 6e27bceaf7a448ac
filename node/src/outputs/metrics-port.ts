import { setImmediate as nextTurn } from 'node:timers/promises';
import { TuttiError } from '../lib/errors.ts';
import type { HostAndPort } from '../lib/net/address.ts';
import { hasBearerToken } from '../lib/net/bearer-token.ts';
import { isOwnHost, ownHostNames } from '../lib/net/host-header.ts';
import { limitConnections } from '../lib/net/limit-connections.ts';
import { nodeHttp } from '../lib/net/node-http.ts';
import { buildReport, type ReportInput } from '../load/aggregate/build-report.ts';
import type { Output } from '../load/running.ts';
import type { Log } from '../lib/log.ts';

/** Enough for a Prometheus server and a few users. */
const connectionLimits = { connections: 16, unreadBytes: 128 * 1024 * 1024 };
const limits = {
  headersTimeout: 5_000,
  requestTimeout: 5_000,
  connectionsCheckingInterval: 1_000,
  maxHeaderSize: 8_192,
};

interface MetricsPort {
  readonly port: number;
  close(): Promise<void>;
}

/**
 * Serves GET /metrics during a standalone run. The Host header must be a name of this machine or one of `hostNames`. If
 * `token` is set, requests must send it. Rejects with ADDRESS_IN_USE or SETTINGS_INVALID.
 */
export async function openMetricsPort(
  address: HostAndPort,
  hostNames: readonly string[],
  input: () => ReportInput,
  token: string | null = null,
): Promise<MetricsPort> {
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
    // As on a node, the health check of a container needs no token.
    if (request.method === 'GET' && request.url === '/health') {
      response.writeHead(200, { 'content-type': 'application/json' }).end('{"status":"ok"}');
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
    render(input()).then(
      ({ contentType, text }) => response.writeHead(200, { 'content-type': contentType }).end(text),
      (thrown: unknown) => response.writeHead(500).end(`${TuttiError.from(thrown).message}\n`),
    );
  });
  limitConnections(server, connectionLimits);
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => reject(listenError(`METRICS_ADDR: ${address.host}:${address.port}`, error)));
    server.listen(address.port, address.host, resolve);
  });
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

/** Most runs are never asked for their metrics, so the library is loaded at the first request. */
async function render(measured: ReportInput): Promise<{ readonly contentType: string; readonly text: string }> {
  const report = buildReport(measured);
  const { renderMetrics } = await import('../report/metrics/prometheus.ts');
  return renderMetrics(report, null, { pause: nextTurn, measured });
}

function listenError(where: string, cause: NodeJS.ErrnoException): TuttiError {
  const remedy = 'use another port (--metrics-addr 127.0.0.1:9091) or none (--metrics-addr none)';
  const reason = cause.code ?? cause.message;
  return cause.code === 'EADDRINUSE'
    ? new TuttiError('ADDRESS_IN_USE', `${where} is in use, perhaps by another run; ${remedy}`, { cause })
    : new TuttiError('SETTINGS_INVALID', `${where}: cannot listen on this address (${reason})`, { cause });
}

/** Returns `openMetricsPort` as an output. If the port is in use, it logs a warning, and the run serves no metrics. */
export function metricsOutput(
  log: Log,
  address: HostAndPort,
  hostNames: readonly string[],
  token: string | null,
): Output {
  return ({ input }) => {
    const ready = openMetricsPort(address, hostNames, input, token).catch((thrown: unknown) => {
      const error = TuttiError.from(thrown);
      if (error.code !== 'ADDRESS_IN_USE') throw error;
      log.warn({}, `this run serves no metrics: ${error.message}`);
      return null;
    });
    return { ready, close: async () => (await ready.catch(() => null))?.close() };
  };
}
