import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { replaceFileAsync } from '../../../node/src/lib/files/replace-file.ts';
import { availableOrSkip } from '../../support/available.ts';
import { findDebianProgram } from '../../support/find-program.ts';

const library = new URL('../../../node/src/lib/files/replace-file.ts', import.meta.url).href;

let folder: string;
beforeEach(() => void (folder = realpathSync(mkdtempSync(join(tmpdir(), 'tutti-replace-')))));
afterEach(() => rmSync(folder, { recursive: true }));

it.for(['replaceFile', 'replaceFileAsync'])(
  '%s syncs the draft, renames it, and syncs the folder',
  async (name, context) => {
    const strace = await availableOrSkip(context, () => findDebianProgram('strace', 'strace'));
    const [file, trace] = [join(folder, 'file'), join(folder, 'trace')];
    writeFileSync(file, 'old');
    const script = `await (await import('${library}')).${name}('${file}', 'new')`;
    const traced = ['-f', '-y', '-e', 'trace=fsync,/^rename', '-o', trace];
    execFileSync(strace, [...traced, process.execPath, '--input-type=module', '--eval', script]);
    const calls = readFileSync(trace, 'utf8').matchAll(new RegExp(`(fsync|rename).*?${folder}([^>"]*)`, 'g'));
    expect([...calls].map(([, call, path]) => `${call!} .${path!}`)).toEqual([
      'fsync ./file.new',
      'rename ./file.new',
      'fsync .',
    ]);
    expect(readFileSync(file, 'utf8')).toBe('new');
  },
);

it('a replacement that fails leaves no draft', async () => {
  mkdirSync(join(folder, 'file'));
  await expect(replaceFileAsync(join(folder, 'file'), 'new')).rejects.toMatchObject({ code: 'EISDIR' });
  expect(readdirSync(folder)).toEqual(['file']);
});
