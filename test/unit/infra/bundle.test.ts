import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tarOf } from '../../../node/src/lib/files/tar.ts';

describe('tarOf', () => {
  let folder: string;
  beforeAll(() => (folder = mkdtempSync(join(tmpdir(), 'tutti-tar-'))));
  afterAll(() => rmSync(folder, { recursive: true }));

  it(
    'creates the same archive for any order of files, which tar unpacks to the same files, even with long paths',
    { tags: 'long' },
    () => {
      const name = fc.stringMatching(/^[a-z][a-z0-9.-]{0,60}$/);
      const file = fc.record({
        path: fc.array(name, { minLength: 1, maxLength: 3 }).map((parts) => parts.join('/')),
        isExecutable: fc.boolean(),
        content: fc.uint8Array({ maxLength: 2000 }).map((bytes) => Buffer.from(bytes)),
      });
      // A path cannot be both a file and a folder.
      const files = fc
        .uniqueArray(file, { selector: ({ path }) => path.split('/')[0]!, maxLength: 8 })
        .filter((all) => all.length > 0);
      fc.assert(
        fc.property(files, fc.integer(), (all, run) => {
          const archive = tarOf(all);
          expect(tarOf(all.toReversed()).equals(archive)).toBe(true);
          const target = join(folder, `${run}`);
          mkdirSync(target, { recursive: true });
          const { status, stderr } = spawnSync('tar', ['-xf', '-', '-C', target], { input: archive, encoding: 'utf8' });
          expect([stderr, status]).toEqual(['', 0]);
          for (const { path, content } of all) expect(readFileSync(join(target, path)).equals(content)).toBe(true);
          rmSync(target, { recursive: true });
        }),
        {
          numRuns: 15,
          examples: [[[{ path: 'ä'.repeat(101), isExecutable: false, content: Buffer.from('long') }], 0]],
        },
      );
    },
  );
});
