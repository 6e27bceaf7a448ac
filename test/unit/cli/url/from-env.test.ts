import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { checkUrlPlan } from '../../../../node/src/cli/plan/plan-file.ts';
import { errorOfOptions, originsOf, planFromEnv } from '../../../../node/src/cli/url/url-plan.ts';
import { parsePlan } from '../../../../node/src/load/parsing.ts';
import { testVariables } from '../../../../node/src/settings/unsupported.ts';
import { planOf } from '../../load/plan/a-plan.ts';
import { TrafficMask } from '../../../../node/src/load/secrets/traffic-mask.ts';

function planWith(variables: string, options: Parameters<typeof planFromEnv>[1] = {}): ReturnType<typeof planFromEnv> {
  const entries = variables.split(' ').map((each) => each.split(/=(.*)/) as [string, string]);
  return planFromEnv({ TARGET_URL: 'http://shop.example/items', ...Object.fromEntries(entries) }, options);
}

const ramp = 'LOAD_MODEL_TYPE=RampRps MIN_RPS=0.5 MAX_RPS=9';
const daily = 'LOAD_MODEL_TYPE=DailyTraffic DAILY_MIN_RPS=1 DAILY_MID_RPS=2 DAILY_MAX_RPS=3 DAILY_CYCLE_DURATION=1d';

it.each([
  ['TEST_DURATION=', {}, { config: { duration: '2h' }, load: { model: 'concurrent', users: 10 } }],
  ['LOAD_MODEL_TYPE=Rps TARGET_RPS=200 NUM_CONCURRENT_TASKS=50', {}, { load: { target: 200, maxInFlight: 50 } }],
  [`${ramp} TEST_DURATION=15m`, {}, { load: { model: 'ramp', min: 0.5, max: 9, rampDuration: '15m' } }],
  [`${ramp} TEST_DURATION=15m`, { duration: 9 }, { config: { duration: 9 }, load: { rampDuration: 9 } }],
  [`${ramp} RAMP_DURATION=1m`, {}, { config: { duration: '2h' }, load: { rampDuration: '1m' } }],
  [ramp, { rate: 3 }, { load: { model: 'rps', target: 3 } }],
  [`${daily} MID_SUSTAIN_RATIO=0.2`, {}, { load: { mid: 2, morningRampRatio: 0.125, midSustainRatio: 0.2 } }],
  [
    'SKIP_TLS_VERIFY=TRUE REQUEST_TIMEOUT_SECS=5 POOL_MAX_IDLE_PER_HOST=0 TENANT=7',
    {},
    { metadata: { tenant: '7' }, config: { skipTlsVerify: true, timeout: 5, pool: { maxIdlePerHost: 0 } } },
  ],
])('%s with the options %j is a valid plan', async (variables, options, expected) => {
  const { document, warnings } = await planWith(variables, options);
  expect(document).toMatchObject(expected);
  expect(warnings).toEqual([]);
  expect(planOf(JSON.stringify(document)).scenarios[0]!.steps[0]).toMatchObject({ method: 'GET', path: '/items' });
});

const json = 'SEND_JSON=true JSON_PAYLOAD={}';
const asJson = { 'Content-Type': 'application/json' };

it.each([
  ['CUSTOM_HEADERS=A:1,B:2', ['header', 'a: 3'], { headers: { a: '3', B: '2' } }],
  ['CUSTOM_HEADERS=A:1', ['header', 'A:'], { headers: { A: null } }],
  [`${json} REQUEST_TYPE=PUT`, ['header', 'content-type: a/b'], { headers: { 'content-type': 'a/b' }, body: '{}' }],
  [`${json} REQUEST_TYPE=PUT`, ['data', '[]'], { method: 'PUT', headers: asJson, body: '[]' }],
  [json, ['request', 'post'], { method: 'POST', headers: asJson, body: '{}' }],
  ['SEND_JSON=true', ['data', '[]'], { method: 'POST', headers: asJson, body: '[]' }],
  ['SEND_JSON=false', ['data', 'a=1'], { method: 'POST', body: 'a=1' }],
] as const)('%s gives way to the option %j', async (variables, option, request) => {
  const { document, warnings } = await planWith(variables, { requestOptions: [option] });
  expect(document).toMatchObject({ scenarios: [{ steps: [{ request }] }] });
  expect(warnings).toEqual([]);
});

it('--call makes a gRPC call to TARGET_URL', async () => {
  const { document } = await planWith('TARGET_URL=http://shop.example', { requestOptions: [['call', 'a.B/C']] });
  expect(document).toMatchObject({ scenarios: [{ steps: [{ grpc: { method: 'a.B/C' } }] }] });
});

it('the printed load names the variable that may hold it back', async () => {
  const print = vi.spyOn(console, 'error').mockReturnValue();
  onTestFinished(() => print.mockRestore());
  await checkUrlPlan(await planWith('LOAD_MODEL_TYPE=Rps TARGET_RPS=9 NUM_CONCURRENT_TASKS=2'), {});
  expect(print.mock.calls.join()).toContain('at most 2 in flight (maxInFlight, from NUM_CONCURRENT_TASKS)');
});

