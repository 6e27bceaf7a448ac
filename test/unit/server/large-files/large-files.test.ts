import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { LargeFile } from '../../../../node/src/load/plan/plan.ts';
import { LargeFiles } from '../../../../node/src/server/large-files/large-files.ts';
import { folderPlace } from '../../../../node/src/server/large-files/places.ts';

const root = mkdtempSync(join(tmpdir(), 'tutti-large-'));
const folder = join(root, 'files');
mkdirSync(folder);
afterAll(() => rmSync(root, { recursive: true }));

const patient = new AbortController().signal;
const files = new LargeFiles([folderPlace(folder)]);
const named = (path: string): LargeFile => ({ path, bytes: 1, sha256: createHash('sha256').update('a').digest('hex') });

it('provides no file outside of its folder, even with the right digest', async () => {
  const outside = join(root, 'files-private');
  writeFileSync(outside, 'a');
  symlinkSync(outside, join(folder, 'link'));
  for (const path of ['../files-private', 'x/../../files-private', '..\\files-private', outside])
    await expect(files.provide([named(path)], patient)).rejects.toThrow(`is not in ${folder}`);
  await expect(files.provide([named('link')], patient)).rejects.toThrow('is a link that leads out of');
});

it('refuses a file above the limit without reading it', async () => {
  writeFileSync(join(folder, 'huge.csv'), '');
  truncateSync(join(folder, 'huge.csv'), 1024 ** 3 + 1);
  const file = { path: 'huge.csv', formats: [{ format: 'csv', encoding: null }] } as const;
  await expect(files.summarize(file, patient)).rejects.toThrow('huge.csv has more than 1 GiB, the limit for test data');
});

it('names the remedy if time runs out while a file system hangs', async () => {
  const timeout = new AbortController();
  const hanging = new LargeFiles([{ name: 'nfs', find: () => new Promise(() => undefined) }]);
  const provided = hanging.provide([named('video.bin')], timeout.signal);
  timeout.abort();
  await expect(provided).rejects.toThrow('while reading video.bin; raise CLUSTER_CONFIG_TIMEOUT_SECS');
});
