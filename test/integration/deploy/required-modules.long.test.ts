import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { bundleRequiredModules } from '../../../scripts/bundle/build.mjs';
import { findNodeRelease } from '../../support/node-release.ts';

it(
  'code that is compiled as for tutti-cloud can require an ES module on Node.js 22.3',
  { timeout: 300_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-required-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'lib/process/main.js');
    mkdirSync(join(file, '..'), { recursive: true });
    writeFileSync(
      file,
      `const requirePackage = require;
    console.log(requirePackage('@exodus/bytes/encoding.js').legacyHookDecode(Uint8Array.of(0x80), 'windows-1252'));`,
    );
    await bundleRequiredModules(folder);
    const node = join(await findNodeRelease(`linux-${process.arch}`, '22.3.0'), 'node');
    expect(execFileSync(node, [file], { encoding: 'utf8' })).toBe('€\n');
    expect(readFileSync(join(folder, 'packages/LICENSES.txt'), 'utf8')).toContain('@exodus/bytes');
  },
);
