import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { bundleScript } from '../../../infra/src/boot/scripts.ts';
import { tarOf } from '../../../node/src/lib/files/tar.ts';
import { FakeGoogle } from '../integrations/google/storage/fake-google.ts';

const archive = tarOf([{ path: 'node/bin/tutti', isExecutable: true, content: Buffer.from('the launcher') }]);
const digest = createHash('sha256').update(archive).digest('hex');
const object = `bundle-${digest}.tar.gz`;

/** Runs the script of a machine with the real curl, tar and gzip, but in temporary folders. */
describe('bundleScript', () => {
  let google: FakeGoogle;
  let folder: string;

  beforeEach(async () => {
    google = await FakeGoogle.start();
    folder = mkdtempSync(join(tmpdir(), 'tutti-fetch-'));
    google.setAttribute('tutti-settings', `CLUSTER_NODE_ID=a\nGCS_API_ENDPOINT=http://${google.host}\n`);
    google.setAttribute('tutti-bundle', `a-bucket/${object}`);
    google.onRequest = (asked) => asked.give(1, gzipSync(archive));
  });
  afterEach(async () => {
    await google.stop();
    rmSync(folder, { recursive: true });
  });

  const run = async (): Promise<{ readonly status: unknown; readonly output: string }> => {
    const script = bundleScript
      .replaceAll('metadata.google.internal', google.host)
      .replaceAll('/run/tutti', join(folder, 'run'))
      .replaceAll('/var/lib/tutti', join(folder, 'lib'));
    const shell = spawn('/bin/sh', ['-c', script], { stdio: ['ignore', 'ignore', 'pipe'] });
    let output = '';
    shell.stderr.on('data', (text: Buffer) => (output += text.toString()));
    const [status] = (await once(shell, 'close')) as [unknown];
    return { status, output };
  };
  const launcher = (): string => readFileSync(join(folder, 'run/app/node/bin/tutti'), 'utf8');

  it('fetches the bundle once, with the token of the machine, and links to it', async () => {
    expect(await run()).toEqual({ status: 0, output: '' });
    expect(launcher()).toBe('the launcher');
    expect(readlinkSync(join(folder, 'run/app'))).toBe(join(folder, 'lib', digest));
    expect(await run()).toEqual({ status: 0, output: '' });
    expect(google.requests.map(({ path, query, authorization }) => [path, query.get('alt'), authorization])).toEqual([
      [`/storage/v1/b/a-bucket/o/${object}`, 'media', 'Bearer the-token'],
    ]);
  });

  it('fetches a new bundle at the next start, and keeps the old one until the next boot', async () => {
    await run();
    const newer = tarOf([{ path: 'node/bin/tutti', isExecutable: true, content: Buffer.from('newer') }]);
    const name = `bundle-${createHash('sha256').update(newer).digest('hex')}.tar.gz`;
    google.setAttribute('tutti-bundle', `a-bucket/${name}`);
    google.onRequest = (asked) => asked.give(1, gzipSync(newer));
    expect(await run()).toEqual({ status: 0, output: '' });
    expect(launcher()).toBe('newer');
    expect(existsSync(join(folder, 'lib', digest))).toBe(true);
    rmSync(join(folder, 'run'), { recursive: true });
    expect(await run()).toEqual({ status: 0, output: '' });
    expect([launcher(), google.requests.length]).toEqual(['newer', 2]);
    expect(readdirSync(join(folder, 'lib'))).toEqual([name.slice('bundle-'.length, -'.tar.gz'.length)]);
  });

  it('deletes what earlier versions have left, but follows no link to other data', async () => {
    mkdirSync(join(folder, 'lib/old'), { recursive: true });
    mkdirSync(join(folder, 'data'));
    for (const file of ['lib/old.tar.gz', 'data/log']) writeFileSync(join(folder, file), '');
    for (const link of ['lib/link', 'lib/old/link']) symlinkSync(join(folder, 'data'), join(folder, link));
    expect(await run()).toEqual({ status: 0, output: '' });
    expect([readdirSync(join(folder, 'lib')), readdirSync(join(folder, 'data'))]).toEqual([[digest], ['log']]);
  });

  it('rejects an archive that does not match the digest in its name', async () => {
    const whole = gzipSync(archive);
    for (const wrong of [
      gzipSync(Buffer.from('something else')),
      whole.subarray(0, whole.length - 20),
      Buffer.from('x'),
    ]) {
      google.onRequest = (asked) => asked.give(1, wrong);
      const { status, output } = await run();
      expect(status).toBe(1);
      expect(output).toContain(`gs://a-bucket/${object} does not match`);
      expect(existsSync(join(folder, 'run/app'))).toBe(false);
      expect(existsSync(join(folder, 'lib', digest))).toBe(false);
    }
    google.onRequest = (asked) => asked.answer(403, 'prohibited by a perimeter');
    expect(await run()).toEqual({ status: 1, output: expect.stringContaining('prohibited by a perimeter') as string });
    google.onRequest = (asked) => asked.give(1, whole);
    expect(await run()).toEqual({ status: 0, output: '' });
  });

  it('recovers after an interruption while unpacking', async () => {
    mkdirSync(join(folder, 'lib', `${digest}.part`, 'node/bin'), { recursive: true });
    writeFileSync(join(folder, 'lib', `${digest}.part`, 'node/bin/tutti'), 'half');
    expect(await run()).toEqual({ status: 0, output: '' });
    expect(launcher()).toBe('the launcher');
  });
});
