import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { changed, minimal, problemsOf } from '../plan/a-plan.ts';
import { follow, messagesOf, withValue } from './follow-advice.ts';

const address = "baseUrl: 'http://shop.example'";
const yaml = (keys: string): object => parse(`{${keys}}`) as object;
const base = yaml(`config: {${address}, duration: 1m}, load: {model: concurrent},
  scenarios: [{name: look, steps: [{request: {path: /}, extract: [{type: jsonPath, name: id, jsonPath: $.id}]}]}]`);

const top = (keys: string, plan = base): object => ({ ...plan, ...yaml(keys) });
const config = (keys: string): object => top(`config: {${address}, duration: 1m, ${keys}}`);
const load = (keys: string, plan = base): object => top(`config: {${address}}, load: {${keys}}`, plan);
const step = (keys: string): object => withValue(base, 'scenarios[0].steps[1]', yaml(keys));
const inStep = (keys: string): object => step(`request: {path: /}, ${keys}`);
const request = (keys: string): object => step(`request: {method: POST, path: /, ${keys}}`);
const path = (text: string): object => step(`request: {path: '${text}'}`);
const bearer = (token: string): object => request(`headers: {Authorization: 'Bearer ${token}'}`);
const threshold = (metric: string, condition: string): object =>
  top(`thresholds: [{metric: ${metric}, expect: '${condition}'}]`);
const thinking = (time: string): object => inStep(`thinkTime: ${time}`);
const stages = 'stages: [{target: 4, duration: 3s}, {target: 0, duration: 3s}]';

