import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { buildReport } from '../../node/src/load/aggregate/build-report.ts';
import { input } from '../unit/load/result/sample.ts';
import { type Ended, run } from './support/tutti.ts';

const report = buildReport(input());
let [folder, url, requests] = ['', '', 0];
const at = (name: string): string => join(folder, name);

// The server is both a target and a node. Its first request takes the folder "gone" away, after tutti has checked it.
beforeEach(async () => {
  [folder, requests] = [mkdtempSync(join(tmpdir(), 'tutti-kept-')), 0];
  for (const name of ['gone', 'disk', 'temporary']) mkdirSync(at(name));
  writeFileSync(at('file'), '');
  const answers: Record<string, object> = {
    '/config': { run_id: report.run.id, created: true, missing: [] },
    '/run': { runId: report.run.id, state: 'finished' },
    '/result': report,
  };
  const server = createServer((request, response) => {
    requests += 1;
    rmSync(at('gone'), { recursive: true, force: true });
    response.end(JSON.stringify(answers[request.url!.split('?')[0]!] ?? {}));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return () => (server.close(), rmSync(folder, { recursive: true }));
});

/** Runs a shell script, in which $F is the test's folder and $URL its server. */
const shell = (script: string, wrapper: readonly string[] = []): Promise<Ended> =>
  run('env', [...wrapper, 'sh', '-c', script], {
    F: folder,
    URL: url,
    TMPDIR: at('temporary'),
    XDG_STATE_HOME: at('state'),
    GENERATORS: '1',
    METRICS_ADDR: 'none',
  });

/** Like `shell`, while $F/disk is a disk with this much space left. */
const withDisk = (freeKib: number, script: string): Promise<Ended> =>
  shell(
    `mount -t tmpfs -o size=256k small-disk $F/disk && head -c ${256 - freeKib}k /dev/zero > $F/disk/filler && ${script}`,
    ['unshare', '--mount'],
  );

const shortRun = 'node/bin/tutti run $URL --rate 5 --duration 1s --quiet';

function rescued({ stderr }: Ended): unknown {
  const [, file = ''] = /the result is saved in (\S+)/.exec(stderr) ?? [];
  expect(file, stderr).toContain(at('temporary'));
  expect(statSync(file).mode & 0o777).toBe(0o600);
  return JSON.parse(readFileSync(file, 'utf8'));
}

describe('a result', () => {
  it('whose disk is full costs no load, and leaves no file', async () => {
    const ended = await withDisk(0, `${shortRun} --out $F/disk/r.json; echo $?; ls -A $F/disk`);
    expect([ended.stdout, requests]).toEqual(['104\nfiller\n', 0]);
    expect(ended.stderr).toContain('r.json: the disk is full');
  });

  it('is in the history if its file fails', async () => {
    const ended = await shell(`${shortRun} --out $F/gone/r.json`);
    const [command] = /tutti report \S+/.exec(ended.stderr)!;
    expect([ended.code, readdirSync(at('temporary'))]).toEqual([1, []]);
    expect(JSON.parse((await shell(`node/bin/${command} --json`)).stdout)).toMatchObject({ totals: { requests } });
  });

  it.each([
    ['its file fails', `${shortRun} --no-history --out $F/gone/r.json`],
    ['the history fails', `XDG_STATE_HOME=$F/file ${shortRun}`],
  ])('is rescued if %s', async (_, script) => {
    expect(rescued(await shell(script))).toMatchObject({ totals: { requests } });
  });

  it('is rescued if only its beginning fits on the disk of standard output', async () => {
    const ended = await withDisk(4, `${shortRun} --no-history --json > $F/disk/r.json`);
    expect(rescued(ended)).toMatchObject({ totals: { requests } });
    expect(ended.code).not.toBe(0);
  });

  it('is printed if no disk takes it', async () => {
    const { code, stderr } = await withDisk(
      0,
      `TMPDIR=$F/disk XDG_STATE_HOME=$F/disk ${shortRun} --out $F/gone/r.json`,
    );
    expect([code, JSON.parse(/^\{.*/m.exec(stderr)![0])]).toMatchObject([1, { totals: { requests } }]);
  });

  it('of submit --wait is rescued too', async () => {
    const ended = await shell('node/bin/tutti submit $URL --node $URL --wait --quiet --out $F/gone/r.html');
    expect([ended.code, rescued(ended)]).toMatchObject([1, { run: { id: report.run.id } }]);
  });

  it('of a capacity search is rescued too', async () => {
    const ended = await shell('node/bin/tutti capacity $URL --min 2 --max 2 --duration 5s --quiet --out $F/gone/r.md');
    expect([ended.code, rescued(ended)]).toMatchObject([1, { schema: 'tutti.capacity/1' }]);
  });
});

it('too few open files for the generators give the remedy, and no stack', async () => {
  // Without the capability, not even root can raise the limit again.
  const asUser = process.getuid?.() === 0 ? 'setpriv --bounding-set -sys_resource' : '';
  const { code, stderr } = await shell(`ulimit -n 30 && exec ${asUser} ${shortRun} --generators 12`);
  expect([code, requests]).toEqual([1, 0]);
  expect(stderr).toMatch(/^tutti: [^\n]*ulimit -n[^\n]*\n$/);
});

it('too few open files for kubectl, gcloud and Pulumi are named as such', async () => {
  writeFileSync(
    at('start.mjs'),
    `import { openSync } from 'node:fs';
    const { Kubectl } = await import('${process.cwd()}/node/src/cli/kube/kubectl.ts');
    const { startGcloud } = await import('${process.cwd()}/infra/src/cloud/tunnel/gcloud-process.ts');
    const { shielded } = await import('${process.cwd()}/infra/src/cloud/pulumi/pulumi-command.ts');
    console.log('loaded');
    process.env.PATH = '';
    try { for (let count = 0; count < 500; count++) openSync('/dev/null'); } catch {}
    const [kubectl, pulumi] = [new Kubectl(null, ''), shielded({ command: 'no-pulumi' })];
    for (const start of [() => kubectl.run([]), () => kubectl.forward('pod', 1), () => startGcloud(['gcloud']), () => pulumi.run([])])
      try { await start(); } catch (error) { console.log(error.message); }`,
  );
  const { code, stdout } = await shell(`ulimit -n 500 && exec ${process.execPath} $F/start.mjs`);
  const said = ['kubectl', 'kubectl', 'gcloud', 'Pulumi'].map((name) => `cannot start ${name}: too many open files\n`);
  expect([code, stdout]).toEqual([0, `loaded\n${said.join('')}`]);
});
