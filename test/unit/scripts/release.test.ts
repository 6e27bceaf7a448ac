import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { version } from '../../../node/src/cli/version.ts';
import { changesForVersion } from '../../../scripts/lib/versions.ts';

const expected = {
  'package.json': '"version": "9.8.7"',
  'package-lock.json': '"version": "9.8.7"',
  'node/package.json': '"version": "9.8.7"',
  'infra/package.json': '"version": "9.8.7"',
  'infra/policy/package.json': '"version": "9.8.7"',
  Dockerfile: 'ARG VERSION=9.8.7',
  'README.md': 'tutti-9.8.7.tgz',
  'docs/reference/pulumi.md': 'tutti-cloud-9.8.7.tgz',
  'examples/deploy/helm/Chart.yaml': 'version: 9.8.7',
  'examples/deploy/kubernetes.yaml': '/tutti:9.8.7',
  'examples/deploy/tutti.nomad.hcl': '/tutti:9.8.7',
};
const notes = '## 9.8.7\n\n- Faster.\n';

let clone: string;
beforeEach(() => {
  clone = mkdtempSync(join(tmpdir(), 'tutti-release-'));
  for (const file of [...Object.keys(expected), 'docs/upgrading.md']) cpSync(file, join(clone, file));
});
afterEach(() => rmSync(clone, { recursive: true }));

const read = (file: string): string => readFileSync(join(clone, file), 'utf8');

/** The copy has no source, so npm can pack it only if it does not compile. */
function release(wanted: string, sections: string, compiles = false): SpawnSyncReturns<string> {
  writeFileSync(join(clone, 'CHANGELOG.md'), `# Changelog\n\n${sections}`);
  const env = { PATH: process.env.PATH, HOME: clone, npm_config_ignore_scripts: String(!compiles), CI: 'true' };
  return spawnSync(process.execPath, [resolve('scripts/release.ts'), wanted], { cwd: clone, env, encoding: 'utf8' });
}

it('all files and the changelog have the version of package.json (if not, run scripts/release)', () => {
  expect([...changesForVersion(version).keys()]).toEqual([]);
  expect(/^## (\d.*)/m.exec(readFileSync('CHANGELOG.md', 'utf8'))?.[1]).toBe(version);
});

it(
  'sets only the current version of tutti, and packs both packages with checksums',
  { tags: 'long', timeout: 60_000 },
  () => {
    const { status, stderr } = release('9.8.7', notes);
    expect(status, stderr).toBe(0);
    for (const [file, text] of Object.entries(expected)) expect(read(file), file).toContain(text);
    expect(read('package-lock.json').match(/"9\.8\.7"/g)).toHaveLength(4);
    expect(read('docs/upgrading.md')).toBe(readFileSync('docs/upgrading.md', 'utf8'));
    const lines = ['tutti-9.8.7.tgz', 'tutti-cloud-9.8.7.tgz'].map((name) => {
      const bytes = readFileSync(join(clone, 'release/9.8.7', name));
      return `${createHash('sha256').update(bytes).digest('hex')}  ${name}\n`;
    });
    expect(read('release/9.8.7/SHA256SUMS')).toBe(lines.join(''));
  },
);

it('writes no checksums if a package does not compile', { tags: 'long', timeout: 60_000 }, () => {
  const { status, stderr } = release('9.8.7', notes, true);
  expect([status, stderr]).toEqual([1, expect.stringContaining('cannot pack tutti')]);
  expect(existsSync(join(clone, 'release/9.8.7/SHA256SUMS'))).toBe(false);
});

it.each([
  ['a malformed version', 'v9.8.7', notes, 'is not a version'],
  ['a version that the changelog lacks', '9.9.0', notes, '"## 9.9.0"'],
  ['an empty section', '9.9.0', `## 9.9.0\n\n${notes}`, '"## 9.9.0"'],
])('refuses %s, and changes nothing', { tags: 'long' }, (_, wanted, sections, message) => {
  const { status, stderr } = release(wanted, sections);
  expect([status, stderr]).toEqual([1, expect.stringContaining(message)]);
  expect(read('package.json')).toBe(readFileSync('package.json', 'utf8'));
});