/** Each row has a part of the corrected plan, the plan with its mistakes, and how many messages may lie between them. */
const mistakes: readonly (readonly [corrected: string, plan: object, messages?: number])[] = [
  ['request:{method:GET', step('get: {url: /a}')],
  ['request:{method:PUT', step('put: /a')],
  ['request:{method:POST', step('request: {post: /a}')],
  ['request:{method:GET', step('request: GET /a')],
  ['request:{path:/a}', step('url: /a')],
  ['request:{path:/b}', step('request: {url: /b}')],
  ['method:POST', step('request: {path: /, json: {}}')],
  ['{thinkTime:1}', step('think: 1')],
  ['repeat:{times:3},steps', step('loop: [{get: /a}]')],
  ['repeat:{times:3}', inStep('repeat: 5')],
  ['queryParams:{a:1}', request('qs: {a: 1}')],
  ['multipart:', request('formData: {a: 1}')],
  ['json:{a:1}', request('data: {a: 1}'), 2],
  ['headers:{Accept', request('headers: [{name: A, value: b}]')],
  ['headers:{Accept', request("headers: ['A: b']")],
  ['headers:{A:b,C:d}', request('headers: [{A: b}, {C: d}]')],
  [',99]', request(`form: {a: [${[...Array(101).keys()].join()}]}`)],
  ['statusCode,expected:201', inStep('expect: [{status: 201}]'), 2],
  ['statusCode,expected:200', inStep('expectStatus: 200')],
  ['statusCode,expected:204', inStep('assertions: [{type: status, equals: 204}]'), 2],
  ['max:500ms', inStep('assertions: [{type: responseTime, max: 500}]')],
  ['type:jsonPath', inStep('assertions: [{jsonPath: $.a, expected: 1}]')],
  ['jsonPath:$.a', inStep('extract: [{type: jsonPath, name: a, path: $.a}]')],
  ['jsonPath:$.a,name:a', inStep('capture: [{json: $.a, as: a}]'), 4],
  ['cookies:perIteration', config('cookies: false')],
  ['cookies:perUser', config('cookies: true')],
  ['skipTlsVerify:true', config('insecureSkipTLSVerify: yes'), 2],
  ['connections:perRequest', config('noConnectionReuse: true')],
  ['httpVersion:2', config('http2: true')],
  ['User-Agent', config('userAgent: a')],
  ['thresholds:', config('ensure: {p95: 200}, plugins: {}, defaults: {}'), 3],
  ['timeout:5000ms', config('timeout: 5000')],
  ['timeout:2000ms', config('timeout: 2000')],
  ['timeout:1s}', config('timeout: 1s, tiemout: 2s')],
  ['type:bearer', config('auth: Bearer abc')],
  [
    'baseUrl:http://a.example',
    top("config: {target: 'http://a.example', phases: []}", withValue(base, 'load', undefined)),
    3,
  ],
  ['load:{model:rps', withValue(base, 'load', undefined)],
  ['target:5,model:rps', withValue(top('rps: 5'), 'load', undefined), 2],
  ['name:browse', top('scenarios: {look: {steps: []}}')],
  ['duration:30', load('model: concurrent')],
  ['model:concurrent,users:5', load('executor: constant-vus, duration: 1m, vus: 5'), 2],
  ['target:5,maxInFlight:9', load('model: constant-arrival-rate, duration: 1m, rate: 5, maxVUs: 9, timeUnit: 1s'), 4],
  ['stages:', load('model: concurrent, duration: 1m, ramp-up: 30s')],
  ['metric:responseTime,expect:p(95)<500ms', threshold('http_req_duration', 'p(95)<500'), 2],
  ['metric:failedRequests,expect:share<0.01', threshold('http_req_failed', 'rate<0.01'), 2],
  ['metric:requests,expect:perSecond>5', threshold('http_reqs', 'rate>5'), 2],
  ['metric:firstByte,expect:mean<1s', threshold('http_req_waiting', 'avg<1s'), 2],
  ['expect:share < 1%', threshold('failedRequests', '< 1%')],
  ['expect:share <=0.02', threshold('failedIterations', '<=0.02')],
  ['expect:count < 1}', threshold('failedRequests', '< 1')],
  ['expect:p95 < 2s', threshold('responseTime', '< 2s')],
  ['metric:failedRequests', threshold('checks', 'rate>0.99')],
  [
    'p99 < 800ms},{metric:responseTime,expect:p50 < 90ms},{metric:failedRequests,expect:share < 0.02',
    top("thresholds: {http_req_duration: ['p(99)<800', 'med<90'], http_req_failed: ['rate<0.02']}"),
  ],
  ['responseTime,expect:p90 < 2s', top('thresholds: [p90 < 2s]')],
  ['responseTime,expect:max < 70ms', top('thresholds: [{http_req_duration: max<70}]')],
  ...['{{id}}', '{{ id }}', '#{id}', '$id', '{id}', '<id>', '${idd}'].map(
    (each) => ['Bearer ${id}', bearer(each)] as const,
  ),
  ...['{{token}}', '$TOKEN', '<token>', '${TOKEN}', '${__ENV.TOKEN}', '${{ secrets.TOKEN }}', '{{ $env.TOKEN }}'].map(
    (each) => ['Bearer ${env.TOKEN}', bearer(each)] as const,
  ),
  ['${env.API_KEY}', config("customHeaders: {X-Key: '{{apiKey}}'}")],
  ['token:${env.TOKEN}', config("auth: {type: bearer, token: '{{token}}'}")],
  ['a:${uuid}', request("headers: {a: '{{$guid}}'}")],
  ['a:${city}', request("queryParams: {a: '{{city}}'}")],
  ['/${pet.kind}', top('data: {pet: {rows: [{kind: cat}]}}', path('/{{kind}}'))],
  [
    'variables:{kind',
    top("data: {pet: {rows: [{kind: cat}]}}, setup: [{request: {path: '/{{kind}}'}}]", path('/${pet.kind}')),
  ],
  ['/b/${id}', path('/b/{{ id }}')],
  ['/c/${id}', path('/c/#{id}')],
  ['/a/${id}', path('/a/:id')],
  ['/a/${petId}', path('/a/{petId}')],
  ['variables:{colour', path('/${colour}')],
  ['path:/a}', path('{{baseUrl}}/a')],
  ['/${user}', path('/${__VU}')],
  ['/${uuid}', path('/${__UUID()}')],
  ['thinkTime:3000ms', load('model: concurrent, duration: 6s', thinking('3000'))],
  [
    'thinkTime:3s',
    load('model: rps, target: 5, duration: 6s', step('steps: [{thinkTime: 50m}, {request: {path: /}}]')),
  ],
  ['thinkTime:{min', thinking('[1, 2]')],
  ['gracefulStop:50s', load('model: concurrent, duration: 5m', thinking('40s'))],
  ['maxInFlight:501', load('model: rps, target: 50, maxInFlight: 9, duration: 1m', thinking('10s'))],
  ['pacing:4s', load('model: concurrent, pacing: 1s, duration: 1m', thinking('3s'))],
  ['target:4,duration:20s', load(`model: concurrent, iterationsPerUser: 20, ${stages}`, thinking('1s'))],
  ['target:4,duration:10s', load(`model: concurrent, ${stages}`, thinking('5s'))],
  ['duration:110s', top('load: {model: concurrent, iterationsPerUser: 100, after: 10s}', thinking('1s'))],
];

it.each(mistakes.map(([corrected, plan, messages = 1]) => [corrected, plan, messages] as const))(
  'following the advice leads to a plan without problems or warnings: %s (%#)',
  (corrected, written, allowed) => {
    let plan = written;
    let messages = messagesOf(plan);
    expect(messages).not.toEqual([]);
    for (let round = 0; round < allowed && messages.length > 0; round++) {
      plan = follow(plan, messages[0]!);
      messages = messagesOf(plan);
    }
    expect(messages).toEqual([]);
    expect(JSON.stringify(plan).replaceAll('"', '')).toContain(corrected);
  },
);

