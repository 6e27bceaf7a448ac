import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import fastify, { type FastifyInstance } from 'fastify';
import { systemClock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { visibleJson } from '../../../lib/escape/json.ts';
import type { Log } from '../../../lib/log.ts';
import type { HostAndPort } from '../../../lib/net/address.ts';
import { limitConnections } from '../../../lib/net/limit-connections.ts';
import { limitAnswers, maxAnswerBytes } from './answers.ts';
import { answerBrokenRequest, answerUnknownExpectation, errorBody, errorHandler, sendRefusal } from './errors.ts';
import { checkHost, checkOrigin } from './access.ts';
import { guardRoutes } from './guard-routes.ts';
import { type ApiCertificate, httpOrHttps, httpsHost, serveSecurely } from './https.ts';
import { refuseUnknownParameters } from './parameters.ts';
import { limitStalledBodies } from './slow-transfers.ts';
import { TokenGuard } from './token-guard.ts';

/** The largest plan that the parser accepts. */
const maxBodyBytes = 1024 * 1024;
/** Enough for people, dashboards and scrapers. More requests at a time are an attack or a mistake. */
const maxRequests = 256;
/** Twice the limit for requests, so that there are always idle connections to close for a new one. */
const connectionLimits = { connections: 2 * maxRequests, unreadBytes: 4 * maxAnswerBytes };
/** Supervisors and load balancers poll these routes, so they are exempt from the limit on requests. */
const alwaysAnswered: ReadonlySet<string> = new Set(['/ready', '/health', '/health/cluster']);
const defaultLimits = { requestTimeoutMs: 15_000, timeoutCheckMs: 1_000 };

export interface HttpServer {
  /** Contains the actual port, even if the settings asked for port 0. */
  readonly address: HostAndPort;
  close(): Promise<void>;
}

export interface HttpServerOptions {
  readonly host: string;
  readonly port: number;
  /** The host names of this machine. IP addresses are always accepted. */
  readonly ownNames: ReadonlySet<string>;
  /** Returns the current token; called for each request. Returns null if no token is required. */
  readonly token: () => string | null;
  /** Whether `/metrics` and the details of health need the token too. Default: false. */
  readonly guardsMonitoring?: boolean;
  /** Without a certificate, the server uses plain HTTP. */
  readonly certificate?: ApiCertificate | null;
  readonly log: Log;
  readonly limits?: {
    /** The time limit for a request's headers and for a stalled body, so that no client holds a connection forever. */
    readonly requestTimeoutMs: number;
    /** How often node:http looks for requests that take too long. Its default is longer than the time limit. */
    readonly timeoutCheckMs: number;
  };
}

/**
 * The routes have no JSON schemas, so Fastify never has to load its schema compilers, which make up a fifth of a node's
 * modules and take a tenth of its start time.
 */
const noSchemas = (): never => {
  throw new Error('a route has a JSON schema, but this server has no schema compiler');
};

/**
 * Starts an HTTP server that refuses requests without the token or with a foreign Host or Origin, and stays reachable
 * however many clients there are. `setting` names the setting that contains the address. Rejects with ADDRESS_IN_USE or
 * SETTINGS_INVALID if the server cannot listen.
 */
export async function startHttpServer(
  options: HttpServerOptions,
  setting: string,
  addRoutes: (server: FastifyInstance) => void,
): Promise<HttpServer> {
  const { token, guardsMonitoring = false, log } = options;
  const answerError = errorHandler(log);
  const { requestTimeoutMs, timeoutCheckMs } = options.limits ?? defaultLimits;
  const server = fastify({
    ...httpOrHttps(options.certificate ?? null, {
      connectionsCheckingInterval: timeoutCheckMs,
      handshakeTimeout: requestTimeoutMs,
      headersTimeout: requestTimeoutMs,
      // `checkHost` refuses a request without a Host, just like a request with a wrong Host.
      requireHostHeader: false,
    }),
    bodyLimit: maxBodyBytes,
    clientErrorHandler: answerBrokenRequest,
    frameworkErrors: (error, request, reply) => void answerError(error, request, reply),
    connectionTimeout: 60_000,
    forceCloseConnections: true,
    schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
  });
  const answering = limitConnections(server.server, connectionLimits);
  limitStalledBodies(server.server, requestTimeoutMs);
  server.server.on('checkExpectation', answerUnknownExpectation);
  server.addHook('onRequest', async (request, reply) => {
    if (answering() > maxRequests && !alwaysAnswered.has(request.routeOptions.url ?? '')) {
      void reply.header('connection', 'close');
      throw new TuttiError('BUSY', `this server is already handling ${maxRequests} other requests; try again later`);
    }
    await sendRefusal(
      reply,
      checkHost(request.headers.host, options.ownNames) ??
        checkOrigin(request.headers.origin, `${request.protocol}://${request.headers.host ?? ''}`),
    );
  });
  guardRoutes(server, new TokenGuard({ token, clock: systemClock, log }), guardsMonitoring);
  const endConnections = options.certificate == null ? null : serveSecurely(server.server, options.certificate);
  // People read responses with curl, and their terminal would interpret escape sequences in a plan's names.
  server.setReplySerializer((payload) => visibleJson(JSON.stringify(payload)));
  limitAnswers(server);
  server.setErrorHandler(answerError);
  answerUnknownRoutes(server);
  refuseUnknownParameters(server);
  addRoutes(server);
  try {
    const host = options.certificate == null ? options.host : httpsHost(options.host);
    await listen(server, await addressesOf(host), options.port);
  } catch (error) {
    throw listenError(error, options, setting);
  }
  const address = server.server.address();
  const port = typeof address === 'object' && address !== null ? address.port : options.port;
  const close = (): Promise<void> => {
    endConnections?.();
    return server.close();
  };
  return { address: { host: options.host, port }, close };
}

const knownMethods = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE'] as const;

/** Responds with 405 and `Allow` (RFC 9110, section 15.5.6) if the path has another method, else with 404. */
function answerUnknownRoutes(server: FastifyInstance): void {
  server.setNotFoundHandler((request, reply) => {
    const url = request.url.split('?', 1)[0]!;
    const allowed = knownMethods.filter((method) => server.hasRoute({ method, url }));
    const asked = `${request.method} ${request.url}`;
    if (allowed.length === 0) {
      return reply.code(404).send(errorBody('NOT_FOUND', `no such route: ${asked}`, false));
    }
    const allow = allowed.join(', ');
    const message = `${asked}: method not allowed; ${url} accepts ${allow}`;
    return reply
      .code(405)
      .header('allow', allow)
      .send(errorBody('METHOD_NOT_ALLOWED', message, false));
  });
}

/** Explains why a server cannot listen. */
function listenError(thrown: unknown, at: HostAndPort, setting: string): TuttiError {
  const code = (thrown as NodeJS.ErrnoException).code;
  const where = `${at.host}:${at.port}`;
  if (code === 'EADDRINUSE') {
    return new TuttiError(
      'ADDRESS_IN_USE',
      `${setting}: ${where} is in use by another process; stop that process or choose another port`,
      { cause: thrown },
    );
  }
  return new TuttiError('SETTINGS_INVALID', `${setting}: cannot listen on ${where} (${code ?? String(thrown)})`, {
    cause: thrown,
  });
}

/** Returns the addresses to listen on. `localhost` often has both an IPv4 and an IPv6 address. */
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
    // Ignore a failure, because clients that try every address of a name still reach the first address.
    await once(other, 'listening').catch(() => undefined);
  }
}
