import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { afterAll, describe, expect, it } from 'vitest';
import { loadPlan, loadPlanSilently } from '../../../../node/src/cli/plan/plan-file.ts';
import { addPlanOptions } from '../../../../node/src/cli/plan/plan-overrides.ts';
import type { LoadedPlan } from '../../../../node/src/load/edit/loaded-plan.ts';
import { planLimits } from '../../../../node/src/load/plan/limits.ts';
import { describeThreshold } from '../../../../node/src/load/plan/thresholds.ts';
import { withWarnings } from '../../../../node/src/load/validate/warnings/plan-warnings.ts';
import { planOf } from '../../load/plan/a-plan.ts';

const folder = mkdtempSync(join(tmpdir(), 'tutti-overrides-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function load(text: string, args: string): Promise<LoadedPlan> {
  const command = addPlanOptions(new Command().exitOverride().configureOutput({ writeErr: () => undefined }));
  const file = join(folder, 'plan.yaml');
  writeFileSync(file, text);
  return loadPlan(file, command.parse(args.split(' '), { from: 'user' }).opts());
}

const scenarios = 'scenarios:\n  - name: a\n    steps:\n      - request: { method: GET, path: / }\n';
const block = `version: "1.0"
config:
  baseUrl: http://shop.example # live
  workers: 4
  duration: 3s
load:
  model: concurrent
${scenarios}`;
const flow = `version: "1.0"
config: { workers: 4, baseUrl: "http://shop.example", duration: 3s }
load: { model: concurrent }
${scenarios}`;
const stages = `version: "1.0"
config:
  baseUrl: http://shop.example
load:
  model: rps
  stages:
    - { target: 5, duration: 10s }
${scenarios}`;

describe.each([
  ['block style', block],
  ['flow style', flow],
  ['CRLF and a byte order mark', `\ufeff${block.replaceAll('\n', '\r\n')}`],
  ['no-break spaces', block.replaceAll('  ', '\u00a0\u00a0')],
])('a plan in %s', (_style, text) => {
  it.each([
    ['--duration 1m --base-url https://b.example', { durationMs: 60_000, baseUrl: 'https://b.example', workers: 4 }],
    ['--users 7', { workers: 7, durationMs: 3_000, load: { model: 'concurrent' } }],
    ['--rate 2.5', { workers: null, load: { model: 'rps', ratePerSecond: 2.5 } }],
  ])('takes %s, also in the text that a cluster gets', async (args, expected) => {
    const loaded = await load(text, args);
    expect(loaded.plan).toMatchObject(expected);
    expect(planOf(loaded.text)).toEqual(loaded.plan);
  });
});

it('a constant load replaces stages, and then needs a duration', async () => {
  const { plan } = await load(stages, '--users 2 --duration 5');
  expect([plan.load, plan.workers, plan.durationMs]).toEqual([{ model: 'concurrent' }, 2, 5_000]);
  await expect(load(stages, '--rate 2')).rejects.toThrow(/^--rate replaces the stages.*add --duration$/);
});

it('problems keep their line and column', async () => {
  const text = stages.replace('method: GET', 'method: GTE');
  await expect(load(text, '--users 2 --duration 5')).rejects.toThrow('plan.yaml:11:28 scenarios[0]');
  const inLine = flow.replace('3s', 'soon');
  await expect(load(inLine, '--rate 2 --base-url http://b')).rejects.toThrow('plan.yaml:2:65 config.duration');
});

it.each([
  ['--base-url http://b', 'load'],
  ['--base-url http://b --rate 1', 'config.duration'],
])('%s is not blamed for the missing %s', async (args, field) => {
  await expect(load(scenarios, args)).rejects.toThrow(`plan.yaml:1:1 ${field}: is missing`);
});

it.each([
  ['--base-url shop.example', /^--base-url sets config.baseUrl: /],
  ['--duration 5s', /^--duration sets config.duration: is shorter than the stages/],
  ['--rate 1 --users 1', /cannot be used with/],
  ['--var tenant', /expected name=value/],
  ['--var tenant=a', /^--var tenant: the plan has no such variable/],
])('%s is refused', async (args, message) => {
  await expect(load(stages, args)).rejects.toThrow(message);
});

it.each(['', 'variables: { id: 1 }\n', 'variables:\n  id: 1\n'])(
  '--var keeps its value as text, over %j',
  async (own) => {
    const { plan } = await load(block.replace('path: /', 'path: "/${id}"') + own, '--var id=1 --var id=007=${a}"#');
    expect(plan.variables).toEqual([{ name: 'id', text: '007=${a}"#', isJson: false }]);
  },
);

it('--var keeps the type of a number or a switch that it replaces', async () => {
  const own = 'variables: { a: 1, b: true, c: 1, d: text }\n';
  const { plan } = await load(block + own, '--var a=9007199254740993 --var b=false --var c=007 --var d=5');
  expect(plan.variables!.map(({ text, isJson }) => (isJson ? text : `"${text}"`)).join(' ')).toBe(
    '9007199254740993 false "007" "5"',
  );
});

describe('a plan with profiles and several loads', () => {
  const withAliasesAndData = `version: '1.0'
variables: { rate: 20 }
profiles: { smoke: { rate: 1, editors: 2 }, full: { editors: 30 } }
profile: full
config:
  baseUrl: http://shop.example
  duration: 10m
  workers: 50
  customHeaders: { x-token: '\${token}', x-test: 'yes' }
load: { model: rps, target: '\${rate}' }
data:
  term: { rows: [{ text: a }] }
scenarios:
  - name: browse
    steps:
      - &home
        request:
          method: POST
          path: /
          headers: { user-agent: }
          json:
            price: 1.50
            id: \${user}
            note: >
              two
              lines
      - name: search
        request: { method: GET, path: '/\${term.text}' }
        extract: [{ type: cookie, name: token, cookie: t }]
      - request: { method: GET, path: /account }
  - name: edit
    load: { model: concurrent, users: '\${editors}', pacing: 30s }
    steps: [*home]
  - load: { model: rps, target: 5, after: 1m, duration: 2m, maxInFlight: 9, regions: { eu: 1 } }
    name: export
    steps: [*home, *home]
thresholds:
  - { metric: responseTime, expect: p95 < baseline + 10%, scenario: browse }
  - { metric: responseTime, expect: p95 < 1s, step: search }
  - { metric: responseTime, expect: p95 < 2s, from: 5m }
  - { metric: responseTime, expect: p95 < 3s, to: 5m }
  - { metric: responseTime, expect: p95 < 4s, region: us }
`;
  // Aliases and data make each check start a thread, so most tests do without them.
  const mix = withAliasesAndData
    .replace('&home', '')
    .replaceAll('*home', '{ request: { method: GET, path: / } }')
    .replace(/^data:\n.*\n/m, '')
    .replace('${term.text}', '');

  it.each([
    ['--profile smoke', { profile: 'smoke', load: { ratePerSecond: 1 }, scenarios: [{}, { workers: 2 }, {}] }],
    ['--var rate=7 --profile smoke', { profile: 'smoke', load: { ratePerSecond: 7 } }],
    ['--var rate=7 --var editors=4', { load: { ratePerSecond: 7 }, scenarios: [{}, { workers: 4 }, {}] }],
    ['--duration 6m', { durationMs: 360_000 }],
    ['--scenario export --scenario edit', { workers: 30, scenarios: [{ name: 'edit' }, { name: 'export' }] }],
    ['--scenario browse --rate 3', { workers: 50, load: { ratePerSecond: 3 }, headers: [{}, {}] }],
    ['--scenario edit --users 5', { workers: 5, load: { pacing: { minMs: 30_000 } } }],
    ['--scenario edit --rate 5', { workers: null, load: { ratePerSecond: 5 } }],
    ['--scenario export --rate 8', { workers: 9, load: { ratePerSecond: 8, afterMs: 60_000, regions: [{}] } }],
    ['--scenario export --users 2 --duration 20m', { workers: 2, durationMs: 1_200_000 }],
  ])('takes %s', async (args, expected) => {
    const loaded = await load(mix, args);
    expect(loaded.plan).toMatchObject(expected);
    expect(withWarnings(planOf(loaded.text))).toEqual(loaded.plan);
  });

  it.each([
    ['--scenario browse --profile smoke --var rate=7 --duration 6m', 0, 1],
    ['--scenario edit --users 5', 1, undefined],
  ])('keeps the steps and the data that %s needs', async (args, scenario, tables) => {
    const { plan, text } = await load(withAliasesAndData, args);
    expect(plan.scenarios.map(({ steps }) => steps)).toEqual([planOf(withAliasesAndData).scenarios[scenario]!.steps]);
    expect(plan.tables?.length).toBe(tables);
    expect(withWarnings(planOf(text))).toEqual(plan);
  });

  it('leaves out what only other scenarios use, and changes no step', async () => {
    const { plan } = await load(withAliasesAndData, '--scenario export');
    expect(plan.scenarios.map(({ steps }) => steps)).toEqual([planOf(withAliasesAndData).scenarios[2]!.steps]);
    expect(plan).toMatchObject({ headers: [{ name: 'x-test' }], thresholds: [{ limit: 3000 }] });
    expect([plan.tables, plan.baselineThresholds, plan.thresholds![0]!.toMs]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
  });

  it.each([
    ['--rate 5', '--rate: the plan has 3 loads; choose one with --scenario'],
    ['--scenario edit --scenario export --users 5', '--users: the plan has 2 loads'],
    ['--scenario buy', 'no scenario "buy"; choose one of "browse", "edit", "export"'],
    [
      '--profile live --var editors=1',
      '--profile sets profile: the plan has no profile "live"; choose one of smoke, full',
    ],
    ['--scenario edit --duration 1m', 'with --scenario, thresholds[0].from: is after the end'],
  ])('refuses %s', async (args, message) => {
    await expect(load(mix, args)).rejects.toMatchObject({
      code: 'SETTINGS_INVALID',
      message: expect.stringContaining(message) as string,
    });
  });

  it('takes a variable that only an included file uses', async () => {
    writeFileSync(join(folder, 'steps.yaml'), "- request: { method: GET, path: '/${tenant}' }");
    const { plan, files } = await load(`${block}      - include: steps.yaml\n`, '--var tenant=acme');
    expect(plan.variables).toMatchObject([{ text: 'acme' }]);
    expect(Object.keys(files!)).toEqual(['steps.yaml']);
  });
});

it('advises checking the path of a missing file, and not the API', async () => {
  await expect(load(`${block}      - include: gone.yaml\n`, '--users 1')).rejects.toThrow(
    'no such file; check the path',
  );
});

it.each([
  [block, '--iterations 70', planLimits.durationMs],
  [flow, '--iterations 70 --scenario a', planLimits.durationMs],
  [flow.replace('concurrent', 'concurrent, iterationsPerUser: 2'), '--iterations 70 --duration 5s', 5_000],
  [stages, '--iterations 70', 10_000],
  [stages, '--iterations 70 --users 2', planLimits.durationMs],
])('--iterations replaces the duration of a constant load (%#)', async (text, args, durationMs) => {
  expect((await load(text, args)).plan).toMatchObject({ durationMs, load: { iterations: 70 } });
});

it.each([
  ['', []],
  ['thresholds: []', []],
  ['thresholds: [{ metric: requests, expect: count > 1 }]', ['requests count > 1']],
  ['thresholds:\n  # ours\n  - metric: requests\n    expect: count > 1', ['requests count > 1']],
  ['thresholds:\r\n- { metric: requests, expect: count > 1 }', ['requests count > 1']],
])('--threshold adds to %j', async (own, kept) => {
  const { plan } = await load(
    block + own,
    '--threshold p95<500ms --threshold failedRequests<1% --threshold firstByte:max<1s',
  );
  const added = ['responseTime p95 < 500ms', 'failedRequests share < 1%', 'firstByte max < 1s'];
  expect(plan.thresholds?.map(describeThreshold)).toEqual([...added, ...kept]);
  await expect(load(block + own, '--threshold p95<soon')).rejects.toThrow('--threshold sets thresholds[0].expect');
});

it('runs an anonymous scenario alone, although the setup logs in for another', async () => {
  const text = `${block}  - { name: b, steps: [{ request: { path: /, headers: { Authorization: 'Bearer \${token}' } } }] }
setup:
  - request: { method: POST, path: /login, json: { user: ann, password: x } }
    extract: [{ type: jsonPath, name: token, jsonPath: $.token }]
`;
  const { plan } = await load(text, '--scenario a');
  expect(plan.scenarios).toEqual(planOf(text).scenarios.slice(0, 1));
});

it('lists the mistakes of all profiles at once, except those whose files are elsewhere', async () => {
  const file = join(folder, 'profiles.yaml');
  const check = (profiles: string, path = '/'): Promise<LoadedPlan> => {
    const step = `      - { if: readOnly != true, request: { method: POST, path: '${path}', bodyFile: '\${body}' } }`;
    writeFileSync(file, `${block}${step}\nvariables: { readOnly: true, body: body.txt }\nprofiles: { ${profiles} }\n`);
    return loadPlanSilently(file, {}, { checksProfiles: true });
  };
  writeFileSync(join(folder, 'body.txt'), 'a');
  const { plan } = await check('staging: { readOnly: false }, far: { body: far.txt }');
  expect(plan.profile).toBeUndefined();
  const error: unknown = await check('live: { readOnly: yes }', '/{{id}}').catch((thrown: unknown) => thrown);
  expect((error as Error).message.split('\n')).toEqual([
    expect.stringMatching(/:12:\d+ \S+: "[^"]*" sends the text \{\{id\}\}/),
    expect.stringMatching(/:12:15 \S+: with the profile "live", .* never equal/),
    expect.stringContaining('2 problems'),
  ]);
});
