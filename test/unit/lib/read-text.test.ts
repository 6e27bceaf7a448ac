import { execFileSync } from 'node:child_process';
import { createWriteStream, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readText, readTextFile } from '../../../node/src/lib/text/read-text.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-read-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

function makePipe(): string {
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  return pipe;
}

it('reads a file', async () => {
  const file = join(folder, 'file');
  writeFileSync(file, 'a plan with an é');
  expect(await readTextFile(file, 100)).toBe('a plan with an é');
  expect((await readTextFile(file, 5)).length).toBeGreaterThan(5);
});

// On macOS, Node.js does not see the end of a named pipe.
it('reads what a program writes to a pipe, even if that program comes later', { tags: 'long' }, async () => {
  const pipe = makePipe();
  const text = 'é'.repeat(200_000);
  const reading = readTextFile(pipe, 1_000_000);
  createWriteStream(pipe).end(text);
  expect(await reading).toBe(text);
});

it('gives up a pipe that nobody writes to, and can read from it again', { tags: 'long' }, async () => {
  const pipe = makePipe();
  const patience = new AbortController();
  const reading = readTextFile(pipe, 100, patience.signal);
  patience.abort();
  await expect(reading).rejects.toThrow();
  const again = readTextFile(pipe, 100);
  createWriteStream(pipe).end('a plan');
  expect(await again).toBe('a plan');
});

it('stops reading a pipe that never ends', { tags: 'long' }, async () => {
  const pipe = makePipe();
  const reading = readTextFile(pipe, 1_000);
  const writer = createWriteStream(pipe);
  const closed = new Promise((resolve) => writer.once('error', resolve));
  const write = (): void => void writer.write('x'.repeat(10_000), (error) => (error == null ? write() : undefined));
  write();
  expect((await reading).length).toBeGreaterThan(1_000);
  expect(await closed).toMatchObject({ code: 'EPIPE' });
});

it.each([
  ['a directory', () => folder, 'that is a directory'],
  ['a device', () => '/dev/zero', 'that is a device'],
  ['a file that does not exist', () => join(folder, 'none'), 'there is no such file'],
])('refuses %s', async (_, path, reason) => {
  await expect(readTextFile(path(), 100)).rejects.toThrow(reason);
});

it('refuses a socket', async () => {
  const path = join(folder, 'socket');
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(path, resolve));
  try {
    await expect(readTextFile(path, 100)).rejects.toThrow('that is a socket');
  } finally {
    server.close();
  }
});

it('fails like its stream', async () => {
  const stream = new PassThrough();
  stream.destroy(new Error('EIO'));
  await expect(readText(stream, 100)).rejects.toThrow('EIO');
});
