import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { newestFormat } from '../../../node/src/cluster/state/formats.ts';
import type { ClusterHealth } from '../../../node/src/server/api/health.ts';
import type { Tunnels } from '../../../infra/src/cloud/tunnel/tunnel.ts';
import { healthOf } from './fake-context.ts';

/** The part of each node's API that `tutti cloud` uses, on loopback. */
export class FakeNodes {
  readonly #servers = new Map<string, Server>();
  readonly #urls = new Map<string, string>();
  /** Keys are node ids. A node with null does not answer. */
  readonly health = new Map<string, ClusterHealth | null>();
  /** The `readable_format` of the nodes that do not have today's, by their ids. */
  readonly formats = new Map<string, number | undefined>();
  /** The token of the stack, which all routes except those for health need. */
  token: string | null = 'the-token';
  /** The answer to `GET /run`, or null if there was no run. */
  run: object | null = null;
  /** Called at `POST /stop`, with its Authorization header. */
  onStop: (authorization: string | undefined) => void = () => undefined;
  /** The number of open connections. */
  open = 0;

  static async start(instances: Readonly<Record<string, string>>): Promise<FakeNodes> {
    const nodes = new FakeNodes();
    for (const [instance, id] of Object.entries(instances)) {
      nodes.health.set(id, healthOf(id));
      const server = createServer((request, response) => {
        const health = nodes.health.get(id) ?? null;
        if (health === null) return void request.socket.destroy();
        const answer = (status: number, body: object): void => {
          response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
        };
        const format = nodes.formats.has(id) ? nodes.formats.get(id) : newestFormat;
        if (request.url === '/health') return answer(200, { status: 'ok', node_id: id, readable_format: format });
        if (request.url === '/health/cluster') return answer(200, health);
        if (nodes.token !== null && request.headers.authorization !== `Bearer ${nodes.token}`)
          return answer(401, { error: { code: 'UNAUTHORIZED', message: 'wrong token', retryable: false } });
        if (request.url === '/stop') {
          nodes.onStop(request.headers.authorization);
          return answer(200, { stopped: true, run_id: 'run-1', unconfirmed: [] });
        }
        if (request.url === '/run' && nodes.run !== null) return answer(200, nodes.run);
        return answer(404, { error: { code: 'RUN_NOT_FOUND', message: 'none yet', retryable: false } });
      });
      server.listen(0, '127.0.0.1');
      await once(server, 'listening');
      nodes.#servers.set(instance, server);
      nodes.#urls.set(instance, `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    }
    return nodes;
  }

  urlOf(instance: string): string {
    return this.#urls.get(instance)!;
  }

  /** Connects straight to the server, without a tunnel. */
  get tunnels(): Tunnels {
    return {
      unavailableReason: () => Promise.resolve(null),
      open: (address) => {
        this.open += 1;
        return Promise.resolve({
          url: this.urlOf('service' in address ? address.service : address.instance),
          ended: new Promise(() => undefined),
          close: () => Promise.resolve(void (this.open -= 1)),
        });
      },
    };
  }

  stop(): void {
    for (const server of this.#servers.values()) {
      server.closeAllConnections();
      server.close();
    }
  }
}