it('credentials stay out of the plan, which knows the variables that had them', async () => {
  const written = await planWith(
    'TARGET_URL=http://ann:hunter%401@shop.example CUSTOM_HEADERS=X-Api-Key:hunter-2 REQUEST_TYPE=PUT SEND_JSON=true JSON_PAYLOAD={"password":"hunter-3"}',
  );
  expect(JSON.stringify(written.document)).not.toContain('hunter');
  const origins = Object.entries(written.credentials).map(([name, value]) => [value, originsOf(written, name).join()]);
  expect(Object.fromEntries(origins)).toEqual({
    'hunter@1': 'TARGET_URL',
    'hunter-2': 'CUSTOM_HEADERS X-Api-Key',
    'hunter-3': 'JSON_PAYLOAD',
  });
});

it.each([
  [
    'TARGET_URL= SEND_JSON=true LOAD_MODEL_TYPE=RampRps',
    /^TARGET_URL: required.*\nJSON_PAYLOAD: .*\nMIN_RPS: .*\nMAX_RPS: /,
  ],
  ['TARGET_RPS=2', /^TARGET_RPS: has no effect/],
  ['TARGET_URL=shop.example:80 REQUEST_TYPE=GTE', /^TARGET_URL: invalid.*\nREQUEST_TYPE: must be one of GET/],
  [
    'CUSTOM_HEADERS=Accept:a,b SKIP_TLS_VERIFY=yes LOAD_MODEL_TYPE=Ramp',
    /^CUSTOM_HEADERS: .*\nSKIP_TLS.*\nLOAD_MODEL_TYPE: /,
  ],
])('%s is refused with all its problems', async (variables, expected) => {
  await expect(planWith(variables)).rejects.toThrow(expected);
});

it.each([
  ['TEST_DURATION=soon', 'TEST_DURATION'],
  [`${ramp} TEST_DURATION=soon`, 'TEST_DURATION'],
  ['NUM_CONCURRENT_TASKS=2.5', 'NUM_CONCURRENT_TASKS'],
  ['LOAD_MODEL_TYPE=Rps TARGET_RPS=many', 'TARGET_RPS'],
  ['RESOLVE_TARGET_ADDR=shop.example', 'RESOLVE_TARGET_ADDR'],
  ['POOL_IDLE_TIMEOUT_SECS=-1', 'POOL_IDLE_TIMEOUT_SECS'],
  [`${daily} PEAK_SUSTAIN_RATIO=0.9`, 'LOAD_MODEL_TYPE=DailyTraffic'],
])('the problem of the plan for %s names %s', async (variables, name) => {
  const { document, origins } = await planWith(variables);
  const parsed = parsePlan(JSON.stringify(document));
  expect(errorOfOptions(parsed.ok ? [] : parsed.problems, origins).message.match(/^[^:]+/gm)).toEqual([name]);
});

it('a variable without effect gets a warning', async () => {
  const { warnings } = await planWith(
    'SEND_JSON=true JSON_PAYLOAD={} LOAD_MODEL_TYPE=Concurrent TARGET_RPS=5 TCP_NODELAY=false REQUEST_TIMEOUT=1s',
  );
  expect(warnings.map((text) => text.split(' ')[0])).toEqual([
    'JSON_PAYLOAD',
    'TARGET_RPS',
    'TCP_NODELAY',
    'REQUEST_TIMEOUT',
  ]);
});

it('the manual has every variable', () => {
  const page = readFileSync('docs/reference/from-env.md', 'utf8');
  expect(testVariables.filter((name) => !page.includes(`\`${name}`))).toEqual([]);
});

it.each(['TARGET_URL="http://shop.example"', "SEND_JSON='true'", 'TEST_DURATION="1m"'])(
  '%s is refused for its quotes',
  async (variable) => {
    await expect(planWith(variable)).rejects.toThrow(`${variable.split('=')[0]!}: the quotes around it`);
  },
);

it('quotes around a payload or headers are sent, with a warning', async () => {
  const { warnings, document } = await planWith(
    "REQUEST_TYPE=PUT SEND_JSON=true JSON_PAYLOAD='[7]' CUSTOM_HEADERS='A:b'",
  );
  expect(warnings.join()).toMatch(/JSON_PAYLOAD: the quotes.*CUSTOM_HEADERS: the quotes/);
  expect(JSON.stringify(document)).toContain("'[7]'");
});

it.each(['sig', 'sign', 'key', 'appid', 'ticket', 'subscription-key', 'user%5Bpin%5D'])(
  'a run hides ?%s= as init does',
  async (name) => {
    const start = `http://shop.example/?page=2&${name}=`;
    const TARGET_URL = `${start}hunterhunter%2Bhunter2`;
    const { document } = await planFromEnv({ TARGET_URL }, {}, { folder: '.', exported: new Map() });
    expect(JSON.stringify(document)).not.toContain('hunter');
    expect(new TrafficMask().sent(`${TARGET_URL}&key=blue`)).toBe(`${start}***&key=blue`);
  },
);
