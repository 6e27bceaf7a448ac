// What the clients send. Each load has the same shape for every client that runs it.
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
  /** The rate rises from 0 in this many of the seconds. Only tutti has ramps. */
  readonly rampSeconds?: number;
  /** This many of the seconds come first, and are not judged. They let a peer open its connections, as tutti does before a run. */
  readonly warmUpSeconds?: number;
  readonly users?: number;
  /** How many users share a connection of HTTP/2. */
  readonly streams?: number;
  readonly hasNewConnections?: boolean;
  /** Only tutti has steps and more keys of `config`. */
  readonly steps?: readonly object[];
  readonly config?: object;
  /** The module whose functions the steps call. */
  readonly code?: string;
  /** How many requests an iteration sends, if more than one. */
  readonly requests?: number;
  /** Whether requests are so costly that V8 takes longer to see enough of them, and to compile tutti's code. */
  readonly warmsUpSlowly?: boolean;
  /** The same steps for Locust, as the lines of its task. */
  readonly task?: readonly string[];
  /** What oha and vegeta request. They extract nothing. */
  readonly path?: string;
}

/** A load that lasts as long as the command line says, unless it has a duration of its own. */
export type Shape = Omit<Load, 'seconds'> & { readonly seconds?: number };

const get = (path: string, more: object = {}): object => ({ name: path, request: { method: 'GET', path }, ...more });

/** Users who never pause, each on a connection of its own. */
export const saturated: Shape = { isSecure: true, users: 50 };
export const reconnecting: Shape = { ...saturated, users: 10, hasNewConnections: true };
export const thinking: Shape = { isSecure: true, delayMs: 50, steps: [get('/', { thinkTime: '2s' })] };

const extracting = (path: string, extraction: object): Shape => ({
  ...saturated,
  path,
  warmsUpSlowly: true,
  steps: [get(path, { extract: [{ name: 'value', ...extraction }] })],
});

export const unreadPage: Shape = { ...saturated, path: '/page', steps: [get('/page')] };

const tokenRegex = 'name="csrf" value="([^"]+)"';
const lexbor = 'LexborHTMLParser(self.client.get("/page").content)';
export const pageRegex: Shape = {
  ...extracting('/page', { type: 'regex', regex: tokenRegex }),
  task: [`re.search('${tokenRegex}', self.client.get("/page").text)[1]`],
};
const formField = (css: string): Shape => ({
  ...extracting('/page', { type: 'css', css, attribute: 'value' }),
  task: [`${lexbor}.css_first("${css}").attrs["value"]`],
});
export const pageTop: Shape = formField('input[name=csrf]');
export const pageEnd: Shape = formField('input[name=newsletter]');
export const pageRandom: Shape = {
  ...extracting('/page', { type: 'css', css: '.card h2 > a', attribute: 'href', pick: 'random' }),
  task: [`random.choice(${lexbor}.css(".card h2 > a")).attrs["href"]`],
};

export const jsonFilter: Shape = extracting('/archive', {
  type: 'jsonPath',
  jsonPath: '$.items[?@.id == 900].reference',
});
export const soap: Shape = extracting('/soap', { type: 'xpath', xpath: "//Order[Id='90']/Reference" });
export const functionCall: Shape = {
  ...saturated,
  code: 'export const label = (_input, { user }) => `user-${user}`;',
  steps: [{ call: 'label', as: 'label' }, { request: { method: 'GET', path: '/', headers: { 'X-User': '${label}' } } }],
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
const journeyTask = [
  'token = self.client.post("/login", json={"user": f"user-{id(self)}", "password": "secret"}).json()["token"]',
  'orders = self.client.get("/orders", headers={"Authorization": "Bearer " + token}).json()',
  'assert orders["items"][0]["status"] == "shipped"',
];
export const journey: Shape = { ...saturated, steps: journeySteps, requests: 2, task: journeyTask };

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
export const decidingJourney: Shape = { ...saturated, steps: decidingSteps, requests: 5 };

const call = { proto: healthProto, method: 'grpc.health.v1.Health/Check', message: { service: 'shop' } };
/** Unary calls, each with a check of its answer. */
export const grpcCalls: Shape = {
  isSecure: true,
  site: 'socket-site',
  siteFlags: ['-serve=grpc'],
  steps: [{ grpc: call, assertions: [{ type: 'jsonPath', path: '$.status', expected: 'SERVING' }] }],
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
