import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, watch, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { closeAll, raw } from '../integration/load/generator/a-client.ts';
import { availableOrSkip } from '../support/available.ts';
import { findDebianProgram } from '../support/find-program.ts';
import { entry, line } from '../unit/import/logs.ts';
import { expectCompleted } from './support/completed-run.ts';
import { run } from './support/tutti.ts';
import { tuttiPath } from '../support/tutti-path.ts';

afterEach(closeAll);

function folderWith(files: Record<string, string | Buffer>) {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-log-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  return {
    folder,
    tutti: (words: string) => run('sh', ['-c', `cd "$1" && "$0" ${words}`, tuttiPath, folder]),
    contents: () =>
      Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'latin1')])),
  };
}

const hex = (byte: string): string => byte.charCodeAt(0).toString(16);
const asNginx = (path: string): string => path.replace(/["\\\x80-\xff]/g, (byte) => `\\x${hex(byte).toUpperCase()}`);
const asApache = (path: string): string =>
  path.replace(/["\\]/g, '\\$&').replace(/[\x80-\xff]/g, (byte) => `\\x${hex(byte)}`);
const options = '--base-url http://127.0.0.1:1 --out plan.yaml';

it('the plan sends each path byte for byte, only to its base URL, and fails with its target', async () => {
  const received: string[] = [];
  let strays = 0;
  const statusOf = (path: string): number => [200, 200, 301, 404][path.length % 4]!;
  const failure = (): string => `HTTP/1.1 503 ${strays++}\r\nContent-Length: 0\r\n\r\n`;
  const other = `127.0.0.1:${await raw((socket) => socket.on('data', () => socket.write(failure())))}`;
  const port = await raw((socket) => {
    createInterface(socket.setEncoding('latin1'))
      .on('error', () => socket.destroy())
      .on('line', (text) => {
        const [, method, path] = /^(GET|HEAD) \/base([^ ]*) HTTP/.exec(text) ?? [];
        if (path === undefined) return;
        received.push(`${method!} ${path}`);
        socket.write(`HTTP/1.1 ${statusOf(path)} X\r\nLocation: http://${other}/\r\nContent-Length: 0\r\n\r\n`);
      });
  });
  const pieces =
    `/ / // .. . % %2F %zz \${speed} $\${x} {{x}} " ' \\ \\x41 \\n # ? & ;=1 , | * a b \xc3\xa9 \xff \xa0 \x85`.split(
      ' ',
    );
  const generated = fc.sample(fc.string({ unit: fc.constantFrom(...pieces) }), { numRuns: 290, seed: 1 });
  const paths = ['${speed}', `/${other}/`, `\\${other}/`, `@${other}/`, `http://${other}/`, ...generated].map(
    (each) => `/${each}`,
  );
  const methodOf = (n: number): string => (n % 7 === 6 ? 'HEAD' : 'GET');
  const lines = paths.map((path, n) =>
    line(n, (n % 5 === 4 ? `http://${other}` : '') + (n % 2 ? asNginx : asApache)(path), statusOf(path), methodOf(n)),
  );
  const { tutti, contents } = folderWith({ 'a.log': lines.join('') });
  const imported = await tutti(`import a.log --base-url http://127.0.0.1:${port}/base/ --out plan.yaml`);
  expect(imported.stderr).toContain('has 295 of 295 requests');
  expect(JSON.stringify([imported, { ...contents(), 'a.log': '' }])).not.toMatch(/192\.0\.2|account7/);

  const report = expectCompleted(await tutti('run plan.yaml --var speed=200 --json --metrics-addr none'));
  expect(received.sort()).toEqual(paths.map((path, n) => `${methodOf(n)} ${path}`).sort());
  expect([strays, report.warnings ?? []]).toEqual([0, []]);
  for (const { name, requests } of report.scenarios[0]!.steps)
    expect(imported.stderr.replace(/ +[\d.]+ % +/g, ' ')).toContain(` ${requests} ${name}\n`);

  const failed = await tutti(`run plan.yaml --var speed=300 --json --metrics-addr none --base-url http://${other}`);
  expect([strays, received.length, (JSON.parse(failed.stdout) as RunReport).books.failed]).toEqual([295, 295, 295]);
  expect(failed.code).not.toBe(0);
});

it.each([
  ['lines', (n: number) => `shop.example:443 ${line(n, `/é${n}`)}`],
  ['arrays', (n: number) => JSON.stringify([entry(n, `https://a.test/é${n}`)], null, 2)],
])('joins files of %s in any encoding, and standard input', async (_, text) => {
  const { tutti, contents } = folderWith({
    empty: '',
    marked: `\ufeff${text(3)}`,
    windows: Buffer.from(`\ufeff${text(2).replaceAll('\n', '\r\n')}`, 'utf16le'),
    zipped: Buffer.concat([gzipSync(text(1)), gzipSync(text(0))]),
    'plan.csv': 'old',
  });
  const { stderr } = await tutti(`import empty marked windows - ${options} --force <zipped`);
  expect(contents()['plan.csv'], stderr).toBe(
    `time,route,status,path\n${[0, 1, 2, 3].map((n) => `${n},1,200,/\\xC3\\xA9${n}\n`).join('')}`,
  );
});

it.each(['', '\xef\xbb\xbf'])(
  'a stray byte in a log that begins with %j refuses nothing, and stays in its path',
  async (mark) => {
    const { tutti, contents } = folderWith({
      'a.log': Buffer.from(mark + line(0, '/caf\xe9') + line(1, '/b'), 'latin1'),
    });
    const { stderr } = await tutti(`import a.log ${options}`);
    expect(contents()['plan.csv'], stderr).toMatch(/,\/caf\\xE9\n.*,\/b\n$/);
  },
);

it.each([
  ['a.log --out new.yaml', 'needs --base-url'],
  ['a.log --base-url http://127.0.0.1:1', 'needs --out'],
  [`a.log ${options}`, 'plan.csv exists; add --force'],
  [`a.log ${options} --replay`, '--replay compares'],
  [`a.log ${options} --host a --host b`, 'give --host once'],
  [`a.log ./a.log ${options} --force`, 'given twice'],
  [`a.log later.gz ${options} --force`, 'the same lines as a.log'],
  ['a.log --base-url http://me:hunter2@127.0.0.1:1 --out new.yaml', '--base-url'],
  [`- ${options} --force <plan.csv`, 'plan.csv is the log itself'],
  [`a.log ${options} --force --out a.log`, 'a.log is the log itself'],
  [`a.log ${options} --out new.csv`, 'both the plan and its data file'],
  [`a.log cut.gz ${options} --force`, 'cut.gz: its gzip data is cut off'],
  [`a.log ${options} --force`, 'no request to import'],
  ['a.curl a.log', 'only logs can be gzipped or imported together'],
  ['a.curl --source web', '--source is for an access log'],
  [`text.json ${options} --force`, "--format='value(resource.labels.container_name,textPayload)'"],
  ['a.curl --from 18:00', '--from is for an access log'],
])('import %s is refused, and changes no file', async (words, message) => {
  const { tutti, contents } = folderWith({
    'a.log': line(0, '/', 200, 'POST'),
    'plan.csv': line(0, '/'),
    'cut.gz': gzipSync(line(0, '/').repeat(9_000)).subarray(0, -9),
    'later.gz': gzipSync(line(0, '/', 200, 'POST') + line(1, '/')),
    'text.json': JSON.stringify([{ insertId: 'a', textPayload: line(0, '/').trim() }]),
    'a.curl': 'curl http://127.0.0.1:1/',
  });
  const before = contents();
  const { code, stderr } = await tutti(`import ${words}`);
  expect([code, stderr, contents()]).toEqual([104, expect.stringContaining(message), before]);
  expect(stderr).not.toContain('hunter2');
});

it.for([
  ['xz a.log', 'a.log.xz'],
  ['bzip2 a.log', 'a.log.bz2'],
  ['zstd -q --rm a.log', 'a.log.zst'],
  ['zip -qm logs.zip a.log', 'logs.zip'],
  ['gzip a.log && tar -czf logs.tgz a.log.gz && rm a.log.gz', 'logs.tgz'],
])('a log after `%s` is refused with the command that unpacks it', async ([pack, file], context) => {
  const packer = pack!.split(' ')[0]!;
  await availableOrSkip(context, () => findDebianProgram(packer, packer === 'xz' ? 'xz-utils' : packer));
  const { folder, tutti } = folderWith({ 'a.log': line(0, '/a') + line(1, '/b') });
  const shell = (command: string) => run('sh', ['-c', `cd "$0" && ${command}`, folder]);
  await shell(pack!);
  const { code, stderr } = await tutti(`import ${file!} ${options}`);
  expect([code, stderr]).toEqual([104, expect.stringContaining('it is packed with')]);
  await shell(`${/holds: (.*)/.exec(stderr)![1]!} && rm ${file!}`);
  expect((await tutti(`import a.log* ${options}`)).stderr).toContain('has 2 of 2 requests');
});

it.each([
  ['my log.gz', '731 200 9', gzipSync],
  ['mended.log', '0.123 200 9', String],
])('the command that mends %s names that file', async (name, fields, pack) => {
  const { folder, tutti } = folderWith({ [name]: pack((line(0, '/a') + line(1, '/b')).replaceAll('200 12', fields)) });
  const { stderr } = await tutti(`import '${name}' ${options}`);
  const [command, mended] = /(?:gzip|sed) -.* > (\S+)/.exec(stderr)!;
  await run('sh', ['-c', `cd "$0" && ${command}`, folder]);
  expect((await tutti(`import ${mended!} ${options}`)).stderr).toContain('has 2 of 2 requests');
});

it('the advised command removes users that were taken for hosts', async () => {
  const { folder, tutti } = folderWith({ 'a.log': `ann.smith ${line(0, '/a')}bob.jones ${line(1, '/b')}` });
  const { stderr } = await tutti(`import a.log ${options}`);
  await run('sh', ['-c', `cd "$0" && ${/sed -E .*/.exec(stderr)![0]}`, folder]);
  expect((await tutti(`import mended.log ${options} --force`)).stderr).toContain('has 2 of 2 requests');
});

it.each([
  ['db-1  | LOG:  statement: select 1\n', 'none of its lines is a request'],
  ['2026/03/14 00:00:00 [error] 7#7: *1 open() failed\n', 'it is an error log'],
])('finds a request after thousands of lines such as %j', async (other, refusal) => {
  const { tutti } = folderWith({ 'a.log': other.repeat(20_000) + line(0, '/a'), 'b.log': other.repeat(20_000) });
  expect((await tutti(`import a.log ${options}`)).stderr).toMatch(/has 1 of 1 request.*20,000 of 20,001 lines cannot/s);
  expect((await tutti(`import b.log ${options} --force`)).stderr).toContain(`b.log: ${refusal}`);
});

it('Ctrl-C leaves no file behind', async () => {
  const { folder } = folderWith({ 'a.log': line(0, `/${'\\xFF'.repeat(2_000)}`).repeat(2_500) });
  const child = spawn(tuttiPath, ['import', 'a.log', ...options.split(' ')], {
    cwd: folder,
    env: { ...process.env, TMPDIR: folder },
  });
  const watcher = watch(folder, (_, name) => name?.startsWith('.') && !child.killed && child.kill('SIGINT'));
  onTestFinished(() => watcher.close());
  expect([await once(child, 'exit'), readdirSync(folder)]).toEqual([[null, 'SIGINT'], ['a.log']]);
});
