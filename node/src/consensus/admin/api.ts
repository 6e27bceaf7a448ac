import type { IncomingMessage, ServerResponse } from 'node:http';
import { systemClock } from '../../lib/clock.ts';
import { messageOf, TuttiError } from '../../lib/errors.ts';
import { visibleJson } from '../../lib/escape/json.ts';
import type { ConsensusService } from '../member/service.ts';
import { type AdminAnswer, type AdminBackend, type AdminCommand, commandOf, endpoints } from './endpoints.ts';
import { type AdminErrorBody, BadAdminRequest, statusOfError } from './errors.ts';
import { LeaderClient } from './leader-client.ts';
import { hasBearerToken } from '../../lib/net/bearer-token.ts';
import { isLoopback } from '../../lib/net/loopback.ts';
import { readUpTo } from '../../lib/read-up-to.ts';

export interface AdminApiOptions {
  /** The path before the endpoints. Default: `/consensus`. */
  readonly prefix?: string;
  /**
   * POST requests need this bearer token; a function is called for each request. Without a token, they must come from
   * this machine.
   */
  readonly token?: string | (() => string);
  /** Accepts POST requests without a token from other machines, too. */
  readonly insecure?: boolean;
  /**
   * Encodes the body of `POST /apply` for the state machine. Default: `{"type", "payload"}` as JSON. An error that it
   * throws refuses the command, and its message goes into the response.
   */
  readonly encode?: (command: AdminCommand) => Uint8Array;
  /**
   * Serves `POST /read` from the state machine, which is up to date when this is called. Without it, there is nothing
   * to read. An error that it throws refuses the query, and its message goes into the response.
   */
  readonly query?: (query: unknown) => unknown;
}

/** The parts of fastify that the plugin needs, so that this library does not depend on it. */
export interface FastifyLike {
  route(options: {
    method: 'GET' | 'POST';
    url: string;
    onRequest: (request: { raw: IncomingMessage }, reply: { raw: ServerResponse; hijack(): unknown }) => void;
    handler: () => void;
  }): unknown;
}

export interface AdminApi {
  /** For `node:http`: responds to the request and returns true, or false if its path is not below the prefix. */
  handle(request: IncomingMessage, response: ServerResponse): boolean;
  /** For fastify: `app.register(api.plugin)`. */
  readonly plugin: (app: FastifyLike, options: unknown, done: () => void) => void;
}

/**
 * Returns an HTTP API that shows and changes the cluster (docs/consensus/reference.md has the endpoints). Call it once
 * on every member, right after opening it: any member accepts every request, and has the leader carry it out.
 */
export function createAdminApi(service: ConsensusService<unknown>, options: AdminApiOptions = {}): AdminApi {
  const { token = null, insecure = false } = options;
  const prefix = `/${(options.prefix ?? '/consensus').replace(/^\/+|\/+$/g, '')}`.replace(/^\/$/, '');
  if (token === '') throw new TuttiError('SETTINGS_INVALID', 'the token of the admin API is empty');
  const backend = backendOf(service, options);

  const answer = async (request: IncomingMessage, path: string): Promise<AdminAnswer> => {
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    const endpoint = endpoints[`${method} ${path}` as keyof typeof endpoints];
    if (endpoint === undefined) throw unknownEndpoint(path);
    if (method !== 'GET') checkAccess(request, typeof token === 'function' ? token() : token, insecure);
    refuseFieldsInQuery(request.url!);
    return endpoint(backend, { body: await readJson(request), accept: request.headers.accept ?? '' });
  };
  const respond = (request: IncomingMessage, response: ServerResponse, path: string): void => {
    void answer(request, path)
      .then(encoded)
      .catch((thrown: unknown) => encoded(refusal(thrown, service)))
      .then((given) => send(request, response, given));
  };
  return {
    handle(request, response) {
      const path = request.url!.split('?', 1)[0]!;
      if (!path.startsWith(`${prefix}/`)) return false;
      respond(request, response, path.slice(prefix.length));
      return true;
    },
    plugin(app, _options, done) {
      for (const name of Object.keys(endpoints)) {
        const [method, path] = name.split(' ') as ['GET' | 'POST', string];
        app.route({
          method,
          url: prefix + path,
          // This hook runs after the program's own hooks, which may check access, and before fastify reads the body.
          onRequest(request, reply) {
            reply.hijack();
            respond(request.raw, reply.raw, path);
          },
          handler: () => undefined,
        });
      }
      done();
    },
  };
}

function backendOf(service: ConsensusService<unknown>, { encode = asJson, query }: AdminApiOptions): AdminBackend {
  const { member } = service;
  return {
    member,
    clock: systemClock,
    unixMs: Date.now,
    leader: new LeaderClient(member, systemClock),
    async apply(body) {
      const command = commandOf(body);
      return service.apply(await refusing(() => encode(command)));
    },
    async read(asked) {
      if (query === undefined) {
        const remedy = 'give createAdminApi a function `query` that reads the state machine';
        throw new TuttiError('NOT_SET_UP', `there is nothing to read: ${remedy}`);
      }
      return service.read(() => refusing(() => query(asked)));
    },
  };
}