it.each([step('get: /a'), step('sleep: 1'), step('request: {url: /}'), top('thresholds: [{latency: p95<1s}]')])(
  'one mistake gets one message: %#',
  (plan) => expect(messagesOf(plan)).toHaveLength(1),
);

it('no warning fits the load to a think time that lacks its unit', () => {
  const messages = messagesOf(load('model: rps, target: 5, duration: 6s', thinking('3000')));
  expect(JSON.stringify(messages)).not.toMatch(/gracefulStop|maxInFlight/);
});

it.each([
  request("json: {template: 'Hello {{name}}, welcome', max: 500}"),
  request("json: {query: 'query($id: ID) { user(id: $id) {id} }'}"),
  request("headers: {X-Key: '$ecret', X-Other: 'pa$TOKEN'}, queryParams: {fields: 'user{id}'}"),
  path('/v1/items:id?$top=5'),
  load('model: concurrent, duration: 3600, pacing: 120'),
])('text that only resembles a mistake gets no message: %#', (plan) => expect(messagesOf(plan)).toEqual([]));

it('the advice for a value of the wrong type works in every field', { tags: 'long' }, () => {
  const plan = yaml(`version: '1.0', metadata: {name: a, tags: [a]},
    config: {${address}, duration: 1m, cookies: perUser, connections: shared, httpVersion: 2, skipTlsVerify: true,
      customHeaders: {A: b}, auth: {type: oauth2, tokenUrl: /t, clientId: a, form: {a: [b]}}},
    load: {model: concurrent, iterations: 5, pacing: {min: 5s, max: 6s}, stages: [{target: 1, duration: 1s}]},
    thresholds: [{metric: requests, expect: count > 1, outcome: failed}],
    scenarios: [{name: a, weight: 1, config: {retryCount: 1}, steps: [{
      request: {method: POST, path: /, headers: {A: b}, queryParams: {a: [b]}, multipart: [{name: a, value: b}]},
      thinkTime: 1s, onFailure: stop, repeat: {times: 2}, assertions: [{type: statusCode, expected: [200]}],
      extract: [{type: css, name: a, css: a, pick: all}]}]}]`);
  const fieldsIn = (value: unknown, field: string): string[] =>
    Object.entries(typeof value === 'object' ? value! : {}).flatMap(([key, child]) => {
      const inner = Array.isArray(value) ? `${field}[${key}]` : `${field}.${key}`;
      return [inner.slice(1), ...fieldsIn(child, inner)];
    });
  const failures: string[] = [];
  let followed = 0;
  for (const field of fieldsIn(plan, ''))
    for (const value of [false, 7, '7', '-0.5', 'off', [1], [{ x: 1 }], { x: 1 }]) {
      const wrong = withValue(plan, field, value);
      for (const each of messagesOf(wrong)) {
        if (!/^expected .*, found .*; (?!write one word)/.test(each.message)) continue;
        followed++;
        const left = messagesOf(follow(wrong, each)).find((next) => next.field.startsWith(each.field));
        if (left !== undefined) failures.push(`${each.field}: ${each.message} -> ${left.message}`);
      }
    }
  expect(failures).toEqual([]);
  expect(followed).toBeGreaterThan(100);
});

describe('a file of another tool', () => {
  it.each([
    ["import http from 'k6/http';\nexport const options = {\n  scenarios: {},\n};", /a k6 script.*tutti init/],
    ['from locust import HttpUser\n\nclass A(HttpUser):\n    pass', /a Locust file.*tutti init/],
    ['<?xml version="1.0"?>\n<jmeterTestPlan version="1.2">', /a JMeter test.*tutti init/],
    ['import static io.gatling.javaapi.core.CoreDsl.*;', /a Gatling simulation/],
    ['export default function () {}', /a script/],
    ['{\n "log": {"entries": []}}', /a HAR recording.*tutti import/],
    ['openapi: 3.0.0\npaths: {}', /an OpenAPI document.*tutti import/],
    ['{"info": {"_postman_id": "1"}}', /a Postman collection.*tutti import/],
    ["curl -H 'A: b' http://shop.example", /a curl command.*tutti import/],
  ])('gets one message: %#', (text, message) => {
    expect(problemsOf(text)).toEqual([expect.stringMatching(message)]);
  });

  it('is not confused with a plan that mentions it', () => {
    expect(problemsOf(`# was: import http from 'k6/http'\n${minimal}`)).toEqual([]);
    expect(messagesOf(request("json: {openapi: '3.0'}"))).toEqual([]);
  });
});

it('a placeholder that YAML takes for a mapping is explained', () => {
  expect(problemsOf(changed('path: /', 'path: {{page}}'))).toEqual([expect.stringContaining('${name} instead of')]);
});
