import { z } from 'zod';
import { TuttiError } from '../../lib/errors.ts';
import { readUpTo } from '../../lib/read-up-to.ts';

const timeoutMs = 5_000;
/** Thousands of host names fit into this. */
const maxResponseBytes = 1024 * 1024;

const desiredStateSchema = z.object({
  numberReplicas: z.number().int().min(1),
  runningSince: z.string().nullable().default(null),
});
const hostsSchema = z.array(z.string().min(1));

export type DesiredHosts = z.output<typeof desiredStateSchema>;

/**
 * The HTTP API of `tutti api-server`, which says how many nodes a cluster should have, and starts and stops their
 * hosts. Every call rejects with API_SERVER_FAILED if no usable response arrives within five seconds.
 */
export class ApiServerClient {
  readonly #baseUrl: URL;
  readonly #token: () => string | null;

  constructor(baseUrl: URL, token: () => string | null) {
    this.#baseUrl = baseUrl;
    this.#token = token;
  }

  async desiredState(signal?: AbortSignal): Promise<DesiredHosts> {
    return this.#parse(desiredStateSchema, await this.#send('GET', 'desired_state', null, signal));
  }

  /** Returns the host or host:port of every host that should be running. */
  async currentHosts(signal?: AbortSignal): Promise<readonly string[]> {
    return this.#parse(hostsSchema, await this.#send('GET', 'current_hosts', null, signal));
  }

  /** Asks for this many hosts in all. Repeating the request changes nothing. */
  async requestHosts(numDesiredHosts: number): Promise<void> {
    await this.#send('POST', 'desired_hosts', { numDesiredHosts });
  }

  /** Removes a host permanently, and deletes its disk. Succeeds if there is no such host. */
  async removeHost(host: string): Promise<void> {
    await this.#send('DELETE', `current_hosts/${encodeURIComponent(host)}`, null);
  }

  async #send(method: string, path: string, body: object | null, signal?: AbortSignal): Promise<string> {
    const url = new URL(`${this.#baseUrl.pathname.replace(/\/$/, '')}/${path}`, this.#baseUrl);
    const token = this.#token();
    const limit = AbortSignal.timeout(timeoutMs);
    try {
      const response = await fetch(url, {
        method,
        redirect: 'error',
        signal: signal === undefined ? limit : AbortSignal.any([limit, signal]),
        headers: {
          ...(token !== null && { authorization: `Bearer ${token}` }),
          ...(body !== null && { 'content-type': 'application/json' }),
        },
        ...(body !== null && { body: JSON.stringify(body) }),
      });
      const received = await readUpTo(response.body, maxResponseBytes);
      if (received.length > maxResponseBytes) throw new Error(`the response is larger than ${maxResponseBytes} bytes`);
      if (response.ok) return received.toString('utf8');
      const remedy = response.status === 401 ? '; give the api-server and this node the same API_AUTH_TOKEN' : '';
      throw new Error(`it responded with ${response.status}${remedy}`);
    } catch (thrown) {
      const { cause, message } = thrown as Error;
      const why = limit.aborted
        ? `no response within ${timeoutMs / 1_000} s`
        : cause instanceof Error
          ? cause.message
          : message;
      throw this.#failure(why, thrown);
    }
  }

  #parse<Schema extends z.ZodType>(schema: Schema, text: string): z.output<Schema> {
    try {
      return schema.parse(JSON.parse(text));
    } catch (thrown) {
      throw this.#failure('unexpected response; is this the address of `tutti api-server`?', thrown);
    }
  }

  #failure(why: string, cause: unknown): TuttiError {
    return new TuttiError('API_SERVER_FAILED', `the api-server at ${this.#baseUrl.host}: ${why}`, { cause });
  }
}
