// What the clients send. Each load has the same shape for every client that runs it.
import { basename, dirname } from 'node:path';
import { healthProto } from '../../support/socket-site.ts';

export interface Load {
  readonly seconds: number;
  readonly isSecure: boolean;
  readonly delayMs?: number;
  /** By default the program in ../site. Its HTTP/2 is too slow to keep a client busy, unlike that of nginx. */
  readonly site?: 'socket-site' | 'nginx';
  /** More flags of the site. */
  readonly siteFlags?: readonly string[];
  /** Iterations per second. Without it, `users` send one after the other. */
  readonly rate?: number;
  readonly users?: number;
  /** How many users share a connection of HTTP/2. */
  readonly streams?: number;
  readonly hasNewConnections?: boolean;
  /** Only tutti has steps and more keys of `config`. */
  readonly steps?: readonly object[];
  /** The same steps for k6, as the body of its function. It may use `url`. */
  readonly script?: string;
  /** What k6 runs once for each user, before the load. */
  readonly scriptHead?: string;
  readonly config?: object;
}

/** A load that lasts as long as the command line says, unless it has a duration of its own. */
export type Shape = Omit<Load, 'seconds'> & { readonly seconds?: number };

const get = (path: string, more: object = {}): object => ({ name: path, request: { method: 'GET', path }, ...more });

/** Users who never pause, each on a connection of its own. */
export const saturated: Shape = { isSecure: true, users: 50 };
export const thinking: Shape = { isSecure: true, delayMs: 50, steps: [get('/', { thinkTime: '2s' })] };
export const page: Shape = {
  ...saturated,
  steps: [get('/page', { assertions: [{ type: 'bodyContains', text: 'End of the catalogue' }] })],
};

export const http2PerUser: Shape = {
  ...saturated,
  site: 'nginx',
  config: { httpVersion: '2', connections: 'perUser' },
};
export const http2Streams: Shape = {
  isSecure: true,
  users: 250,
  streams: 50,
  site: 'nginx',
  config: { httpVersion: '2' },
};

const journeySteps = [
  {
    name: 'log in',
    request: { method: 'POST', path: '/login', json: { user: 'user-${user}', password: 'secret' } },
    extract: [{ type: 'jsonPath', name: 'token', jsonPath: '$.token' }],
  },
  {
    name: 'list orders',
    request: { method: 'GET', path: '/orders', headers: { Authorization: 'Bearer ${token}' } },
    assertions: [{ type: 'jsonPath', path: '$.items[0].status', expected: 'shipped' }],
  },
];
const journeyScript = `
  const body = JSON.stringify({ user: 'user-' + __VU, password: 'secret' });
  const token = http.post(url + '/login', body, { headers: { 'Content-Type': 'application/json' } }).json('token');
  const orders = http.get(url + '/orders', { headers: { Authorization: 'Bearer ' + token } });
  check(orders, { shipped: (response) => response.json('items.0.status') === 'shipped' });`;
export const journey: Shape = { ...saturated, steps: journeySteps, script: journeyScript };

const decidingSteps = [
  journeySteps[0]!,
  {
    name: 'list orders',
    request: journeySteps[1]!.request,
    extract: [{ type: 'jsonPath', name: 'ids', jsonPath: '$.items[*].id', pick: 'all' }],
  },
  {
    if: 'size(ids) > 0',
    steps: [
      {
        forEach: { in: 'ids', as: 'id', max: 3 },
        steps: [
          {
            name: 'order',
            request: { method: 'GET', path: '/', headers: { 'X-Order': '${"order-" + string(id * 7 + user)}' } },
          },
        ],
      },
    ],
  },
];
export const decidingJourney: Shape = { ...saturated, steps: decidingSteps };

const call = { proto: healthProto, method: 'grpc.health.v1.Health/Check', message: { service: 'shop' } };
/** Unary calls, each with a check of its answer. k6 always opens a connection for each user. */
export const grpcCalls: Shape = {
  isSecure: true,
  site: 'socket-site',
  siteFlags: ['-serve=grpc'],
  steps: [{ grpc: call, assertions: [{ type: 'jsonPath', path: '$.status', expected: 'SERVING' }] }],
  scriptHead: `import grpc from 'k6/net/grpc';
const client = new grpc.Client();
client.load([${JSON.stringify(dirname(healthProto))}], '${basename(healthProto)}');`,
  script: `
  if (__ITER === 0) client.connect(url.replace('https://', ''));
  const { message } = client.invoke('${call.method}', ${JSON.stringify(call.message)});
  check(message, { serving: ({ status }) => status === 'SERVING' });`,
};

/**
 * Users who keep one WebSocket open for the whole run, and send a message every five seconds. They all connect at once,
 * so the run is generator-limited.
 */
export function openWebSockets(users: number, isSecure: boolean): Load {
  const exchange = [{ send: { text: 'ping' } }, { receive: {}, thinkTime: '5s' }];
  const steps = [{ websocket: { path: '/' }, steps: [{ repeat: { times: 6 }, steps: exchange }] }];
  const siteFlags = ['-serve=websocket'];
  return { seconds: 30, isSecure, users, steps, site: 'socket-site', siteFlags, config: { timeout: '5s' } };
}
