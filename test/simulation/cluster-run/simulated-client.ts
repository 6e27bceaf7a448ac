import { EventEmitter } from 'node:events';
import type { FastifyInstance } from 'fastify';
import { ClusterClient } from '../../../node/src/cli/cluster/client.ts';
import type { NodeRequest, sendRequest } from '../../../node/src/cli/cluster/node-request.ts';
import { type AdminBackend, endpoints } from '../../../node/src/consensus/hosting.ts';
import { TuttiError } from '../../../node/src/lib/errors.ts';
import { historyRoutes } from '../../../node/src/server/api/history-routes.ts';
import { createBackend, withoutPlan } from '../../../node/src/server/api/member-backend.ts';
import { liveCluster, nodeRoutes, runRoutes } from '../../../node/src/server/api/routes.ts';
import type { PlanDelivery } from '../../../node/src/server/plan-source/source.ts';
import type { SimulatedCluster, SimulatedNode } from './simulated-cluster.ts';
import { MachineClock } from './world.ts';

export interface SimulatedClientOptions {
  /** The ids of the nodes that `--node` names. By default, all. The client also reaches nodes that are cut off. */
  readonly nodes?: readonly string[];
  readonly patienceMs?: number;
  /** Serves `POST /reload`. */
  readonly deliveryOf?: (node: string) => PlanDelivery | undefined;
  /** Returns whether the response to a request that the node has carried out is lost. */
  readonly losesResponse?: (request: NodeRequest) => boolean;
}

/**
 * Returns the real client of the commands, in virtual time. Its requests reach the real handlers and backend of each
 * node; only HTTP and the checks of access are left out.
 */
export function simulatedClient(sim: SimulatedCluster, options: SimulatedClientOptions = {}): ClusterClient {
  const { nodes = sim.cluster.listed, patienceMs = 10_000, deliveryOf, losesResponse } = options;
  const { world } = sim;
  const routes = new WeakMap<SimulatedNode, Routes>();
  const travel = (arrive: () => void): void => void world.after(world.random.between(1, 15), arrive);

  const send: typeof sendRequest = (id, request, timeoutMs, { cancelled } = {}) => {
    const { promise, resolve, reject } = Promise.withResolvers<object>();
    const connection = new EventEmitter();
    const refuse = (): void => reject(new TuttiError('PEER_UNREACHABLE', 'no connection'));
    const cancel = world.after(timeoutMs, () => reject(new TuttiError('TIMEOUT', `no answer within ${timeoutMs} ms`)));
    cancelled?.addEventListener('abort', refuse);
    travel(() => {
      const node = sim.nodes.get(id);
      if (node === undefined) return refuse();
      if (!routes.has(node)) routes.set(node, routesOf(node, deliveryOf?.(id) ?? null));
      const respond = (settle: () => void): void => {
        if (losesResponse?.(request) !== true) node.clock.gate(() => travel(settle));
      };
      node.clock.gate(() => {
        serve(routes.get(node)!, request, connection).then(
          (body) => respond(() => resolve(body)),
          (error: unknown) => {
            if (!(error instanceof TuttiError)) sim.bugs.push(error);
            respond(() => reject(error));
          },
        );
      });
    });
    return promise.finally(() => {
      cancel();
      cancelled?.removeEventListener('abort', refuse);
      travel(() => connection.emit('close'));
    });
  };
  return new ClusterClient({ nodes, token: null, patienceMs, clock: new MachineClock(world, 0, 0), send });
}

/** Lets virtual time pass until the promise has settled, and settles like it. */
export async function settled<Value>(
  sim: SimulatedCluster,
  promise: Promise<Value>,
  withinMs?: number,
): Promise<Value> {
  let isSettled = false;
  void Promise.allSettled([promise]).then(() => (isSettled = true));
  if (!(await sim.until(() => isSettled, withinMs))) throw new Error('the command did not end');
  return promise;
}

type Handler = (request: object, reply: object) => unknown;
type Routes = ReadonlyMap<string, Handler>;

/** Collects the handlers in place of Fastify, whose streams would need real time. */
function routesOf({ clock, consensus, log, runtime, self }: SimulatedNode, delivery: PlanDelivery | null): Routes {
  const routes = new Map<string, Handler>();
  const add =
    (method: string) =>
    (path: string, ...rest: unknown[]) =>
      routes.set(`${method} ${path}`, rest.at(-1) as Handler);
  const ignore = (): void => undefined;
  const collector = { get: add('GET'), post: add('POST'), addHook: ignore, addContentTypeParser: ignore };
  const server = collector as unknown as FastifyInstance;
  const state = () => consensus.replicated.state();
  const admin = { read: () => consensus.read(() => withoutPlan(state())) } as unknown as AdminBackend;
  const parts = { consensus, runtime, state, delivery, admin, clock, replica: consensus.replica, region: self.region };
  const backend = createBackend({ ...parts, pause: () => Promise.resolve() });
  nodeRoutes(server, backend, log, clock);
  runRoutes(server, { backend, log, clock, cluster: () => liveCluster(backend, 'http') });
  historyRoutes(server, consensus.disk.history, clock);
  routes.set('POST /admin/read', async () => (await endpoints['POST /read']!(admin, { body: null, accept: '' })).body);
  return routes;
}

async function serve(routes: Routes, { method, path, headers, body }: NodeRequest, raw: EventEmitter): Promise<object> {
  const route = path.split('?')[0]!;
  const id = /^\/runs\/(.+)/.exec(route)?.[1];
  const isJson = headers['content-type'] === 'application/json';
  const content: unknown = body === null ? undefined : isJson ? JSON.parse(String(body)) : Buffer.from(body);
  const reply: object = { raw, code: () => reply, type: () => reply, send: (payload: unknown) => payload };
  const handler = routes.get(`${method} ${id === undefined ? route : '/runs/:id'}`)!;
  const answer = await handler({ url: path, headers, body: content, params: { id } }, reply);
  return JSON.parse(Buffer.isBuffer(answer) ? String(answer) : JSON.stringify(answer)) as object;
}
