import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { z } from 'zod';
import { TuttiError } from '../../lib/errors.ts';
import { openRequest } from '../../lib/net/open-request.ts';
import { readUpTo } from '../../lib/read-up-to.ts';
import { parseJson } from '../../lib/text/parse-json.ts';

const timeoutMs = 5_000;
/** Thousands of host names fit into this. */
const maxResponseBytes = 1024 * 1024;

// Commands print these objects, so they keep the fields of a newer api-server.
const desiredStateSchema = z.looseObject({
  numberReplicas: z.number().int().min(1),
  runningSince: z.string().nullable().default(null),
});
const hostSchema = z.looseObject({
  name: z.string(),
  apiUrl: z.string(),
  runningSince: z.string().nullable().default(null),
  problem: z.string().nullable().default(null),
});
type DesiredState = z.output<typeof desiredStateSchema>;

interface ApiRequest {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | null;
}

/** Nodes and commands trust different authorities, and report failures with different codes and remedies. */
interface Transport {
  /** Resolves with the JSON of a successful response. */
  send(url: URL, request: ApiRequest, signal?: AbortSignal): Promise<unknown>;
  explain(error: Error, url: URL): TuttiError;
}

/**
 * The HTTP API of `tutti api-server`, which says how many nodes a cluster should have, and starts and stops their
 * hosts. By default, every call rejects with API_SERVER_FAILED if no usable response arrives within five seconds.
 */
export class ApiServerClient {
  readonly #baseUrl: URL;
  readonly #token: () => string | null;
  readonly #transport: Transport;

  constructor(baseUrl: URL, token: () => string | null, transport: Transport = nodeTransport) {
    this.#baseUrl = baseUrl;
    this.#token = token;
    this.#transport = transport;
  }

  desiredState(signal?: AbortSignal): Promise<DesiredState> {
    return this.#request(desiredStateSchema, 'GET', 'desired_state', null, signal);
  }

  /** Changes the desired state and returns the new state. The api-server resolves the time `now` by its own clock. */
  change(change: Partial<DesiredState>): Promise<DesiredState> {
    return this.#request(desiredStateSchema, 'PUT', 'desired_state', change);
  }

  hosts(): Promise<readonly z.output<typeof hostSchema>[]> {
    return this.#request(z.array(hostSchema), 'GET', 'hosts', null);
  }

  /** Returns the host or host:port of every host that should be running. */
  currentHosts(signal?: AbortSignal): Promise<readonly string[]> {
    return this.#request(z.array(z.string().min(1)), 'GET', 'current_hosts', null, signal);
  }

  /** Asks for this many hosts in all. Repeating the request changes nothing. */
  async requestHosts(numDesiredHosts: number): Promise<void> {
    await this.#request(z.unknown(), 'POST', 'desired_hosts', { numDesiredHosts });
  }

  /** Removes a host permanently, and deletes its disk. Succeeds if there is no such host. */
  async removeHost(host: string): Promise<void> {
    await this.#request(z.unknown(), 'DELETE', `current_hosts/${encodeURIComponent(host)}`, null);
  }

  async #request<Answer>(
    schema: z.ZodType<Answer>,
    method: ApiRequest['method'],
    path: string,
    body: object | null,
    signal?: AbortSignal,
  ): Promise<Answer> {
    const url = new URL(`${this.#baseUrl.pathname.replace(/\/$/, '')}/${path}`, this.#baseUrl);
    const token = this.#token();
    const headers = {
      ...(token !== null && { authorization: `Bearer ${token}` }),
      ...(body !== null && { 'content-type': 'application/json' }),
    };
    const request = { method, headers, body: body === null ? null : JSON.stringify(body) };
    try {
      const answer = schema.safeParse(await this.#transport.send(url, request, signal));
      if (answer.success) return answer.data;
      throw new TuttiError('PEER_UNREACHABLE', 'unexpected response; is this the address of `tutti api-server`?');
    } catch (thrown) {
      throw this.#transport.explain(thrown as Error, url);
    }
  }
}

const nodeTransport: Transport = {
  async send(url, { method, headers, body }, cancelled) {
    // They would be sent as basic authentication, which the api-server does not know.
    if (url.username + url.password !== '') throw new Error('its URL must not contain a user name or password');
    const limit = AbortSignal.timeout(timeoutMs);
    const signal = cancelled === undefined ? limit : AbortSignal.any([limit, cancelled]);
    try {
      const outgoing = openRequest(url, { method, headers, signal }).end(body);
      const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
      const status = response.statusCode!;
      const received = await readUpTo(response, maxResponseBytes);
      if (received.length > maxResponseBytes) throw new Error(`the response is larger than ${maxResponseBytes} bytes`);
      if (status < 300) return parseJson(z.unknown(), received.toString('utf8'));
      const remedy = status === 401 ? '; give the api-server and this node the same API_AUTH_TOKEN' : '';
      throw new Error(`it responded with ${status}${remedy}`);
    } catch (thrown) {
      throw limit.aborted ? new Error(`no response within ${timeoutMs / 1_000} s`) : thrown;
    }
  },
  explain(error: NodeJS.ErrnoException, { host }) {
    // If all addresses of a host name fail, the error has only a code.
    const why = error.message || error.code;
    return new TuttiError('API_SERVER_FAILED', `the api-server at ${host}: ${why}`, { cause: error });
  },
};
