import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { clientOf } from '../../node/src/cli/cluster/connect.ts';
import { buildReport } from '../../node/src/load/aggregate/build-report.ts';
import { input } from '../unit/load/result/sample.ts';
import { planFile, smallPlan } from './support/plan-file.ts';
import { run, tutti } from './support/tutti.ts';
import { variants } from '../support/depth.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-bad-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it.each(
  variants([
    [['valdate', 'x'], 'Did you mean validate?'],
    [['run', 'plan.yaml', '--jsn'], 'Did you mean --json?)\n(tutti run --help lists its options)'],
    [['status', '--node', 'ftp://x'], "'ftp://x' is not a URL like http://"],
    [['submit', 'examples/minimal.yaml', '--out', 'result.json'], '--out needs --wait'],
  ]),
)('%j ends with 104 and an explanation', async (args, message) => {
  const ended = await tutti(args);
  expect(ended.stderr).toContain(message);
  expect(ended.code).toBe(104);
});

it.each([
  [['x:99999', 'http://x:0'], 'is not a URL like http://127.0.0.1:8080 (ports 1 to 65535)'],
  [['http://me:secret@x'], /^(?!.*secret).*has no user name or password/],
])('the nodes %j are refused', (nodes, message) => {
  for (const node of nodes) expect(() => clientOf({ node, patience: '0' })).toThrow(message);
});

/** Starts a node that gives every request this answer, and returns its address. */
async function nodeThatAnswers(status: number, body: object): Promise<string> {
  const server = createServer((_request, response) => response.writeHead(status).end(JSON.stringify(body)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const refusal = { error: { code: 'PLAN_INVALID', message: 'refused' } };

it('a refused submission neither creates nor changes its result files', { tags: 'long' }, async () => {
  const [out, kept] = [join(directory, 'new.json'), join(directory, 'kept.json')];
  const earlier = '{"schema":"tutti.report/1"}';
  writeFileSync(kept, earlier);
  const options = ['--wait', '--out', out, '--out', kept, '--node', await nodeThatAnswers(400, refusal)];
  expect((await tutti(['submit', planFile(directory, smallPlan), ...options])).stderr).toContain('refused');
  expect(existsSync(out)).toBe(false);
  expect(readFileSync(kept, 'utf8')).toBe(earlier);
});

it.each(
  variants([
    ['run', 'version: "1.0"\n'],
    ['submit', '{"name":"package"}'],
    ['result', '{"schema":"tutti.report/1"}\n{"schema":"tutti.report/1"}'],
  ] as const),
)('%s refuses first of all to replace a file that holds %j', { tags: 'long' }, async (command, content) => {
  const [out, node] = [join(directory, 'precious'), await nodeThatAnswers(400, refusal)];
  writeFileSync(out, content);
  const plan = planFile(directory, smallPlan.replace('127.0.0.1:9', node));
  const args = { run: [plan], submit: [plan, '--wait', '--node', node], result: ['--node', node] }[command];
  expect(await tutti([command, ...args, '--out', out])).toEqual({
    code: 104,
    stdout: '',
    stderr: `--out: ${out} holds something other than a result: choose another file, or delete this one\n`,
  });
  expect(readFileSync(out, 'utf8')).toBe(content);
});

it(
  'an empty file, an earlier result and /dev/stdout take a result, and nothing that was in a log is lost',
  { tags: 'long' },
  async () => {
    const report = buildReport(input());
    const node = await nodeThatAnswers(200, report);
    const [out, log] = [join(directory, 'empty'), join(directory, 'log')];
    writeFileSync(out, '');
    writeFileSync(log, 'precious\n');
    for (let times = 0; times < 2; times += 1) {
      expect(await tutti(['result', '--node', node, '--out', out])).toMatchObject({ code: 0 });
      expect(JSON.parse(readFileSync(out, 'utf8'))).toEqual(report);
    }
    await run('sh', ['-c', `node/bin/tutti result --node ${node} --out /dev/stdout >>${log}`]);
    const text = readFileSync(log, 'utf8');
    expect(text.startsWith('precious\n')).toBe(true);
    expect(JSON.parse(text.slice(text.indexOf('\n{')))).toEqual(report);
  },
);

it.each(variants([[[]], [['--json']]]))('--out - with %j prints the JSON alone to standard output', async (flags) => {
  const report = buildReport(input());
  const node = await nodeThatAnswers(200, report);
  const ended = await tutti(['result', '--node', node, '--out', '-', ...flags]);
  expect(JSON.parse(ended.stdout)).toEqual(report);
  expect(ended.stderr.includes('VALID')).toBe(flags.length === 0);
  expect(existsSync('-')).toBe(false);
});
