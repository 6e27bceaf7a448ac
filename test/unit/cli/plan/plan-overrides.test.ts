import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { afterAll, describe, expect, it } from 'vitest';
import { loadPlan, type LoadedPlan } from '../../../../node/src/cli/plan/plan-file.ts';
import { addPlanOptions } from '../../../../node/src/cli/plan/plan-overrides.ts';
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
  const text = stages.replace('method: GET', 'method: FETCH');
  await expect(load(text, '--users 2 --duration 5')).rejects.toThrow('plan.yaml:11:28 scenarios[0]');
  const inLine = flow.replace('3s', 'soon');
  await expect(load(inLine, '--rate 2 --base-url http://b')).rejects.toThrow('plan.yaml:2:65 config.duration');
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
