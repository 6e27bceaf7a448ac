import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { buildReport } from '../../node/src/load/results/build-report.ts';
import { input } from '../unit/load/results/sample.ts';
import { planFile, smallPlan } from './support/plan-file.ts';
import { run, tutti } from './support/tutti.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-bad-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it('an unknown command is invalid input, and the error suggests the nearest one', async () => {
  const ended = await tutti(['valdate', 'x']);
  expect(ended.code).toBe(104);
  expect(ended.stderr).toContain('Did you mean validate?');
});

it.each([
  [['validate'], "missing required argument 'plan'"],
  [['run', 'plan.yaml', '--jsn'], 'Did you mean --json?'],
  [['node', '--nodse', 'a'], 'Did you mean --nodes?'],
  [['status', '--node', 'ftp://x'], "'ftp://x' is not a URL like http://"],
  [['status', '--node', 'x:99999'], "'http://x:99999' is not a URL like http://127.0.0.1:8080 (ports 1 to 65535)"],
  [['status', '--node', 'http://x:0'], "'http://x:0' is not a URL like http://127.0.0.1:8080 (ports 1 to 65535)"],
  [['status', '--node', 'http://me:secret@x'], 'has no user name or password'],
  [['submit', 'examples/minimal.yaml', '--out', 'result.json'], '--out needs --wait'],
])('%j ends with 104 and an explanation', async (args, message) => {
  const ended = await tutti(args);
  expect(ended.stderr).toContain(message);
  expect(ended.stderr).not.toContain('secret');
  expect(ended.code).toBe(104);
});

it('a result file that cannot be written is refused before any load', async () => {
  const out = join(directory, 'none', 'result.json');
  for (const command of [['run'], ['submit', '--wait']]) {
    const ended = await tutti([...command, planFile(directory, smallPlan), '--out', out]);
    expect(ended.stderr).toBe(`--out: cannot write ${out}: there is no such directory\n`);
    expect(ended.stdout).toBe('');
    expect(ended.code).toBe(104);
  }
});

it('a refused submission neither creates nor changes its result file', async () => {
  const [out, kept] = [join(directory, 'new.json'), join(directory, 'kept.json')];
  const earlier = '{"schema":"tutti.report/1"}';
  writeFileSync(kept, earlier);
  for (const file of [out, kept])
    await tutti([
      'submit',
      planFile(directory, smallPlan),
      '--wait',
      '--out',
      file,
      '--node',
      'http://127.0.0.1:9',
      '--patience',
      '0',
    ]);
  expect(existsSync(out)).toBe(false);
  expect(readFileSync(kept, 'utf8')).toBe(earlier);
});

it.each(['version: "1.0"\n', '{"name":"package"}', '{"schema":"tutti.report/1"}\n{"schema":"tutti.report/1"}'])(
  'a file that holds something other than a result is not replaced, and the run does not start (%j)',
  async (content) => {
    const out = join(directory, 'precious');
    writeFileSync(out, content);
    for (const command of [['run'], ['submit', '--wait'], ['result']]) {
      const plan = command[0] === 'result' ? [] : [planFile(directory, smallPlan)];
      const ended = await tutti([...command, ...plan, '--out', out]);
      expect(ended.stderr).toBe(
        `--out: ${out} holds something other than a result: choose another file, or delete this one\n`,
      );
      expect(ended).toMatchObject({ code: 104, stdout: '' });
    }
    expect(readFileSync(out, 'utf8')).toBe(content);
  },
);

it('an empty file, an earlier result and /dev/stdout take a result, and nothing that was in a log is lost', async () => {
  const report = buildReport(input());
  const server = createServer((_request, response) => response.end(JSON.stringify(report)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const node = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const [out, log] = [join(directory, 'empty'), join(directory, 'log')];
  writeFileSync(out, '');
  writeFileSync(log, 'precious\n');
  for (let times = 0; times < 2; times += 1) {
    expect(await tutti(['result', '--node', node, '--out', out])).toMatchObject({ code: 0 });
    expect(JSON.parse(readFileSync(out, 'utf8'))).toEqual(report);
  }
  await run('sh', ['-c', `node/bin/tutti result --node ${node} --out /dev/stdout >>${log}`]);
  server.close();
  const text = readFileSync(log, 'utf8');
  expect(text.startsWith('precious\n')).toBe(true);
  expect(JSON.parse(text.slice(text.indexOf('\n{')))).toEqual(report);
});

it.each([[[]], [['--json']]])('--out - with %j prints the JSON alone to standard output', async (flags) => {
  const report = buildReport(input());
  const server = createServer((_request, response) => response.end(JSON.stringify(report)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const node = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const ended = await tutti(['result', '--node', node, '--out', '-', ...flags]).finally(() => server.close());
  expect(JSON.parse(ended.stdout)).toEqual(report);
  expect(ended.stderr.includes('VALID')).toBe(flags.length === 0);
  expect(existsSync('-')).toBe(false);
});