const asJson = (command: AdminCommand): Uint8Array => Buffer.from(JSON.stringify(command));

/** Calls a function of the application, and reports an error that it throws as a bad request. */
async function refusing<Value>(call: () => Value): Promise<Value> {
  try {
    return await call();
  } catch (thrown) {
    if (thrown instanceof TuttiError) throw thrown;
    throw new BadAdminRequest(messageOf(thrown));
  }
}

/**
 * Throws if this request may not change or read the replicated state. With a token, the request must carry it. Without
 * one, it must come from this machine, and not from a web page: any page can send requests to loopback. `insecure`
 * admits other machines, but still no web pages.
 */
export function checkAccess(request: IncomingMessage, token: string | null, insecure: boolean): void {
  const { authorization, origin, forwarded, 'x-forwarded-for': forwardedFor } = request.headers;
  if (token !== null) {
    if (hasBearerToken(authorization, token)) return;
    throw new BadAdminRequest('send the header "Authorization: Bearer TOKEN" with the token of this API', 401);
  }
  if (origin !== undefined) throw new BadAdminRequest('requests from web pages are refused without a token', 403);
  // Behind a proxy on this machine, every request seems to come from here.
  const isLocal = isLoopback(request.socket.remoteAddress ?? '') && forwarded === undefined && !forwardedFor;
  if (isLocal || insecure) return;
  throw new BadAdminRequest(
    'without a token, only programs on this machine may do this: give createAdminApi a `token`, or `insecure: true` to allow anyone',
    403,
  );
}

/** The same limit as for a command that members forward to each other. */
const maxBodyBytes = 8 * 1024 * 1024;

/** Reads the body as JSON; an empty body gives undefined. Throws BadAdminRequest if it is too large or invalid. */
async function readJson(request: IncomingMessage): Promise<unknown> {
  // The socket must stay open for the response if reading ends early.
  const body = await readUpTo(request.iterator({ destroyOnReturn: false }), maxBodyBytes);
  if (body.length > maxBodyBytes) throw new BadAdminRequest(`the body has more than ${maxBodyBytes} bytes`, 413);
  if (body.length === 0) return undefined;
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(body));
  } catch {
    // The message of the parser would quote the body.
    throw new BadAdminRequest('the body is not JSON in UTF-8');
  }
}

const bodyFields = ['node_id', 'target_node_id', 'address', 'port', 'payload'];

/**
 * Refuses a body field in the query string, because ignoring it would change the meaning of the request. Other
 * parameters may be meant for the application's hooks.
 */
function refuseFieldsInQuery(url: string): void {
  const query = new URLSearchParams(url.replace(/^[^?]*/, ''));
  const field = bodyFields.find((name) => query.has(name));
  if (field !== undefined)
    throw new BadAdminRequest(
      `"${field}" has no meaning in the query; requests with POST take their fields as a JSON body`,
    );
}

function unknownEndpoint(path: string): BadAdminRequest {
  const method = Object.keys(endpoints).find((name) => name.endsWith(` ${path}`));
  if (method !== undefined) return new BadAdminRequest(`use ${method.split(' ')[0]} for this endpoint`, 405);
  return new BadAdminRequest(`no such endpoint; there are: ${Object.keys(endpoints).join(', ')}`, 404);
}

function refusal(thrown: unknown, service: ConsensusService<unknown>): AdminAnswer {
  const leader = { leader_id: service.getLeader() };
  if (thrown instanceof BadAdminRequest) {
    const { statusCode } = thrown;
    const code = statusCode === 401 || statusCode === 403 ? 'UNAUTHORIZED' : 'BAD_REQUEST';
    const body: AdminErrorBody = { error: thrown.message, code, reason: null, retryable: false, ...leader };
    return { status: statusCode, body };
  }
  const error = TuttiError.from(thrown);
  const { code, reason, message, isRetryable: retryable } = error;
  const body: AdminErrorBody = { error: message, code, reason, retryable, ...leader };
  return { status: statusOfError(error), body };
}

interface EncodedResponse {
  readonly status: number;
  readonly type: string;
  readonly text: string;
}

/** Throws if the state machine has returned something that JSON cannot express, such as a bigint. */
function encoded({ status, body }: AdminAnswer): EncodedResponse {
  if (typeof body === 'string') return { status, type: 'text/plain; version=0.0.4; charset=utf-8', text: body };
  return { status, type: 'application/json; charset=utf-8', text: `${visibleJson(JSON.stringify(body))}\n` };
}

function send(request: IncomingMessage, response: ServerResponse, { status, type, text }: EncodedResponse): void {
  response.writeHead(status, {
    'content-type': type,
    'content-length': Buffer.byteLength(text),
    ...(status === 401 && { 'www-authenticate': 'Bearer' }),
    // The rest of a body that was not read would be taken for the next request.
    ...(!request.complete && { connection: 'close' }),
  });
  response.end(request.method === 'HEAD' ? undefined : text);
}
