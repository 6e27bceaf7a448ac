import { stringify } from 'yaml';
import { isSince } from '../recording.ts';

/** The files beside the plans. */
export const planFiles: Readonly<Record<string, string>> = {
  'users.csv': ['login', ...Array.from({ length: 500 }, (_, row) => `usér-${row}`)].join('\n'),
  'helpers.ts': 'export const sign = ({ text }: { text: string }): string => `signed-${text.length}`;\n',
};

export interface PlanOptions {
  /** The release that must accept the plan. */
  readonly version: string;
  readonly baseUrl: string;
  readonly model: 'rps' | 'concurrent';
  readonly durationSecs: number;
}

/** The target counts a request under the name in its path. */
const step = (name: string, request: object = {}, rest: object = {}): object => ({
  name,
  request: { method: 'GET', path: `/step/${name}`, ...request },
  ...rest,
});

/** Returns a plan that succeeds, and uses nothing newer than the first release. */
export const plainPlan = (baseUrl: string): string =>
  stringify({
    version: '1.0',
    metadata: { name: 'plain €' },
    config: { baseUrl, duration: '1s' },
    load: { model: 'rps', target: 6 },
    scenarios: [{ name: 'visit', steps: [step('home')] }],
  });

/** Returns a plan with failures, which uses much of what the release can store. Add the features of a new release. */
export function fullPlan({ version, baseUrl, model, durationSecs }: PlanOptions): string {
  const since = (first: string, keys: object): object => (isSince(version, first) ? keys : {});
  const itemSince = (first: string, ...items: readonly object[]): readonly object[] =>
    isSince(version, first) ? items : [];
  // The first release has no variables in general headers and assertions on the body, and later ones need an escape.
  const literal = (name: string): string => `${isSince(version, '0.2.0') ? '$$' : '$'}{${name}}`;
  const browse = [
    step('list', {}, { extract: [{ type: 'jsonPath', name: 'item', jsonPath: '$.id' }], thinkTime: '50ms' }),
    step(
      'item',
      { queryParams: { id: '${item}' } },
      {
        assertions: [{ type: 'bodyContains', text: literal('item') }],
        ...since('0.5.0', { record: { ids: 'response.json.id' } }),
      },
    ),
  ];
  const buy = [
    ...itemSince('0.5.0', { call: 'sign', with: { text: '${login}' }, as: 'signature' }),
    step('login', { method: 'POST', body: isSince(version, '0.2.0') ? '${login}' : 'user-${user}' }),
    ...itemSince('0.6.0', { clearCookies: true }),
    step('pay', { method: 'POST' }, { assertions: [{ type: 'statusCode', expected: 200 }], thinkTime: '50ms' }),
  ];
  const listen = [
    step('events', {}, { stream: { format: 'sse', until: 'event.data == "last"' } }),
    {
      name: 'socket',
      websocket: { path: '/step/socket' },
      steps: [{ send: { text: 'ping' } }, { receive: { until: 'message.text == "pong"' } }],
    },
  ];
  return stringify({
    version: '1.0',
    metadata: { name: `full-${model}`, tenant: 'shop', run_id: 'nightly' },
    config: {
      baseUrl,
      duration: `${durationSecs}s`,
      timeout: '2s',
      customHeaders: `X-Literal:${literal('user')}`,
      ...(model === 'concurrent' && { workers: 9 }),
      ...since('0.4.0', { cookies: 'perIteration' }),
      ...since('0.8.0', { allowLost: '1%' }),
      ...since('0.10.0', { splitBy: { instance: { header: 'X-Instance' }, buyer: '${login}' } }),
    },
    load: model === 'rps' ? { model, target: 24, ...since('0.8.0', { arrivals: 'random' }) } : { model },
    ...since('0.2.0', {
      standby: { rps: 2, workers: 2 },
      thresholds: [
        { metric: 'responseTime', expect: 'p50 < 10s', step: 'list' },
        { metric: 'failedRequests', expect: 'share < 1%' },
        { metric: 'requests', expect: 'count > 0', from: '1s' },
        ...itemSince('0.5.0', { metric: 'ids', expect: 'count > 0' }),
        ...itemSince('0.6.0', { metric: 'responseTime', expect: 'p95 < baseline' }),
        ...itemSince('0.10.0', { metric: 'responseTime', each: 'instance', expect: 'p50 < 10s' }),
      ],
    }),
    ...since('0.3.0', {
      setup: [{ request: { method: 'POST', path: '/setup' } }],
      teardown: [{ request: { method: 'POST', path: '/teardown' } }],
    }),
    ...since('0.5.0', { code: 'helpers.ts', metrics: { ids: { type: 'count' } } }),
    scenarios: [
      { name: 'browse', weight: 4, steps: browse },
      {
        name: 'buy',
        weight: 3,
        ...since('0.2.0', { dataFile: { path: 'users.csv', strategy: model === 'rps' ? 'unique' : 'random' } }),
        steps: buy,
      },
      { name: 'wait', weight: 2, steps: [step('slow')] },
      ...itemSince('0.3.0', { name: 'listen', weight: 2, steps: listen }),
      ...itemSince('0.5.0', {
        name: 'export',
        load: { model: 'rps', target: 3, after: '1s' },
        steps: [step('export')],
      }),
    ],
  });
}
